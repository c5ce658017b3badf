// Consoles, and a real Chromium that fails a test on any error of a page.
import assert from 'node:assert/strict';
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { chromium } from 'playwright-core';
import { OUT, PATIENCE_MS, ROOT, WORK, env, program, until } from './cluster.js';

const AXE = readFileSync(createRequire(import.meta.url).resolve('axe-core/axe.min.js'), 'utf8');
export const PHONE = { width: 390, height: 844 };
export const DESK = { width: 1280, height: 800 };
export const WALL = { width: 3840, height: 2160 };
export const MOMENT = /^\d{4}-\d\d-\d\d \d\d:\d\d:\d\d$/;
export const RUNS_ALL_TESTS = process.env.ALL_BROWSER_TESTS === '1';

let browser;

export async function launch() {
  // The headless shell is Chromium without its user interface, and opens a window in a third of the time.
  const names = [...(RUNS_ALL_TESTS ? [] : ['chromium-headless-shell']), 'chromium', 'chromium-browser'];
  const search = names.map((name) => `command -v ${name}`).join(' || ');
  const executablePath = process.env.CHROMIUM ?? execFileSync('sh', ['-c', search]).toString().trim();
  browser = await chromium.launch({ executablePath, args: ['--disable-gpu', '--disable-quic', '--no-proxy-server'] });
}

export const close = () => browser?.close();

const ends = new WeakMap();

/** The last first, and all of them: a page must not outlive its console. */
function atEnd(t, end) {
  if (!ends.has(t)) {
    ends.set(t, []);
    t.after(async () => {
      const faults = [];
      for (const of of ends.get(t)) await Promise.resolve().then(of).catch((fault) => faults.push(fault));
      if (faults.length > 0) throw faults[0];
    });
  }
  ends.get(t).unshift(end);
}

export const READ_ONLY = ['--port', '0', '--no-browser', '--read-only'];

/** Runs until the test ends. */
export async function serve(t, who, flags = ['--port', '0', '--no-browser'], more = {}) {
  const reports = ['--reports', join(OUT, 'drills')];
  const child = spawn(program('registryctl'), ['--as', who, 'console', ...reports, ...flags], { cwd: WORK, env: { ...env, ...more } });
  atEnd(t, () => child.kill('SIGKILL'));
  let told = '';
  child.stderr.on('data', (text) => (told += text));
  const [link] = await Promise.race([once(createInterface(child.stdout), 'line'), once(child, 'close').then(() => [])]);
  assert.ok(link, `the console ended: ${told}`);
  const url = new URL(link);
  return { child, link, origin: url.origin, port: Number(url.port), key: url.hash.slice('#key='.length) };
}

/** A browser of its own, with one tab on a page. `expected`: errors that the test brings about. */
export async function look(t, site, path, { locale = 'en', viewport = DESK, colorScheme = 'light', expected, before } = {}) {
  // Times are Beijing's wherever the browser stands.
  const context = await browser.newContext({ locale, viewport, colorScheme, timezoneId: 'America/Los_Angeles', ignoreHTTPSErrors: true });
  context.setDefaultTimeout(PATIENCE_MS);
  const faults = [];
  context.on('console', (told) => ['error', 'warning'].includes(told.type()) && !expected?.test(told.text()) && faults.push(told.text()));
  context.on('weberror', (of) => faults.push(of.error().stack));
  context.on('dialog', (of) => faults.push(`a dialog: ${of.message()}`) && of.dismiss());
  context.on('request', (of) => new URL(of.url()).origin !== site.origin && !of.url().startsWith('data:') && faults.push(`loads ${of.url()}`));
  atEnd(t, async () => {
    await context.unrouteAll({ behavior: 'ignoreErrors' });
    await context.close();
    assert.deepEqual(faults, []);
  });
  const page = await context.newPage();
  await before?.(page);
  await page.goto(site.link);
  if (path) await turn(page, path);
  return page;
}

export const turn = (page, path) => page.evaluate((to) => void (location.hash = `#/${to}`), path);

