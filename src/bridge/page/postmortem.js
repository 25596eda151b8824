// SPDX-License-Identifier: Apache-2.0
// The links from an expanded row to its reports.
import { element } from './dom.js';

/** @import {Row} from './types.js' */

const RANGES = [['Last hour', '/1h'], ['Last day', '/1d'], ['Last week', '/7d'], ['Whole journal', '']];

/**
 * @param {string} kind
 * @param {Row} row
 */
export function postmortemLinks(kind, row) {
  const route = ['postmortem', kind, row.namespace, row.name].map(encodeURIComponent).join('/');
  const links = RANGES.map(([label, age]) => Object.assign(element('a', '', label), { href: route + age, target: '_blank' }));
  return row.has_postmortem && element('p', 'postmortem', element('strong', '', 'Postmortem'), ...links);
}
