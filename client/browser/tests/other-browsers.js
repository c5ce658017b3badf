// @ts-check
// The console and the offline verifier in Chromium 102, the core of a common domestic browser, and in Firefox.
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { ESLint } from 'eslint';
import { recorded, verdictOf } from '../verifier/tests/vectors.js';
import { RUNS_ALL_TESTS, picture, serve } from './browser.js';
import { market, officer, until } from './cluster.js';
import { newCode } from './market.js';
import { chromium102, firefox } from './drivers.js';
import { dropInPage } from './offline.js';
import { pageFor } from './verifier.js';

/** @import { TestContext } from 'node:test' */
/** @import { Driver } from './drivers.js' */

/** @type {{ name: string, start: () => Promise<Driver>, agent: RegExp }[]} */
const BROWSERS = [
  { name: 'chromium-102', start: chromium102, agent: /Chrome\/102\./ },
  { name: 'firefox', start: firefox, agent: /Firefox\// },
];

/** The pages of the menu that every run opens. They cover the chart, the inbox, a long table and the nodes' diagram. */
const MAIN_PAGES = ['#/prices', '#/inbox', '#/events', '#/cluster'];

/** Returns a policy's vectors: by default, the first for each kind of certificate and each cause of refusal. @param {string} policy */
function vectorsOf(policy) {
  const vectors = recorded.vectors.filter((vector) => vector.policy === policy);
  const outcomes = vectors.map(({ cause, en }) => cause ?? en?.title);
  return vectors.filter((_, index) => RUNS_ALL_TESTS || outcomes.indexOf(outcomes[index]) === index);
}

/** Waits until a page of the console has read its data, and shows no error. @param {Driver} driver @param {string} name */
async function showsData(driver, name) {
  await until(`the page ${name}`, async () => {
    assert.deepEqual(driver.errors, [], name);
    return driver.evaluate((page) => {
      const main = document.querySelector(`main.${page}`);
      return Boolean(main?.querySelector('section') && !/正在读取|正在核验/.test(main.textContent ?? '') && !main.querySelector('[data-drawn="false"]'));
    }, name);
  });
  assert.deepEqual(await driver.evaluate(() => [...document.querySelectorAll('.fault')].map((fault) => fault.textContent)), [], name);
}

/** Returns whether the price chart has a red pixel, which only a candle or a price has. It runs in the page. */
function hasCandles() {
  const canvas = document.querySelector('canvas');
  const pixels = canvas?.width ? canvas.getContext('2d')?.getImageData(0, 0, canvas.width, canvas.height).data : undefined;
  return Boolean(pixels?.some((red, at) => at % 4 === 0 && red > 150 && pixels[at + 1] < 100));
}

/** @param {TestContext} t @param {Driver} driver @param {string} browserName */
async function showsPages(t, driver, browserName) {
  await driver.open((await serve(t, 'registry-officer-1')).link);
  const menu = await until('the menu', async () => {
    const links = await driver.evaluate(() => [...document.querySelectorAll('header nav a')].map((link) => link.getAttribute('href')));
    return links.length > 0 && links;
  });
  assert.equal(await driver.evaluate(() => document.documentElement.lang), 'zh-CN');
  assert.ok(menu.includes('#/prices'), String(menu));
  const { PLEDGE, SELLER } = /** @type {Record<string, string>} */ (market);
  for (const link of [...(RUNS_ALL_TESTS ? menu : MAIN_PAGES), `#/pledges?pledge=${PLEDGE}`, `#/account?account=${SELLER}`, '#/settlement?date=2021-12-16&trade=7']) {
    const name = link.slice(2).split('?')[0];
    await driver.evaluate((to) => void (location.hash = to), link);
    await showsData(driver, name);
    if (name === 'prices') await until('the candles', () => driver.evaluate(hasCandles));
    await picture(driver, `${browserName}-${name}`);
    // Only the price board fills the window.
    assert.equal(await driver.evaluate(() => getComputedStyle(document.body).display), name === 'prices' ? 'flex' : 'block', name);
  }
  assert.deepEqual(driver.errors, []);
}

/** @param {TestContext} t @param {Driver} driver @param {string} browserName */
async function submitsForm(t, driver, browserName) {
  const uscc = newCode();
  await driver.open((await serve(t, 'registry-officer-1')).link);
  /** @param {string} selector */
  const press = (selector) => until(selector, () => driver.evaluate((which) => {
    const button = /** @type {HTMLElement | null} */ (document.querySelector(which));
    button?.click();
    return Boolean(button);
  }, selector));
  await press('header nav a[href="#/forms"]');
  await press('a[href="#/forms?do=account+open"]');
  await press('input[name="uscc"]');
  await driver.evaluate((entered) => Object.entries(entered).forEach(([name, value]) => {
    Object.assign(document.getElementsByName(name)[0], { value }).dispatchEvent(new Event(name === 'kind' ? 'change' : 'input'));
  }), { uscc, name: browserName, kind: 'institution' });
  await picture(driver, `${browserName}-form`);
  await press('form button.main');
  await press('.entry > .actions button.main:enabled');
  await press('.verdict[data-state="done"]');
  assert.equal((await officer(`account find ${uscc}`)).accounts[0].name, browserName);
  assert.deepEqual(driver.errors, []);
}

/** @param {TestContext} t @param {Driver} driver @param {string} browserName */
async function givesVerdicts(t, driver, browserName) {
  for (const policy of recorded.policies) {
    await driver.open(pathToFileURL(await pageFor(t, policy.name)).href);
    for (const vector of vectorsOf(policy.name)) {
      const { name, file } = vector;
      assert.equal(await driver.evaluate(dropInPage, [{ name, base64: file }]), verdictOf(vector), name);
      if (name === 'pledge') await picture(driver, `${browserName}-verifier`);
    }
  }
  assert.deepEqual(driver.errors, []);
}

/** Runs the tests in one process of a browser, because a start takes seconds. @param {(typeof BROWSERS)[number]} browser */
function testsIn({ name, start, agent }) {
  /** @type {Driver} */
  let driver;
  before(async () => {
    driver = await start();
    await driver.open('about:blank');
    assert.match(await driver.evaluate(() => navigator.userAgent), agent);
  });
  after(() => driver?.close());
  /** @param {typeof showsPages} test @returns {(t: TestContext) => Promise<void>} */
  const inBrowser = (test) => (t) => {
    driver.errors.length = 0;
    // A page that outlived its console would report errors during the next test.
    return test(t, driver, name).finally(() => driver.open('about:blank'));
  };
  it(`shows the pages of an officer in ${name}`, inBrowser(showsPages));
  it(`submits a form in ${name}`, inBrowser(submitsForm));
  it(`gives the verdicts of the offline verifier in ${name}`, inBrowser(givesVerdicts));
  it(`notices script errors in ${name}`, inBrowser(async () => {
    await driver.open('data:text/html,<script>Promise.reject(new Error("rejected")); throw new Error("thrown")</script>');
    await until('both errors', () => ['thrown', 'rejected'].every((word) => driver.errors.some((error) => error.endsWith(word))));
  }));
}

export function otherBrowsers() {
  it('has a linter that refuses features which Chromium 102 lacks', async () => {
    const linter = new ESLint({ cwd: fileURLToPath(new URL('..', import.meta.url)) });
    for (const [filePath, code] of [
      ['web/new.js', 'AbortSignal.timeout(1);'],
      ['verifier/new.js', 'document.body.checkVisibility();'],
      ['web/new.js', 'new CloseWatcher();'],
      ['web/new.css', 'body:has(p) { margin: 0; }'],
      ['web/new.css', '@container (width > 1px) { p { margin: 0; } }'],
    ]) {
      const [{ messages }] = await linter.lintText(code, { filePath });
      assert.match(messages[0]?.message ?? '', /Chromium 102|baseline/, code);
    }
  });

  for (const browser of BROWSERS) describe(browser.name, () => testsIn(browser));
}
