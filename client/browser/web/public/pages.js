// The pages with the registry's public information.
import { html } from '../vendor/ui.js';
import { dateOf, grouped, moment } from '../format.js';
import { Facts, State } from '../parts.js';
import { Table, figure, text } from '../table.js';
import { named, t } from '../words.js';
import { Choose, Published, usePublic } from './parts.js';

/** @import { Row } from '../line.js' */
/** @typedef {{ chosen: import('../route.js').Route['chosen'] }} Props */

const thisYear = () => Number(dateOf(Date.now()).slice(0, 4));

const Difference = () => html`<p class="note difference">
  ${t('The average price is the day\'s total turnover divided by its total volume, across all trading methods. The composite index is a weighted average of the instruments\' closing prices, which come from listed trades only. The two figures can differ widely.')}</p>`;

/** @param {Props} props */
export function Report({ chosen }) {
  const read = usePublic('report', { date: chosen.date });
  const date = read.data?.date;
  const index = usePublic('index', date ? { from: date, to: date } : null);
  /** @param {Row} of */
  const show = (of) => {
    const total = of.lines.at(-1);
    const since = of.counted_from_date || '2021';
    const columns = [
      text(t('Instrument'), ({ code }) => (code === 'TOTAL' ? t('All instruments') : code)),
      text(t('Method'), ({ method }) => (method === 'ALL' ? t('Subtotal') : named(method, 'TRADE_KIND_'))),
      figure(t('Volume, t'), 'day_tco2e'),
      figure(t('Turnover, CNY'), 'day_yuan'),
      figure(t('Volume since {since}, t', { since }), 'since_2021_tco2e'),
      figure(t('Turnover since {since}, CNY', { since }), 'since_2021_yuan'),
    ];
    const indexed = index.data ? index.data.days[0]?.index_yuan ?? '' : index.status ? t('The data could not be loaded.') : t('Reading…');
    return html`
      <${Facts} large facts=${[
        [t('Volume, t'), grouped(total.day_tco2e)],
        [t('Turnover, CNY'), grouped(total.day_yuan)],
        [t('Average price, CNY per tonne'), of.average_price_yuan],
        [t('Composite index'), indexed],
      ]} />
      <${Difference} />
      <${Table} isWhole title=${t('Daily report')} columns=${columns} rows=${of.lines.slice(0, -1)} sum=${{ ...total, method: 'ALL' }}
        isChosen=${(/** @type {Row} */ line) => line.method === 'ALL'} />
      ${of.counted_from_date && html`<p class="note attention">${t('These totals exclude trades before {since}.', { since })}</p>`}`;
  };
  const tools = html`<${Choose} page="report" name="date" label=${t('Another day')} hint="2026-10-14" chosen=${{ date: chosen.date }} />`;
  return html`<${Published} title=${`${t('Daily report')} ${date ?? ''}`} read=${read} tools=${tools} show=${show} />`;
}

/**
 * Shows the index for one year, which fits in one response. The default is the year of the latest report.
 * @param {Props} props
 */
export function Index({ chosen }) {
  const last = usePublic('report', chosen.year ? null : {});
  const year = chosen.year ?? last.data?.date.slice(0, 4) ?? (last.status && String(thisYear()));
  const read = usePublic('index', year ? { from: `${year}-01-01`, to: `${year}-12-31` } : null);
  const columns = [text(t('Date'), 'date'), figure(t('Composite index'), 'index_yuan'), text(t('Weights of the vintages, %'), 'weights', 16)];
  /** @param {Row} of */
  const show = (of) => html`<${Difference} />
    <${Table} isWhole title=${t('Composite index')} columns=${columns} rows=${[...of.days].reverse()} />`;
  const tools = html`<${Choose} page="index" name="year" label=${t('Year')} chosen=${{ year }} />`;
  return html`<${Published} title=${t('Composite index')} read=${read} tools=${tools} show=${show} />`;
}

/** @param {Props} props */
export function Status({ chosen: { year = String(thisYear() - 1), province, after } }) {
  const groups = [
    text(t('Province'), (of) => of.province || t('Other provinces combined')),
    figure(t('Firms'), 'firm_count'),
    figure(t('Verified emissions, t'), 'verified_tco2e'),
    { title: t('Shortfall, t'), cell: (/** @type {Row} */ of) => (of.shortfall_withheld ? t('withheld') : grouped(of.shortfall_tco2e)), isFigure: true },
  ];
  /** @param {Row} of */
  const summary = (of) => html`<${Table} isWhole title=${t('By province')} columns=${groups} rows=${of.groups} />
    <p class="note">${t('Quantities are published only for groups of at least {least} firms. Firms that are not counted in any group: {count}.', { least: of.minimum_group, count: grouped(of.left_out_firm_count) })}</p>`;
  const firms = [
    text(t('Name'), 'holder'),
    text(t('Province'), 'province'),
    text(t('State'), (of) => html`<${State} word=${named(of.status, 'OBLIGATION_STATUS_')} needsPerson=${of.status === 'IN_ARREARS'} />`),
  ];
  /** @param {Row} of */
  const list = (of) => html`<p class="note">${t('Deadline')} ${of.deadline_date}</p>
    <${Table} isWhole title=${t('Firms')} columns=${firms} rows=${of.firms} />`;
  /** @param {string} name @param {string} label */
  const choose = (name, label) => html`<${Choose} page="status" name=${name} label=${label} chosen=${{ year, province }} />`;
  return html`
    <${Published} title=${t('By province')} read=${usePublic('summary', { year })} tools=${choose('year', t('Year'))} show=${summary} />
    <${Published} title=${t('Surrender status')} read=${usePublic('status', { year, province, after })} tools=${choose('province', t('Province'))} show=${list} />`;
}

/** @param {{ view: string, title: string, columns: import('../table.js').Column[], after?: string }} props */
const Register = ({ view, title, columns, after }) => html`<${Published} title=${title} read=${usePublic(view, { after })}
  show=${(/** @type {Row} */ of) => html`<${Table} isWhole title=${title} columns=${columns} rows=${of[view]} />`} />`;

/** @param {Props} props */
export const Cancellations = ({ chosen }) => html`<${Register} view="cancellations" title=${t('Cancellations')} after=${chosen.after} columns=${[
  text(t('Number'), 'cancellation_id'), text(t('Time'), (of) => moment(of.cancelled_at_ms)), text(t('Name'), 'holder'), text(t('Instrument'), 'instrument'),
  figure(t('Tonnes'), 'quantity_tco2e'), text(t('On behalf of'), 'beneficiary'), text(t('Reason'), 'reason'),
]} />`;

/** @param {Props} props */
export const Reorganisations = ({ chosen }) => html`<${Register} view="reorganisations" title=${t('Mergers and divisions')} after=${chosen.after} columns=${[
  text(t('Number'), 'reorganisation_id'), text(t('Time'), (of) => moment(of.registered_at_ms)), text(t('Type'), (of) => named(of.cause, 'TRANSFER_CAUSE_')),
  text(t('Transferor'), 'from_name'), text(t('Transferee'), 'to_name'), text(t('Province'), (of) => of.province || ''), text(t('Document'), 'document'),
]} />`;
