// @ts-check
// The offline verifier page: it agrees with `registryctl verify`, and a court can use it.
import assert from 'node:assert/strict';
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { before, it } from 'node:test';
import { parsePolicy } from '../verifier/policy.js';
import { unlessRefused } from '../verifier/refusal.js';
import { labelled, named, recorded, verdictOf } from '../verifier/tests/vectors.js';
import { verify } from '../verifier/verify.js';
import { DESK, PHONE, axe, overflows, picture, sees, serve } from './browser.js';
import { ctl, issue, market, officer } from './cluster.js';
import { MARKUP } from './market.js';
import { dropInPage, openVerifier, scratchFolder, verifyOffline } from './offline.js';
import { wall } from './walls.js';

/** @import { TestContext } from 'node:test' */
/** @import { Page } from 'playwright-core' */

/** Writes the page for one of the vectors' policies. @param {TestContext} t @param {string} name */
export async function pageFor(t, name) {
  const folder = scratchFolder(t);
  // The fingerprint must not depend on how an editor saved the policy.
  writeFileSync(join(folder, 'policy.txt'), `\ufeff${named(recorded.policies, name).text.replaceAll('\n', ' \r\n')}`);
  await officer('journal policy page --policy', join(folder, 'policy.txt'), '--out', join(folder, 'verifier.html'));
  return join(folder, 'verifier.html');
}

/** Drops a vector. Returns `yes`, or the cause of the refusal. @param {Page} page @param {string} name */
const drop = (page, name) => page.evaluate(dropInPage, [{ name: `${name}.txt`, base64: named(recorded.vectors, name).file }]);

/** Reads what the page displays in one language, in the form of the vectors. @param {string} language */
function displayed(language) {
  /** @param {Element | null} of */
  const text = (of) => (of?.querySelector(`[lang^=${language}]`) ?? of)?.textContent;
  /** @param {Element | null} table */
  const rows = (table) => [...(table?.querySelectorAll('tr') ?? [])].map((row) => [...row.cells].map(text));
  const lists = [...document.querySelectorAll('.list')].map((list) => {
    const [titles, ...values] = rows(list);
    return [text(list.querySelector('h4')), values.map((row) => row.map((value, column) => [titles[column], value]))];
  });
  return {
    title: text(document.querySelector('.kind')),
    facts: rows(document.querySelector('.facts')),
    lists,
    limits: [...document.querySelectorAll('.limits li')].map(text),
    signers: rows(document.querySelector('.signers')).slice(1).map((row) => row.slice(1)),
  };
}

function sameAsCommandLine() {
  for (const policy of recorded.policies) {
    it(`gives the verdicts and facts of registryctl verify under the policy "${policy.name}"`, async (t) => {
      const page = await openVerifier(t, await pageFor(t, policy.name));
      assert.equal(await page.locator('#fingerprint').textContent(), policy.sha256);
      const vectors = recorded.vectors.filter((vector) => vector.policy === policy.name);
      assert.ok(vectors.length > 0);
      for (const vector of vectors) {
        const { name, cause, expires, zh, en } = vector;
        assert.equal(await drop(page, name), verdictOf(vector), name);
        assert.equal(await page.locator('[data-answer]').getAttribute('data-answer'), cause || expires ? 'no' : 'yes', name);
        assert.equal(await page.locator(cause ? '#result :is(table, b)' : '#result :is(img, script)').count(), 0, name);
        assert.doesNotMatch(await page.locator('body').innerText(), /[\u202e\u200b]|undefined/, name);
        if (!cause) assert.deepEqual([await page.evaluate(displayed, 'zh'), await page.evaluate(displayed, 'en')], [zh, en && labelled(en)], name);
      }
    });
  }

  it('accepts exactly the changes of one character that registryctl verify accepts', () => {
    const policy = parsePolicy(named(recorded.policies, 'registry').text);
    const letters = [...Buffer.from(named(recorded.vectors, 'pledge').file, 'base64').toString()];
    for (const [other, harmless] of recorded.harmless_changes) {
      /** @param {number} at */
      const changed = (at) => Buffer.from([...letters.slice(0, at), other, ...letters.slice(at + 1)].join(''));
      assert.deepEqual([...letters.keys()].filter((at) => unlessRefused(() => verify(changed(at), policy))), harmless, JSON.stringify(other));
    }
  });
}

