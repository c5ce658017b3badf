// The trades of a settlement day, and the history of one trade.
import { html, useEffect, useMemo, useRef, useState } from '../../vendor/ui.js';
import settings from '../../settings.js';
import { clock, narrow } from '../../format.js';
import { accountNamed, partiesNamed, partiesOf, useMatching } from '../../names.js';
import { Ask, Choice, Filter, Section, State, Told } from '../../parts.js';
import { useList, useView } from '../../read.js';
import { go, link } from '../../route.js';
import { Count, Table, figure, text } from '../../table.js';
import { heldFor, named, t } from '../../words.js';

/** @import { Row } from '../../line.js' */

const STATUSES = ['ACCEPTED', 'DELIVERED', 'HELD', 'FAILED', 'VOIDED', 'RESERVE_COVERED'];
const SEARCHED = ['trade_number', 'kind', 'instrument', 'buyer_account', 'seller_account', 'quantity_tco2e', 'price_yuan'];

/** @param {string} date */
function tradeColumns(date) {
  /** @param {Row} trade */
  const number = ({ trade_number: trade }) => (settings.isWall ? trade : html`<a href=${link('settlement', { date, trade })}>${trade}</a>`);
  return [
    text(t('Trade'), number, 5),
    text(t('Instrument'), 'instrument'),
    text(t('Buyer'), (trade) => accountNamed(trade.buyer_account), 13),
    text(t('Seller'), (trade) => accountNamed(trade.seller_account), 13),
    figure(t('Tonnes'), 'quantity_tco2e'),
    figure(t('Price'), 'price_yuan', 5),
  ];
}

/** @param {string} date */
export const heldColumns = (date) => [
  ...tradeColumns(date),
  text(t('Reason'), (trade) => html`<${State} word=${heldFor(trade.reason)} needsPerson />`, 10),
];

/** @param {{ date: string, version: string }} props */
export function Trades({ date, version }) {
  const got = useList('trades', 'trades', { date }, { version, everyMs: 300_000 });
  const [typed, setTyped] = useState('');
  const [status, setStatus] = useState('');
  const all = got.data?.rows;
  const inState = useMemo(() => (all ?? []).filter((/** @type {Row} */ of) => !status || of.status === status), [all, status]);
  const rows = useMatching(inState, typed, SEARCHED);
  const columns = [
    ...tradeColumns(date),
    text(t('Method'), (trade) => named(trade.kind, 'TRADE_KIND_'), 6),
    text(t('Time'), (trade) => clock(trade.traded_at_ms), 5.5),
    text(t('State'), (trade) => html`<${State} word=${named(trade.status, 'TRADE_STATUS_')} needsPerson=${['HELD', 'FAILED'].includes(trade.status)} />`, 8),
  ];
  const statuses = [['', t('All')], ...STATUSES.map((of) => [of, named(of, 'TRADE_STATUS_')])];
  const tools = html`
    <${Filter} label=${t('Filter')} onTyped=${setTyped} />
    <${Choice} label=${t('State')} value=${status} options=${statuses} onChosen=${setStatus} />
    <${Ask} label=${t('Trade')} action=${t('Show its history')} onTyped=${(/** @type {string} */ trade) => go('settlement', { date, trade: narrow(trade) })} />`;
  /** @param {Row} list */
  const show = (list) => html`<${Table} filter=${typed + status} title=${t('Trades')} columns=${columns} rows=${rows} />
    <${Count} shown=${rows.length} list=${list} />`;
  return html`<${Section} name="trades" title=${t('Trades')} got=${got} tools=${tools} show=${show} />`;
}

/** @param {{ date: string, trade: string }} props */
export function Story({ date, trade }) {
  const got = useView('trade', { date, trade });
  const place = useRef(/** @type {HTMLElement | null} */ (null));
  useEffect(() => place.current?.focus(), [trade]);
  /** @param {Row} of */
  const show = (of) => html`<ol class="story">${of.steps.map((/** @type {Row} */ step) => html`<li><${Told} told=${step.told} /></li>`)}</ol>
    <p class="note">${partiesNamed([...new Set(of.steps.flatMap(partiesOf))])}</p>`;
  return html`<div ref=${place} tabindex="-1"><${Section} name="trade" title=${t('History of trade {trade}', { trade })} got=${got} show=${show} /></div>`;
}
