// The forms for accounts, proposals, money and court orders.
import assert from 'node:assert/strict';
import { serve } from '../../browser.js';
import { issue, market } from '../../cluster.js';
import { INSTRUMENT as instrument, newCode } from '../../market.js';
import { BANK, CHECKER, DOCUMENT, EVIDENCE, EXCHANGE, OFFICER, REASON, booked, firm, json, shows, steps, today, upload } from './driver.js';
import { hasMoney, holds, openFirm } from './firms.js';

const books = (values) => shows('cash reconciliation --bank 102', values, ({ banks }) => banks[0]);
const statement = (reference, account) => upload('对账单.csv', `交易日期,交易流水号,贷方发生额,借方发生额,附言\n${today()},${reference},400.00,,入金 登记账户：${account}\n`);

/** Only a bank books the money that it receives. */
const isStoppedEarly = (t, who, entered) => t.test(`cash deposit (${who}) is refused before its confirmation`, async () => {
  const { id } = await json(await serve(t, who), 'review', { command: 'cash deposit', entered: { ...entered, amount: '1', 'bank-reference': 'N1' } });
  assert.ok(!id, 'the review accepts a deposit that this role may not book');
});

export async function accounts(t) {
  const { alone, approved } = steps(t);
  const account = await openFirm('江城电力有限公司', { registered: 1000 });
  const has = (values) => shows(`account get --account ${account}`, values);
  await alone(firm(account), 'account move', { instrument, from: 'registered', quantity: 100 }, holds(account, { trading_tco2e: '100' }));
  await alone(firm(account), 'consent give', { bank: 102, until: market.MATURITY }, booked('consent_set', { account_id: account, until_date: market.MATURITY }));
  await alone(BANK, 'consent show', { account }, ({ request }) => assert.match(JSON.stringify(request.result), new RegExp(`${account}`)));
  await alone(firm(account), 'consent end', { bank: 102 }, shows(`consent list --account ${account}`, { consents: [] }));
  await approved(OFFICER, 'account change', { account, name: '江城能源有限公司', ...DOCUMENT }, has({ name: '江城能源有限公司' }));
  await approved(OFFICER, 'account sectors', { account, sectors: 'power,steel', ...DOCUMENT }, booked('sectors_set', { account_id: account }));
  await approved(OFFICER, 'account limits', { account, tonnes: 5000, yuan: '8000', ...DOCUMENT }, has({ daily_tco2e: '5000', daily_yuan: '8000.00' }));
  for (const who of [OFFICER, EXCHANGE]) {
    const { event: restriction } = await approved(who, 'account restrict', { account, scope: 'trading', ...REASON, ...DOCUMENT }, booked('account_restricted', { account_id: account }));
    await approved(who, 'account lift', { account, restriction, ...DOCUMENT }, has({ restrictions: [] }));
  }

  const uscc = newCode();
  const { account_id: empty } = await alone(OFFICER, 'account open', { uscc, name: '汉口水泥有限公司', kind: 'emitter' }, booked('account_opened', { uscc }));
  await approved(OFFICER, 'compliance assign-province', { account: empty, province: 42, ...DOCUMENT }, booked('province_assigned', { account_id: empty, province: 42 }));
  // A firm of a province can be closed only after its recent emissions are recorded.
  const thisYear = Number(today().slice(0, 4));
  for (const year of [thisYear - 1, thisYear]) {
    await approved(OFFICER, 'compliance record-emissions', { account: empty, year, tonnes: 0, file: EVIDENCE }, booked('emissions_recorded', { account_id: empty }));
  }
  await approved(OFFICER, 'account close', { account: empty, successor: account, ...DOCUMENT }, shows(`account get --account ${empty}`, { successor_account_id: account }));

  await approved(OFFICER, 'instrument register', { instrument: 'CEA-2024', 'reference-price': '60' }, booked('instrument_registered', { instrument: 'CEA-2024' }));
  await approved(OFFICER, 'instrument usable-until', { instrument: 'CEA-2024', date: market.MATURITY }, booked('usable_until_set', { usable_until_date: market.MATURITY }));
  await approved(OFFICER, 'control person', { person: '工号一', identities: 'registry/officer-8,registry/officer-9', ...DOCUMENT }, booked('person_registered', { person: '工号一' }));
  const issuance = { account, instrument, quantity: 70, ...DOCUMENT };
  const { event } = await approved(OFFICER, 'instrument issue', issuance, booked('issued', { account_id: account, quantity_tco2e: 70 }));
  await approved(OFFICER, 'cash reverse', { event, ...DOCUMENT }, holds(account, { total_tco2e: '1000' }));
  for (const [who, command, values, kind] of [[CHECKER, 'control decline', REASON, 'declined'], [OFFICER, 'control withdraw', {}, 'proposal_withdrawn']]) {
    const { proposal_id: proposal } = await alone(OFFICER, 'instrument issue', issuance, booked('proposed'));
    await alone(who, command, { proposal, ...values }, booked(kind, { proposal_id: proposal }));
  }
  const { proposal_id: proposal } = await alone(EXCHANGE, 'account restrict', { account, scope: 'trading', ...REASON, ...DOCUMENT }, booked('proposed'));
  await alone(EXCHANGE, 'control withdraw', { proposal }, booked('proposal_withdrawn', { proposal_id: proposal }));
  await approved(OFFICER, 'parameter set', { name: 'minimum-group', value: 12, ...DOCUMENT },
    shows('parameter list', { value: '12' }, ({ parameters }) => parameters.find(({ name }) => name === 'minimum-group')));
}

