// SPDX-License-Identifier: Apache-2.0
// Times in milliseconds, each until Chromium has painted. A change is timed from before its write to kubesim.
import { setTimeout as sleep } from 'node:timers/promises';
import { Scene, copies, launchBrowser, openPage } from './scene.js';

const CHANGES = 20;

/** Runs in the page. */
async function painted(text) {
  while (!document.querySelector('tbody')?.textContent.includes(text)) await new Promise(requestAnimationFrame);
  await new Promise((resolve) => requestAnimationFrame(() => setTimeout(resolve)));
}

async function measure(owner, browser, rows) {
  const objects = copies(rows);
  const scene = await Scene.make(owner, { objects });
  const page = await openPage(owner, browser, scene.url);
  const time = async (text, action) => {
    const begun = performance.now();
    await action();
    await page.evaluate(painted, text);
    return Math.round(performance.now() - begun);
  };
  await page.evaluate(painted, 'site-0');
  const load = await time('site-0', () => page.reload());
  const changes = [];
  for (let i = 0; i < CHANGES; i++) {
    await sleep(i * 20); // spreads the writes over the page's polling interval
    changes.push(await time(`19.${i}.0`, () => scene.setStatus(objects[0], { gitlabVersion: `19.${i}.0` })));
  }
  changes.sort((a, b) => a - b);
  await page.focus('.toggle');
  const expand = await time('Hostname', () => page.keyboard.press('Enter'));
  const filter = await time('site-0', () => page.fill('#filter', 'site-0'));
  return { load, 'change, median': changes[CHANGES / 2], 'change, worst': changes.at(-1), expand, filter };
}

await using cleanups = new AsyncDisposableStack();
const browser = cleanups.use(await launchBrowser());
const owner = { after: (cleanup) => cleanups.defer(cleanup) };
const few = await measure(owner, browser, 5);
const many = await measure(owner, browser, 500);
const ratio = Object.fromEntries(Object.keys(few).map((key) => [key, Number((many[key] / few[key]).toFixed(1))]));
console.table({ '5 rows (ms)': few, '500 rows (ms)': many, ratio });
console.log('Goal: a change shows within 2000 ms.');
