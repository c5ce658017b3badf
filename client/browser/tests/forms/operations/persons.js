// The forms for persons and applications.
import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { WORK, ctl, issue } from '../../cluster.js';
import { DOCUMENT, EVIDENCE, OFFICER, REASON, booked, shows, steps, upload } from './driver.js';
import { openFirm } from './firms.js';

const content = ({ download }) => download('application.apply');

export async function persons(t) {
  const { alone, approved } = steps(t);
  const account = await openFirm('孝感热电有限公司');
  const [own, colleague] = [`firm-${account}-p1`, `firm/${account}-a`];
  await issue('firm', `${account}-p1`);
  await alone(own, 'person suspend', { person: colleague, ...REASON }, booked('person_suspended', { identity: colleague }));
  await approved(OFFICER, 'person reinstate', { person: colleague, ...DOCUMENT }, booked('person_reinstated', { identity: colleague }));

  const limits = upload('限额.apply', await alone(own, 'application limits', { 'daily-tonnes': 70, 'daily-yuan': 900, attach: EVIDENCE }, content));
  await alone(OFFICER, 'application show', { file: limits }, async ({ download }) => assert.match(await download('documents.zip'), /^PK.*证明材料\.pdf/s));
  await alone(OFFICER, 'application return', { file: limits, ...REASON }, async ({ download }) => assert.ok((await download('returned.reply')).includes(REASON.reason)));
  await approved(OFFICER, 'application accept', { file: limits, ...DOCUMENT }, shows(`account get --account ${account}`, { daily_tco2e: '70', daily_yuan: '900.00' }));

  const renewal = await alone(own, 'application renew', { 'full-name': '经办人', email: 'a@firm.example', attach: EVIDENCE }, content);
  await approved(OFFICER, 'application accept', { file: upload('续期.apply', renewal), ...DOCUMENT }, booked('signing_key_registered', { holder: `firm/${account}-p1` }));
  writeFileSync(join(WORK, 'renewal.apply'), renewal);
  const { replies: [reply] } = await ctl('operator-1', 'pki sign renewal.apply --accepted --dir pki --days 100');
  await alone(own, 'application install', { file: upload('回执.reply', readFileSync(join(WORK, reply.reply_file))) }, async () => {
    assert.equal((await ctl(own, 'whoami')).expires_at_ms, reply.expires_at_ms);
    assert.match(readFileSync(join(WORK, `pki/users/${own}.signing.key`), 'utf8'), /PRIVATE KEY/);
  });
}
