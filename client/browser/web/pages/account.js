// The account page: an overview of one account, and its statement.
import { html } from '../vendor/ui.js';
import { dateOf, grouped, moment, narrow, posted } from '../format.js';
import { accountNamed, bankNamed, partiesNamed, partiesOf } from '../names.js';
import { Ask, Empty, Facts, PledgeNotice, Save, Section } from '../parts.js';
import { useConfirmed, useList, useView } from '../read.js';
import { go, link } from '../route.js';
import { Table, figure, text } from '../table.js';
import { deadline, giver, heldFor, named, t } from '../words.js';

/** @import { Row } from '../line.js' */
/** @import { Column } from '../table.js' */

const USUAL_PERIOD_MS = 30 * 86_400_000;
/** A table with more columns than this takes the full page width, so that its last column stays visible. */
const COLUMNS_IN_A_HALF = 6;
const LONG = { everyMs: 60_000, isLong: true };

/**
 * Opens the account if the input is an account number, and otherwise searches for the input.
 * A number is not searched for, because a bank may not search by number.
 * @param {string} typed
 */
const find = (typed) => go('account', /^\d{1,17}$/.test(narrow(typed)) ? { account: narrow(typed) } : { find: typed });

/** @param {import('../route.js').PageProps} props */
export function Page({ chosen, now }) {
  const isOwn = now.role === 'firm';
  const found = useView('accounts', chosen.find && !isOwn ? { text: chosen.find } : null, { version: 0, everyMs: 60_000 });
  const only = found.data?.accounts.length === 1 && !found.data.next ? found.data.accounts[0].account_id : undefined;
  const account = isOwn ? now.account : chosen.account ?? only;
  const columns = [
    text(t('Account'), ({ account_id: id }) => html`<a href=${link('account', { account: id })}>${id}</a>`, 6),
    text(t('Name'), 'name', 24),
    text(t('Credit code'), 'uscc', 13),
  ];
  /** @param {Row} of */
  const list = (of) => html`<${Table} title=${t('Found')} columns=${columns} rows=${of.accounts} empty=${t('No matching account that you are allowed to see')} />
    ${of.next && html`<p class="note">${t('More accounts may match. Type more of the name to narrow the search.')}</p>`}`;
  return html`
    ${!isOwn && html`<section class="asking"><${Ask} label=${t('Name, credit code or number')} action=${t('Find')}
      value=${chosen.find ?? chosen.account} onTyped=${find} /></section>`}
    ${account
      ? html`<${Overview} account=${account} />${now.role !== 'bank' && html`<${SetAside} account=${account} />`}<${Statement} account=${account} chosen=${chosen} />`
      : chosen.find && html`<${Section} name="found" title=${t('Found')} got=${found} show=${list} />`}`;
}

/**
 * Describes the lists that are shown only when they have rows. Each entry has the list's key in the response,
 * its title and its columns.
 * @param {boolean} isConfirmed
 * @returns {[string, string, Column[]][]}
 */
