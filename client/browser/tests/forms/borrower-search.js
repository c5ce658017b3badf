// A bank in Wuhan checks a firm that has pledged to another bank in Shanghai.
import assert from 'node:assert/strict';
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { before, it } from 'node:test';
import { fits, sees, turn } from '../browser.js';
import { WORK, byTwo, ctl, issue, market, officer } from '../cluster.js';
import { INSTRUMENT, lastClose } from '../market.js';
import { dropInPage, openVerifier, scratchFolder } from '../offline.js';
import { firm } from './operations/driver.js';
import { openFirm } from './operations/firms.js';
import { ends, inWuhan, menu, person, saved } from './person.js';

const NAME = '浦东示例热电有限公司';

/** Pledges allowances to bank 102, through the demo's context, which starts with Shanghai. Returns the pledge's number. */
async function pledge(account, tonnes) {
  const { price, date } = await lastClose();
  const { pledge_id: id } = await ctl(firm(account), `pledge propose --bank 102 --instrument ${INSTRUMENT} --quantity ${tonnes} --from registered `
    + `--principal 9000.00 --max-secured 12000.00 --maturity ${market.MATURITY} --loan-to-value-bp 5000 --reference-price ${price} --reference-date ${date} `
    + '--warning-price 20.00 --disposal-price 15.00 --cure-period 3d --contract 保密合同');
  await ctl('bank-102', `pledge accept --pledge ${id} --version 1`);
  await byTwo(`pledge activate --pledge ${id} --version 2 --filing-reference 登记${id}号`);
  return id;
}

async function search(page, text) {
  await page.locator('.borrower input').click();
  await page.keyboard.insertText(text);
  await page.locator('.borrower button').click();
}

export function borrowerSearch() {
  before(() => existsSync(join(WORK, 'pki/users/bank-105.pem')) || issue('bank', 105));

  it('shows a Wuhan bank a pledge just made in Shanghai, and verifies the report offline in five clicks', async (t) => {
    const account = await openFirm(NAME, { registered: 5_000 });
    await ctl(firm(account), `search-consent give --bank 105 --until ${market.MATURITY}`);
    const verifierFile = join(scratchFolder(t), 'verifier.html');
    await officer('journal policy page --out', verifierFile);
    const bank = await person(t, 'bank-105', { flags: inWuhan() });
    await bank.locator('.borrower input').waitFor();
    await bank.evaluate(() => {
      globalThis.clicks = 0;
      document.addEventListener('click', (event) => (globalThis.clicks += Number(event.isTrusted)), true);
    });

    await pledge(account, 1_234);
    await search(bank, NAME);
    await ends(bank);
    await sees(bank, '.verdict[data-answer="report"] h2', '已有配额质押');
    for (const text of [NAME, '1,234', '3,766']) await sees(bank, '.entry', text);
    assert.doesNotMatch(await bank.locator('main').innerText(), /保密合同|9,000|工商银行|Industrial/);
    await sees(bank, '.entry summary', '查询条件');
    const certificate = await saved(bank, '保存电子证明');
    const verifier = await openVerifier(t, verifierFile);
    await verifier.context().setOffline(true);
    assert.equal(await verifier.evaluate(dropInPage, [{ name: 'report.txt', base64: readFileSync(certificate, 'base64') }]), 'yes');
    for (const text of [NAME, '1,234']) await sees(verifier, '#result', text);
    await sees(verifier, '.signers', /上海.*武汉/s);
    // Opening the offline page and dropping the file on it are the other two of the five clicks.
    assert.equal(await bank.evaluate(() => globalThis.clicks), 3);
    await fits(bank, 'borrower-report');

    // A repeated request id would return the first report.
    await pledge(account, 1_000);
    await menu(bank, '待办');
    await search(bank, NAME);
    await sees(bank, '.entry', '2,234');
  });

  it('shows a bank without a consent no report, and another bank\'s pledge only with its code', async (t) => {
    const account = await openFirm('宝山示例钢铁有限公司', { registered: 1_000 });
    const id = await pledge(account, 1_000);
    const bank = await person(t, 'bank-105', { flags: inWuhan() });
    await search(bank, '宝山示例钢铁有限公司');
    await sees(bank, '.borrower .fault', /未执行查询.*仍可能存在质押/);

    const { verification_code: code } = await ctl(firm(account), `pledge code --pledge ${id}`);
    await turn(bank, `pledges?pledge=${id}`);
    await bank.getByLabel('核验码').fill(code);
    await bank.keyboard.press('Enter');
    await bank.locator('.verdict[data-answer="yes"]').waitFor();
  });
}
