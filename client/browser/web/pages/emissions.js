// The emissions page: a firm's forecast and declarations, the firms at risk, and the year's factors.
import { html, useMemo, useState } from '../vendor/ui.js';
import { Buttons } from '../actions.js';
import { grouped, moment, narrow } from '../format.js';
import { today, useLine } from '../line.js';
import { Ask, Facts, Filter, Save, Section, State } from '../parts.js';
import { useView } from '../read.js';
import { go, link } from '../route.js';
import { Table, figure, matching, text } from '../table.js';
import { named, t } from '../words.js';
import { MonthChart } from './emissions/chart.js';

/** @import { Row } from '../line.js' */

/** The list of firms is read only at this interval, because each read computes the forecast of every firm. */
const REFRESH_INTERVAL_MS = 60_000;

/** @param {import('../route.js').PageProps} props */
export function Page({ chosen, now }) {
  const currentDate = useLine(today);
  const year = chosen.year ?? currentDate.slice(0, 4);
  const account = now.role === 'firm' ? now.account : chosen.account;
  const yearField = html`<${Ask} label=${t('Year')} action=${t('Show')} value=${year}
    onTyped=${(/** @type {string} */ to) => go('emissions', { account: chosen.account, year: narrow(to) })} />`;
  const back = chosen.account && now.role !== 'firm' && html`<a href=${link('emissions', { year })}>${t('Firms at risk')}</a>`;
  return html`
    ${account
      ? html`<${Forecast} asked=${{ account, year }} tools=${[yearField, back]} /><${Declarations} asked=${{ account, year }} />`
      : html`<${AtRisk} year=${year} tools=${yearField} />`}
    <${Factors} year=${year} />`;
}

const Notice = () => html`<p class="note">${t('A forecast is an estimate. It changes no obligation or allocation.')}</p>`;

/** @param {Row} forecast */
function risk(forecast) {
  /** @type {Record<string, string>} */
  const words = { COVERED: t('Covered'), POSSIBLE: t('Shortfall possible'), EXPECTED: t('Shortfall expected') };
  return html`<${State} word=${words[forecast.risk] ?? t('Figures are missing')} needsPerson=${forecast.risk !== 'COVERED'} />`;
}

/** @param {Row} forecast @param {string} of the beginning of the estimate's keys */
function range(forecast, of) {
  const [low, high] = [forecast[`${of}_low_tco2e`], forecast[`${of}_high_tco2e`]];
  return low === high ? grouped(low) : t('{low} to {high}', { low: grouped(low), high: grouped(high) });
}

/** @param {{ asked: Record<string, string>, tools: unknown }} props */
function Forecast({ asked, tools }) {
  /** @param {Row} of */
  const show = (of) => html`
    <p>${of.name} ${risk(of)}</p>
    <${Facts} large facts=${[
      [t('Expected gap, t'), grouped(of.gap_tco2e), '', of.risk === 'EXPECTED' ? 'attention' : ''],
      [t('Range of the gap, t'), range(of, 'gap')],
      [t('Gap at the last close, CNY'), grouped(of.gap_yuan)],
    ]} />
    <p class="note">${t('A positive gap is a shortfall, and a negative gap is a surplus.')}
      ${of.gap_yuan && ` ${t('The last close of {instrument} was {price} CNY/t on {date}.', { instrument: of.price_instrument, price: of.price_yuan, date: of.price_date })}`}</p>
    ${of.installations_without_figures.length > 0 && html`<p class="attention">${t('These installations have no figures, and are left out: {names}', { names: of.installations_without_figures.join(', ') })}</p>`}
    ${of.missing_factors.length > 0 && html`<p class="note">${t('These factors are not known yet, which widens the range: {names}', { names: of.missing_factors.join(', ') })}</p>`}
    <${MonthChart} months=${of.months} />
    <${Facts} facts=${[
      [of.basis === 'VERIFIED' ? t('Verified emissions, t') : t('Expected emissions, t'), grouped(of.expected_emissions_tco2e)],
      [t('Range of the emissions, t'), range(of, 'emissions')],
      [t('Expected allocation, t'), grouped(of.expected_allocation_tco2e)],
      [t('Range of the allocation, t'), range(of, 'allocation')],
      [t('Allocated so far, t'), grouped(of.allocated_tco2e)],
      [t('Still to be withheld, t'), grouped(of.deduction_remaining_tco2e)],
      [t('Still to come, t'), grouped(of.to_come_tco2e)],
      [t('Usable holdings, t'), grouped(of.usable_tco2e)],
      [t('Pledged or frozen, t'), grouped(of.encumbered_tco2e)],
      [t('Surrendered or pending, t'), grouped(of.surrendered_tco2e)],
      [t('Room for CCER, t'), grouped(of.ccer_room_tco2e)],
    ]} />
    <${Notice} />`;
  const got = useView('forecast', asked, { everyMs: REFRESH_INTERVAL_MS });
  return html`<${Section} name="forecast" title=${t('Forecast for {year}', asked)} got=${got} tools=${tools} show=${show} />`;
}

