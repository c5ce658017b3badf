// The price board.
import { html, useMemo, useState } from '../vendor/ui.js';
import settings from '../settings.js';
import { fen, grouped, hundredths, perCent, share, signed, tonnesHeadline, yuanHeadline } from '../format.js';
import { otherLook } from '../header.js';
import { today, useLine } from '../line.js';
import { Empty, Facts, Fault, Stamp } from '../parts.js';
import { useList, useView } from '../read.js';
import { link } from '../route.js';
import { Table, figure, text } from '../table.js';
import { t } from '../words.js';
import { Chart } from './prices/chart.js';
import { auctioned, change, mostTraded, trend, turnover, volume, withOrigin } from './prices/days.js';

/** @import { Row } from '../line.js' */

/** The number of days listed next to the chart on a wall display, which cannot be scrolled. */
const DAYS_OF_A_WALL = 7;

/** @param {import('../route.js').PageProps} props */
export function Page({ chosen }) {
  const instruments = useView('instruments', {});
  /** @type {Row[]} */
  const all = instruments.data?.instruments ?? [];
  const board = useView('board', chosen.instrument ? null : {});
  const instrument = chosen.instrument ?? (board.data ? mostTraded(board.data.prices) : board.fault && all[0]?.instrument);
  const prices = useList('prices', 'prices', instrument ? { instrument } : null);
  const published = useView('published', {}, { version: 0, everyMs: 60_000 });
  // Do not show a truncated list. The days are sorted oldest first, so it would be missing the latest days.
  const rows = prices.data?.is_cut ? undefined : prices.data?.rows;
  const origins = published.data?.days;
  // Redraw the chart only when the figures change.
  const figures = useMemo(() => JSON.stringify([rows, origins]), [rows, origins]);
  const days = useMemo(() => withOrigin(rows ?? [], origins), [figures]);
  const fault = instruments.fault ?? prices.fault ?? published.fault;
  const others = all.length > 1 && html`<${Instruments} all=${all} shown=${instrument} />`;
  // A sample registry has both real (published) and generated days. Wait for the list of real days, so that a generated
  // day is never shown without its label.
  if (days.length === 0 || !published.data) {
    const isRead = instruments.data && (all.length === 0 || (rows && published.data));
    return html`${others}<section><${Fault} fault=${fault} />
      ${!fault && html`<${Empty}>${isRead ? t('No settled day yet') : t('Reading…')}<//>`}</section>`;
  }
  const day = days.find((of) => of.date === chosen.date) ?? days[days.length - 1];
  /** @param {string} date */
  const to = (date) => link('prices', { instrument: chosen.instrument, date: date === days[days.length - 1].date ? '' : date });
  return html`
    ${others}
    <${Fault} fault=${fault} />
    <${Headline} day=${day} isLatest=${day === days[days.length - 1]} />
    <div class="board">
      <${Candles} days=${days} day=${day} stamp=${prices.data?.stamp} onPick=${(/** @type {string} */ date) => location.replace(to(date))} />
      <div class="beside"><${Methods} day=${day} /><${History} days=${days} day=${day} to=${to} /></div>
    </div>`;
}

/** @param {{ all: Row[], shown: string }} props */
const Instruments = ({ all, shown }) => html`<nav class="instruments" aria-label=${t('Instrument')}>
  ${all.map(({ instrument, last_close_yuan: close, last_close_date: date }) => html`
    <a href=${link('prices', { instrument })} aria-current=${instrument === shown ? 'true' : undefined}>
      ${instrument} <b>${date ? close : '–'}</b> <small>${date}</small></a>`)}
</nav>`;

/** @param {{ day: Row, isLatest: boolean }} props */
function Headline({ day, isLatest }) {
  const isToday = useLine(today) === day.date;
  const before = fen(day.previous_close_yuan);
  const moved = change(day);
  const range = day.high_yuan && `${hundredths(perCent(fen(day.high_yuan) - fen(day.low_yuan), before))}%`;
  /** @param {string} title @param {string} price @returns {import('../parts.js').Fact} */
  const price = (title, price) => [title, price, '', price && trend(fen(price) - before)];
  const kind = day.instrument.startsWith('CEA') ? t('Allowance') : day.instrument === 'CCER' ? t('Certified reduction') : '';
  const meaning = day.close_fixed ? t('Close, CNY per tonne') : t('Average so far, CNY per tonne');
  return html`<section class="headline">
    <div class="last">
      <h2>${kind} ${day.instrument} <time>${day.date}</time>
        ${(isToday || isLatest) && html` <span class="tag when">${isToday ? t('today') : t('last trading day')}</span>`}
        ${!day.close_fixed && html` <span class="tag attention">${t('not settled')}</span>`}
        ${day.origin === 'generated' && html` <span class="tag attention">${t('generated')}</span>`}</h2>
      <p class="close ${trend(moved)}"><strong>${day.close_yuan}</strong>
        <span><span>${moved !== 0n && html`<small aria-hidden="true">${moved > 0n ? '▲' : '▼'}</small>`}${signed(moved)}</span>
        <span>${signed(perCent(moved, before))}%</span></span></p>
      <p class="note">${day.open_yuan ? meaning : t('No listed trades on this day, so the previous close is shown, CNY per tonne')}</p>
    </div>
    <${Facts} facts=${[
      price(t('Open'), day.opening_price_yuan || day.open_yuan),
      price(t('High'), day.high_yuan),
      price(t('Low'), day.low_yuan),
      [t('Previous close'), day.previous_close_yuan],
      [t('Range'), range],
      [t('Average'), average(turnover(day), volume(day))],
      [t('Volume'), ...tonnesHeadline(volume(day))],
      [t('Turnover'), ...yuanHeadline(turnover(day))],
    ]} />
  </section>`;
}

