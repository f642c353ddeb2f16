// Small building blocks of the pages.

import { h } from './dom.js';
import { icon } from './icons.js';

export const badge = ({ tone, label }) => h('span.badge', { class: tone }, icon(tone), label);

export const muted = (...content) => h('span.muted', {}, content);

/** A second, quieter line. */
export const note = text => text && h('div.note', {}, text);

export const empty = (...content) => h('div.empty', {}, content);

export function card(title, aside, ...content) {
  return h('section.card', { 'aria-label': title }, h('header', {}, h('h3', {}, title), aside), content);
}

export function meter(label, fraction, tone) {
  const fill = Math.min(1, Math.max(0, fraction));
  return h('div.meter', { class: tone, fill, role: 'progressbar', 'aria-label': label, 'aria-valuenow': Math.round(100 * fill) });
}

/** Renders a resource of api.js. After a failure, older data stays visible below the error. */
export function loaded({ data, error }, render) {
  return [
    error && h('p.notice.critical', {}, icon('critical'), `Could not load current data. ${error}`),
    data ? render(data) : !error && empty('Loading…'),
  ];
}
