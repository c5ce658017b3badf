// The forms for search consents, searches for encumbrances and verification codes.
import assert from 'node:assert/strict';
import { market } from '../../cluster.js';
import { BANK, OFFICER, booked, firm, steps } from './driver.js';
import { activePledge } from './financing.js';
import { openFirm } from './firms.js';

const NAME = '咸宁热电有限公司';

export async function searches(t) {
  const forms = steps(t);
  const { alone } = forms;
  const account = await openFirm(NAME, { registered: 5_321 });
  const pledge = await activePledge(forms, account);
  const printsFreeQuantity = async ({ download }) => assert.match(await download('certificate.html'), /4,321/);
  await alone(firm(account), 'search-consent give', { bank: 102, until: market.MATURITY }, booked('search_consent_set', { until_date: market.MATURITY }));
  await alone(BANK, 'pledge search', { firm: NAME }, printsFreeQuantity);
  await alone(firm(account), 'pledge search', {}, printsFreeQuantity);
  await alone(OFFICER, 'pledge search', { account }, printsFreeQuantity);
  await alone(firm(account), 'search-consent list', {}, ({ request }) => assert.match(JSON.stringify(request.result), /bank\/102/));
  await alone(firm(account), 'search-consent end', { bank: 102 }, booked('search_consent_set', { until_date: '' }));
  await alone(firm(account), 'pledge code', { pledge }, booked('verification_code_issued', { pledge_id: pledge }));
}
