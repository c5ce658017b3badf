// Screens in a hall: what they may have, and a night in which nobody touches them.
import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { before, it } from 'node:test';
import { setTimeout as pause } from 'node:timers/promises';
import { PHONE, WALL, axe, isRead, look, overflows, picture, sees, serve } from './browser.js';
import { WORK, ctl, issue, market, officer } from './cluster.js';
import { deposit } from './market.js';
import { startProxy } from './proxy.js';

const KEY = 'a1'.repeat(16);
const TLS = ['--tls-cert', 'pki/nodes/sh-1/client.pem', '--tls-key', 'pki/nodes/sh-1/client.key'];
export const wall = (name, ...more) => ['--wall', name, '--listen', '127.0.0.1:0', ...TLS, ...more];
const HOUR_MS = 3_600_000;
const NIGHT_MS = 16 * HOUR_MS;
/** The fast clock goes on by so much at a time, and everything is read again each time. */
const STEP_MS = HOUR_MS / 4;

async function settlementWall(t) {
  const site = await serve(t, 'auditor-1', wall('settlement', '--wall-key', 'wall.key'));
  return { ...site, link: site.link.replace('WALL_KEY', KEY) };
}

/**
 * Serves walls under paths of one site until the test ends, and returns the site's origin.
 * @param {import('node:test').TestContext} t
 * @param {Record<string, number>} ports
 */
export async function behindProxy(t, ports) {
  const [cert, key, ca] = [TLS[1], TLS[3], 'pki/client-ca.pem'].map((file) => readFileSync(join(WORK, file)));
  const proxy = await startProxy({ cert, key, ca, servername: 'carbon-registry' }, ports);
  t.after(proxy.close);
  return proxy.origin;
}

/** What a page keeps alive, in bytes. */
async function memory(page) {
  const tools = await page.context().newCDPSession(page);
  await tools.send('HeapProfiler.collectGarbage');
  const { usedSize, embedderHeapUsedSize = 0, backingStorageSize = 0 } = await tools.send('Runtime.getHeapUsage');
  await tools.detach();
  return usedSize + embedderHeapUsedSize + backingStorageSize;
}

async function grownBy(t, pages, night) {
  const atFirst = await Promise.all(pages.map(memory));
  await night();
  const grown = (await Promise.all(pages.map(memory))).map((bytes, place) => bytes - atFirst[place]);
  t.diagnostic(`memory grew by, MB: ${grown.map((bytes) => (bytes / 1e6).toFixed(1))}`);
  assert.ok(Math.max(...grown) <= 20e6, `${grown} bytes`);
}

