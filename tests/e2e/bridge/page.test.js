// SPDX-License-Identifier: Apache-2.0
// The page in headless Chromium.
import assert from 'node:assert/strict';
import { after, describe, test } from 'node:test';
import { Scene, copies, launchBrowser, openPage, pathOf, rowOf, samples, screenshot, shows } from './scene.js';

const { production, staging, sandbox, support, mobile, design } = samples;
const browser = await launchBrowser();
const template = (image) => ({ metadata: { labels: { app: 'db' } }, spec: { containers: [{ name: 'db', image }] } });
const set = {
  apiVersion: 'apps.neo.io/v1alpha1', kind: 'NeoSet', metadata: { namespace: 'default', name: 'my-db' },
  spec: { replicas: 3, serviceName: 'db', selector: { matchLabels: { app: 'db' } }, template: template('db:1') },
};

async function open(t, options) {
  const scene = await Scene.make(t, options);
  const page = await openPage(t, browser, scene.url);
  return { scene, page, notice: page.locator('#notice'), dialog: page.locator('dialog') };
}

const overflows = (page) => page.evaluate(() =>
  [...document.querySelectorAll('body *')].some((node) => node.getBoundingClientRect().right > innerWidth));

describe('the page', () => {
  after(() => browser.close());

  test('shows each state of an instance, in light, dark and at phone width', async (t) => {
    const { page } = await open(t, { objects: Object.values(samples) });
    const expected = {
      production: /Running 9.7.1 GitLab 18.7.1 Upgrade$/,
      staging: /Upgrading ?UpgradingRails 9.7.1 → 9.9.1 GitLab 18.7.1 Stage 4 of 8$/,
      canary: /18.11.2 10.0.1 available Automatic: Latest in 9.x$/,
      docs: /18.9.1 Latest version$/,
      edge: /18.8.4 Newer versions unknown$/,
      research: /18.8.4 9.9.1 available Set in ConfigMap versions$/,
      sandbox: /Failed ?HooksFailed 9.9.1 Not installed yet Next: kubectl get jobs,pods -n teams$/,
      support: /Preparing ?Down ?ComponentDown StatefulSet support-gitaly has 0 of 1 .*OOMKilled\)\. It has been short since 2026.* 9.9.1/,
      mobile: /Upgrading ?On hold ?DowngradeRefused 9.8.4 → 9.9.1 GitLab 18.8.4 Stage 1 of 8 Continue to 9.9.1 Next: kubectl patch .*"version":"9.9.1"/,
      design: /Running ?Job failed 9.9.1/,
      training: /Preparing ?WaitingForSecrets 9.9.1 Not installed yet$/,
    };
    for (const [name, text] of Object.entries(expected)) await shows(rowOf(page, name), text);
    assert.deepEqual(await page.locator('.error').allInnerTexts(), ['HooksFailed']);
    assert.deepEqual((await page.locator('.toggle').allInnerTexts()).slice(0, 4), ['sandbox', 'support', 'design', 'mobile']);
    assert.deepEqual(await page.locator('main .badge.bad').allInnerTexts(), ['Failed', 'Down']);
    assert.deepEqual(await page.locator('main .badge.warn').allInnerTexts(), ['Job failed', 'On hold']);
    assert.equal(await rowOf(page, 'staging').getByRole('progressbar').evaluate((bar) => bar.position), 0.5);
    await rowOf(page, 'staging').click();
    assert.equal(await page.getByRole('link', { name: 'staging.example.com' }).getAttribute('href'), 'https://staging.example.com/');
    await shows(page.locator('.details'), /^Upgrade Upgrading from 9.7.1 to 9.8.4.* WorkloadsNotReady Deployment staging-webservice/);
    await screenshot(page, 'light');

    const brightness = () => page.evaluate(() => Number(getComputedStyle(document.body).backgroundColor.match(/\d+/)));
    assert.ok((await brightness()) > 200);
    await page.emulateMedia({ colorScheme: 'dark' });
    assert.ok((await brightness()) < 50);
    await rowOf(page, 'sandbox').click();
    await screenshot(page, 'dark');
    await page.setViewportSize({ width: 360, height: 700 });
    await screenshot(page, 'phone');
    assert.equal(await overflows(page), false);
  });

  test('upgrades by keyboard, after showing the hops', async (t) => {
    const { scene, page, dialog } = await open(t, { objects: [production] });
    const press = async (...keys) => {
      for (const key of keys) await page.keyboard.press(key);
    };
    await shows(rowOf(page, 'production'), /Running/);
    await press('Tab', 'ArrowRight');
    await shows(page.locator('#notice'), /No NeoSets yet/);
    await press('ArrowLeft', '/', 'Tab', 'Enter', 'Tab');
    await scene.setStatus(production, { gitlabVersion: '18.7.2' });
    await shows(rowOf(page, 'production'), /18.7.2.*production.example.com/);
    await press('Enter');
    await shows(dialog, /9.7.1 GitLab 18.7.2 Running now 9.8.4 Step 1 of 2 9.9.1 Step 2 of 2 .* stops between steps/);
    await screenshot(page, 'upgrade');
    await press('Escape');
    await shows(page.locator(':focus'), /^Upgrade$/);
    assert.equal(await scene.wantedVersion(production), '9.7.1');
    await press('Enter', 'ArrowDown');
    await shows(dialog, /9.8.4 Step 1 of 1 Chart 9.7.1 is running/);
    await press('Tab', 'Tab', 'Space', 'Tab', 'Tab', 'Enter');
    await shows(page.locator('#toast'), /production in gitlab to 9.8.4/);
    assert.equal(await scene.wantedVersion(production), '9.8.4');
    await shows(rowOf(page, 'production'), /Waiting for the controller/);
  });

  test('reports a stale Upgrade as a conflict, and a fresh click reaches the cluster', async (t) => {
    const { scene, page, dialog } = await open(t, { objects: [production] });
    await page.click('.upgrade');
    await scene.call('PATCH', pathOf(production), { spec: { version: { version: '9.8.0' } } });
    await shows(rowOf(page, 'production'), /Waiting for the controller/);
    for (const control of ['#upgrade-batched-box', '#upgrade-confirm']) await page.click(control);
    await shows(dialog, /changed after the page showed it/);
    await screenshot(page, 'conflict');
    assert.equal(await scene.wantedVersion(production), '9.8.0');
    for (const button of ['#upgrade-cancel', '.upgrade', '#upgrade-batched-box', '#upgrade-confirm']) await page.click(button);
    await shows(page.locator('#toast'), /production in gitlab to 9.9.1/);
    assert.equal(await scene.wantedVersion(production), '9.9.1');

    await scene.setStatus(production, { upgradeVersions: ['9.9.1'], gitlabVersion: '18.7.2' });
    await shows(rowOf(page, 'production'), /18.7.2/);
    assert.equal(await page.locator('.upgrade').count(), 0, 'the spec already selects the only newer version');
    await scene.setStatus(production, { upgradeVersions: ['9.9.2'] });
    await page.click('.upgrade');
    await shows(dialog, /needs a chart of minor 9.8/);
    assert.ok(await page.isDisabled('#upgrade-confirm'));
  });

  test('shows a request that has not begun, and says so before it is lowered', async (t) => {
    const suspended = { type: 'Progressing', status: 'False', reason: 'Suspended', message: 'Suspended.' };
    const status = { ...production.status, phase: 'Suspended', conditions: [suspended] };
    const { scene, page, dialog } = await open(t, { objects: [{ ...production, spec: { ...production.spec, suspend: true }, status }] });
    await page.click('.upgrade');
    await shows(dialog, /The instance is suspended/);
    for (const control of ['#upgrade-batched-box', '#upgrade-confirm']) await page.click(control);
    await shows(rowOf(page, 'production'), /9.7.1 → 9.9.1 .*Change version/);
    await page.click('.upgrade');
    await shows(dialog, /9.9.1 is already selected.*Lower the request to 9.8.4$/);
    await screenshot(page, 'pending');
    for (const control of ['#upgrade-batched-box', '#upgrade-confirm']) await page.click(control);
    await shows(rowOf(page, 'production'), /9.7.1 → 9.8.4/);
    assert.equal(await scene.wantedVersion(production), '9.8.4');
    await page.click('.upgrade');
    await shows(dialog, /9.8.4 is already selected.*Upgrade to 9.9.1$/);
  });

  test('continues an upgrade that waits for batched migrations, and shows a suspended instance', async (t) => {
    const held = { type: 'Progressing', status: 'False', reason: 'BatchedMigrationsUnchecked', message: 'On hold.' };
    const status = { ...production.status, phase: 'Upgrading', uncheckedVersion: '9.7.1', conditions: [held] };
    const { scene, page, dialog } = await open(t, { objects: [{ ...production, status }] });
    await page.getByRole('button', { name: 'Continue production in gitlab' }).click();
    await shows(dialog, /Chart 9.7.1 is running.*Background migrations/);
    await screenshot(page, 'continue');
    await page.click('#upgrade-confirm');
    await shows(page.locator('#toast'), /production in gitlab can continue/);
    const { metadata, spec } = await scene.call('GET', pathOf(production));
    assert.equal(metadata.annotations['operator.gitlab.com/batched-migrations-finished'], '9.7.1');
    assert.deepEqual(spec.version, production.spec.version);
    await scene.setStatus(production, { phase: 'Suspended', conditions: [{ ...held, reason: 'Suspended' }] });
    await shows(rowOf(page, 'production'), /gitlab Suspended 9.7.1/);
  });

  test('says what holds an upgrade that Continue cannot move', async (t) => {
    const waits = { type: 'Upgradeable', status: 'False', reason: 'BatchedMigrationsUnchecked', message: 'It waits.' };
    const suspended = { type: 'Progressing', status: 'False', reason: 'Suspended', message: 'Suspended.' };
    const status = { ...production.status, phase: 'Suspended', uncheckedVersion: '9.7.1', conditions: [waits, suspended] };
    const { scene, page, dialog } = await open(t, { objects: [{ ...production, spec: { ...production.spec, suspend: true }, status }] });
    await page.click('.upgrade');
    await shows(dialog, /The instance is suspended/);
    await page.click('#upgrade-confirm');
    await shows(page.locator('#toast'), /^Confirmed, but production in gitlab is suspended/);

    await page.click('.upgrade');
    await scene.call('PATCH', pathOf(production), { spec: { suspend: false } });
    await scene.setStatus(production, { ...mobile.status, observedGeneration: 2, uncheckedVersion: null });
    await page.click('#upgrade-confirm');
    await shows(page.locator('#upgrade-error'), /nothing was written.* The upgrade to 9.9.1 is on hold/);
    await screenshot(page, 'continue-too-late');
  });

  test('offers the running version after a revert that came too late', async (t) => {
    const refused = { type: 'Upgradeable', status: 'False', reason: 'DowngradeRefused', message: 'Select 9.8.4 or later.' };
    const status = { ...production.status, version: '9.8.4', upgradeVersions: ['9.9.1'], conditions: [...production.status.conditions, refused] };
    const { scene, page, dialog } = await open(t, { objects: [{ ...production, status }] });
    await shows(rowOf(page, 'production'), /Running ?DowngradeRefused Select 9.8.4 or later/);
    assert.equal(await page.locator('main .badge').getAttribute('class'), 'badge warn');
    await page.click('.upgrade');
    await shows(dialog, /Running now Cancel Select 9.8.4$/);
    await screenshot(page, 'late-revert');
    await page.click('#upgrade-confirm');
    await shows(page.locator('#toast'), /^Selected 9.8.4/);
    assert.equal(await scene.wantedVersion(production), '9.8.4');
  });

  test('shows the failed migration of a hold without expanding its row', async (t) => {
    const { page } = await open(t, { objects: [{ ...mobile, status: { ...mobile.status, failedMigration: 'mobile-migrations-pre' } }] });
    await shows(rowOf(page, 'mobile'), /On hold ?Migration failed.* Job mobile-migrations-pre failed/);
  });

  test('keeps a hold and its failed migration in sight while the instance is suspended', async (t) => {
    const conditions = ['Progressing', 'Ready'].map((type) => ({ type, status: 'False', reason: 'Suspended', message: 'Nothing is applied.' }));
    const status = { ...mobile.status, phase: 'Suspended', failedMigration: 'mobile-pre', upgrade: { version: '9.9.1', stage: 'PreMigrations' }, conditions };
    const { page, dialog } = await open(t, { objects: [{ ...mobile, spec: { ...mobile.spec, suspend: true }, status }] });
    await shows(rowOf(page, 'mobile'), /Suspended ?On hold ?Migration failed Job mobile-pre failed/);
    await page.click('.toggle');
    assert.deepEqual(await page.locator('.details .callout > strong').allInnerTexts(), ['On hold', 'Suspended']);
    await screenshot(page, 'suspended-hold');
    await page.click('.upgrade');
    await shows(dialog, /Migration failed .* On hold The upgrade to 9.9.1 is on hold in stage 2 of 8.* The instance is suspended/);
    await screenshot(page, 'suspended-hold-dialog');
  });

  test('keeps a failed migration without a hold in sight too', async (t) => {
    const conditions = ['Progressing', 'Ready'].map((type) => ({ type, status: 'False', reason: 'Suspended', message: 'Nothing is applied.' }));
    const status = { ...staging.status, phase: 'Suspended', failedMigration: 'staging-pre', conditions };
    const { page, dialog } = await open(t, { objects: [{ ...staging, spec: { ...staging.spec, suspend: true }, status }] });
    await shows(rowOf(page, 'staging'), /Suspended ?Migration failed.* Job staging-pre failed/);
    await page.click('.upgrade');
    await shows(dialog, /Migration failed Job staging-pre failed. Some migrations may have run/);
  });

  test('names a failed migration before the version is changed', async (t) => {
    const conditions = ['Progressing', 'Ready'].map((type) => ({ type, status: 'False', reason: 'MigrationsJobFailed', message: 'Job staging-pre failed.' }));
    const { page, dialog } = await open(t, { objects: [{ ...staging, status: { ...staging.status, phase: 'Failed', conditions } }] });
    await page.getByRole('button', { name: 'Change version' }).click();
    await shows(dialog, /Migration failed Job staging-pre failed/);
    await screenshot(page, 'failed-migration');
  });

  test('says that nothing was written if someone else has selected the version', async (t) => {
    const { scene, page, dialog } = await open(t, { objects: [production], faults: '403,verb=patch,resource=gitlabcores/,times=0' });
    await page.click('.upgrade');
    const object = await scene.call('GET', pathOf(production));
    object.spec.version.version = '9.9.1';
    await scene.call('PUT', pathOf(production), object, 'json');
    for (const control of ['#upgrade-batched-box', '#upgrade-confirm']) await page.click(control);
    await shows(dialog, /already selects 9.9.1, so nothing was written/);
    assert.equal(await page.innerText('#toast'), '');
  });

  test('explains a write that hangs, and reports its end after the dialog was closed', async (t) => {
    const { scene, page, dialog } = await open(t, { objects: [production], faults: 'late=600s,verb=patch,resource=gitlabcores/,times=0', scope: ['-A', '--request-timeout', '20s'] });
    for (const control of ['.upgrade', '#upgrade-batched-box', '#upgrade-confirm']) await page.click(control);
    await shows(dialog, /The API server has not answered yet.* Close Requesting…$/);
    await screenshot(page, 'slow-write');
    await page.click('#upgrade-cancel');
    await dialog.waitFor({ state: 'visible' });
    await shows(dialog, /not yet known whether GitLabCore production was changed; watch its row in Bridge, or repeat the request.* Cancel Upgrade to 9.9.1$/);
    await screenshot(page, 'timed-out');
    assert.equal(await scene.wantedVersion(production), '9.7.1');
  });

  test('gives a broken pod a tile, although not all pods get one', async (t) => {
    const { scene, page } = await open(t, { objects: [{ ...set, spec: { ...set.spec, replicas: 70, podManagementPolicy: 'Parallel' } }] });
    scene.start('neoset-controller', '--no-lease', '--listen', 'none', '--journal', `${scene.folder}/controller.db`);
    const row = rowOf(page, 'my-db');
    await shows(row, /70 of 70 ready.* 70 done/);
    await scene.programs[0].stop();
    await scene.call('PATCH', '/api/v1/namespaces/default/pods/my-db-2', { spec: { containers: [{ name: 'db', image: 'db:none' }] } }, 'strategic-merge-patch+json');
    await row.getByRole('img', { name: 'my-db-2: broken' }).waitFor();
    await shows(row, /10 more/);
    assert.equal(await row.getByRole('img').count(), 60);
    await screenshot(page, 'many-pods');
  });

  test('says so if a script does not load', async (t) => {
    const { page, notice } = await open(t, { objects: [production] });
    await page.route('**/list.js', (route) => route.abort());
    await page.reload();
    await shows(notice, /scripts have not started.*reload this page/);
    await screenshot(page, 'no-scripts');
  });

  test('greys the tiles if only the watch of pods is lost', async (t) => {
    const { scene, page, notice } = await open(t, { objects: [set] });
    await page.click('#sets-tab');
    // In one step, because a redraw between finding the tiles and reading their style would detach them.
    const greyness = () => page.evaluate(() => getComputedStyle(document.querySelector('.summary .pods')).filter);
    const { apiVersion, kind, metadata: { name, uid } } = await scene.call('GET', pathOf(set));
    const ownerReferences = [{ apiVersion, kind, name, uid, controller: true }];
    const metadata = { name: 'my-db-0', labels: { app: 'db', 'controller-revision-hash': 'a' }, ownerReferences };
    await scene.call('POST', '/api/v1/namespaces/default/pods', { apiVersion: 'v1', kind: 'Pod', metadata, spec: set.spec.template.spec }, 'json');
    await shows(rowOf(page, 'my-db'), /2 missing/);
    assert.equal(await greyness(), 'none');
    await scene.cluster.stop();
    await scene.startCluster(['--faults', ['list', 'watch'].map((verb) => `500,verb=${verb},resource=pods,times=0`).join(';')]);
    await scene.create(set);
    await shows(notice, /The pods are not live/);
    await shows(page.locator('#connection'), /^Pods not live$/);
    assert.equal(await greyness(), 'grayscale(1)');
    await screenshot(page, 'pods-lost');
  });

  test('shows the last backup before an upgrade, and a backup that failed', async (t) => {
    const message = 'The last run of CronJob production-toolbox-backup did not succeed. To retry, run `kubectl create job`.';
    const { scene, page, dialog } = await open(t, { objects: [production] });
    await page.click('.upgrade');
    await shows(dialog, /Take a backup first. No backup CronJob is known/);
    await page.click('#upgrade-cancel');
    await scene.setStatus(production, {
      cronJobs: [{ name: 'production-toolbox-backup', lastSuccessfulTime: '2026-11-30T02:00:00Z', failed: true }],
      conditions: [...production.status.conditions, { type: 'JobsSucceeded', status: 'False', reason: 'CronJobFailed', message }],
    });
    await shows(rowOf(page, 'production'), /Running ?CronJob failed/);
    await page.click('.toggle');
    await shows(page.locator('.details .callout'), /did not succeed. To retry, run kubectl create job.$/);
    await page.click('.upgrade');
    await shows(dialog, /production-toolbox-backup last succeeded at 2026-11-30T02:00:00Z/);
  });

  test('puts the rows that need a person first', async (t) => {
    const named = (name, status, condition) => ({
      ...production, metadata: { ...production.metadata, name }, status: { ...production.status, ...status, conditions: [condition] },
    });
    const unmet = (type, reason) => ({ type, status: 'False', reason, message: 'Details.' });
    const { page } = await open(t, {
      objects: [
        production,
        named('refused', {}, unmet('Upgradeable', 'DowngradeRefused')),
        named('takeover', { phase: 'Preparing' }, unmet('Initialized', 'WaitingForOtherTool')),
        named('waiting', { phase: 'Upgrading', uncheckedVersion: '9.7.1' }, unmet('Progressing', 'BatchedMigrationsUnchecked')),
      ],
    });
    await shows(page.locator('#releases-count'), /4/);
    assert.deepEqual(await page.locator('.toggle').allInnerTexts(), ['refused', 'takeover', 'waiting', 'production']);
  });

  test('marks the rows as out of date once the credentials are refused', async (t) => {
    const { scene, page, notice } = await open(t, { objects: [production] });
    await shows(rowOf(page, 'production'), /Running/);
    await scene.cluster.stop();
    await scene.startCluster(['--faults', ['list', 'watch'].map((verb) => `401,verb=${verb},times=0`).join(';')]);
    await shows(notice, /You may not view.*The rows below are out of date/);
    assert.equal(await page.locator('#releases.stale .toggle').count(), 1);
  });

  test('asks about batched migrations before each new minor, unless the check is off', async (t) => {
    const status = { ...production.status, upgradeVersions: ['9.8.4', '9.7.3'] };
    const { scene, page, dialog } = await open(t, { objects: [{ ...production, status }] });
    const link = dialog.getByRole('link', { name: 'Background migrations' });
    await page.click('.upgrade');
    assert.equal(await link.getAttribute('href'), 'https://production.example.com/admin/background_migrations');
    assert.ok(await page.isDisabled('#upgrade-confirm'));
    await page.click('#upgrade-batched-box');
    assert.ok(await page.isEnabled('#upgrade-confirm'));
    for (const button of ['#upgrade-cancel', '.upgrade']) await page.click(button);
    assert.ok(await page.isDisabled('#upgrade-confirm'), 'it asks each time');
    await page.selectOption('#upgrade-version', '9.7.3');
    assert.ok(await page.isEnabled('#upgrade-confirm') && await link.isHidden(), 'a patch stays in its minor');
    await page.click('#upgrade-cancel');

    await scene.call('PATCH', pathOf(production), { spec: { upgrade: { skipBatchedMigrationCheck: true } } });
    await shows(rowOf(page, 'production'), /Waiting for the controller/);
    await page.click('.upgrade');
    assert.ok(await page.isEnabled('#upgrade-confirm') && await link.isHidden());
  });

  test('continues an upgrade that is on hold, if the page can select the version', async (t) => {
    const automatic = { ...mobile, metadata: { ...mobile.metadata, name: 'automatic' }, spec: { ...mobile.spec, version: { type: 'Patch', minor: '9.8' } } };
    const { scene, page, dialog } = await open(t, { objects: [mobile, automatic] });
    await shows(rowOf(page, 'automatic'), /On hold/);
    assert.equal(await rowOf(page, 'automatic').locator('.upgrade').count(), 0);
    await rowOf(page, 'mobile').locator('.toggle').click();
    await shows(page.locator('.details .callout.warn'), /^On hold The upgrade to 9.9.1 is on hold/);
    await page.getByRole('button', { name: 'Continue to 9.9.1 mobile in teams' }).click();
    await shows(dialog, /^Continue the upgrade of mobile .* is on hold in stage 1 of 8.* 9.9.1 Step 1 of 1 .* Continue to 9.9.1$/);
    await screenshot(page, 'hold');
    for (const control of ['#upgrade-batched-box', '#upgrade-confirm']) await page.click(control);
    await shows(page.locator('#toast'), /mobile in teams to 9.9.1/);
    assert.equal(await scene.wantedVersion(mobile), '9.9.1');
  });

  test('tells an incident from missing replicas and a failed Job, and folds the other conditions', async (t) => {
    const short = { type: 'Serving', status: 'False', reason: 'ReplicasMissing', message: 'Deployment staging-sidekiq has 1 of 2 replicas ready.' };
    const restarting = { ...staging, status: { ...staging.status, conditions: [...staging.status.conditions, short] } };
    const { scene, page } = await open(t, { objects: [support, design, restarting] });
    await shows(rowOf(page, 'staging'), /Upgrading ?UpgradingRails Deployment staging-sidekiq has 1 of 2/);
    for (const name of ['support', 'design', 'staging']) await rowOf(page, name).locator('.toggle').click();
    const callouts = await page.locator('.details .callout').evaluateAll((nodes) => nodes.map((node) => `${node.firstChild.textContent}: ${node.className}`));
    assert.deepEqual(callouts, ['Down: callout bad', 'Job failed: callout warn', 'Upgrade: callout busy', 'WorkloadsNotReady: callout warn', 'Replicas missing: callout ']);
    await shows(rowOf(page, 'support').locator('.conditions'), /^Available: False · Serving: False Other/);
    const conditions = rowOf(page, 'design').locator('.conditions');
    await shows(conditions, /^JobsSucceeded: False Other conditions \(4\)$/);
    await conditions.locator('summary').click();
    await shows(conditions, /Initialized: True \(ChartRendered\)/);
    await screenshot(page, 'trouble');
    await scene.setStatus(design, { gitlabVersion: '18.9.2' });
    await shows(rowOf(page, 'design'), /18.9.2.*Initialized: True/);
    await shows(page.locator(':focus'), /^Other conditions/);
  });

  test('leads with what needs attention, and lists missing objects', async (t) => {
    const missing = 'Pods cannot start without Secret db.password (for Deployment web), Secret storage (for Job backup). Create what is missing.';
    const infeasible = 'repo-data-gitaly-0 requests 9Ti: the storage driver cannot provide that size.';
    const conditions = [
      ['Initialized', 'True', 'ChartRendered', 'Chart 9.7.1 is rendered.'],
      ['Available', 'False', 'WorkloadsNotReady', `${missing} Deployment web has 0 of 2 replicas ready.`],
      ['Progressing', 'False', 'Stalled', infeasible],
      ['UpgradeVersionsListed', 'True', 'Listed', ''],
      ['ReferencesResolved', 'False', 'SecretOrConfigMapMissing', missing],
      ['VolumesConverged', 'False', 'Infeasible', infeasible],
      ['Ready', 'False', 'Infeasible', infeasible],
      ['AdditionsKept', 'True', 'AddedByOtherTools', 'Deployment web: k9s added spec.template.spec.containers[web].command.'],
    ].map(([type, status, reason, message]) => ({ type, status, reason, message }));
    const { page } = await open(t, { objects: [{ ...production, status: { ...production.status, phase: 'Failed', conditions } }] });
    await shows(rowOf(page, 'production'), /Failed ?Infeasible WorkloadsNotReady Needs objects that do not exist Fields added by other tools/);
    await page.click('.toggle');
    assert.deepEqual(await page.locator('.callout > strong').allInnerTexts(),
      ['Infeasible', 'Missing objects', 'WorkloadsNotReady', 'Fields added by other tools']);
    assert.deepEqual(await page.locator('.callout li').allInnerTexts(), ['Secret db.password for Deployment web', 'Secret storage for Job backup']);
    await shows(page.locator('.details'), /Job backup Create what is missing. WorkloadsNotReady Deployment web has 0/);
    await screenshot(page, 'attention');
  });

  test('shows why a NeoSet waits and for how long, without expanding its row', async (t) => {
    const ago = (minutes) => new Date(Date.now() - minutes * 60000).toISOString();
    const unmet = (type, reason, minutes) => ({ type, status: 'False', reason, message: 'Details.', lastTransitionTime: ago(minutes) });
    const make = (name, spec, status) => ({
      ...set, metadata: { namespace: 'default', name }, spec: { ...set.spec, ...spec },
      status: { observedGeneration: 1, phase: 'Idle', replicas: 3, readyReplicas: 3, updatedReplicas: 3, ...status },
    });
    const primary = make('switch', { updateStrategy: { primary: { selector: { matchLabels: { role: 'primary' } } } } },
      { phase: 'RollingOut', updatedReplicas: 2, lastUpdateTime: ago(130), conditions: [unmet('Ready', 'AwaitingSwitchover', 300)] });
    const expand = make('expand', {}, { conditions: [unmet('Ready', 'ExpandingVolumes', 6000), unmet('VolumesConverged', 'Resizing', 3 * 24 * 60)] });
    const shrink = make('shrink', { replicas: 1 }, { replicas: 2, readyReplicas: 2, conditions: [unmet('Ready', 'ScalingDown', 20)] });
    const { scene, page } = await open(t, { objects: [primary, expand, shrink] });
    for (const owner of [primary, expand, shrink]) {
      const { apiVersion, kind, metadata: { name, uid } } = await scene.call('GET', pathOf(owner));
      for (const [ordinal, role] of ['replica', 'primary', 'replica'].slice(0, owner.status.replicas).entries()) {
        const metadata = {
          name: `${name}-${ordinal}`, labels: { app: 'db', role, 'controller-revision-hash': 'a' },
          ownerReferences: [{ apiVersion, kind, name, uid, controller: true }],
        };
        await scene.call('POST', '/api/v1/namespaces/default/pods', { apiVersion: 'v1', kind: 'Pod', metadata, spec: set.spec.template.spec }, 'json');
      }
    }
    await page.click('#sets-tab');
    await shows(rowOf(page, 'switch'), /RollingOut ?AwaitingSwitchover for 2 h \d+ min.*3 done Primary: switch-1/);
    await shows(rowOf(page, 'expand'), /Idle ?ExpandingVolumes for 3 days/);
    await shows(rowOf(page, 'shrink'), /2 of 2 ready, scaling down to 1/);
    assert.deepEqual(await page.locator('#sets .badge').evaluateAll((badges) => badges.map((badge) => badge.className)),
      ['badge warn', 'badge busy', 'badge busy']);
    assert.equal(await page.locator('.summary .is-primary').getAttribute('title'), 'switch-1 (primary): done');
    await shows(page.locator('#legend'), /h in hook f hook failed ✓ primary$/);
    await screenshot(page, 'neosets');
  });

  test('warns of two primaries in a NeoSet that is otherwise well', async (t) => {
    const conditions = [{ type: 'MultiplePrimaries', status: 'True', reason: 'MultiplePrimaries', message: 'db has 2 Ready primaries.' }];
    const { page } = await open(t, { objects: [{ ...set, status: { observedGeneration: 1, phase: 'Idle', conditions } }] });
    await page.click('#sets-tab');
    await shows(rowOf(page, set.metadata.name), /Degraded ?Too many primaries/);
    assert.equal(await page.locator('#sets .badge').getAttribute('class'), 'badge bad');
    await page.click('#sets .toggle');
    await shows(page.locator('#sets .details'), /db has 2 Ready primaries/);
  });

  test('keeps cluster text as text', async (t) => {
    const markup = '<img src=x><b>"bold"</b>&amp;';
    const conditions = ['Initialized', 'Ready'].map((type) => ({ type, status: 'False', reason: markup, message: markup + 'x'.repeat(500) }));
    const { page } = await open(t, { objects: [{ ...sandbox, status: { phase: 'Failed', version: markup, conditions } }] });
    await page.click('.toggle');
    assert.equal(await page.innerText('.reason'), markup);
    assert.ok((await page.innerText('.details')).includes(conditions[0].message));
    assert.equal(await page.locator('main img, main b').count(), 0);
    assert.equal(await overflows(page), false);
  });

  test('goes from empty to live to disconnected and back', async (t) => {
    const { scene, page, notice } = await open(t, { objects: [staging], scope: ['-n', 'gitlab'] });
    await shows(notice, /No GitLab instances in namespace gitlab/);
    await screenshot(page, 'empty');
    await scene.create(production);
    await shows(rowOf(page, 'production'), /Running/);
    await scene.cluster.stop();
    await shows(notice, /Disconnected from the cluster/);
    assert.ok(await rowOf(page, 'production').isVisible());
    await screenshot(page, 'disconnected');
    await scene.startCluster();
    await shows(page.locator('#connection'), /Live/);
    assert.equal(await scene.bridge.stop(), 0);
    await shows(notice, /Disconnected from Bridge/);
  });

  test('names a missing permission, and does not call unreadable pods missing', async (t) => {
    const faults = ['gitlabcores', 'pods'].map((resource) => `403,verb=list,resource=${resource},times=0`).join(';');
    const { scene, page, notice } = await open(t, { objects: [set], faults });
    await page.click('#releases-tab');
    await shows(notice, /You may not view GitLab instances No permission to list gitlabcores/);
    await screenshot(page, 'forbidden');
    await page.click('#sets-tab');
    await shows(notice, /You may not view pods/);
    await shows(rowOf(page, 'my-db'), /Pending.*Pods unknown$/);
    const stalled = { type: 'Stalled', status: 'True', reason: 'Test', message: '', lastTransitionTime: '2026-01-01T00:00:00Z' };
    await scene.setStatus(set, { phase: 'Canary', conditions: [stalled] });
    await shows(rowOf(page, 'my-db'), /Canary ?Stalled: Test/);
    await scene.setStatus(set, { phase: 'Completed' });
    await shows(rowOf(page, 'my-db').locator('.badge.bad'), /^Stalled$/);
  });

  test('follows the pods of a NeoSet, also without the GitLabCore CRD', async (t) => {
    const { scene, page, notice } = await open(t, { objects: [set], crds: ['deploy/crd.yaml'] });
    await rowOf(page, 'my-db').waitFor({ state: 'visible' });
    await page.click('#releases-tab');
    await page.reload();
    await shows(notice, /The GitLabCore CRD is not installed.*gitlabcore.enabled/);
    await page.click('#sets-tab');
    const row = rowOf(page, 'my-db');
    await shows(row, /3 missing$/);
    scene.start('neoset-controller', '--no-lease', '--listen', 'none', '--journal', `${scene.folder}/controller.db`);
    await shows(row, /Idle 3 of 3 ready.*3 done$/);
    await scene.call('PATCH', pathOf(set), { spec: { template: template('db:2'), updateStrategy: { partition: 2 } } });
    await shows(row, /db:1 → db:2.*2 held back, 1 done Next: kubectl patch neo\/my-db .*"partition":0.* ?\(updates the remaining pods\)$/);
    assert.equal(await row.getByRole('img', { name: 'my-db-2: done' }).count(), 1);
    await row.click();
    await shows(row, /my-db-1 db:1.*my-db-2 db:2/);
    await page.setViewportSize({ width: 360, height: 700 });
    await screenshot(page, 'neosets-phone');
    assert.equal(await overflows(page), false);
    await scene.create({ ...set, metadata: { namespace: 'default', name: 'a-db' }, spec: { ...set.spec, replicas: 0 } });
    await shows(rowOf(page, 'a-db'), /Scaled to zero$/);
    await shows(page.locator('#sets-table'), /my-db.*a-db/);
    await scene.call('PATCH', pathOf({ ...set, metadata: { namespace: 'default', name: 'a-db' } }), { spec: { updateStrategy: { pause: true } } });
    await shows(page.locator('#sets-table'), /a-db.*Next: neosetctl resume a-db -n default my-db/);
    await scene.call('PATCH', pathOf(set), { spec: { template: template('db:crash') } });
    await shows(row.locator('.badge.bad'), /^Canary$/);
    await shows(page.locator('#sets-table'), /my-db default Canary ?(?!Stalled).*a-db/);
  });

  test('filters 500 rows, and redraws only those that change', async (t) => {
    const objects = copies(500);
    const { scene, page, notice } = await open(t, { objects });
    await shows(page.locator('#releases-count'), /500/);
    const untouched = await page.$('.summary');
    await scene.setStatus(objects[499], { phase: 'Failed' });
    await scene.call('DELETE', pathOf(objects[7]));
    await shows(page.locator('#releases-count'), /499/);
    assert.equal(await page.locator('tbody').count(), 499);
    assert.ok(await untouched.evaluate((node) => node.isConnected));
    await page.fill('#filter', 'failed');
    assert.deepEqual(await page.locator('.toggle:visible').allInnerTexts(), ['site-499']);
    await page.fill('#filter', 'no such name');
    await shows(notice, /match the filter/);
  });
});
