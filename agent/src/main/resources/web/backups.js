// Config backups, and the differences between two of them.

import { resource } from './api.js';
import { h, redraw } from './dom.js';
import { ago, size, utc } from './format.js';
import { pagedList, table } from './list.js';
import { badge, card, empty, loaded, muted, note } from './widgets.js';

/** What the operator selected. Anything else defaults to the two newest backups. */
let selected = {};

export function backupsPage({ self, now }) {
  return loaded(resource('backups', 15000), all => {
    const backups = [...all].sort((x, y) => Date.parse(y.made) - Date.parse(x.made) || y.sequence - x.sequence);
    return [
      card('Stored backups', muted('Configuration only, no volume data'), pagedList({
        noun: 'backups',
        rows: backups,
        text: backup => `${backup.appliance} ${backup.sequence} ${utc(backup.made)} ${backup.detail}`,
        none: empty('No backups exist. To make one, run: ', h('code', {}, 'sfo backup now')),
        render: table({
          Backup: backup => h('strong', {}, `${backup.appliance} #${backup.sequence}`),
          Made: backup => [utc(backup.made), note(ago(backup.made, now))],
          'Stored on': backup => backup.keptBy,
          Size: backup => size(backup.bytes),
          State: backup => [badge(backup.good ? { tone: 'ok', label: 'Valid' } : { tone: 'critical', label: 'Not usable' }), note(backup.detail)],
        }, backup => `${backup.appliance} ${backup.sequence} ${backup.keptBy}`),
      })),
      comparison(backups.filter(backup => backup.good && backup.keptBy === self)),
    ];
  });
}

function comparison(local) {
  const numbersOf = name => local.filter(backup => backup.appliance === name).map(backup => String(backup.sequence));
  const appliances = [...new Set(local.map(backup => backup.appliance))].filter(name => numbersOf(name).length > 1).sort();
  if (appliances.length === 0) return card('Compare', null, empty('A comparison needs two valid backups of the same appliance.'));
  const appliance = appliances.includes(selected.appliance) ? selected.appliance : appliances[0];
  const numbers = numbersOf(appliance);
  const from = numbers.includes(selected.from) ? selected.from : numbers[1];
  const to = numbers.includes(selected.to) ? selected.to : numbers[0];
  const choice = (label, field, value, options) => h('label', {}, label, h('select', {
    name: field,
    value,
    onchange: event => {
      selected = { ...(field === 'appliance' ? {} : { appliance, from, to }), [field]: event.target.value };
      redraw();
    },
  }, options.map(option => h('option', { key: option }, option))));
  return card('Compare', null,
    h('div.toolbar', {}, choice('Appliance', 'appliance', appliance, appliances), choice('From', 'from', from, numbers), choice('To', 'to', to, numbers)),
    loaded(resource(`backups/${encodeURIComponent(appliance)}/${from}/${to}`, Infinity), differences));
}

const titleOf = pointer => pointer.split('/').slice(1)
  .map(part => (/^\d+$/.test(part) ? `no. ${Number(part) + 1}` : part.replace(/(?<=[a-z])[A-Z]/g, letter => ` ${letter.toLowerCase()}`))).join(' › ');

/** The agent reports "old -> new" for each JSON pointer. */
function differences(changes) {
  return pagedList({
    noun: 'changes',
    rows: Object.entries(changes),
    text: ([path, change]) => `${titleOf(path)} ${change}`,
    none: empty('The backups are identical.'),
    render: rows => h('ul.diff', {}, rows.map(([path, change]) => {
      const sides = change.split(' -> ');
      return h('li', { key: path }, h('span', {}, titleOf(path)), sides.length !== 2 ? h('div', {}, change) : h('div', {},
        sides[0] !== '(nothing)' && h('del.critical', {}, `− ${sides[0]}`),
        sides[1] !== '(nothing)' && h('ins.ok', {}, `+ ${sides[1]}`)));
    })),
  });
}