export async function money(t) {
  const { alone, approved } = steps(t);
  const account = await openFirm('汉阳热电有限公司');
  await issue('firm', `${account}-b`);
  await alone(BANK, 'cash deposit', { account, amount: '10,000', 'bank-reference': 'D1' }, hasMoney(account, '10000.00'));
  const withdrawn = booked('withdrawal_requested', { account_id: account, amount_yuan: '1000.00' });
  const paid = await approved(firm(account), 'cash withdraw', { bank: 102, amount: 1000, propose: 'on' }, withdrawn, `firm-${account}-b`);
  await alone(BANK, 'cash confirm-withdrawal', { withdrawal: paid.withdrawal_id }, booked('withdrawal_confirmed', { withdrawal_id: paid.withdrawal_id }));
  const unpaid = await approved(OFFICER, 'cash withdraw', { account, bank: 102, amount: 1000, propose: 'on' }, withdrawn);
  await alone(BANK, 'cash reject-withdrawal', { withdrawal: unpaid.withdrawal_id, ...REASON }, hasMoney(account, '9000.00'));
  const { event } = await approved(OFFICER, 'cash fee', { account, bank: 102, amount: 50, ...DOCUMENT }, booked('fee_charged', { account_id: account, amount_yuan: '-50.00' }));
  await approved(OFFICER, 'cash reverse', { event, ...DOCUMENT }, hasMoney(account, '9000.00'));

  const payment = { 'bank-reference': 'S1' };
  await alone(BANK, 'cash suspense deposit', { amount: 300, reference: '付款人不明', ...payment }, books({ suspense_yuan: '300.00' }));
  await approved(OFFICER, 'cash suspense allocate', { account, bank: 102, amount: 100, ...payment, ...DOCUMENT }, hasMoney(account, '9100.00'));
  await approved(OFFICER, 'cash suspense return', { bank: 102, amount: 200, ...payment, ...DOCUMENT }, books({ suspense_yuan: '0.00' }));
  await alone(BANK, 'bank import', { files: statement('I1', account) }, hasMoney(account, '9500.00'));
  // A report below the books would stop the later tests' withdrawals at this bank.
  await alone(BANK, 'cash report', { date: today(), balance: '98765432109.78' }, books({ reported_yuan: '98765432109.78' }));
  await approved(OFFICER, 'bank open', { bank: 901, name: '汉口银行' }, booked('bank_opened', { bank_id: 901 }));
  await alone(BANK, 'bank set-account', { 'bank-account': '3100 0100 02' }, booked('settlement_account_set', { bank_account: '3100010002' }));
  await issue('bank', '901-a');
  await issue('bank', '901-b');
  await approved('bank-901-a', 'bank second-person', { set: 'on', ...DOCUMENT }, booked('bank_second_person_set', { bank_id: 901, is_required: true }), 'bank-901-b');
  await isStoppedEarly(t, OFFICER, { account: `${account}`, bank: '102' });
}

export async function courtOrders(t) {
  const { approved } = steps(t);
  const [account, to] = await Promise.all([openFirm('青山钢铁有限公司', { registered: 1000, yuan: 1000 }), openFirm('武昌贸易有限公司')]);
  const order = { court: '武汉市中级人民法院', account, ...DOCUMENT };
  const frozen = booked('frozen', { account_id: account });
  const { freeze_id: freeze } = await approved(OFFICER, 'freeze impose', { ...order, instrument, quantity: 500, until: today() }, frozen);
  await approved(OFFICER, 'freeze renew', { freeze, until: market.MATURITY, ...DOCUMENT }, booked('freeze_expiry_set', { freeze_id: freeze, expires_on_date: market.MATURITY }));
  await approved(OFFICER, 'freeze execute', { freeze, to, quantity: 200, file: EVIDENCE, ...DOCUMENT }, holds(to, { registered_tco2e: '200' }));
  await approved(OFFICER, 'freeze lift', { freeze, ...DOCUMENT }, holds(account, { registered_tco2e: '800', frozen_tco2e: '0' }));
  const { freeze_id: ofMoney } = await approved(OFFICER, 'freeze impose', { ...order, bank: 102, amount: 600 }, frozen);
  await approved(OFFICER, 'freeze pay', { freeze: ofMoney, amount: 600, payee: '法院执行款专户', file: EVIDENCE, ...DOCUMENT }, (outcome) => {
    assert.match(outcome.request.result.notes.join(), /600\.00/);
    return booked('frozen_money_paid', { amount_yuan: '600.00' })(outcome);
  });
}
