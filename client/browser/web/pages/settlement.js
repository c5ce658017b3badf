// The settlement page: a day's progress, its held trades, and the reconciliation of the banks.
import { html } from '../vendor/ui.js';
import settings from '../settings.js';
import { Actions, Buttons } from '../actions.js';
import { fen, grouped, moment, tonnesHeadline, yuanHeadline } from '../format.js';
import { isBroken, today, useLine } from '../line.js';
import { bankNamed, partiesNamed, partiesOf } from '../names.js';
import { Command, DayChoice, Empty, Facts, Section, Told } from '../parts.js';
import { useConfirmed, useList, useView } from '../read.js';
import { go } from '../route.js';
import { Table, figure, text } from '../table.js';
import { named, t } from '../words.js';
import { Story, Trades, heldColumns } from './settlement/trades.js';

/** @import { Row } from '../line.js' */

const STEPS = ['OPEN', 'CLOSED', 'CLEARED', 'CONFIRMED', 'DELIVERED', 'FINAL'];
/** The maximum number of trades that one `day retry-held` accepts. */
const MOST_RETRIED = 1_000;
const HELD_ON_A_WALL = 8;
const SHORTAGES_SHOWN = 20;

/** @param {import('../route.js').PageProps} props */
export function Page({ chosen, now }) {
  const days = useView('days', {});
  const latest = days.data?.days[0]?.date;
  const asked = chosen.date ?? latest;
  const day = useView('day', asked ? { date: asked } : null);
  const found = day.data;
  const date = found?.date ?? asked;
  const isLatest = useConfirmed(days) && date === latest;
  // Reload the trades only when the day's totals change. While the day is disputed, also reload on every ledger change,
  // because an amendment may leave the totals unchanged.
  const amended = useLine((line) => found?.state === 'DISPUTED' && line.now?.changes);
  const version = found && JSON.stringify({ ...found, stamp: found.stamp.stale, amended });
  if (!date) {
    const none = () => html`<${Empty}>${t('The registry has not opened a settlement day yet.')}<//>`;
    return html`<${Section} title=${t('Settlement')} got=${days} show=${none} />`;
  }
  const tools = !settings.isWall && html`<${DayChoice} date=${date} days=${days.data} onChosen=${(/** @type {string} */ to) => go('settlement', { date: to })} />`;
  return html`
    <${Section} name="day" title=${t('Settlement day {date}', { date })} got=${day} tools=${tools}
      show=${(/** @type {Row} */ of) => html`<${Day} day=${of} isLatest=${isLatest} />`} />
    ${found && html`<div class=${settings.isWall ? 'columns' : undefined}>
      <${Held} day=${found} role=${now.role} />
      ${chosen.trade && html`<${Story} date=${date} trade=${chosen.trade} />`}
      ${!settings.isWall && html`<${Trades} date=${date} version=${version} />`}
      <div class=${settings.isWall ? undefined : 'columns'}>
        <${Clearing} day=${found} version=${version} />
        ${now.role !== 'exchange' && !settings.isWall && html`<${Balances} />`}
      </div>
    </div>`}`;
}

/** Returns the index of the step that a day has reached, even if it is disputed or suspended. @param {Row} day */
function reached(day) {
  const state = day.suspended_from ?? day.state;
  return STEPS.indexOf(state === 'DISPUTED' ? 'CLEARED' : state);
}

/** @param {{ day: Row, isLatest: boolean }} props */
function Day({ day, isLatest }) {
  const date = useLine(today);
  const isPast = isLatest && day.date < date;
  const calendar = useView('calendar', isPast ? { date } : null, { version: 0, everyMs: 60_000 });
  const whyPast = calendar.data?.is_trading_day === false
    ? t('This is the latest settlement day. Today, {date}, is not a trading day.', { date })
    : t('This is the latest settlement day. The registry has not opened a settlement day for today, {date}.', { date });
  const at = reached(day);
  const isStopped = !STEPS.includes(day.state);
  /** @param {string} step @param {number} place */
  const step = (step, place) => html`<li class=${place < at ? 'done' : place > at ? '' : isStopped ? 'here attention' : 'here'}
    aria-current=${place === at ? 'step' : undefined}>${named(place === at ? day.state : step, 'DAY_STATE_')}</li>`;
  /** @param {string} title @param {number} count @returns {import('../parts.js').Fact} */
  const trouble = (title, count) => [title, grouped(count), '', count > 0 ? 'attention' : ''];
  return html`
    ${isPast && html`<p class="when">${whyPast}</p>`}
    <ol class="steps">${STEPS.map(step)}</ol>
    ${day.state === 'DISPUTED' && html`<p class="fault"><strong>${t('The exchange\'s clearing hash differs from the registry\'s.')}</strong>
      ${' '}${day.dispute_reason}</p>`}
    ${day.state === 'SUSPENDED' && html`<p class="fault"><strong>${t('Two officers have suspended this day. Nothing is settled until it is resumed.')}</strong></p>`}
    <${Facts} large facts=${[
      [t('Trades'), grouped(day.trade_count)],
      [t('Delivered'), grouped(day.delivered_count)],
      trouble(t('Held'), day.held_count),
      trouble(t('Failed'), day.failed_count),
      day.open_objections > 0 && trouble(t('Objections'), day.open_objections),
      [t('Volume'), ...tonnesHeadline(BigInt(day.quantity_tco2e))],
      [t('Turnover'), ...yuanHeadline(fen(day.amount_yuan))],
    ]} />`;
}

