// The daily exceptions report, which a controller must review.
import { html, useState } from '../vendor/ui.js';
import { clock, dateOf, grouped, moment } from '../format.js';
import { today, useLine } from '../line.js';
import { accountNamed, bankNamed } from '../names.js';
import { Ask, Choice, Empty, Facts, Filter, Save, Section, State } from '../parts.js';
import { useView } from '../read.js';
import { go } from '../route.js';
import { matching } from '../table.js';
import { named, t } from '../words.js';

/** @import { Row } from '../line.js' */

/** Each refresh reads all events of the day, so the page does not read again on every change. */
const REFRESH_INTERVAL_MS = 60_000;
/** The maximum number of lines shown. The filter and the CSV file cover all lines. */
const SHOWN_LIMIT = 200;
const SEARCHED_KEYS = ['event', 'kind', 'kind_title', 'maker', 'checker', 'account_id', 'bank_id', 'description', 'document'];

/** @param {import('../route.js').PageProps} props */
export function Page({ chosen }) {
  const currentDate = useLine(today);
  const asked = { date: chosen.date ?? currentDate };
  const [typed, setTyped] = useState('');
  const got = useView('exceptions', asked, { version: 'timed', everyMs: REFRESH_INTERVAL_MS, isLong: true });
  const date = got.data?.date ?? asked.date;
  const level = chosen.level ?? '';
  const levels = [['', t('All levels')], ['value', t('Value at risk')], ['control', t('Control matters')], ['routine', t('Routine operations')]];
  const tools = html`
    <${Ask} label=${t('Date')} action=${t('Show')} value=${date} onTyped=${(/** @type {string} */ to) => go('exceptions', { date: to, level })} />
    <${Choice} label=${t('Level')} value=${level} options=${levels} onChosen=${(/** @type {string} */ to) => go('exceptions', { date: chosen.date, level: to })} />
    <${Filter} label=${t('Search the exceptions')} onTyped=${setTyped} />
    ${got.data && html`<${Save} view="exceptions" list="exceptions" asked=${{ date }} name=${`exceptions-${date}`} />`}`;
  /** @param {Row} report */
  const show = (report) => {
    /** @type {Row[]} */
    const all = report.exceptions;
    const lines = matching(all.filter((line) => !level || line.level === level), typed, SEARCHED_KEYS);
    return html`
      <${Totals} report=${report} />
      ${lines.length === 0
        ? html`<${Empty}>${all.length === 0 ? t('No exceptions on this day') : t('No exception matches the filter')}<//>`
        : html`<ul class="proposals">${lines.slice(0, SHOWN_LIMIT).map((line) => html`<${Line} line=${line} date=${date} />`)}</ul>`}
      ${lines.length > SHOWN_LIMIT && html`<p class="note attention">${t('{count} more lines are not shown. Filter the list, or save it as CSV.', { count: grouped(lines.length - SHOWN_LIMIT) })}</p>`}`;
  };
  return html`<${Section} name="report" title=${t('Daily exceptions report')} got=${got} tools=${tools} show=${show} />`;
}

/** @param {{ report: Row }} props */
function Totals({ report }) {
  /** @param {string} value */
  const controls = (value) => (value === 'strict' ? t('strict') : t('basic'));
  const inForce = [...new Set([report.controls_at_start, report.controls])].map(controls).join(' → ');
  return html`
    <${Facts} large facts=${[
      [t('Value at risk'), grouped(report.value_count), '', report.value_count > 0 ? 'attention' : ''],
      [t('Control matters'), grouped(report.control_count)],
      [t('Routine operations'), grouped(report.routine_count)],
      [t('Controls in force'), inForce],
    ]} />
    ${!report.day_over && html`<p class="note">${t('This day is not over. The report is updated every minute.')}</p>`}`;
}

/** @param {{ line: Row, date: string }} props */
function Line({ line, date }) {
  const time = line.ledger_time_ms;
  /** @type {[string, unknown, string?][]} */
  const facts = [
    [t('Time'), dateOf(time) === date ? clock(time) : moment(time)],
    [t('Event number'), line.event],
    [t('Operation'), named(line.operation)],
    [t('Maker'), line.maker],
    [t('Checker'), line.checker],
    [t('Account'), line.account_id && accountNamed(line.account_id)],
    [t('Bank'), line.bank_id && bankNamed(line.bank_id)],
    [t('Amount, CNY'), line.amount_yuan && grouped(line.amount_yuan)],
    [t('Quantity, t'), line.quantity_tco2e && grouped(line.quantity_tco2e), line.instrument],
    [t('Document or reason'), line.document],
  ];
  return html`<li data-kind=${line.kind}>
    <h3><${State} word=${line.kind_title} needsPerson=${line.level === 'value'} /></h3>
    <p>${line.description}</p>
    <div class="words"><${Facts} facts=${facts.filter(([, value]) => value)} /></div>
  </li>`;
}
