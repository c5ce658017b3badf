// The forms for pledges, repos and locks. A pledge's default needs a new closing price, so `settlement.js` has those forms.
import assert from 'node:assert/strict';
import { serve } from '../../browser.js';
import { byTwo, issue, market, until } from '../../cluster.js';
import { INSTRUMENT as instrument, deposit, holder } from '../../market.js';
import { BANK, DOCUMENT, EVIDENCE, EXCHANGE, OFFICER, REASON, booked, firm, listEvents, json, shows, skipped, steps, today } from './driver.js';
import { holds, openFirm } from './firms.js';

export const pledgeHas = (pledge, values) => shows(`pledge verify --pledge ${pledge}`, values);

/** Offers 1,000 t to bank 102. Returns the pledge's number. */
async function offer({ alone }, account, terms) {
  const values = {
    bank: 102, instrument, from: 'registered', quantity: 1000, contract: '借字第一号', principal: 9000, 'max-secured': 12_000,
    maturity: market.MATURITY, 'loan-to-value-bp': 50, 'warning-price': 20, 'disposal-price': 15, 'cure-period': '3d', ...terms,
  };
  return (await alone(firm(account), 'pledge propose', values, booked('pledge_proposed', { pledgor_account: account, loan_to_value_bp: 5000 }))).pledge_id;
}

export async function activePledge(forms, account, terms) {
  const pledge = await offer(forms, account, terms);
  await forms.alone(BANK, 'pledge accept', { pledge }, pledgeHas(pledge, { status: 'ACCEPTED' }));
  await forms.approved(OFFICER, 'pledge activate', { pledge, 'filing-reference': `登记${pledge}号` }, pledgeHas(pledge, { status: 'ACTIVE' }));
  return pledge;
}

export async function pledges(t) {
  const forms = steps(t);
  const { alone, approved } = forms;
  const account = await openFirm('黄石发电有限公司', { registered: 10_000 });
  for (const [who, command] of [[firm(account), 'pledge take-back'], [BANK, 'pledge decline'], [OFFICER, 'pledge decline']]) {
    await alone(who, command, { pledge: await offer(forms, account) }, holds(account, { pledged_tco2e: '0' }));
  }
  const pledge = await activePledge(forms, account);
  const pledged = (tonnes) => holds(account, { pledged_tco2e: `${tonnes}` });
  await alone(firm(account), 'pledge add', { pledge, from: 'registered', quantity: 200 }, pledged(1200));
  const substitute = { pledge, instrument, from: 'registered', quantity: 1500, 'warning-price': 20, 'disposal-price': 15 };
  const endings = [[firm(account), 'pledge take-back-substitution', 1200], [BANK, 'pledge decline-substitution', 1200], [BANK, 'pledge accept-substitution', 1500]];
  for (const [who, command, tonnes] of endings) {
    await alone(firm(account), 'pledge substitute', substitute, pledged(2700));
    await alone(who, command, { pledge }, pledged(tonnes));
  }
  // Every new pledge states its maximum secured amount, so no court has to set one.
  skipped.add('pledge max-secured');
  // Neither an empty quantity nor a quantity of 0 releases everything.
  const site = await serve(t, BANK);
  const review = (entered) => json(site, 'review', { command: 'pledge release', entered: { pledge: `${pledge}`, ...entered } });
  assert.equal((await review({})).error.reason, 'USAGE');
  assert.match((await review({ quantity: '0' })).fields.quantity, /大于/);
  await alone(BANK, 'pledge release', { pledge, quantity: 100 }, pledged(1400));
  await alone(BANK, 'pledge certificate', { pledge }, booked('pledge_certificate_issued', { pledge_id: pledge }));
  await approved(OFFICER, 'pledge court-release', { pledge, ...DOCUMENT }, pledgeHas(pledge, { status: 'RELEASED' }));
}

