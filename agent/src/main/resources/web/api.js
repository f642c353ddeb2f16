// Reads the agent's JSON API.

import { redraw } from './dom.js';
import { storage } from './stored.js';

const RETRY_MILLIS = 3000;
const resources = new Map();
let clockOffset = 0;
let sessionId = '';

/** The ID of this browser's session, which its tabs share. Empty if it is not signed in. */
export const session = {
  get id() {
    return storage()?.getItem('sfo-session') ?? sessionId;
  },
  set id(value) {
    sessionId = value;
    storage()?.setItem('sfo-session', value);
  },
};

export class SignInNeeded extends Error {}

/** The agent's time, so that ages are right when the browser's clock is wrong. */
export const agentTime = () => Date.now() + clockOffset;

/** Resolves to the result of a command, or rejects with a message for the operator. */
export async function get(path, timeoutMillis) {
  // A relative URL would inherit any credentials in the page's address, which fetch rejects.
  const url = new URL(`api/v1/${path}`, location.origin + location.pathname);
  let response;
  let text;
  try {
    response = await fetch(url, { cache: 'no-store', headers: { 'X-Session': session.id }, signal: AbortSignal.timeout(timeoutMillis) });
    text = await response.text();
  } catch (cause) {
    const timedOut = cause.name === 'TimeoutError' || cause.name === 'AbortError';
    throw new Error(timedOut ? `No response within ${timeoutMillis / 1000} s.` : 'The connection failed.', { cause });
  }
  const offset = Date.parse(response.headers.get('Date')) - Date.now();
  // The header has a resolution of one second.
  if (Math.abs(offset - clockOffset) > 2000) clockOffset = offset;

  const json = response.headers.get('Content-Type')?.includes('json') ? JSON.parse(text) : null;
  if (response.status === 401) throw new SignInNeeded('You are not signed in.');
  if (!response.ok || json == null) throw new Error(`HTTP ${response.status}: ${json?.text ?? text.slice(0, 300)}`);
  if (!('exit' in json && 'text' in json)) return json;
  if (json.body == null) throw new Error(json.text);
  return json.body;
}

/**
 * The cached {data, error} of a path that is too expensive to poll. It is requested only while a page asks for it:
 * when it is older than maxAgeMillis, or when the version differs from that of the last request.
 */
export function resource(path, maxAgeMillis, version = '') {
  if (!resources.has(path)) resources.set(path, {});
  const entry = resources.get(path);
  const expired = performance.now() - entry.at > (entry.error ? RETRY_MILLIS : maxAgeMillis);
  if (!entry.loading && (entry.version !== version || (expired && !document.hidden))) {
    Object.assign(entry, { loading: true, version });
    get(path, 25000)
      .then(data => ({ data, error: null }), error => ({ error: error.message }))
      .then(result => {
        // A response that was on its way when the path was forgotten may be outdated.
        Object.assign(entry, entry.version === null && entry.data ? {} : result, { loading: false, at: performance.now() });
        redraw();
      });
  }
  return entry;
}

/** Makes the next call of resource() request the path again. */
export function forget(path) {
  if (resources.has(path)) resources.get(path).version = null;
}
