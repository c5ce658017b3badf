// What the tests add to the demonstration's market.
import { randomUUID } from 'node:crypto';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import grpc from '@grpc/grpc-js';
import { loadSync } from '@grpc/proto-loader';
import { ROOT, WORK, approve, byTwo, ctl, exchange, market, officer } from './cluster.js';

export const MARKUP = '<img src=x onerror=alert(1)>&amp; "Power" <b>';
export const INSTRUMENT = 'CEA-2020';
/** Has the long list of pledges. */
export const BUSY_BANK = 308;

const seller = () => `firm-${market.SELLER}`;

let serial = 0;

/** Has a bank book a payment under a new reference. */
export const deposit = (account, yuan, bank = 102) => ctl(`bank-${bank}`, `cash deposit --account ${account} --bank ${bank} --amount ${yuan} --bank-reference test-${(serial += 1)}`);

/** Issues registered allowances. A document can be used only once for an account, so each issuance has its own. */
export const allot = (account, tonnes) => byTwo(`instrument issue --account ${account} --instrument ${INSTRUMENT} --quantity ${tonnes} --document test-${(serial += 1)}`);

/** Sets daily limits within which one representative of a firm acts alone. */
export const letActAlone = (account) => byTwo(`account limits --account ${account} --tonnes 1000000 --yuan 1000000 --document test`);

/** Has two officers apply a compliance file of Hubei, or of another province. */
export async function applyFile(step, year, text, province = 42) {
  writeFileSync(join(WORK, 'compliance.csv'), text);
  const proposed = await officer(`year submit ${step} compliance.csv --year ${year} --province ${province} --document 通知`);
  await approve('registry-officer-2', proposed);
  await officer(`year show --province ${province} --file ${proposed.file_id} --wait 60s`);
}

export async function lastClose() {
  const { instruments } = await officer('query instruments');
  const { last_close_yuan: price, last_close_date: date } = instruments.find((of) => of.instrument === INSTRUMENT);
  return { price, date };
}

/** Offered to bank 102; answers its number. */
export async function offer() {
  const { price, date } = await lastClose();
  const { pledge_id: id } = await ctl(seller(), `pledge propose --account ${market.SELLER} --bank 102 --instrument ${INSTRUMENT} --quantity 1000 `
    + `--from trading --principal 9000.00 --max-secured 12000.00 --maturity ${market.MATURITY} --loan-to-value-bp 5000 --reference-price ${price} `
    + `--reference-date ${date} --warning-price 20.00 --disposal-price 15.00 --cure-period-ms 259200000 --contract`, MARKUP);
  return id;
}

/** Something on every page, and a name that looks like markup. */
export async function furnish() {
  const { SELLER, BUYER, BUYER_BANK } = market;
  await allot(SELLER, 100_000);
  await officer(`account move --account ${SELLER} --instrument ${INSTRUMENT} --from registered --quantity 90000`);
  await byTwo(`account change --account ${SELLER} --document licence --name`, MARKUP);
  await deposit(BUYER, '5000000.00', BUYER_BANK);
  await byTwo(`cash withdraw --account ${BUYER} --bank ${BUYER_BANK} --amount 1200.50 --propose`);
  await byTwo(`account limits --account ${SELLER} --tonnes 7000000 --yuan 50000 --document test`);
  await byTwo(`account restrict --account ${SELLER} --scope cash --reason inquiry --document test`);
  const { account_id: ended } = await officer('account open --uscc 91420100MA4EXAMP9F --name Ended');
  await byTwo(`account close --account ${ended} --successor ${BUYER} --document test`);
  market.CLOSED = ended;
  market.PLEDGE = await offer();
  await ctl('bank-102', `pledge accept --pledge ${market.PLEDGE} --version 1`);
  await byTwo(`pledge activate --pledge ${market.PLEDGE} --version 2 --filing-reference filing-9`);
  market.PROPOSAL = await officer(`instrument issue --account ${BUYER} --instrument ${INSTRUMENT} --quantity 5000 --document`, MARKUP);
  const { obligations: [short] } = await officer('compliance shortfall --year 2020 --page-size 1');
  await allot(short.account_id, 1);
  await byTwo(`compliance apply --account ${short.account_id} --year 2020 --instrument ${INSTRUMENT} --quantity 1 --propose`);
  market.PROVINCE = short.province;
}

