// The line to the console, and through it to the registry: what every figure rests on.
import { useEffect, useState } from './vendor/ui.js';
import { dateOf } from './format.js';
import { language } from './words.js';

/**
 * An object as `registryctl --output json` prints it; docs/guides/registryctl.md has the rules.
 * @typedef {Record<string, any>} Row
 */
/** @typedef {Record<string, string | number | undefined>} Asked */
/**
 * @typedef {object} Now what the console knows of the present
 * @property {string} role
 * @property {string} name
 * @property {string | null} account of a firm, also when the name is a representative's
 * @property {string[]} pages
 * @property {number} expires_at_ms
 * @property {boolean} is_current a quorum confirmed the ledger a moment ago
 * @property {number} changes another number after every change
 * @property {Row | null} stamp
 * @property {Row | null} error why not even one node answers
 * @property {Row[] | null} nodes
 * @property {string | null} one_city
 */
/**
 * @typedef {object} Line
 * @property {Now | null} now the last that was heard
 * @property {'heard' | 'asking' | 'stopped' | 'refused'} state asking: nobody has looked for a while
 * @property {number | null} currentSince since when a quorum has confirmed without a gap
 */

const EVERY_MS = 300;
/** The console answers within 1.1 s, whatever the nodes do. */
const SILENT_MS = 1_300;
const GIVE_UP_MS = 5_000;
/** The storage item in which early.js saves the key. */
const KEY_ITEM = location.pathname === '/' ? 'key' : `key:${location.pathname}`;

/** The console does not know this browser's key. */
class Refused extends Error {}

/** @type {Line} */
let line = { now: null, state: 'asking', currentSince: null };
/** @type {Set<() => void>} */
const listeners = new Set();

/**
 * @param {string} view
 * @param {Asked} asked
 * @param {AbortSignal} [signal]
 */
export async function ask(view, asked, signal) {
  const query = new URLSearchParams({ lang: language() });
  for (const [name, value] of Object.entries(asked)) {
    if (value !== undefined && value !== '') query.set(name, String(value));
  }
  const headers = { authorization: `Bearer ${localStorage.getItem(KEY_ITEM) ?? ''}` };
  const reply = await fetch(`api/${view}?${query}`, { headers, signal });
  if (reply.status === 401) throw new Refused();
  if (!reply.ok) throw new Error(`${view}: ${reply.status}`);
  return reply;
}

/**
 * A module, however long the console is away. A browser remembers that one failed, and asks only
 * for another address again.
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

let lookedAt = 0;
/** @type {number | null} */
let askedAt = null;

async function look() {
  const time = Date.now();
  // What was heard before a tab was hidden or a machine slept says nothing of the present.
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
    const reply = await ask('now', {}, AbortSignal.timeout(GIVE_UP_MS));
    const now = await reply.json();
    // An answer that was long on its way is as old; a hidden tab would keep it for any time.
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

/** Calls several times a second, heard or not; answers what ends that. @param {() => void} listener */
export function listen(listener) {
  listeners.add(listener);
  return () => void listeners.delete(listener);
}

/**
 * A component is drawn anew when what it takes of the line is another value.
 * @template T
 * @param {(line: Line) => T} take
 */
export function useLine(take) {
  const [, setTaken] = useState(() => take(line));
  useEffect(() => listen(() => setTaken(take(line))), [take]);
  return take(line);
}

/** Whether figures cannot be relied on, and a band says so. @param {Line} of */
export const isBroken = (of) => of.state !== 'asking' && of.currentSince === null;

/** Today in Beijing, by the latest of three clocks: a screen's own may be wrong. @param {Line} of */
export const today = ({ now }) => dateOf(Math.max(Date.now(), now?.stamp?.as_of_ms ?? 0, now?.stamp?.ledger_time_ms ?? 0));
