// The forms for emissions, surrenders, offsets, carry-over, and the documents that prove them.
import assert from 'node:assert/strict';
import { byTwo, issue, market, officer } from '../../cluster.js';
import { INSTRUMENT as instrument, newCode, withService } from '../../market.js';
import { BANK, DOCUMENT, EVIDENCE, OFFICER, PROVINCE, REASON, booked, firm, shows, steps, today, upload } from './driver.js';
import { holds, openFirm } from './firms.js';

const year = 2020;

/** Reports an offset as the bridge from the CCER registry does. Returns its number. */
async function receiveOffset(account) {
  await byTwo('parameter set ccer-bridge on --document 通知');
  await issue('bridge', 'ccer');
  const { uscc } = await officer(`account get --account ${account}`);
  const item = {
    reference: 'R1', account_id: account, uscc, project: 'P1', project_name: '海上风电', project_type: '风电', owner_uscc: newCode(),
    registered_date: '2025-03-01', quantity_tco2e: 100,
  };
  return (await withService('bridge-ccer', 'offset', 'OffsetService', (call) => call('ReceiveOffset', { item }))).offset.offset_id;
}

export async function surrenders(t) {
  const { alone, approved } = steps(t);
  const [account, helper] = await Promise.all([openFirm('鄂州发电有限公司', { registered: 5000 }), openFirm('咸宁发电有限公司', { registered: 1000 })]);
  const { account_id: pool } = await officer('compliance province --province 42');
  await byTwo(`instrument issue --account ${pool} --instrument ${instrument} --quantity 1000 --document 通知`);
  const owes = (values) => shows(`compliance obligation --account ${account} --year ${year}`, values);
  const entry = await alone(PROVINCE, 'compliance record-emissions', { account, year, tonnes: 2000, file: EVIDENCE }, owes({ shortfall_tco2e: '2000' }));
  await approved(PROVINCE, 'compliance allocate', { account, kind: 'true-up', instrument, quantity: 300, ...DOCUMENT }, holds(account, { registered_tco2e: '5300' }));
  const { proposal_id: proposal } = await alone(PROVINCE, 'compliance allocate', { account, kind: 'true-up', instrument, quantity: 1, document: '登记字第二号' }, (outcome) => {
    assert.match(outcome.request.review.effect, /鄂州发电有限公司/);
    return booked('proposed')(outcome);
  });
  await alone(PROVINCE, 'control withdraw', { proposal }, booked('proposal_withdrawn', { proposal_id: proposal }));
  await approved(OFFICER, 'compliance carry-entitlement', { account, instrument, given: 50, ...DOCUMENT }, booked('entitlement_carried', { given_tco2e: 50 }));
  await alone(PROVINCE, 'compliance entitlement', { account, year }, ({ request }) => assert.match(JSON.stringify(request.result), /\b350\b/));
  for (const quantity of [100, 0]) {
    await approved(OFFICER, 'compliance pending-recall', { account, instrument, quantity, ...DOCUMENT }, booked('pending_recall_set', { quantity_tco2e: quantity }));
  }
  for (const [who, values] of [[firm(account), {}], [PROVINCE, { account }]]) {
    await alone(who, 'compliance notice', { year, ...values }, async ({ download }) => assert.match(await download('notice.txt'), /鄂州发电有限公司/));
  }
  await approved(OFFICER, 'compliance recall', { account, instrument, quantity: 100, ...DOCUMENT }, holds(account, { registered_tco2e: '5200' }));

  const apply = async (values) => (await alone(firm(account), 'compliance apply', { year, ...values }, booked('surrender_applied', { quantity_tco2e: values.quantity }))).surrender_id;
  await alone(PROVINCE, 'compliance decline', { surrender: await apply({ instrument, quantity: 500 }), ...REASON }, holds(account, { registered_tco2e: '5200' }));
  const offset = await receiveOffset(account);
  const ofOffset = await alone(firm(account), 'compliance apply', { year, offset, quantity: 40 }, booked('offset_applied', { offset_id: offset }));
  await alone(firm(account), 'offset release', { offset, quantity: 10 }, shows(`offset list --account ${account}`, { left_tco2e: '50' }, ({ offsets }) => offsets[0]));
  await alone(PROVINCE, 'compliance decline', { surrender: ofOffset.surrender_id, ...REASON }, owes({ pending_reductions_tco2e: '0' }));

  const askHelp = async () => (await alone(firm(account), 'compliance ask-help', { helper, year, instrument, quantity: 200 }, booked('help_asked', { quantity_tco2e: 200 }))).surrender_id;
  const refused = await askHelp();
  await alone(firm(helper), 'compliance decline-help', { surrender: refused, ...REASON }, booked('help_declined', { surrender_id: refused }));
  const asked = await alone(OFFICER, 'compliance ask-help', { account, helper, year, instrument, quantity: 9 }, booked('help_asked', { quantity_tco2e: 9 }));
  await alone(OFFICER, 'compliance decline-help', { account, surrender: asked.surrender_id, ...REASON }, booked('help_declined', { surrender_id: asked.surrender_id }));
  const helped = await askHelp();
  await alone(firm(helper), 'compliance give-help', { surrender: helped }, holds(helper, { registered_tco2e: '800' }));
  await alone(PROVINCE, 'compliance approve', { surrender: helped }, owes({ shortfall_tco2e: '1800' }));
  const surrender = await apply({ instrument, quantity: 1500 });
  await alone(PROVINCE, 'compliance approve', { surrender }, owes({ shortfall_tco2e: '300' }));
  await approved(PROVINCE, 'compliance entrust', { account, year, instrument, quantity: 400, ...DOCUMENT }, owes({ shortfall_tco2e: '0' }));
  await alone(firm(account), 'certificate surrender', { surrender }, booked('surrender_certified'));
  await alone(firm(account), 'certificate compliance', { year }, booked('compliance_certified'));
  await approved(OFFICER, 'compliance correct-emissions', { account, corrects: entry.emissions_id, tonnes: 1900, file: EVIDENCE, ...DOCUMENT }, owes({ excess_tco2e: '100' }));
  await approved(OFFICER, 'compliance return-excess', { account, surrender, quantity: 100, ...DOCUMENT }, owes({ excess_tco2e: '0' }));
  const transfer = { cause: 'division', from: helper, to: account, instrument, quantity: 50, liable: helper, file: EVIDENCE, ...DOCUMENT };
  await approved(PROVINCE, 'compliance transfer', transfer, holds(helper, { registered_tco2e: '750' }));
}

