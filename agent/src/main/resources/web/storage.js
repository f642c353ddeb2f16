// @ts-check
// The buttons and forms of the storage actions. The agent's commands validate what is typed.

import { resource } from './api.js';
import { ask } from './confirm.js';
import { h } from './dom.js';
import { size } from './format.js';
import { rightsFields, targetAudience } from './rights.js';
import { empty, muted } from './widgets.js';

/** @typedef {import('./fields.js').Field} Field */
/** @typedef {import('./reports.js').Cluster} Cluster */
/** @typedef {import('./reports.js').Group} Group */
/** @typedef {import('./reports.js').User} User */
/** @typedef {{ group: string, name: string }} Item */
/** @typedef {Item & { protocol: string, readOnly: boolean, guest: boolean, clients: string[], options: Record<string, string> }} Share */
/** @typedef {Item & { volume: string, id: string }} Snapshot */

export const storageEnabled = () => Boolean(resource('actions', 10000).data?.storageEnabled);

const NAME = { name: 'name', label: 'Name', required: true };
const PLAIN_NAME = { ...NAME, hint: 'Lower-case letters, digits, "-" and "_"' };
const GROUPS = { name: 'groups', label: 'Unix groups', hint: 'Such as sales, staff. A new group is created. A share names a group as @sales.' };
const SCHEDULE = { name: 'schedule', label: 'Schedule', required: true, hint: '@hourly, @daily, @weekly, @monthly, or cron fields such as 0 3 * * *' };
const KEEP = { name: 'keep', label: 'Snapshots to keep', attributes: { inputmode: 'numeric' } };
const SECRET = { required: true, attributes: { type: 'password', autocomplete: 'new-password' } };
const PASSWORDS = [{ ...SECRET, name: 'password', label: 'Password' }, { ...SECRET, name: 'repeated', label: 'Repeat the password', repeats: 'password' }];

/** @type {Record<string, [string, (volume: Field) => Field[]]>} */
const CREATIONS = {
  'share-create': ['Create a share', volume => [
    NAME,
    { name: 'protocol', label: 'Protocol', choices: { smb: 'SMB', nfs: 'NFS' } },
    volume,
    { name: 'path', label: 'Directory (optional)', hint: 'If empty, the share gets a new directory with its own name.' },
    ...rightsFields(),
  ]],
  'user-add': ['Add a user', () => [NAME, ...PASSWORDS, { ...GROUPS, label: 'Unix groups (optional)' }]],
  'target-create': ['Create a target', volume => [
    PLAIN_NAME,
    volume,
    { name: 'size', label: 'Size of the LUN', required: true, hint: 'Such as 100G. The space is reserved at once.' },
    ...targetAudience(),
  ]],
  'snapshot-create': ['Take a snapshot', volume => [PLAIN_NAME, volume]],
  'auto-create': ['Schedule snapshots', volume => [
    PLAIN_NAME,
    volume,
    { ...SCHEDULE, initial: '@daily' },
    { ...KEEP, initial: '14', required: true },
  ]],
};

/**
 * Whether the group's active appliance would accept a change from here.
 * @param {Group} group
 * @param {Cluster} cluster
 */
const isChangeable = ({ active, operation, definition }, { self, isDown }) => active !== null && !isDown(active) && !operation && definition.members.includes(self);

/**
 * What an empty list says. It names the command only if the page has no button for it.
 * @param {string} text
 * @param {string} subcommand
 */
export const nothingYet = (text, subcommand) => empty(text, !storageEnabled() && [' To add one, see: ', h('code', {}, `sfo ${subcommand} create --help`)]);

/**
 * The bar above a list, with a button for each group.
 * @param {string} action
 * @param {Cluster} cluster
 */
export function creationBar(action, cluster) {
  const [label, form] = CREATIONS[action];
  if (!storageEnabled()) {
    return resource('actions', 10000).data && h('div.creation', {}, muted('To make changes here, run: ', h('code', {}, 'sfo dashboard set --storage-actions on')));
  }
  const groups = cluster.groups.filter(group => group.volumes.length > 0 && isChangeable(group, cluster));
  return h('div.creation', {}, groups.length === 0 ? muted('Changes need a group with a volume that is being served.') : groups.map(({ name, volumes }) => {
    const volume = { name: 'volume', label: 'Volume', choices: Object.fromEntries(volumes.map(each => [each.name, each.name])) };
    const title = cluster.groups.length > 1 ? `${label} in ${name}` : label;
    return h('button.primary', { type: 'button', key: name, 'data-action': action, onclick: () => ask(title, { action, group: name, fields: {} }, form(volume)) }, title);
  }));
}

/**
 * The names under which clients find each group's SMB server.
 * @param {Cluster} cluster
 */
export const serverNames = cluster => cluster.groups.map(group => {
  const names = group.definition.servers?.names?.join(', ') ?? '';
  const form = [{
    name: 'server-name', label: 'Name and aliases', initial: names, hint: 'Such as files, oldserver. If empty, the server is not announced.',
    sends: (/** @type {string} */ text) => ({ 'server-name': text.trim() || 'off' }),
  }];
  return h('div.creation', { key: group.name }, muted(`Server name of ${group.name}: ${names || 'none'}`),
    storageEnabled() && isChangeable(group, cluster) && h('button', {
      type: 'button', 'data-action': 'group-set', onclick: () => ask(`Server name of ${group.name}`, { action: 'group-set', group: group.name, fields: {} }, form),
    }, 'Change the name'));
});

