// A group's standby and spares, automatic failover, drills and units.

import { h } from './dom.js';
import { ago } from './format.js';
import { badge, card, note } from './widgets.js';

const DRILLS = { DONE: ['ok', 'Passed'], RUNNING: ['busy', 'Running'], FAILED: ['warning', 'Failed'], INTERRUPTED: ['neutral', 'Interrupted'] };

/** The active appliance and its standby. The other members are spares. */
export function replicaHolders({ members, replicas }) {
  return replicas?.filter(member => members.includes(member)) ?? members;
}

export function protectionCard({ definition, active, reasons, drill, servedHere }, { now }) {
  const holders = replicaHolders(definition);
  const spares = definition.members.filter(member => !holders.includes(member));
  const stopped = reasons.find(reason => ['AUTO-FAILOVER-STOPPED', 'AUTO-FAILOVER-UNAVAILABLE'].includes(reason.code));
  const unknown = !servedHere || reasons.some(reason => reason.code === 'CHECK-INCOMPLETE');
  const offline = unit => reasons.some(reason => reason.code === 'RESOURCE-OFFLINE' && reason.resource === `unit:${unit}`);
  return card('Protection', null, h('ul.rows', {},
    spares.length > 0 && row('Standby', 'neutral', holders.find(member => member !== active) ?? 'None', `Spares: ${spares.join(', ')}`),
    definition.tiebreaker && row('Tie-breaker', 'neutral', `//${definition.tiebreaker.host}/${definition.tiebreaker.share}`),
    stopped ? row('Automatic failover', 'critical', stopped.code === 'AUTO-FAILOVER-STOPPED' ? 'Stopped' : 'Unavailable', stopped.text)
      : row('Automatic failover', 'neutral', definition.autoFailover ? 'On' : 'Off'),
    drill ? row('Drill', ...DRILLS[drill.state], `${ago(drill.started, now)} on ${drill.appliance}`)
      : row('Drill', 'neutral', definition.drills ? 'Scheduled' : 'Not scheduled', definition.drills && `Runs on the standby at ${definition.drills.schedule}`),
    (definition.units ?? []).map(unit => unknown ? row(unit, 'neutral', 'Unknown here')
      : row(unit, offline(unit) ? 'critical' : 'ok', offline(unit) ? 'Not running' : 'Running'))));
}

function row(title, tone, label, detail) {
  return h('li', { key: title }, h('div.spread', {}, h('strong', {}, title), badge({ tone, label })), detail && note(detail));
}
