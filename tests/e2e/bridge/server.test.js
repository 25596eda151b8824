// SPDX-License-Identifier: Apache-2.0
// Bridge's guards and its one write, over plain HTTP.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { readFileSync, statSync } from 'node:fs';
import { request } from 'node:http';
import { text } from 'node:stream/consumers';
import { test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { Scene, pathOf, samples, until } from './scene.js';

const { production, canary, research } = samples;

/** Unlike fetch, this can set Host and Origin. It always connects to the scene's Bridge. */
async function send(scene, route, headers = {}, body = undefined) {
  const [response] = await once(request(new URL(route, scene.url), { method: body ? 'POST' : 'GET', headers }).end(body), 'response');
  return { status: response.statusCode, headers: response.headers, text: await text(response) };
}

async function open(t, faults) {
  const scene = await Scene.make(t, { objects: [production, canary, research], faults });
  await until(async () => (await send(scene, 'api/state')).text, /("live".*){3}/);
  return scene;
}

async function bodyFor(scene, object, fields) {
  const { rows } = JSON.parse((await send(scene, 'api/state')).text).releases;
  const { namespace, name, uid, upgrade_state } = rows.find((row) => row.name === object.metadata.name);
  return JSON.stringify({ namespace, name, uid, upgrade_state, version: '9.9.1', ...fields });
}

const post = (scene, body) => send(scene, 'api/upgrades', { Origin: new URL(scene.url).origin }, body);

async function upgrade(scene, object, fields) {
  let response = await post(scene, await bodyFor(scene, object, fields));
  for (; response.status === 202; await sleep(50)) response = await send(scene, response.text);
  return response;
}

const patches = (scene) => scene.requests().filter(({ verb, objectRef }) =>
  verb === 'patch' && objectRef.resource === 'gitlabcores' && !objectRef.subresource);
const audit = async (scene, ...args) =>
  (await scene.run('neoset-audit', ...args, '--journal', `${scene.folder}/neoset/neosetctl.db`)).output;

test('refuses a request without the token, or with a foreign Host or Origin', async (t) => {
  const scene = await open(t);
  const { origin, port, pathname } = new URL(scene.url);
  const body = await bodyFor(scene, production);
  for (const prefix of ['/', `/${'0'.repeat(32)}/`, `${pathname.slice(0, -2)}/`, `${pathname.slice(0, -1)}0/`]) {
    for (const route of ['', 'main.js', 'api/state']) assert.equal((await send(scene, prefix + route)).status, 403);
    assert.equal((await send(scene, `${prefix}api/upgrades`, { Origin: origin }, body)).status, 403);
  }
  const other = `other.example:${port}`;
  for (const headers of [{ Host: other }, { Host: other, Origin: `http://${other}` }, { Origin: `${origin}0` }, { Origin: 'null' }]) {
    assert.equal((await send(scene, 'api/state', headers)).status, 403);
    assert.equal((await send(scene, 'api/upgrades', headers, body)).status, 403);
  }
  assert.equal((await send(scene, 'api/upgrades', {}, body)).status, 403);
  assert.deepEqual(patches(scene), []);

  const page = await send(scene, '', { Host: `localhost:${port}` });
  assert.equal(page.status, 200);
  assert.match(page.headers['content-security-policy'], /default-src 'none'.*frame-ancestors 'none'/);
  assert.equal((await send(scene, 'other.js')).status, 404);
});

test('accepts 16 KiB of cookies, which other programs on localhost may have set', async (t) => {
  const scene = await open(t);
  for (const [count, length] of [[4, 4000], [800, 14]]) {
    const Cookie = Array.from({ length: count }, (_, i) => `c${i}=${'x'.repeat(length)}`).join('; ');
    assert.equal((await send(scene, 'api/state', { Cookie })).status, 200);
  }
});

test('writes nothing for a bad or stale upgrade request', async (t) => {
  const scene = await open(t);
  for (const body of ['{', '[]', '{"name":1}']) assert.equal((await post(scene, body)).status, 400);
  assert.equal((await post(scene, ' '.repeat(100000))).status, 413);
  for (const [object, fields, status] of [
    [production, { name: '' }, 404], [production, { uid: 'other' }, 409], [production, { upgrade_state: 'other' }, 409],
    [production, { version: '9.6.0' }, 422], [canary, { version: '10.0.1' }, 422], [research, {}, 422],
    [production, { version: '9.7.1', confirms: true }, 422],
  ]) assert.equal((await upgrade(scene, object, fields)).status, status, JSON.stringify(fields));
  assert.deepEqual(patches(scene), []);
});

test('journals an upgrade, sends it once if the response is lost, and releases the journal', async (t) => {
  const scene = await open(t, 'lost,verb=patch,resource=gitlabcores/');
  assert.equal((await upgrade(scene, production)).status, 200);
  assert.equal(await scene.wantedVersion(production), '9.9.1');
  assert.equal(patches(scene).length, 1);
  assert.match(await audit(scene, 'list'), /GitLabCore\/production.*9\.7\.1 +9\.9\.1 +completed/);
  assert.equal((await scene.run('neosetctl', 'apply', '-f', 'deploy/gitlabcore/example.yaml')).code, 0);
  assert.equal(await scene.bridge.stop(), 0);
});

test('does not overwrite a change that overtakes the patch', async (t) => {
  const scene = await open(t, 'late=8s,verb=patch,resource=gitlabcores/');
  const result = upgrade(scene, production);
  await until(() => audit(scene, 'in-doubt'), /production/);
  const object = await scene.call('GET', pathOf(production));
  object.spec.version.version = '9.8.0';
  await scene.call('PUT', pathOf(production), object, 'json');
  assert.equal((await result).status, 409);
  assert.equal(await scene.wantedVersion(production), '9.8.0');
});

test('only a change of the version or of the upgrade is a conflict', async (t) => {
  const scene = await open(t);
  const { upgrade_state } = JSON.parse(await bodyFor(scene, production));
  await scene.setStatus(production, { upgrade: { version: '9.8.4', stage: 'Dependencies' } });
  assert.equal((await upgrade(scene, production, { upgrade_state })).status, 409);
  await scene.setStatus(production, { upgrade: null, gitlabVersion: '18.7.2' });
  await scene.call('PATCH', pathOf(production), { metadata: { labels: { team: 'a' } }, spec: { hostname: 'new.example.com' } });
  assert.equal((await upgrade(scene, production, { upgrade_state })).status, 200);
});

test('finds out that the API server hangs, although its watches stay open', async (t) => {
  const scene = await open(t);
  const state = async () => JSON.parse((await send(scene, 'api/state')).text).releases.state;
  scene.cluster.signal('SIGSTOP');
  const problem = async () => JSON.parse((await send(scene, 'api/state')).text).releases.problem;
  const [reported] = await until(problem, /.+/).finally(() => scene.cluster.signal('SIGCONT'));
  assert.match(reported, /^the API server failed a check/, 'a watch would take 90 s to give up');
  await until(state, /^live$/);
});

test('names a missing patch permission', async (t) => {
  const response = await upgrade(await open(t, '403,verb=patch,resource=gitlabcores/'), production);
  assert.equal(response.status, 403);
  assert.match(response.text, /patch gitlabcores.apps.gitlab.com/);
});

test('serves, and stops on a signal, while a write hangs', async (t) => {
  const scene = await open(t, 'late=600s,verb=patch,resource=gitlabcores/');
  const body = await bodyFor(scene, production);
  assert.equal((await post(scene, body)).status, 202);
  await until(() => audit(scene, 'in-doubt'), /production/);
  assert.equal((await post(scene, body)).status, 429);
  assert.equal(await scene.bridge.stop(), 0);
  assert.match(scene.bridge.output, /interrupted/);
});

test('serves a postmortem from the journal that a hanging write has open, and keeps its locks on it', async (t) => {
  const scene = await open(t, 'late=600s,verb=patch,resource=gitlabcores/,name=production');
  const journal = `${scene.folder}/neoset/neosetctl.db`;
  const other = { ...production, metadata: { namespace: 'gitlab', name: 'other' } };
  await scene.create(other);
  await until(async () => (await send(scene, 'api/state')).text, /"other"/);
  assert.equal((await upgrade(scene, other)).status, 200);
  const bridge = scene.start('neosetctl', 'bridge', '-A', '--journal', journal);
  [scene.url] = await bridge.prints(/http:\S+(?=\n)/);
  await until(async () => (await send(scene, 'api/state')).text, /("live".*){3}/);
  assert.equal((await post(scene, await bodyFor(scene, production))).status, 202);
  await until(() => audit(scene, 'in-doubt'), /production/);

  const report = await send(scene, 'postmortem/GitLabCore/gitlab/other');
  assert.equal(report.status, 200);
  assert.match(report.text, /upgrade to chart 9.9.1 requested in Bridge/);
  for (const file of [journal, `${journal}-shm`]) {
    assert.match(readFileSync('/proc/locks', 'utf8'), new RegExp(`POSIX .*:${statSync(file).ino} `));
  }
  assert.equal(await bridge.stop(), 0);
  assert.equal((await scene.run('neoset-audit', 'verify', '--journal', journal)).code, 0);
});

test('answers the page from its watches', async (t) => {
  const scene = await open(t);
  const isCheck = ({ requestURI }) => requestURI.endsWith('?limit=1');
  const reads = () => scene.requests().filter((entry) => ['list', 'get'].includes(entry.verb) && !isCheck(entry)).length;
  await until(() => scene.requests().filter(({ verb }) => verb === 'list').map(({ objectRef }) => objectRef.resource).join(), /events.*events/);
  const before = reads();
  const known = { 'If-None-Match': (await send(scene, 'api/state')).headers.etag };
  assert.equal((await send(scene, 'api/state', known)).status, 304);
  await scene.setStatus(production, { phase: 'Failed' });
  await until(async () => (await send(scene, 'api/state', known)).text, /Failed/);
  assert.ok(before >= 3);
  assert.equal(reads(), before);
});

test('marks a skipped NeoSet until it is tried again', async (t) => {
  const scene = await open(t);
  const metadata = { namespace: 'default', name: 'db' };
  const labels = { app: 'db' };
  const template = { metadata: { labels }, spec: { containers: [{ name: 'db', image: 'db:1' }] } };
  await scene.create({ apiVersion: 'apps.neo.io/v1alpha1', kind: 'NeoSet', metadata, spec: { serviceName: 'db', selector: { matchLabels: labels }, template } });
  const announce = (reason, ageMs) => scene.call('POST', '/api/v1/namespaces/default/events', {
    apiVersion: 'v1', kind: 'Event', metadata: { name: reason.toLowerCase() }, reason, message: 'it crashed',
    involvedObject: { kind: 'NeoSet', ...metadata }, lastTimestamp: new Date(Date.now() - ageMs).toISOString(),
  }, 'json');
  const row = async () => JSON.parse((await send(scene, 'api/state')).text).sets.rows.map((set) => `${set.stalled}/${set.reason}/${set.message}`).join();
  await announce('ObjectSkipped', 5000);
  await until(row, /^true.ObjectSkipped.it crashed$/);
  await announce('ObjectRetried', 0);
  await until(row, /^false..$/);
});

test('works without permission to read Events', async (t) => {
  const scene = await open(t, '403,verb=any,resource=events,times=0');
  await until(() => scene.requests().map(({ responseStatus }) => responseStatus?.code).join(), /403.*403/);
  assert.doesNotMatch((await send(scene, 'api/state')).text, /forbidden/i);
});

test('refuses a port that is taken or invalid', async (t) => {
  const scene = await open(t);
  for (const [port, expected] of [[new URL(scene.url).port, 1], ['65536', 64]]) {
    const { code, output } = await scene.run('neosetctl', 'bridge', '--port', port);
    assert.equal(code, expected);
    assert.match(output, /--port/);
  }
});

test('a NeoSet that awaits its turn is blocked only if the other needs help', async (t) => {
  const objects = ['Held', 'RollingOut'].map((rule) => ({
    apiVersion: 'apps.neo.io/v1alpha1', kind: 'NeoSet', metadata: { namespace: 'default', name: rule.toLowerCase() },
    spec: {
      selector: { matchLabels: { app: 'db' } },
      template: { metadata: { labels: { app: 'db' } }, spec: { containers: [{ name: 'db', image: 'db:1' }] } },
    },
    status: {
      observedGeneration: 1, phase: 'RollingOut', turn: { neoSet: 'first', rule },
      conditions: [{ type: 'Ready', status: 'False', reason: 'AwaitingTurn', message: 'Details.', lastTransitionTime: new Date().toISOString() }],
    },
  }));
  const scene = await Scene.make(t, { objects });
  await until(async () => (await send(scene, 'api/state')).text, /("AwaitingTurn".*){2}/);
  const { sets } = JSON.parse((await send(scene, 'api/state')).text);
  assert.deepEqual(Object.fromEntries(sets.rows.map(({ name, blocked }) => [name, blocked])), { held: true, rollingout: false });
});
