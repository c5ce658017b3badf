// What follows from a day's line of prices.
import { fen } from '../../format.js';

/** @import { Row } from '../../line.js' */

/** Of the close against the one before, in fen. @param {Row} day */
export const change = (day) => fen(day.close_yuan) - fen(day.previous_close_yuan);
/** In fen; of a node of an earlier release the amount is empty, which is 0. @param {Row} day */
export const auctioned = (day) => fen(day.auction_yuan);
/** @param {Row} day */
export const volume = (day) => BigInt(day.listed_tco2e) + BigInt(day.block_tco2e) + BigInt(day.auction_tco2e);
/** @param {Row} day */
export const turnover = (day) => fen(day.listed_yuan) + fen(day.block_yuan) + auctioned(day);

/** The instrument that a board opens with. @param {Row[]} lines of one day */
export const mostTraded = (lines) => lines.reduce((most, line) => (volume(line) > volume(most) ? line : most), lines[0])?.instrument;

/** @param {bigint} moved */
export const trend = (moved) => (moved > 0n ? 'up' : moved < 0n ? 'down' : 'flat');

/** A candle goes by open and close; one without a body by the close before. @param {Row} day */
export function candleTrend(day) {
  const body = day.open_yuan ? fen(day.close_yuan) - fen(day.open_yuan) : 0n;
  return trend(body || change(day));
}

/**
 * In a registry of sample days each is `published` or `generated`.
 * @param {Row[]} days
 * @param {Row[] | null | undefined} published
 * @returns {Row[]}
 */
export function withOrigin(days, published) {
  if (!published) return days;
  const real = new Set(published.map((of) => of.instrument + of.date));
  return days.map((day) => ({ ...day, origin: real.has(day.instrument + day.date) ? 'published' : 'generated' }));
}