/** @param {bigint} amount in fen @param {bigint} tonnes */
const average = (amount, tonnes) => (tonnes > 0n ? hundredths(share(amount, tonnes)) : '');

/** @param {{ days: Row[], day: Row, stamp: Row, onPick: (date: string) => void }} props */
function Candles({ days, day, stamp, onPick }) {
  const [, redraw] = useState({});
  const { theme, rising } = document.documentElement.dataset;
  const swap = () => {
    otherLook('rising', ['red', 'green']);
    redraw({});
  };
  return html`<section class="candles">
    <div class="title"><h2>${t('Daily candles')}</h2>
      <button class="quiet" onClick=${swap}>${rising === 'red' ? t('Red is up') : t('Green is up')}</button>
      <${Stamp} stamp=${stamp} /></div>
    <${Chart} key=${`${theme} ${rising} ${day.instrument}`} days=${days} day=${day} onPick=${onPick} />
    <p class="note source">
      <span>${t('The close is the average of the day\'s listed trades.')}${' '}
        ${day.origin
          ? html`<span class="attention">${t('Sample data: days with a dot show the exchange\'s published figures. All other days are generated.')}</span>`
          : t('Source: the exchange\'s trades, as received by the registry.')}</span>
      <span>${t('Chart:')} <a href="https://www.tradingview.com/" rel="noreferrer">TradingView Lightweight Charts™</a></span>
    </p>
  </section>`;
}

/** @param {{ day: Row }} props */
function Methods({ day }) {
  /** @param {unknown} name @param {bigint} tonnes @param {bigint} amount */
  const line = (name, tonnes, amount) => ({ name, tonnes, price: average(amount, tonnes) || '–' });
  /** @param {string} method */
  const limits = (method) => day[`${method}_lower_limit_yuan`] && `${day[`${method}_lower_limit_yuan`]}–${day[`${method}_upper_limit_yuan`]}`;
  const rows = [
    { ...line(html`<i class="key listed"></i>${t('Listed')}`, BigInt(day.listed_tco2e), fen(day.listed_yuan)), limits: limits('listed') },
    { ...line(html`<i class="key"></i>${t('Block')}`, BigInt(day.block_tco2e), fen(day.block_yuan)), limits: limits('block') },
  ];
  // An auction has no daily price limits: its notice sets them.
  if (auctioned(day) > 0n) rows.push({ ...line(html`<i class="key auction"></i>${t('Auction')}`, BigInt(day.auction_tco2e), auctioned(day)), limits: '' });
  /** @param {Row} row */
  const part = (row) => ({ width: `${Number(perCent(row.tonnes, volume(day))) / 100}%` });
  const columns = [text(t('Method'), 'name'), figure(t('Volume, t'), 'tonnes'), figure(t('Average'), 'price')];
  // An older node does not send the price limits.
  if (rows.some((of) => of.limits)) columns.push({ title: t('Price limits'), cell: (of) => of.limits, isFigure: true });
  return html`<section class="methods">
    <div class="title"><h2>${t('By method')}</h2></div>
    <p class="shares"><i style=${part(rows[0])}></i>${rows[2] && html`<i class="auction" style=${part(rows[2])}></i>`}</p>
    <${Table} title=${t('By method')} columns=${columns} rows=${rows} sum=${line(t('Total'), volume(day), turnover(day))} />
  </section>`;
}

/** Shows the chart's data as a table. @param {{ days: Row[], day: Row, to: (date: string) => string }} props */
function History({ days, day, to }) {
  const rows = useMemo(() => [...days].reverse().slice(0, settings.isWall ? DAYS_OF_A_WALL : undefined), [days]);
  /** @param {Row} of */
  const moved = (of) => html`<span class=${trend(change(of))}>${signed(perCent(change(of), fen(of.previous_close_yuan)))}%</span>`;
  /** @param {Row} of */
  const date = (of) => html`<a href=${to(of.date)}>${of.date}</a>${of.origin === 'published'
    && html` <i class="key published" role="img" aria-label=${t('published')}></i>`}`;
  const columns = [
    text(t('Date'), date, 6.5),
    figure(t('Close'), 'close_yuan', 3.5),
    { title: t('Change'), cell: moved, isFigure: true, width: 4.5 },
    { title: t('Volume, t'), cell: (/** @type {Row} */ of) => grouped(volume(of)), isFigure: true, width: 5.5 },
  ];
  return html`<section class="history">
    <div class="title"><h2>${t('Earlier days')}</h2></div>
    <${Table} title=${t('Earlier days')} columns=${columns} rows=${rows} isChosen=${(/** @type {Row} */ of) => of === day} />
  </section>`;
}
