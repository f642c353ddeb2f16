// @ts-check
// Who can use a share or a target: the fields that set it, and the agent's answer for one share.

import { resource } from './api.js';
import { h, redraw } from './dom.js';
import { size } from './format.js';
import { loaded } from './widgets.js';

/** @typedef {import('./fields.js').Field} Field */
/** @typedef {import('./fields.js').Values} Values */
/** @typedef {import('./storage.js').Share} Share */
/** @typedef {{ share: string, protocol: string, directory: string, write: string[], read: string[], from: string[] }} Entrance */

const NAMES = 'Users and @groups, separated by commas';
const ADDRESSES = 'Addresses or networks, such as 10.0.0.5, 10.1.0.0/24';
/** @type {Set<string>} */
const opened = new Set();

/** @param {string} [option] */
export const namesIn = option => option?.replaceAll(',', ', ') ?? '';

/**
 * The choice of addresses. Its initial value is what the command does without an option, and so is not sent.
 * @param {string} name
 * @param {string} initial
 * @param {(values: Values) => boolean} when
 * @returns {Field}
 */
const audience = (name, initial, when) => ({
  name, label: 'Allowed clients', initial, when, ifChanged: true,
  choices: { ...(initial === 'local' && { local: 'The group\'s own networks' }), listed: 'Named clients', everyone: 'Every host on any network' },
  sends: value => Object.fromEntries(value === 'everyone' ? [['audience', value]] : []),
});

/**
 * @param {Share} [share] absent for a new share
 * @returns {Field[]}
 */
function userFields(share) {
  const { write, read, 'valid users': validUsers } = share?.options ?? {};
  const named = Boolean(write ?? read) && !write?.split(',').includes('*');
  const smb = (/** @type {Values} */ values) => (share?.protocol.toLowerCase() ?? values.protocol) === 'smb';
  const naming = (/** @type {Values} */ values) => smb(values) && values.users === 'named';
  // Sending only a change leaves alone what another administrator has set meanwhile.
  const ifChanged = share && ['users', 'write', 'read', 'access'];
  return [
    {
      name: 'users', label: 'Who can use it', required: true, when: values => smb(values) && !share?.options.homes, ifChanged: true,
      initial: !share ? '' : share.guest ? 'guest' : named ? 'named' : 'all',
      choices: {
        ...(!share && { '': 'Choose…' }),
        named: 'Named users and groups',
        all: validUsers ? `Its "valid users": ${validUsers}` : 'Every user with a password',
        guest: 'Anyone, without a password',
        ...(!share && { homes: 'Each user, in a private home folder' }),
      },
      sends: (value, { access }) => ({
        guest: value === 'guest' ? 'guest' : 'no-guest',
        ...(value === 'homes' && { homes: value }),
        ...(value !== 'named' && (share ? named : value === 'all') && (value === 'all' && access === 'read-only' ? { write: '', read: '*' } : { write: '*', read: '' })),
      }),
    },
    { name: 'write', label: 'Can write', initial: named && !share?.readOnly ? namesIn(write) : '', hint: `${NAMES}, such as @sales, ann`, when: naming, ifChanged },
    { name: 'read', label: 'Can only read', initial: named && share?.readOnly ? namesIn([write, read].filter(Boolean).join()) : namesIn(read), hint: `${NAMES}, or * for every user`, when: naming, ifChanged },
    {
      name: 'access', label: 'Access', choices: { 'read-write': 'Read and write', 'read-only': 'Read only' },
      initial: share?.readOnly ? 'read-only' : 'read-write', when: values => !naming(values), ifChanged,
    },
  ];
}

/**
 * @param {Share} [share] absent for a new share
 * @returns {Field[]}
 */
export function rightsFields(share) {
  // Showing only the hosts of an export's rules would drop their options unnoticed.
  const clients = share?.options.Client_Rules ?? share?.clients.join(', ') ?? '';
  const current = clients ? 'listed' : share?.options.audience ?? 'everyone';
  const kindOf = (/** @type {Values} */ values) => {
    if ((share?.protocol.toLowerCase() ?? values.protocol) === 'nfs') return 'nfsAudience';
    return values.users === 'guest' ? 'guestAudience' : 'userAudience';
  };
  const initials = {
    nfsAudience: share ? current : 'listed',
    guestAudience: share?.guest || clients ? current : 'local',
    userAudience: share?.guest && !clients ? 'everyone' : current,
  };
  return [
    ...userFields(share),
    ...Object.entries(initials).map(([name, initial]) => audience(name, initial, values => kindOf(values) === name)),
    { name: 'clients', label: 'Clients', hint: ADDRESSES, initial: clients, required: true, ifChanged: true, when: values => values[kindOf(values)] === 'listed' },
    {
      name: 'recycle', label: 'Days to keep deleted files', initial: share?.options.recycle ?? '0', required: true, ifChanged: true,
      when: values => kindOf(values) !== 'nfsAudience',
      hint: 'Each user gets a private recycle bin. With 0, deleted files are not kept.', attributes: { inputmode: 'numeric' },
    },
    {
      name: 'quota', label: 'Quota', initial: share?.options.quota ? size(Number(share.options.quota)) : '0', required: true, ifChanged: true,
      hint: 'Such as 20G, for the share or for each home folder. It needs a btrfs volume. With 0, there is no limit.',
    },
    {
      name: 'audit', label: 'Audit', choices: { 'no-audit': 'Off', audit: 'Record deletions, renames and changes of rights' },
      initial: share?.options.audit ? 'audit' : 'no-audit', ifChanged: true, when: values => kindOf(values) !== 'nfsAudience',
    },
  ];
}

/**
 * @param {{ clients: string[], initiators: string[] }} [target] absent for a new target
 * @returns {Field[]}
 */
export function targetAudience(target) {
  const when = (/** @type {Values} */ values) => values.audience === 'listed';
  return [
    { ...audience('audience', target && target.clients.length + target.initiators.length === 0 ? 'everyone' : 'listed', () => true), ifChanged: false },
    { name: 'clients', label: 'Clients', initial: target?.clients.join(', '), hint: ADDRESSES, when },
    { name: 'initiators', label: 'Initiators', initial: target?.initiators.join(', '), hint: 'Their IQNs. Name either clients or initiators.', when },
  ];
}

/**
 * @param {Entrance} entrance
 * @param {number} index
 */
function entranceView({ share, protocol, directory, write, read, from }, index) {
  return [
    index > 0 && h('strong', {}, `Also through ${protocol} share ${share} (${directory})`),
    h('dl', {}, Object.entries({ 'Can write': write, 'Can only read': read, From: from })
      .map(([label, items]) => [h('dt', {}, label), h('dd', {}, items.join(', ') || 'nobody')])),
  ];
}

/**
 * Asks the agent only while it is open, because a group can have thousands of shares.
 * @param {Share} share
 * @param {import('./reports.js').Group[]} groups
 */
export function reachView({ group, protocol, name }, groups) {
  const path = `access/${group}/${protocol.toLowerCase()}/${encodeURIComponent(name)}`;
  const version = String(groups.find(each => each.name === group)?.definition.version);
  const ontoggle = (/** @type {{ target: HTMLDetailsElement }} */ event) => {
    opened[event.target.open ? 'add' : 'delete'](path);
    redraw();
  };
  return h('details.reach', { open: opened.has(path), ontoggle }, h('summary', {}, 'Who can read and write?'),
    opened.has(path) && h('div', {}, loaded(resource(path, 10000, version), (/** @type {Entrance[]} */ rows) => rows.map(entranceView))));
}
