// The operations that the members have run.

import { h } from './dom.js';
import { utc } from './format.js';
import { pagedList } from './list.js';
import { newestFirst } from './model.js';
import { ageNotices, listsOf } from './reports.js';
import { durationOf, outcomeOf, timeline, titleOf } from './timeline.js';
import { badge, empty, loaded, muted, note } from './widgets.js';

export function historyPage(cluster) {
  const { groups, self, now } = cluster;
  const running = groups.filter(group => group.operation).map(({ operation }) => ({ ...operation, member: self, key: `${operation.id} ${operation.started}` }));
  return h('section.card', {}, ageNotices(cluster), loaded(listsOf(cluster), ({ history }) => pagedList({
    noun: 'operations',
    rows: [...running, ...history.filter(({ key }) => !running.some(other => other.key === key))].sort(newestFirst),
    text: operation => [operation.group, operation.kind, outcomeOf(operation).label, operation.operator, operation.reason, utc(operation.started)].join(' '),
    none: empty('No member has reported an operation.'),
    render: rows => h('ul.rows', {}, rows.map(operation => h('li', { key: operation.key }, h('details.operation', {},
      h('summary', {},
        h('div', {}, h('strong', {}, [titleOf(operation), operation.group].filter(Boolean).join(' of ')), note(operation.reason)),
        muted(`${operation.id.startsWith('command-') ? operation.operator : operation.member} · ${utc(operation.started)}`),
        h('div.outcome', {}, muted(durationOf(operation, now)), badge(outcomeOf(operation)))),
      timeline(operation))))),
  })));
}
