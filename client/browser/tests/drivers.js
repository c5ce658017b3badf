// @ts-check
// One small interface to the browsers that Playwright cannot drive: Chromium 102 and the system's Firefox.
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { createInterface } from 'node:readline';
import { fileURLToPath } from 'node:url';
import { launch } from 'puppeteer-core';

/**
 * @typedef {object} Driver a browser with one tab of 1280 × 800 pixels, which prefers Chinese
 * @property {(url: string) => Promise<unknown>} open loads a new document, and waits until it has loaded
 * @property {<A, R>(script: (argument: A) => R, argument?: A) => Promise<Awaited<R>>} evaluate runs a function in the
 *   page, and awaits its result. The argument and the result must be JSON values.
 * @property {(options: { path: string }) => Promise<unknown>} screenshot saves the visible part of the page as a PNG file
 * @property {string[]} errors the uncaught exceptions and console errors so far
 * @property {() => Promise<unknown>} close
 */

/** @param {Function} script @param {unknown} argument */
const call = (script, argument) => `(${script})(${JSON.stringify(argument) ?? ''})`;

/** Runs in the page. @param {number} count */
async function awaitFrames(count) {
  for (let frame = 0; frame < count; frame += 1) await new Promise(requestAnimationFrame);
}

/** Starts the Chromium 102 inside Qt WebEngine 6.4. @returns {Promise<Driver>} */
export async function chromium102() {
  const child = spawn('/usr/bin/python3', [fileURLToPath(new URL('qt_browser.py', import.meta.url))]);
  const [closed, lines] = [once(child, 'close'), createInterface(child.stdout)];
  /** @type {string[]} */
  const errors = [];
  let log = '';
  child.stderr.on('data', (text) => (log += text));
  /** @type {(reply: { value?: any, failure?: string }) => void} */
  let settle = () => {};
  lines.on('line', (line) => {
    const message = JSON.parse(line);
    if ('error' in message) errors.push(message.error);
    else settle(message);
  });
  /** Sends one command at a time. @param {Record<string, string>} command */
  async function send(command) {
    /** @type {Promise<{ value?: any, failure?: string }>} */
    const replied = new Promise((resolve) => (settle = resolve));
    child.stdin.write(`${JSON.stringify(command)}\n`);
    const { value, failure } = await Promise.race([replied, closed.then(() => ({ value: null, failure: `the browser ended: ${log}` }))]);
    if (failure) throw new Error(failure);
    return value;
  }
  return {
    open: (url) => send({ open: 'about:blank' }).then(() => send({ open: url })),
    evaluate: (script, argument) => send({ evaluate: call(script, argument) }),
    // Qt copies the last frame that it has received, which is a few frames older than the document.
    screenshot: ({ path }) => send({ evaluate: call(awaitFrames, 6) }).then(() => send({ screenshot: path })),
    errors,
    close: () => (child.kill(), closed),
  };
}

/** Starts Firefox, and drives it through WebDriver BiDi. @returns {Promise<Driver>} */
export async function firefox() {
  const executablePath = process.env.FIREFOX ?? execFileSync('sh', ['-c', 'command -v firefox-esr || command -v firefox']).toString().trim();
  // Without DNS and a proxy, Firefox's own services cannot leave the machine.
  const extraPrefsFirefox = { 'intl.accept_languages': 'zh-CN', 'network.dns.disabled': true, 'network.proxy.type': 0 };
  const browser = await launch({ browser: 'firefox', executablePath, extraPrefsFirefox, defaultViewport: { width: 1280, height: 800 }, timeout: 120_000 });
  const page = await browser.newPage();
  /** @type {string[]} */
  const errors = [];
  page.on('pageerror', (error) => errors.push(String(error)));
  page.on('console', (message) => message.type() === 'error' && errors.push(message.text()));
  return {
    open: (url) => page.goto('about:blank').then(() => page.goto(url)),
    evaluate: (script, argument) => /** @type {Promise<any>} */ (page.evaluate(call(script, argument))),
    screenshot: ({ path }) => page.screenshot({ path }),
    errors,
    close: () => browser.close(),
  };
}
