// The notifier keeps a notice through an outage and a crash.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { appendFileSync, existsSync, readFileSync } from 'node:fs';
import { it } from 'node:test';
import { ctl, issue, until } from './cluster.js';
import { openFirm } from './forms/operations/firms.js';
import { postOffice } from './notices.js';

export function notifier() {
  it('delivers a notice after an outage and a crash, once and under the same id', async (t) => {
    const account = await openFirm('鄂州电力有限公司', { yuan: 1_000 });
    await issue('firm', `${account}-b`);
    const office = await postOffice(t);
    appendFileSync(office.contacts, `firm/${account}-a,maker@firm.example,13800000000,en\nfirm/99999-x,nobody@firm.example,,zh\n`);
    office.isDown = true;
    const first = office.startNotifier();

    const reason = 'no Bcc: thief@evil.example <b>';
    const { proposal_id: id } = await ctl(`firm-${account}-a`, 'cash withdraw --bank 102 --amount 700 --propose');
    await ctl(`firm-${account}-b`, `control decline --proposal ${id} --reason`, reason);
    const waiting = () => existsSync(office.metrics) && /^registry_notices_waiting (\d+)/m.exec(readFileSync(office.metrics, 'utf8'))[1];
    await until('the refused notice', () => office.refused.length > 0 && waiting() === '1');
    first.kill('SIGKILL');
    await once(first, 'close');
    const runOnce = async () => (await once(office.startNotifier('--once'), 'close'))[0];
    assert.equal(await runOnce(), 1);

    office.isDown = false;
    assert.deepEqual([await runOnce(), await runOnce(), waiting()], [0, 0, '0']);
    assert.deepEqual([office.mails.length, office.webhooks.length], [1, 1]);
    const [[mail], [webhook]] = [office.mails, office.webhooks];
    assert.deepEqual([mail.recipients, mail.html, mail.messageId], [['maker@firm.example'], undefined, office.refused[0].messageId]);
    assert.ok(mail.text.includes(reason) && !JSON.stringify(mail.headers).includes('thief'), mail.text);
    assert.deepEqual([webhook.kind, webhook.phone, webhook.isSigned, `<${webhook.id}@registry.example>`], ['proposal_declined', '13800000000', true, mail.messageId]);
  });
}
