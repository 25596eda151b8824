// SPDX-License-Identifier: Apache-2.0
// Building blocks of the page. Strings only ever become text nodes.

/** @typedef {Node | string | false} Child */

/** @param {string} id */
export const byId = (id) => /** @type {HTMLElement} */ (document.getElementById(id));

/**
 * @param {string} tag
 * @param {string} className
 * @param {Child[]} children false and '' are left out
 */
export function element(tag, className, ...children) {
  const node = document.createElement(tag);
  if (className) node.className = className;
  for (const child of children) if (child) node.append(child);
  return node;
}

/** @type {Record<string, string>} */
const PHASE_TONES = { Running: 'good', Idle: 'good', Completed: 'good', Failed: 'bad', Paused: 'warn', Suspended: 'warn', Pending: '', Deleting: '' };

/** @param {string} phase */
export const phaseTone = (phase) => PHASE_TONES[phase] ?? 'busy';

/**
 * @param {string} phase
 * @param {string} [tone]
 */
export const phaseBadge = (phase, tone = phaseTone(phase)) => element('span', `badge ${tone}`, phase);

/**
 * Messages quote commands in backticks.
 * @param {string} text
 */
export const prose = (text) => text.split(/`([^`]+)`/).map((part, i) => (i % 2 ? element('code', 'inline', part) : part));

/** @param {string | false} text */
export const note = (text) => text && element('div', 'muted', ...prose(text));

/**
 * A link to a GitLab instance, or plain text if the hostname is not one.
 * @param {string} hostname
 * @param {string} [path]
 * @param {string} [text]
 */
export function siteLink(hostname, path = '', text = hostname) {
  if (!/^[a-z0-9][a-z0-9.-]*$/.test(hostname)) return text;
  return Object.assign(element('a', '', text), { href: `https://${hostname}/${path}`, target: '_blank', rel: 'noreferrer' });
}

/** @param {string} text */
export const sentence = (text) => text.charAt(0).toUpperCase() + text.slice(1).replace(/[^.]$/, '$&.');

/**
 * @param {string} tone
 * @param {string} title
 * @param {string} text nothing is shown without it
 */
export const callout = (tone, title, text) =>
  text && element('p', `callout ${tone}`, title && element('strong', '', title), ...prose(text));
