// SPDX-License-Identifier: Apache-2.0
// A row of the GitLab instances tab.
import { callout, element, note, phaseBadge } from './dom.js';
import { postmortemLinks } from './postmortem.js';
import { openUpgrade } from './upgrade.js';

/** @import {Release} from './types.js' */

/** @param {Release} release */
function upgradeButton(release) {
  const button = element('button', 'button upgrade', 'Upgrade');
  button.setAttribute('aria-label', `Upgrade ${release.name}`);
  button.addEventListener('click', (event) => {
    event.stopPropagation();
    openUpgrade(release, button.closest('tbody'));
  });
  return button;
}

/** @param {Release} release */
export function cells(release) {
  const reason = release.reason || release.upgrade_reason;
  const unattended = !release.policy.startsWith('Static');
  return [
    [
      phaseBadge(release.phase),
      reason && element('span', release.phase === 'Failed' ? 'reason error' : 'reason', reason),
      note(!release.observed && 'Waiting for the controller'),
    ],
    [
      element('span', 'version', [release.version, release.target_version].filter(Boolean).join(' → ')),
      note(release.version ? release.gitlab_version && `GitLab ${release.gitlab_version}` : 'Not installed yet'),
    ],
    [
      release.upgrades.length > 0 && upgradeButton(release),
      element('span', 'versions-note', release.versions_note),
      note(release.config_map && `Set in ConfigMap ${release.config_map}`),
      note(unattended && `Automatic: ${release.policy}`),
    ],
  ];
}

/** @param {Release} release */
export function details(release) {
  const failed = release.phase === 'Failed';
  const upgradeTone = release.phase === 'Upgrading' ? 'busy' : 'warn';
  const facts = [
    ['Hostname', release.hostname],
    ['Version setting', release.policy],
    ...release.conditions.map(({ type, status, reason }) => [type, status === 'True' || !reason ? status : `${status} (${reason})`]),
  ];
  return [
    release.upgrade_detail !== release.message && callout(failed ? 'bad' : upgradeTone, 'Upgrade', release.upgrade_detail),
    callout(failed ? 'bad' : '', release.reason, release.message),
    callout('warn', 'Cannot list newer versions', release.versions_problem),
    element('dl', '', ...facts.map(([term, value]) => element('div', '', element('dt', 'muted', term), element('dd', '', value)))),
    postmortemLinks('GitLabCore', release),
    element('code', '', `neosetctl why gitlabcore/${release.name} -n ${release.namespace}`),
  ];
}
