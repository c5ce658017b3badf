// What the tests of the forms add to the demo before anybody opens a browser.
import { byTwo, issue, market, officer } from '../cluster.js';
import { INSTRUMENT, newCode } from '../market.js';

export const FIRM_NAME = '武汉示例电力有限公司';
export const PROVINCE = 42;

/** Opens a firm in Hubei with two representatives, allowances and money. */
export async function prepare() {
  const { account_id: firm } = await officer(`account open --uscc ${newCode()} --name ${FIRM_NAME}`);
  market.FIRM = firm;
  await officer(`compliance assign-province --account ${firm} --province ${PROVINCE} --document test`);
  await byTwo(`instrument issue --account ${firm} --instrument ${INSTRUMENT} --quantity 50000 --document test`);
  await officer(`cash deposit --account ${firm} --bank 102 --amount 900000.00 --bank-reference opening`);
  for (const person of ['a', 'b']) await issue('firm', `${firm}-${person}`);
}
