// Polls the agent and holds what it last reported.

import { get, SignInNeeded } from './api.js';
import { redraw } from './dom.js';
import { isOperating } from './model.js';

const TIMEOUT_MILLIS = 5000;
/** A single dropped request is not yet a lost agent. */
const GRACE_MILLIS = 3000;
const HURRY_MILLIS = 3000;

/** lost and overviewError are messages, or null. receivedAt is the browser's time of the last outlook. */
export const live = { outlook: null, overview: null, cluster: null, receivedAt: 0, lost: null, overviewError: null, signedOut: false };
const wakeUp = new EventTarget();
let overviewAt = 0;
let hurriedAt = 0;

export function startPolling() {
  poll(readOutlook, () => (isEventful() ? 400 : 1500));
  poll(readOverview, () => (isEventful() ? 1000 : 2000));
  poll(readCluster, () => 2000);
}

/** Reads everything at once and then often, because something has just changed. */
export function hurry() {
  hurriedAt = Date.now();
  wakeUp.dispatchEvent(new Event('wake'));
}

async function readOutlook() {
  try {
    live.outlook = await get('outlook', TIMEOUT_MILLIS);
    Object.assign(live, { receivedAt: Date.now(), lost: null, signedOut: false });
  } catch (error) {
    if (error instanceof SignInNeeded) Object.assign(live, { outlook: null, lost: null, signedOut: true });
    else if (Date.now() - live.receivedAt > GRACE_MILLIS) live.lost = error.message;
  }
}

async function readOverview() {
  try {
    Object.assign(live, { overview: await get('overview', 2 * TIMEOUT_MILLIS), overviewError: null });
    overviewAt = Date.now();
  } catch (error) {
    if (Date.now() - overviewAt > 2 * GRACE_MILLIS) live.overviewError = error.message;
  }
}

async function readCluster() {
  try {
    live.cluster = await get('cluster', TIMEOUT_MILLIS);
  } catch (error) {
    live.cluster?.members.forEach(member => { member.error = error.message; });
  }
}

/** An operation is running or likely to start. */
function isEventful() {
  return !live.lost && live.outlook?.status.groups.some(group => isOperating(group) || live.outlook.down.includes(group.claim.appliance));
}

async function poll(read, interval) {
  for (;;) {
    await read();
    redraw();
    await pause(document.hidden ? 5000 : Date.now() - hurriedAt < HURRY_MILLIS ? 250 : interval());
  }
}

/** Ends early when the tab is shown or hidden, and for hurry(). */
function pause(millis) {
  return new Promise(resolve => {
    const timer = setTimeout(end, millis);
    document.addEventListener('visibilitychange', end);
    wakeUp.addEventListener('wake', end);
    function end() {
      clearTimeout(timer);
      document.removeEventListener('visibilitychange', end);
      wakeUp.removeEventListener('wake', end);
      resolve();
    }
  });
}
