// The compliance page: a year's obligations and shortfalls, pending surrenders, and the parameters in force.
import { html, useMemo, useState } from '../vendor/ui.js';
import { Actions } from '../actions.js';
import { dateOf, grouped, moment, narrow, tonnesHeadline } from '../format.js';
import { Name, accountNamed, useMatching } from '../names.js';
import { Ask, Facts, Filter, Section, State } from '../parts.js';
import { useList, useView } from '../read.js';
import { go } from '../route.js';
import { Count, Table, figure, text } from '../table.js';
import { deadline, giver, named, t } from '../words.js';

/** @import { Now, Row } from '../line.js' */
/** @typedef {Map<string, bigint>} Confirming approved offsets that are not cancelled yet, in tonnes, by firm and year */

/** The maximum number of applications that are shown with their approve and decline commands. */
const DECIDED_AT_ONCE = 10;

/** @param {import('../route.js').PageProps} props */
export function Page({ chosen, now }) {
  const surrenders = useList('surrenders', 'surrenders', {}, { everyMs: 60_000 });
  // Default to the year of the latest surrender, or to last year if there is none.
  const usual = surrenders.data?.rows.at(-1)?.year ?? Number(dateOf(Date.now()).slice(0, 4)) - 1;
  const year = chosen.year ?? ((surrenders.fault || surrenders.data) && String(usual));
  const confirming = useMemo(() => tonnesConfirming(surrenders.data?.rows ?? []), [surrenders.data?.rows]);
  return html`
    ${now.role === 'firm' ? html`<${Own} confirming=${confirming} />` : year && html`<${Obligations} year=${year} confirming=${confirming} />`}
    <${Surrenders} got=${surrenders} now=${now} />
    ${now.role === 'province' && html`<${Province} />`}
    ${year && html`<${Parameters} year=${year} />`}`;
}

/** @param {Row} of a surrender or an obligation */
const firmAndYear = (of) => `${of.account_id} ${of.year}`;

/** @param {Row[]} surrenders @returns {Confirming} */
function tonnesConfirming(surrenders) {
  const tonnes = new Map();
  for (const of of surrenders) {
    if (of.state === 'CONFIRMING') tonnes.set(firmAndYear(of), (tonnes.get(firmAndYear(of)) ?? 0n) + BigInt(of.quantity_tco2e));
  }
  return tonnes;
}

/**
 * Shows the quantity that awaits the province's approval. The ledger's pending quantity also includes approved offsets
 * that the CCER registry has yet to cancel, so those are shown separately.
 * @param {Row} of
 * @param {Confirming} confirming
 */
function waitsForProvince(of, confirming) {
  const [reductions, listed] = [BigInt(of.pending_reductions_tco2e), confirming.get(firmAndYear(of)) ?? 0n];
  // The obligations and the surrenders are read at different moments and can disagree, so use the smaller quantity.
  const approved = listed < reductions ? listed : reductions;
  const waits = grouped(BigInt(of.pending_allowances_tco2e) + reductions - approved);
  return approved > 0n ? html`<small>(${named('CONFIRMING', 'SURRENDER_STATE_')} ${grouped(approved)})</small> ${waits}` : waits;
}

/** @param {Confirming} confirming */
const obligationColumns = (confirming) => [
  figure(t('Owed, t'), 'obligation_tco2e', 8),
  figure(t('Allowances surrendered'), 'surrendered_allowances_tco2e', 11),
  figure(t('CCER surrendered'), 'surrendered_reductions_tco2e', 9),
  {
    title: t('Awaiting approval'),
    cell: (/** @type {Row} */ of) => waitsForProvince(of, confirming),
    isFigure: true,
    width: 13,
  },
  {
    title: t('Shortfall, t'),
    cell: (/** @type {Row} */ of) => html`<span class=${of.shortfall_tco2e === '0' ? undefined : 'attention'}>${grouped(of.shortfall_tco2e)}</span>`,
    isFigure: true,
    width: 8,
  },
  text(t('Deadline'), deadline, 12),
];

