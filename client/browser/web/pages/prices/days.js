// Values derived from a day's row of prices.
import { fen } from '../../format.js';

/** @import { Row } from '../../line.js' */

/** Returns the close minus the previous close, in fen. @param {Row} day */
export const change = (day) => fen(day.close_yuan) - fen(day.previous_close_yuan);
/** Returns the auction turnover in fen. @param {Row} day */
export const auctioned = (day) => fen(day.auction_yuan);
/** @param {Row} day */
export const volume = (day) => BigInt(day.listed_tco2e) + BigInt(day.block_tco2e) + BigInt(day.auction_tco2e);
/** @param {Row} day */
export const turnover = (day) => fen(day.listed_yuan) + fen(day.block_yuan) + auctioned(day);

/** Returns the instrument with the highest volume, which the board shows first. @param {Row[]} lines the prices of all instruments on one day */
export const mostTraded = (lines) => lines.reduce((most, line) => (volume(line) > volume(most) ? line : most), lines[0])?.instrument;

/** @param {bigint} moved */
export const trend = (moved) => (moved > 0n ? 'up' : moved < 0n ? 'down' : 'flat');

/**
 * Returns a candle's direction from open to close, or from the previous close if the two are equal.
 * @param {Row} day
 */
export function candleTrend(day) {
  const body = day.open_yuan ? fen(day.close_yuan) - fen(day.open_yuan) : 0n;
  return trend(body || change(day));
}

/**
 * Labels each day of a sample registry as `published` or `generated`.
 * @param {Row[]} days
 * @param {Row[] | null | undefined} published
 * @returns {Row[]}
 */
export function withOrigin(days, published) {
  if (!published) return days;
  const real = new Set(published.map((of) => of.instrument + of.date));
  return days.map((day) => ({ ...day, origin: real.has(day.instrument + day.date) ? 'published' : 'generated' }));
}
