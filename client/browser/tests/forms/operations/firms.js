// Opens the firms that the forms work on. Each topic has its own firms, so that a failure stays within its topic.
import { byTwo, issue, officer } from '../../cluster.js';
import { INSTRUMENT, deposit, holder, letActAlone } from '../../market.js';
import { shows } from './driver.js';

/** Opens a firm in Hubei with a representative, daily limits, allowances and money at bank 102. Returns its account number. */
export async function openFirm(name, { registered = 0, trading = 0, yuan = 0 } = {}) {
  const account = await holder(name, registered + trading);
  await byTwo(`compliance assign-province --account ${account} --province 42 --document 通知`);
  await letActAlone(account);
  if (trading > 0) await officer(`account move --account ${account} --instrument ${INSTRUMENT} --quantity ${trading} --from registered`);
  if (yuan > 0) await deposit(account, yuan);
  await issue('firm', `${account}-a`);
  return account;
}

/** Expects these quantities in an account's holding of an instrument. */
export const holds = (account, values, instrument = INSTRUMENT) => shows(`account get --account ${account}`, values, ({ holdings }) => holdings.find((of) => of.instrument === instrument));

/** Expects an account's available money at bank 102. */
export const hasMoney = (account, yuan) => shows(`account get --account ${account}`, { available_yuan: yuan }, ({ cash }) => cash.find((of) => of.bank_id === 102));
