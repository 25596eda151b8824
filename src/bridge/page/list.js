// SPDX-License-Identifier: Apache-2.0
// A table of expandable rows. Only changed rows are redrawn, and they keep the keyboard focus.
import { element, note, prose } from './dom.js';

/** @import {Child} from './dom.js' */
/** @import {Row} from './types.js' */
/**
 * @template T
 * A rank below WELL means that the row needs a person.
 * @typedef {{cells: (row: T) => Child[][], details: (row: T) => Child[], rank: (row: T) => number}} Layout
 */
/** @typedef {{body: HTMLElement, json: string, search: string, expanded: boolean}} Entry */

const WELL = 2;
const { compare } = new Intl.Collator('en', { numeric: true });

/** @param {Row} row */
const keyOf = (row) => `${row.namespace}/${row.name}`;

/**
 * The command that `neosetctl why` prints. A remark in parentheses may follow it, after three spaces.
 * @param {Row} row
 */
function nextLine({ next }) {
  const [command, remark = ''] = next.split('   ', 2);
  return element('td', '', element('span', 'muted', 'Next: '), element('code', '', command), element('span', 'muted', ...prose(remark)));
}

/** @template {Row} T */
export class List {
  /** @type {Map<string, Entry>} */
  #entries = new Map();

  /**
   * @param {HTMLElement} table
   * @param {Layout<T>} layout
   */
  constructor(table, layout) {
    this.table = table;
    this.layout = layout;
  }

  /** @param {T[]} rows */
  update(rows) {
    const keys = new Set(rows.map(keyOf));
    for (const [key, entry] of this.#entries) {
      if (keys.has(key)) continue;
      entry.body.remove();
      this.#entries.delete(key);
    }
    const { rank } = this.layout;
    let previous = this.table.children[0];
    for (const row of rows.toSorted((a, b) => rank(a) - rank(b) || compare(a.namespace, b.namespace) || compare(a.name, b.name))) {
      const entry = this.#entries.get(keyOf(row)) ?? { body: element('tbody', ''), json: '', search: '', expanded: false };
      this.#entries.set(keyOf(row), entry);
      const json = JSON.stringify(row);
      if (json !== entry.json) this.#draw(entry, row);
      entry.json = json;
      if (previous.nextElementSibling !== entry.body) {
        const focused = entry.body.querySelector(':focus');
        previous.after(entry.body);
        if (focused instanceof HTMLElement) focused.focus({ preventScroll: true });
      }
      previous = entry.body;
    }
  }

  /**
   * Shows the rows that contain every word, and returns their number.
   * @param {string} text
   */
  filter(text) {
    const words = text.toLowerCase().split(/\s+/);
    let shown = 0;
    for (const { body, search } of this.#entries.values()) {
      const matches = words.every((word) => search.includes(word));
      body.toggleAttribute('hidden', !matches);
      if (matches) shown++;
    }
    this.table.hidden = shown === 0;
    return shown;
  }

  /**
   * @param {Entry} entry
   * @param {T} row
   */
  #draw(entry, row) {
    const { body } = entry;
    const controls = () => [...body.querySelectorAll('button'), ...body.querySelectorAll('a'), ...body.querySelectorAll('summary')];
    const focused = controls().findIndex((control) => control === document.activeElement);
    const toggle = element('button', 'toggle', row.name);
    toggle.setAttribute('aria-expanded', String(entry.expanded));
    const cells = [[toggle, note(row.namespace)], ...this.layout.cells(row)].map((cell) => element('td', '', ...cell));
    const summary = element('tr', 'summary', ...cells);
    summary.addEventListener('click', (event) => {
      if (event.target !== toggle && getSelection()?.toString()) return;
      entry.expanded = !entry.expanded;
      this.#draw(entry, row);
    });
    entry.search = [keyOf(row), ...cells.map((cell) => cell.textContent)].join(' ').toLowerCase();
    body.replaceChildren(summary);
    if (entry.expanded || this.layout.rank(row) < WELL) body.append(element('tr', 'next', nextLine(row)));
    if (entry.expanded) body.append(element('tr', 'details', element('td', '', ...this.layout.details(row))));
    for (const cell of body.querySelectorAll('.next td, .details td')) cell.setAttribute('colspan', String(cells.length));
    if (focused >= 0) (controls()[focused] ?? toggle).focus({ preventScroll: true });
  }
}
