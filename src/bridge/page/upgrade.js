// SPDX-License-Identifier: Apache-2.0
// The Upgrade dialog. It keeps the release as it was when the dialog opened, so a later change is a conflict.
import { requestUpgrade } from './api.js';
import { byId, element, note, sentence } from './dom.js';

/** @import {Release} from './types.js' */

const TOAST_MS = 8000;
const dialog = /** @type {HTMLDialogElement} */ (byId('upgrade'));
const picker = /** @type {HTMLSelectElement} */ (byId('upgrade-version'));
const confirmButton = /** @type {HTMLButtonElement} */ (byId('upgrade-confirm'));
const cancelButton = /** @type {HTMLButtonElement} */ (byId('upgrade-cancel'));
let toastTimer = 0;
let writing = false;

/** @param {string} text */
function toast(text) {
  byId('toast').textContent = text;
  clearTimeout(toastTimer);
  toastTimer = setTimeout(() => byId('toast').replaceChildren(), TOAST_MS);
}

/** @param {Release} release */
function showOffer(release) {
  const { version, hops, problem } = release.upgrades[picker.selectedIndex];
  const path = problem ? [] : [release.version, ...hops];
  byId('upgrade-hops').replaceChildren(...path.map((hop, i) =>
    element('li', '', element('span', 'version', hop), note(i === 0 ? 'Running now' : `Step ${i} of ${hops.length}`))));
  byId('upgrade-error').textContent = sentence(problem);
  confirmButton.textContent = `Upgrade to ${version}`;
  confirmButton.disabled = problem !== '';
}

/** @param {Release} release */
async function submit(release) {
  writing = picker.disabled = confirmButton.disabled = cancelButton.disabled = true;
  confirmButton.textContent = 'Requesting…';
  const { status, text } = await requestUpgrade(release, picker.value);
  writing = cancelButton.disabled = false;
  if (status === 200) {
    dialog.close();
    toast(`Requested the upgrade of ${release.name} to ${picker.value}.`);
    return;
  }
  showOffer(release);
  picker.disabled = confirmButton.disabled = status === 409;
  byId('upgrade-error').textContent = sentence(text);
  // Escape may have closed it during the write.
  if (!dialog.open) dialog.showModal();
  cancelButton.focus();
}

/**
 * @param {Release} release
 * @param {HTMLElement | null} row gets the focus back, even if it was redrawn meanwhile
 */
export function openUpgrade(release, row) {
  if (!writing) {
    byId('upgrade-title').textContent = `Upgrade ${release.name}`;
    byId('upgrade-subject').textContent = `${release.hostname} in namespace ${release.namespace}`;
    picker.replaceChildren(...release.upgrades.map(({ version }) => new Option(version)));
    picker.selectedIndex = Math.max(release.upgrades.findIndex(({ problem }) => !problem), 0);
    picker.disabled = false;
    picker.onchange = () => showOffer(release);
    confirmButton.onclick = () => submit(release);
    cancelButton.onclick = () => dialog.close();
    dialog.onclose = () => [...(row?.querySelectorAll('button') ?? [])].pop()?.focus();
    showOffer(release);
  }
  dialog.showModal();
}