const occasional = (isConfirmed) => [
  ['restrictions', t('Restrictions'), [
    text(t('Number'), 'restriction_id'), text(t('Type'), (of) => named(of.scope, 'RESTRICTION_SCOPE_')), text(t('By'), (of) => (of.by_exchange ? t('the exchange') : t('the registry'))),
    text(t('Reason'), 'reason', 14), text(t('Document'), 'document', 14), text(t('Since'), (of) => moment(of.imposed_at_ms), 11),
  ]],
  ['held_trades', t('Held trades'), [
    text(t('Date'), 'date'), text(t('Trade'), 'trade_number'), text(t('Buyer'), (of) => accountNamed(of.buyer_account), 13), text(t('Seller'), (of) => accountNamed(of.seller_account), 13),
    figure(t('Tonnes'), 'quantity_tco2e'), figure(t('Price'), 'price_yuan'), text(t('Reason'), (of) => heldFor(of.reason)),
  ]],
  ['pledges', t('Pledges'), [
    text(t('Pledge'), ({ pledge_id: pledge }) => html`<a href=${link('pledges', { pledge })}>${pledge}</a>`),
    text(t('State'), (of) => (isConfirmed ? named(of.status, 'PLEDGE_STATUS_') : t('Cannot be verified now')), 10),
    text(t('Pledgee'), (of) => bankNamed(of.pledgee_bank), 11), text(t('Instrument'), 'instrument'), figure(t('Tonnes'), 'quantity_tco2e'),
  ]],
  ['freezes', t('Frozen by a court'), [
    text(t('Court'), 'court', 14), text(t('Document'), 'document', 14), text(t('Since'), (of) => moment(of.imposed_at_ms), 11),
    { title: t('Tonnes'), cell: (of) => (of.what === 'tonnes' ? grouped(of.frozen_tco2e) : of.what === 'pledge' ? t('a pledge') : of.what === 'money' ? '' : t('the whole account')), isFigure: true },
    figure(t('Amount, CNY'), 'frozen_yuan', 9), figure(t('Queued, t'), 'queued_tco2e'), figure(t('Queued, CNY'), 'queued_yuan', 9), text(t('Last day'), 'expires_on_date'),
  ]],
  ['obligations', t('Compliance'), [text(t('Year'), 'year'), figure(t('Owed, t'), 'obligation_tco2e'), figure(t('Shortfall, t'), 'shortfall_tco2e'), text(t('Deadline'), deadline)]],
  ['surrenders', t('Pending surrenders'), [
    text(t('Number'), 'surrender_id'), text(t('State'), (of) => named(of.state, 'SURRENDER_STATE_')), text(t('Account'), (of) => accountNamed(of.account_id), 13), text(t('Year'), 'year'),
    text(t('Instrument'), 'instrument'), figure(t('Tonnes'), 'quantity_tco2e'), text(t('Source'), giver, 12),
  ]],
  ['repos', t('Repos'), [text(t('Number'), 'repo_id'), text(t('State'), (of) => named(of.state, 'REPO_STATE_')), text(t('Instrument'), 'instrument'), figure(t('Tonnes'), 'quantity_tco2e')]],
  ['withdrawals', t('Withdrawals'), [text(t('Bank'), (of) => bankNamed(of.bank_id), 11), figure(t('Amount, CNY'), 'amount_yuan', 9), text(t('Requested'), (of) => (of.reopened ? t('See the journal') : moment(of.requested_at_ms)), 11)]],
  ['claims', t('Owed to the risk reserve'), [text(t('Bank'), (of) => bankNamed(of.bank_id), 11), figure(t('Amount, CNY'), 'claim_yuan', 9)]],
  ['tonnes_owed', t('Allowances owed to the risk reserve'), [text(t('Instrument'), 'instrument'), figure(t('Tonnes'), 'owed_tco2e')]],
  ['locked_proceeds', t('Proceeds locked for the risk reserve'), [
    text(t('Instrument'), 'instrument'), text(t('Bank'), (of) => bankNamed(of.bank_id), 11), figure(t('Amount, CNY'), 'amount_yuan', 9), text(t('Last day'), 'repay_by_date'),
  ]],
  ['pending_recalls', t('Pending recalls'), [text(t('Instrument'), 'instrument'), figure(t('Tonnes'), 'quantity_tco2e')]],
  ['reservations', t('Reserved for orders'), [
    text(t('Instrument'), 'instrument'), figure(t('Tonnes'), 'quantity_tco2e'), text(t('Bank'), (of) => bankNamed(of.bank_id), 11), figure(t('Amount, CNY'), 'amount_yuan', 9),
  ]],
  ['objections', t('Objections'), [text(t('Date'), 'date'), text(t('Reason'), 'text', 30)]],
  ['proposals', t('Approvals'), [text(t('Number'), 'proposal_id'), text(t('Proposed by'), 'maker', 11), text(t('Expires'), (of) => moment(of.expires_at_ms), 11)]],
];

