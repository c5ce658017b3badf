// What happens shows without a reload, also in eight tabs and in long lists.
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { READ_ONLY, axe, fits, look, measured, picture, sees, seesRow, serve, timeUntilVisible, turn, withText } from './browser.js';
import { byTwo, ctl, exchange, market, officer, serving } from './cluster.js';
import { BUSY_BANK, INSTRUMENT, allot, deposit, offerMany, prepareDay } from './market.js';

const TRADES = 20_000;
const PLEDGES = 10_000;

/** Scrolls a long table to its end, types into its filter; answers the longest task meanwhile. */
async function longestPause(page, section, typed) {
  await page.evaluate(() => {
    window.longest = 0;
    new PerformanceObserver((list) => list.getEntries().forEach((task) => (window.longest = Math.max(window.longest, task.duration)))).observe({ type: 'longtask' });
  });
  const table = page.locator(`${section} .table`);
  await table.evaluate(async (of) => {
    for (let step = 1; step <= 20; step += 1) {
      of.scrollTop = (of.scrollHeight * step) / 20;
      await new Promise(requestAnimationFrame);
    }
  });
  const last = await table.locator('table').getAttribute('aria-rowcount');
  await table.locator(`tr[aria-rowindex="${last}"]`).waitFor();
  assert.ok((await table.locator('tr').count()) < 60);
  await page.locator(`${section} input[type=search]`).pressSequentially(typed);
  await sees(page, `${section} .count`, /^1 of /);
  return page.evaluate(() => window.longest);
}

async function showsTheAuction(t) {
  const { DAY, BUYER, SELLER, PRICE } = market;
  const site = await serve(t, 'exchange-sh');
  // 21,498 t were listed at the last close and 5,000 t auctioned at 47.50.
  const average = (Math.round((21_498 * Math.round(PRICE * 100) + 5_000 * 4_750) / 26_498) / 100).toFixed(2);
  for (const [locale, colorScheme, method, total, kind, delivered] of [
    ['en', 'light', 'Auction', 'Total', 'auction', 'delivered'], ['zh', 'dark', '单向竞价', '合计', '单向竞价', '已交收'],
  ]) {
    const page = await look(t, site, `prices?instrument=${INSTRUMENT}&date=${DAY}`, { locale, colorScheme });
    await seesRow(page, '.methods', [method, '5,000', '47.50', '']);
    await seesRow(page, '.methods', [total, '26,498', average, '']);
    // It is in no open, high, low or close.
    assert.deepEqual((await page.locator('.close strong, .headline dd').allInnerTexts()).slice(0, 4), Array(4).fill(PRICE));
    assert.deepEqual(await page.locator('.shares i').evaluateAll((all) => all.map((of) => of.style.width)), ['81.13%', '18.87%']);
    await fits(page, `prices-auction-${locale}`);
    await turn(page, `settlement?date=${DAY}`);
    await seesRow(page, '.trades', [1, INSTRUMENT, BUYER, SELLER, '5,000', '47.50', kind, '10:00:00', delivered]);
    await page.close();
  }
}

async function showsTonnesOwed(t) {
  const site = await serve(t, 'auditor-1');
  const tabs = [];
  for (const [locale, colorScheme, title] of [['en', 'light', 'Allowances owed to the risk reserve'], ['zh', 'dark', '应归还风险准备金的配额']]) {
    const page = await look(t, site, `account?account=${market.DEFAULTER}`, { locale, colorScheme });
    const owed = `[aria-label="${title}"]`;
    await seesRow(page, owed, [INSTRUMENT, '1,234']);
    await fits(page, `account-tonnes-owed-${locale}`);
    tabs.push([page, owed]);
  }
  const what = `--account ${market.DEFAULTER} --instrument ${INSTRUMENT} --quantity`;
  await allot(market.DEFAULTER, 1_234);
  await officer(`cash return-tonnes ${what} 1000`);
  for (const [page, owed] of tabs) await seesRow(page, owed, [INSTRUMENT, '234']);
  await officer(`cash return-tonnes ${what} 234`);
  for (const [page, owed] of tabs) await page.locator(owed).waitFor({ state: 'detached' });
}

