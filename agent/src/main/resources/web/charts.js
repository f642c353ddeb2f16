// @ts-check
// The page of charts: one volume's activity in the last hour or day.

import { resource } from './api.js';
import { h } from './dom.js';
import { fieldView } from './fields.js';
import { size, span } from './format.js';
import { ageNotices, listsOf } from './reports.js';
import { card, empty, loaded } from './widgets.js';

/** @typedef {{ age: number, appliance: string, connected: boolean, usedBytes: number, resyncFraction?: number,
 *   rates?: { readBytesPerSecond: number, writtenBytesPerSecond: number, latencyMillis?: number } }} Point */
/** @typedef {(point: Point) => number | undefined} Line */
/** @typedef {{ title: string, lines: Record<string, Line>, format: (value: number) => string, least: number, none: string }} Chart */
/** @typedef {{ age: number, kind: string, appliance: string }} Mark */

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
  const volumes = cluster.groups.flatMap(group => group.volumes.map(volume => ({ group, id: `${group.name}/${volume.name}` })));
  if (volumes.length === 0) return empty('No volumes exist.');
  const { group, id } = volumes.find(volume => volume.id === chosen.volume) ?? volumes[0];
  chosen.volume = id;
  const failovers = (listsOf(cluster).data?.history ?? [])
    .filter(operation => operation.group === group.name && operation.kind.startsWith('failover'))
    .map(({ started, member }) => ({ age: Math.max(0, cluster.now - Date.parse(started)), kind: 'Failover', appliance: member }));
  return [
    ageNotices(cluster, [group.active]),
    h('div.choices', {},
      fieldView({ name: 'volume', label: 'Volume', choices: Object.fromEntries(volumes.map(volume => [volume.id, volume.id])) }, chosen),
      fieldView({ name: 'period', label: 'Period', choices: { hour: 'Last hour', day: 'Last day' } }, chosen)),
    loaded(resource(`charts/${id}`, 5000), (/** @type {Record<string, Point[]>} */ periods) => {
      const points = periods[chosen.period];
      const marks = [...failovers, ...moves(points, failovers)].filter(mark => mark.age <= PERIODS[chosen.period]).sort((x, y) => x.age - y.age);
      return h('div.charts', {}, CHARTS.map(chart => chartCard(chart, points, marks)));
    }),
  ];
}

/**
 * The changes of the active appliance that no failover explains.
 * @param {Point[]} points
 * @param {Mark[]} failovers
 */
function moves(points, failovers) {
  const slack = 10000;
  return points.filter((point, index) => index > 0 && point.appliance !== points[index - 1].appliance
    && !failovers.some(({ age, appliance }) => appliance === point.appliance && age > point.age - slack && age < points[index - 1].age + slack))
    .map(({ age, appliance }) => ({ age, kind: 'Move', appliance }));
}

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
  const labels = marks.map(({ kind, appliance }) => `${kind} to ${appliance}`);
  const description = [`${title}: at most ${format(Math.max(...values))}`, ...marks.map((mark, index) => `${labels[index]} ${span(mark.age)} ago`)].join('. ');
  return card(title,
    h('div.legend', {}, Object.entries(lines).map(([name, line], index) => {
      const newest = line(points[points.length - 1]);
      return h(`span.series-${index}`, {}, name, newest !== undefined && `: ${format(newest)}`);
    })),
    h('svg.chart', { viewBox: `0 0 ${right + 8} ${BOTTOM + 24}`, role: 'img', 'aria-label': description },
      [0, top / 2, top].map(value => [h('path.grid', { d: `M${LEFT} ${y(value)}H${right}` }), h('text', { x: LEFT - 6, y: y(value) + 4 }, format(value))]),
      [period, period / 2, 0].map(age => h('text', { class: age > 0 && 'centred', x: x(age), y: BOTTOM + 18 }, age > 0 ? `${span(age)} ago` : 'now')),
      marks.map(({ age, kind }, index) => h('g.mark', { class: kind === 'Failover' ? 'critical' : 'neutral' },
        h('title', {}, `${labels[index]}, ${span(age)} ago`),
        h('path', { d: `M${x(age)} ${TOP - 6}V${BOTTOM}` }),
        (index === 0 || x(marks[index - 1].age) - x(age) > 90) && h('text', { x: x(age), y: TOP - 10 }, labels[index]))),
      Object.values(lines).map((line, index) => h(`path.curve.series-${index}`, { d: pathOf(line) }))));
}
