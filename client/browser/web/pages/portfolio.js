// A bank's loans at the last close, and after a price fall that the user chooses.
import { html } from '../vendor/ui.js';
import { grouped, narrow } from '../format.js';
import { accountLink } from '../names.js';
import { Ask, Empty, Facts, PledgeNotice, Save, Section, State, withCode } from '../parts.js';
import { useConfirmed, useView } from '../read.js';
import { go, link } from '../route.js';
import { Table, figure, text } from '../table.js';
import { named, t } from '../words.js';

/** @import { Row } from '../line.js' */

/** @param {import('../route.js').PageProps} props */
export function Page({ chosen: { fall = '10' }, now }) {
  const got = useView('portfolio', { fall }, { isLong: true, everyMs: 60_000 });
  const isConfirmed = useConfirmed(got);
  const tools = html`<${Ask} label=${t('Price fall, %')} action=${t('Show')} value=${fall}
      onTyped=${(/** @type {string} */ typed) => go('portfolio', { fall: narrow(typed) })} />
    ${now.pages.includes('forms') && html`<a href=${link('forms', { do: 'pledge portfolio', fall })}>${t('Save as a workbook')}</a>`}
    <${Save} view="portfolio" list="loans" asked=${{ fall }} name="portfolio" />`;
  /** @param {Row} portfolio */
  const show = (portfolio) => (isConfirmed
    ? html`${portfolio.price_warnings.map((/** @type {string} */ warning) => html`<p class="attention">${withCode(warning)}</p>`)}
      <${AtClose} portfolio=${portfolio} /><${AfterFall} portfolio=${portfolio} /><${PledgeNotice} />`
    : html`<${Empty}>${t('The list is hidden until a quorum of nodes confirms that it is current')}<//>`);
  return html`<${Section} name="portfolio" title=${t('Portfolio')} got=${got} tools=${tools} show=${show} />`;
}

const pledgeColumn = () => text(t('Pledge'), ({ pledge_id: pledge }) => html`<a href=${link('pledges', { pledge })}>${pledge}</a>`, 5);
const pledgorColumn = () => text(t('Pledgor'), (loan) => html`${accountLink(loan.pledgor_account)} ${loan.pledgor_name}`, 14);
/** @param {string} key */
const stateColumn = (key) =>
  text(t('State'), (loan) => html`<${State} word=${named(loan[key], 'PLEDGE_STATUS_')} needsPerson=${loan[key] !== 'ACTIVE'} />`, 8.5);

/** @param {{ portfolio: Row }} props */
function AtClose({ portfolio }) {
  const columns = [
    pledgeColumn(),
    stateColumn('status'),
    pledgorColumn(),
    ...(portfolio.loans.some((/** @type {Row} */ loan) => loan.court_stays > 0) ? [figure(t('Frozen by a court'), 'court_stays')] : []),
    figure(t('Debt, CNY'), 'debt_yuan', 9),
    figure(t('Close'), 'price_yuan', 5),
    text(t('Date'), 'price_date', 7),
    figure(t('Value, CNY'), 'value_yuan', 9),
    figure(t('Cover, %'), 'cover_percent'),
    figure(t('Margin price'), 'margin_price_yuan'),
    figure(t('Fall to the warning line, %'), 'fall_to_warning_percent', 13),
  ];
  return html`<${Facts} large facts=${[
    [t('Debt, CNY'), grouped(portfolio.debt_yuan)],
    [t('Value, CNY'), grouped(portfolio.value_yuan)],
    [t('Uncovered, CNY'), grouped(portfolio.uncovered_yuan)],
    [t('Offers, not included'), grouped(portfolio.excluded_offer_count)],
  ]} />
    <${Table} title=${t('Portfolio')} columns=${columns} rows=${portfolio.loans} empty=${t('None')} />`;
}

/** @param {{ portfolio: Row }} props */
function AfterFall({ portfolio }) {
  const title = t('After a price fall of {fall}%', { fall: portfolio.fall_percent });
  const columns = [
    pledgeColumn(),
    stateColumn('status_after_fall'),
    pledgorColumn(),
    figure(t('Value, CNY'), 'value_after_fall_yuan', 9),
    figure(t('Top-up, t'), 'top_up_tco2e'),
    figure(t('Top-up, CNY'), 'top_up_yuan', 9),
    figure(t('Uncovered, CNY'), 'uncovered_after_fall_yuan', 9),
  ];
  return html`<div class="after-fall"><h3>${title}</h3>
    <${Facts} facts=${[
      [t('Margin calls'), grouped(portfolio.margin_calls_after_fall)],
      [t('Value, CNY'), grouped(portfolio.value_after_fall_yuan)],
      [t('Top-up, CNY'), grouped(portfolio.top_up_yuan)],
      [t('Uncovered, CNY'), grouped(portfolio.uncovered_after_fall_yuan)],
    ]} />
    <${Table} title=${title} columns=${columns} rows=${portfolio.loans} empty=${t('None')} /></div>`;
}