export function live() {
  it('follows a day from its opening to its end, held trades first', async (t) => {
    const site = await serve(t, 'registry-officer-1', READ_ONLY);
    const page = await look(t, site, 'settlement');
    await sees(page, '.when', /has not opened a settlement day for today|is not a trading day/);
    const { DAY, BUYER, SELLER_BANK } = market;
    const file = `--date ${DAY} --trades day.csv`;
    const times = [];
    const shows = async (where, text) => times.push(await timeUntilVisible(withText(page, where, text)));
    const isAt = (state) => shows('.steps [aria-current]', state);
    await prepareDay(TRADES);

    await byTwo(`day open --date ${DAY} --topup-window-ms 1`);
    await isAt('open');
    await exchange(`day submit ${file}`);
    await shows('.day dd', '20,000');
    const board = await look(t, site, 'prices');
    await sees(board, '.headline .tag', 'not settled');
    await board.close();
    await exchange(`day manifest ${file}`);
    await isAt('closed');
    await officer(`day clear --date ${DAY}`);
    await shows('.clearing tfoot td:last-child', /^0\.00$/);
    await assert.rejects(exchange(`day confirm --date ${DAY} --sha256 ${'0'.repeat(64)} --dispute`), { code: 3 });
    await shows('.day .fault', 'clearing hash differs');
    await exchange(`day manifest ${file}`);
    await officer(`day clear --date ${DAY}`);
    await exchange(`day confirm ${file}`);
    await exchange(`day deliver --date ${DAY}`);
    await shows('.held tbody', /insufficient allowances.*20000.*insufficient cash/);
    t.diagnostic(`all 20,000 trades are read anew after that, ms: ${Math.round(await timeUntilVisible(withText(page, '.trades tbody', 'delivered')))}`);
    await sees(page, '.held .told', `account ${BUYER} is short of`);
    await sees(page, '.trades .count', '20,000 of 20,000');
    await picture(page, 'settlement-held-en-1280');
    measured(t, '20,000 trades, longest pause, ms', await longestPause(page, '.trades', '19999'), 100);

    await officer(`day fail-held --date ${DAY} --trades 2`);
    await page.locator('.held code', { hasText: /retry-held.* 20000$/ }).waitFor();
    await deposit(BUYER, '500.00', SELLER_BANK);
    await officer((await page.locator('.held code', { hasText: 'retry-held' }).innerText()).replace('registryctl ', ''));
    await shows('.held', 'No trade is held');
    await officer(`day statements --date ${DAY}`);
    await officer(`day finalize --date ${DAY}`);
    await isAt('final');
    measured(t, 'a step of the day shows, longest, ms', Math.max(...times), 1_500);
    await page.close();

    // The registry has one free day, so what needs a day goes on from this one.
    await t.test('shows its auction among prices and trades', showsTheAuction);
    await t.test('shows the tonnes that a seller owes the reserve, until they are given back', showsTonnesOwed);
  });

  it('lists ten thousand pledges, the nearest to its line first', async (t) => {
    const nearest = await offerMany(PLEDGES);
    const page = await look(t, await serve(t, `bank-${BUSY_BANK}`), 'pledges');
    await sees(page, '.list .count', '10,000 of 10,000');
    assert.equal(await page.locator('.list tbody td').first().innerText(), String(nearest));
    assert.deepEqual(await axe(page), []);
    measured(t, '10,000 pledges, longest pause, ms', await longestPause(page, '.list', String(nearest)), 100);
    await ctl(`bank-${BUSY_BANK}`, `pledge accept --pledge ${nearest} --version 1`);
    t.diagnostic(`a change among them shows, ms: ${Math.round(await timeUntilVisible(withText(page, '.list tbody', 'accepted')))}`);
  });

  it('shows a leader that moves in eight tabs', async (t) => {
    const site = await serve(t, 'operator-1');
    const first = await look(t, site);
    const tabs = [first];
    while (tabs.length < 8) {
      tabs.push(await first.context().newPage());
      await tabs.at(-1).goto(site.origin);
    }
    const leads = (city) => timeUntilVisible(...tabs.map((tab) => tab.locator(`[data-city="${city}"] [data-state="leader"]`).first()));
    const { leader_city: from } = await serving();
    await leads(from);
    const to = from === 'wuhan' ? 'shanghai' : 'wuhan';
    await ctl('operator-1', `failover switchover --to ${to}`);
    measured(t, 'a new leader shows in eight tabs, ms', await leads(to), 1_500);
  });

  it('shows events as they commit, unless it is paused', async (t) => {
    const page = await look(t, await serve(t, 'auditor-1'), 'settlement');
    await turn(page, 'events');
    await deposit(market.BUYER, '71.01');
    await sees(page, 'tbody tr', `Account ${market.BUYER}: Bank 102 available 71.01 CNY`);
    const pause = page.getByRole('button', { name: 'Pause' });
    await pause.click();
    const read = page.waitForResponse(async (of) => of.url().includes('/api/events') && (await of.text()).includes('71.02'));
    await deposit(market.BUYER, '71.02');
    await read;
    await page.waitForResponse(/api\/now/);
    assert.equal(await page.locator('tbody tr', { hasText: '71.02' }).count(), 0);
    await pause.click();
    await page.getByLabel('Filter').fill('no-such-word');
    await sees(page, '.empty', 'None');
    await page.getByLabel('Filter').fill('');
    await sees(page, 'tbody tr', '71.02');
  });
}
