// SPDX-License-Identifier: Apache-2.0
// A kubesim, the programs and a browser for one test. Everything stops when the test ends.
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { setTimeout as sleep } from 'node:timers/promises';
import { chromium } from 'playwright-core';

const BUILD = process.env.NEOSET_BUILD ?? 'build/gcc';
const LIMIT_MS = 120000;
const CRDS = ['deploy/crd.yaml', 'deploy/gitlabcore/crd.yaml'];

export const samples = Object.fromEntries(
  JSON.parse(readFileSync('tests/e2e/bridge/samples.json', 'utf8')).map((sample) => [sample.metadata.name, sample]));

export const pathOf = ({ apiVersion, kind, metadata }) =>
  `/apis/${apiVersion}/namespaces/${metadata.namespace}/${kind.toLowerCase()}s/${metadata.name}`;

/** Waits until read() returns text that matches, and returns the match. */
export async function until(read, pattern) {
  for (const end = Date.now() + LIMIT_MS; ; await sleep(50)) {
    const text = await read();
    if (pattern.test(text)) return pattern.exec(text);
    if (Date.now() > end) assert.match(text, pattern);
  }
}

export const shows = (locator, pattern) => until(async () => (await locator.innerText()).replace(/\s+/g, ' ').trim(), pattern);
export const rowOf = (page, name) => page.locator(`tbody:has(.toggle:text-is("${name}"))`);

export async function screenshot(page, name) {
  if (process.env.SCREENSHOTS) await page.screenshot({ path: `${process.env.SCREENSHOTS}/${name}.png`, fullPage: true });
}

export const launchBrowser = () => chromium.launch({
  executablePath: process.env.CHROMIUM,
  args: ['--disable-gpu', '--disable-quic', '--disable-background-networking', '--disable-component-update', '--disable-sync',
    // Chromium looks up the hosts of links before anybody clicks them.
    '--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1, EXCLUDE localhost'],
});

export async function openPage(t, browser, url) {
  const page = await browser.newPage({ viewport: { width: 1200, height: 640 } });
  const errors = [];
  page.setDefaultTimeout(LIMIT_MS);
  page.on('pageerror', (error) => errors.push(error.message));
  page.on('console', (message) => /Content Security Policy/.test(message.text()) && errors.push(message.text()));
  t.after(async () => {
    await page.close();
    assert.deepEqual(errors, []);
  });
  await page.goto(url);
  return page;
}

/** Starts a program. exited and stop() resolve to its exit code. */
export function start(path, args, env) {
  const child = spawn(path, args, { env, stdio: ['ignore', 'pipe', 'pipe'] });
  const program = { output: '', exited: once(child, 'close').then(([code]) => code) };
  for (const stream of [child.stdout, child.stderr]) stream.on('data', (data) => (program.output += data));
  program.prints = (pattern) => until(() => program.output, pattern);
  program.signal = (name) => child.kill(name);
  program.stop = () => {
    child.kill();
    return program.exited;
  };
  return program;
}

export class Scene {
  folder = mkdtempSync(`${tmpdir()}/neoset-bridge-`);
  programs = [];

  static async make(t, { objects = [], faults, crds = CRDS, scope = ['-A'] } = {}) {
    const scene = new Scene();
    t.after(async () => {
      for (const program of scene.programs) await program.stop();
      rmSync(scene.folder, { recursive: true });
    });
    writeFileSync(`${scene.folder}/crds.yaml`, crds.map((file) => readFileSync(file)).join('---\n'));
    await scene.startCluster(faults ? ['--faults', faults] : []);
    for (const object of objects) await scene.create(object);
    scene.bridge = scene.start('neosetctl', 'bridge', ...scope);
    [scene.url] = await scene.bridge.prints(/http:\S+(?=\n)/);
    return scene;
  }

  start(name, ...args) {
    const { folder } = this;
    this.programs.unshift(start(`${BUILD}/${name}`, args, { HOME: folder, XDG_STATE_HOME: folder, KUBECONFIG: `${folder}/kubeconfig` }));
    return this.programs[0];
  }

  async run(...args) {
    const program = this.start(...args);
    return { code: await program.exited, output: program.output };
  }

  /** A second start reuses the address. */
  async startCluster(options = []) {
    this.cluster = this.start('kubesim', '--listen', this.address ?? '127.0.0.1:0', '--kubelet', 'ok', '--crd', `${this.folder}/crds.yaml`,
      '--kubeconfig-out', `${this.folder}/kubeconfig`, '--audit-log', `${this.folder}/audit.log`, ...options);
    [this.address] = await this.cluster.prints(/127\.0\.0\.1:\d+/);
    await this.call('GET', '/version');
  }

  requests() {
    return readFileSync(`${this.folder}/audit.log`, 'utf8').split('\n').slice(0, -1).map((line) => JSON.parse(line));
  }

  async call(method, path, body, type = 'merge-patch+json') {
    const headers = { 'Content-Type': `application/${type}` };
    const response = await fetch(`http://${this.address}${path}`, { method, headers, body: JSON.stringify(body) });
    const object = await response.json();
    assert.ok(response.ok, object.message);
    return object;
  }

  async create({ status, ...object }) {
    const name = object.metadata.namespace;
    const namespace = { apiVersion: 'v1', kind: 'Namespace', metadata: { name } };
    await this.call('PATCH', `/api/v1/namespaces/${name}?fieldManager=test`, namespace, 'apply-patch+yaml');
    await this.call('POST', pathOf(object).replace(/\/[^/]+$/, ''), object, 'json');
    if (status) await this.setStatus(object, status);
  }

  setStatus(object, status) {
    return this.call('PATCH', `${pathOf(object)}/status`, { status });
  }

  async wantedVersion(object) {
    return (await this.call('GET', pathOf(object))).spec.version.version;
  }
}

export const copies = (count) =>
  Array.from({ length: count }, (_, i) => ({ ...samples.production, metadata: { namespace: 'gitlab', name: `site-${i}` } }));
