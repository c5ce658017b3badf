// What the tests of the forms add to the demo before anybody opens a browser.
import { byTwo, issue, market, officer } from '../cluster.js';
import { allot, deposit, letActAlone, newCode } from '../market.js';

export const FIRM_NAME = '武汉示例电力有限公司';
export const PROVINCE = 42;

/** Opens a firm in Hubei with two representatives, allowances, money and daily limits. */
export async function prepare() {
  const { account_id: firm } = await officer(`account open --uscc ${newCode()} --name ${FIRM_NAME}`);
  market.FIRM = firm;
  await byTwo(`compliance assign-province --account ${firm} --province ${PROVINCE} --document test`);
  await allot(firm, 50_000);
  await deposit(firm, '900000.00');
  await letActAlone(firm);
  for (const person of ['a', 'b']) await issue('firm', `${firm}-${person}`);
}
