// Tonnes that an account has set aside: for a clearing house, to carry over, or to offset its emissions.
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { it } from 'node:test';
import { READ_ONLY, MOMENT, fits, look, sees, seesRow, serve, turn } from './browser.js';
import { WORK, approve, byTwo, ctl, issue, market, officer } from './cluster.js';
import { INSTRUMENT, MARKUP, allot, holder, letActAlone, newCode, withService } from './market.js';

const DATE = /^\d{4}-\d\d-\d\d$/;

export function setAside() {
  it('shows a firm its locks, on its account and among its events', async (t) => {
    const { account_id: house } = await officer('account open --uscc 91330100799655058B --name House --kind institution');
    const what = `--account ${market.BUYER} --instrument ${INSTRUMENT} --quantity 1234`;
    await allot(market.BUYER, 1_234);
    await letActAlone(market.BUYER);
    await issue('firm', `${market.BUYER}-locks`);
    await ctl(`firm-${market.BUYER}-locks`, `lock offer ${what} --house ${house} --reference margin-7`);
    const page = await look(t, await serve(t, `firm-${market.BUYER}-locks`), 'account');
    await sees(page, '.locks tbody', /offered.*1,234.*margin-7/s);
    await turn(page, 'events');
    await sees(page, '.events tbody', /lock offered.*margin-7/s);
  });

  it('shows a firm its applications to carry over, and what becomes of them', async (t) => {
    const account = await holder('Saving Power', 9_000);
    // By the ledger's clock nobody held anything at the cut-off, so the figures must be taken over.
    await byTwo('parameter set carry-over-sales-from 2020-01-01 --year 2025 --document test');
    writeFileSync(join(WORK, 'limits.csv'), `account_id,sector,net_sold_tco2e,taken_over_tco2e,apply_until_date\n${account},power,0,9000,${market.MATURITY}\n`);
    const { proposals: [limits] } = await officer('carry-over fix-limits limits.csv --to CEA25 --document test');
    await approve('registry-officer-2', limits);
    await issue('firm', account);
    const apply = async (tonnes) => (await ctl(`firm-${account}`, `carry-over apply --account ${account} --from ${INSTRUMENT} --to CEA25 --quantity ${tonnes}`)).application_id;
    const [first, second] = [await apply(1_500), await apply(4_321)];
    await byTwo(`carry-over decline --account ${account} --application ${first} --reason`, MARKUP);

    const site = await serve(t, `firm-${account}`);
    const way = `${INSTRUMENT} → CEA-2025`;
    const tabs = [];
    for (const [locale, colorScheme, pending, declined, done] of [['en', 'light', 'pending', 'declined', 'done'], ['zh', 'dark', '待办理', '已拒绝', '已结转']]) {
      const page = await look(t, site, 'account', { locale, colorScheme });
      await seesRow(page, '.carry-overs', [second, pending, way, '4,321', MOMENT, '']);
      await seesRow(page, '.carry-overs', [first, declined, way, '1,500', MOMENT, MARKUP]);
      await seesRow(page, '.overview', [INSTRUMENT, '9,000', '4,679', 0, 0, 0, 0, '4,321', /./, /./]);
      await fits(page, `account-carry-over-${locale}`);
      tabs.push([page, done]);
    }
    await byTwo(`carry-over process --applications ${second} --document test`);
    for (const [page, done] of tabs) {
      await seesRow(page, '.carry-overs', [second, done, way, '4,321', MOMENT, '']);
      await seesRow(page, '.overview', ['CEA-2025', '4,321', '4,321', 0, 0, 0, 0, 0, /./, /./]);
    }
  });

  it('shows an offset as confirming, not as waiting for the province, until the registry of CCER has cancelled it', async (t) => {
    const [account, province] = [await holder('Offsetting Power', 700), `province-${market.PROVINCE}`];
    const own = `--province ${market.PROVINCE}`;
    await byTwo(`compliance assign-province --account ${account} ${own} --document test`);
    await ctl(province, `compliance record-emissions ${own} --account ${account} --year 2020 --tonnes 100000 --file first-hour.env`);
    await byTwo('parameter set ccer-bridge on --document test');
    await issue('bridge', 'ccer');
    await issue('firm', account);
    await letActAlone(account);
    const bridge = (method, request) => withService('bridge-ccer', 'offset', 'OffsetService', (call) => call(method, request));
    const { uscc } = await officer(`account get --account ${account}`);
    const { offset: { offset_id: offset } } = await bridge('ReceiveOffset', { item: {
      reference: 'item-1', account_id: account, uscc, project: 'P-1', project_name: 'Wind farm', project_type: 'wind', owner_uscc: newCode(),
      registered_date: '2025-03-06', quantity_tco2e: 4_000,
    } });
    const apply = (what) => ctl(`firm-${account}`, `compliance apply --account ${account} --year 2020 ${what}`);
    await apply(`--instrument ${INSTRUMENT} --quantity 700`);
    const { surrender_id: surrender } = await apply(`--offset ${offset} --quantity 3000`);
    await ctl(province, `compliance approve ${own} --surrender ${surrender}`);

    const en = { confirming: 'confirming', approved: 'approved', giver: `CCER registry: offset ${offset}`, note: 'Confirming means that the province has approved' };
    const zh = { confirming: '待注销确认', approved: '已批准', giver: `CCER 注册登记系统：抵销项 ${offset}`, note: '省级主管部门已批准' };
    const row = (state, { giver }) => [surrender, state, account, 2020, 'CCER', '3,000', giver, MOMENT, /.*/];
    const firm = await serve(t, `firm-${account}`);
    const ofFirm = (...tonnes) => [2020, '100,000', 0, ...tonnes, DATE, /./, '5,000'];
    const ofProvince = (...tonnes) => [account, market.PROVINCE, '100,000', 0, ...tonnes, DATE];
    const tabs = [];
    for (const [name, site, options, words, obligation] of [
      ['firm-en', firm, {}, en, ofFirm],
      ['firm-zh', firm, { locale: 'zh', colorScheme: 'dark' }, zh, ofFirm],
      ['province-en', await serve(t, province, READ_ONLY), {}, en, ofProvince],
    ]) {
      const page = await look(t, site, 'compliance', options);
      await seesRow(page, '.surrenders', row(words.confirming, words));
      await sees(page, '.surrenders .note:not(.scope)', words.note);
      await seesRow(page, '.obligations', obligation(0, `(${words.confirming} 3,000) 700`, '100,000'));
      await fits(page, `compliance-confirming-${name}`);
      tabs.push([page, words, obligation]);
    }
    const [[first], , [decides]] = tabs;
    await sees(decides, '.told', `Account ${account} applies to surrender 700 t`);
    await decides.locator('.command', { hasText: new RegExp(`--surrender ${surrender}\\b`) }).waitFor({ state: 'detached' });
    await turn(first, 'account');
    await seesRow(first, '.overview', row(en.confirming, en).slice(0, -2));
    await fits(first, 'account-confirming-en');
    assert.equal(await first.getByRole('group', { name: 'Pending surrenders' }).evaluate((of) => of.scrollWidth - of.clientWidth), 0, 'the offset is in sight');
    await turn(first, 'compliance');

    const { instructions: [{ instruction_id: instruction }] } = await officer('offset instructions --open');
    await bridge('AnswerInstruction', { instruction_id: instruction, answer: 'cancelled' });
    for (const [page, words, obligation] of tabs) {
      await seesRow(page, '.surrenders', row(words.approved, words));
      await seesRow(page, '.obligations', obligation('3,000', '700', '97,000'));
      await page.locator('.surrenders .note:not(.scope)').waitFor({ state: 'detached' });
    }
  });
}
