// @ts-check
// Signing in and out, and the requests of actions. The browser keeps the ID of a session, and never a token.

import { forget, resource, session } from './api.js';
import { h, redraw } from './dom.js';
import { fieldView } from './fields.js';
import { hurry } from './live.js';
import { card, note } from './widgets.js';

/** @typedef {{ action: string, group?: string, appliance?: string, plugin?: string, fields?: Record<string, string> }} Request */
/** @typedef {{ status: number, json?: any, error: string }} Result */

export const TIMEOUT_MILLIS = 25000;
const entered = { typed: '' };
let signInError = '';

/** @param {Request} request */
const kindOf = request => (request.fields ? 'storage' : 'operator');

/** @param {Request} request */
export const hasToken = request => Boolean(resource('actions', 10000).data?.powers[kindOf(request)]);

/** @param {string} label */
const secretField = label => fieldView({
  name: 'typed', label, required: true, attributes: { type: 'password', autocomplete: 'current-password', pattern: '[ -~]+' },
}, entered);

/**
 * Asks for the token, unless the session has it. The next post() signs in with what was typed.
 * @param {Request} request
 */
export const tokenField = request => !hasToken(request) && secretField(request.fields ? 'Storage token' : 'Operator token');

/**
 * Resolves to the response's JSON or else its text, and rejects if the agent does not answer.
 * @param {string} path
 * @param {{ method: string, body?: string, headers?: Record<string, string> }} options
 * @returns {Promise<Result>}
 */
async function send(path, options) {
  const response = await fetch(new URL(`api/v1/${path}`, location.origin + location.pathname), {
    ...options, headers: { ...options.headers, 'X-Session': session.id }, signal: AbortSignal.timeout(TIMEOUT_MILLIS),
  });
  const { status } = response;
  return response.headers.get('Content-Type')?.includes('json')
    ? { status, json: await response.json(), error: '' }
    : { status, error: await response.text() };
}

/** @param {{ operator?: boolean, storage?: boolean }} powers */
function setPowers(powers) {
  const { data } = resource('actions', 10000);
  if (data) data.powers = powers;
  forget('actions');
}

async function signIn() {
  const token = entered.typed.trim();
  entered.typed = '';
  const result = await send('session', { method: 'POST', headers: { 'X-Operator-Token': token } });
  if (result.json) {
    session.id = result.json.session;
    setPowers(result.json.powers);
    hurry();
  }
  return result;
}

/**
 * @param {'plan' | 'run' | 'browse'} step
 * @param {Request} request
 * @param {object} [more]
 */
export async function post(step, request, more) {
  const signedIn = entered.typed ? await signIn() : null;
  if (signedIn?.error) return signedIn;
  const result = await send(`actions/${step}`, { method: 'POST', headers: { 'Content-Type': 'application/json' }, body: JSON.stringify({ ...request, ...more }) });
  if (result.status === 403) setPowers({ ...resource('actions', 10000).data?.powers, [kindOf(request)]: false });
  return result;
}

export function signInPage() {
  const onsubmit = async (/** @type {Event} */ event) => {
    event.preventDefault();
    signInError = (await signIn().catch(() => ({ error: 'The agent did not answer.' }))).error;
    redraw();
  };
  return card('Sign in', null, h('form.sign-in', { onsubmit },
    signInError && h('p.notice.critical', { role: 'alert' }, signInError),
    secretField('Token'),
    note('The read token shows everything. The operator token and the storage token also allow their actions.'),
    h('button.primary', { type: 'submit' }, 'Sign in')));
}

export function signOutButton() {
  const onclick = async () => {
    // The ID is dropped even if the agent cannot be told, because nobody else has it.
    await send('session', { method: 'DELETE' }).catch(console.warn);
    session.id = '';
    location.reload();
  };
  return session.id && h('button.theme.sign-out', { type: 'button', onclick }, 'Sign out');
}
