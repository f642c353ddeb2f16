// @ts-check
// The page of snapshots and off-site copies. Listing them reads the disks, so the agent is asked only while it is open.

import { resource } from './api.js';
import { h } from './dom.js';
import { ago, utc } from './format.js';
import { icon } from './icons.js';
import { pagedList, table } from './list.js';
import { badge, card, empty, muted, note } from './widgets.js';

/** @typedef {{ name: string, kind: string, volume: string, path: string, destination: string, schedule: string, enabled: boolean,
 *   since: string }} Service */
/** @typedef {{ service: Service, state: string, runs: { outcome: string, text: string }[], lastSuccess?: string, overdueAt?: string }} View */
/** @typedef {Service & { group: string, view?: View, current: boolean }} Job */
/** @typedef {{ group: string, volume: string, name: string, takenAt: string, origin: string, service?: string,
 *   appliance?: string, mountedAt?: string }} Snapshot */
/** @typedef {{ name: string, active: string | null, state: string, services: Service[] }} Group */
/** @typedef {{ groups: Group[], now: number, isDown: (name: string) => boolean }} Cluster */

const JOBS_MILLIS = 5000;
const SNAPSHOTS_MILLIS = 30000;
const MAX_REQUESTS = 2;
/** @type {Map<string, { loading?: boolean }>} */
const requests = new Map();
/** @type {Record<string, string>} */
const ORIGINS = { manual: 'An operator', restore: 'A restore, for undoing it', other: 'Another tool' };

/** @param {Cluster} cluster */
export function snapshotsPage(cluster) {
  const { now } = cluster;
  const groups = cluster.groups.filter(group => group.state !== 'WITNESS').map(group => load(group, cluster));
  if (groups.length === 0) return empty('This appliance holds no volumes. Open the dashboard of a group member.');
  const jobs = groups.flatMap(group => group.jobs);
  return h('div.page.aligned', {},
    groups.flatMap(group => group.problems).map(problem => h('p.notice.warning', {}, icon('warning'), problem)),
    jobsCard('Off-site copies', jobs.filter(job => job.kind === 'SYNC'), now),
    jobsCard('Snapshot schedules', jobs.filter(job => job.kind === 'SNAP'), now),
    snapshotsCard(groups.flatMap(group => group.snapshots), groups.every(group => group.listed), now));
}

/**
 * Requests that wait for a dead appliance must not take all of the browser's connections from the status polls.
 * @type {typeof resource}
 */
function request(path, maxAgeMillis, version) {
  const pending = [...requests.values()].filter(entry => entry.loading).length;
  if (pending < MAX_REQUESTS) requests.set(path, resource(path, maxAgeMillis, version));
  return requests.get(path) ?? {};
}

/**
 * After a failure, what was last known stays on the page.
 * @param {Group} group
 * @param {Cluster} cluster
 */
function load({ name, active, services }, { isDown }) {
  const silent = active !== null && isDown(active);
  const source = `${active} ${silent}`;
  /** @type {{ data?: View[], error?: string }} */
  const views = silent ? requests.get(`services/${name}`) ?? {} : request(`services/${name}`, JOBS_MILLIS, source);
  /** @type {{ data?: { snapshots: Snapshot[], warnings: string[] }, error?: string }} */
  const listing = request(`snapshots/${name}`, SNAPSHOTS_MILLIS, `${source} ${views.data?.map(view => view.lastSuccess)}`);
  const error = silent ? `Its active appliance, ${active}, is not responding.` : views.error ?? listing.error;
  const warnings = listing.data?.warnings ?? [];
  return {
    problems: error ? [`The lists for group ${name} may be incomplete or out of date. ${error}`] : warnings,
    jobs: services.map(service => ({
      ...service, group: name, current: !silent && !views.error, view: views.data?.find(view => view.service.name === service.name),
    })),
    snapshots: listing.data?.snapshots ?? [],
    listed: Boolean(listing.data) && !error && warnings.length === 0,
  };
}

/**
 * @param {string} title
 * @param {Job[]} jobs
 * @param {number} now
 */
function jobsCard(title, jobs, now) {
  /** @type {Record<string, (job: Job) => unknown>} */
  const columns = {
    Service: job => [h('strong', {}, job.name),
      note(`${job.group}/${job.volume}${job.path && `/${job.path}`}${job.destination && ` to ${job.destination}`}`)],
    Newest: ({ view }) => (view?.lastSuccess ? age(view.lastSuccess, now) : muted(view?.overdueAt || view?.state === 'DISABLED' ? 'None recorded' : 'Unknown')),
    State: job => [badge(stateOf(job, now)), note(lastFailure(job.view)?.text)],
    Schedule: job => h('code', {}, job.schedule),
  };
  return card(title, null, jobs.length > 0
    ? table(columns, (/** @type {Job} */ job) => `${job.group}/${job.name}`)(jobs)
    : empty('None are scheduled. To add one, see: ', h('code', {}, 'sfo auto create --help')));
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
  if (!enabled) return { tone: 'neutral', label: 'Disabled' };
  if (!current || !view?.overdueAt) return { tone: 'neutral', label: 'Unknown' };
  if (now > Date.parse(view.overdueAt)) return { tone: 'critical', label: 'Overdue' };
  if (view.state === 'RUNNING') return { tone: 'busy', label: 'Running' };
  if (view.state !== 'WAITING') return { tone: 'warning', label: 'Suspended' };
  if (lastFailure(view)) return { tone: 'warning', label: 'Last run failed' };
  if (!view.lastSuccess) return { tone: 'neutral', label: 'Not run yet' };
  return Date.parse(view.lastSuccess) < Date.parse(since) ? { tone: 'neutral', label: 'Rescheduled' } : { tone: 'ok', label: 'On time' };
}

/**
 * @param {Snapshot[]} snapshots
 * @param {boolean} complete
 * @param {number} now
 */
function snapshotsCard(snapshots, complete, now) {
  const identify = (/** @type {Snapshot} */ row) => [`${row.group}/${row.volume}`, row.name, row.takenAt, row.origin, row.appliance].join(' ');
  /** @type {Record<string, (row: Snapshot) => unknown>} */
  const columns = {
    Snapshot: row => [h('strong', {}, row.name), note(`${row.group}/${row.volume}`)],
    Taken: row => age(row.takenAt, now),
    By: row => (row.service ? `Service ${row.service}` : ORIGINS[row.origin] ?? 'An auto-service'),
    Stored: row => [row.appliance ? `Image on ${row.appliance}` : 'With the volume', note(row.mountedAt && `Mounted at ${row.mountedAt}`)],
  };
  return card('Snapshots', null, pagedList({
    noun: 'snapshots',
    rows: snapshots.sort((x, y) => Date.parse(y.takenAt) - Date.parse(x.takenAt)),
    text: identify,
    none: complete ? empty('No snapshots were found. To take one, see: ', h('code', {}, 'sfo snapshot create --help')) : empty('The snapshots are not known.'),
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
