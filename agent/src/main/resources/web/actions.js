// @ts-check
// The buttons that start actions. They appear only when actions are on, and only where the action can apply.

import { resource } from './api.js';
import { ask } from './confirm.js';
import { h } from './dom.js';
import { card, muted } from './widgets.js';

/** @typedef {import('./session.js').Request} Request */
/** @typedef {{ name: string, home: string, active: string | null, servedHere: boolean, operation?: object, drill?: { state: string },
 *   volumes: object[], definition: { members: string[], replicas?: string[], maintenance?: string[] } }} Group */
/** @typedef {{ self: string, groups: Group[], isDown: (name: string) => boolean,
 *   verdicts: { group: string, next?: Next }[] }} Cluster */
/** @typedef {{ on: string, action?: string }} Next */

const enabled = () => Boolean(resource('actions', 10000).data?.enabled);

/**
 * @param {string} label
 * @param {Request} request
 * @param {boolean} [urgent]
 */
function button(label, request, urgent) {
  return h('button', { type: 'button', key: label, class: urgent && 'primary', 'data-action': request.action, onclick: () => ask(label, request) }, label);
}

/**
 * @param {Group} group
 * @param {Cluster} cluster
 */
function buttonsOf(group, cluster) {
  const { name, home, active, servedHere, operation, volumes, definition } = group;
  const { self, isDown } = cluster;
  // The banner has the button for the action that it suggests.
  const next = cluster.verdicts.find(verdict => verdict.group === name)?.next;
  const inBanner = next?.on === self ? next.action : undefined;
  if (inBanner === 'failover') return [];
  if (operation || !active || !definition.members.includes(self)) return [];
  if (isDown(active)) return [button(`Fail over ${name} to ${self}`, { action: 'failover', group: name })];
  const available = definition.members.filter(member => member !== active && !isDown(member) && !definition.maintenance?.includes(member));
  const undo = servedHere && available.includes(home);
  const standby = !servedHere && volumes.length > 0 && (!definition.replicas?.length || definition.replicas.includes(self));
  return [
    undo && inBanner !== 'undo' && button(`Undo: return ${name} to ${home}`, { action: 'undo', group: name }),
    ...available.filter(member => !undo || member !== home)
      .map(member => button(`Move ${name} to ${member}`, { action: 'move', group: name, appliance: member })),
    standby && group.drill?.state !== 'RUNNING' && button(`Drill ${name}`, { action: 'drill', group: name }),
  ].filter(Boolean);
}

/** @param {Cluster} cluster */
function maintenanceButtons({ self, groups, isDown }) {
  const own = groups.map(group => group.definition).filter(definition => definition.members.includes(self));
  return [...new Set(own.flatMap(definition => definition.members))].sort().flatMap(appliance => {
    if (own.some(definition => definition.maintenance?.includes(appliance))) {
      return [button(`End maintenance of ${appliance}`, { action: 'maintenance-off', appliance })];
    }
    const isLast = own.some(({ members, maintenance }) => members.every(member => member === appliance || maintenance?.includes(member)));
    const blocked = isLast || groups.some(group => group.operation || (group.active && isDown(group.active)));
    return blocked ? [] : [button(`Start maintenance of ${appliance}`, { action: 'maintenance-on', appliance })];
  });
}

/**
 * The button for a suggested command, if this dashboard can run it.
 * @param {string} group
 * @param {Next} next
 * @param {string} self
 */
export function buttonFor(group, { action, on }, self) {
  return enabled() && on === self && action && button(action === 'undo' ? `Return ${group} to its home` : `Fail over ${group} to ${self}`, { action, group }, true);
}

/** @param {Cluster} cluster */
export function actionsCard(cluster) {
  const buttons = enabled() ? [...cluster.groups.flatMap(group => buttonsOf(group, cluster)), ...maintenanceButtons(cluster)] : [];
  return buttons.length > 0 && card('Actions', muted('Each shows its plan first'), h('div.actions', {}, buttons));
}

/** @param {{ name: string, title: string, usable: boolean }} plugin */
export function pluginButton({ name, title, usable }) {
  const verb = usable ? 'Remove' : 'Install';
  const onclick = () => ask(`${verb} ${title}`, { action: `plugin-${verb.toLowerCase()}`, plugin: name });
  return enabled() && h('button.plugin-action', { type: 'button', 'data-plugin': name, 'aria-label': `${verb} ${title}`, onclick }, `${verb}…`);
}
