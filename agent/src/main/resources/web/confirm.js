// @ts-check
// The dialog of an action: its fields and token, the plan, a reason and the confirmation, and then the result.

import { forget, get } from './api.js';
import { command } from './command.js';
import { h, redraw } from './dom.js';
import { applicable, fieldView, initialValues, submitted } from './fields.js';
import { hurry } from './live.js';
import { hasToken, post, TIMEOUT_MILLIS, tokenField } from './session.js';
import { note } from './widgets.js';

/** @typedef {import('./session.js').Request} Request */
/** @typedef {import('./fields.js').Field} Field */
/** @typedef {{ command: string, text: string, hash: string, outcome?: string, field?: string, problem?: string, unfenced?: boolean,
 *   reasons?: { text: string }[] }} Plan */
/** @typedef {{ id: string, state: string, text: string }} Entry */
/** @typedef {{ title: string, request: Request, fields: Field[], values: Record<string, string>, opener: Element | null,
 *   busy: boolean, error: string, plan?: Plan, entry?: Entry }} Dialog */
/** @typedef {{ content: unknown, label?: string, submit?: () => void, back?: boolean }} Stage */

const POLL_MILLIS = 500;

/** @type {Dialog | null} */
let dialog = null;

/**
 * The actions that failed after their dialog was closed.
 * @type {Set<Dialog>}
 */
const failures = new Set();

/** How many characters fit into a line of the plan; see actions.css. */
const columns = () => (innerWidth > 700 ? 72 : Math.floor((innerWidth - 70) / 7));

export const isAsking = () => dialog !== null;

/**
 * @param {string} title
 * @param {Request} request
 * @param {Field[]} [fields] what to ask for first
 */
export function ask(title, request, fields = []) {
  dialog = { title, request, fields, values: { ...initialValues(fields), reason: '' }, opener: document.activeElement, busy: false, error: '' };
  if (fields.length === 0 && hasToken(request)) void send(dialog, 'plan');
  show();
}

function close() {
  const opener = dialog?.opener;
  dialog = null;
  redraw();
  queueMicrotask(() => {
    const next = opener?.isConnected ? opener : document.querySelector('main');
    if (next instanceof HTMLElement) next.focus();
  });
}

/** Redraws, and puts the focus on the field in error, or else on the first field or button. */
function show() {
  redraw();
  queueMicrotask(() => {
    const first = document.querySelector('.dialog [aria-invalid], .dialog > [role=alert] ~ * [name=typed]')
      ?? document.querySelector('.dialog input, .dialog select, .dialog footer button');
    if (first instanceof HTMLElement) first.focus();
  });
}

/**
 * @param {Dialog} open
 * @param {'plan' | 'run'} step
 */
async function send(open, step) {
  const { request, fields, values } = open;
  Object.assign(open, { busy: true, error: '' });
  redraw();
  try {
    // The text of a storage action's plan is part of its hash, so it must not depend on the window.
    const form = request.fields ? { fields: { ...request.fields, ...submitted(fields, values) }, width: 200 } : { width: columns() };
    const { status, json, error } = await post(step, request, { ...form, hash: open.plan?.hash, reason: values.reason });
    open.error = error;
    if (status === 202) {
      open.entry = json;
      void follow(open);
    } else if (json) {
      open.plan = json;
      if (status === 409) open.error = 'The situation has changed, so nothing was started. Review the new plan.';
    }
  } catch {
    open.error = step === 'run' ? 'The agent did not answer. The action may have started; see the history.' : 'The agent did not answer.';
  }
  open.busy = false;
  if (open === dialog) show();
}

/** @param {Dialog} open */
async function follow(open) {
  while (open.entry?.state === 'RUNNING') {
    await new Promise(resolve => setTimeout(resolve, POLL_MILLIS));
    try {
      open.entry = await get(`actions/${open.entry.id}`, TIMEOUT_MILLIS);
      open.error = '';
    } catch {
      open.error = 'The agent does not answer. The page keeps asking.';
    }
    redraw();
  }
  if (open !== dialog && open.entry?.state !== 'DONE') failures.add(open);
  forget('plugins');
  hurry();
}

export const failureNotices = () => [...failures].map(failed => h('div.notice.critical.failure', { key: failed.entry?.id, role: 'alert' },
  h('div', {}, h('strong', {}, `This action failed: ${failed.title}`), note(failed.entry?.text)),
  h('button', { type: 'button', onclick: () => failures.delete(failed) && redraw() }, 'Dismiss')));

/**
 * @param {Dialog} open
 * @returns {Stage}
 */
