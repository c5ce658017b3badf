// A new firm's way from its application to the replacement of a lost laptop, in Chinese. Only the holder of the CA, the
// operator of the notifier and the exchange use commands.
import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { it } from 'node:test';
import { axe, isRead, picture, sees, turn } from '../browser.js';
import { WORK, ctl, exchange, market, officer, until } from '../cluster.js';
import { YEAR, detailedFile } from '../emitter.js';
import { INSTRUMENT as instrument, newCode } from '../market.js';
import { postOffice } from '../notices.js';
import { newHome, open } from '../setup.js';
import { isPlainChinese } from './journeys.js';
import { confirm, ends, file, fromInbox, menu, person, review, saved } from './person.js';

const NAME = '随州热电有限公司';
const UNIT = '一号机组';
const LAPTOP = { width: 1366, height: 768 };
const DOCUMENT = { document: '登记字第一号' };

async function shot(page, name) {
  await isRead(page);
  await page.setViewportSize(LAPTOP);
  await picture(page, `newcomer-${name}`, false);
  assert.deepEqual(await axe(page), [], name);
}

/** Fills fields by their names, which are the same in both languages. */
async function enter(page, values) {
  for (const [name, value] of Object.entries(values)) {
    const control = page.locator(`[name="${name}"]`);
    if (typeof value === 'object' || (await control.getAttribute('type')) === 'file') await control.setInputFiles(value);
    else if (typeof value === 'boolean') await control.setChecked(value);
    else if (await control.evaluate((element) => element.tagName === 'SELECT')) await control.selectOption(`${value}`);
    else await control.fill(`${value}`);
  }
}

async function begin(page, command, values) {
  await turn(page, 'forms');
  await page.locator(`.groups a[href="#/forms?${new URLSearchParams({ do: command })}"]`).click();
  await enter(page, values);
}

async function send(page, command, values) {
  await begin(page, command, values);
  await review(page);
  await isPlainChinese(page);
  await confirm(page);
}

async function read(page, command, values) {
  await begin(page, command, values);
  await page.locator('form button.main').click();
  await ends(page);
}

async function approve(page, item) {
  await fromInbox(page, item, '复核通过');
  await confirm(page);
}

async function apply(page, values) {
  await page.getByRole('button', { name: '申请开户或新增人员' }).click();
  await enter(page, { ...values, documents: file('授权委托书.pdf', 'sealed letter') });
  await page.getByRole('button', { name: '生成申请文件' }).click();
}

async function openReply(page, reply, fingerprint) {
  await page.getByRole('button', { name: '打开登记机构的回执' }).click();
  await enter(page, { reply, fingerprint });
  await page.getByRole('button', { name: '验证并进入控制台' }).click();
}

