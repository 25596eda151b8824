// SPDX-License-Identifier: Apache-2.0
// A row of the NeoSets tab.
import { callout, element, note, phaseBadge, phaseTone } from './dom.js';
import { postmortemLinks } from './postmortem.js';

/** @import {NeoSet, Pod} from './types.js' */

const PICTURE_MAX = 60;

/**
 * Each state has a sign, so that color is never the only difference.
 * @type {Record<string, [tone: string, sign: string]>}
 */
const LOOKS = {
  done: ['good', '✓'],
  updating: ['busy', '↻'],
  broken: ['bad', '!'],
  'not ready': ['warn', '…'],
  waiting: ['', '•'],
  'held back': ['', '–'],
  missing: ['missing', ''],
  terminating: ['warn', '×'],
  'not taken over': ['warn', 'o'],
  'not wanted': ['', '↓'],
  'in hook': ['busy', 'h'],
  'hook failed': ['bad', 'f'],
};

/** @param {string} state */
const stateLabel = (state) => (state === 'not wanted' ? 'scaling down' : state);

/** @param {Pod} pod */
const label = (pod) => (pod.role ? `${pod.name} (${pod.role})` : pod.name);

/**
 * @param {string} state
 * @param {boolean} isPrimary
 */
function square(state, isPrimary) {
  const [tone, sign] = LOOKS[state] ?? ['', '?'];
  return element('span', `pod ${tone}${isPrimary ? ' is-primary' : ''}`, sign);
}

/** What the tiles mean. */
export const legend = () => [
  ...Object.keys(LOOKS).map((state) => element('li', '', square(state, false), stateLabel(state))),
  element('li', '', square('done', true), 'primary'),
];

/** @param {Pod} pod */
function tile(pod) {
  const node = square(pod.state, pod.role === 'primary');
  node.setAttribute('role', 'img');
  node.title = `${label(pod)}: ${stateLabel(pod.state)}`;
  return node;
}

/**
 * Which pods get a tile if not all fit: failing ones first, then those in between, and those that are well or only wait last.
 * @param {Pod} pod
 */
function urgency({ state, role }) {
  const [tone] = LOOKS[state] ?? ['warn'];
  if (tone === 'bad') return 3;
  if (tone !== 'good' && tone !== '') return 2;
  return role === 'primary' ? 1 : 0;
}

/**
 * The pods that get a tile, in their order. Of those that are equally urgent, the highest ordinals stay, where a rollout begins.
 * @param {Pod[]} pods
 */
function pictured(pods) {
  const chosen = new Set(pods.toSorted((a, b) => urgency(a) - urgency(b)).slice(-PICTURE_MAX));
  return pods.filter((pod) => chosen.has(pod));
}

/** @param {Pod[]} pods */
function tally(pods) {
  return [...Map.groupBy(pods, (pod) => pod.state)].map(([state, group]) => `${group.length} ${stateLabel(state)}`).join(', ');
}

/** @param {number} minutes */
function duration(minutes) {
  if (minutes < 1) return 'under a minute';
  if (minutes < 60) return `${minutes} min`;
  return minutes < 48 * 60 ? `${Math.floor(minutes / 60)} h ${minutes % 60} min` : `${Math.floor(minutes / (24 * 60))} days`;
}

/**
 * A canary is held once only the pods that its partition holds back are left.
 * @param {NeoSet} set
 */
function waitsForPerson({ blocked, paused, pods }) {
  const left = pods.filter((pod) => pod.state !== 'done');
  return blocked || paused || (left.length > 0 && left.every((pod) => pod.state === 'held back'));
}

/**
 * The phase describes only the rollout, so it is never green while something else is unmet.
 * @param {NeoSet} set
 */
function toneOf(set) {
  const tone = phaseTone(set.phase);
  if (set.stalled || set.overlap || tone === 'bad' || set.pods.some((pod) => pod.state === 'broken')) return 'bad';
  if (waitsForPerson(set)) return 'warn';
  return set.reason && tone === 'good' ? 'busy' : tone;
}

/**
 * What is broken comes first, then what waits for a person.
 * @param {NeoSet} set
 */
export function rank(set) {
  if (toneOf(set) === 'bad') return 0;
  return waitsForPerson(set) ? 1 : 2;
}

/**
 * "Completed" and "Idle" describe the last rollout, and would contradict a red badge.
 * @param {NeoSet} set
 */
function phaseOf(set) {
  if (phaseTone(set.phase) !== 'good' || toneOf(set) !== 'bad') return set.phase;
  return set.stalled ? 'Stalled' : 'Degraded';
}

/** @param {NeoSet} set */
function wait(set) {
  const reason = set.stalled && phaseOf(set) === set.phase ? `Stalled: ${set.reason}` : set.reason !== set.phase && set.reason;
  const time = set.reason && set.waited_minutes >= 0 && `for ${duration(set.waited_minutes)}`;
  return element('span', set.stalled ? 'reason error' : `reason${set.blocked ? ' warning' : ''}`, [reason, time].filter(Boolean).join(' '));
}

/** @param {NeoSet} set */
function counts({ ready, updated, existing, replicas }) {
  const total = Math.max(replicas, existing, ready);
  return `${ready} of ${total} ready, ${total > replicas ? `scaling down to ${replicas}` : `${updated} updated`}`;
}

/** @param {NeoSet} set */
export function cells(set) {
  const images = new Set([set.current_image, set.target_image].filter((image) => image !== '-'));
  const primaries = set.pods.filter((pod) => pod.role === 'primary').map((pod) => pod.name);
  const broken = set.pods.find((pod) => pod.state === 'broken' || pod.state === 'hook failed');
  const hidden = set.pods.length - PICTURE_MAX;
  return [
    [
      phaseBadge(phaseOf(set), toneOf(set)),
      wait(set),
      ...(set.overlap ? [element('span', 'reason error', 'Too many primaries')] : []),
      note(set.observed ? counts(set) : 'Waiting for the controller'),
    ],
    [element('span', 'version', [...images].join(' → '))],
    [
      element('div', 'pods', note(hidden > 0 && `${hidden} more`), ...pictured(set.pods).map(tile)),
      note(tally(set.pods) || (set.replicas === 0 ? 'Scaled to zero' : 'Pods unknown')),
      note(broken ? `${broken.name}: ${broken.waits_for.split(': ', 2).join(': ')}` : ''),
      note(primaries.length > 0 && `Primary: ${primaries.join(', ')}`),
    ],
  ];
}

/** @param {Pod} pod */
const podLine = (pod) =>
  element('li', '', tile(pod), element('strong', '', label(pod)), element('span', '', pod.images), note(pod.waits_for || stateLabel(pod.state)));

/** @param {NeoSet} set */
export function details(set) {
  return [
    callout(toneOf(set) === 'good' ? '' : toneOf(set), '', [set.overlap, set.message].filter(Boolean).join(' ')),
    element('ul', 'pod-list', ...set.pods.map(podLine)),
    postmortemLinks('NeoSet', set),
    element('code', '', `neosetctl why ${set.name} -n ${set.namespace}`),
  ];
}
