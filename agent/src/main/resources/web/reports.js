// @ts-check
// What the members report to each other. The agent keeps the last report of a member that is down.

import { resource } from './api.js';
import { h } from './dom.js';
import { span } from './format.js';
import { icon } from './icons.js';

/** @typedef {{ name: string, kind: string, volume: string, path: string, destination: string, schedule: string, enabled: boolean,
 *   since: string, retention: { count: number, days: number } }} Service */
/** @typedef {{ group: string, service: Service, state: string, runs: { outcome: string, text: string }[], lastSuccess?: string,
 *   overdueAt?: string }} View */
/** @typedef {Service & { group: string, view?: View, current: boolean, takesImages: boolean }} Job */
/** @typedef {{ group: string, volume: string, name: string, id: string, takenAt: string, origin: string, service?: string,
 *   appliance?: string, mountedAt?: string }} Snapshot */
/** @typedef {{ id: string, group: string, kind: string, state: string, started: string, ended?: string,
 *   claim: { appliance: string } }} Operation */
/** @typedef {{ appliance: string, url: string, age?: number, error: string, revision: number, services: View[] }} Report */
/** @typedef {{ name: string, uid: number, primaryGroup: string, groups: Record<string, number>, disabled?: boolean }} User */
/** @typedef {{ name: string, active: string | null, state: string, operation?: object, addresses: string[], services: Service[],
 *   volumes: { name: string, fileSystem: string, mirror?: { sync: string, since?: string } }[], definition: { version: number, members: string[], users?: User[], servers?: { names?: string[] } } }} Group */
/** @typedef {{ self: string, groups: Group[], now: number, reports: Report[], isDown: (name: string) => boolean }} Cluster */

/** Longer than the interval at which the agent asks while no page is open. */
export const CURRENT_MILLIS = 45000;

/**
 * @param {Report} report
 * @param {Cluster} cluster
 */
const isCurrent = ({ appliance, age, error }, { isDown }) => !isDown(appliance) && !error && age !== undefined && age < CURRENT_MILLIS;

/**
 * Says how old the values of these members are, unless they are current. The default is the members of all groups.
 * @param {Cluster} cluster
 * @param {(string | null)[]} [names]
 */
export function ageNotices(cluster, names = cluster.groups.flatMap(group => group.definition.members)) {
  return cluster.reports.filter(report => names.includes(report.appliance) && !isCurrent(report, cluster))
    .map(({ appliance, age, error }) => h('p.notice.warning.age', { key: appliance }, icon('warning'),
      cluster.isDown(appliance) ? `Appliance ${appliance} is not responding. ` : `Appliance ${appliance} has not reported${error && ` (${error})`}. `,
      age === undefined ? 'Its values are missing.' : `Its values are from ${span(age)} ago.`));
}

/**
 * The jobs, with the runs that their active appliance has reported.
 * @param {Cluster} cluster
 * @returns {Job[]}
 */
export function jobsOf(cluster) {
  return cluster.groups.flatMap(({ name, active, services, volumes }) => {
    const report = cluster.reports.find(each => each.appliance === active);
    return services.map(service => ({
      ...service, group: name, current: report !== undefined && isCurrent(report, cluster),
      takesImages: service.kind === 'SNAP' && volumes.some(volume => volume.name === service.volume && ['EXT4', 'XFS'].includes(volume.fileSystem)),
      view: report?.services.find(view => view.group === name && view.service.name === service.name),
    }));
  });
}

/** @param {Job} job */
export function retentionOf({ retention: { count, days }, takesImages }) {
  const limits = [count > 0 && `at most ${count}${takesImages ? ' on each appliance' : ''}`, days > 0 && `none older than ${days} days`].filter(Boolean);
  return limits.length > 0 && `Keeps ${limits.join(', ')}`;
}

/**
 * The history, as a resource of api.js.
 * @param {Cluster} cluster
 * @returns {{ data?: Operation[], error?: string }}
 */
export function historyOf(cluster) {
  const { reports, groups, self } = cluster;
  // Asking for the lists makes the agent notice that its history has changed.
  listsOf(cluster);
  return resource('history', 30000, JSON.stringify([reports.find(report => report.appliance === self)?.revision, groups.map(group => group.operation)]));
}

/**
 * The snapshots of all members, as a resource of api.js.
 * @param {Cluster} cluster
 */
export function listsOf({ reports, groups }) {
  /** @type {{ data?: Record<string, { snapshots: Snapshot[], problems: string[] }>, error?: string }} */
  const { data, error } = resource('cluster/lists', 30000, reports.map(report => report.revision).join());
  const members = Object.entries(data ?? {});
  // What is stored on a volume is also in the last report of a former active appliance.
  const snapshots = members.flatMap(([member, lists]) => lists.snapshots
    .filter(snapshot => groups.some(group => group.name === snapshot.group && (snapshot.appliance || group.active === member))));
  return {
    error,
    data: data && {
      snapshots,
      complete: groups.every(group => group.definition.members.every(member => data[member]?.problems.length === 0)),
      problems: members.flatMap(([member, lists]) => lists.problems.map(problem => `On ${member}: ${problem}`)),
    },
  };
}

/**
 * Links to the same page on the other members.
 * @param {Cluster} cluster
 */
export function memberLinks({ reports, self }) {
  return reports.filter(({ appliance, url }) => appliance !== self && /^https?:\/\//.test(url))
    .map(({ appliance, url }) => h('a.member', { key: appliance, href: url + location.hash }, `Dashboard of ${appliance}`));
}