export function newcomer() {
  it('takes a new firm from its application to the replacement of a lost laptop', async (t) => {
    const office = await postOffice(t);
    office.startNotifier();
    const [first, second, bank, province] = await Promise.all(['registry-officer-1', 'registry-officer-2', 'bank-102', 'province-42'].map((who) => person(t, who)));
    const byTwo = async (command, values, item) => send(first, command, values).then(() => approve(second, item));
    const newComputer = async () => (await open(t, newHome(), [], 'zh-CN')).page;
    const { endpoints } = await officer('whoami');
    const admit = async (page) => {
      const application = await saved(page, '保存申请文件');
      await read(second, 'application show', { file: application });
      await byTwo('application accept', { file: application, ...DOCUMENT }, DOCUMENT.document);
      const signed = await ctl('operator-1', `pki sign --accepted --dir pki --endpoints ${endpoints} --contacts`, office.contacts, application);
      const reply = join(WORK, signed.replies[0].reply_file);
      await openReply(page, reply, '00');
      await sees(page, '#about-fingerprint [role=alert]', '指纹');
      await openReply(page, reply, signed.client_ca_fingerprint);
      await sees(page, 'main.inbox', '待我办理');
      return page.locator('header small').innerText();
    };

    // The application has one mistake that the console finds, and one that an officer finds.
    const firm = await newComputer();
    const uscc = newCode();
    await apply(firm, { legal_name: NAME, uscc: uscc.slice(1), province: 42, full_name: '经办人', short_name: 'a', email: 'a@firm.example' });
    await sees(firm, '#about-uscc [role=alert]', '信用代码');
    await shot(firm, 'application');
    await apply(firm, { uscc });
    await read(first, 'application return', { file: await saved(firm, '保存申请文件'), reason: '委托书未盖章' });
    await openReply(firm, await saved(first, '保存 returned.reply'), '');
    await sees(firm, '#about-reply [role=alert]', '委托书未盖章');
    await apply(firm, {});
    const identity = await admit(firm);
    const account = /\d+/.exec(identity)[0];

    await begin(bank, 'cash deposit', { account, amount: '100,500.08', 'bank-reference': 'D1' });
    await review(bank);
    await sees(bank, '.particulars', '壹拾万零伍佰元零捌分');
    await shot(bank, 'confirmation');
    await confirm(bank);
    // The firm has only one representative, who can act alone only within daily limits.
    await byTwo('account limits', { account, tonnes: 8_000, yuan: 1_000, ...DOCUMENT }, '8,000');
    await byTwo('instrument issue', { account, instrument, quantity: 5_000, ...DOCUMENT }, '5,000');

    const price = Math.floor(market.PRICE) - 2;
    await turn(firm, 'forms');
    await shot(firm, 'forms');
    await firm.getByLabel('查找业务').fill('申请质押');
    await firm.locator('.usual').waitFor({ state: 'detached' });
    await firm.getByRole('link', { name: '申请质押', exact: true }).click();
    await enter(firm, {
      bank: 102, from: 'registered', quantity: 1_000, contract: '借字第一号', principal: 9_000, 'max-secured': 12_000, maturity: market.MATURITY,
      'loan-to-value-bp': 50, 'warning-price': 15, 'disposal-price': price + 1, 'cure-period': 3,
    });
    await firm.locator('form button.main').click();
    await sees(firm, '.field:has([name$="-price"][aria-invalid="true"]) strong', /\p{Script=Han}/u);
    await isPlainChinese(firm);
    await shot(firm, 'mistake');
    await enter(firm, { 'warning-price': price + 1, 'disposal-price': 15, propose: false });
    await review(firm);
    await confirm(firm);
    await fromInbox(bank, NAME, '接受质押');
    await confirm(bank);
    await fromInbox(first, NAME, '确认质押登记');
    await enter(first, { 'filing-reference': '2026-0043' });
    await review(first);
    await confirm(first);
    await approve(second, '2026-0043');

    // A low price causes a margin call, because the delivered trades reach the parameter `margin-volume`.
    await byTwo('parameter set', { name: 'margin-volume', value: 10, ...DOCUMENT }, DOCUMENT.document);
    const { DAY, BUYER, SELLER, BUYER_BANK, SELLER_BANK } = market;
    const header = 'trade_number,kind,instrument,buyer_account,seller_account,buyer_bank,seller_bank,quantity_tco2e,price_yuan,traded_at';
    writeFileSync(join(WORK, 'low.csv'), `${header}\n${[1, 'listed', instrument, BUYER, SELLER, BUYER_BANK, SELLER_BANK, 10, price, `${DAY} 10:00`]}\n`);
    const trades = (verb) => exchange(`day ${verb} --date ${DAY} --trades low.csv`);
    const step = (button) => fromInbox(first, DAY, button).then(() => confirm(first));
    await send(first, 'day open', { date: DAY });
    await trades('submit').then(() => trades('manifest')).then(() => step('执行清算')).then(() => trades('confirm'));
    for (const button of ['执行交收', '发送结算单', '日终处理']) await step(button);
    const mail = await until('the margin call', () => office.mails.find(({ subject }) => subject.includes('追加担保')));
    assert.deepEqual(mail.recipients, ['a@firm.example']);
    assert.match(mail.text, /质押 \d+/);
    await menu(firm, '待办');
    await sees(firm, '.for_me li.urgent', '紧急');
    await sees(firm, '.waiting-count', '1');
    await shot(firm, 'margin-call');
    await firm.locator('.for_me li.urgent button').first().click();
    await enter(firm, { from: 'registered', propose: false });
    await review(firm);
    await confirm(firm);
    await menu(firm, '待办');
    await sees(firm, '.for_me .empty', /./);

    // The declaration is signed with the key that the application registered.
    const emitters = file('名录.csv', `统一社会信用代码,企业名称,设施名称,设施类别,装机容量（MW）\n${uscc},${NAME},${UNIT},coal-large,660\n`);
    await send(province, 'year submit', { step: 'emitters', year: YEAR, file: emitters, ...DOCUMENT });
    await approve(second, `${YEAR}`);
    await until('the installation', async () => (await officer(`emissions installations --account ${account}`)).installations.length > 0);
    await send(firm, 'emissions declare', { year: YEAR, file: file('明细.csv', detailedFile(UNIT, 1)) });
    await send(province, 'compliance record-emissions', { account: NAME, year: 2021, tonnes: 2_000, file: file('核查报告.pdf', 'report') });
    await send(firm, 'compliance apply', { year: 2021, instrument, quantity: 2_000, propose: false });
    await fromInbox(province, NAME, '审核通过清缴申请');
    await confirm(province);

    // The laptop is lost while one of its orders is open.
    await send(firm, 'cash withdraw', { bank: 102, amount: 100_000, propose: true });
    await turn(first, `persons?participant=${account}`);
    await first.locator('tr', { hasText: identity }).getByRole('button').click();
    await enter(first, { reason: '电脑遗失' });
    await review(first);
    await confirm(first);
    await menu(firm, '待办');
    await firm.reload();
    await sees(firm, '.fault, .band', '已被停用');
    const replacement = await newComputer();
    await apply(replacement, { applicant: 'firm', number: account, full_name: '经办人', short_name: 'a2', email: 'a@firm.example' });
    assert.equal(await admit(replacement), `${identity}2`);
    await menu(replacement, '人员');
    await sees(replacement, 'tr', /已停用.*电脑遗失/s);
    await sees(replacement, 'tr', /-a2.*已登记/s);
    assert.doesNotMatch(await replacement.locator('tbody').innerText(), /未登记/);
    await shot(replacement, 'persons');

    const { proposals, cash } = await officer(`query overview --account ${account}`);
    assert.deepEqual([proposals, cash[0].available_yuan], [[], '100500.08']);
    assert.equal((await officer(`compliance obligation --account ${account} --year 2021`)).shortfall_tco2e, '0');
    assert.equal((await officer(`emissions declarations --account ${account} --year ${YEAR}`)).declarations.length, 1);
    assert.match(readFileSync(office.contacts, 'utf8'), /-a2,a@firm\.example/);
  });
}
