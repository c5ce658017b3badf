// The daily exceptions report.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { it } from 'node:test';
import { fits, look, sees, serve, turn } from './browser.js';
import { byTwo, ctl, market } from './cluster.js';
import { MARKUP, deposit } from './market.js';

export function exceptions() {
  it('lists a fee that officers charged by hand, in both languages and as a file', async (t) => {
    const money = `--account ${market.BUYER} --bank ${market.BUYER_BANK} --amount 7654.32`;
    await deposit(market.BUYER, '7654.32', market.BUYER_BANK);
    const { stamp } = await byTwo(`cash fee ${money} --document`, MARKUP);
    const date = new Date(stamp.ledger_time_ms).toLocaleDateString('sv', { timeZone: 'Asia/Shanghai' });
    const site = await serve(t, 'auditor-1');
    const languages = [
      ['en', 'light', /fee entered by hand.*an officer entered this fee/s, /Controls in force.*strict/s, 'Save CSV'],
      ['zh', 'dark', /手工收费.*并非按费率计算/s, /内控级别.*严格/s, '保存 CSV'],
    ];
    for (const [locale, colorScheme, sentence, controls, save] of languages) {
      const page = await look(t, site, `exceptions?date=${date}`, { locale, colorScheme });
      await sees(page, '.report', controls);
      await page.getByRole('searchbox').fill(`manual_fee ${market.BUYER}`);
      const fee = page.locator('[data-kind="manual_fee"]', { hasText: '7,654.32' });
      await fee.waitFor();
      const text = await fee.innerText();
      assert.match(text, sentence);
      assert.ok(text.includes('registry/officer-1') && text.includes(MARKUP), text);
      assert.equal(await page.locator('.report li:not([data-kind="manual_fee"])').count(), 0);
      await fits(page, `exceptions-${locale}`);

      const [saved] = await Promise.all([page.waitForEvent('download'), page.getByRole('button', { name: save }).click()]);
      const rows = readFileSync(await saved.path(), 'utf8').trimEnd().split(/\r?\n/).slice(1);
      const printed = await ctl('auditor-1', `exceptions --date ${date}`);
      assert.deepEqual(rows.map((row) => row.split(',', 2).join()), printed.exceptions.map((line) => `${line.event},${line.kind}`));

      await turn(page, `exceptions?date=${date}&level=routine`);
      await sees(page, '.report .empty', /No exception matches|没有符合筛选条件/);
      await turn(page, 'exceptions?date=2020-01-01');
      await sees(page, '.report .empty', /No exceptions on this day|当日无异常事项/);
    }
  });
}
