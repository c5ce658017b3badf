// The forms for monthly declarations and factors.
import assert from 'node:assert/strict';
import { serve } from '../../browser.js';
import { YEAR as year, detailedFile, openEmitter } from '../../emitter.js';
import { OFFICER, firm, json, shows, steps, upload } from './driver.js';

const UNIT = '一号机组';

export async function emissions(t) {
  const { alone, approved } = steps(t);
  const account = await openEmitter('黄石发电有限公司', UNIT);
  const file = (coal) => upload('明细.csv', detailedFile(UNIT, 1, coal));
  const declared = (values) => shows(`emissions declarations --account ${account} --year ${year}`, values, ({ declarations }) => declarations[0]);
  await alone(firm(account), 'emissions declare', { year, file: file() }, declared({ emissions_tco2e: '199650' }));

  const site = await serve(t, firm(account));
  const entered = { year: `${year}`, correct: 'on' };
  const { problem } = await json(site, 'review', { command: 'emissions declare', entered, files: { file: file(10_000) } });
  assert.match(problem.warnings.join(), /数据异常.*“已核实被标记的数据”/s);
  const correction = { ...entered, 'accept-implausible': 'on', file: file(10_000) };
  await alone(firm(account), 'emissions declare', correction, declared({ emissions_tco2e: '19965', corrects_number: 1 }));

  const factor = { name: 'balance/cement', value: '0.81', year, source: '通知' };
  await approved(OFFICER, 'emissions set-factor', factor, shows(`emissions factors --year ${year} --name balance/`, { value: '0.81' }, ({ factors }) => factors[0]));
}