/** @param {{ confirming: Confirming }} props */
function Own({ confirming }) {
  /** @param {Row} of */
  const vintages = (of) => of.first_vintage && `${of.first_vintage}–${of.last_vintage}`;
  const columns = [text(t('Year'), 'year'), ...obligationColumns(confirming), text(t('Vintages'), vintages), figure(t('CCER limit, t'), 'reductions_limit_tco2e')];
  return html`<${Section} name="obligations" title=${t('Obligations')} got=${useView('overview', {})} show=${(/** @type {Row} */ of) => html`
    <${Table} title=${t('Obligations')} columns=${columns} rows=${of.obligations} empty=${t('No emissions are recorded')} />`} />`;
}

/** @param {{ year: string, confirming: Confirming }} props */
function Obligations({ year, confirming }) {
  const got = useList('obligations', 'obligations', { year }, { everyMs: 60_000 });
  const [typed, setTyped] = useState('');
  /** @type {Row[]} */
  const all = useMemo(() => [...(got.data?.rows ?? [])].sort((one, other) => other.shortfall_tco2e - one.shortfall_tco2e), [got.data?.rows]);
  const rows = useMatching(all, typed, ['account_id', 'province']);
  const columns = [text(t('Account'), (of) => accountNamed(of.account_id, of.year), 13), text(t('Province'), 'province', 5), ...obligationColumns(confirming)];
  /** @param {string} key */
  const sum = (key) => tonnesHeadline(all.reduce((so, of) => so + BigInt(of[key]), 0n));
  const short = all.filter((of) => of.shortfall_tco2e !== '0').length;
  const tools = html`<${Ask} label=${t('Year')} action=${t('Show')} value=${year} onTyped=${(/** @type {string} */ to) => go('compliance', { year: narrow(to) })} />
    <${Filter} label=${t('Filter')} onTyped=${setTyped} />`;
  /** @param {Row} list */
  const show = (list) => html`
    ${all.length > 0 && !list.is_cut && html`<${Facts} large facts=${[
      [t('Firms'), grouped(all.length)],
      [t('Firms with a shortfall'), grouped(short), '', short > 0 ? 'attention' : ''],
      [t('Owed'), ...sum('obligation_tco2e')],
      [t('Shortfall'), ...sum('shortfall_tco2e'), short > 0 ? 'attention' : ''],
    ]} />`}
    <${Table} filter=${typed} title=${t('Obligations')} columns=${columns} rows=${rows}
      empty=${all.length > 0 ? t('None') : t('No emissions are recorded for {year}', { year })} />
    ${all.length > 0 && html`<${Count} shown=${rows.length} list=${list} />`}`;
  return html`<${Section} name="obligations" title=${t('Obligations')} got=${got} tools=${tools} show=${show} />`;
}

