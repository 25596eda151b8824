// SPDX-License-Identifier: Apache-2.0
// Requests to neosetctl. The URLs are relative, so each carries the token.

/** @import {Release, State} from './types.js' */

const POLL_MS = 400;
const TIMEOUT_MS = 10000;
const NO_RESPONSE = 'neosetctl bridge does not respond. If it has stopped, start it again and open the new URL.';

/** @param {number} ms */
const sleep = (ms) => new Promise((resolve) => setTimeout(resolve, ms));

/**
 * The status is 0 when no response came.
 * @param {string} route
 * @param {RequestInit} [options]
 */
async function request(route, options) {
  try {
    const response = await fetch(route, { ...options, credentials: 'omit', signal: AbortSignal.timeout(TIMEOUT_MS) });
    return { status: response.status, etag: response.headers.get('ETag') ?? '', text: await response.text() };
  } catch {
    return { status: 0, etag: '', text: NO_RESPONSE };
  }
}

/**
 * Reports each new state until the page closes.
 * @param {(state: State) => void} onState
 * @param {(problem: string) => void} onProblem
 */
export async function follow(onState, onProblem) {
  let etag = '';
  for (;;) {
    const response = await request('api/state', { headers: { 'If-None-Match': etag } });
    if (response.status === 200) {
      etag = response.etag;
      onState(JSON.parse(response.text));
    } else if (response.status !== 304) {
      etag = '';
      onProblem(response.text);
    }
    await sleep(etag ? POLL_MS : 4 * POLL_MS);
  }
}

/**
 * Why the journals have no report on this object, or ''. The report of one second is the cheapest.
 * @param {string} route
 */
export async function findReportProblem(route) {
  const { status, text } = await request(`${route}/1s`);
  return status === 404 || status === 409 ? text : '';
}

/**
 * Resolves when the write has a result.
 * @param {Release} release as the person saw it
 * @param {string} version
 * @param {boolean} confirms that the batched migrations of that version have finished
 */
export async function requestUpgrade({ namespace, name, uid, upgrade_state }, version, confirms) {
  const body = JSON.stringify({ namespace, name, uid, upgrade_state, version, confirms });
  let response = await request('api/upgrades', { method: 'POST', body });
  while (response.status === 202) {
    await sleep(POLL_MS / 4);
    response = await request(response.text);
  }
  if (response.status === 0) response.text += ' Then check whether the upgrade was requested.';
  return response;
}
