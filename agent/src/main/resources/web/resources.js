// The pages of shares, iSCSI targets and jobs.

import { h } from './dom.js';
import { ago, size, utc, words } from './format.js';
import { pagedList, table } from './list.js';
import { mountLines } from './mounts.js';
import { quotaView } from './quotas.js';
import { ageNotices, jobsOf, retentionOf } from './reports.js';
import { namesIn, reachView } from './rights.js';
import { actionsColumn, creationBar, jobButtons, nothingYet, serverNames, shareButtons, targetButtons } from './storage.js';
import { badge, muted, note } from './widgets.js';

const SERVICE_STATES = {
  WAITING: { tone: 'ok', label: 'Scheduled' },
  RUNNING: { tone: 'busy', label: 'Running' },
  DISABLED: { tone: 'neutral', label: 'Paused' },
  SUSPENDED: { tone: 'warning', label: 'Suspended' },
  RESUMING: { tone: 'busy', label: 'Resuming' },
  ELSEWHERE: { tone: 'neutral', label: 'Runs on the active appliance' },
};
const AUDIENCES = { local: 'Local networks', everyone: 'Every host' };
const RUN_TONES = { RUNNING: 'busy', DONE: 'ok', FAILED: 'critical', INTERRUPTED: 'warning' };

const rowsOf = (groups, field) => groups.flatMap(group => group[field].map(row => ({ ...row, group: group.name })))
  .sort((x, y) => collator.compare(x.group, y.group) || collator.compare(x.name, y.name));
const collator = new Intl.Collator('en', { numeric: true });
const keyOf = row => `${row.group} ${row.protocol} ${row.name}`;
const none = (noun, subcommand) => nothingYet(`No ${noun} exist.`, subcommand);

/** These lists show definitions. A resource that the active appliance cannot serve is named in a reason. */
function outages(groups) {
  return groups.flatMap(group => group.reasons.filter(reason => ['NOT-SERVED', 'DATA-OUTDATED', 'RESOURCE-OFFLINE'].includes(reason.code))
    .map(reason => h('p.notice.critical', {}, badge({ tone: 'critical', label: 'Unavailable' }), `${group.name}: ${reason.text}`)));
}

export function sharesPage(cluster) {
  const { groups } = cluster;
  const options = share => Object.entries(share.options).filter(([key]) => !['comment', 'write', 'read', 'audience', 'quota'].includes(key)).map(([key, value]) => `${key} = ${value}`);
  return [creationBar('share-create', cluster), serverNames(cluster), h('section.card', {}, outages(groups), pagedList({
    noun: 'shares',
    rows: rowsOf(groups, 'shares'),
    text: share => [share.name, share.group, share.protocol, share.volume, share.path, ...share.clients, ...Object.values(share.options)].join(' '),
    none: none('shares', 'share'),
    render: table({
      Share: share => [h('strong', {}, share.name), note(share.options.comment)],
      Protocol: share => h('span.tag', {}, share.protocol),
      Group: share => share.group,
      Directory: share => [h('code', {}, `${share.volume}:/${share.path || 'data'}`), quotaView(share, groups)],
      Access: share => [`${share.readOnly ? 'Read-only' : 'Read-write'}${share.guest ? ', guests' : ''}`,
        !share.guest && ['write', 'read'].map(key => share.options[key] && note(`${words(key)}: ${namesIn(share.options[key])}`))],
      // Options such as "hosts deny" and "valid users" change who may connect, so all of them are shown.
      Clients: share => [share.clients.join(', ') || AUDIENCES[share.options.audience] || muted('No address list'), options(share).map(note)],
      ...actionsColumn(shareButtons, cluster),
    }, keyOf, share => [mountLines(share, groups), reachView(share, groups)]),
  }))];
}

export function targetsPage(cluster) {
  const { groups } = cluster;
  return [creationBar('target-create', cluster), h('section.card', {}, outages(groups), pagedList({
    noun: 'targets',
    rows: rowsOf(groups, 'targets'),
    text: target => [target.name, target.group, target.iqn, ...target.initiators, ...target.clients].join(' '),
    none: none('iSCSI targets', 'target'),
    render: table({
      Target: target => [h('strong', {}, target.name), note(target.iqn)],
      Group: target => target.group,
      LUNs: luns,
      Initiators: target => [[...target.initiators, ...target.clients].join(', ') || 'Any', target.chapUser && note(`CHAP user ${target.chapUser}`)],
      ...actionsColumn(targetButtons, cluster),
    }, keyOf),
  }))];
}

function luns(target) {
  const lines = target.luns.map(lun => h('div', {}, `${lun.number}: ${size(lun.bytes)} `, muted(`${lun.volume}:/${lun.path}`)));
  return lines.length <= 4 ? lines : h('details', {}, h('summary', {}, `${lines.length} LUNs`), lines);
}

export function servicesPage(cluster) {
  const { groups, now } = cluster;
  return [creationBar('auto-create', cluster), h('section.card', {}, ageNotices(cluster, groups.map(group => group.active)), pagedList({
    noun: 'jobs',
    rows: jobsOf(cluster),
    text: service => [service.name, service.group, service.kind, service.volume, service.destination].join(' '),
    none: none('jobs', 'job'),
    render: table({
      Job: service => [h('strong', {}, service.name),
        note(`${words(service.kind)} of ${service.group}/${service.volume}${service.destination ? ` to ${service.destination}` : ''}`)],
      State: ({ view, current }) => badge(SERVICE_STATES[current && view?.state] ?? { tone: 'neutral', label: 'Unknown' }),
      Schedule: service => [h('code', {}, service.schedule), ' ', muted(service.zone), note(retentionOf(service)), service.view?.next && note(`Next: ${utc(service.view.next)}`)],
      'Last run': ({ view }) => lastRun(view?.runs[0], now),
      ...actionsColumn(jobButtons, cluster),
    }, keyOf),
  }))];
}

function lastRun(run, now) {
  if (!run) return muted('None reported');
  return [badge({ tone: RUN_TONES[run.outcome], label: words(run.outcome) }), note(`${ago(run.started, now)} on ${run.appliance}`), note(run.text)];
}
