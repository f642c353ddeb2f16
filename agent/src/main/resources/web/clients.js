// @ts-check
// The page of connected clients. Listing them starts processes on the active appliance, so it shows one group at a time.

import { resource } from './api.js';
import { h } from './dom.js';
import { fieldView } from './fields.js';
import { pagedList, table } from './list.js';
import { empty, loaded, muted } from './widgets.js';

/** @typedef {{ protocol: string, address: string, user: string, resources: string[] }} Client */

const chosen = { group: '' };
/** @type {Record<string, (client: Client) => unknown>} */
const COLUMNS = {
  Address: client => (client.address ? h('strong', {}, client.address) : muted('Not reported')),
  Protocol: client => h('span.tag', {}, client.protocol),
  User: client => client.user || muted('Not reported'),
  'Share or target': client => client.resources.join(', ') || muted('Not reported'),
};

/** @param {import('./reports.js').Cluster} cluster */
export function clientsPage({ groups, isDown }) {
  if (groups.length === 0) return empty('No groups exist.');
  const { name, active } = groups.find(group => group.name === chosen.group) ?? groups[0];
  chosen.group = name;
  const choices = Object.fromEntries(groups.map(group => [group.name, group.name]));
  return [
    groups.length > 1 && h('div.choices', {}, fieldView({ name: 'group', label: 'Group', choices }, chosen)),
    h('section.card', {}, active === null || isDown(active)
      ? empty(`The clients of ${name} are unknown, because its active appliance is not responding.`)
      : loaded(resource(`clients/${name}`, 5000, active), (/** @type {Client[]} */ rows) => pagedList({
        noun: 'clients',
        rows,
        text: (/** @type {Client} */ client) => Object.values(client).join(' '),
        none: empty('No client is connected.'),
        render: table(COLUMNS, (/** @type {Client} */ client) => rows.indexOf(client)),
      }))),
  ];
}
