// Commands that are ready to copy, and remedies that contain them.

import { h, redraw } from './dom.js';
import { icon } from './icons.js';

/** The agent introduces a command with a colon. It ends at punctuation that is outside quotes and ends a word. */
const COMMAND = /(?<=^|: )((?:sfo|systemctl) (?:"[^"]*"|(?! \(| and )[^";,.]|[.,](?=\S))+)[;,.]? ?/;
const CAUTIONS = {
  '--accept-loss': 'Discards writes that the replica lacks.',
  '--override': 'Bypasses safety checks. Causes split brain if the other appliance is still serving.',
  '--fence': 'Powers the other appliance off.',
  '--wipe': 'Erases the disk.',
};
let feedback = null;

/** @param on the appliance to type it on, if known */
export function command(text, on = '') {
  const result = feedback?.text === text ? feedback.result : null;
  return h('div.command', { key: text },
    h('div.line', {},
      on && h('span.prompt', { 'aria-hidden': 'true' }, `${on}#`),
      h('code', {}, text),
      h('button', { type: 'button', title: `Copy: ${text}`, onclick: event => copy(text, event.currentTarget) },
        icon(result === 'Copied' ? 'ok' : 'copy'), h('span', { 'aria-live': 'polite' }, result ?? 'Copy'))),
    Object.entries(CAUTIONS).filter(([flag]) => text.includes(flag))
      .map(([flag, caution]) => h('p.caution.critical', {}, icon('warning'), `${flag}: ${caution}`)));
}

/** The agent's own words, in their order, so that each command stays below its condition. */
export function remedy(text) {
  return text && h('div.remedy', {}, text.split(COMMAND).map((part, index) => (index % 2 ? command(part.trim()) : part && h('p', {}, part))));
}

async function copy(text, button) {
  // The clipboard API is missing on plain HTTP beyond loopback, and a browser may deny it.
  const written = await navigator.clipboard?.writeText(text).then(() => true, () => false);
  if (!written) getSelection().selectAllChildren(button.previousElementSibling);
  const mine = { text, result: written || document.execCommand('copy') ? 'Copied' : 'Press Ctrl+C' };
  feedback = mine;
  redraw();
  setTimeout(() => {
    if (feedback === mine) feedback = null;
    redraw();
  }, 3000);
}
