// @ts-check
// The files in a snapshot, one page of one directory at a time.

import { h, redraw } from './dom.js';
import { fieldView } from './fields.js';
import { number, size, utc } from './format.js';
import { icon } from './icons.js';
import { table } from './list.js';
import { hasToken, post, tokenField } from './session.js';
import { actionsColumn, restoreButton } from './storage.js';
import { card, empty, muted } from './widgets.js';

/** @typedef {import('./storage.js').Snapshot} Snapshot */
/** @typedef {{ name: string, type: string, bytes: number, modified: string }} Entry */
/** @typedef {{ entries: Entry[], total: number, next?: string }} Page */
/**
 * starts holds the first names of this page and of those that led to it.
 * @typedef {{ snapshot: Snapshot, path: string[], starts: string[], page?: Page, error?: string }} Place
 */

/** @type {Place | null} */
let place = null;
const typed = { start: '' };

/** @param {Place} where */
const requestOf = ({ snapshot: { group, volume, id }, path, starts }) => (
  { action: 'snapshot-browse', group, fields: { volume, name: id, path: path.join('/'), start: starts.at(-1) ?? '' } });

/** @param {Place} where */
async function load(where) {
  place = where;
  redraw();
  const { json, error } = await post('browse', requestOf(where), { width: 200 }).catch(() => ({ json: undefined, error: 'The agent did not answer.' }));
  Object.assign(where, { page: json, error });
  redraw();
  keepFocus();
}

/** The button that opens a directory disappears with its page. */
function keepFocus() {
  queueMicrotask(() => {
    const next = document.querySelector('.browser [name=typed]') ?? document.querySelector('.crumbs button:last-child') ?? document.querySelector('main');
    if (document.activeElement?.matches('body, main') && next instanceof HTMLElement) next.focus();
  });
}

/**
 * @param {Snapshot} snapshot
 * @param {string[]} path
 */
function enter(snapshot, path) {
  history.pushState({ snapshot, path }, '');
  followHistory();
}

function leave() {
  history.pushState(null, '');
  followHistory();
}

/** Each directory is an entry in the browser's history, so that Back returns to the previous one. */
function followHistory() {
  typed.start = '';
  place = history.state && { ...history.state, starts: [] };
  if (place && hasToken(requestOf(place))) void load(place);
  redraw();
  keepFocus();
}

/** @param {Snapshot} snapshot */
export const browseButton = snapshot => h('button', {
  type: 'button', 'data-action': 'snapshot-browse', 'aria-label': `Browse: snapshot ${snapshot.name}`, onclick: () => enter(snapshot, []),
}, 'Browse');

/** @param {Place} where */
function toolbar(where) {
  const { snapshot, path, starts, page } = where;
  const go = (/** @type {string[]} */ to) => void load({ snapshot, path, starts: to });
  const turn = (/** @type {string} */ label, /** @type {string[] | false} */ to) => h('button', { type: 'button', 'aria-disabled': String(!to), onclick: () => to && go(to) }, label);
  const onsubmit = (/** @type {Event} */ event) => {
    event.preventDefault();
    go(typed.start ? [typed.start] : []);
  };
  return h('form.toolbar', { onsubmit },
    tokenField(requestOf(where)) || fieldView({ name: 'start', label: 'Start at the name' }, typed),
    h('button', { type: 'submit' }, 'Show'),
    h('span.range.muted', { role: 'status' }, page && `${number(page.entries.length)} of ${number(page.total)}`),
    h('div.pager', {}, turn('Previous', starts.length > 0 && starts.slice(0, -1)), turn('Next', page?.next !== undefined && [...starts, page.next])));
}

/**
 * Null unless a snapshot is open.
 * @param {import('./reports.js').Cluster} cluster
 */
export function browserView(cluster) {
  if (!place) return null;
  const { snapshot, path, page, error } = place;
  /** @type {Record<string, (entry: Entry) => unknown>} */
  const columns = {
    Name: ({ name, type }) => (type === 'directory'
      ? h('button.folder', { type: 'button', 'aria-label': `Open ${name}`, onclick: () => enter(snapshot, [...path, name]) }, icon('shares'), name)
      : h('span.file', {}, name)),
    Size: ({ type, bytes }) => (type === 'file' ? size(bytes) : muted({ directory: 'Directory', link: 'Symbolic link' }[type] ?? 'Special file')),
    Modified: entry => utc(entry.modified),
    ...actionsColumn((/** @type {Entry} */ entry) => restoreButton(snapshot, [...path, entry.name].join('/'), cluster), cluster),
  };
  return h('div.browser', { key: 'browser' }, card(`Snapshot ${snapshot.name}`, h('button', { type: 'button', onclick: leave }, 'All snapshots'),
    h('div.crumbs', {}, [`${snapshot.group}/${snapshot.volume}`, ...path].map((name, depth) => [
      depth > 0 && muted('›'), h('button.folder', { type: 'button', onclick: () => enter(snapshot, path.slice(0, depth)) }, name)])),
    error && h('p.notice.critical', { role: 'alert' }, error),
    toolbar(place),
    page ? table(columns, (/** @type {Entry} */ entry) => entry.name)(page.entries) : !error && hasToken(requestOf(place)) && empty('Loading…')));
}

addEventListener('popstate', followHistory);
