// The events page: a live list of committed events, newest first.
import { html, useRef, useState } from '../vendor/ui.js';
import { grouped, moment, posted } from '../format.js';
import { ask, present } from '../line.js';
import { partiesNamed, partiesOf, useMatching } from '../names.js';
import { Facts, Filter, Section } from '../parts.js';
import { useRead } from '../read.js';
import { Table, text } from '../table.js';
import { named, t } from '../words.js';

/** @import { Row } from '../line.js' */

const KEPT = 5_000;
const POSTINGS_SHOWN = 8;
/** The number of recent events to scan. A firm or a bank scans more, because it sees only its own events. */
const LOOKED_AT = { all: 1_000, own: 100_000 };

/** @param {string} key @param {unknown} value */
function shown(key, value) {
  if (Array.isArray(value)) return `[${value.length}]`;
  if (typeof value === 'boolean') return value ? t('Yes') : t('No');
  if (typeof value === 'number' && /_(at|deadline)_ms$/.test(key)) return moment(value);
  if (typeof value === 'string' && /_(yuan|tco2e|grams)$/.test(key)) return grouped(value);
  return String(value);
}

/**
 * Returns an event's fields, with the stated fields of a nested message, such as an amendment, in that message's place.
 * @param {Row} content
 * @returns {[string, any][]}
 */
function flattened(content) {
  return Object.entries(content).flatMap(([key, value]) => {
    if (value === null || typeof value !== 'object' || Array.isArray(value)) return [[key, value]];
    return flattened(value).filter(([, inner]) => inner !== 0 && inner !== '0');
  });
}

/**
 * Returns an event's fields for display. A party that the caller may not see has the number 0 and is omitted.
 * @param {Row} content
 */
const said = (content) => flattened(content)
  .filter(([key, value]) => value !== '' && value !== null && !(value === 0 && /(_account|_id|_ms|^year|^province)$/.test(key)))
  .map(([key, value]) => /** @type {[string, string]} */ ([named(key), shown(key, value)]));

/** @param {Row} totals */
function earlierTotals({ listed, block, auction, ...others }) {
  const volumes = Object.entries({ listed, block, auction }).filter(([, of]) => of)
    .flatMap(([method, of]) => [[`${method}_tco2e`, of.quantity_tco2e], [`${method}_yuan`, of.amount_yuan]]);
  return { ...others, ...Object.fromEntries(volumes) };
}

/** Replaces enum values and absent fields with readable words. @param {string} kind @param {Row} content */
function worded(kind, content) {
  if (kind === 'parameter_set') return { ...content, name: named(content.name, 'PARAMETER_NAME_') };
  if (kind === 'allocated') return { ...content, kind: named(content.kind, 'ALLOCATION_KIND_') };
  if (kind === 'account_restricted') return { ...content, scope: named(content.scope, 'RESTRICTION_SCOPE_') };
  if (kind === 'auction_announced') return { auction_number: content.auction_number, ...content.notice, side: named(content.notice.side, 'AUCTION_SIDE_') };
  if (kind === 'amendment_proposed') return { ...content, amendment_awaits: named(content.amendment_awaits, 'LOAN_PARTY_') };
  if (kind === 'earlier_totals_set') return earlierTotals(content.totals);
  if (kind === 'offset_instructed') return { ...content, kind: named(content.kind, 'OFFSET_INSTRUCTION_KIND_') };
  if (kind === 'offset_received') {
    const refusal = content.refusal === 'UNSPECIFIED' ? '' : named(content.refusal, 'OFFSET_REFUSAL_');
    return { offset_id: content.offset_id, ...content.item, refusal };
  }
  if (kind === 'carry_over_limit_fixed') {
    const { figures, ...limit } = content.limit;
    return { ...figures, sector: named(figures.sector, 'SECTOR_'), ...limit };
  }
  return kind === 'limits_set' && content.daily_yuan === null ? { ...content, limits: t('None') } : content;
}

/**
 * Converts an event to a table row. Only the displayed fields are retained, because an event can be large.
 * @param {Row} event
 */
