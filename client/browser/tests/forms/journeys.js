// Whole pieces of work, done in Chinese and only in browsers. The command line only checks the result.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { it } from 'node:test';
import { fits, sees } from '../browser.js';
import { market, officer } from '../cluster.js';
import { INSTRUMENT, MARKUP } from '../market.js';
import { verifyOffline } from '../offline.js';
import { FIRM_NAME, PROVINCE } from './market.js';
import { confirm, confirmButton, ends, field, file, fill, fromInbox, inWuhan, menu, openForm, person, review, saved, submit } from './person.js';

const representative = (t, letter) => person(t, `firm-${market.FIRM}-${letter}`);

/** Fails if a Chinese page shows a command, a flag, a field path or an English sentence. */
export async function isPlainChinese(page) {
  const text = (await page.locator('main').innerText()).replace(/<img.*?<b>/g, '').replace(/[\w ]*(Bank[\w ]*|No\. \d+)/g, '');
  assert.doesNotMatch(text, /registryctl|`|--[a-z]|[a-z]_[a-z]|[a-z]{2,} [a-z]{2,}|\b(REGISTERED|TRADING)\b|毫秒|基点/);
}

async function checked(page, name) {
  await fits(page, `journey-${name}`);
  await isPlainChinese(page);
}

async function approve(page, item, name) {
  await fromInbox(page, item, '复核通过');
  await checked(page, name);
  await confirm(page);
}

export function journeyAcrossCities() {
  it('pledges allowances, and a court verifies the certificate offline', async (t) => {
    const [maker, checker, bank, first, second] = await Promise.all([
      representative(t, 'a'), representative(t, 'b'), person(t, 'bank-102', { flags: inWuhan() }),
      person(t, 'registry-officer-1'), person(t, 'registry-officer-2'),
    ]);
    await openForm(maker, '申请质押');
    // The registry fills in what it knows, and invents no term of the loan.
    await sees(maker, 'output', FIRM_NAME);
    await sees(maker, 'output', `${market.PRICE} 元/吨`);
    assert.equal(await field(maker, '品种').inputValue(), INSTRUMENT);
    assert.deepEqual(await maker.locator('form input:not([type="checkbox"])').evaluateAll((all) => all.map((input) => input.value).filter(Boolean)), []);
    await maker.locator('form button.main').click();
    await sees(maker, '.field:has([name="principal"])', '请填写此项');
    await checked(maker, 'pledge-missing');
    await fill(maker, {
      贷款银行: /102/, 转出持仓: /登记/, 数量: '１，０００', 贷款合同编号: MARKUP, 贷款本金: '15,000', 最高担保: '18,000', 贷款到期日: market.MATURITY,
      最高质押率: '50', 警戒线: '30', 处置线: '25', 补足期限: '3',
    });
    await review(maker);
    await sees(maker, '.particulars', /1,000 吨.*15,000\.00 元.*50\.00%.*3 天/s);
    assert.equal(await maker.locator('main img, main b').count(), 0);
    await checked(maker, 'pledge-review');
    assert.deepEqual((await officer(`query overview --account ${market.FIRM}`)).proposals, []);
    await confirm(maker);
    await sees(maker, '.verdict', '已提交复核');
    await checked(maker, 'pledge-proposed');
    await menu(maker, '待办');
    await sees(maker, '.waiting li', '1,000');
    assert.equal(await maker.locator('.for_me li').count(), 0);

    await approve(checker, '1,000', 'pledge-second-representative');
    await checked(checker, 'pledge-offered');
    await menu(bank, '待办');
    await sees(bank, '.for_me li', FIRM_NAME);
    await checked(bank, 'bank-inbox');
    await fromInbox(bank, FIRM_NAME, '接受质押');
    await checked(bank, 'pledge-accept');
    await confirm(bank);
    await fromInbox(first, FIRM_NAME, '确认质押登记');
    await fill(first, { 动产融资: '2026-0042' });
    await review(first);
    await confirm(first);
    await approve(second, '2026-0042', 'pledge-second-officer');

    const [{ pledge_id: id }] = (await officer(`pledge list --account ${market.FIRM}`)).pledges;
    const pledge = await officer(`pledge verify --pledge ${id}`);
    assert.deepEqual([pledge.status, pledge.contract_loan_to_value_bp, pledge.cure_period_ms, pledge.principal_yuan, pledge.contract], ['ACTIVE', 5_000, 259_200_000, '15000.00', MARKUP]);

    await submit(bank, '开具质押存证证书', { 质押: new RegExp(`^${id} `) });
    await fits(bank, 'journey-certificate');
    const certificate = await saved(bank, '保存电子证明');
    const [printed] = await Promise.all([bank.context().waitForEvent('page'), bank.getByRole('link', { name: '打开打印页' }).click()]);
    await sees(printed, 'table', FIRM_NAME);
    assert.equal(await printed.locator('h1').evaluate((heading) => getComputedStyle(heading).textAlign), 'center');

    await openForm(first, '下载离线核验页面');
    await first.locator('form button.main').click();
    const court = await verifyOffline(t, await saved(first, '保存 verifier.html'), certificate);
    await court.locator('[data-answer="yes"]').waitFor();
    await sees(court, 'body', FIRM_NAME);

    const proof = readFileSync(certificate, 'utf8');
    await openForm(second, '核验证书');
    await fill(second, { 证书文件: file('凭证.txt', proof.replace(/^index (\d+)/m, (_, index) => `index ${index - 1}`)) });
    await second.locator('form button.main').click();
    await sees(second, '.refusal', /凭证\.txt.*CERTIFICATE_REFUSED/s);
    await fill(second, { 证书文件: file('凭证.txt', proof) });
    await second.locator('form button.main').click();
    await ends(second);
    await sees(second, '.result', FIRM_NAME);
    await fits(second, 'journey-verified');
  });
}

export function journeys() {
  it('records emissions, surrenders with the keyboard alone, and the province approves', async (t) => {
    const [firm, province] = await Promise.all([representative(t, 'a'), person(t, `province-${PROVINCE}`)]);
    await submit(province, '登记经核查的排放量', { 账户: FIRM_NAME, 排放年度: 2021, 经核查的排放量: 2_000, 核查报告: file('核查 报告.pdf', 'report') });

    await openForm(firm, '申请清缴或抵销');
    await sees(firm, '.field select', '2,000');
    // The year is already chosen. The keys choose the instrument, skip the offset, and clear the second person.
    for (const key of ['Tab', 'Tab', 'ArrowDown', 'Tab', 'Tab', '2', '0', '0', '0', 'Tab', 'Space', 'Enter']) await firm.keyboard.press(key);
    await firm.locator('button.main:enabled', { hasText: '确认提交' }).waitFor();
    await checked(firm, 'surrender-review');
    for (const key of ['Tab', 'Enter']) await firm.keyboard.press(key);
    await ends(firm);

    await fromInbox(province, FIRM_NAME, '审核通过清缴申请');
    await sees(province, '.entry', /2,000/);
    await checked(province, 'surrender-approve');
    await confirm(province);
    const obligation = await officer(`compliance obligation --account ${market.FIRM} --year 2021`);
    assert.deepEqual([obligation.surrendered_allowances_tco2e, obligation.shortfall_tco2e], ['2000', '0']);
  });

  it('shows the maker why a proposal was declined, and lets the maker resubmit it', async (t) => {
    const [maker, checker] = await Promise.all([representative(t, 'a'), representative(t, 'b')]);
    await submit(maker, '申请出金', { 金额: '4,321' });
    await fromInbox(checker, '4,321', '复核驳回');
    await fill(checker, { 原因: '月份有误' });
    await review(checker);
    await confirm(checker);
    await menu(maker, '待办');
    await maker.locator('.for_information li', { hasText: '月份有误' }).getByRole('link').click();
    await sees(maker, '.verdict[data-decision="DECLINED"]', new RegExp(`firm/${market.FIRM}-b.*月份有误`, 's'));
    await sees(maker, '.result .particulars', '复核单');
    await checked(maker, 'declined');
    await maker.getByRole('link', { name: '修改后重新提交' }).click();
    assert.equal(await field(maker, '金额').inputValue(), '4,321');
  });

  it('settles a day from an uploaded file', async (t) => {
    const { DAY, BUYER, SELLER, BUYER_BANK, SELLER_BANK, PRICE } = market;
    const [registry, exchange] = await Promise.all([person(t, 'registry-officer-1'), person(t, 'exchange-sh')]);
    const header = '成交编号,交易方式,交易品种,买方账户,卖方账户,买方结算银行,卖方结算银行,成交量（吨）,成交价（元/吨）,成交时间';
    const row = (number, tonnes) => [number, '挂牌协议', INSTRUMENT, BUYER, SELLER, BUYER_BANK, SELLER_BANK, tonnes, PRICE, `${DAY} 10:00`].join();
    const trades = (...rows) => ({ 当日成交文件: file('成交 记录.csv', [header, ...rows].join('\r\n')) });
    const step = async (page, button, values) => {
      await fromInbox(page, DAY, button);
      if (values) await fill(page, values).then(() => review(page));
      await checked(page, `day-${button}`);
      await confirm(page);
    };
    await submit(registry, '日初处理', { 交易日: DAY });

    await fromInbox(exchange, DAY, '上传成交数据');
    assert.equal(readFileSync(await saved(exchange, '下载模板'), 'latin1').slice(0, 2), 'PK');
    await fill(exchange, trades(row(1, 10), row(2, '十')));
    await exchange.locator('form button.main').click();
    await sees(exchange, '.refusal', /成交 记录\.csv.*第 3 行/s);
    await checked(exchange, 'day-wrong-file');
    assert.doesNotMatch(await exchange.locator('.refusal').innerText(), /upload-|requests/);

    const good = trades(row(1, 10), row(2, 25));
    await fill(exchange, { 当日成交文件: file('草稿.csv', `成交记录（草稿）\r\n${good.当日成交文件.buffer}`) });
    await exchange.locator('form button.main').click();
    await sees(exchange, '.refusal', /成交记录（草稿）/);
    const confirmation = field(exchange, '已核对上述位置');
    assert.equal(await confirmation.isChecked(), false);
    await confirmation.check();
    await checked(exchange, 'day-doubt');
    await exchange.locator('form button.main').click();
    await confirmButton(exchange).waitFor();
    await checked(exchange, 'day-上传成交数据');
    await confirm(exchange);
    await submit(exchange, '确认成交数据发送完毕', good);
    await step(registry, '执行清算');
    await step(exchange, '确认清算结果或提出异议', good);
    await step(registry, '执行交收');
    await step(registry, '发送结算单');
    await step(registry, '日终处理');
    const day = await officer(`day show --date ${DAY}`);
    assert.deepEqual([day.state, day.delivered_count, day.quantity_tco2e], ['FINAL', 2, '35']);
    await menu(registry, '办理记录');
    await sees(registry, 'tbody', /日终处理.*执行交收.*日初处理/s);
    await checked(registry, 'requests');
  });
}
