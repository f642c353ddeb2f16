// This appliance's plugins and certificates.

import { pluginButton } from './actions.js';
import { resource } from './api.js';
import { remedy } from './command.js';
import { h } from './dom.js';
import { span, utc } from './format.js';
import { pagedList, table } from './list.js';
import { softwareOf } from './software.js';
import { badge, card, empty, loaded, muted, note } from './widgets.js';

const EXPIRY_WARNING_MILLIS = 30 * 86400000;

export function systemPage({ self, now }) {
  return [
    card('Certificates', null, loaded(resource('certificates', 60000), ({ certificate, authority }) => table({
      Certificate: row => [h('strong', {}, row.role), note(row.subject)],
      File: row => h('code', {}, row.file),
      Expires: row => [badge(expiry(Date.parse(row.expires) - now)), note(utc(row.expires))],
    }, row => row.role)([{ ...certificate, role: 'Appliance' }, { ...authority, role: 'Authority' }]))),
    // Listing the plugins starts processes on the appliance.
    card('Software', muted(`On ${self}. A group needs only what it uses.`), loaded(resource('plugins', 300000), plugins => pagedList({
      noun: 'software',
      rows: softwareOf(plugins),
      text: plugin => `${plugin.title} ${plugin.purpose} ${plugin.lacks.join(' ')}`,
      none: empty('This agent uses no other software.'),
      render: table({
        Software: plugin => [h('strong', {}, plugin.title), note(plugin.purpose)],
        Version: plugin => plugin.version,
        State: plugin => [badge(plugin.usable ? { tone: 'ok', label: 'Usable' } : { tone: 'neutral', label: 'Not usable' }), pluginButton(plugin), plugin.lacks.map(lack => remedy(`Needs ${lack}`))],
      }, plugin => plugin.name),
    }))),
  ];
}

function expiry(millis) {
  if (millis <= 0) return { tone: 'critical', label: 'Expired' };
  return { tone: millis < EXPIRY_WARNING_MILLIS ? 'warning' : 'ok', label: `In ${span(millis)}` };
}
