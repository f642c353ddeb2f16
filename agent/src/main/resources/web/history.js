// What the administrators and the agents have done, on any member.

import { h } from './dom.js';
import { utc } from './format.js';
import { pagedList } from './list.js';
import { ageNotices, historyOf } from './reports.js';
import { durationOf, outcomeOf, timeline, titleOf } from './timeline.js';
import { badge, empty, loaded, muted, note } from './widgets.js';

export function historyPage(cluster) {
  const { now } = cluster;
  return h('section.card', {}, ageNotices(cluster), loaded(historyOf(cluster), history => pagedList({
    noun: 'operations',
    rows: history,
    text: operation => [operation.group, operation.kind, outcomeOf(operation).label, operation.operator, operation.reason, utc(operation.started)].join(' '),
    none: empty('No member has reported an operation.'),
    render: rows => h('ul.rows', {}, rows.map(operation => h('li', { key: `${operation.id} ${operation.started}` }, h('details.operation', {},
      h('summary', {},
        h('div', {}, h('strong', {}, [titleOf(operation), operation.group].filter(Boolean).join(' of ')), note(operation.reason)),
        muted(`${operation.operator} · ${utc(operation.started)}`),
        h('div.outcome', {}, muted(durationOf(operation, now)), badge(outcomeOf(operation)))),
      timeline(operation))))),
  })));
}
