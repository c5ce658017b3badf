// The notifier keeps a notice through an outage, a crash and the loss of a city.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { appendFileSync, existsSync, readFileSync, writeFileSync } from 'node:fs';
import { it } from 'node:test';
import { WUHAN, ctl, issue, kill, market, revive, serving, until } from './cluster.js';
import { deposit, holder } from './market.js';
import { postOffice } from './notices.js';

export function notifier() {
  it('delivers a notice after an outage and a crash, once and under the same id', async (t) => {
    // The firm gets no daily limits, because that would be another notice.
    const account = await holder('鄂州电力有限公司', 0);
    await deposit(account, 1_000);
    for (const person of ['a', 'b']) await issue('firm', `${account}-${person}`);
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

    // The contact without an account fails the run, but does not stop the other person's notice.
    office.isDown = false;
    assert.deepEqual([await runOnce(), waiting()], [1, '0']);
    assert.match(readFileSync(office.metrics, 'utf8'), /^registry_notifier_unreadable_inboxes 1$/m);
    writeFileSync(office.contacts, readFileSync(office.contacts, 'utf8').replace(/.*nobody.*\n/, ''));
    assert.deepEqual([await runOnce(), waiting()], [0, '0']);
    assert.deepEqual([office.mails.length, office.webhooks.length], [1, 1]);
    const [[mail], [webhook]] = [office.mails, office.webhooks];
    assert.deepEqual([mail.recipients, mail.html, mail.messageId], [['maker@firm.example'], undefined, office.refused[0].messageId]);
    assert.ok(mail.text.includes(reason) && !JSON.stringify(mail.headers).includes('thief'), mail.text);
    assert.deepEqual([webhook.kind, webhook.phone, webhook.isSigned, `<${webhook.id}@registry.example>`], ['proposal_declined', '13800000000', true, mail.messageId]);
  });
}

export function notifierAcrossCities() {
  it('sends each notice once although the nodes of Wuhan are lost between the decisions', async (t) => {
    const [maker, checker] = ['a', 'b'].map((letter) => `firm-${market.FIRM}-${letter}`);
    const office = await postOffice(t);
    appendFileSync(office.contacts, `firm/${market.FIRM}-a,maker@firm.example,,en\n`);
    const decline = async (reason) => {
      const { proposal_id: id } = await ctl(maker, 'cash withdraw --bank 102 --amount 1 --propose');
      await ctl(checker, `control decline --proposal ${id} --reason`, reason);
    };
    const count = (reason) => office.mails.filter(({ text }) => text.includes(reason)).length;
    office.startNotifier();
    await decline('first-decision');
    await until('the first notice', () => count('first-decision'));
    await decline('second-decision');
    await kill(WUHAN);
    revive(WUHAN);
    await serving();
    await decline('third-decision');
    // Both notices can be waiting at once, and the notifier may send either of them first.
    await until('the last two notices', () => count('second-decision') && count('third-decision'));
    assert.deepEqual(['first', 'second', 'third'].map((word) => count(`${word}-decision`)), [1, 1, 1]);
  });
}
