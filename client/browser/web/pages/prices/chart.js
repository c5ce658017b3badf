// The candlestick and volume chart. Floats are used only for positions on the canvas. Figures are shown as received.
import { html, useEffect, useRef, useState } from '../../vendor/ui.js';
import settings from '../../settings.js';
import { grouped } from '../../format.js';
import { load } from '../../line.js';
import { isChinese, t } from '../../words.js';
import { candleTrend, volume } from './days.js';

/** @import { Row } from '../../line.js' */
/** @typedef {typeof import('../../vendor/charts.js')} Library */
/** @typedef {ReturnType<typeof draw>} Drawn */

/** The maximum number of days that the chart shows at first: about one year of trading days. */
const MOST_IN_SIGHT = 250;
const FEWEST_IN_SIGHT = 40;

/** @param {string} name */
const colour = (name) => getComputedStyle(document.documentElement).getPropertyValue(`--${name}`).trim();
/** Returns 1 rem in the chart's own pixels, which are larger on a wall display. @param {HTMLElement} place */
const rem = (place) => parseFloat(getComputedStyle(document.documentElement).fontSize) / Number(getComputedStyle(place).getPropertyValue('--zoom') || 1);

/** @param {number} tonnes */
function volumeLabel(tonnes) {
  const [size, unit] = isChinese() ? [10_000, ' 万'] : tonnes < 1_000_000 ? [1_000, ' k'] : [1_000_000, ' M'];
  return tonnes < size ? grouped(Math.round(tonnes)) : grouped(Math.round((tonnes / size) * 10) / 10) + unit;
}

/** @param {Library} library @param {HTMLElement} place */
function draw(library, place) {
  const [rule, paper] = [colour('rule'), colour('paper')];
  const label = { labelBackgroundColor: colour('ink'), color: colour('quiet') };
  const chart = library.createChart(place, {
    autoSize: true,
    layout: {
      // The library's logo needs an inline style, which the content security policy forbids. A link below the chart
      // gives the attribution.
      attributionLogo: false,
      background: { color: paper },
      textColor: colour('quiet'),
      fontFamily: getComputedStyle(place).fontFamily,
      panes: { separatorColor: rule, enableResize: false },
    },
    grid: { vertLines: { visible: false }, horzLines: { color: rule } },
    crosshair: { vertLine: label, horzLine: { ...label, visible: false, labelVisible: false } },
    rightPriceScale: { borderVisible: false, entireTextOnly: true },
    timeScale: { borderColor: rule, lockVisibleTimeRangeOnResize: true, tickMarkFormatter: (/** @type {string} */ date) => date },
    localization: { locale: 'en', dateFormat: 'yyyy-MM-dd' },
    handleScroll: { vertTouchDrag: false },
  });
  const candles = chart.addSeries(library.CandlestickSeries, { priceLineVisible: false, priceLineColor: colour('ink') });
  const priceFormat = /** @type {const} */ ({ type: 'custom', formatter: volumeLabel, minMove: 1 });
  const volumes = chart.addSeries(library.HistogramSeries, { priceFormat, priceLineVisible: false, lastValueVisible: false }, 1);
  volumes.priceScale().applyOptions({ scaleMargins: { top: 0.15, bottom: 0 } });
  chart.panes()[0].setStretchFactor(7);
  return { chart, candles, volumes, dots: library.createSeriesMarkers(candles) };
}

/**
 * Sets the chart's data. Rising candles are hollow and falling ones filled, for colour-blind readers.
 * @param {Drawn} drawn
 * @param {Row[]} days
 * @param {HTMLElement} place
 */