/** Shows the account's daily limits and closure, if it has any. @param {{ of: Row }} props */
function Standing({ of }) {
  if (!of.daily_yuan && !of.closed_at_ms) return null;
  /** @param {string} used */
  const today = (used) => t('used today: {used}', { used: grouped(used) });
  return html`<div class="words"><${Facts} facts=${[
    !!of.closed_at_ms && [t('Account closed'), moment(of.closed_at_ms), of.closure_document, 'attention'],
    !!of.successor_account_id && [t('Successor'), accountNamed(of.successor_account_id)],
    !!of.daily_yuan && [t('Daily limit for one person, t'), grouped(of.daily_tco2e), today(of.used_today_tco2e)],
    !!of.daily_yuan && [t('Daily limit for one person, CNY'), grouped(of.daily_yuan), today(of.used_today_yuan)],
  ]} /></div>`;
}

/** @param {{ account: string }} props */
function Overview({ account }) {
  const got = useView('overview', { account });
  const isConfirmed = useConfirmed(got);
  const holdings = [
    text(t('Instrument'), 'instrument'), figure(t('Total'), 'total_tco2e'), figure(t('Registered'), 'registered_tco2e'),
    figure(t('Trading'), 'trading_tco2e'), figure(t('Pending in'), 'pending_in_tco2e'), figure(t('Pledged'), 'pledged_tco2e'),
    figure(t('Frozen'), 'frozen_tco2e'), figure(t('Pending out'), 'pending_out_tco2e'), figure(t('Close'), 'close_yuan'), figure(t('Value, CNY'), 'value_yuan'),
  ];
  const cash = [text(t('Bank'), (of) => bankNamed(of.bank_id), 11), figure(t('Available, CNY'), 'available_yuan'), figure(t('Pending out, CNY'), 'pending_out_yuan')];
  /** @param {string} title @param {Column[]} columns @param {Row[]} rows @param {string} [empty] */
  const part = (title, columns, rows, empty) => html`<div class=${columns.length > COLUMNS_IN_A_HALF ? 'across' : undefined}>
    <h3>${title}</h3><${Table} title=${title} columns=${columns} rows=${rows} empty=${empty} /></div>`;
  /** @param {Row} of */
  const show = (of) => html`
    <${Facts} large facts=${[
      !!of.holdings && [t('Value of the holdings, CNY'), grouped(of.total_value_yuan)],
      [t('Account'), of.account_id, named(of.kind, 'ACCOUNT_KIND_')],
      [t('Credit code'), html`<span class="code">${of.uscc}</span>`],
    ]} />
    <${Standing} of=${of} />
    ${of.holdings
      ? part(t('Holdings, t'), holdings, of.holdings, t('No holdings yet. Allowances are allocated by the province or bought on the exchange.'))
      : html`<${Empty}>${t('A bank sees only the cash that it holds and the allowances pledged to it.')}<//>`}
    <div class="columns">
      ${part(t('Cash'), cash, of.cash)}
      ${occasional(isConfirmed).map(([name, title, columns]) => of[name]?.length > 0 && part(title, columns, of[name]))}
    </div>
    ${of.pledges.length > 0 && html`<${PledgeNotice} />`}
    ${(of.pledges_cut || of.proposals_cut || of.held_trade_count > of.held_trades?.length) && html`<p class="note">${t('Long lists are truncated here.')}</p>`}`;
  return html`<${Section} name="overview" title=${got.data?.name ?? t('Account')} got=${got} show=${show} />`;
}

/**
 * Shows the account's locks and carry-over applications, newest first, if it has any.
 * @param {{ account: string }} props
 */
function SetAside({ account }) {
  /** @param {string} name @param {string} title @param {import('../read.js').Got} got @param {Column[]} columns */
  const part = (name, title, got, columns) => {
    // Hide two errors. `NOT_AUTHORISED` means that the role may not read these lists. `UNKNOWN_ACCOUNT` is
    // already shown in the overview section.
    const isTold = got.fault && !['NOT_AUTHORISED', 'UNKNOWN_ACCOUNT'].includes(got.fault.reason);
    return (got.data?.rows.length > 0 || isTold) && html`<${Section} name=${name} title=${title} got=${got}
      show=${(/** @type {Row} */ list) => html`<${Table} title=${title} columns=${columns} rows=${[...list.rows].reverse()} />`} />`;
  };
  return [
    part('locks', t('Allowances locked for a clearing house'), useList('locks', 'locks', { account }, LONG), [
      text(t('Number'), 'lock_id', 5), text(t('State'), (of) => named(of.state, 'LOCK_STATE_')), text(t('Account'), (of) => accountNamed(of.account_id), 13),
      text(t('Clearing house'), (of) => accountNamed(of.house_account_id), 13), text(t('Instrument'), 'instrument'), figure(t('Tonnes'), 'quantity_tco2e'),
      figure(t('Taken by the clearing house, t'), 'taken_tco2e', 14), text(t('Document'), 'reference', 14),
    ]),
    part('carry-overs', t('Carry-over applications'), useList('carry-overs', 'applications', { account }, LONG), [
      text(t('Number'), 'application_id', 5), text(t('State'), (of) => named(of.state, 'CARRY_OVER_STATE_')),
      text(t('Instrument'), (of) => `${of.from_instrument} → ${of.to_instrument}`, 13), figure(t('Tonnes'), 'quantity_tco2e'),
      text(t('Requested'), (of) => moment(of.applied_at_ms), 11), text(t('Reason'), 'reason', 14),
    ]),
  ];
}

/** @param {Row} entry */
const banksOf = ({ postings }) => [...new Set(/** @type {Row[]} */ (postings).flatMap(partiesOf))].filter((party) => party.startsWith('bank'));

/** @param {{ account: string, chosen: import('../route.js').Route['chosen'] }} props */
function Statement({ account, chosen }) {
  const from = chosen.from ?? dateOf(Date.now() - USUAL_PERIOD_MS);
  const period = { account, 'from-date': from, 'to-date': chosen.to };
  const within = useView('statement', period, LONG);
  // If the period starts before the registry's first record, request the statement again without a start date.
  const isEarly = within.fault?.reason === 'POSITION_BEFORE_RECORDS';
  const asked = isEarly ? { ...period, 'from-date': '' } : period;
  const whole = useView('statement', isEarly ? asked : null, LONG);
  const got = isEarly ? whole : within;
  /** @param {string} end */
  const typed = (end) => (/** @type {string} */ date) => go('account', { ...chosen, [end]: date });
  const tools = html`
    <${Ask} label=${t('From')} action=${t('Show')} value=${from} onTyped=${typed('from')} />
    <${Ask} label=${t('To')} action=${t('Show')} value=${chosen.to} hint=${t('today')} onTyped=${typed('to')} />
    <${Save} view="statement" list="entries" asked=${asked} name=${`statement-${account}`} />`;
  const columns = [
    text(t('Time'), (of) => moment(of.ledger_time_ms), 10),
    text(t('Type'), (of) => named(of.kind), 10),
    text(t('Trade'), (of) => (of.trade_number ? `${of.settlement_day} ${of.trade_number}` : ''), 9),
    text(t('Movements'), (of) => of.postings.map(posted).join('; '), 44),
    text(t('Bank'), (of) => partiesNamed(banksOf(of)), 11),
  ];
  /** @param {Row} of */
  const show = (of) => html`<${Table} title=${t('Statement')} columns=${columns} rows=${[...of.entries].reverse()} empty=${t('No movements in this period')} />`;
  return html`<${Section} name="statement" title=${t('Statement')} got=${got} tools=${tools} show=${show} />`;
}
