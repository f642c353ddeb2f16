// @ts-check
// The usage of a share's quota, which the active appliance measures.

import { resource } from './api.js';
import { h } from './dom.js';
import { size } from './format.js';
import { badge, meter, note } from './widgets.js';

/** @typedef {{ share: string, volume: string, path: string, usedBytes: number, limitBytes: number, enforced: boolean }} Usage */

const INTERVAL = 10000;
const NEARLY_FULL = 0.9;

/** @param {Usage} folder */
function usageView({ path, usedBytes, limitBytes, enforced }) {
  const fraction = usedBytes / limitBytes;
  return h('div.progress', { key: path },
    enforced ? meter(`Quota of ${path}`, fraction, fraction >= NEARLY_FULL ? 'warning' : 'neutral') : badge({ tone: 'warning', label: 'Not limited' }),
    note(enforced ? `${path}: ${size(usedBytes)} of ${size(limitBytes)} used` : path));
}

/**
 * Of several home folders, the one that most needs attention is shown at once.
 * @param {import('./storage.js').Share & { volume: string }} share
 * @param {import('./reports.js').Group[]} groups
 */
export function quotaView({ group, name, volume, options }, groups) {
  if (!options.quota) return null;
  const version = String(groups.find(each => each.name === group)?.definition.version);
  /** @type {{ data?: Usage[], error?: string }} */
  const { data, error } = resource(`quotas/${group}`, INTERVAL, version);
  const limit = `Quota: ${size(Number(options.quota))}${options.homes ? ' for each home folder' : ''}`;
  if (error || !Array.isArray(data)) return note(`${limit}, usage unknown`);
  const [first, ...others] = data.filter(folder => folder.share === name && folder.volume === volume)
    .sort((x, y) => Number(x.enforced) - Number(y.enforced) || y.usedBytes - x.usedBytes);
  return [
    first ? usageView(first) : note(limit),
    others.length > 0 && h('details', {}, h('summary', {}, `${others.length} more`), others.map(usageView)),
  ];
}