export function walls() {
  before(async () => {
    await issue('display', 'hall');
    writeFileSync(join(WORK, 'wall.key'), `${KEY}\n`);
    writeFileSync(join(WORK, 'short.key'), 'secret\n');
  });

  it('starts only with TLS, with the role that can do least, and for the settlement with a key', async (t) => {
    const refused = [
      ['display-hall', ['--wall', 'prices', '--listen', '127.0.0.1:0'], /--tls-cert/],
      ['display-hall', ['--listen', '127.0.0.1:0'], /--wall/],
      ['auditor-1', wall('prices'), /role display, not auditor/],
      ['registry-officer-1', wall('settlement', '--wall-key', 'wall.key'), /role auditor, not registry/],
      ['auditor-1', wall('settlement'), /--wall-key/],
      ['auditor-1', wall('settlement', '--wall-key', 'short.key'), /32 to 128/],
    ];
    await Promise.all(refused.map(([who, flags, why]) => assert.rejects(serve(t, who, flags), why)));
    for (const line of ['day list', 'journal show', `query overview --account ${market.SELLER}`]) await assert.rejects(ctl('display-hall', line), { code: 6 });
  });

  it('has the routes of its one page, and fills a wall', async (t) => {
    const sites = { prices: await serve(t, 'display-hall', wall('prices')), settlement: await settlementWall(t) };
    const others = { prices: ['/api/days', '/pages/settlement.js'], settlement: ['/api/trades', '/api/overview', '/api/reconciliation', '/api/shortages', '/api/events', '/pages/account.js'] };
    for (const [name, site] of Object.entries(sites)) {
      await assert.rejects(fetch(site.origin.replace('https', 'http')));
      const page = await look(t, site, null, { locale: 'zh', viewport: WALL });
      const status = async (path, key) => (await page.request.get(site.origin + path, { headers: { authorization: `Bearer ${key}` } })).status();
      for (const path of others[name]) assert.equal(await status(path, KEY), 404, path);
      assert.equal(await status('/api/now', 'none'), name === 'prices' ? 200 : 401);
      await page.locator(`main.${name} table`).first().waitFor();
      await isRead(page);
      await picture(page, `wall-${name}-zh-3840`, false);
      assert.ok(await page.evaluate(() => document.documentElement.scrollHeight <= innerHeight), 'nobody scrolls a wall');
      assert.deepEqual(await axe(page), []);
      await page.setViewportSize(PHONE);
      await picture(page, `wall-${name}-zh-390`);
      assert.ok(!(await overflows(page)));
      await page.close();
    }
  });

  it('works under a path behind a proxy, and keeps its key there after a reload', async (t) => {
    const [prices, settlement] = [await serve(t, 'display-hall', wall('prices')), await settlementWall(t)];
    const origin = await behindProxy(t, { '/hall/prices/': prices.port, '/hall/settlement/': settlement.port });
    const board = await look(t, { origin, link: `${origin}/hall/prices/` });
    await board.locator('[data-drawn="true"]').waitFor();
    const day = await look(t, { origin, link: `${origin}/hall/settlement/#key=${KEY}` });
    await day.locator('main.settlement table').first().waitFor();
    assert.equal(day.url(), `${origin}/hall/settlement/`);
    await day.reload();
    await day.locator('main.settlement table').first().waitFor();
  });

  it('neither grows in a night nor shows yesterday as today', async (t) => {
    // The latest day is today on this screen; the other clocks must not know better.
    const { date } = await officer('day show');
    const afternoon = new Date(`${date}T16:00:00+08:00`);
    const atThatDay = async (page) => {
      await page.clock.install({ time: afternoon });
      await page.context().route('**/api/now*', async (route) => {
        const now = await (await route.fetch()).json();
        await route.fulfill({ json: { ...now, stamp: now.stamp && { ...now.stamp, ledger_time_ms: afternoon.getTime(), as_of_ms: afternoon.getTime() } } });
      });
    };
    const board = await look(t, await serve(t, 'display-hall', wall('prices')), null, { before: atThatDay });
    const day = await look(t, await settlementWall(t), null, { before: atThatDay });
    await sees(board, '.tag', 'today');
    await day.locator('.steps').waitFor();
    await isRead(board);
    assert.equal(await day.locator('.when').count(), 0);
    const night = async (page, view) => {
      for (let passed = 0; passed < NIGHT_MS; passed += STEP_MS) {
        const read = page.waitForResponse((of) => of.url().includes(`/api/${view}?`));
        await page.clock.fastForward(STEP_MS);
        await read;
      }
    };
    await grownBy(t, [board, day], () => Promise.all([night(board, 'prices'), night(day, 'day')]));
    await sees(board, '.headline h2', new RegExp(`${date}\\s+last trading day`));
    await sees(day, '.when', /has not opened a settlement day for today|is not a trading day/);
  });

  it('does not believe a screen whose clock stands at the last trading day', async (t) => {
    const { date } = await officer('day show');
    const before = (page) => page.clock.install({ time: new Date(`${date}T16:00:00+08:00`) });
    await sees(await look(t, await serve(t, 'display-hall', wall('prices')), null, { before }), '.tag', 'last trading day');
  });

  it('misses a settlement day only on a trading day', async (t) => {
    const site = await settlementWall(t);
    // 15 March 2045 is a Wednesday.
    for (const [date, told] of [['2045-03-15', 'has not opened a settlement day for today'], ['2045-03-18', 'is not a trading day']]) {
      const before = (page) => page.clock.install({ time: new Date(`${date}T10:00:00+08:00`) });
      await sees(await look(t, site, null, { before }), '.when', told);
    }
  });

  const minutes = Number(process.env.WALL_MINUTES);
  if (!minutes) return;
  it(`does not grow in ${minutes} real minutes of a registry at work`, async (t) => {
    const pages = [await look(t, await serve(t, 'display-hall', wall('prices'))), await look(t, await settlementWall(t))];
    await Promise.all(pages.map(isRead));
    await grownBy(t, pages, async () => {
      for (const end = Date.now() + minutes * 60_000; Date.now() < end; await pause(2_000)) {
        await deposit(market.BUYER, '0.01');
      }
    });
    for (const page of pages) await page.locator('.band').waitFor({ state: 'detached' });
  });
}
