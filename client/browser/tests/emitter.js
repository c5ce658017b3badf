// A power firm in Hubei that can declare its emissions.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { WORK, byTwo, issue, officer, until } from './cluster.js';
import { holder } from './market.js';

export const YEAR = 2025;

/** Opens the firm with one coal unit, and gives `firm-ACCOUNT-a` a signing key. Returns its account number. */
export async function openEmitter(name, unit) {
  const account = await holder(name, 0);
  await byTwo(`compliance assign-province --account ${account} --province 42 --document 通知`);
  await issue('firm', `${account}-a`);
  const { uscc } = await officer(`account get --account ${account}`);
  const { public_key: key } = await officer(`signing new-key --out pki/users/firm-${account}-a.signing.key`);
  const row = [uscc, name, unit, 'coal-large', '660', key, 'a'].map((cell) => `"${cell.replaceAll('"', '""')}"`);
  writeFileSync(join(WORK, 'emitter.csv'), `uscc,name,installation,class,capacity,signing_key,representative\n${row}\n`);
  await byTwo(`year submit emitters emitter.csv --year ${YEAR} --province 42 --document 通知`);
  await until('the installation', async () => (await officer(`emissions installations --account ${account}`)).installations.length > 0);
  return account;
}

/** Returns a detailed file for the first months of the year. Each has 199,650 t, unless `coal` is given. */
export function detailedFile(unit, months, coal = 100_000) {
  const items = [`燃煤,${coal},吨,0.55`, '发电量,240000,MWh,', '运行小时数,600,小时,'];
  const lines = Array.from({ length: months }, (_, index) => items.map((item) => `"${unit.replaceAll('"', '""')}",${index + 1},${item}\n`));
  return `设施名称,月份,项目,数量,单位,收到基元素碳含量\n${lines.flat().join('')}`;
}
