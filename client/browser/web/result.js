// Shows a command's result, which the console has already formatted in the user's language.
import { html } from './vendor/ui.js';
import { Name } from './names.js';
import { Table } from './table.js';
import { t } from './words.js';

/** @import { Row } from './line.js' */

/** Shows titled values, one per line. @param {{ facts: [string, string, string?][] }} props with the party, if the value is its number */
export const Particulars = ({ facts }) => facts.length > 0 && html`<dl class="particulars">
  ${facts.map(([title, value, party]) => html`<div><dt>${title}</dt><dd>${value}${party && html`<${Name} party=${party} />`}</dd></div>`)}
</dl>`;

/** @param {string} value @param {string | null} kind `account` or `bank`, if the value is the number of such a party */
const cell = (value, kind) => html`${value}${kind && Number(value) > 0 && html`<${Name} party=${`${kind}:${value}`} />`}`;

/** @param {{ table: Row }} props */
function List({ table: { title, columns, rows, left_out: count } }) {
  // A list of sentences, such as the effects of a proposal, must wrap.
  const body = columns.length === 1
    ? html`<ul class="story">${rows.map((/** @type {string[]} */ [text]) => html`<li>${text}</li>`)}</ul>`
    : html`<${Table} title=${title} rows=${rows} isWhole columns=${columns.map((/** @type {Row} */ column, /** @type {number} */ index) => (
      { title: column.title, isFigure: column.is_figure, cell: (/** @type {string[]} */ row) => cell(row[index], column.party) }))} />`;
  return html`<h3>${title}</h3>${body}${count > 0 && html`<p class="note">${t('and {count} more', { count })}</p>`}`;
}

/** @param {{ page: Row }} props */
export const Result = ({ page }) => html`<div class="result">
  ${page.headline && html`<p class="sentence">${page.headline}</p>`}
  ${page.warnings.map((/** @type {string} */ text) => html`<p class="fault"><strong>${text}</strong></p>`)}
  <${Particulars} facts=${page.facts} />
  ${page.tables.map((/** @type {Row} */ table) => html`<${List} table=${table} />`)}
  ${page.notes.map((/** @type {string} */ text) => html`<p class="note">${text}</p>`)}
</div>`;
