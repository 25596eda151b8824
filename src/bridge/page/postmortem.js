// SPDX-License-Identifier: Apache-2.0
// The links from an expanded row to its reports.
import { findReportProblem } from './api.js';
import { element, prose, sentence } from './dom.js';

/** @import {Row} from './types.js' */

const RANGES = [['Last hour', '/1h'], ['Last day', '/1d'], ['Last week', '/7d'], ['Whole journal', '']];

/**
 * By route: why the journals have no report on it, or '' if they have one.
 * @type {Map<string, string>}
 */
const problems = new Map();

/**
 * @param {string} kind
 * @param {Row} row
 * @returns {HTMLElement | false}
 */
export function postmortemLinks(kind, row) {
  if (!row.has_postmortem) return false;
  const route = ['postmortem', kind, row.namespace, row.name].map(encodeURIComponent).join('/');
  const line = element('p', 'postmortem');
  const draw = () => {
    const problem = problems.get(route);
    const links = RANGES.map(([label, age]) => Object.assign(element('a', '', label), { href: route + age, target: '_blank' }));
    line.replaceChildren(element('strong', '', 'Postmortem'), ...(problem ? [element('span', 'muted', ...prose(sentence(problem)))] : links));
  };
  draw();
  if (problems.get(route) !== '') {
    findReportProblem(route).then((problem) => {
      const isNews = problem !== (problems.get(route) ?? '');
      problems.set(route, problem);
      if (isNews) draw();
    });
  }
  return line;
}
