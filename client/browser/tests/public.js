// What anybody reads without a certificate.
import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { before, it } from 'node:test';
import { DESK, PHONE, axe, fits, isRead, look, overflows, picture, sees, serve, turn } from './browser.js';
import { WORK, byTwo, issue, market, officer } from './cluster.js';
import { INSTRUMENT, MARKUP, allot, applyFile, forMany, holder, letActAlone, newCode, withService } from './market.js';
import { behindProxy, wall } from './walls.js';

const FORMULA = '=1+2';
const PAGE_ROWS = 1_000;

/** Where, and what it must show in English and in Chinese. */
const SHOWN = [
  ['report?date=2026-10-14', /Average price.*90\.27.*Composite index.*98\.14.*two figures.*CEA25.*auction.*258,301,176\.60/s, /成交均价.*90\.27.*综合价格.*98\.14.*两者口径不同.*CEA25.*258,301,176\.60/s],
  ['index?year=2026', /2026-10-14\s*98\.14\s*2025=100/, /权重.*2026-10-14\s*98\.14/s],
  ['status?year=2020', /at least 10 firms.*2021-12-31.*open/s, /不少于 10 家.*2021-12-31.*履约中/s],
  ['cancellations', MARKUP, MARKUP],
  ['reorganisations', 'Mergers and divisions', '合并与分立'],
];

/** Follows a list to its second and last page; answers a column of both. */
async function bothPages(page, list, next, column) {
  const cells = page.locator(`section.${list} tbody td:nth-child(${column})`);
  const link = page.locator(`section.${list} a`, { hasText: next });
  await link.waitFor();
  const first = await cells.allTextContents();
  assert.equal(first.length, PAGE_ROWS);
  await link.click();
  await link.waitFor({ state: 'detached' });
  await cells.first().waitFor();
  return [first, await cells.allTextContents()];
}

export function publicWall() {
  before(async () => {
    await issue('display', 'web');
    await allot(market.SELLER, 7);
    await byTwo(`compliance cancel --account ${market.SELLER} --instrument ${INSTRUMENT} --quantity 7 --propose --reason test --beneficiary ${FORMULA}`);
  });

  it('serves the public under the role display alone, and takes no key', async (t) => {
    writeFileSync(join(WORK, 'public.key'), 'a1'.repeat(16));
    await assert.rejects(serve(t, 'auditor-1', wall('public')), /role display, not auditor/);
    await assert.rejects(serve(t, 'display-web', wall('public', '--wall-key', 'public.key')), /open to everyone/);
  });

  for (const [locale, colorScheme, column] of [['en', 'light', 1], ['zh', 'dark', 2]]) {
    it(`shows the public each page in ${locale}: it fits a desk and a phone, and axe finds nothing`, async (t) => {
      const page = await look(t, await serve(t, 'display-web', wall('public')), null, { locale, colorScheme });
      for (const row of SHOWN) {
        const name = row[0].split('?')[0];
        await turn(page, row[0]);
        await sees(page, `main:has(section.${name})`, row[column]);
        await isRead(page);
        assert.equal(await page.locator('main img, main b, .fault').count(), 0, name);
        for (const viewport of [PHONE, DESK]) {
          await page.setViewportSize(viewport);
          await picture(page, `public-${name}-${locale}-${viewport.width}`, false);
          assert.ok(!(await overflows(page)), `${name} is wider than ${viewport.width}`);
        }
        if (locale === 'en') assert.deepEqual(await axe(page), [], name);
      }
    });
  }

  it('gives the public files in which text stays text, and says what is not there', async (t) => {
    const site = await serve(t, 'display-web', wall('public'));
    const page = await look(t, site, 'cancellations', { expected: /status of 40[04]/ });
    const [saved] = await Promise.all([page.waitForEvent('download'), page.locator('.cancellations a', { hasText: 'CSV' }).click()]);
    assert.equal(saved.suggestedFilename(), 'cancellations.csv');
    assert.match(readFileSync(await saved.path(), 'utf8'), /^\uFEFFcancellation_id,.*,7,'=1\+2,test,/s);
    const status = await (await page.request.get(`${site.origin}/v1/status.json?year=2020`)).json();
    assert.deepEqual({ ...status, stamp: null }, { ...(await officer('publish status --year 2020 --page-size 1000')), stamp: null });
    for (const [date, told] of [['2021-12-18', 'Nothing is published'], ['soon', 'Enter a date like']]) {
      await turn(page, `report?date=${date}`);
      await sees(page, '.fault', told);
    }
  });

  it('leads to the next page of the cancellations and to its file, also under a path behind a proxy', async (t) => {
    const account = await holder('Generous Power', PAGE_ROWS + 40);
    await issue('firm', account);
    await letActAlone(account);
    const cancel = { account_id: account, instrument: INSTRUMENT, quantity_tco2e: 1, beneficiary: 'the games', reason: 'neutral' };
    const { cancellation: { cancellation_id: last } } = await withService(`firm-${account}`, 'compliance', 'ComplianceService', async (call) => {
      await forMany(PAGE_ROWS + 39, () => call('CancelUnits', cancel));
      return call('CancelUnits', cancel);
    });
    const origin = await behindProxy(t, { '/carbon/': (await serve(t, 'display-web', wall('public'))).port });
    const page = await look(t, { origin, link: `${origin}/carbon/` }, 'cancellations');
    const address = `${origin}/carbon/v1/cancellations.json`;
    const [, next] = /^<(.*)>; rel="next"$/.exec((await page.request.get(address)).headers().link);
    assert.equal(new URL(next, address).href, `${address}?after=${PAGE_ROWS}`);
    const [first, second] = await bothPages(page, 'cancellations', 'Next page', 1);
    assert.deepEqual([...first, ...second], Array.from({ length: last }, (_, place) => String(place + 1)));
    assert.equal(await page.evaluate(() => scrollY), 0, 'it is read from its top');
    await fits(page, 'public-cancellations-next-en', false);
    const [saved] = await Promise.all([page.waitForEvent('download'), page.locator('.cancellations a', { hasText: 'CSV' }).click()]);
    assert.deepEqual(readFileSync(await saved.path(), 'utf8').match(/^\d+/gm), second);
    await page.goBack();
    await sees(page, '.links a', 'Next page');
  });

  it('keeps year and province on the next page of the firms', async (t) => {
    const names = Array.from({ length: PAGE_ROWS + 2 }, (_, place) => `Listed Power ${place + 1}`);
    for (const [province, firms] of [[42, names], [44, ['Elsewhere Power']]]) {
      const codes = firms.map(newCode);
      await applyFile('emitters', 2022, ['uscc,name,installation,class,capacity', ...firms.map((name, place) => `${codes[place]},${name},,,`)].join('\n'), province);
      await applyFile('verified-emissions', 2022, ['统一社会信用代码,核定排放量,核查报告哈希值', ...codes.map((code) => `${code},30000,${'ab'.repeat(32)}`)].join('\n'), province);
    }
    const page = await look(t, await serve(t, 'display-web', wall('public')), 'status?year=2022&province=42', { locale: 'zh', colorScheme: 'dark' });
    assert.deepEqual((await bothPages(page, 'status', '下一页', 1)).flat().sort(), names.sort());
    await fits(page, 'public-status-next-zh', false);
  });
}
