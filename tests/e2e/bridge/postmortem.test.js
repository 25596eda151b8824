// SPDX-License-Identifier: Apache-2.0
// Postmortems in the browser, from a journal that a controller is writing.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { Scene, launchBrowser, openPage, pathOf, rowOf, screenshot, shows, until } from './scene.js';

const CAUSE = '</dd><img> <script>alert(1)</script>';
const template = (image) => ({ metadata: { labels: { app: 'db' } }, spec: { containers: [{ name: 'db', image }] } });
const set = {
  apiVersion: 'apps.neo.io/v1alpha1',
  kind: 'NeoSet',
  metadata: { namespace: 'prod', name: 'db' },
  spec: { replicas: 2, serviceName: 'db', podManagementPolicy: 'Parallel', selector: { matchLabels: { app: 'db' } }, template: template('db:1') },
};
const ROUTE = 'postmortem/NeoSet/prod/db';
const read = async (url) => (await fetch(url)).text();
const statusOf = async (url, headers) => (await fetch(url, { headers })).status;

test('a row links to its postmortem, behind the guards of Bridge', async (t) => {
  const scene = await Scene.make(t, { objects: [set] });
  const journal = ['--journal', `${scene.folder}/journal.db`];
  const missing = await scene.run('neosetctl', 'bridge', ...journal);
  assert.equal(missing.code, 1);
  assert.match(missing.output, /journal\.db/);
  assert.match(await read(scene.url + ROUTE), /Bridge has no journal/);

  scene.start('neoset-controller', '--no-lease', '--listen', 'none', ...journal);
  await until(() => read(`${scene.url}api/state`), /"phase":"Idle".*"ready":2.*"has_postmortem":false/);
  const serve = async (namespace) => {
    const [address] = await scene.start('neosetctl', 'bridge', '-n', namespace, ...journal).prints(/http:\S+(?=\n)/);
    await until(() => read(`${address}api/state`), /("live".*){3}/);
    return address;
  };
  const url = await serve('prod');
  await scene.call('PATCH', `${pathOf(set)}?fieldManager=pipeline`,
    { metadata: { annotations: { 'kubernetes.io/change-cause': CAUSE } }, spec: { template: template('db:crash') } });
  await until(() => read(url + ROUTE), /exited with code/);

  assert.equal(await statusOf(new URL(`/${ROUTE}`, url)), 403);
  assert.equal(await statusOf(url + ROUTE, { Origin: 'null' }), 403);
  assert.equal(await statusOf((await serve('default')) + ROUTE), 404);
  for (const route of ['', 'NeoSet', 'NeoSet/prod', 'Pod/prod/db-1']) assert.equal(await statusOf(`${url}postmortem/${route}`), 404);
  assert.equal(await statusOf(`${url}${ROUTE}/soon`), 400);
  assert.match((await fetch(url + ROUTE)).headers.get('Content-Security-Policy'), /^default-src 'none';.* sandbox allow-downloads$/);

  const browser = await launchBrowser();
  t.after(() => browser.close());
  const page = await openPage(t, browser, `${url}#neosets`);
  await rowOf(page, 'db').click();
  await screenshot(page, 'postmortem-links');
  const [report] = await Promise.all([page.waitForEvent('popup'), page.getByRole('link', { name: 'Last hour' }).click()]);
  // The page is static, and between two crashes the pod is Ready.
  const reload = async () => {
    await report.waitForLoadState();
    await report.reload();
    return (await shows(report.locator('main'), /.+/))[0];
  };
  const [summary] = await until(reload, /db was degraded for at least .* pipeline deployed db:1 → db:crash\. .* exited with code .* This report covers/);
  assert.ok(summary.includes(CAUSE), summary);
  assert.equal(await report.locator('img, script, [src], [href]:not([href="./1h/download"])').count(), 0);
  const [download] = await Promise.all([report.waitForEvent('download'), report.getByRole('link', { name: 'Download' }).click()]);
  assert.match(download.suggestedFilename(), /^postmortem-NeoSet-prod-db-\d{4}-\d\d-\d\d\.html$/);
  for (const saved of [readFileSync(await download.path(), 'utf8'), await read(`${url}${ROUTE}/download`)]) {
    assert.match(saved, /db was degraded/);
    assert.doesNotMatch(saved, /href=/);
  }
  for (const [width, media, colorScheme] of [[1440, 'screen', 'light'], [360, 'screen', 'dark'], [700, 'print', 'light']]) {
    await report.setViewportSize({ width, height: 900 });
    await report.emulateMedia({ media, colorScheme });
    assert.equal(await report.locator('html').evaluate((root) => root.scrollWidth), width);
    const overprinted = await report.locator('td[data-title]').evaluateAll((cells) =>
      cells.filter((cell) => getComputedStyle(cell).display === 'grid' && getComputedStyle(cell, '::before').whiteSpace === 'nowrap').length);
    assert.equal(overprinted, 0, 'a long label wraps');
    const { y } = await report.locator('.course').first().boundingBox();
    assert.ok(y < 850, 'the table begins on the first screen');
    await screenshot(report, `postmortem-${width}`);
  }
});

