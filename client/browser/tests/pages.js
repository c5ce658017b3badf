// Every page for every role, in both languages and themes, on a desk and a phone.
import assert from 'node:assert/strict';
import { readFileSync, readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { it } from 'node:test';
import { gzipSync } from 'node:zlib';
import { DESK, PHONE, READ_ONLY, axe, hasNoJargon, isRead, look, measured, overflows, picture, sees, serve, turn } from './browser.js';
import { ROOT, ctl, issue, market, officer } from './cluster.js';
import { ask, keyOf } from './guards.js';
import { INSTRUMENT, offer } from './market.js';

const RECORD_DAY = '2021-12-16';

/** Who looks at which page, and something that it must show in English and in Chinese. */
const shown = () => ({
  'registry-officer-2': [
    ['inbox', /Waiting for you.*Approve a proposal/s, /待我办理.*复核通过/s],
    ['forms', 'Enter a court freeze', '办理司法冻结'],
    ['prices', 'Daily candles', '日 K 线'],
    [`settlement?date=${RECORD_DAY}&trade=7`, /817.22 million CNY.*accepted as number 7/s, /8.17 亿元.*账户 \d+/s],
    [`pledges?pledge=${market.PLEDGE}`, /In force in both cities.*priority over other creditors is not assured/s, /质押登记已生效（上海、武汉互认）.*不保证优先于其他债权人/s],
    [`account?account=${market.SELLER}`, /Daily limit for one person.*7,000,000.*Pending in.*Restrictions.*inquiry/s, /单人每日限额.*7,000,000.*待入账.*账户限制.*inquiry/s],
    ['compliance', /Firms with a shortfall.*\d{4}-\d\d-\d\d.*the surrender deadline/s, /有缺口的单位.*\d{4}-\d\d-\d\d.*清缴截止日/s],
    ['approvals', new RegExp(`${market.PROPOSAL.content_sha256}.*Approve a proposal`, 's'), '内容哈希'],
    ['events', 'The latest event is number', '最新事件'],
    ['cluster', /Serving.*Missing precautions.*NO_ARCHIVE/s, /正常服务.*尚缺的防范措施.*NO_ARCHIVE/s],
  ],
  [`bank-${market.BUYER_BANK}`]: [[`bank?date=${RECORD_DAY}`, '1,200.50', '资金划付'], ['portfolio', 'After a price fall of 10.00%', '价格下跌 10.00% 后']],
});

const menus = () => [
  ['registry-officer-1', 'inbox', 'inbox forms requests prices settlement pledges account compliance emissions approvals persons events exceptions cluster drills'],
  ['auditor-1', 'inbox', 'inbox forms requests prices settlement pledges account compliance emissions approvals persons events exceptions cluster drills'],
  ['exchange-sh', 'inbox', 'inbox forms requests prices settlement approvals cluster drills'],
  ['bank-102', 'inbox', 'inbox forms requests prices bank pledges portfolio account approvals persons events'],
  [`firm-${market.SELLER}`, 'inbox', 'inbox forms requests prices pledges account compliance emissions approvals persons events'],
  [`province-${market.PROVINCE}`, 'inbox', 'inbox forms requests prices compliance emissions approvals persons'],
  ['operator-1', 'cluster', 'inbox approvals cluster drills'],
];

export function pages() {
  for (const [language, colorScheme, column] of [['en', 'light', 1], ['zh', 'dark', 2]]) {
    it(`shows each with data in ${language}, ${colorScheme}: it fits a desk and a phone, and axe finds nothing`, async (t) => {
      for (const [who, list] of Object.entries(shown())) {
        const page = await look(t, await serve(t, who), null, { locale: language, colorScheme });
        for (const row of list) {
          const name = row[0].split('?')[0];
          await turn(page, row[0]);
          await sees(page, `main.${name}`, row[column]);
          await isRead(page);
          await hasNoJargon(page, name);
          for (const viewport of [PHONE, DESK]) {
            await page.setViewportSize(viewport);
            await picture(page, `${name}-${language}-${viewport.width}`);
            assert.ok(!(await overflows(page)), `${name} is wider than ${viewport.width}`);
            // Each width once, and so each theme.
            if ((viewport === DESK) === (language === 'en')) assert.deepEqual(await axe(page), [], name);
          }
        }
        await page.close();
      }
    });
  }

  it('gives each role its pages and its start, which the nodes serve and which show office staff no command', async (t) => {
    for (const [who, start, menu] of menus()) {
      const page = await look(t, await serve(t, who));
      await page.locator(`main.${start} section`).first().waitFor();
      const links = await page.locator('header nav a').evaluateAll((all) => all.map((link) => link.hash.slice(2)));
      assert.equal(links.join(' '), menu);
      for (const name of links) {
        await turn(page, name === 'account' ? `account?account=${market.SELLER}` : name);
        await page.locator(`main.${name} section`).first().waitFor();
        await isRead(page);
        assert.deepEqual(await page.locator('.fault').allInnerTexts(), [], `${who}, ${name}`);
        if (who !== 'operator-1') await hasNoJargon(page, `${who}, ${name}`);
      }
      await page.close();
    }
    await assert.rejects(serve(t, 'platform-sh-carbon'), /no page for the role platform/);
  });

  it('shows the published figures of a day, marks generated days, and is walked with keys', async (t) => {
    const page = await look(t, await serve(t, 'exchange-sh'), `prices?instrument=${INSTRUMENT}&date=${RECORD_DAY}`);
    await sees(page, '.close', /44\.22.*\+1\.16.*\+2\.69%/);
    assert.deepEqual(await page.locator('.headline dd').allInnerTexts(), ['43.65', '45.20', '43.15', '43.06', '4.76%', '39.90', '20.48 million t', '817.22 million CNY']);
    assert.deepEqual(await page.locator('.headline .tag').allInnerTexts(), []);
    await sees(page, '.methods tbody', /38\.75–47\.37.*30\.14–55\.98/s);
    const colour = () => page.locator('.close').evaluate((of) => getComputedStyle(of).color);
    assert.equal(await colour(), 'rgb(196, 18, 47)');
    await page.getByRole('button', { name: 'Red is up' }).press('Enter');
    assert.equal(await colour(), 'rgb(0, 115, 74)');

    const { prices } = await officer(`price list --instrument ${INSTRUMENT} --page-size 1000`);
    const chart = page.locator('.chart[data-drawn="true"]');
    for (const [key, day] of [['End', prices.at(-1)], ['ArrowLeft', prices.at(-2)]]) {
      await chart.press(key);
      await sees(page, '.headline time', day.date);
      assert.match(await chart.getAttribute('aria-valuetext'), new RegExp(`^${day.date}: .* close ${day.close_yuan}`));
      assert.match(await page.locator('.history .chosen').innerText(), new RegExp(`${day.date}\\s+${day.close_yuan}`));
    }
    await sees(page, '.headline .tag', 'generated');
  });

  it('shows a bank the effect of a price fall, and says that its lists omit other banks', async (t) => {
    const page = await look(t, await serve(t, 'bank-102'), 'portfolio');
    const fall = page.getByLabel('Price fall, %');
    await fall.fill('100');
    await fall.press('Enter');
    // The loan of 9,000 yuan has 1,000 t of collateral and a warning price of 20 yuan.
    await sees(page, '.after-fall', /fall of 100\.00%.*margin call.*20,000\.00\s*9,000\.00/s);
    assert.match(await page.getByRole('link', { name: 'Save as a workbook' }).getAttribute('href'), /fall=100$/);
    await turn(page, 'portfolio?fall=101');
    await sees(page, '.fault', 'from 0 to 100');
    await turn(page, 'pledges');
    await sees(page, '.list .scope', 'pledges to other banks');
    await sees(page, '.list .scope', /“Search[^”]*”/);
  });

  it('verifies a pledge with keys alone, and offers commands that work if it is read-only', async (t) => {
    const page = await look(t, await serve(t, 'bank-102', READ_ONLY), 'pledges');
    await page.context().grantPermissions(['clipboard-read', 'clipboard-write']);
    await page.locator('.asking input').waitFor();
    for (let tabs = 0; await page.evaluate(() => document.activeElement.tagName !== 'INPUT'); tabs += 1) {
      assert.ok(tabs < 12, 'the field is not reached');
      await page.keyboard.press('Tab');
    }
    await page.keyboard.insertText('９９９９９９');
    await page.keyboard.press('Enter');
    await sees(page, '.verdict', 'There is no pledge 999999');

    await turn(page, `pledges?pledge=${await offer()}`);
    await sees(page, '.verdict', /Not in force.*proposed/);
    await page.locator('.command button').first().press('Enter');
    await sees(page, '.command button', 'Copied');
    await ctl('bank-102', (await page.evaluate(() => navigator.clipboard.readText())).replace('registryctl ', ''));
    await sees(page, '.verdict', /Not in force.*accepted/);

    const province = `province-${market.PROVINCE}`;
    const compliance = await look(t, await serve(t, province, READ_ONLY), 'compliance');
    await ctl(province, (await compliance.locator('.command code').first().innerText()).replace('registryctl ', ''));
    await compliance.locator('.command').first().waitFor({ state: 'detached' });
  });

  it('shows a representative its firm\'s account and what was decided of it, and says that an account is closed', async (t) => {
    await issue('firm', `${market.SELLER}-a`);
    const firm = await look(t, await serve(t, `firm-${market.SELLER}-a`), 'account');
    await sees(firm, '.overview', 'used today');
    await turn(firm, 'events');
    await sees(firm, '.events tbody', /account restricted.*scope cash.*limits set.*7,000,000/s);
    const page = await look(t, await serve(t, 'auditor-1'), 'settlement');
    await turn(page, `account?account=${market.CLOSED}`);
    await sees(page, '.overview', /Account closed.*Successor/s);
  });

  it('finds an account by name, credit code and number, and shows a firm its own events alone', async (t) => {
    const { uscc, name } = await officer(`account get --account ${market.BUYER}`);
    const page = await look(t, await serve(t, `bank-${market.BUYER_BANK}`), 'pledges');
    for (const typed of [name, uscc.toLowerCase(), market.BUYER]) {
      await turn(page, 'account');
      await page.locator('.overview').waitFor({ state: 'detached' });
      await page.getByLabel('Name, credit code or number').fill(typed);
      await page.keyboard.press('Enter');
      await sees(page, '.overview, .found', uscc);
    }
    const firm = await look(t, await serve(t, `firm-${market.SELLER}`), 'account');
    const [saved] = await Promise.all([firm.waitForEvent('download'), sees(firm, '.statement td', 'issued').then(() => firm.getByRole('button', { name: 'Save CSV' }).click())]);
    assert.match(readFileSync(await saved.path(), 'utf8'), /^\uFEFFevent,.*CEA-2020 REGISTERED 100000 t/s);
    await turn(firm, 'events');
    await sees(firm, '.events tbody', `Account ${market.SELLER}: CEA-2020 registered 100,000 t`);
    assert.doesNotMatch(await firm.locator('tbody').innerText(), new RegExp(`Account ${market.BUYER}:`));
  });

  it('shows the names that the user may read beside the numbers of accounts and banks', async (t) => {
    const { name: firm } = await officer(`account get --account ${market.SELLER}`);
    const { name: bank } = (await officer('bank list')).banks.find((of) => of.bank_id === 102);
    const page = await look(t, await serve(t, 'registry-officer-2'));
    const expected = [['pledges', firm], ['pledges', bank], [`settlement?date=${RECORD_DAY}`, bank], ['compliance', /./], ['approvals', /./], ['events', firm]];
    for (const [path, name] of expected) {
      await turn(page, path);
      await sees(page, `main.${path.split('?')[0]} .party`, name);
    }
    await turn(page, `account?account=${market.SELLER}&from=${RECORD_DAY}`);
    await sees(page, '.statement .party', /./);
    await sees(await look(t, await serve(t, 'bank-102'), 'pledges'), '.party', firm);
    const province = await look(t, await serve(t, `province-${market.PROVINCE}`), 'compliance');
    const emitter = (await province.locator('.obligations .party').first().innerText()).trim();
    await province.getByLabel('Filter').fill('no such name');
    await sees(province, '.obligations .count', /^0 of/);
    await province.getByLabel('Filter').fill(emitter.replace(/\S*\d\S*/g, ''));
    await sees(province, '.obligations .party', emitter);

    await issue('firm', `${market.BUYER}-n`);
    const other = await serve(t, `firm-${market.BUYER}-n`);
    const { names } = JSON.parse((await ask(other, `/api/names?parties=account:${market.SELLER},bank:102`, keyOf(other))).body);
    assert.deepEqual(names, [{ party: 'bank:102', name: bank }]);
  });

  it('saves the file that the command line prints', async (t) => {
    const page = await look(t, await serve(t, 'bank-102'), `bank?date=${RECORD_DAY}`);
    const [saved] = await Promise.all([page.waitForEvent('download'), page.getByRole('button', { name: 'Save CSV' }).click()]);
    const { payments } = await ctl('bank-102', `cash instructions --bank 102 --date ${RECORD_DAY}`);
    assert.ok(payments.length > 0);
    const rows = readFileSync(await saved.path(), 'utf8').trimEnd().split(/\r?\n/);
    assert.equal(rows[0], '\uFEFFaccount_id,uscc,name,direction,amount_yuan,net_yuan');
    assert.deepEqual(rows.slice(1).map((row) => row.replace(/,.*,/, ',')), payments.map((of) => `${of.account_id},${of.net_yuan}`));
  });

  it('is small, and paints soon', async (t) => {
    const site = await serve(t, 'auditor-1');
    const web = join(ROOT, 'client/browser/web');
    const files = readdirSync(web, { recursive: true }).filter((name) => statSync(join(web, name)).isFile() && !name.endsWith('.txt'));
    const settings = gzipSync(await (await fetch(`${site.origin}/settings.js`)).arrayBuffer()).length;
    // A page loads its own code, and at most all that belongs to no page.
    const pageOf = (name) => /^(pages\/\w+|public|setup)/.exec(name)?.[0];
    const weight = (page) => files.filter((name) => pageOf(name) === page).reduce((sum, name) => sum + gzipSync(readFileSync(join(web, name))).length, 0);
    const bytes = settings + weight(undefined) + Math.max(...files.map(pageOf).filter(Boolean).map(weight));
    t.diagnostic(`the files of the largest page, gzipped, bytes: ${bytes}`);
    assert.ok(bytes <= 150_000, `${bytes} bytes`);

    const page = await look(t, site, 'prices');
    const [painted, drawn] = [[], []];
    for (let run = 0; run < 5; run += 1) {
      await page.reload();
      drawn.push(await (await page.waitForFunction(() => document.querySelector('[data-drawn="true"]') && performance.now())).jsonValue());
      painted.push(await (await page.waitForFunction(() => performance.getEntriesByName('first-contentful-paint')[0]?.startTime)).jsonValue());
    }
    const median = (times) => times.sort((one, other) => one - other)[2];
    measured(t, 'first paint, ms', median(painted), 500);
    measured(t, 'chart drawn, ms', median(drawn), 1_000);
  });
}