function fill({ chart, candles, volumes, dots }, days, place) {
  const colours = { up: colour('up'), down: colour('down'), flat: colour('quiet') };
  const [paper, bar, river] = ['paper', 'bar', 'river'].map(colour);
  const before = candles.data().length;
  candles.setData(days.map((day) => {
    const [open, high, low, close] = ['open', 'high', 'low', 'close'].map((of) => Number(day[`${of}_yuan`] || day.close_yuan));
    const trend = candleTrend(day);
    const ink = colours[trend];
    return { time: day.date, open, high, low, close, color: trend === 'up' ? paper : ink, borderColor: ink, wickColor: ink };
  }));
  volumes.setData(days.map((day) => ({ time: day.date, value: Number(volume(day)), color: day.origin === 'published' ? river : bar })));
  const published = days.filter((day) => day.origin === 'published');
  dots.setMarkers(published.map((day) => ({ time: day.date, position: 'belowBar', shape: 'circle', size: 0.5, color: river })));
  if (before > 0 && !settings.isWall) return;
  const widthRem = (place.clientWidth || innerWidth) / rem(place);
  const fitting = Math.min(MOST_IN_SIGHT, widthRem * 4.5);
  const inSight = Math.max(FEWEST_IN_SIGHT, Math.min(fitting, days.length + 1));
  // Leave space for the label of the last date.
  const to = days.length + (inSight * 2.2) / widthRem;
  chart.timeScale().setVisibleLogicalRange({ from: days.length - inSight, to });
}

/** Scrolls a day into view and puts the crosshair on it. @param {Drawn} drawn @param {Row[]} days @param {Row} day */
function point({ chart, candles }, days, day) {
  const place = days.indexOf(day);
  const range = chart.timeScale().getVisibleLogicalRange();
  const beyond = range ? Math.min(place - range.from - 1, 0) + Math.max(place - range.to + 1, 0) : 0;
  if (range && beyond) chart.timeScale().setVisibleLogicalRange({ from: range.from + beyond, to: range.to + beyond });
  if (place === days.length - 1) chart.clearCrosshairPosition();
  else chart.setCrosshairPosition(Number(day.close_yuan), day.date, candles);
}

/** @param {{ days: Row[], day: Row, onPick: (date: string) => void }} props */
export function Chart({ days, day, onPick }) {
  const place = useRef(/** @type {HTMLElement | null} */ (null));
  const [drawn, setDrawn] = useState(/** @type {Drawn | null} */ (null));
  const [hovered, setHovered] = useState(/** @type {unknown} */ (null));
  const pick = useRef(onPick);
  pick.current = onPick;
  useEffect(() => {
    /** @type {Drawn | undefined} */
    let made;
    const resized = () => place.current && made?.chart.applyOptions({ layout: { fontSize: Math.round(rem(place.current) * 0.75) } });
    Promise.all([load('./vendor/charts.js'), document.fonts.load('1em Figures', '0').catch(() => [])]).then(([library]) => {
      if (!place.current) return;
      made = draw(library, place.current);
      made.chart.subscribeClick(({ time }) => time && pick.current(String(time)));
      made.chart.subscribeCrosshairMove(({ time }) => setHovered(time));
      resized();
      setDrawn(made);
    });
    addEventListener('resize', resized);
    return () => {
      removeEventListener('resize', resized);
      made?.chart.remove();
    };
  }, []);
  useEffect(() => void (drawn && place.current && fill(drawn, days, place.current)), [drawn, days]);
  useEffect(() => {
    // The chart knows its visible range only after its next frame.
    const frame = requestAnimationFrame(() => drawn && point(drawn, days, day));
    return () => cancelAnimationFrame(frame);
  }, [drawn, day.date]);

  const at = days.indexOf(day);
  /** @param {KeyboardEvent} event */
  const walk = (event) => {
    const step = { ArrowLeft: -1, ArrowDown: -1, ArrowRight: 1, ArrowUp: 1, PageDown: -20, PageUp: 20, Home: -Infinity, End: Infinity }[event.key];
    if (!step) return;
    event.preventDefault();
    onPick(days[Math.max(0, Math.min(days.length - 1, at + step))].date);
  };
  /** @param {Row} of */
  const told = (of) => t('{date}: open {open}, high {high}, low {low}, close {close}, {tonnes} t', {
    date: of.date, open: of.open_yuan || '–', high: of.high_yuan || '–', low: of.low_yuan || '–', close: of.close_yuan, tonnes: grouped(volume(of)),
  });
  const under = days.find((of) => of.date === hovered);
  return html`<div class="chart" tabindex="0" role="slider" aria-label=${t('Daily candles')} onKeyDown=${walk}
    aria-valuemin="1" aria-valuemax=${days.length} aria-valuenow=${at + 1} aria-valuetext=${told(day)} data-drawn=${!!drawn}>
    <div ref=${place} aria-hidden="true"></div>
    ${under && html`<p class="legend">${told(under)}</p>`}
  </div>`;
}