function line({ event, log_index: entry, ledger_time_ms: time, actor, kind, content, postings }) {
  /** @type {Row[]} */
  const moved = postings.filter((/** @type {Row} */ of) => of.account_id);
  const facts = [...moved.slice(0, POSTINGS_SHOWN).map((of) => [`${t('Account')} ${of.account_id}:`, posted(of)]), ...said(worded(kind, content))];
  if (moved.length > POSTINGS_SHOWN) facts.push([t('Movements'), t('and {count} more', { count: grouped(moved.length - POSTINGS_SHOWN) })]);
  const brief = facts.filter(([, value]) => value.length !== 64).map((fact) => fact.join(' ')).join(' · ');
  const numbers = [content, ...moved].flatMap(Object.values).map((value) => String(value).replace(/^-/, '')).filter((value) => /^[\d.]{1,20}$/.test(value));
  const parties = [...new Set([content, ...moved.slice(0, POSTINGS_SHOWN)].flatMap(partiesOf))];
  return { event, entry, time, actor, kind: named(kind), facts, brief, numbers, parties };
}

/** @param {number} lookedAt */
function useEvents(lookedAt) {
  const feed = useRef({ after: 0, confirmed: 0, rows: /** @type {Row[]} */ ([]) });
  return useRead('events', async (signal) => {
    const { current } = feed;
    for (;;) {
      const { changes: known = 0, is_current: isCurrent } = present().now ?? {};
      // Skip to the newest events if the page has fallen far behind. Also start again if the journal has become
      // shorter, which means that the console now reads a different registry.
      const earliest = Math.max(0, known - lookedAt);
      if (current.after < earliest || (isCurrent && known < current.confirmed)) Object.assign(current, { after: earliest, rows: [] });
      if (isCurrent) current.confirmed = known;
      const page = await (await ask('events', { after: current.after }, signal)).json();
      if (page.error) return page;
      current.rows = [...page.events.map(line).reverse(), ...current.rows].slice(0, KEPT);
      const through = page.next_after_event || (page.stamp.stale ? 0 : known);
      current.after = Math.max(current.after, page.events.at(-1)?.event ?? 0, through);
      if (!page.next) return { rows: current.rows, stamp: page.stamp, scope_note: page.scope_note };
    }
  });
}

/** @param {import('../route.js').PageProps} props */
export function Page({ now }) {
  const live = useEvents(['firm', 'bank'].includes(now.role) ? LOOKED_AT.own : LOOKED_AT.all);
  const [paused, setPaused] = useState(/** @type {import('../read.js').Got | null} */ (null));
  const [typed, setTyped] = useState('');
  const [opened, setOpened] = useState(/** @type {Row | null} */ (null));
  const got = paused ?? live;
  const all = got.data?.rows ?? [];
  const rows = useMatching(all, typed, ['event', 'actor', 'kind', 'brief', 'numbers']);
  const columns = [
    text(t('Event'), (of) => html`<button class="quiet link" onClick=${() => setOpened(of)}>${of.event}</button>`, 5.5),
    text(t('Time'), (of) => moment(of.time), 10),
    text(t('By'), 'actor', 9.5),
    text(t('Type'), 'kind', 10),
    text(t('Parties'), (of) => partiesNamed(of.parties), 16),
    text(t('Content'), 'brief', 36),
  ];
  const tools = html`<${Filter} label=${t('Filter')} onTyped=${setTyped} />
    <button aria-pressed=${!!paused} onClick=${() => setPaused(paused ? null : live)}>${t('Pause')}</button>`;
  const [newest, oldest] = [all[0], all.at(-1)];
  const show = () => html`
    <${Table} filter=${typed} title=${t('Events')} columns=${columns} rows=${rows} empty=${typed ? t('None') : t('No recent events')}
      isChosen=${(/** @type {Row} */ of) => of.event === opened?.event} />
    ${newest && html`<p class="note">${t('The latest event is number {event}, at {time}. This list begins at number {first}.', {
      event: grouped(newest.event), time: moment(newest.time), first: grouped(oldest.event),
    })}</p>`}
    <div aria-live="polite">${opened && html`<h3>${opened.event} ${opened.kind}</h3>
      <div class="words"><${Facts} facts=${[[t('Log index'), grouped(opened.entry)], [t('Parties'), partiesNamed(opened.parties)], ...opened.facts]} /></div>`}</div>`;
  return html`<${Section} title=${t('Events')} got=${got} tools=${tools} show=${show} />`;
}
