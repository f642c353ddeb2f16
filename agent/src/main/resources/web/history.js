// The operations that this appliance has run.

import { resource } from './api.js';
import { h } from './dom.js';
import { utc } from './format.js';
import { pagedList } from './list.js';
import { newestFirst } from './model.js';
import { durationOf, outcomeOf, timeline, titleOf } from './timeline.js';
import { badge, empty, loaded, muted, note } from './widgets.js';

export function historyPage({ groups, self, now }) {
  const version = groups.map(group => `${group.claim.id} ${group.state} ${group.latest?.state}`).join();
  const running = groups.map(group => group.operation).filter(Boolean);
  return h('section.card', {}, loaded(resource('history', 30000, version), operations => pagedList({
    noun: 'operations',
    rows: operations.map(operation => running.find(other => other.id === operation.id) ?? operation).sort(newestFirst),
    text: operation => [operation.group, operation.kind, outcomeOf(operation).label, operation.operator, operation.reason, utc(operation.started)].join(' '),
    none: empty(`${self} has not run any operation. Each appliance keeps its own history.`),
    render: rows => h('ul.rows', {}, rows.map(operation => h('li', { key: operation.id }, h('details.operation', {},
      h('summary', {},
        h('div', {}, h('strong', {}, [titleOf(operation), operation.group].filter(Boolean).join(' of ')), note(operation.reason)),
        muted(utc(operation.started)),
        h('div.outcome', {}, muted(durationOf(operation, now)), badge(outcomeOf(operation)))),
      timeline(operation))))),
  })));
}
