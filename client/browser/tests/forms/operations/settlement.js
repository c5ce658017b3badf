// The forms of a settlement day that has a dispute, held trades and an objection. Its low close lets a pledge default.
import assert from 'node:assert/strict';
import { approve, byTwo, market, officer, setClockAhead, until } from '../../cluster.js';
import { INSTRUMENT as instrument, allot, deposit, holder } from '../../market.js';
import { isWorkbook } from './compliance.js';
import { BANK, CHECKER, DOCUMENT, EVIDENCE, EXCHANGE, OFFICER, PROVINCE, REASON, booked, firm, shows, skipped, steps, today, upload } from './driver.js';
import { activePledge, pledgeHas } from './financing.js';
import { claim, insure } from './green-finance.js';
import { hasMoney, holds, openFirm } from './firms.js';

const HEADER = '成交编号,交易方式,交易品种,买方账户,卖方账户,买方结算银行,卖方结算银行,成交量（吨）,成交价（元/吨）,成交时间';
const CURE_PERIOD_MS = 86_400_000;
const hasPassed = (ms) => until('a deadline to pass', () => Date.now() > ms);

const rowsOf = (date, price) => (number, from, to, tonnes, sellerBank = 102) => [number, '挂牌协议', instrument, to, from, 102, sellerBank, tonnes, price, `${date} 10:00`].join();
const file = (...rows) => upload('成交记录.csv', [HEADER, ...rows].join('\n'));

/** Expects the review to show a text, and then applies the next check. */
const reviewed = (pattern, check) => (outcome) => {
  assert.match(JSON.stringify(outcome.request.review), pattern);
  return check(outcome);
};

/** Runs the forms that need a day after the pledge's default. Returns the proceeds of the sold collateral. */
async function nextDay(t, { alone, approved }, { seller, buyer, short, pledgor, pledge, price }) {
  const date = today();
  // The day needs a second officer only if it skips a trading day.
  const opening = officer(`day open --date ${date}`).then((result) => result.proposal_id && approve(CHECKER, result));
  const isOpen = await opening.then(() => true, (error) => {
    assert.match(`${error.message}${error.stdout}`, /NOT_TRADING_DAY|DAY_ORDER/);
    return false;
  });
  if (!isOpen) {
    for (const command of ['price set-previous-close', 'pledge sell', 'day settle', 'day shorten-topups']) {
      skipped.add(command);
      await t.test(command, { skip: 'no further settlement day can be opened today' });
    }
    return 0;
  }
  const row = rowsOf(date, price);
  const dayHas = (values) => shows(`day show --date ${date}`, values);
  await byTwo('instrument register --instrument CEA-2022 --reference-price 60.00');
  await approved(EXCHANGE, 'price set-previous-close', { date, instrument: 'CEA-2022', price: 45, ...DOCUMENT }, booked('previous_close_set', { price_yuan: '45.00' }));
  const [sale, single, held] = [row(11, pledgor, buyer, 100), row(12, seller, buyer, 17), row(13, short, buyer, 10)];
  await alone(EXCHANGE, 'pledge sell', { pledge, date, trade: file(sale) }, reviewed(/"100"/, holds(pledgor, { pledged_tco2e: '900' })));
  await alone(EXCHANGE, 'day settle', { date, trade: file(single) }, reviewed(/"17"/, holds(buyer, { total_tco2e: '137' })));
  await alone(EXCHANGE, 'day submit', { date, trades: file(held) }, dayHas({ state: 'OPEN' }));
  await alone(EXCHANGE, 'day manifest', { date, trades: file(held) }, dayHas({ state: 'CLOSED' }));
  await officer(`day clear --date ${date}`);
  await alone(EXCHANGE, 'day confirm', { date, trades: file(sale, single, held) }, dayHas({ state: 'CONFIRMED' }));
  await alone(EXCHANGE, 'day deliver', { date }, dayHas({ held_count: 1 }));
  await approved(OFFICER, 'day shorten-topups', { date, minutes: 45, ...DOCUMENT }, booked('topups_shortened'));
  return 100 * price;
}