/** @param {{ asked: Record<string, string> }} props */
function Declarations({ asked }) {
  const columns = [
    text(t('Number'), 'number', 4),
    text(t('Installation'), 'installation', 12),
    text(t('Month'), 'month', 4),
    figure(t('Emissions, t'), 'emissions_tco2e', 9),
    figure(t('Output, MWh or t'), 'output', 9),
    text(t('Flags'), (of) => of.flags.map((/** @type {string} */ flag) => named(flag, 'EMISSIONS_FLAG_')).join(', '), 14),
    text(t('Declared on'), (of) => moment(of.declared_at_ms), 11),
  ];
  const title = t('Declarations');
  const show = (/** @type {Row} */ of) => html`
    <${Table} title=${title} columns=${columns} rows=${of.declarations} empty=${t('No month is declared for {year}', asked)} />
    <${Buttons} actions=${[{ command: 'emissions declare', values: { year: asked.year } }]} />`;
  return html`<${Section} name="declarations" title=${title} got=${useView('declarations', asked, { everyMs: REFRESH_INTERVAL_MS })} show=${show} />`;
}

/** @param {{ year: string, tools: unknown }} props */
function AtRisk({ year, tools }) {
  const got = useView('at-risk', { year }, { version: 'timed', everyMs: REFRESH_INTERVAL_MS, isLong: true });
  const [typed, setTyped] = useState('');
  const rows = useMemo(() => matching(got.data?.firms ?? [], typed, ['account_id', 'name', 'uscc', 'province']), [got.data, typed]);
  const columns = [
    text(t('Account'), (of) => html`<a href=${link('emissions', { account: of.account_id, year })}>${of.account_id}</a>`, 5),
    text(t('Name'), 'name', 18),
    text(t('Province'), 'province', 5),
    text(t('State'), risk, 11),
    figure(t('Expected gap, t'), 'gap_tco2e', 9),
    { title: t('Range of the gap, t'), cell: (/** @type {Row} */ of) => range(of, 'gap'), isFigure: true, width: 14 },
    figure(t('Gap at the last close, CNY'), 'gap_yuan', 13),
  ];
  const title = t('Firms at risk');
  /** @param {Row} list */
  const show = (list) => html`
    <${Facts} large facts=${[
      [t('Firms'), grouped(list.firm_count)],
      [t('Shortfall expected'), grouped(list.shortfall_expected_count), '', list.shortfall_expected_count > 0 ? 'attention' : ''],
      [t('Shortfall possible'), grouped(list.shortfall_possible_count)],
      [t('Figures are missing'), grouped(list.without_forecast_count)],
    ]} />
    <${Table} filter=${typed} title=${title} columns=${columns} rows=${rows} />
    <${Notice} />`;
  const allTools = html`${tools}<${Filter} label=${t('Filter')} onTyped=${setTyped} />
    ${got.data && html`<${Save} view="at-risk" list="firms" asked=${{ year }} name=${`at-risk-${year}`} />`}`;
  return html`<${Section} name="at-risk" title=${title} got=${got} tools=${allTools} show=${show} />`;
}

/** @param {{ year: string }} props */
function Factors({ year }) {
  const [typed, setTyped] = useState('');
  const title = t('Factors for {year}', { year });
  const columns = [text(t('Name'), 'factor', 20), figure(t('Value'), 'value', 7), text(t('Document'), 'source', 16)];
  const show = (/** @type {Row} */ of) => html`
    <${Table} filter=${typed} title=${title} columns=${columns} rows=${matching(of.factors, typed, ['factor', 'source'])} />
    <${Buttons} actions=${[{ command: 'emissions set-factor', values: { year } }]} />`;
  const tools = html`<${Filter} label=${t('Search the factors')} onTyped=${setTyped} />`;
  return html`<${Section} name="factors" title=${title} got=${useView('factors', { year }, { everyMs: REFRESH_INTERVAL_MS })} tools=${tools} show=${show} />`;
}