test('one postmortem with image digests fits a phone, a laptop and a printed page', async (t) => {
  const image = (tag, digit) => `registry.example.com/databases/db:${tag}@sha256:${digit.repeat(64)}`;
  const scene = await Scene.make(t, { objects: [{ ...set, spec: { ...set.spec, template: template(image('1', 'a')) } }] });
  const journal = ['--journal', `${scene.folder}/journal.db`];
  scene.start('neoset-controller', '--no-lease', '--listen', 'none', ...journal);
  await until(() => read(`${scene.url}api/state`), /"phase":"Idle".*"ready":2/);
  const [url] = await scene.start('neosetctl', 'bridge', '-A', ...journal).prints(/http:\S+(?=\n)/);
  await scene.call('PATCH', pathOf(set), { spec: { template: template(image('2', 'b')) } });
  await until(() => read(`${scene.url}api/state`), /"phase":"Completed"/);
  await scene.call('PATCH', pathOf(set), { spec: { template: template('db:crash') } });
  await until(() => read(url + ROUTE), /exited with code/);

  const browser = await launchBrowser();
  t.after(() => browser.close());
  const report = await openPage(t, browser, url + ROUTE);
  await report.locator('details').evaluateAll((folds) => folds.forEach((fold) => (fold.open = true)));
  assert.match(await report.innerText('main'), /sha256:b{64}/);
  // An A4 page is 703 pixels wide inside its margins.
  for (const [width, media] of [[360, 'screen'], [861, 'screen'], [1024, 'screen'], [1101, 'screen'], [1280, 'screen'], [1440, 'screen'], [703, 'print']]) {
    await report.setViewportSize({ width, height: 900 });
    await report.emulateMedia({ media });
    await screenshot(report, `digest-${width}`);
    assert.equal(await report.locator('html').evaluate((root) => root.scrollWidth), width);
    const overflow = await report.locator('main').evaluate((main) => main.scrollWidth - main.clientWidth);
    assert.equal(overflow, 0, `a table is wider than the text at ${width}`);
  }
});

test("refuses another cluster's journal", async (t) => {
  const service = { apiVersion: 'v1', kind: 'Service', metadata: { name: 'kubernetes' }, spec: { ports: [{ port: 443 }] } };
  const [here, other] = [await Scene.make(t, { objects: [set] }), await Scene.make(t, { objects: [set] })];
  for (const scene of [here, other]) {
    await scene.call('PATCH', '/api/v1/namespaces/default/services/kubernetes?fieldManager=test', service, 'apply-patch+yaml');
  }
  const record = async (name, replicas, ...scope) => {
    const journal = ['--journal', `${other.folder}/${name}.db`];
    await other.call('PATCH', pathOf(set), { spec: { replicas } });
    const controller = other.start('neoset-controller', '--no-lease', '--listen', 'none', ...journal, ...scope);
    await until(() => read(`${other.url}api/state`), new RegExp(`"ready":${replicas}`));
    await controller.stop();
    return journal;
  };
  const refused = await here.run('neosetctl', 'bridge', '-A', ...(await record('whole', 1)));
  assert.notEqual(refused.code, 0);
  assert.match(refused.output, /whole\.db is of another cluster/);

  // A controller for one namespace does not know its cluster.
  const journal = await record('namespaced', 2, '-n', 'prod');
  for (const [scene, expected] of [[here, /has only another NeoSet of this name/], [other, /^<!doctype/]]) {
    const [url] = await scene.start('neosetctl', 'bridge', '-A', ...journal).prints(/http:\S+(?=\n)/);
    await until(() => read(url + ROUTE), expected);
  }
});
