// @ts-check
// The dialog of an action: the operator token, the plan, a reason and the confirmation, and then the result.

import { forget, get } from './api.js';
import { h, redraw } from './dom.js';
import { note } from './widgets.js';

/** @typedef {{ action: string, group?: string, appliance?: string, plugin?: string }} Request */
/** @typedef {{ command: string, text: string, hash: string }} Plan */
/** @typedef {{ id: string, state: string, text: string }} Entry */
/** @typedef {{ title: string, request: Request, opener: Element | null, typed: string, reason: string, busy: boolean,
 *   error: string, plan?: Plan, entry?: Entry }} Dialog */

const TIMEOUT_MILLIS = 25000;
const POLL_MILLIS = 500;

/** Kept only in memory, until the page is closed or reloaded. */
let token = '';
/** @type {Dialog | null} */
let dialog = null;

/** How many characters fit into a line of the plan; see actions.css. */
const columns = () => (innerWidth > 700 ? 72 : Math.floor((innerWidth - 70) / 7));

export const isAsking = () => dialog !== null;

/**
 * @param {string} title
 * @param {Request} request
 */
export function ask(title, request) {
  dialog = { title, request, opener: document.activeElement, typed: '', reason: '', busy: false, error: '' };
  if (token) void send(dialog, 'plan');
  show();
}

function close() {
  const opener = dialog?.opener;
  dialog = null;
  redraw();
  queueMicrotask(() => opener instanceof HTMLElement && opener.focus());
}

/** Redraws, and puts the focus on the dialog's field, or else on its first button. */
function show() {
  redraw();
  queueMicrotask(() => {
    const first = document.querySelector('.dialog input, .dialog button');
    if (first instanceof HTMLElement) first.focus();
  });
}

/**
 * @param {Dialog} open
 * @param {'plan' | 'run'} step
 */
async function send(open, step) {
  Object.assign(open, { busy: true, error: '' });
  redraw();
  try {
    const response = await fetch(new URL(`api/v1/actions/${step}`, location.origin + location.pathname), {
      method: 'POST',
      headers: { 'Content-Type': 'application/json', 'X-Operator-Token': token },
      body: JSON.stringify({ ...open.request, hash: open.plan?.hash, reason: open.reason, width: columns() }),
      signal: AbortSignal.timeout(TIMEOUT_MILLIS),
    });
    if (!response.headers.get('Content-Type')?.includes('json')) {
      open.error = await response.text();
      if (response.status === 403 || response.status === 429) token = '';
    } else if (response.status === 202) {
      open.entry = await response.json();
      void follow(open);
    } else {
      open.plan = await response.json();
      if (!response.ok) open.error = 'The situation has changed, so nothing was started. Review the new plan.';
    }
  } catch {
    open.error = step === 'run' ? 'The agent did not answer. The action may have started; see the history.' : 'The agent did not answer.';
  }
  open.busy = false;
  show();
}

/** @param {Dialog} open */
async function follow(open) {
  while (open.entry?.state === 'RUNNING') {
    await new Promise(resolve => setTimeout(resolve, POLL_MILLIS));
    try {
      const { latest } = await get('actions', TIMEOUT_MILLIS);
      open.entry = latest?.id === open.entry.id ? latest : { ...open.entry, state: 'ENDED', text: 'See the history for the result.' };
      open.error = '';
    } catch {
      open.error = 'The agent does not answer. The page keeps asking.';
    }
    redraw();
  }
  forget('history');
  forget('plugins');
}

/**
 * @param {Dialog} open
 * @param {'typed' | 'reason'} name
 * @param {string} label
 * @param {object} attributes
 */
function field(open, name, label, attributes) {
  return h('label', { key: name }, label, h('input', {
    ...attributes, name, required: true, value: open[name],
    oninput: (/** @type {{ target: HTMLInputElement }} */ event) => { open[name] = event.target.value; },
  }));
}

/**
 * What the dialog shows now, and the label and effect of its main button.
 * @param {Dialog} open
 * @returns {{ content: unknown, label?: string, submit?: () => void }}
 */
function stage(open) {
  const { plan, entry } = open;
  if (entry) {
    const [tone, text] = { RUNNING: ['busy', 'Running. You can close this; the action continues.'], DONE: ['ok', 'Done'], ENDED: ['neutral', 'Ended'] }[entry.state] ?? ['critical', 'Failed'];
    return { content: [h('p.notice.result', { class: tone, role: 'status' }, text), entry.text && h('pre', { tabindex: 0 }, entry.text)] };
  }
  if (!token) {
    return {
      content: field(open, 'typed', 'Operator token', { type: 'password', autocomplete: 'current-password', pattern: '[ -~]+' }),
      label: 'Show the plan',
      submit: () => {
        [token, open.typed] = [open.typed.trim(), ''];
        void send(open, 'plan');
      },
    };
  }
  if (!plan) return open.busy ? { content: note('Preparing the plan…') } : { content: null, label: 'Try again', submit: () => void send(open, 'plan') };
  const text = [h('code', {}, plan.command), h('pre', { tabindex: 0 }, plan.text)];
  if (!plan.hash) {
    return { content: [h('p.notice.critical', {}, `This would be refused.${open.request.plugin ? '' : ' Overrides and accepting loss need a terminal.'}`), text] };
  }
  return {
    content: [text, field(open, 'reason', 'Reason, for the history', { type: 'text', maxlength: 500, autocomplete: 'off' })],
    label: 'Confirm',
    submit: () => void send(open, 'run'),
  };
}

export function dialogView() {
  const open = dialog;
  if (!open) return null;
  const { content, label, submit } = stage(open);
  const onsubmit = (/** @type {Event} */ event) => {
    event.preventDefault();
    if (!open.busy) submit?.();
  };
  return h('div.backdrop', {}, h('form.dialog', { role: 'dialog', 'aria-modal': 'true', 'aria-label': open.title, onsubmit },
    h('h2', {}, open.title),
    open.error && h('p.notice.critical', { role: 'alert' }, open.error),
    h('div.content', {}, content),
    h('footer', {},
      h('button', { type: 'button', onclick: close }, label ? 'Cancel' : 'Close'),
      label && h('button.primary', { type: 'submit', 'aria-disabled': String(open.busy) }, open.busy ? 'Please wait…' : label))));
}

addEventListener('keydown', event => {
  if (event.key === 'Escape' && dialog) close();
});