/** With the check character of GB 32100, and unlike any of the demonstration. */
function creditCode(number) {
  const digits = `91510100${String(number).padStart(9, '0')}`;
  const sum = [...digits].reduce((so, digit, place) => so + digit * (3 ** place % 31), 0);
  return digits + '0123456789ABCDEFGHJKLMNPQRTUWXY'[(31 - (sum % 31)) % 31];
}

let opened = 0;
/** One that no account has yet. */
export const newCode = () => creditCode((opened += 1));

/** Opens an account with so many registered tonnes; answers its number. */
export async function holder(name, tonnes, kind = 'emitter') {
  const { account_id: account } = await officer(`account open --uscc ${newCode()} --kind ${kind} --name`, name);
  if (tonnes > 0) await allot(account, tonnes);
  return account;
}

/** Methods of a service as a user has them, each a promise: for what no command does, or a process for each would take minutes. */
export async function withService(who, file, name, use) {
  const { leader_address: leader } = await ctl('operator-1', 'cluster status');
  const protos = grpc.loadPackageDefinition(loadSync(`registry/v1/${file}.proto`, { includeDirs: [join(ROOT, 'proto')], keepCase: true, longs: Number }));
  const files = ['client-ca.pem', `users/${who}.key`, `users/${who}.pem`].map((of) => readFileSync(join(WORK, 'pki', of)));
  const options = { 'grpc.ssl_target_name_override': 'carbon-registry', 'grpc.enable_http_proxy': 0 };
  const client = new protos.registry.v1[name](leader, grpc.credentials.createSsl(...files), options);
  const call = (method, request) => promisify(client[method]).call(client, { request_id: randomUUID(), ...request });
  return use(call).finally(() => client.close());
}

/** For each number from 1 on, a hundred at a time. */
export function forMany(count, each) {
  let next = 1;
  return Promise.all(Array.from({ length: 100 }, async () => {
    while (next <= count) await each(next++);
  }));
}

/**
 * Writes `day.csv`, and enters what it needs. Trade 1 is an auction's; the seller of trade 2 has 266 of its 1,500 t, and the
 * reserve the rest. All others are of a tonne, and the last is paid from a bank where nothing lies.
 */
export async function prepareDay(count) {
  const { SELLER, BUYER, SELLER_BANK, BUYER_BANK, PRICE, DAY } = market;
  market.DEFAULTER = await holder('Short Power', 266);
  await byTwo(`parameter set reserve-account ${await holder('Reserve', 2_000, 'institution')} --document test`);
  await exchange(`auction announce --date ${DAY} --account ${SELLER} --side sell --instrument ${INSTRUMENT} --quantity 5000 --lowest-price 45.00 --reference test`);
  const unusual = [['auction', SELLER, 5_000, '47.50'], ['listed', market.DEFAULTER, 1_500, PRICE]];
  const rows = Array.from({ length: count }, (_, place) => {
    const [kind, from, tonnes, price] = unusual[place] ?? ['listed', SELLER, 1, PRICE];
    const bank = place + 1 === count ? SELLER_BANK : BUYER_BANK;
    return [place + 1, kind, INSTRUMENT, BUYER, from, bank, SELLER_BANK, tonnes, price, `${DAY}T10:00:00.000+08:00`].join();
  });
  const header = 'trade_number,kind,instrument,buyer_account,seller_account,buyer_bank,seller_bank,quantity_tco2e,price_yuan,traded_at';
  writeFileSync(join(WORK, 'day.csv'), [header, ...rows, ''].join('\n'));
}

/** The last one is the nearest to its line. */
export async function offerMany(count) {
  const { price, date } = await lastClose();
  return withService(seller(), 'pledge', 'PledgeService', async (call) => {
    const propose = (number, warning) => call('ProposePledge', {
      pledgor_account: market.SELLER, pledgee_bank: BUSY_BANK, instrument: INSTRUMENT, quantity_tco2e: 1, from: 'POSITION_TRADING', max_secured_yuan: '6.00',
      terms: {
        contract: `loan ${number}`, principal_yuan: '5.00', maturity_date: market.MATURITY, reference_price_yuan: price, reference_date: date,
        loan_to_value_bp: 5000, warning_price_yuan: warning, disposal_price_yuan: '8.00', cure_period_ms: 86_400_000,
      },
    });
    await forMany(count - 1, (number) => propose(number, `1${number % 10}.00`));
    return (await propose(count, price)).pledge.pledge_id;
  });
}
