// Long lists, with a filter and pages. Each list remembers both while the dashboard is open.

import { h, redraw } from './dom.js';
import { number } from './format.js';
import { empty } from './widgets.js';

const PAGE_SIZE = 25;
const states = new Map();

function stateOf(noun) {
  if (!states.has(noun)) states.set(noun, { filter: '', page: 0 });
  return states.get(noun);
}

/** The filter can also be set by a link, to show the rows of one group. */
export function setFilter(noun, filter) {
  Object.assign(stateOf(noun), { filter, page: 0 });
  redraw();
}

/** A row matches if its text contains every word of the filter. The word group:NAME selects one group, and the rows that concern all. */
export function pagedList({ noun, rows, text, render, none }) {
  if (rows.length === 0) return none;
  const state = stateOf(noun);
  const terms = state.filter.toLowerCase().split(/\s+/).filter(Boolean);
  const matching = rows.filter(row => terms.every(term => term === `group:${row.group}` || (term.startsWith('group:') && !row.group) || text(row).toLowerCase().includes(term)));
  const pages = Math.max(1, Math.ceil(matching.length / PAGE_SIZE));
  const page = Math.min(state.page, pages - 1);
  const first = page * PAGE_SIZE;
  const shown = matching.slice(first, first + PAGE_SIZE);
  // A disabled button would lose the keyboard focus.
  const turn = (label, to) => h('button', {
    type: 'button',
    'aria-disabled': String(to < 0 || to >= pages),
    onclick: () => {
      state.page = Math.min(pages - 1, Math.max(0, to));
      redraw();
    },
  }, label);
  return [
    h('div.toolbar', {},
      h('input', {
        type: 'search', placeholder: `Filter ${noun}`, 'aria-label': `Filter ${noun}`, 'aria-keyshortcuts': '/',
        value: state.filter, oninput: event => setFilter(noun, event.target.value),
      }),
      h('span.range.muted', { role: 'status' },
        shown.length > 0 ? `${number(first + 1)}–${number(first + shown.length)} of ${number(matching.length)}` : `0 of ${number(rows.length)}`),
      pages > 1 && h('div.pager', {}, turn('Previous', page - 1), turn('Next', page + 1))),
    shown.length > 0 ? render(shown) : empty(`No ${noun} match the filter.`),
  ];
}

/**
 * Columns map a heading to a function of the row. On a phone, each row becomes a block with labelled lines.
 * @param [below] a function of the row, whose result spans all columns
 */
export function table(columns, key, below) {
  const entries = Object.entries(columns);
  return rows => h('table', {},
    h('thead', {}, h('tr', {}, entries.map(([heading]) => h('th', { scope: 'col' }, heading)))),
    h('tbody', {}, rows.flatMap(row => [
      h('tr', { key: key(row) }, entries.map(([heading, cell]) => h('td', { 'data-label': heading }, h('div', {}, cell(row))))),
      ...(below ? [h('tr.below', { key: `${key(row)} below` }, h('td', { colspan: entries.length }, h('div', {}, below(row))))] : []),
    ])));
}
