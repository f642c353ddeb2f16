// @ts-check
// The page of charts: one volume's activity in the last hour or day.

import { resource } from './api.js';
import { h } from './dom.js';
import { fieldView } from './fields.js';
import { size, span } from './format.js';
import { ageNotices, historyOf } from './reports.js';
import { card, empty, loaded } from './widgets.js';

/** @typedef {{ age: number, appliance: string, connected: boolean, usedBytes: number, resyncFraction?: number,
 *   rates?: { readBytesPerSecond: number, writtenBytesPerSecond: number, latencyMillis?: number } }} Point */
/** @typedef {(point: Point) => number | undefined} Line */
/** @typedef {{ title: string, lines: Record<string, Line>, format: (value: number) => string, least: number, none: string }} Chart */
/** @typedef {{ age: number, tone: string, label: string }} Mark */

const NO_COUNTERS = 'No requests have been measured. The requests of a ZFS volume are not counted.';
/** @type {Chart[]} */
const CHARTS = [
  {
    title: 'Throughput', format: value => `${size(value)}/s`, least: 1024, none: NO_COUNTERS,
    lines: { Read: point => point.rates?.readBytesPerSecond, Written: point => point.rates?.writtenBytesPerSecond },
  },
  { title: 'Latency', format: value => `${Number(value.toFixed(1))} ms`, least: 1, none: NO_COUNTERS, lines: { Average: point => point.rates?.latencyMillis } },
  { title: 'Space used', format: size, least: 1024, none: 'Nothing has been measured.', lines: { Used: point => point.usedBytes } },
  { title: 'Resync progress', format: value => `${Math.round(100 * value)}%`, least: 1, none: 'No resync was seen in this period.', lines: { Done: point => point.resyncFraction } },
];
/** @type {Record<string, number>} */
const PERIODS = { hour: 3600e3, day: 86400e3 };
const [LEFT, TOP, BOTTOM] = [72, 24, 150];
const chosen = { volume: '', period: 'hour' };

/** @param {import('./reports.js').Cluster} cluster */
export function chartsPage(cluster) {
  const volumes = cluster.groups.flatMap(group => group.volumes.map(volume => ({ group, mirror: volume.mirror, id: `${group.name}/${volume.name}` })));
  if (volumes.length === 0) return empty('No volumes exist.');
  const { group, mirror, id } = volumes.find(volume => volume.id === chosen.volume) ?? volumes[0];
  chosen.volume = id;
  const all = (historyOf(cluster).data ?? []).filter(row => row.group === group.name).flatMap(row => markOf(row, cluster.now));
  return [
    ageNotices(cluster, [group.active]),
    h('div.choices', {},
      fieldView({ name: 'volume', label: 'Volume', choices: Object.fromEntries(volumes.map(volume => [volume.id, volume.id])) }, chosen),
      fieldView({ name: 'period', label: 'Period', choices: { hour: 'Last hour', day: 'Last day' } }, chosen)),
    loaded(resource(`charts/${id}`, 5000), (/** @type {Record<string, Point[]>} */ periods) => {
      const points = periods[chosen.period];
      const marks = [...all, ...resyncMark(mirror, cluster.now)].filter(mark => mark.age <= PERIODS[chosen.period]).sort((x, y) => x.age - y.age);
      return [legend(marks), h('div.charts', {}, CHARTS.map(chart => chartCard(chart, points, marks)))];
    }),
  ];
}

/**
 * @param {import('./reports.js').Operation} row
 * @param {number} now
 * @returns {Mark[]} empty unless the group has changed its appliance, or a failover was rolled back
 */
function markOf({ kind, state, ended, claim }, now) {
  const age = Math.max(0, now - Date.parse(ended ?? ''));
  if (kind === 'failover' && state === 'UNDONE') return [{ age, tone: 'warning', label: `Failed failover to ${claim.appliance}` }];
  if (state !== 'DONE' || !['failover', 'move', 'undo', 'handover'].includes(kind)) return [];
  return [kind === 'failover' ? { age, tone: 'critical', label: `Failover to ${claim.appliance}` } : { age, tone: 'neutral', label: `Move to ${claim.appliance}` }];
}

/**
 * A resync that is shorter than the interval between two readings has no curve, so the end of the last one is marked.
 * @param {{ sync: string, since?: string } | undefined} mirror
 * @param {number} now
 * @returns {Mark[]}
 */
const resyncMark = (mirror, now) => (mirror?.sync === 'REPLICATING' && mirror.since
  ? [{ age: Math.max(0, now - Date.parse(mirror.since)), tone: 'ok', label: 'Replica up to date' }] : []);

/** @param {Mark[]} marks */
const legend = marks => marks.length > 0 && h('ul.marks', { 'aria-label': 'Marks in the charts' },
  marks.map(({ age, tone, label }) => h('li', { class: tone }, `${label}, ${span(age)} ago`)));

/**
 * @param {Chart} chart
 * @param {Point[]} points
 * @param {Mark[]} marks the newest first
 */
function chartCard({ title, lines, format, least, none }, points, marks) {
  const values = Object.values(lines).flatMap(line => points.flatMap(point => line(point) ?? []));
  if (values.length === 0) return card(title, null, empty(none));
  const period = PERIODS[chosen.period];
  const right = innerWidth < 700 ? 310 : 510;
  const top = 2 ** Math.ceil(Math.log2(Math.max(least, ...values)));
  const x = (/** @type {number} */ age) => Math.round(right - (right - LEFT) * age / period);
  const y = (/** @type {number} */ value) => Math.round(BOTTOM - (BOTTOM - TOP) * value / top);
  // "h0" draws a dot for a point without neighbours.
  const pathOf = (/** @type {Line} */ line) => points.map((point, index) => {
    const value = line(point);
    const joined = index > 0 && point.connected && line(points[index - 1]) !== undefined;
    return value === undefined ? '' : `${joined ? 'L' : 'M'}${x(point.age)} ${y(value)}h0`;
  }).join('');
  const description = [`${title}: at most ${format(Math.max(...values))}`, ...marks.map(mark => `${mark.label} ${span(mark.age)} ago`)].join('. ');
  return card(title,
    h('div.legend', {}, Object.entries(lines).map(([name, line], index) => {
      const newest = line(points[points.length - 1]);
      return h(`span.series-${index}`, {}, name, newest !== undefined && `: ${format(newest)}`);
    })),
    h('svg.chart', { viewBox: `0 0 ${right + 8} ${BOTTOM + 24}`, role: 'img', 'aria-label': description },
      [0, top / 2, top].map(value => [h('path.grid', { d: `M${LEFT} ${y(value)}H${right}` }), h('text', { x: LEFT - 6, y: y(value) + 4 }, format(value))]),
      [period, period / 2, 0].map(age => h('text', { class: age > 0 && 'centred', x: x(age), y: BOTTOM + 18 }, age > 0 ? `${span(age)} ago` : 'now')),
      marks.map(({ age, tone, label }) => h('g.mark', { class: tone }, h('title', {}, `${label}, ${span(age)} ago`), h('path', { d: `M${x(age)} ${TOP - 6}V${BOTTOM}` }))),
      Object.values(lines).map((line, index) => h(`path.curve.series-${index}`, { d: pathOf(line) }))));
}
