// A group's failover readiness: the verdict, the reasons with their remedies, and the facts behind it.

import { command, remedy } from './command.js';
import { h } from './dom.js';
import { ago } from './format.js';
import { icon } from './icons.js';
import { pagedList } from './list.js';
import { isOperating, reasonsOf } from './model.js';
import { badge, card, empty, muted } from './widgets.js';

const WEIGHTS = {
  BLOCKS: { tone: 'critical', label: 'Blocks' },
  LOSSY: { tone: 'warning', label: 'Risk of data loss' },
  WARNS: { tone: 'info', label: 'Warning' },
};
const REASONS_UNPAGED = 10;

export function readinessCard(group, cluster) {
  const { self, observed, problem, now } = cluster;
  const reasons = reasonsOf(group);
  return card('Failover readiness', badge(readinessOf(group, reasons)),
    reasons.length > REASONS_UNPAGED
      ? pagedList({ noun: `reasons of ${group.name}`, rows: reasons, text: reason => `${reason.code} ${reason.text}`, render: reasonList })
      : reasons.length > 0 && reasonList(reasons),
    reasons.length === 0 && (group.readiness ? withoutFindings(group, cluster) : empty(`There is no current check. ${problem ?? ''}`)),
    h('footer', {},
      group.readiness && observed && `Checked on ${self} ${ago(observed.at, now)}.`,
      group.servedHere && ' Only a standby can confirm that it is ready to take over.'));
}

function readinessOf(group, reasons) {
  if (group.state === 'WITNESS') return { tone: 'neutral', label: 'Unknown on a witness' };
  if (isOperating(group)) return { tone: 'neutral', label: 'Operation in progress' };
  if (reasons.some(reason => reason.weight === 'BLOCKS')) return { tone: 'critical', label: 'Not ready' };
  if (reasons.some(reason => reason.weight === 'LOSSY')) return { tone: 'warning', label: 'May lose writes' };
  if (!group.readiness) return { tone: 'neutral', label: 'Unknown' };
  return { tone: 'ok', label: group.servedHere ? 'No known obstacle' : 'Ready' };
}

function reasonList(reasons) {
  return h('ul.rows', {}, reasons.map(reason => h('li', { key: reason.code + reason.text },
    h('div.reason', {}, badge(WEIGHTS[reason.weight]), h('code', {}, reason.code)), h('p', {}, reason.text), remedy(reason.mend))));
}

function withoutFindings(group, { self, now }) {
  const { name, active, servedHere } = group;
  const standbys = servedHere ? group.definition.members.filter(member => member !== self) : [self];
  const backups = group.backups.filter(backup => backup.good && backup.appliance === active && standbys.includes(backup.keptBy));
  const line = (title, text) => h('li.ok', {}, icon('ok'), h('strong', {}, title), muted(text));
  return h('div.findings', {},
    h('ul.passed', {},
      line('Obstacles', `None found on ${self}`),
      // Only a standby's check covers asynchronous and snapshot replication.
      !servedHere && group.volumes.length > 0 && line('Data loss', 'None expected'),
      backups.map(backup => line('Config backup', `Backup ${backup.sequence} of ${active} is on ${backup.keptBy}, made ${ago(backup.made, now)}`))),
    h('div.remedy', {}, h('p', {}, `For the complete report, run on ${standbys.join(' or ')}:`), command(`sfo check ${name}`)));
}
