// @ts-check
// The page of connected clients. Listing them starts processes on the active appliance, so it shows one group at a time.

import { resource } from './api.js';
import { h, redraw } from './dom.js';
import { fieldView } from './fields.js';
import { utc, words } from './format.js';
import { pagedList, table } from './list.js';
import { hasToken, post, tokenField } from './session.js';
import { actionsColumn, fileButtons } from './storage.js';
import { empty, loaded, muted } from './widgets.js';

/** @typedef {{ protocol: string, address: string, user: string, resources: string[] }} Client */
/** @typedef {{ path: string, user: string, address: string, writes: boolean, locked: boolean }} OpenFile */
/** @typedef {{ time: string, user: string, address: string, action: string, path: string, detail: string }} AuditEvent */

const INTERVAL = 5000;
const chosen = { group: '', show: 'clients' };
/** @type {Record<string, (client: Client) => unknown>} */
const COLUMNS = {
  Address: client => (client.address ? h('strong', {}, client.address) : muted('Not reported')),
  Protocol: client => h('span.tag', {}, client.protocol),
  User: client => client.user || muted('Not reported'),
  'Share or target': client => client.resources.join(', ') || muted('Not reported'),
};

/** @param {Client[]} rows */
const clientList = rows => pagedList({
  noun: 'clients',
  rows,
  text: (/** @type {Client} */ client) => Object.values(client).join(' '),
  none: empty('No client is connected.'),
  render: table(COLUMNS, (/** @type {Client} */ client) => rows.indexOf(client)),
});

/**
 * @param {OpenFile[]} rows
 * @param {string} group
 * @param {import('./reports.js').Cluster} cluster
 */
function fileList(rows, group, cluster) {
  /** @type {Record<string, (file: OpenFile) => unknown>} */
  const columns = {
    File: file => h('code', {}, file.path),
    User: file => file.user || muted('Not reported'),
    Address: file => file.address || muted('Not reported'),
    Access: file => `${file.writes ? 'Write' : 'Read'}${file.locked ? ', locked' : ''}`,
    ...actionsColumn((/** @type {OpenFile} */ file) => fileButtons({ group, name: file.path }, cluster), cluster),
  };
  return pagedList({
    noun: 'files',
    rows,
    text: (/** @type {OpenFile} */ file) => [file.path, file.user, file.address].join(' '),
    none: empty('No SMB client has a file open.'),
    render: table(columns, (/** @type {OpenFile} */ file) => JSON.stringify(file)),
  });
}

/**
 * @param {AuditEvent[]} rows
 * @param {string} group
 */
function auditList(rows, group) {
  /** @type {Record<string, (event: AuditEvent) => unknown>} */
  const columns = {
    Time: event => utc(event.time),
    User: event => event.user,
    Address: event => event.address,
    Action: event => words(event.action),
    Detail: event => h('code', {}, [event.path, event.detail].filter(Boolean).join(' → ')),
  };
  return [pagedList({
    noun: 'events',
    rows: [...rows].reverse(),
    text: (/** @type {AuditEvent} */ event) => Object.values(event).join(' '),
    none: empty('Nothing is recorded. Changes are recorded only in shares with an audit.'),
    render: table(columns, (/** @type {AuditEvent} */ event) => JSON.stringify(event)),
  }), rows.length > 0 && h('footer', {}, 'This page has at most 1,000 events. To search all of them, run: ', h('code', {}, `sfo audit ${group} --path PATH`))];
}

/** Each listing's action, its interval and its view. Reading the audit log can take seconds. */
const LISTINGS = {
  'open-files': { action: 'clients', interval: INTERVAL, view: fileList },
  audit: { action: 'audit', interval: 60000, view: auditList },
};

/** @type {{ key: string, askedAt: number, busy: boolean, rows?: (OpenFile & AuditEvent)[], error?: string }} */
let listing = { key: '', askedAt: 0, busy: false };

/**
 * The names of files are private, so they need the storage token.
 * @param {string} group
 * @param {import('./reports.js').Cluster} cluster
 */
function privateList(group, cluster) {
  const { action, interval, view } = LISTINGS[/** @type {keyof typeof LISTINGS} */ (chosen.show)];
  const key = `${action} ${group}`;
  if (listing.key !== key) listing = { key, askedAt: 0, busy: false };
  const shown = listing;
  const request = { action, group, fields: {} };
  const load = async () => {
    Object.assign(shown, { askedAt: Date.now(), busy: true });
    const { json, error } = await post('browse', request).catch(() => ({ json: undefined, error: 'The agent did not answer.' }));
    Object.assign(shown, { rows: json, error, busy: false });
    redraw();
  };
  const notice = shown.error && h('p.notice.critical', { role: 'alert' }, shown.error);
  if (!hasToken(request)) {
    const onsubmit = (/** @type {Event} */ event) => {
      event.preventDefault();
      void load();
    };
    return [notice, h('form.toolbar', { onsubmit }, tokenField(request), h('button', { type: 'submit' }, 'Show'))];
  }
  if (!shown.busy && Date.now() - shown.askedAt > interval) void load();
  return shown.rows ? view(shown.rows, group, cluster) : notice || empty('Loading…');
}

/** @param {import('./reports.js').Cluster} cluster */
export function clientsPage(cluster) {
  const { groups, isDown } = cluster;
  if (groups.length === 0) return empty('No groups exist.');
  const { name, active } = groups.find(group => group.name === chosen.group) ?? groups[0];
  chosen.group = name;
  const choices = Object.fromEntries(groups.map(group => [group.name, group.name]));
  const content = (/** @type {string} */ on) => (chosen.show === 'clients' ? loaded(resource(`clients/${name}`, INTERVAL, on), clientList) : privateList(name, cluster));
  return [
    h('div.choices', {},
      groups.length > 1 && fieldView({ name: 'group', label: 'Group', choices }, chosen),
      fieldView({ name: 'show', label: 'Show', choices: { clients: 'Clients', 'open-files': 'Open SMB files', audit: 'Audit log' } }, chosen)),
    h('section.card', {}, active === null || isDown(active)
      ? empty(`The clients of ${name} are unknown, because its active appliance is not responding.`)
      : content(active)),
  ];
}
