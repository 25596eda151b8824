// SPDX-License-Identifier: Apache-2.0
// The demo, with the real controller and Helm behind the page.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { launchBrowser, openPage, rowOf, screenshot, shows, start } from './scene.js';

test('a click on Upgrade takes the demo instance through both hops, with Continue between them', async (t) => {
  const demo = start('tools/demo-bridge', [], process.env);
  t.after(demo.stop);
  const [, url] = await demo.prints(/Open (\S+)\n/);
  if (demo.output.includes('Without Helm')) return t.skip('tools/helm found no Helm');
  const browser = await launchBrowser();
  t.after(() => browser.close());
  const page = await openPage(t, browser, `${url}#neosets`);
  await shows(rowOf(page, 'redis'), /1 broken\s*redis-\d: container /);
  await rowOf(page, 'redis').click();
  await screenshot(page, 'neosets');

  await page.click('#releases-tab');
  await shows(rowOf(page, 'sandbox'), /HooksFailed/);
  await rowOf(page, 'sandbox').locator('.toggle').click();
  await shows(rowOf(page, 'sandbox').locator('.postmortem'), /^Postmortem ?No history of GitLabCore.sandbox/);
  const row = rowOf(page, 'production');
  await shows(row, /Running 9.7.1 GitLab 18.7.1 Upgrade$/);
  await row.click();
  await row.locator('.upgrade').click();
  for (const control of ['#upgrade-batched-box', '#upgrade-confirm']) await page.click(control);
  await shows(row, /Upgrading.* → 9.9.1/);
  await screenshot(page, 'upgrading');
  await shows(row, /BatchedMigrationsUnchecked.*9.8.4 → 9.9.1 GitLab 18.8.4 Continue/);
  await row.locator('.upgrade').click();
  await shows(page.locator('dialog'), /Chart 9.8.4 is running/);
  await page.click('#upgrade-confirm');
  await shows(row, /Running 9.9.1 GitLab 18.9.1 Latest version/);
  const report = await (await fetch(`${url}postmortem/GitLabCore/gitlab/production`)).text();
  assert.match(report, /The upgrade from 9.7.1 to 9.8.4 was completed/);
  assert.match(report, /upgrade to chart 9.9.1 requested in Bridge/, "it has the user's own journal");
  assert.equal(await demo.stop(), 0);
});
