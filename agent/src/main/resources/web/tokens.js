// @ts-check
// The tokens of actions, and the requests that carry them. They are kept only until the page is closed or reloaded.

import { fieldView } from './fields.js';

/** @typedef {{ action: string, group?: string, appliance?: string, plugin?: string, fields?: Record<string, string> }} Request */

export const TIMEOUT_MILLIS = 25000;
const tokens = { Operator: '', Storage: '' };
const entered = { typed: '' };

/** @param {Request} request */
const kindOf = request => (request.fields ? 'Storage' : 'Operator');

/** @param {Request} request */
export const hasToken = request => tokens[kindOf(request)] !== '';

/**
 * Asks for the token, unless it is known. The next post() sends what was typed.
 * @param {Request} request
 */
export const tokenField = request => !hasToken(request) && fieldView({
  name: 'typed', label: `${kindOf(request)} token`, required: true,
  attributes: { type: 'password', autocomplete: 'current-password', pattern: '[ -~]+' },
}, entered);

/**
 * Resolves to the response's JSON or else its text, and rejects if the agent does not answer.
 * @param {'plan' | 'run' | 'browse'} step
 * @param {Request} request
 * @param {object} [more]
 * @returns {Promise<{ status: number, json?: any, error: string }>}
 */
export async function post(step, request, more) {
  const kind = kindOf(request);
  tokens[kind] ||= entered.typed.trim();
  entered.typed = '';
  const response = await fetch(new URL(`api/v1/actions/${step}`, location.origin + location.pathname), {
    method: 'POST',
    headers: { 'Content-Type': 'application/json', 'X-Operator-Token': tokens[kind] },
    body: JSON.stringify({ ...request, ...more }),
    signal: AbortSignal.timeout(TIMEOUT_MILLIS),
  });
  const { status } = response;
  if (status === 403 || status === 429) tokens[kind] = '';
  return response.headers.get('Content-Type')?.includes('json')
    ? { status, json: await response.json(), error: '' }
    : { status, error: await response.text() };
}
