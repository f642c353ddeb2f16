// The steps of an operation, by phase.

import { h } from './dom.js';
import { count, duration, utc, words } from './format.js';
import { icon } from './icons.js';
import { meter, note } from './widgets.js';

/** The tone and icon of each step state. */
const STEPS = {
  waiting: ['neutral', 'waiting'],
  running: ['busy', 'busy'],
  undoing: ['busy', 'busy'],
  done: ['ok', 'ok'],
  skipped: ['neutral', 'waiting'],
  undone: ['neutral', 'undone'],
  failed: ['critical', 'critical'],
  open: ['critical', 'warning'],
};
const STEPS_SHOWN = 12;
const FINDINGS = { SILENT: 'no response', PROVES_NOTHING: 'inconclusive' };

// The API's actions on jobs begin with "auto".
export const titleOf = operation => words(operation.kind.replace(/^dashboard-auto-/, 'dashboard-job-').replaceAll('-', ' '));

export function outcomeOf(operation) {
  const failed = operation.steps.some(step => step.state === 'failed');
  switch (operation.state) {
    case 'DONE': return failed ? { tone: 'warning', label: 'Completed with failures' } : { tone: 'ok', label: 'Completed' };
    case 'UNDONE': return { tone: 'warning', label: 'Rolled back' };
    case 'FAILED': case 'INTERRUPTED': return { tone: 'critical', label: words(operation.state) };
    case 'NEEDS_ATTENTION': return { tone: 'critical', label: 'Needs attention' };
    case 'UNDOING': return { tone: 'busy', label: 'Running' };
    default: return { tone: 'busy', label: words(operation.state) };
  }
}

export function durationOf(operation, now) {
  return duration(Math.max(0, (operation.ended ? Date.parse(operation.ended) : now) - Date.parse(operation.started)));
}

export function timeline(operation) {
  const { steps, dossier } = operation;
  const reverting = operation.state === 'ROLLING_BACK';
  const finished = steps.filter(step => step.state === (reverting ? 'undone' : 'done')).length;
  const longest = steps.reduce((most, step) => Math.max(most, step.millis), 1);
  // A move passes through each phase twice, once on each appliance.
  const phases = Object.values(Object.groupBy(steps, step => `${step.phase} ${step.id.startsWith(`${operation.claim.appliance}/`)}`));
  return h('div.timeline', {},
    h('p.muted', {}, `Started ${utc(operation.started)} by ${operation.operator}${operation.appliance ? `; it ran on ${operation.appliance}` : ''}`),
    operation.reason && h('blockquote', {}, operation.reason),
    !operation.ended && steps.length > 0 && h('div.progress', {},
      meter('Steps', finished / Math.max(1, steps.length), 'busy'),
      note(`${finished} of ${count(steps.length, 'step')} ${reverting ? 'reverted' : 'done'}`)),
    operation.openItems.map(item => h('p.notice.critical', {}, icon('critical'), `Unresolved: ${item}`)),
    h('ol.phases', {}, phases.map(some => phase(some, longest))),
    dossier && h('details', {},
      h('summary', {}, `Liveness report for ${dossier.appliance}: ${dossier.verdict.toLowerCase()}`),
      h('ul.evidence', {}, dossier.evidence.map(({ channel, finding, detail }) => h('li', {},
        `${channel}: ${FINDINGS[finding] ?? finding.toLowerCase()}`, note(detail))))));
}

/** In a long phase, steps that are running or have failed stay visible, and the others are folded. */
function phase(steps, longest) {
  const notable = step => !['waiting', 'done', 'undone'].includes(step.state);
  const shown = steps.length <= STEPS_SHOWN ? steps : steps.filter(notable).slice(0, STEPS_SHOWN);
  const folded = steps.filter(step => !shown.includes(step));
  const list = some => h('ol', {}, some.map(step => stepLine(step, longest)));
  return h('li', { key: steps[0].id },
    h('h4', {}, words(steps[0].phase)),
    h('div', {}, list(shown), folded.length > 0 && h('details', {},
      h('summary', {}, `${count(folded.length, shown.length > 0 ? 'other step' : 'step')}, ${folded.filter(step => step.state === 'done').length} done`),
      list(folded))));
}

function stepLine(step, longest) {
  const [tone, shape] = STEPS[step.state] ?? STEPS.waiting;
  return h('li.step', { key: step.id, class: tone, 'data-state': step.state },
    icon(shape),
    h('div', {}, step.title, note(step.detail)),
    h('span.state', {}, words(step.state)),
    h('span.meter', { fill: step.millis / longest, 'aria-hidden': 'true' }),
    h('span.millis', {}, step.millis > 0 && duration(step.millis)));
}
