// @ts-check
// Helpers for tests that use the offline verifier page.
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { look } from './browser.js';

/** @import { TestContext } from 'node:test' */
/** @import { Page } from 'playwright-core' */

/** Returns an empty folder that is removed when the test ends. @param {TestContext} t */
export function scratchFolder(t) {
  const folder = mkdtempSync(join(tmpdir(), 'verifier-'));
  t.after(() => rmSync(folder, { recursive: true }));
  return folder;
}

/**
 * Opens a verifier page from the disk, in a Chinese browser. A script error or a network request fails the test.
 * @param {TestContext} t @param {string} pageFile @param {RegExp} [expected] errors that the test provokes
 * @returns {Promise<Page>}
 */
export function openVerifier(t, pageFile, expected) {
  const { origin, href } = pathToFileURL(pageFile);
  const options = { locale: 'zh', expected };
  return look(t, { origin, link: href }, null, options);
}

/**
 * Drops files on the open verifier page, and waits for the verdict. It runs in the page, in any browser.
 * @param {{ name: string, base64: string }[]} files
 */
export async function dropInPage(files) {
  const dataTransfer = new DataTransfer();
  for (const { name, base64 } of files) dataTransfer.items.add(new File([Uint8Array.from(atob(base64), (it) => it.charCodeAt(0))], name));
  const event = new DragEvent('drop', { bubbles: true, cancelable: true });
  document.querySelector('.drop')?.dispatchEvent(Object.defineProperty(event, 'dataTransfer', { value: dataTransfer }));
  for (let tries = 0; tries < 3000 && !document.querySelector('[data-answer]'); tries += 1) await new Promise((resume) => setTimeout(resume, 10));
  const verdict = /** @type {HTMLElement | null} */ (document.querySelector('[data-answer]'));
  if (!verdict) throw new Error('the page shows no verdict');
  return verdict.dataset.cause ?? verdict.dataset.answer;
}

/**
 * Opens a verifier page and drops a certificate on it. The verdict is the element with `data-answer`, `yes` or `no`.
 * @param {TestContext} t @param {string} pageFile @param {string} certificateFile
 */
export async function verifyOffline(t, pageFile, certificateFile) {
  const page = await openVerifier(t, pageFile);
  await page.evaluate(dropInPage, [{ name: basename(certificateFile), base64: readFileSync(certificateFile, 'base64') }]);
  return page;
}
