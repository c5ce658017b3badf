// A firm's emissions by month, as stacked bars and as a table with the same figures.
import { html } from '../../vendor/ui.js';
import { grouped } from '../../format.js';
import { Table, figure, text } from '../../table.js';
import { t } from '../../words.js';

/** @import { Row } from '../../line.js' */

/** Estimated tonnes are hatched, so that they can be recognised without colour. @param {{ months: Row[] }} props */
export function MonthChart({ months }) {
  const highest = Math.max(0, ...months.map((of) => Number(of.declared_tco2e) + Number(of.estimated_tco2e)));
  if (highest === 0) return null;
  /** @param {string} key */
  const total = (key) => months.reduce((sum, of) => sum + BigInt(of[key]), 0n);
  const sum = { month: t('Total'), declared_tco2e: total('declared_tco2e'), estimated_tco2e: total('estimated_tco2e') };
  const summary = t('Emissions by month: {declared} t are declared and {estimated} t are estimated. The table has each month.', {
    declared: grouped(sum.declared_tco2e), estimated: grouped(sum.estimated_tco2e),
  });
  /** @param {string} kind @param {string} tonnes */
  const bar = (kind, tonnes) => tonnes !== '0' && html`<i class=${kind} title=${grouped(tonnes)} style=${{ height: `${(100 * Number(tonnes)) / highest}%` }}></i>`;
  const columns = [text(t('Month'), 'month'), figure(t('Declared, t'), 'declared_tco2e'), figure(t('Estimated, t'), 'estimated_tco2e')];
  return html`<div class="months">
    <figure>
      <figcaption>${t('Emissions by month')}
        <span><i class="declared"></i> ${t('Declared')}</span><span><i class="estimated"></i> ${t('Estimated')}</span>
      </figcaption>
      <div role="img" aria-label=${summary}>
        <small>${grouped(highest)} ${t('t')}</small>
        <div class="bars">${months.map((of) => html`<span>${bar('estimated', of.estimated_tco2e)}${bar('declared', of.declared_tco2e)}</span>`)}</div>
        <div class="numbers">${months.map((of) => html`<small>${of.month}</small>`)}</div>
      </div>
    </figure>
    <${Table} title=${t('Emissions by month')} columns=${columns} rows=${months} sum=${sum} />
  </div>`;
}