function formStage(open) {
  const { request, fields, values, plan } = open;
  return {
    content: [applicable(fields, values).map(field => fieldView(field, values, field.name === plan?.field ? plan.problem : '')), tokenField(request)],
    label: 'Show the plan',
    submit: () => {
      const differing = fields.find(({ name, repeats }) => repeats && values[name] !== values[repeats]);
      open.plan = differing && { command: '', hash: '', text: '', field: differing.name, problem: 'The passwords do not match.' };
      if (differing) show();
      else void send(open, 'plan');
    },
  };
}

/** @param {Plan} plan */
const failoverSummary = plan => [
  h('p', {}, 'This appliance takes over the volumes, the shares and the address. If a step fails, all steps are undone.'),
  plan.unfenced && h('p.notice.warning.unfenced', {}, 'Without a fence device or a lease, the agent cannot prove that the other appliance is off. '
    + 'Confirm only if it is powered off or disconnected. If it still serves clients, both copies change (split brain), and the changes to one of them will be lost.'),
  plan.reasons?.map(reason => h('p.notice.warning', {}, reason.text)),
];

/**
 * @param {Dialog} open
 * @param {Plan} plan
 * @returns {Stage}
 */
function planStage(open, plan) {
  const { request } = open;
  const back = open.fields.length > 0;
  const text = h('pre', { tabindex: 0 }, plan.text);
  const equivalent = plan.command && command(plan.command);
  if (plan.outcome === 'NOTHING_TO_DO') return { back, content: [h('p.notice.info', {}, 'There is nothing to do.'), text] };
  if (plan.outcome === 'UNKNOWN') {
    return { back, content: [h('p.notice.warning', {}, 'The plan could not be made.'), text, equivalent], label: 'Try again', submit: () => void send(open, 'plan') };
  }
  if (!plan.hash) {
    const more = request.plugin || request.fields ? '' : ' Overrides and accepting loss need a terminal.';
    return { back, content: [h('p.notice.critical', {}, `This would be refused.${more}`), text, equivalent] };
  }
  const reason = { name: 'reason', label: `Reason, for the history${request.fields ? ' (optional)' : ''}`, required: !request.fields, attributes: { maxlength: 500 } };
  return {
    back,
    content: [
      request.action === 'failover' ? [failoverSummary(plan), h('details', {}, h('summary', {}, 'Checks and steps'), text)] : text,
      equivalent,
      fieldView(reason, open.values),
    ],
    label: 'Confirm',
    submit: () => void send(open, 'run'),
  };
}

/**
 * What the dialog shows now, and the label and effect of its main button.
 * @param {Dialog} open
 * @returns {Stage}
 */
function stage(open) {
  const { plan, entry, fields } = open;
  if (entry) {
    const [tone, text] = { RUNNING: ['busy', 'Running. You can close this; the action continues.'], DONE: ['ok', 'Done'] }[entry.state] ?? ['critical', 'Failed'];
    return { back: tone === 'critical' && fields.length > 0, content: [h('p.notice.result', { class: tone, role: 'status' }, text), entry.text && h('pre', { tabindex: 0 }, entry.text)] };
  }
  if (!hasToken(open.request) || applicable(fields, open.values).some(field => !plan || field.name === plan.field)) return formStage(open);
  if (plan) return planStage(open, plan);
  return open.busy ? { content: note('Preparing the plan…') } : { content: null, label: 'Try again', submit: () => void send(open, 'plan') };
}

export function dialogView() {
  const open = dialog;
  if (!open) return null;
  const { content, label, submit, back } = stage(open);
  const onsubmit = (/** @type {Event} */ event) => {
    event.preventDefault();
    if (!open.busy) submit?.();
  };
  const goBack = () => {
    Object.assign(open, { plan: undefined, entry: undefined, error: '' });
    show();
  };
  return h('div.backdrop', {}, h('form.dialog', { role: 'dialog', 'aria-modal': 'true', 'aria-label': open.title, onsubmit },
    h('h2', {}, open.title),
    open.error && h('p.notice.critical', { role: 'alert' }, open.error),
    h('div.content', {}, content),
    h('footer', {},
      h('button', { type: 'button', onclick: close }, label ? 'Cancel' : 'Close'),
      back && h('button', { type: 'button', onclick: goBack }, 'Back'),
      label && h('button.primary', { type: 'submit', 'aria-disabled': String(open.busy) }, open.busy ? 'Please wait…' : label))));
}

addEventListener('popstate', () => dialog && close());
addEventListener('keydown', event => {
  if (event.key === 'Escape' && dialog) close();
});
