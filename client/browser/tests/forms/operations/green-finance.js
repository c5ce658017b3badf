// The forms for intensity, reduction measures, undertakings and insurers. A default needs a new closing price, so
// `settlement.js` calls `insure` before its day and `claim` after it.
import assert from 'node:assert/strict';
import { issue, market, officer } from '../../cluster.js';
import { applyFile, deposit, holder, letActAlone } from '../../market.js';
import { BANK, EVIDENCE, PROVINCE, booked, firm, shows, steps } from './driver.js';
import { activePledge, pledgeHas } from './financing.js';
import { hasMoney, holds, openFirm } from './firms.js';

const LINE = '一号熟料线';

/** Expects a text in the result of a form. */
const lists = (pattern) => ({ request }) => assert.match(JSON.stringify(request.result), pattern);

/** Opens a firm with a clinker line whose verified intensity falls from 0.85 in 2024 to 0.80 in 2025. */
async function openCementFirm(name) {
  const account = await openFirm(name);
  const { uscc } = await officer(`account get --account ${account}`);
  await applyFile('emitters', 2024, `uscc,name,installation,class,capacity\n${uscc},${name},${LINE},clinker,1200000\n`);
  for (const [year, tonnes] of [[2024, 850_000], [2025, 800_000]]) {
    const row = [uscc, tonnes, 'ab'.repeat(32), LINE, tonnes, 1_000_000];
    await applyFile('verified-emissions', year, `统一社会信用代码,核定排放量,核查报告哈希值,设施名称,设施排放量,产量\n${row}\n`);
  }
  return account;
}

export async function intensity(t) {
  const { alone } = steps(t);
  const account = await openCementFirm('大冶水泥有限公司');
  const printsChange = async ({ download }) => assert.match(await download('certificate.html'), /-5\.88/);
  await alone(firm(account), 'intensity-consent give', { bank: 102, until: market.MATURITY }, booked('intensity_consent_set', { account_id: account }));
  await alone(BANK, 'intensity-consent list', {}, lists(new RegExp(market.MATURITY)));
  await alone(BANK, 'certificate intensity', { account, year: 2025, 'base-year': 2024 }, printsChange);
  const values = { installation: LINE, description: '窑炉节能改造', 'start-date': '2025-03-01', 'base-year': 2024 };
  const { event: measure } = await alone(firm(account), 'measure record', values, booked('measure_recorded', { account_id: account }));
  await alone(PROVINCE, 'measure list', { account }, lists(/窑炉节能改造/));
  await alone(firm(account), 'certificate measure', { measure, year: 2025 }, printsChange);
  await alone(BANK, 'certificate measure', { account, measure, year: 2025 }, printsChange);
  await alone(firm(account), 'intensity-consent end', { bank: 102 }, shows(`intensity-consent list --account ${account}`, { consents: [] }));
}

export async function undertakings(t) {
  const { alone, approved } = steps(t);
  const account = await openFirm('天门热电有限公司');
  await issue('firm', `${account}-b`);
  const terms = {
    bank: 102, instrument: 'CEA-2029', quantity: 1000, contract: '借字第二号', principal: 9000, 'max-secured': 10_000, maturity: market.MATURITY,
    'loan-to-value-bp': 50, 'warning-bp': 80, 'disposal-bp': 70, 'cure-period': '3d', propose: 'on',
  };
  const { event: undertaking } = await approved(firm(account), 'undertaking make', terms, booked('undertaking_made'), `firm-${account}-b`);
  await shows(`undertaking list --account ${account}`, { warning_bp: 8000, disposal_bp: 7000 }, (found) => found.undertakings[0])();
  await alone(BANK, 'undertaking list', {}, lists(/借字第二号/));
  await alone(BANK, 'undertaking end', { account, undertaking }, booked('undertaking_ended', { undertaking_id: undertaking }));
}

/** Makes an insured pledge that gets a margin call at the next close below `warning`. */
export async function insure(forms, warning) {
  const [pledgor, insurer] = await Promise.all([openFirm('神农架热电有限公司', { registered: 1000 }), holder('示例财产保险', 0, 'institution')]);
  await Promise.all([issue('firm', `${insurer}-a`), issue('firm', `${insurer}-b`), deposit(insurer, 10_000), letActAlone(insurer)]);
  const pledge = await activePledge(forms, pledgor, { 'warning-price': warning, 'cure-period': '1d' });
  const name = () => forms.alone(firm(pledgor), 'insurer name', { pledge, insurer, 'insurance-policy': '保单一号' }, booked('insurer_named', { insurer_account_id: insurer }));
  await name();
  await forms.alone(BANK, 'insurer remove', { pledge }, shows(`insurer pledges --account ${insurer}`, { pledges: [] }));
  await name();
  return { pledgor, insurer, pledge };
}

/** Declares the insured pledge in default. The insurer then takes over the claim, and waives it. */
export async function claim({ alone, approved }, { pledgor, insurer, pledge }) {
  await alone(BANK, 'pledge default', { pledge, claim: 9000, evidence: EVIDENCE }, pledgeHas(pledge, { status: 'DEFAULTED' }));
  await alone(firm(insurer), 'insurer pledges', {}, lists(/保单一号/));
  await approved(firm(insurer), 'insurer take-over', { pledge, amount: 9000, propose: 'on' }, hasMoney(insurer, '1000.00'), `firm-${insurer}-b`);
  await alone(firm(insurer), 'insurer waive', { pledge }, holds(pledgor, { pledged_tco2e: '0' }));
}
