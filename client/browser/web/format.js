// Formats figures for display. Amounts arrive as decimal strings and are computed in whole fen, never as floats. Times
// are shown in Beijing time, regardless of the browser's time zone.
import { isChinese, named, t } from './words.js';

/** @typedef {string | number | bigint | null | undefined} Figure */

const BEIJING_MS = 8 * 3_600_000;

/** @param {string} yuan with two decimals, or empty */
export const fen = (yuan) => BigInt(yuan.replace('.', ''));

/**
 * Adds thousands separators and a typographic minus sign. An unknown value gives an empty string.
 * @param {Figure} figure
 */
export function grouped(figure) {
  const [whole, fraction] = String(figure ?? '').split('.');
  const groups = whole.replace(/\B(?=(\d{3})+$)/g, ',').replace('-', '−');
  return fraction === undefined ? groups : `${groups}.${fraction}`;
}

/** Formats a count of hundredths, such as fen, with two decimals. @param {bigint} count */
export function hundredths(count) {
  const digits = String(count < 0n ? -count : count).padStart(3, '0');
  return grouped(`${count < 0n ? '-' : ''}${digits.slice(0, -2)}.${digits.slice(-2)}`);
}

/** @param {bigint} count the value in hundredths */
export const signed = (count) => `${count > 0n ? '+' : ''}${hundredths(count)}`;

/**
 * Divides `part` by `whole`, rounding half away from zero.
 * @param {bigint} part
 * @param {bigint} whole greater than 0
 */
export const share = (part, whole) => (2n * part + (part < 0n ? -whole : whole)) / (2n * whole);

/** Returns the ratio in hundredths of a per cent. @param {bigint} part @param {bigint} whole */
export const perCent = (part, whole) => (whole > 0n ? share(part * 10_000n, whole) : 0n);

/**
 * Abbreviates a large figure and returns it with its unit, such as 8.17 亿元 or 817.22 million CNY.
 * @param {bigint} count the value in hundredths
 * @param {string} unit
 * @param {string} exact the text for a figure that is too small to abbreviate
 * @returns {[string, string]}
 */
function headline(count, unit, exact) {
  /** @type {[bigint, string][]} */
  const steps = isChinese()
    ? [[100_000_000n, '亿'], [10_000n, '万']]
    : [[1_000_000_000n, 'billion '], [1_000_000n, 'million ']];
  const step = steps.find(([size]) => (count < 0n ? -count : count) >= size * 100n);
  return step ? [hundredths(share(count, step[0])), step[1] + unit] : [exact, unit];
}

/** @param {bigint} amount in fen */
export const yuanHeadline = (amount) => headline(amount, t('CNY'), hundredths(amount));
/** @param {bigint} tonnes */
export const tonnesHeadline = (tonnes) => headline(tonnes * 100n, t('t'), grouped(tonnes));

/** Describes the allowances or cash that a posting moved. @param {import('./line.js').Row} posting */
export function posted(posting) {
  return 'quantity_tco2e' in posting
    ? `${posting.instrument} ${named(posting.position, 'POSITION_PART_')} ${grouped(posting.quantity_tco2e)} ${t('t')}`
    : `${t('Bank')} ${posting.bank_id} ${named(posting.part, 'CASH_PART_')} ${grouped(posting.amount_yuan)} ${t('CNY')}`;
}

/** @param {number} ms since 1970 */
const beijing = (ms) => new Date(ms + BEIJING_MS).toISOString();
/** @param {number} ms */
export const dateOf = (ms) => beijing(ms).slice(0, 10);
/** @param {number} ms */
export const clock = (ms) => beijing(ms).slice(11, 19);
/** Formats a time in Beijing time. An unset time gives an empty string. @param {number | null | undefined} ms */
export const moment = (ms) => (ms ? `${dateOf(ms)} ${clock(ms)}` : '');

/** Converts the full-width characters of a Chinese keyboard to ASCII. @param {string} typed */
export const narrow = (typed) => typed.normalize('NFKC').trim();