/** Returns the form that can end a shortage. @param {Row} shortage */
function topUp({ account_id: account, bank_id: bank, instrument }) {
  /** @type {Record<string, string>} */
  const values = bank ? { bank: String(bank) } : { instrument, from: 'registered' };
  return { command: bank ? 'cash deposit' : 'account move', values: { account: String(account), ...values } };
}

/** @param {{ day: Row, role: string }} props */
function Held({ day, role }) {
  const { date, held_count: count, topup_deadline_ms: deadline } = day;
  const held = useList('held', 'trades', count > 0 ? { date } : null);
  const lacks = useView('shortages', count > 0 && !settings.isWall ? { date } : null, { isLong: true });
  // The response with the shortages does not say how old it is, so hide the shortages while the connection is
  // interrupted.
  const shortages = useLine(isBroken) || lacks.fault ? [] : lacks.data?.shortages ?? [];
  const isToppedUp = useConfirmed(held) && !lacks.fault && lacks.data?.topped_up;
  /** @param {Row} list */
  const show = ({ rows }) => {
    const shown = settings.isWall ? rows.slice(0, HELD_ON_A_WALL) : rows;
    const numbers = rows.slice(0, MOST_RETRIED).map((/** @type {Row} */ of) => of.trade_number);
    const empty = reached(day) < STEPS.indexOf('DELIVERED') ? t('Available after delivery') : t('No trade is held');
    return html`
      ${count > 0 && deadline > 0 && html`<p class="attention">${t('Top-ups are accepted until {time}.', { time: moment(deadline) })}</p>`}
      <${Table} title=${t('Held trades')} columns=${heldColumns(date)} rows=${shown} empty=${empty} />
      ${shown.length < rows.length && html`<p class="note">${t('and {count} more', { count: grouped(rows.length - shown.length) })}</p>`}
      ${shortages.slice(0, SHORTAGES_SHOWN).map((/** @type {Row} */ of) => html`<div class="told"><p class="note">${partiesNamed(partiesOf(of))}</p><${Told} told=${of.told} />
        ${role === 'registry' && html`<${Buttons} actions=${[topUp(of)]} />`}</div>`)}
      ${shortages.length > SHORTAGES_SHOWN && html`<div class="told"><p>${t('More accounts have a shortage.')}</p>
        <${Command} line=${`registryctl day held --date ${date}`} /></div>`}
      ${role === 'registry' && numbers.length > 0 && html`<div class="told"><p>${isToppedUp ? t('No account is short any more, so retry the held trades:') : t('After a top-up, retry the held trades:')}</p>
        <${Actions} actions=${[{ command: 'day retry-held', values: { date, trades: numbers.join(',') } }]} /></div>`}`;
  };
  const got = count > 0 ? held : { data: { rows: [], stamp: day.stamp } };
  return html`<${Section} name="held" title=${t('Held trades')} got=${got} show=${show} />`;
}

/** @param {{ day: Row, version: string }} props */
function Clearing({ day, version }) {
  const isCleared = day.clearing_sha256 !== '' && day.state !== 'DISPUTED';
  const clearing = useView('clearing', isCleared ? { date: day.date } : null, { version, everyMs: 60_000 });
  const columns = [text(t('Bank'), (of) => bankNamed(of.bank_id), 11), figure(t('Receives, CNY'), 'receives_yuan'), figure(t('Pays, CNY'), 'pays_yuan'), figure(t('Net, CNY'), 'net_yuan')];
  /** @param {Row} of */
  const show = (of) => html`<${Table} title=${t('Clearing')} columns=${columns} rows=${of.banks} isWhole
    sum=${{ bank_id: t('Total'), net_yuan: of.reconciliation_yuan }} empty=${isCleared ? t('None') : t('Available after clearing')} />`;
  return html`<${Section} name="clearing" title=${t('Clearing')} got=${isCleared ? clearing : { data: { banks: [] } }} show=${show} />`;
}

function Balances() {
  /** @param {Row} bank */
  const difference = ({ difference_yuan: yuan, reported_as_of_date: date }) =>
    html`<small>${date || t('not reported')}</small> <span class=${fen(yuan) ? 'attention' : undefined}>${grouped(yuan)}</span>`;
  const columns = [
    text(t('Bank'), (bank) => `${bank.bank_id} ${bank.name}`),
    figure(t('Ledger balance, CNY'), 'expected_yuan'),
    { title: t('Reported minus ledger'), cell: difference, isFigure: true },
  ];
  return html`<${Section} name="balances" title=${t('Bank balances')} got=${useView('reconciliation', {})}
    show=${(/** @type {Row} */ of) => html`<${Table} title=${t('Bank balances')} columns=${columns} rows=${of.banks} isWhole />`} />`;
}