export async function settlement(t) {
  const forms = steps(t);
  const { alone, approved } = forms;
  const date = market.DAY;
  const [seller, buyer, late, poor, short, pledgor, reserve] = await Promise.all([
    openFirm('十堰发电有限公司', { trading: 1000 }), openFirm('荆门水泥有限公司', { yuan: 50_000 }), openFirm('黄冈铝业有限公司'), openFirm('恩施建材有限公司'),
    openFirm('仙桃热电有限公司'), openFirm('潜江化工有限公司', { registered: 1000, yuan: 9000 }), holder('风险准备配额账户', 1000, 'institution'),
  ]);
  await byTwo(`parameter set reserve-account ${reserve} --document 通知`);
  await byTwo(`parameter set trading-fee 1 --from ${date} --document 通知`);
  await byTwo('parameter set margin-volume 10 --document 通知');
  const price = Math.floor(market.PRICE) - 2;
  const pledge = await activePledge(forms, pledgor, { 'warning-price': price + 1, 'cure-period': '1d' });
  const insured = await insure(forms, price + 1);

  const row = rowsOf(date, price);
  const held = [row(2, seller, late, 10), row(3, seller, poor, 10), row(4, short, buyer, 10)];
  const [wrong, right] = [file(row(1, seller, buyer, 11), ...held), file(row(1, seller, buyer, 10, 103), ...held)];
  const dayHas = (values) => shows(`day show --date ${date}`, values);

  const auction = { date, side: 'sell', instrument, quantity: 100, 'lowest-price': price, hours: '09:00-09:30', reference: '竞价公告一号' };
  await alone(EXCHANGE, 'auction announce', { ...auction, account: seller }, booked('auction_announced', { quantity_tco2e: 100 }));
  const { account_id: pool } = await officer('compliance province --province 42');
  await approved(PROVINCE, 'auction announce', { ...auction, quantity: 50, hours: '14:00-15:00', reference: '竞价公告二号' }, booked('auction_announced', { account_id: pool, quantity_tco2e: 50 }));
  await approved(OFFICER, 'day open', { date, 'topup-window': '1s' }, dayHas({ state: 'OPEN' }));
  await approved(OFFICER, 'day suspend', { date }, dayHas({ state: 'SUSPENDED' }));
  await approved(OFFICER, 'day resume', { date }, dayHas({ state: 'OPEN' }));
  await alone(EXCHANGE, 'day submit', { date, trades: wrong }, dayHas({ trade_count: 4 }));
  await alone(EXCHANGE, 'day manifest', { date, trades: wrong }, dayHas({ state: 'CLOSED' }));
  await alone(OFFICER, 'day clear', { date }, dayHas({ state: 'CLEARED' }));
  await alone(EXCHANGE, 'day confirm', { date, trades: right, dispute: 'on' }, dayHas({ state: 'DISPUTED' }));
  await alone(EXCHANGE, 'day amend', { date, trade: 1, replacement: file(row(1, seller, buyer, 10, 103)), ...REASON }, reviewed(/挂牌协议/, dayHas({ quantity_tco2e: '40' })));
  await alone(EXCHANGE, 'day compare', { date, trades: right }, ({ request }) => assert.match(JSON.stringify(request.result), /成交一致/));
  await alone(EXCHANGE, 'day manifest', { date, trades: right }, dayHas({ state: 'CLOSED' }));
  await alone(OFFICER, 'day clear', { date }, dayHas({ state: 'CLEARED' }));
  await alone(EXCHANGE, 'day confirm', { date, trades: right }, dayHas({ state: 'CONFIRMED' }));
  const delivered = await alone(OFFICER, 'day deliver', { date }, dayHas({ delivered_count: 1, held_count: 3 }));

  await deposit(late, 10 * price);
  await alone(OFFICER, 'day retry-held', { date, trades: 2 }, dayHas({ held_count: 2 }));
  await alone(BANK, 'cash reserve fund', { amount: 5000, 'bank-reference': 'R1', ...DOCUMENT }, booked('reserve_funded', { amount_yuan: '5000.00' }));
  await hasPassed(delivered.topup_deadline_ms ?? 0);
  await approved(OFFICER, 'cash reserve use', { date, trade: 3, ...DOCUMENT }, dayHas({ held_count: 1 }));
  await alone(OFFICER, 'day fail-held', { date, trades: 4 }, booked('tonnes_covered'));
  await deposit(poor, 10 * price);
  await alone(firm(poor), 'cash reserve repay', { bank: 102, amount: 10 * price }, shows(`query overview --account ${poor}`, { claims: [] }));
  await allot(short, 10);
  await alone(firm(short), 'cash return-tonnes', { instrument, quantity: 10 }, holds(reserve, { registered_tco2e: '1000' }));

  await alone(OFFICER, 'day statements', { date }, dayHas({ statements_issued: true }));
  await alone(BANK, 'cash instructions', { date }, isWorkbook('payments.xlsx'));
  const payment = { instruction: `PAY-${date.replaceAll('-', '')}-0`, amount: -10 * price, 'bank-reference': 'S1', 'bank-date': today() };
  await alone(BANK, 'cash confirm-instruction', payment, booked('instruction_confirmed', { bank_reference: 'S1' }));
  await alone(BANK, 'pledge portfolio', { fall: '12.5' }, isWorkbook('portfolio.xlsx'));
  await alone(firm(late), 'day statement', { date }, ({ request }) => assert.ok(JSON.stringify(request.result).includes(`${10 * price}.00`)));
  await alone(firm(late), 'day objection raise', { date, text: '本单位未委托该笔交易' }, dayHas({ open_objections: 1 }));
  await approved(OFFICER, 'day reverse-trade', { date, trade: 2, ...DOCUMENT }, hasMoney(late, `${10 * price}.00`));
  await alone(OFFICER, 'day objection resolve', { account: late, date, text: '该笔交易已冲正' }, reviewed(/本单位未委托该笔交易/, dayHas({ open_objections: 0 })));
  await alone(OFFICER, 'day finalize', { date }, dayHas({ state: 'FINAL' }));
  await alone(EXCHANGE, 'day run', { date, trades: right }, dayHas({ state: 'FINAL' }));
  await approved(OFFICER, 'day correct-trade', { date, trade: file(row(2, seller, late, 5)), ...DOCUMENT }, hasMoney(late, `${5 * price}.00`));
  const fees = { account_id: buyer, fee_yuan: (20 * price / 100).toFixed(2) };
  await alone(OFFICER, 'cash charge-trading-fees', { account: buyer, bank: 102, through: date }, booked('trading_fees_charged', fees));
  await approved(OFFICER, 'cash payout', { from: 'fees', bank: 102, amount: 1, ...DOCUMENT }, booked('paid_out', { amount_yuan: '1.00' }));

  await setClockAhead(CURE_PERIOD_MS);
  await alone(BANK, 'pledge default', { pledge, claim: 9, evidence: EVIDENCE }, pledgeHas(pledge, { status: 'DEFAULTED', claim_yuan: '9.00' }));
  await alone(BANK, 'pledge correct-claim', { pledge, claim: 9000, evidence: EVIDENCE }, pledgeHas(pledge, { status: 'DEFAULTED', claim_yuan: '9000.00' }));
  await approved(OFFICER, 'pledge enforce', { pledge, ...DOCUMENT }, pledgeHas(pledge, { status: 'ENFORCING' }));
  const proceeds = await nextDay(t, forms, { seller, buyer, short, pledgor, pledge, price });
  await alone(firm(pledgor), 'pledge pay', { pledge, amount: 9000 - proceeds }, pledgeHas(pledge, { status: 'RELEASED' }));
  await alone(BANK, 'pledge take-proceeds', { amount: 9000 }, booked('proceeds_taken', { amount_yuan: '9000.00' }));
  await claim(forms, insured);
}
