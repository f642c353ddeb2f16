// The first page: each group's state and next command, the cluster, and a summary of each group.

import { actionsCard, buttonFor } from './actions.js';
import { clusterDrawing } from './cluster.js';
import { command, remedy } from './command.js';
import { h } from './dom.js';
import { ago, count, words } from './format.js';
import { icon } from './icons.js';
import { setFilter } from './list.js';
import { protectionCard } from './protection.js';
import { readinessCard } from './readiness.js';
import { byUrgency, replicationOf } from './replication.js';
import { durationOf, outcomeOf, timeline, titleOf } from './timeline.js';
import { volumeSummary } from './volumes.js';
import { badge, card, empty, muted, note } from './widgets.js';

const VOLUMES_SHOWN = 5;

/** Without a connection, no verdict or command is offered: it may no longer be right. */
export function overviewPage(cluster, lost) {
  return [
    !lost && (cluster.groups.length > 0 ? cluster.verdicts.map(each => verdict(each, cluster)) : verdict(withoutGroups(cluster), cluster)),
    !lost && actionsCard(cluster),
    cluster.groups.filter(group => group.operation).map(group => operationCard(group, cluster)),
    h('div.columns', { class: cluster.members.length > 3 && 'single' },
      card('Cluster', muted(`As seen from ${cluster.self}`), cluster.members.length > 0 ? clusterDrawing(cluster) : empty('The members are not known yet.')),
      h('div.stack.urgent', {}, alertsCard(cluster), volumesCard(cluster))),
    cluster.groups.map(group => groupSection(group, cluster)),
  ];
}

/** An appliance that lost its journal learns its groups from its peers, so nobody should create them again. */
function withoutGroups({ members, self }) {
  return members.some(member => !member.self && (member.down || member.state !== 'up'))
    ? {
      tone: 'warning', headline: `No groups are known on ${self}`, detail: 'Existing groups appear when the agents connect.',
      next: { purpose: 'To see which appliances respond', on: self, command: 'sfo members' },
    }
    : {
      tone: 'info', headline: 'No groups exist', detail: 'A group is a failover address with the volumes and shares that move with it.',
      next: { purpose: 'To create one', on: self, command: 'sfo group create' },
    };
}

function verdict({ group, tone, headline, detail, next }, { self, groups }) {
  const waiting = groups.find(({ name }) => name === group)?.waiting;
  return h('section.verdict', { key: group, class: tone },
    h('div.emblem', {}, icon(tone)),
    h('div.message', {}, h('h2', {}, headline), h('p', {}, detail), waiting && remedy(`Waiting: ${waiting}`)),
    next && h('div.next', {}, buttonFor(group, next, self) || [note(`${next.purpose}, run on ${next.on}:`), command(next.command, next.on)]));
}

function alertsCard({ observed, problem, now }) {
  const alerts = observed?.alerts;
  if (!alerts) return card('Alerts', null, empty(`Alerts are not available. ${problem ?? ''}`));
  return card('Alerts', alerts.length > 0 && muted(`${alerts.length} active`), alerts.length === 0
    ? empty(icon('ok'), 'No active alerts')
    : h('ul.rows.alerts', { tabindex: 0, 'aria-label': 'Active alerts' }, alerts.map(alert => h('li', { key: `${alert.kind} ${alert.subject}` },
      h('div.spread', {}, badge({ tone: alert.severity.toLowerCase(), label: words(alert.severity) }), note(`${alert.appliance} · ${alert.clearing ? 'clearing' : ago(alert.since, now)}`)),
      h('strong', {}, alert.summary),
      note(alert.detail),
      alert.command && h('div.remedy', {}, command(alert.command, alert.appliance))))));
}

/** Those whose replication needs attention come first, and then the fullest. */
function volumesCard({ groups, now }) {
  const used = ({ usage }) => (usage?.totalBytes > 0 ? usage.usedBytes / usage.totalBytes : 0);
  const all = groups.flatMap(group => group.volumes).sort((x, y) => byUrgency(replicationOf(x), replicationOf(y)) || used(y) - used(x));
  return all.length > 0 && card('Volumes', all.length > VOLUMES_SHOWN && muted(`${VOLUMES_SHOWN} of ${all.length}`),
    h('ul.rows', {}, all.slice(0, VOLUMES_SHOWN).map(volume => volumeSummary(volume, now))));
}

function groupSection(group, cluster) {
  const link = (page, total, noun) => h('a', { href: `#${page}`, onclick: () => setFilter(`${noun}s`, `group:${group.name}`) }, icon(page), count(total, noun));
  return h('section.group', { key: group.name },
    h('header', {},
      h('h2', {}, `Group ${group.name}`),
      h('span.tag', { title: `The state on ${cluster.self}` }, group.moved ? 'Moved' : words(group.state)),
      h('div.links', {},
        link('volumes', group.volumes.length, 'volume'), link('shares', group.shares.length, 'share'),
        link('targets', group.targets.length, 'target'), link('services', group.services.length, 'job'))),
    h('div.columns', {},
      readinessCard(group, cluster),
      h('div.stack', {},
        protectionCard(group, cluster),
        card('Failover addresses', muted(`Home: ${group.home}`), h('ul.rows', {}, group.definition.interfaces.map(failoverInterface))))),
    group.latest && !group.operation && operationCard(group, cluster));
}

function failoverInterface({ slot, addresses, gateways, nics }) {
  const devices = Object.entries(nics).map(([member, nic]) => `${nic.device} on ${member}`).join(', ');
  return h('li', { key: slot }, h('div', {},
    h('strong', {}, addresses.join(', ')), note(`${slot}: ${devices}${gateways.length > 0 ? ` · gateway ${gateways.join(', ')}` : ''}`)));
}

function operationCard(group, { now }) {
  const operation = group.latest;
  return {
    ...card(`${group.operation ? 'In progress' : 'Latest operation'}: ${titleOf(operation).toLowerCase()} of ${group.name}`,
      h('div.outcome', {}, muted(durationOf(operation, now)), badge(outcomeOf(operation))), timeline(operation)),
    key: group.name,
  };
}
