// Draws the cluster: a column per appliance, and below them a lane per group with its replication links.

import { h } from './dom.js';
import { ago, words } from './format.js';
import { icon } from './icons.js';
import { byUrgency, isSharedDisk, replicationOf } from './replication.js';

const CHASSIS_TOP = 30;
const CHASSIS_HEIGHT = 96;
const LANE_TITLE = 32;
const ROW = 64;
const ROLE_HEIGHT = 34;

export function clusterDrawing(cluster) {
  const { members, groups } = cluster;
  const narrow = innerWidth < 640;
  const column = Math.max(narrow ? 165 : 200, (narrow ? 330 : 640) / members.length);
  const width = column * members.length;
  const grid = {
    width,
    chassis: Math.min(230, column - 14),
    role: narrow ? 84 : Math.min(132, column - 88),
    x: name => column * (members.findIndex(member => member.appliance === name) + 0.5),
  };
  let bottom = CHASSIS_TOP + CHASSIS_HEIGHT;
  const lanes = groups.map(group => {
    const links = linksOf(group, cluster);
    const top = bottom + 16;
    const height = LANE_TITLE + ROW * Math.max(1, links.length);
    bottom = top + height;
    return lane(group, links, cluster, grid, top, height);
  });
  return h('div.drawing', { tabindex: members.length > 2 ? 0 : null, fill: width },
    h('svg', { viewBox: `0 0 ${width} ${bottom + 2}`, role: 'img', 'aria-label': summary(cluster) },
      members.map(member => h('path.cable', {
        class: member.down && 'broken',
        d: `M${width / 2} 10H${grid.x(member.appliance)}V${CHASSIS_TOP}`,
      })),
      h('circle.hub', { cx: width / 2, cy: 10, r: 4 }),
      members.map(member => appliance(member, cluster, grid)),
      lanes));
}

function summary(cluster) {
  return [
    ...cluster.members.map(member => `${member.appliance}: ${stateOf(member).label}`),
    ...cluster.groups.flatMap(group => linksOf(group, cluster)
      .map(link => `Replication of ${group.name} from ${group.active ?? 'nobody'} to ${link.to}: ${link.label}`)),
  ].join('. ');
}

function stateOf(member) {
  if (member.down) return { tone: 'critical', label: 'Not responding' };
  if (member.state !== 'up') return { tone: member.state === 'joining' ? 'busy' : 'warning', label: words(member.state) };
  return member.maintenance ? { tone: 'info', label: 'Maintenance' } : { tone: 'ok', label: 'Up' };
}

const clip = (text, length) => (text.length > length ? `${text.slice(0, length - 1)}…` : text);

function appliance(member, { now }, grid) {
  const { tone, label } = stateOf(member);
  const width = grid.chassis;
  const room = width - 24;
  // lastSeen is current only once the membership state has noticed the failure.
  const remark = member.self ? 'This appliance' : member.down && member.state !== 'up' && member.lastSeen ? `Last seen ${ago(member.lastSeen, now)}` : '';
  return h('g.appliance', {
    key: member.appliance, class: tone, transform: `translate(${grid.x(member.appliance) - width / 2} ${CHASSIS_TOP})`,
  },
  h('title', {}, `${member.appliance}, ${member.address}`),
  h('rect.chassis', { width, height: CHASSIS_HEIGHT, rx: 10 }),
  h('text.name', { x: 14, y: 25 }, clip(member.appliance, Math.floor(room / 9.5))),
  h('text.small', { x: 14, y: 43 }, clip(member.address.replace(/^.*@/, ''), Math.floor(room / 6.6))),
  icon(tone, { x: 13, y: 52, width: 16, height: 16 }),
  h('text.state', { x: 34, y: 65 }, label),
  h('text.small', { x: 14, y: 84 }, remark));
}

function linksOf(group, cluster) {
  const standbys = group.definition.members.filter(member => member !== group.active);
  return standbys.map(to => ({ to, ...linkState(group, to, standbys.length, cluster) }));
}

function linkState(group, to, standbys, { self, isDown }) {
  if (group.volumes.length === 0) return { tone: 'neutral', label: 'No volumes' };
  if (group.volumes.every(isSharedDisk)) return { tone: 'neutral', label: 'Shared disk' };
  if (group.active !== self && to !== self) return { tone: 'neutral', label: `Not visible from ${self}` };
  // A mirror can outlive the agent at its other end.
  const [worst] = group.volumes.map(replicationOf).sort(byUrgency);
  const healthy = worst.tone === 'ok' || worst.tone === 'info';
  if (isDown(to) || isDown(group.active)) return healthy ? { tone: 'neutral', label: 'Unconfirmed' } : worst;
  // The active appliance reports one state per volume, which does not tell its standbys apart.
  const mixed = !healthy || group.reasons.some(reason => reason.code.startsWith('MIRROR-'));
  return group.active === self && standbys > 1 && mixed ? { tone: 'neutral', label: `Check on ${to}` } : worst;
}

function lane(group, links, cluster, grid, top, height) {
  const known = name => cluster.members.some(member => member.appliance === name);
  const middle = row => LANE_TITLE + ROW * row + ROLE_HEIGHT / 2 + 4;
  const role = (name, label, kind, rows, row) => known(name) && h('g.role', { key: name, class: cluster.isDown(name) ? 'absent' : kind },
    h('rect', { x: grid.x(name) - grid.role / 2, y: middle(row) - ROLE_HEIGHT / 2, width: grid.role, height: ROLE_HEIGHT + ROW * (rows - 1), rx: 8 }),
    h('text', { x: grid.x(name), y: middle(row + (rows - 1) / 2) + 4.5 }, name === group.home && grid.role > 100 ? `${label} · home` : label));
  return h('g', { key: group.name, transform: `translate(0 ${top})` },
    h('rect.lane', { x: 1, width: grid.width - 2, height, rx: 10 }),
    h('text.small', { x: 14, y: 22 }, h('tspan.group-name', {}, group.name), h('tspan', { dx: 8 }, clip(group.addresses.join(', '), 40))),
    known(group.active) && links.map((link, row) => known(link.to) && arrow(link, grid.x(group.active), grid.x(link.to), middle(row), grid.role)),
    role(group.active, 'Active', 'active', Math.max(1, links.length), 0),
    links.map((link, row) => role(link.to, 'Standby', 'standby', 1, row)),
    (group.definition.witnesses ?? []).map(name => role(name, 'Witness', 'standby', 1, 0)));
}

function arrow({ to, tone, label }, fromX, toX, y, roleWidth) {
  const direction = Math.sign(toX - fromX);
  const start = fromX + direction * (roleWidth / 2 + 5);
  const end = toX - direction * (roleWidth / 2 + 5);
  const centre = (start + end) / 2;
  return h('g.link', { key: to, class: tone },
    h('path.wire', { d: `M${start} ${y}H${end}` }),
    h('path', { d: `M${end - 7 * direction} ${y - 5}L${end} ${y}l${-7 * direction} 5` }),
    h('circle', { cx: centre, cy: y, r: 13 }),
    icon(tone, { x: centre - 10, y: y - 10, width: 20, height: 20 }),
    h('text.state', { x: centre, y: y + 29 }, label));
}
