// Hooks that fetch a view (one route of the console's API), and fetch it again whenever the ledger changes.
import { useEffect, useRef, useState } from './vendor/ui.js';
import { ask, listen, present, useLine } from './line.js';
import { t } from './words.js';

/** @import { Asked, Row } from './line.js' */
/**
 * @typedef {object} Got
 * @property {Row} [data] the response with its stamp, retained while the registry is unavailable
 * @property {Row} [fault] the error of the last attempt
 * @property {number} [askedAt] the start time of the last attempt
 */
/**
 * @typedef {object} When
 * @property {string | number} [version] read again when this value changes, instead of on every ledger change
 * @property {number} [everyMs] the refresh interval, for data that changes without an event
 * @property {boolean} [isLong] whether one response can cost the nodes many reads
 */
/** @typedef {(signal: AbortSignal, show: (part: Row) => void) => Promise<Row>} Reader */

/** The maximum number of rows that a page loads for one list. */
export const MOST_ROWS = 100_000;
/** If reading a long list takes longer than this, the next read is delayed, so that it does not keep a node busy. */
const LONG_MS = 300;
const LONGEST_REST_MS = 5_000;
const RETRY_MS = 1_000;
const GIVE_UP_MS = 120_000;
const UNAVAILABLE = 4;

/**
 * Converts a failed request to the console into the error that an unavailable registry would give.
 * @param {Error} error
 * @returns {Row}
 */
const unread = (error) => ({ error: { message: t('The data could not be loaded.'), hint: '', reason: error.name, exit_code: UNAVAILABLE } });

/**
 * @param {string | null} key identifies the data, or null to skip the read
 * @param {Reader} read
 * @param {When} [when]
 * @returns {Got}
 */
export function useRead(key, read, { version, everyMs = 10_000, isLong } = {}) {
  const [got, setGot] = useState(/** @type {Got & { key?: string }} */ ({}));
  const latest = useRef({ read, version, look: () => {} });
  Object.assign(latest.current, { read, version });
  useEffect(() => {
    if (key === null) return undefined;
    let isEnded = false;
    /** @type {AbortController | undefined} */
    let reading;
    /** @type {Got} */
    let last = {};
    /** @type {string | number | undefined} */
    let seen;
    let restUntil = 0;
    /** @param {Got} next */
    const show = (next) => isEnded || setGot({ key, ...next });
    const look = async () => {
      const { now, state, currentSince } = present();
      const news = latest.current.version ?? now?.changes;
      const askedAt = Date.now();
      const before = last.askedAt ?? 0;
      const isDoubtful = last.fault?.exit_code === UNAVAILABLE || (last.data?.stamp?.stale && currentSince !== null);
      const isOld = Math.abs(askedAt - before) >= (isDoubtful ? Math.min(RETRY_MS, everyMs) : everyMs) || before < (currentSince ?? 0);
      if (state !== 'heard' || performance.now() < restUntil || (news === seen && !isOld)) return;
      const began = performance.now();
      restUntil = Infinity;
      reading = new AbortController();
      const late = setTimeout(() => reading?.abort(), GIVE_UP_MS);
      const part = (/** @type {Row} */ data) => last.data || show({ data, askedAt });
      const answer = await latest.current.read(reading.signal, part).catch(unread);
      clearTimeout(late);
      const kept = answer.error?.exit_code === UNAVAILABLE ? last.data : undefined;
      last = answer.error ? { data: kept, fault: answer.error, askedAt } : { data: answer, askedAt };
      seen = news;
      show(last);
      const took = performance.now() - began;
      restUntil = took > LONG_MS && (isLong || answer.pages > 1) ? began + took + Math.min(3 * took, LONGEST_REST_MS) : 0;
    };
    latest.current.look = look;
    const stop = listen(look);
    return () => {
      isEnded = true;
      reading?.abort();
      stop();
    };
  }, [key]);
  useEffect(() => void (key !== null && latest.current.look()), [key, version]);
  return got.key === key ? got : {};
}

/**
 * @param {string} view
 * @param {Asked | null} asked the query, or null to skip the request
 * @param {When} [when]
 */
export function useView(view, asked, when) {
  /** @type {Reader} */
  const read = async (signal) => (await ask(view, asked ?? {}, signal)).json();
  return useRead(asked && view + JSON.stringify(asked), read, when);
}

/**
 * Reads all pages of a list into `rows`. The result is only as fresh as its oldest page, so it carries that
 * page's stamp. `is_cut` is set if more rows exist.
 * @param {string} view
 * @param {string} list the list's key in the response
 * @param {Asked | null} asked
 * @param {When} [when]
 */
export function useList(view, list, asked, when) {
  /** @type {Reader} */
  const read = async (signal, show) => {
    /** @type {Row} */
    let all = { rows: [], pages: 0 };
    /** @type {Asked | null} */
    let from = {};
    while (from && all.rows.length < MOST_ROWS) {
      const page = await (await ask(view, { ...asked, ...from }, signal)).json();
      if (page.error) return page;
      from = following(page);
      const stamp = all.stamp && !page.stamp.stale ? all.stamp : page.stamp;
      all = { rows: all.rows.concat(page[list]), pages: all.pages + 1, stamp, is_cut: !!from, scope_note: page.scope_note };
      if (from) show(all);
    }
    return all;
  };
  return useRead(asked && view + JSON.stringify(asked), read, when);
}

/** Whether a quorum confirmed the response and the connection has not been interrupted since. @param {Got} got */
export function useConfirmed({ data, fault, askedAt = 0 }) {
  return askedAt >= (useLine((line) => line.currentSince) ?? Infinity) && !fault && !data?.stamp.stale;
}

/** @param {Row} page @returns {Asked | null} */
function following(page) {
  if (page.next_after) return { after: page.next_after };
  const [flag, from] = page.next?.split(' ') ?? [];
  return flag ? { [flag.slice(2)]: from } : null;
}
