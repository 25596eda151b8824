// SPDX-License-Identifier: Apache-2.0
// The frame of the page: tabs, filter, connection state and notices.
import { follow } from './api.js';
import { byId, element, prose, sentence } from './dom.js';
import { List } from './list.js';
import * as releases from './releases.js';
import * as sets from './sets.js';

/** @import {Source, State} from './types.js' */
/** @typedef {{title: string, text?: string, command?: string, tone?: string}} Notice */

const tabs = {
  releases: { list: new List(byId('releases-table'), releases), plural: 'GitLab instances', kind: 'GitLabCore' },
  sets: { list: new List(byId('sets-table'), sets), plural: 'NeoSets', kind: 'NeoSet' },
};
// A CRD that kubectl has created makes a later `helm upgrade` fail, so the advice names the chart.
const ADVICE = {
  releases: { install: "Only GitLab needs it. To install it, set gitlabcore.enabled in neoset's Helm chart.", example: 'gitlabcore/example.yaml' },
  sets: { install: "Install neoset's Helm chart.", example: 'example.yaml' },
};
const filter = /** @type {HTMLInputElement} */ (byId('filter'));
/** @type {State | undefined} */
let state;
/** Why neosetctl cannot be reached. */
let lost = '';
let hasChosenTab = false;

byId('legend').append(...sets.legend());

const currentTab = () => (location.hash === '#neosets' ? 'sets' : 'releases');

/**
 * @param {Source & {rows?: unknown[]}} source
 * @param {string} plural
 * @returns {Notice | undefined}
 */
function sourceNotice(source, plural) {
  const problem = sentence(source.problem);
  if (source.state === 'forbidden') {
    const text = `${problem}\n${source.rows?.length ? 'The rows below are out of date. ' : ''}You need valid credentials with the list and watch permissions. To use another namespace, run:`;
    return { tone: 'warn', title: `You may not view ${plural}`, text, command: 'neosetctl bridge -n NAMESPACE' };
  }
  if (source.state !== 'disconnected') return undefined;
  return { tone: 'bad', title: 'Disconnected from the cluster', text: `${problem}\nThis page may be out of date. Bridge keeps retrying.` };
}

/**
 * @param {'releases' | 'sets'} id
 * @param {number} shown rows
 * @returns {Notice | undefined}
 */
function chooseNotice(id, shown) {
  const { plural, kind } = tabs[id];
  if (lost) return { tone: 'bad', title: 'Disconnected from Bridge', text: `${lost}\nThis page may be out of date.` };
  if (!state || state[id].state === 'loading') return { title: `Loading ${plural}…` };
  const source = state[id];
  if (source.state === 'missing') {
    return { title: `The ${kind} CRD is not installed`, text: ADVICE[id].install };
  }
  if (source.state !== 'live') return sourceNotice(source, plural);
  if (source.rows.length === 0 && state.namespace) {
    return { title: `No ${plural} in namespace ${state.namespace}`, text: 'To see all namespaces, run:', command: 'neosetctl bridge -A' };
  }
  if (source.rows.length === 0) {
    return { title: `No ${plural} yet`, text: 'Adapt the example, then run:', command: `kubectl apply -f /usr/share/neoset/${ADVICE[id].example}` };
  }
  if (shown === 0) return { title: `No ${plural} match the filter` };
  if (id !== 'sets') return undefined;
  if (state.pods.state !== 'disconnected') return sourceNotice(state.pods, 'pods');
  return { tone: 'warn', title: 'The pods are not live', text: `${sentence(state.pods.problem)}\nThe grey tiles may be out of date. Bridge keeps retrying.` };
}

/**
 * Leaves unchanged text alone, so that screen readers do not repeat it.
 * @param {string} id
 * @param {HTMLElement} content
 */
function announce(id, content) {
  const region = byId(id);
  region.className = content.className;
  if (region.textContent !== content.textContent) region.replaceChildren(...content.childNodes);
}

const CONNECTIONS = {
  loading: ['', 'Connecting'],
  live: ['good', 'Live'],
  missing: ['good', 'Live'],
  forbidden: ['warn', 'No access'],
  disconnected: ['bad', 'Disconnected'],
};

/** @param {string} [connection] */
const isLost = (connection) => connection === 'disconnected' || connection === 'forbidden';

function render() {
  const current = currentTab();
  for (const id of Object.keys(tabs)) {
    byId(id).hidden = id !== current;
    byId(`${id}-tab`).tabIndex = id === current ? 0 : -1;
    byId(`${id}-tab`).setAttribute('aria-selected', String(id === current));
  }
  const shown = tabs[current].list.filter(filter.value);
  const { title = '', text = '', command = '', tone = '' } = chooseNotice(current, shown) ?? {};
  announce('notice', element('div', `${shown ? 'callout' : 'blank'} ${tone}`,
    title && element('h2', '', title), text && element('p', '', ...prose(text)), command && element('code', '', command)));

  const connection = lost ? 'disconnected' : (state?.[current].state ?? 'loading');
  const lacksPods = current === 'sets' && connection === 'live' && isLost(state?.pods.state);
  const [badgeTone, label] = lacksPods ? ['warn', 'Pods not live'] : CONNECTIONS[connection];
  announce('connection', element('span', `badge ${badgeTone}`, label));
  byId(current).classList.toggle('stale', isLost(connection));
  byId(current).classList.toggle('stale-pods', lacksPods);
}

/** @param {string} id */
function selectTab(id) {
  history.replaceState(null, '', id === 'sets' ? '#neosets' : '#gitlab');
  render();
  byId(`${id}-tab`).focus();
}

/**
 * Opens the tab that has rows, unless the URL names one. It chooses once, so the tab never changes under a reader.
 * @param {State} next
 */
function chooseFirstTab(next) {
  if (hasChosenTab || next.releases.state === 'loading' || next.sets.state === 'loading') return;
  hasChosenTab = true;
  const prefersSets = next.releases.rows.length === 0 && (next.sets.rows.length > 0 || next.releases.state === 'missing');
  if (prefersSets && !location.hash) history.replaceState(null, '', '#neosets');
}

/** @param {State} next */
function showState(next) {
  chooseFirstTab(next);
  state = next;
  lost = '';
  byId('scope').textContent = `${next.cluster} / ${next.namespace || 'all namespaces'}`;
  byId('releases-count').textContent = String(next.releases.rows.length || '');
  byId('sets-count').textContent = String(next.sets.rows.length || '');
  tabs.releases.list.update(next.releases.rows);
  tabs.sets.list.update(next.sets.rows);
  render();
}

for (const id of Object.keys(tabs)) byId(`${id}-tab`).addEventListener('click', () => selectTab(id));
byId('tabs').addEventListener('keydown', ({ key }) => {
  if (key === 'ArrowLeft' || key === 'ArrowRight') selectTab(currentTab() === 'sets' ? 'releases' : 'sets');
});
addEventListener('keydown', (event) => {
  if (event.key !== '/' || event.target === filter) return;
  event.preventDefault();
  filter.focus();
});
addEventListener('hashchange', render);
filter.addEventListener('input', render);
render();
follow(showState, (problem) => {
  lost = problem;
  render();
});
