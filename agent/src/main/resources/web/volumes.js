// Volumes: replication, resync progress and usage.

import { h } from './dom.js';
import { ago, size, span } from './format.js';
import { pagedList, table } from './list.js';
import { bySnapshots, kindOf, replicationOf } from './replication.js';
import { ageNotices, CURRENT_MILLIS } from './reports.js';
import { badge, empty, meter, muted, note } from './widgets.js';

export function volumesPage(cluster) {
  const { groups, now } = cluster;
  return h('section.card', {}, ageNotices(cluster, groups.map(group => group.active)), pagedList({
    noun: 'volumes',
    rows: groups.flatMap(group => group.volumes),
    text: volume => `${volume.group}/${volume.name} ${kindOf(volume)} ${volume.fileSystem} ${replicationOf(volume).label}`,
    none: empty('No volumes exist. To add one, see: ', h('code', {}, 'sfo volume create --help')),
    render: table({
      Volume: volume => [h('strong', {}, `${volume.group}/${volume.name}`), note(describe(volume))],
      Replication: volume => [badge(replicationOf(volume)), progress(volume, now)],
      Usage: usage,
      Backing: volume => Object.entries(volume.backing).map(([member, backing]) => note(`${member}: ${backing || 'default location'}`)),
    }, volume => `${volume.group}/${volume.name}`),
  }));
}

/** The short form for a group's summary. */
export function volumeSummary(volume, now) {
  return h('li', { key: `${volume.group}/${volume.name}` },
    h('div.spread', {}, h('div', {}, h('strong', {}, `${volume.group}/${volume.name}`), note(describe(volume))), badge(replicationOf(volume))),
    progress(volume, now),
    volume.usage && usage(volume));
}

function describe(volume) {
  return [volume.bytes > 0 && size(volume.bytes), volume.fileSystem.toLowerCase(), kindOf(volume)].filter(Boolean).join(' · ');
}

function progress(volume, now) {
  const { mirror } = volume;
  if (!mirror) return null;
  if (mirror.resync) return resync(mirror.resync);
  if (mirror.sync === 'REPLICATING') {
    return bySnapshots(volume) && mirror.role === 'SECONDARY' && mirror.since && note(`Last snapshot ${ago(mirror.since, now)}`);
  }
  return note([
    mirror.since && !mirror.earlier && `${replicationOf(volume).label} for ${span(now - Date.parse(mirror.since))}`,
    mirror.bytesBehind > 0 && `${size(mirror.bytesBehind)} behind`,
    mirror.sync === 'FAILED' && mirror.detail,
  ].filter(Boolean).join(' · '));
}

function resync({ phase, doneBytes, totalBytes, bytesPerSecond }) {
  const fraction = totalBytes > 0 ? doneBytes / totalBytes : 0;
  const rate = bytesPerSecond > 0 ? ` · ${size(bytesPerSecond)}/s · ${span(1000 * (totalBytes - doneBytes) / bytesPerSecond)} left` : '';
  return h('div.progress', {},
    meter('Resync', fraction, 'busy'),
    note(`${Math.floor(100 * fraction)}% ${phase === 'comparing' ? 'compared' : 'copied'} of ${size(totalBytes)}${rate}`));
}

function usage(volume) {
  if (!volume.usage) return muted('Not measured');
  const { usedBytes, totalBytes, age } = volume.usage;
  const fraction = totalBytes > 0 ? usedBytes / totalBytes : 0;
  const full = fraction >= 0.9;
  return h('div.progress', {},
    meter('Space used', fraction, full ? 'warning' : 'neutral'),
    note(`${size(usedBytes)} of ${size(totalBytes)} used (${Math.round(100 * fraction)}%)${full ? ', nearly full' : ''}${age > CURRENT_MILLIS ? `, ${span(age)} ago` : ''}`));
}