/** Waits until something that is seen has this text. */
export const sees = (page, where, text) => withText(page, where, text).waitFor();

/** Returns the first visible element that contains the text. */
export const withText = (page, where, text) => page.locator(where, { hasText: text }).locator('visible=true').first();

/** Waits until nothing is being read any more. */
export const isRead = (page) => page.waitForFunction(() => {
  const text = document.querySelector('main').innerText;
  return document.querySelector('main section') && !/Reading…|Verifying…|正在读取|正在核验/.test(text) && !document.querySelector('[data-drawn="false"]');
});

/** Saves a screenshot if PICTURES=1. Screenshots are slow, and no test reads them. */
export async function picture(page, name, fullPage = true) {
  if (process.env.PICTURES !== '1') return;
  const folder = join(ROOT, 'target/console/pictures');
  mkdirSync(folder, { recursive: true });
  await page.screenshot({ path: join(folder, `${name}.png`), fullPage });
}

export async function axe(page) {
  if (!(await page.evaluate(() => 'axe' in window))) await page.evaluate(AXE);
  const { violations } = await page.evaluate(() => window.axe.run({ resultTypes: ['violations'], preload: false }));
  return violations.map((of) => `${of.id}: ${of.nodes.slice(0, 3).map((node) => `${node.target} ${node.any[0]?.message ?? ''}`).join('; ')}`);
}

/** Returns whether the page is wider than its window. A chart adapts to a new width only in the next frame. */
export const overflows = (page) => page.evaluate(async () => {
  for (let frame = 0; frame < 2; frame += 1) await new Promise(requestAnimationFrame);
  return document.documentElement.scrollWidth > innerWidth;
});

/** Asserts that the page fits a phone and a desktop, and that axe finds no problem. */
export async function fits(page, name, fullPage = true) {
  await isRead(page);
  for (const viewport of [PHONE, DESK]) {
    await page.setViewportSize(viewport);
    await picture(page, `${name}-${viewport.width}`, fullPage);
    assert.ok(!(await overflows(page)), `${name} is wider than ${viewport.width}`);
  }
  assert.deepEqual(await axe(page), [], name);
}

/** Asserts that a page shows no command, flag or field path. */
export async function hasNoJargon(page, where) {
  const text = await page.locator('body').innerText();
  assert.equal(/.*(registryctl|`|(?<![\w-])--[a-z]|\b[a-z]+_[a-z]+).*/.exec(text)?.[0], undefined, where);
}

/** Waits until a row has exactly these cells, apart from the parties' names. A pattern can stand for a cell. */
export async function seesRow(page, where, cells) {
  const read = () => page.locator(`${where} tr`).evaluateAll((rows) => rows.map((row) => [...row.cells].map((cell) => cell.innerText.replace(cell.querySelector('.party')?.innerText ?? '', '').trim())));
  const isIt = (row) => row.length === cells.length && cells.every((cell, place) => (cell instanceof RegExp ? cell.test(row[place]) : String(cell) === row[place]));
  await until('a row', async () => (await read()).some(isIt)).catch(async () => {
    assert.fail(`${where} has no row ${cells.join(' | ')}, but:\n${(await read()).map((row) => row.join(' | ')).join('\n')}`);
  });
}

/**
 * Reports a figure. With BUDGETS, a figure above its limit fails the test. The check runs after the
 * test, because the test may still have to restart nodes for the later tests.
 */
export function measured(t, what, figure, limit) {
  t.diagnostic(`${what}: ${Math.round(figure)} (limit ${limit})`);
  if (process.env.BUDGETS) t.after(() => assert.ok(figure <= limit, `${what}: ${figure}, over ${limit}`));
}

/**
 * Returns the milliseconds until all the elements have appeared. Playwright's `waitFor` would add
 * up to 500 ms, because that is its interval between later checks.
 */
export async function timeUntilVisible(...locators) {
  const began = performance.now();
  await Promise.all(locators.map((locator) => until(String(locator), () => locator.isVisible())));
  return performance.now() - began;
}
