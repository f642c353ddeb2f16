// @ts-check
// The page of the groups' users.

import { h } from './dom.js';
import { pagedList, table } from './list.js';
import { actionsColumn, creationBar, userButtons } from './storage.js';
import { empty, note } from './widgets.js';

/** @typedef {import('./reports.js').User & { group: string }} Row */

/** @param {import('./reports.js').Cluster} cluster */
export function usersPage(cluster) {
  const identify = (/** @type {Row} */ user) => `${user.group} ${user.name}`;
  /** @type {Record<string, (user: Row) => unknown>} */
  const columns = {
    User: user => [h('strong', {}, user.name), user.disabled && note('Disabled')],
    Group: user => user.group,
    ID: user => user.uid,
    'Unix groups': user => Object.keys(user.groups).sort().join(', '),
    ...actionsColumn(userButtons, cluster),
  };
  return [creationBar('user-add', cluster), h('section.card', {}, pagedList({
    noun: 'users',
    rows: cluster.groups.flatMap(({ name, definition }) => (definition.users ?? []).map(user => ({ ...user, group: name }))),
    text: (/** @type {Row} */ user) => `${identify(user)} ${Object.keys(user.groups).join(' ')}`,
    none: empty('No users have been added. The users of a domain are not listed here.'),
    render: table(columns, identify),
  }))];
}
