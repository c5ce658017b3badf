// The pledges page. It verifies one pledge and lists all open pledges, starting with those that are closest to a
// margin call.
import { html, useMemo, useState } from '../vendor/ui.js';
import { fen, narrow, perCent, signed } from '../format.js';
import { isBroken, useLine } from '../line.js';
import { accountNamed, bankNamed, useMatching } from '../names.js';
import { Ask, Empty, Filter, PledgeNotice, Section, State } from '../parts.js';
import { useConfirmed, useList } from '../read.js';
import { go, link } from '../route.js';
import { BorrowerSearch } from '../search.js';
import { Count, Table, figure, text } from '../table.js';
import { named, t } from '../words.js';
import { Unverifiable, Verdict } from './pledges/verdict.js';

/** @import { Row } from '../line.js' */

const SEARCHED = ['pledge_id', 'pledgor_account', 'pledgee_bank', 'instrument', 'quantity_tco2e', 'told'];
const IN_TROUBLE = ['MARGIN_CALL', 'DEFAULTED', 'ENFORCING'];

/** @param {import('../route.js').PageProps} props */
export function Page({ chosen: { pledge }, now }) {
  const broken = useLine(isBroken);
  return html`
    <${BorrowerSearch} now=${now} />
    <section class="asking">
      <${Ask} label=${t('Pledge number')} action=${t('Verify')} value=${pledge}
        onTyped=${(/** @type {string} */ typed) => go('pledges', { pledge: narrow(typed) })} />
      <div aria-live="polite">${pledge ? html`<${Verdict} key=${pledge} pledge=${pledge} now=${now} />` : broken && html`<${Unverifiable} />`}</div>
      <${PledgeNotice} />
    </section>
    <${Pledges} chosen=${pledge} />`;
}

/**
 * Returns the ledger's value of the collateral at the margin price, and the value that it must have, in fen.
 * @param {Row} pledge
 */
const valueAndLine = ({ margin_value_yuan: value, required_yuan: line }) => (line ? { value: fen(value), line: fen(line) } : { value: 0n, line: 0n });

/** Sorts pledges by the ratio of their value to the warning line, lowest first. @param {Row[]} pledges */
function byMargin(pledges) {
  const rows = pledges.map((pledge) => {
    const { value, line } = valueAndLine(pledge);
    return { ...pledge, told: named(pledge.status, 'PLEDGE_STATUS_'), order: line ? Number(value) / Number(line) : Number.MAX_VALUE };
  });
  return rows.sort((one, other) => one.order - other.order);
}

/** A pledge in default has no distance from the line, because it gets no more margin calls. @param {Row} pledge */
function margin(pledge) {
  const { value, line } = valueAndLine(pledge);
  if (!line) return '';
  const above = value - line;
  return html`<span class=${above < 0n ? 'attention' : undefined}>${signed(perCent(above, line))}%</span>`;
}

/**
 * Lists the open pledges, but only while a quorum confirms the list. A reader could mistake a stale status
 * `active` for proof that a pledge is in force.
 * @param {{ chosen?: string }} props
 */
function Pledges({ chosen }) {
  const got = useList('pledges', 'pledges', {}, { everyMs: 60_000 });
  const isConfirmed = useConfirmed(got);
  const [typed, setTyped] = useState('');
  const all = useMemo(() => byMargin(got.data?.rows ?? []), [got.data?.rows]);
  const rows = useMatching(all, typed, SEARCHED);
  const columns = [
    text(t('Pledge'), ({ pledge_id: pledge }) => html`<a href=${link('pledges', { pledge })}>${pledge}</a>`, 5),
    text(t('State'), (of) => html`<${State} word=${of.told} needsPerson=${IN_TROUBLE.includes(of.status)} />`, 8.5),
    text(t('Pledgor'), (of) => accountNamed(of.pledgor_account), 13),
    text(t('Pledgee'), (of) => bankNamed(of.pledgee_bank), 11),
    text(t('Instrument'), 'instrument'),
    figure(t('Tonnes'), 'quantity_tco2e'),
    figure(t('Value, CNY'), 'value_yuan', 9),
    figure(t('Close'), 'price_yuan', 5),
    figure(t('Warning line'), 'warning_price_yuan'),
    { title: t('Above warning line'), cell: margin, isFigure: true, width: 9.5 },
  ];
  /** @param {Row} list */
  const show = (list) => html`${!isConfirmed && html`<${Empty}>${t('The list is hidden until a quorum of nodes confirms that it is current')}<//>`}
    <div class=${isConfirmed ? undefined : 'withheld'}><${Table} filter=${typed} title=${t('Open pledges')} columns=${columns} rows=${rows} empty=${typed ? t('None') : t('No allowances are pledged')}
      isChosen=${(/** @type {Row} */ of) => String(of.pledge_id) === chosen} />
    <${Count} shown=${rows.length} list=${list} /></div>`;
  return html`<${Section} name="list" title=${t('Open pledges')} got=${got} show=${show}
    tools=${html`<${Filter} label=${t('Filter')} onTyped=${setTyped} />`} />`;
}
