// @ts-check
// The page of snapshots and off-site copies.

import { browseButton, browserView } from './browse.js';
import { h } from './dom.js';
import { ago, utc } from './format.js';
import { icon } from './icons.js';
import { pagedList, table } from './list.js';
import { ageNotices, jobsOf, listsOf, retentionOf } from './reports.js';
import { actionsColumn, creationBar, destroyButton, nothingYet } from './storage.js';
import { badge, card, empty, muted, note } from './widgets.js';

/** @typedef {import('./reports.js').View} View */
/** @typedef {import('./reports.js').Job} Job */
/** @typedef {import('./reports.js').Snapshot} Snapshot */
/** @typedef {import('./reports.js').Cluster} Cluster */

/** @type {Record<string, string>} */
const ORIGINS = { manual: 'An operator', restore: 'A restore, for undoing it', other: 'Another tool' };

/** @param {Cluster} cluster */
export function snapshotsPage(cluster) {
  const jobs = jobsOf(cluster);
  const { data, error } = listsOf(cluster);
  return browserView(cluster) ?? h('div.page', {},
    creationBar('snapshot-create', cluster),
    ageNotices(cluster),
    [error, ...data?.problems ?? []].map(problem => problem && h('p.notice.warning', {}, icon('warning'), problem)),
    snapshotsCard(data?.snapshots ?? [], Boolean(data?.complete), cluster),
    h('div.stack.aligned', {},
      jobsCard('Off-site copies', jobs.filter(job => job.kind === 'SYNC'), cluster.now, empty('None are scheduled. To add one, see: ', h('code', {}, 'sfo job create --help'))),
      jobsCard('Snapshot schedules', jobs.filter(job => job.kind === 'SNAP'), cluster.now, empty('None are scheduled. See the page ', h('a', { href: '#services' }, 'Jobs'), '.'))));
}

/**
 * A snapshot can be used only while the member that has it responds.
 * @param {Snapshot} snapshot
 * @param {Cluster} cluster
 */
function snapshotButtons(snapshot, cluster) {
  const holder = snapshot.appliance ?? cluster.groups.find(group => group.name === snapshot.group)?.active;
  return holder && !cluster.isDown(holder) && [browseButton(snapshot), !snapshot.mountedAt && destroyButton(snapshot, cluster)];
}

/**
 * @param {string} title
 * @param {Job[]} jobs
 * @param {number} now
 * @param {unknown} none
 */
function jobsCard(title, jobs, now, none) {
  /** @type {Record<string, (job: Job) => unknown>} */
  const columns = {
    Job: job => [h('strong', {}, job.name),
      note(`${job.group}/${job.volume}${job.path && `/${job.path}`}${job.destination && ` to ${job.destination}`}`)],
    Newest: ({ view }) => (view?.lastSuccess ? age(view.lastSuccess, now) : muted(view?.overdueAt || view?.state === 'DISABLED' ? 'None recorded' : 'Unknown')),
    State: job => [badge(stateOf(job, now)), note(lastFailure(job.view)?.text)],
    Schedule: job => [h('code', {}, job.schedule), note(retentionOf(job))],
  };
  return card(title, null, jobs.length > 0
    ? table(columns, (/** @type {Job} */ job) => `${job.group}/${job.name}`)(jobs)
    : none);
}

/** @param {View} [view] */
function lastFailure(view) {
  const run = view?.runs.find(({ outcome }) => outcome !== 'RUNNING');
  return run?.outcome === 'DONE' ? undefined : run;
}

/**
 * @param {Job} job
 * @param {number} now
 */
function stateOf({ enabled, since, current, view }, now) {
  if (!enabled) return { tone: 'neutral', label: 'Paused' };
  if (!current || !view?.overdueAt) return { tone: 'neutral', label: 'Unknown' };
  if (now > Date.parse(view.overdueAt)) return { tone: 'critical', label: 'Overdue' };
  if (view.state === 'RUNNING') return { tone: 'busy', label: 'Running' };
  if (view.state !== 'WAITING') return { tone: 'warning', label: 'Suspended' };
  if (lastFailure(view)) return { tone: 'warning', label: 'Last run failed' };
  if (!view.lastSuccess) return { tone: 'neutral', label: 'Not run yet' };
  return Date.parse(view.lastSuccess) < Date.parse(since) ? { tone: 'neutral', label: 'Scheduled' } : { tone: 'ok', label: 'On time' };
}

/**
 * @param {Snapshot[]} snapshots
 * @param {boolean} complete
 * @param {Cluster} cluster
 */
function snapshotsCard(snapshots, complete, cluster) {
  const identify = (/** @type {Snapshot} */ row) => [`${row.group}/${row.volume}`, row.name, row.takenAt, row.origin, row.appliance].join(' ');
  /** @type {Record<string, (row: Snapshot) => unknown>} */
  const columns = {
    Snapshot: row => [h('strong', {}, row.name), note(`${row.group}/${row.volume}`)],
    Taken: row => age(row.takenAt, cluster.now),
    By: row => (row.service ? `Job ${row.service}` : ORIGINS[row.origin] ?? 'A job'),
    Stored: row => [row.appliance ? `Image on ${row.appliance}` : 'With the volume', note(row.mountedAt && `Mounted at ${row.mountedAt}`)],
    ...actionsColumn(snapshotButtons, cluster),
  };
  return card('Snapshots', null, pagedList({
    noun: 'snapshots',
    rows: snapshots.sort((x, y) => Date.parse(y.takenAt) - Date.parse(x.takenAt)),
    text: identify,
    none: complete ? nothingYet('No snapshots were found.', 'snapshot') : empty('The snapshots are not known.'),
    render: table(columns, identify),
  }));
}

/**
 * @param {string} instant
 * @param {number} now
 */
function age(instant, now) {
  return [h('time', { datetime: instant }, ago(instant, now)), note(utc(instant))];
}
