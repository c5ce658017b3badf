// Tables. A long table renders only the rows near the visible area.
import { html, useEffect, useRef, useState } from './vendor/ui.js';
import { grouped, narrow } from './format.js';
import { Empty } from './parts.js';
import { t } from './words.js';

/** @import { Row } from './line.js' */
/**
 * @typedef {object} Column
 * @property {string} title
 * @property {(row: Row) => unknown} cell
 * @property {boolean} [isFigure] whether the column is right-aligned
 * @property {number} [width] the width in rem. A long table renders only some rows, so it cannot size itself
 */

/** The row height, which must match style.css. */
const ROW_REM = 2.25;
const LONG = 16;
/** The number of rendered rows: the visible ones and some above and below. Scrolling reuses their elements. */
const DRAWN = 2 * LONG;
const ABOVE = 6;

/** @param {string} title @param {string} key @param {number} [width] @returns {Column} */
export const figure = (title, key, width) => ({ title, cell: (row) => grouped(row[key]), isFigure: true, width });
/** @param {string} title @param {string | Column['cell']} of a key of the row, or a function that renders the cell @param {number} [width] @returns {Column} */
export const text = (title, of, width) => ({ title, cell: typeof of === 'string' ? (row) => row[of] : of, width });

/**
 * @param {{ title: string, columns: Column[], rows: Row[], empty?: string, sum?: Row,
 *   isChosen?: (row: Row) => boolean, isWhole?: boolean, filter?: string }} props
 *   With `isWhole` the table never scrolls. When `filter` changes, it scrolls back to the top.
 */
export function Table({ title, columns, rows, empty, sum, isChosen, isWhole, filter }) {
  const [top, setTop] = useState(0);
  const frame = useRef(/** @type {HTMLElement | null} */ (null));
  useEffect(() => {
    frame.current?.scrollTo({ top: 0 });
    setTop(0);
  }, [filter]);
  if (rows.length === 0) return html`<${Empty}>${empty ?? t('None')}<//>`;
  const isLong = rows.length > LONG && !isWhole;
  const first = isLong ? Math.max(0, Math.min(top - ABOVE, rows.length - DRAWN)) : 0;
  const drawn = isLong ? rows.slice(first, first + DRAWN) : rows;
  /** @param {{ currentTarget: HTMLElement }} event */
  const scrolled = ({ currentTarget }) => {
    const rem = parseFloat(getComputedStyle(document.documentElement).fontSize);
    setTop(Math.floor(currentTarget.scrollTop / (rem * ROW_REM) / 4) * 4);
  };
  /** @param {number} count */
  const room = (count) => count > 0 && html`<tr aria-hidden="true" style=${{ height: `${count * ROW_REM}rem` }}></tr>`;
  /** @param {Row} row */
  const cells = (row) => columns.map((of) => html`<td class=${of.isFigure ? 'figure' : undefined}>${of.cell(row)}</td>`);
  const width = (/** @type {Column} */ of) => of.width ?? 7;
  const least = columns.reduce((all, of) => all + width(of), 0);
  return html`<div ref=${frame} class="table ${isLong ? 'long' : ''}" role="group" aria-label=${title} tabindex="0" onScroll=${scrolled}>
    <table aria-rowcount=${rows.length + (sum ? 2 : 1)} style=${isLong ? { minWidth: `${least}rem` } : undefined}>
      <thead><tr aria-rowindex="1">${columns.map((of) => html`
        <th scope="col" class=${of.isFigure ? 'figure' : undefined} style=${isLong ? { width: `${width(of)}rem` } : undefined}>${of.title}</th>`)}
      </tr></thead>
      <tbody>
        ${room(first)}
        ${drawn.map((row, place) => html`
          <tr key=${(first + place) % DRAWN} aria-rowindex=${first + place + 2} class=${isChosen?.(row) ? 'chosen' : undefined}>${cells(row)}</tr>`)}
        ${room(rows.length - first - drawn.length)}
      </tbody>
      ${sum && html`<tfoot><tr aria-rowindex=${rows.length + 2}>${cells(sum)}</tr></tfoot>`}
    </table>
  </div>`;
}

/**
 * Returns the rows in which every typed word matches one of the fields in `keys`. A number must equal the
 * field, or an item of it if the field is a list. Any other word matches as a substring.
 * @param {Row[]} rows
 * @param {string} typed
 * @param {string[]} keys
 * @param {(row: Row) => unknown[]} [names] returns further texts of a row, which only a word can match
 */
export function matching(rows, typed, keys, names) {
  const words = narrow(typed).toLowerCase().split(/\s+/).filter(Boolean);
  /** @param {Row[]} found @param {string} word */
  const narrowed = (found, word) => {
    const digits = word.replaceAll(',', '');
    const isNumber = /^[\d.]+$/.test(digits);
    /** @type {(value: unknown) => boolean} */
    const fits = isNumber
      ? (value) => (Array.isArray(value) ? value.includes(digits) : String(value) === digits)
      : (value) => typeof value === 'string' && value.toLowerCase().includes(word);
    return found.filter((row) => keys.some((key) => fits(row[key])) || (!isNumber && names?.(row).some(fits)));
  };
  return words.reduce(narrowed, rows);
}

/** Shows how many rows of a list pass the filter. @param {{ shown: number, list: Row }} props */
export function Count({ shown, list }) {
  const values = { shown: grouped(shown), all: grouped(list.rows.length) };
  return html`<p class="note count" role="status">${t('{shown} of {all}', values)}</p>`;
}