/** @param {{ got: import('../read.js').Got, now: Now }} props */
function Surrenders({ got, now }) {
  /** @type {Row[]} */
  const all = got.data?.rows ?? [];
  const waiting = all.filter((of) => of.state === 'PENDING');
  const asked = all.filter((of) => of.state === 'ASKED');
  const confirming = all.filter((of) => of.state === 'CONFIRMING');
  /** @param {Row} of */
  const isOpen = (of) => ['PENDING', 'ASKED'].includes(of.state);
  const rows = [...waiting, ...asked, ...confirming, ...all.filter((of) => !isOpen(of) && of.state !== 'CONFIRMING').reverse()];
  const columns = [
    text(t('Number'), 'surrender_id', 5),
    text(t('State'), (of) => html`<${State} word=${named(of.state, 'SURRENDER_STATE_')} needsPerson=${isOpen(of)} />`, 8),
    text(t('Account'), (of) => accountNamed(of.account_id, of.year), 13),
    text(t('Year'), 'year', 4),
    text(t('Instrument'), 'instrument'),
    figure(t('Tonnes'), 'quantity_tco2e'),
    text(t('Source'), giver, 15),
    text(t('Requested'), (of) => moment(of.applied_at_ms), 11),
    text(t('Reason'), 'reason', 14),
  ];
  /** @param {Row} of */
  const values = (of) => ({ account: of.account_id, helper: of.helper_account_id, tonnes: grouped(of.quantity_tco2e), instrument: of.instrument, year: of.year });
  /** @param {Row} of */
  const decision = (of) => {
    const which = { province: now.name.replace(/-.*/, ''), surrender: String(of.surrender_id) };
    const told = of.helper_account_id
      ? t('Account {helper} would provide {tonnes} t of {instrument} towards the {year} obligation of account {account}.', values(of))
      : t('Account {account} applies to surrender {tonnes} t of {instrument} for {year}.', values(of));
    return html`<div class="told"><p>${told}<${Name} party=${`account:${of.account_id}`} year=${of.year} /></p>
      <${Actions} actions=${[{ command: 'compliance approve', values: which }, { command: 'compliance decline', values: which, rest: '--reason REASON' }]} /></div>`;
  };
  /** @param {Row} of */
  const help = (of) => {
    const which = { account: now.account, surrender: String(of.surrender_id) };
    return html`<div class="told"><p>${t('Account {account} asks you for {tonnes} t of {instrument} towards its {year} obligation.', values(of))}</p>
      <${Actions} actions=${[{ command: 'compliance give-help', values: which }, { command: 'compliance decline-help', values: which, rest: '--reason REASON' }]} /></div>`;
  };
  const show = () => html`<${Table} title=${t('Surrenders')} columns=${columns} rows=${rows} empty=${t('Nothing is pending')} />
    ${confirming.length > 0 && html`<p class="note">${t('Confirming means that the province has approved the surrender. The obligation is reduced once the CCER registry has cancelled the offsets.')}</p>`}
    ${now.role === 'province' && waiting.slice(0, DECIDED_AT_ONCE).map(decision)}
    ${now.role === 'firm' && asked.filter((of) => String(of.helper_account_id) === now.account).slice(0, DECIDED_AT_ONCE).map(help)}`;
  return html`<${Section} name="surrenders" title=${t('Surrenders')} got=${got} show=${show} />`;
}

function Province() {
  const columns = [text(t('Instrument'), 'instrument'), figure(t('Total'), 'total_tco2e'), figure(t('Registered'), 'registered_tco2e')];
  return html`<${Section} name="province" title=${t('The province\'s own account')} got=${useView('province', {})} show=${(/** @type {Row} */ of) => html`
    <${Table} title=${t('Holdings, t')} columns=${columns} rows=${of.holdings} />`} />`;
}

/** @param {Row} parameter */
function withUnit({ value, unit }) {
  if (unit === 't') return `${grouped(value)} ${t('t')}`;
  return unit === 'minutes' ? t('{count} minutes', { count: grouped(value) }) : value + unit;
}

/** @param {{ year: string }} props */
function Parameters({ year }) {
  const got = useView('parameters', { year }, { everyMs: 60_000 });
  // Hide this section after an error. Older rules versions have no parameters, and the page's other sections already
  // show any other error.
  if (got.fault && !got.data) return null;
  const title = t('Parameters in force for {year}', { year });
  const columns = [
    text(t('Type'), 'meaning'),
    text(t('Value'), withUnit),
    text(t('Since'), (of) => (of.default ? t('default') : of.valid_from_date)),
    text(t('Document'), 'document'),
  ];
  return html`<${Section} name="parameters" title=${title} got=${got} show=${(/** @type {Row} */ of) => html`
    <${Table} title=${title} columns=${columns} rows=${of.parameters} />
    <p class="note">${t('An instrument can override these values.')}</p>`} />`;
}