/**
 * @param {Cluster} cluster
 * @param {Item} item
 * @param {string} subject names the item in titles
 * @param {Record<string, string>} fixed
 * @param {[label: string, action: string, form?: Field[]][]} offers
 */
function buttons(cluster, { group, name }, subject, fixed, offers) {
  return cluster.groups.some(each => each.name === group && isChangeable(each, cluster)) && offers.map(([label, action, form]) => h('button', {
    type: 'button', 'data-action': action, 'aria-label': `${label}: ${subject}`,
    onclick: () => ask(`${label}: ${subject}`, { action, group, fields: { name, ...fixed } }, form),
  }, label));
}

/**
 * A table's last column, which exists only while storage actions are on.
 * @template Row
 * @param {(row: Row, cluster: Cluster) => unknown} content
 * @param {Cluster} cluster
 * @returns {Record<string, (row: Row) => unknown>}
 */
export const actionsColumn = (content, cluster) => (storageEnabled() ? { Actions: row => h('div.row-actions', {}, content(row, cluster)) } : {});

/** @type {(share: Share, cluster: Cluster) => unknown} */
export const shareButtons = (share, cluster) => buttons(cluster, share, `${share.protocol} share ${share.name}`, { protocol: share.protocol.toLowerCase() }, [
  ['Change', 'share-set', rightsFields(share)],
  ['Remove', 'share-destroy'],
]);

/** @type {(file: Item, cluster: Cluster) => unknown} */
export const fileButtons = (file, cluster) => buttons(cluster, file, file.name, {}, [['Close', 'share-close']]);

/**
 * Sends the difference to the user's groups, which leaves another administrator's change alone.
 * @param {User} user
 * @returns {Field}
 */
function groupsField({ groups, primaryGroup }) {
  const before = Object.keys(groups).filter(name => name !== primaryGroup).sort();
  const sends = (/** @type {string} */ text) => {
    const after = text.split(/[\s,]+/);
    return { groups: after.filter(name => !before.includes(name)).join(), 'remove-groups': before.filter(name => !after.includes(name)).join() };
  };
  return { ...GROUPS, initial: before.join(', '), sends };
}

/** @type {(user: Item & User, cluster: Cluster) => unknown} */
export const userButtons = (user, cluster) => [
  buttons(cluster, user, `user ${user.name}`, {}, [['Change groups', 'user-set', [groupsField(user)]], ['Set password', 'user-passwd', PASSWORDS]]),
  buttons(cluster, user, `user ${user.name}`, { logon: user.disabled ? 'enable' : 'disable' }, [[user.disabled ? 'Enable' : 'Disable', 'user-set']]),
  buttons(cluster, user, `user ${user.name}`, {}, [['Remove', 'user-remove']]),
];

/** @type {(target: Item & { clients: string[], initiators: string[], luns: { number: number, bytes: number }[] }, cluster: Cluster) => unknown} */
export const targetButtons = (target, cluster) => buttons(cluster, target, `target ${target.name}`, {}, [['Grow a LUN', 'target-grow', [
  { name: 'lun', label: 'LUN', choices: Object.fromEntries(target.luns.map(lun => [lun.number, `${lun.number} (${size(lun.bytes)})`])) },
  { name: 'size', label: 'New size', required: true, hint: 'Such as 200G' },
]], ['Change', 'target-set', targetAudience(target)], ['Remove', 'target-destroy']]);

/**
 * @param {import('./reports.js').Job} job
 * @returns {Field[]}
 */
function jobFields({ kind, schedule, retention: { count, days } }) {
  // The command replaces both limits together.
  const ifChanged = ['keep', 'keep-days'];
  return [
    { ...SCHEDULE, initial: schedule, ifChanged: true },
    ...kind === 'SNAP' || count + days > 0 ? [
      { ...KEEP, initial: String(count || ''), ifChanged },
      { ...KEEP, name: 'keep-days', label: 'Days to keep them', initial: String(days || ''), hint: 'Set one limit or both.', ifChanged },
    ] : [],
  ];
}

/** @type {(job: import('./reports.js').Job, cluster: Cluster) => unknown} */
export const jobButtons = (job, cluster) => buttons(cluster, job, `job ${job.name}`, {},
  [['Run now', 'auto-run'], job.enabled ? ['Pause', 'auto-disable'] : ['Resume', 'auto-enable'],
    ['Change', 'auto-set', jobFields(job)], ['Remove', 'auto-destroy']]);

/** @type {(snapshot: Snapshot, cluster: Cluster) => unknown} */
export const destroyButton = (snapshot, cluster) => buttons(cluster, snapshot, `snapshot ${snapshot.name}`, { name: snapshot.id, volume: snapshot.volume }, [['Destroy', 'snapshot-destroy']]);

/** @type {(snapshot: Snapshot, path: string, cluster: Cluster) => unknown} */
export const restoreButton = (snapshot, path, cluster) => buttons(cluster, snapshot, path, { name: snapshot.id, volume: snapshot.volume, path }, [['Restore', 'snapshot-restore', [
  {
    name: 'to', label: 'Restore as (optional)',
    hint: `A name in the same directory, such as old-${path.split('/').at(-1)}. If empty, the current version is saved and then replaced.`,
    sends: name => ({ to: name.trim() && path.replace(/[^/]*$/, '') + name.trim() }),
  },
]]]);