export async function amendments(t) {
  const { alone, approved } = steps(t);
  const account = await openFirm('鄂州发电有限公司', { registered: 10_000 });
  const terms = {
    account, instrument, quantity: 1000, contract: '借字第二号', principal: 9000, 'max-secured': 12_000, maturity: market.MATURITY,
    'loan-to-value-bp': 50, 'warning-price': 20, 'cure-period': '3d',
  };
  const { draft } = await alone(BANK, 'pledge draft', terms, booked('pledge_drafted', { account_id: account }));
  const values = { draft: draft.draft_id, from: 'registered' };
  const { pledge_id: pledge } = await alone(firm(account), 'pledge accept-draft', values, booked('draft_accepted', { account_id: account }));
  await approved(OFFICER, 'pledge activate', { pledge, 'filing-reference': `登记${pledge}号` }, pledgeHas(pledge, { status: 'ACTIVE' }));
  await alone(BANK, 'pledge repay', { pledge, amount: 1000, ...DOCUMENT }, pledgeHas(pledge, { debt_yuan: '8000.00' }));
  await alone(firm(account), 'pledge amend', { pledge, 'warning-price': 18, ...DOCUMENT }, booked('amendment_proposed'));
  await alone(BANK, 'pledge accept-amendment', { pledge }, pledgeHas(pledge, { warning_price_yuan: '18.00' }));
  await alone(firm(account), 'pledge propose-sale', { pledge, quantity: 100, 'lowest-price': 40, ...DOCUMENT }, booked('amendment_proposed'));
  await alone(BANK, 'pledge decline-amendment', { pledge }, booked('amendment_declined'));
  await alone(BANK, 'pledge early-default', { pledge, claim: 8000, cause: '第十二条', evidence: EVIDENCE }, booked('amendment_proposed'));
  await approved(OFFICER, 'pledge confirm-amendment', { pledge, ...DOCUMENT }, pledgeHas(pledge, { status: 'DEFAULTED' }));
  await approved(OFFICER, 'pledge court-release', { pledge, ...DOCUMENT }, pledgeHas(pledge, { status: 'RELEASED' }));
}

export async function repos(t) {
  const { alone } = steps(t);
  const [seller, buyer] = await Promise.all([openFirm('宜昌化工有限公司', { trading: 1000 }), openFirm('襄阳投资有限公司', { yuan: 50_000 })]);
  await byTwo('parameter set repos on --document 通知');
  const terms = { buyer, 'seller-bank': 102, 'buyer-bank': 102, instrument, quantity: 100, 'opening-price': 40, 'return-price': 41, 'return-date': today(), grace: '7d' };
  const propose = async () => (await alone(firm(seller), 'repo propose', terms, booked('repo_proposed'))).repo_id;
  const declined = await propose();
  await alone(firm(buyer), 'repo decline', { repo: declined, ...REASON }, booked('repo_declined', { repo_id: declined }));
  for (const who of [firm(seller), EXCHANGE]) {
    const repo = await propose();
    await alone(firm(buyer), 'repo accept', { repo }, holds(buyer, { trading_tco2e: '100' }));
    // The seller is 100 yuan short, so the ledger's own attempt fails and the form can settle the return.
    await until('the failed return', async () => (await listEvents(`--repo ${repo}`)).some(({ kind }) => kind === 'repo_return_missed'));
    await deposit(seller, 100);
    await alone(who, 'repo return', { repo }, holds(seller, { trading_tco2e: '1000' }));
  }
}

export async function locks(t) {
  const { alone } = steps(t);
  const [account, house] = await Promise.all([openFirm('荆州热电有限公司', { registered: 1000 }), holder('上海清算所', 0, 'institution')]);
  await issue('clearing', house);
  const terms = { house, instrument, quantity: 300, reference: '保证金一号' };
  const offerLock = async () => (await alone(firm(account), 'lock offer', terms, booked('lock_offered', { quantity_tco2e: 300 }))).lock_id;
  await alone(firm(account), 'lock withdraw', { lock: await offerLock() }, holds(account, { registered_tco2e: '1000' }));
  await alone(OFFICER, 'lock withdraw', { account, lock: await offerLock() }, holds(account, { registered_tco2e: '1000' }));
  const lock = await offerLock();
  await alone(`clearing-${house}`, 'lock accept', { lock }, booked('lock_accepted', { lock_id: lock }));
  await alone(`clearing-${house}`, 'lock release', { lock, quantity: 100 }, holds(account, { registered_tco2e: '800' }));
  await alone(`clearing-${house}`, 'lock take', { lock, quantity: 200, ...DOCUMENT }, holds(house, { registered_tco2e: '200' }));
}