function usability() {
  it('fits a desk and a phone, and axe finds nothing', async (t) => {
    const page = await openVerifier(t, await pageFor(t, 'registry'));
    for (const name of ['start', 'pledge', 'pledge Released', 'hostile name', 'statement', 'search with every claim', 'forgery under another policy', 'compliance document']) {
      if (name !== 'start') await drop(page, name);
      for (const viewport of [PHONE, DESK]) {
        await page.setViewportSize(viewport);
        await picture(page, `verifier-${name.replaceAll(' ', '-')}-${viewport.width}`);
        assert.ok(!(await overflows(page)), `${name} is wider than ${viewport.width}`);
      }
      assert.deepEqual(await axe(page), [], name);
    }
    await sees(page, '[data-answer="no"]', /本页无法核验.*--peer-ca/s);
  });

  it('takes a file by keyboard alone, and reads it again after it changed', async (t) => {
    const [page, file] = [await openVerifier(t, await pageFor(t, 'registry')), join(scratchFolder(t), '质押 17.txt')];
    for (const [name, key, verdict] of [['pledge', 'Tab', /出具已久.*质押 17\.txt.*上海.*sh-1.*武汉.*wh-3/s], ['one city', 'Shift+Tab', /请勿采信.*武汉须有 2 个签名，现有 0 个/s]]) {
      writeFileSync(file, named(recorded.vectors, String(name)).file, 'base64');
      const chooser = page.waitForEvent('filechooser');
      await page.keyboard.press(String(key));
      await page.keyboard.press('Space');
      await (await chooser).setFiles(file);
      await sees(page, '#result:focus', verdict);
    }
  });

  it('takes a file that is dragged to any part of the window, and explains that it cannot check a folder', async (t) => {
    const [page, folder] = [await openVerifier(t, await pageFor(t, 'registry')), scratchFolder(t)];
    writeFileSync(join(folder, 'pledge.txt'), named(recorded.vectors, 'pledge').file, 'base64');
    const session = await page.context().newCDPSession(page);
    for (const [path, verdict] of [[join(folder, 'pledge.txt'), '出具已久'], [folder, '--peer-ca']]) {
      for (const type of /** @type {const} */ (['dragEnter', 'dragOver', 'drop'])) {
        await session.send('Input.dispatchDragEvent', { type, x: 20, y: 20, data: { items: [], files: [path], dragOperationsMask: 1 } });
      }
      await sees(page, '.verdict', verdict);
    }
  });

  it('leaves no earlier verdict on the screen when several files or no file are dropped', async (t) => {
    const page = await openVerifier(t, await pageFor(t, 'registry'));
    const file = { name: 'pledge.txt', base64: named(recorded.vectors, 'pledge').file };
    assert.equal(await page.evaluate(dropInPage, [file, file]), 'several-files');
    assert.equal(await page.evaluate(dropInPage, [file]), 'too-old');
    await page.dispatchEvent('h1', 'drop');
    assert.equal(await page.locator('[data-answer]').count(), 0);
  });

  it('forbids network requests and other scripts', async (t) => {
    const site = await serve(t, 'auditor-1');
    const page = await openVerifier(t, await pageFor(t, 'registry'), /Content Security Policy|TrustedScript/);
    const outcome = await page.evaluate((url) => fetch(url, { mode: 'no-cors' }).then(() => 'sent', () => 'blocked'), site.origin);
    assert.equal(outcome, 'blocked');
    await assert.rejects(page.addScriptTag({ content: 'document.title = "changed"' }));
    assert.match(await page.title(), /存证证书核验/);
  });
}

