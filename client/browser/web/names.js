// Shows the name of a firm or a bank beside its number. Only the rendered numbers are looked up.
import { html, useMemo } from './vendor/ui.js';
import settings from './settings.js';
import { dateOf } from './format.js';
import { ask, listen, present, useLine } from './line.js';
import { link } from './route.js';
import { matching } from './table.js';

/** @import { Row } from './line.js' */

const REFRESH_INTERVAL_MS = 120_000;
/** The most names that the console looks up in one request. */
const BATCH_SIZE = 100;
/** A filter looks up no further names once this many are known. */
const FILTERED_NAMES_LIMIT = 10_000;

/** @type {Map<string, { name?: string, askedAt: number }>} */
const known = new Map();
/** @type {Set<string>} */
const wanted = new Set();
let isAsking = false;
let batchCount = 0;

listen(async () => {
  if (isAsking || wanted.size === 0 || present().state !== 'heard') return;
  isAsking = true;
  // The newest numbers come first, because the person may have scrolled past the others.
  const parties = [...wanted].slice(-BATCH_SIZE);
  wanted.clear();
  const { names = [] } = await ask('names', { parties: parties.join() }).then((reply) => reply.json()).catch(() => ({}));
  for (const party of parties) known.set(party, { ...known.get(party), askedAt: Date.now() });
  for (const { party, name } of names) known.set(party, { name, askedAt: Date.now() });
  parties.forEach((party) => wanted.delete(party));
  batchCount += 1;
  isAsking = false;
});

/** @param {string} party */
function nameOf(party) {
  const found = known.get(party);
  if (!settings.isWall && Date.now() - (found?.askedAt ?? 0) > REFRESH_INTERVAL_MS) wanted.add(party);
  return found?.name;
}

/**
 * A province reads a firm's name from the compliance notice of a year, which is last year by default.
 * @param {string} party
 */
function inYear(party, year = Number(dateOf(Date.now()).slice(0, 4)) - 1) {
  return present().now?.role === 'province' && party.startsWith('account') ? `${party}:${year}` : party;
}

/** Returns the accounts and banks that a row names, such as `account:17` and `bank:102`. @param {Row} row */
export const partiesOf = (row) => Object.entries(row).flatMap(([key, id]) => {
  const kind = typeof id === 'number' && id > 0 && /(?:^|_)(account|bank)(?:_id)?$/.exec(key)?.[1];
  return kind ? [`${kind}:${id}`] : [];
});

/**
 * Filters rows as `matching` does, and also by the names of their parties. The result grows while the names arrive.
 * @param {Row[]} rows @param {string} typed @param {string[]} keys
 */
export function useMatching(rows, typed, keys) {
  const version = useLine(() => /[^\d\s.,]/.test(typed) && batchCount);
  /** @param {string} party */
  const name = (party) => known.get(party)?.name ?? (known.size < FILTERED_NAMES_LIMIT && nameOf(party));
  /** @param {Row} row */
  const names = (row) => (row.parties ?? partiesOf(row)).map((/** @type {string} */ party) => name(inYear(party, row.year)));
  return useMemo(() => matching(rows, typed, keys, names), [rows, typed, version]);
}

/** Shows the name of a party, if the user may read it. @param {{ party: string, year?: number }} props */
export function Name({ party, year }) {
  const name = useLine(() => nameOf(inYear(party, year)));
  return name && html`<small class="party" title=${name}> ${name}</small>`;
}

/** @param {number | string} id */
export const bankNamed = (id) => (Number(id) > 0 ? html`${id}<${Name} party=${`bank:${id}`} />` : id);

/** Returns an account's number, as a link if the user can open other accounts. @param {number} id */
export function accountLink(id) {
  // The other party of a firm's listed trade has no number.
  if (!id) return '';
  const { now } = present();
  const mayLook = now?.pages.includes('account') && now.role !== 'firm';
  return mayLook ? html`<a href=${link('account', { account: id })}>${id}</a>` : id;
}

/** @param {number} id @param {number} [year] */
export const accountNamed = (id, year) => html`${accountLink(id)}${id > 0 && html`<${Name} party=${`account:${id}`} year=${year} />`}`;

/** Shows the number and the name of each party. @param {string[]} parties such as `account:17` and `bank:102` */
export const partiesNamed = (parties) => parties.map((party, index) => html`${index > 0 && ' · '}${party.split(':')[1]}<${Name} party=${party} />`);
