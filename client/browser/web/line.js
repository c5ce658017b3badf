// Polls the console's server to learn whether the registry is reachable and has a quorum. The result decides whether a
// page shows its figures as current.
import { useEffect, useState } from './vendor/ui.js';
import { dateOf } from './format.js';
import { language } from './words.js';

/**
 * An object as `registryctl --output json` prints it; docs/guides/registryctl.md has the rules.
 * @typedef {Record<string, any>} Row
 */
/** @typedef {Record<string, string | number | undefined>} Asked */
/**
 * @typedef {object} Now the console's current status
 * @property {string} role
 * @property {string} name
 * @property {string | null} account the firm's account, also when the caller is its representative
 * @property {string[]} pages
 * @property {number} expires_at_ms
 * @property {boolean} is_current whether a quorum confirmed the ledger within about the last second
 * @property {number} changes a counter that changes whenever the ledger changes
 * @property {Row | null} stamp
 * @property {Row | null} error the error if no node responds
 * @property {number} unknown_outcomes the number of this person's requests whose outcome is unknown
 * @property {Row[] | null} nodes
 * @property {string | null} one_city
 */
/**
 * @typedef {object} Line
 * @property {Now | null} now the last status received
 * @property {'heard' | 'asking' | 'stopped' | 'refused'} state `asking` means that there was no recent poll
 * @property {number | null} currentSince the time since which a quorum has confirmed every poll
 */

const EVERY_MS = 300;
/** The console counts as stopped if a poll takes longer than this. It responds within 1.1 s even if no node does. */
const SILENT_MS = 1_300;
const GIVE_UP_MS = 5_000;
/** The storage item in which early.js saves the key. */
const KEY_ITEM = location.pathname === '/' ? 'key' : `key:${location.pathname}`;

/** The error for a request that the console refused because this browser's access key is missing or wrong. */
class Refused extends Error {}

/** @type {Line} */
let line = { now: null, state: 'asking', currentSince: null };
/** @type {Set<() => void>} */
const listeners = new Set();

/**
 * @param {string} view
 * @param {Asked} asked
 * @param {AbortSignal} [signal]
 * @param {object} [body] makes the request a POST
 */
export async function ask(view, asked, signal, body) {
  const query = new URLSearchParams({ lang: language() });
  for (const [name, value] of Object.entries(asked)) {
    if (value !== undefined && value !== '') query.set(name, String(value));
  }
  const headers = { authorization: `Bearer ${localStorage.getItem(KEY_ITEM) ?? ''}` };
  // Under the page's own referrer policy, some browsers would send `Origin: null`, which the console refuses.
  /** @type {RequestInit} */
  const write = body ? { method: 'POST', body: JSON.stringify(body), referrerPolicy: 'same-origin' } : {};
  const reply = await fetch(`api/${view}?${query}`, { headers, signal, ...write });
  if (reply.status === 401) throw new Refused();
  if (!reply.ok) throw new Error(`${view}: ${reply.status}`);
  return reply;
}

/**
 * Imports a module, retrying until the console is reachable. A browser caches a failed import, so
 * each retry uses a different URL.
 * @param {string} path relative to this module
 * @returns {Promise<any>}
 */
export async function load(path) {
  for (let attempt = ''; ; attempt = `?${Date.now()}`) {
    const loaded = await import(path + attempt).catch(() => undefined);
    if (loaded) return loaded;
    await new Promise((resolve) => {
      const stop = listen(() => line.state === 'heard' && resolve(stop()));
    });
  }
}

/** @param {Line['state']} state @param {Now | null} [now] */
function tell(state, now = line.now) {
  const isCurrent = state === 'heard' && now?.is_current;
  line = { now, state, currentSince: isCurrent ? (line.currentSince ?? Date.now()) : null };
  listeners.forEach((listener) => listener());
}

/** Returns a signal that aborts after a delay. Chromium 102 has no `AbortSignal.timeout`. @param {number} delayMs */
export function timeoutSignal(delayMs) {
  const controller = new AbortController();
  setTimeout(() => controller.abort(), delayMs);
  return controller.signal;
}

let lookedAt = 0;
/** @type {number | null} */
let askedAt = null;

async function look() {
  const time = Date.now();
  // If the tab was hidden or the machine slept, the status from the previous poll is out of date.
  const wasAway = document.hidden || Math.abs(time - lookedAt) > SILENT_MS + EVERY_MS;
  lookedAt = time;
  if (wasAway && line.state === 'heard') tell('asking');
  if (document.hidden) return;
  if (askedAt !== null) {
    tell(time - askedAt > SILENT_MS && !wasAway ? 'stopped' : line.state);
    return;
  }
  askedAt = time;
  try {
    const reply = await ask('now', {}, timeoutSignal(GIVE_UP_MS));
    const now = await reply.json();
    // Do not treat the response as current if it arrived late, or if the tab is hidden and has stopped polling.
    const isLate = Math.abs(Date.now() - time) > SILENT_MS;
    tell(document.hidden ? 'asking' : isLate ? 'stopped' : 'heard', now);
  } catch (error) {
    tell(error instanceof Refused ? 'refused' : 'stopped');
  }
  askedAt = null;
}

export function start() {
  setInterval(look, EVERY_MS);
  document.addEventListener('visibilitychange', look);
  look();
}

export const present = () => line;

/**
 * Calls `listener` several times a second, even without a response. Returns a function that unsubscribes.
 * @param {() => void} listener
 */
export function listen(listener) {
  listeners.add(listener);
  return () => void listeners.delete(listener);
}

/**
 * Selects a value from the connection state, and renders the component again when that value changes.
 * @template T
 * @param {(line: Line) => T} take
 */
export function useLine(take) {
  const [, setTaken] = useState(() => take(line));
  useEffect(() => listen(() => setTaken(take(line))), [take]);
  return take(line);
}

/** Whether the figures may be out of date. A banner is shown in that case. @param {Line} of */
export const isBroken = (of) => of.state !== 'asking' && of.currentSince === null;

/**
 * Returns today's date in Beijing. A screen's own clock may be wrong, so the latest of three clocks is used:
 * the browser's, the console's and the ledger's.
 * @param {Line} of
 */
export const today = ({ now }) => dateOf(Math.max(Date.now(), now?.stamp?.as_of_ms ?? 0, now?.stamp?.ledger_time_ms ?? 0));
