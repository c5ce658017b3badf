// The forms for compliance files and the yearly report.
import assert from 'node:assert/strict';
import { officer } from '../../cluster.js';
import { newCode } from '../../market.js';
import { isWorkbook } from './compliance.js';
import { CHECKER, DOCUMENT, OFFICER, PROVINCE, booked, steps, today, upload } from './driver.js';

const year = 2024;

export async function complianceFiles(t) {
  const { alone } = steps(t);
  const code = newCode();
  /** Submits a step and has it approved. Returns the file's number once the file is applied. */
  const applied = async (step, values, expected) => {
    const { proposal, file } = await alone(PROVINCE, 'year submit', { step, year, ...values, ...DOCUMENT }, async (outcome) => {
      await isWorkbook('results.xlsx')(outcome);
      return { proposal: outcome.proposal, file: booked('file_begun')(outcome).event };
    });
    await alone(CHECKER, 'control approve', { proposal }, ({ request }) => assert.match(JSON.stringify(request.review), expected));
    await officer(`year show --province 42 --file ${file} --wait 30s`);
    return file;
  };
  const emitters = upload('名录.csv', `2019年度重点排放单位名录\n统一社会信用代码,企业名称,设施名称,设施类别,年产能\n${code},黄石水泥有限公司,一号窑,熟料生产线,900000\n`);
  await applied('emitters', { file: [{ ...emitters[0], doubt: '2019' }] }, /1 行新开账户/);
  await alone(PROVINCE, 'year prepare', { step: 'verified-emissions', year }, isWorkbook('prepared.xlsx'));
  const file = upload('排放量.csv', `统一社会信用代码,企业名称,核定排放量,设施名称,设施排放量,产量\n${code},黄石水泥有限公司,800007,一号窑,800000,1000000\n`);
  await applied('verified-emissions', { file, reports: upload('黄石水泥有限公司 核查报告.pdf', 'report'), 'accept-differences': 'on' }, /800,007 吨.*800,000 吨/);
  const notices = await applied('notices', { 'from-registry': 'on' }, /800,007/);
  await alone(OFFICER, 'year show', { province: 42, file: notices }, isWorkbook('results.xlsx'));
  await alone(PROVINCE, 'year documents', { file: notices }, async ({ download }) => assert.match(await download('documents.zip'), new RegExp(`${year}-notice-${code}`)));

  // The checker sees the old value, the new value and the tonnes at stake.
  const corrected = upload('更正.csv', `统一社会信用代码,企业名称,核定排放量,设施名称,设施排放量,产量\n${code},黄石水泥有限公司,810007,一号窑,810000,1000000\n`);
  await applied('verified-emissions', { file: corrected, reports: upload('黄石水泥有限公司 核查报告.pdf', 'revised'), 'accept-differences': 'on' }, /由 800,?007 变为 810,?007，涉及 10,000 吨/);

  const deductions = upload('核减.csv', `统一社会信用代码,核减量,核减原因\n${code},5,数据不实\n`);
  const checked = await alone(OFFICER, 'year submit', { province: 42, step: 'deductions', year, file: deductions, check: 'on', ...DOCUMENT }, booked('file_begun'));
  await alone(PROVINCE, 'year discard', { file: checked.event }, booked('file_discarded', { file_id: checked.event }));
  for (const who of [PROVINCE, OFFICER]) await alone(who, 'year report', { year, 'as-of': today() }, isWorkbook('report.xlsx'));
}