export async function carryOver(t) {
  const { alone, approved } = steps(t);
  const account = await openFirm('孝感热电有限公司', { registered: 5000 });
  const to = 'CEA-2025';
  await byTwo(`instrument register --instrument ${to} --reference-price 60.00`);
  await byTwo(`parameter set carry-over-deadline ${market.MATURITY} --year 2025 --document 通知`);
  // The ledger accepts an imported holding only if the sales period began before its first settlement day.
  await byTwo('parameter set carry-over-sales-from 2021-01-01 --year 2025 --document 通知');
  const file = upload('结转名单.csv', `account_id,sector,net_sold_tco2e,taken_over_tco2e\n${account},power,0,5000\n`);
  await approved(OFFICER, 'carry-over fix-limits', { file, to, ...DOCUMENT }, booked('carry_over_limit_fixed', { limit_tco2e: 5000 }));
  const apply = async () => (await alone(firm(account), 'carry-over apply', { from: instrument, to, quantity: 700 }, booked('carry_over_applied', { quantity_tco2e: 700 }))).application_id;
  await alone(firm(account), 'carry-over decline', { application: await apply(), ...REASON }, holds(account, { registered_tco2e: '5000' }));
  await approved(OFFICER, 'carry-over process', { applications: await apply(), ...DOCUMENT }, holds(account, { registered_tco2e: '700' }, to));
}

export async function documents(t) {
  const { alone } = steps(t);
  const account = await openFirm('随州建材有限公司', { registered: 1000, yuan: 100 });
  const cancelled = { instrument, quantity: 25, beneficiary: '武汉马拉松', ...REASON };
  const { cancellation_id: cancellation } = await alone(firm(account), 'compliance cancel', cancelled, booked('units_cancelled', { quantity_tco2e: 25 }));
  const { proof } = await alone(firm(account), 'certificate cancellation', { cancellation }, async (outcome) => {
    booked('cancellation_certified')(outcome);
    return { proof: await outcome.download('certificate.tlog-proof') };
  });
  await alone(BANK, 'verify', { file: upload('证书.txt', proof ?? '') }, ({ request }) => assert.match(JSON.stringify(request.result), /武汉马拉松/));
  await alone(BANK, 'certificate renew', { file: upload('证书.txt', proof ?? '') }, async ({ download }) => assert.match(await download('certificate.html'), /武汉马拉松/));
  const period = { 'from-date': today(), 'to-date': today() };
  await alone(firm(account), 'certificate statement', period, booked('statement_certified'));
  await alone('auditor-1', 'journal policy page', {}, async ({ download }) => assert.match(await download('verifier.html'), /ets\.example\/registry/));
  for (const [who, values] of [[firm(account), period], [BANK, { account, ...period }]]) await alone(who, 'query statement', values, isWorkbook('statement.xlsx'));
}

export const isWorkbook = (name) => async ({ download }) => assert.match(await download(name), /^PK/);
