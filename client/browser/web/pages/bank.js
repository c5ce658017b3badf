// The page of a settlement bank: its balance, a day's payments and pending withdrawals.
import { html } from '../vendor/ui.js';
import { fen, grouped, moment } from '../format.js';
import { accountNamed } from '../names.js';
import { DayChoice, Empty, Facts, Save, Section } from '../parts.js';
import { useList, useView } from '../read.js';
import { go } from '../route.js';
import { Table, figure, text } from '../table.js';
import { t } from '../words.js';

/** @import { Row } from '../line.js' */

/** @param {import('../route.js').PageProps} props */
export const Page = ({ chosen }) => html`<${Balance} /><${Payments} chosen=${chosen.date} /><${Withdrawals} />`;

function Balance() {
  /** @param {Row} of */
  const show = ({ banks: [bank] }) => html`<${Facts} large facts=${[
    [t('Ledger balance, CNY'), grouped(bank.expected_yuan)],
    [t('Reported, CNY'), grouped(bank.reported_yuan), bank.reported_as_of_date],
    [t('Bank\'s last reported balance minus current ledger balance, CNY'), grouped(bank.difference_yuan), '', fen(bank.difference_yuan) ? 'attention' : ''],
  ]} />`;
  const got = useView('reconciliation', {});
  return html`<${Section} name="balance" title=${got.data?.banks[0].name ?? t('Bank')} got=${got} show=${show} />`;
}

/** @param {{ chosen?: string }} props */
function Payments({ chosen }) {
  const days = useView('days', {});
  /** @type {Row[]} */
  const all = days.data?.days ?? [];
  const asked = chosen ?? all[0]?.date;
  // An older day is not in the list of recent days, so its state is unknown here. Request its payments anyway: the
  // registry returns an error if the day is not delivered.
  const isDelivered = !!asked && all.every((of) => of.date !== asked || ['DELIVERED', 'FINAL'].includes(of.state));
  const payments = useView('payments', isDelivered ? { date: asked } : null, { isLong: true });
  const date = payments.data?.date ?? asked;
  const tools = date && html`<${DayChoice} date=${date} days=${days.data} onChosen=${(/** @type {string} */ to) => go('bank', { date: to })} />
    ${payments.data && html`<${Save} view="payments" list="payments" asked=${{ date }} name=${`payments-${date}`} />`}`;
  if (!isDelivered) {
    const told = date ? t('Available after delivery') : t('The registry has not opened a settlement day yet.');
    return html`<${Section} name="payments" title=${t('Payments')} got=${days} tools=${tools} show=${() => html`<${Empty}>${told}<//>`} />`;
  }
  /** @param {Row} line @param {boolean} pays */
  const amount = (line, pays) => (line.net_yuan.startsWith('-') === pays ? grouped(line.net_yuan.replace('-', '')) : '');
  const columns = [
    text(t('Account'), (line) => accountNamed(line.account_id), 13),
    { title: t('Receives, CNY'), cell: (/** @type {Row} */ line) => amount(line, false), isFigure: true },
    { title: t('Pays, CNY'), cell: (/** @type {Row} */ line) => amount(line, true), isFigure: true },
  ];
  /** @param {Row} of */
  const show = (of) => html`
    ${of.verdict && html`<p class="attention">${of.verdict}</p>`}
    <${Facts} facts=${[
      [t('Receives, CNY'), grouped(of.received_yuan)],
      [t('Pays, CNY'), grouped(of.paid_yuan)],
      [t('Net, CNY'), grouped(of.net_yuan)],
      [t('Between banks, CNY'), grouped(of.interbank_yuan)],
    ]} />
    <${Table} title=${t('Payments')} columns=${columns} rows=${of.payments} empty=${t('No account of this bank traded on this day')} />`;
  return html`<${Section} name="payments" title=${t('Payments')} got=${payments} tools=${tools} show=${show} />`;
}

function Withdrawals() {
  const columns = [
    text(t('Number'), 'withdrawal_id'),
    text(t('Account'), (of) => accountNamed(of.account_id), 13),
    figure(t('Amount, CNY'), 'amount_yuan', 10),
    text(t('Requested'), (of) => (of.reopened ? t('See the journal') : moment(of.requested_at_ms)), 11),
  ];
  /** @param {Row} of */
  const show = (of) => {
    /** @type {Row[]} */
    const rows = of.rows;
    const [frozen, reopened] = ['account_frozen', 'reopened']
      .map((mark) => rows.filter((row) => row[mark]).map((row) => row.withdrawal_id).join(', '));
    return html`
      ${frozen && html`<p class="attention">${t('Do not pay these withdrawals, because a court has frozen the account:')} ${frozen}</p>`}
      ${reopened && html`<p class="attention">${t('These withdrawals were reopened by a reversal. Before you pay, check whether you have already paid them:')} ${reopened}</p>`}
      <${Table} title=${t('Withdrawals')} columns=${columns} rows=${rows} empty=${t('Nothing is pending')} />`;
  };
  return html`<${Section} name="withdrawals" title=${t('Withdrawals')} got=${useList('withdrawals', 'withdrawals', {})}
    show=${show} />`;
}