/** These tests need a registry that has no policy. */
export function verifier() {
  sameAsCommandLine();
  usability();

  it('is not written or offered before a policy is in force', async (t) => {
    await issue('display', 'court');
    const file = join(scratchFolder(t), 'verifier.html');
    await assert.rejects(officer('journal policy page --out', file), /no policy .* is in force/);
    assert.ok(!existsSync(file));
    const page = await openVerifier(t, await pageFor(t, 'registry'));
    const reply = await page.request.get(`${(await serve(t, 'display-court', wall('public'))).origin}/v1/verifier.html`);
    assert.deepEqual([reply.status(), await reply.json()], [404, { error: { reason: 'NO_POLICY' } }]);
  });
}

/** These tests need nodes in both cities, and a policy in force. */
export function realCertificates() {
  before(() => issue('display', 'court'));

  it('verifies a real certificate and its printed page with the policy in force', async (t) => {
    const folder = scratchFolder(t);
    const [pageFile, policy, text, printed] = ['verifier.html', 'policy.txt', 'pledge.txt', 'pledge.html'].map((name) => join(folder, name));
    const written = await officer('journal policy page --out', pageFile);
    await assert.rejects(officer('journal policy page --out', pageFile), /exists/);
    await officer('journal policy show --out', policy);
    const { policy_sha256: fingerprint } = await officer('journal policy hash', policy);
    const { PLEDGE: pledge } = /** @type {Record<string, string>} */ (market);
    await ctl('bank-102', `pledge certificate --pledge ${pledge} --out`, text, '--html', printed);

    const page = await verifyOffline(t, pageFile, text);
    assert.deepEqual([written.policy_sha256, await page.locator('#fingerprint').textContent()], [fingerprint, fingerprint]);
    await sees(page, '[data-answer="yes"] .facts', MARKUP);
    await sees(page, '.signers', /上海.*sh-\d.*sh-\d.*武汉.*wh-\d.*wh-\d/s);
    assert.equal(await page.locator('.printed').count(), 0);
    assert.equal(await drop(page, 'pledge'), 'other-log');

    const original = readFileSync(printed, 'utf8');
    /** @param {string} html */
    const dropPrinted = (html) => page.evaluate(dropInPage, [{ name: 'pledge.html', base64: Buffer.from(html).toString('base64') }]);
    assert.equal(await dropPrinted(original.replace('\nindex ', '\nindex 1')), 'not-in-tree');
    assert.equal(await dropPrinted(original + original), 'malformed');
    assert.ok(original.includes('<td>1,000</td>'));
    assert.equal(await dropPrinted(original.replace('<td>1,000</td>', '<td>9,000</td>')), 'yes');
    await sees(page, '.printed', '表格未经核验');
    await sees(page, '.facts td', /^1,000$/);
    await picture(page, 'verifier-printed');
    const paper = await openVerifier(t, printed);
    assert.match((await paper.pdf({ preferCSSPageSize: true })).toString('latin1'), /\/Count 1\b/, 'one A4 page');
  });

  it('is a download of the public wall, and of no other wall', async (t) => {
    const folder = scratchFolder(t);
    await officer('journal policy page --out', join(folder, 'verifier.html'));
    const page = await openVerifier(t, join(folder, 'verifier.html'));
    const reply = await page.request.get(`${(await serve(t, 'display-court', wall('public'))).origin}/v1/verifier.html`);
    assert.equal(reply.headers()['content-disposition'], 'attachment; filename="verifier.html"');
    assert.equal(await reply.text(), readFileSync(join(folder, 'verifier.html'), 'utf8'));
    assert.equal((await page.request.get(`${(await serve(t, 'display-court', wall('prices'))).origin}/v1/verifier.html`)).status(), 404);
  });
}
