// The first page, which imports a certificate and the registry's addresses.
import assert from 'node:assert/strict';
import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdtempSync, readFileSync, readdirSync, statSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { createInterface } from 'node:readline';
import { it } from 'node:test';
import { fits, look, sees, turn } from './browser.js';
import { WORK, env, officer, program } from './cluster.js';

/** @typedef {import('playwright-core').Page} Page */
/** @typedef {{ folder: string, env: NodeJS.ProcessEnv }} Home */

/** @param {string} name */
const userFile = (name) => join(WORK, 'pki/users', name);
const CA = join(WORK, 'pki/client-ca.pem');

/** Returns a user's folder without contexts. The browser is a program that does nothing. @returns {Home} */
export function newHome() {
  const folder = mkdtempSync(join(WORK, 'home-'));
  return { folder, env: { ...env, REGISTRYCTL_CONFIG: join(folder, 'contexts.toml'), BROWSER: 'true' } };
}

/** @param {Home} home @param {string[]} args */
const runIn = (home, args) => spawnSync(program('registryctl'), [...args, '--output', 'json'], { env: home.env, encoding: 'utf8', timeout: 60_000 });

/** @param {Home} home @param {string[]} args @returns {Record<string, any>} */
const jsonIn = (home, ...args) => JSON.parse(runIn(home, args).stdout);

/**
 * Starts a console and opens its link. The console runs until the page has been closed.
 * @param {import('node:test').TestContext} t @param {Home} home @param {string[]} flags @param {string} [locale]
 * @returns {Promise<{ page: Page, origin: string, key: string }>}
 */
export async function open(t, home, flags, locale = 'en') {
  const child = spawn(program('registryctl'), ['console', '--port', '0', ...flags], { env: home.env, stdio: ['ignore', 'pipe', 'ignore'] });
  try {
    const [link] = await Promise.race([once(createInterface(child.stdout), 'line'), once(child, 'close')]);
    const { origin, hash } = new URL(link);
    return { page: await look(t, { link, origin }, '', { locale }), origin, key: hash.slice('#key='.length) };
  } finally {
    t.after(() => child.kill());
  }
}

/** @param {Page} page @param {Record<string, string>} files the path for each field */
async function submit(page, files) {
  for (const [field, path] of Object.entries(files)) await page.setInputFiles(`#field-${field}`, path);
  await page.press('#field-endpoints', 'Enter');
}

/** @param {string} user */
const filesOf = (user) => ({ cert: userFile(`${user}.pem`), key: userFile(`${user}.key`), ca: CA });

/** @returns {Promise<string[]>} */
const endpoints = async () => (await officer('whoami')).endpoints;

export function setup() {
  it('imports a certificate, and continues into the console on the same port', async (t) => {
    const home = newHome();
    const { page, origin } = await open(t, home, [], 'zh-CN');
    await sees(page, 'label', '本人的 TLS 证书');
    await fits(page, 'setup-zh');
    // Notepad saved this file as UTF-16, and it contains the private key as well.
    const both = join(home.folder, '证书 和私钥.txt');
    writeFileSync(both, `\ufeff${readFileSync(userFile('auditor-1.pem'))}${readFileSync(userFile('auditor-1.key'))}`, 'utf16le');
    await page.fill('#field-endpoints', (await endpoints()).join('，').replaceAll(':', '：'));
    await submit(page, { cert: both, key: both, ca: CA });
    await sees(page, 'header small', 'auditor/1');
    assert.equal(new URL(page.url()).origin, origin);

    const context = jsonIn(home, 'context', 'show');
    assert.deepEqual([context.context, context.endpoints], ['registry', await endpoints()]);
    assert.equal(statSync(context.key).mode & 0o777, 0o600);
    assert.doesNotMatch(readFileSync(context.cert, 'utf8'), /PRIVATE/);
    assert.ok(jsonIn(home, 'bank', 'list').banks.length > 0);
  });

  it('explains each mistake at its field, and stores nothing', async (t) => {
    const home = newHome();
    const { page } = await open(t, home, ['--setup', '--no-browser']);
    const large = join(home.folder, 'large.pem');
    writeFileSync(large, Buffer.alloc(300_000));
    const right = filesOf('auditor-1');
    /** @type {[Record<string, string>, string, string][]} */
    const mistakes = [
      [{}, 'cert', 'choose a file'],
      [{ cert: large }, 'cert', 'too large'],
      [{ cert: right.key }, 'cert', 'no readable certificate'],
      [{ cert: CA }, 'cert', 'does not name a user'],
      [{ cert: right.cert, key: right.cert }, 'key', 'no private key'],
      [{ key: userFile('operator-1.key') }, 'key', 'does not belong'],
      [right, 'endpoints', 'at least one address'],
    ];
    for (const [files, field, text] of mistakes) {
      await submit(page, files);
      await sees(page, `#about-${field} [role=alert]`, text);
      await page.locator(`#field-${field}:focus[aria-invalid=true]`).waitFor();
    }
    await fits(page, 'setup-mistake');
    await page.fill('#field-endpoints', '127.0.0.1:port');
    await submit(page, {});
    await sees(page, '#about-endpoints [role=alert]', '127.0.0.1:port');
    await page.fill('#field-endpoints', (await endpoints()).join());
    await submit(page, { ca: join(WORK, 'pki/peer-ca.pem') });
    await sees(page, 'form > [role=alert]', 'No secure connection');
    await fits(page, 'setup-wrong-ca');
    assert.deepEqual(jsonIn(home, 'context', 'list').contexts, []);
    assert.deepEqual(readdirSync(join(home.folder, 'identities')), []);
  });

  it('replaces a certificate, and keeps the signing key only for the same holder', async (t) => {
    const home = newHome();
    const signingKey = join(home.folder, 'own.signing.key');
    jsonIn(home, 'signing', 'new-key', '--out', signingKey);
    const storedSigningKey = () => join(dirname(jsonIn(home, 'context', 'show').key), 'user.signing.key');
    /** @param {Record<string, string>} files @param {string} holder */
    const importFiles = async (files, holder) => {
      const { page } = await open(t, home, ['--setup']);
      if (!(await page.inputValue('#field-endpoints'))) await page.fill('#field-endpoints', (await endpoints()).join());
      await submit(page, files);
      await sees(page, 'header small', holder);
      await page.close();
    };
    await importFiles({ ...filesOf('auditor-1'), signing_key: signingKey }, 'auditor/1');
    const first = storedSigningKey();
    await importFiles({ cert: userFile('auditor-1.pem') }, 'auditor/1');
    assert.notEqual(storedSigningKey(), first);
    assert.equal(readFileSync(storedSigningKey(), 'utf8'), readFileSync(signingKey, 'utf8'));
    await importFiles({ cert: userFile('operator-1.pem'), key: userFile('operator-1.key') }, 'operator/1');
    assert.ok(!existsSync(storedSigningKey()));
    assert.equal(jsonIn(home, 'context', 'list').contexts.length, 1);
  });

  it('protects a key and its earlier copies with a passphrase, and asks for it at the next start', async (t) => {
    const [home, passphrase] = [newHome(), '长江 黄鹤楼 2027'];
    const start = async (...flags) => (await open(t, home, flags)).page;
    const storedKeys = () => readdirSync(join(home.folder, 'identities')).map((name) => readFileSync(join(home.folder, 'identities', name, 'user.key'), 'utf8'));
    const save = async (page, entries) => {
      await turn(page, 'persons');
      for (const [name, value] of Object.entries(entries)) await page.fill(`.passphrase [name=${name}]`, value);
      await page.getByRole('button', { name: 'Save the passphrase' }).click();
    };
    let page;
    for (const files of [filesOf('bank-102'), { cert: userFile('bank-102.pem') }]) {
      await page?.close();
      page = await start('--setup');
      await page.fill('#field-endpoints', (await endpoints()).join());
      await submit(page, files);
      await sees(page, 'header small', 'bank/102');
    }
    await save(page, { first: passphrase, second: 'another one' });
    await sees(page, '.passphrase .fault', 'differ');
    await save(page, { second: passphrase });
    await sees(page, '.passphrase', 'Saved.');
    await fits(page, 'passphrase');
    await page.close();
    assert.deepEqual(storedKeys().map((key) => key.includes('ENCRYPTED PRIVATE KEY')), [true, true]);

    page = await start();
    await page.fill('#field-passphrase', 'a wrong guess');
    await page.press('#field-passphrase', 'Enter');
    await sees(page, '#about-passphrase [role=alert]', 'wrong');
    await fits(page, 'setup-unlock');
    await page.fill('#field-passphrase', passphrase);
    await page.press('#field-passphrase', 'Enter');
    await sees(page, 'main.inbox', 'Waiting for you');

    // Another computer imports the protected key.
    const { page: other } = await open(t, newHome(), ['--setup']);
    await other.fill('#field-endpoints', (await endpoints()).join());
    await submit(other, { ...filesOf('bank-102'), key: jsonIn(home, 'context', 'show').key });
    await sees(other, '#about-passphrase [role=alert]', 'has a passphrase');
    await other.fill('#field-passphrase', passphrase);
    await submit(other, {});
    await sees(other, 'header small', 'bank/102');

    await save(page, { present: 'a wrong guess' });
    await sees(page, '.passphrase .fault', 'wrong');
    await save(page, { present: passphrase });
    await sees(page, '.passphrase', 'Your keys have no passphrase');
    assert.equal(jsonIn(home, 'whoami').name, '102');
  });

  it('accepts a form only with the key and from its own page', async (t) => {
    const { origin, key } = await open(t, newHome(), ['--setup']);
    /** @param {Record<string, string>} headers */
    const status = async (headers) => (await fetch(`${origin}/api/setup`, { method: 'POST', headers, body: '{}' })).status;
    const authorization = `Bearer ${key}`;
    assert.deepEqual([await status({ origin }), await status({ authorization }), await status({ origin, authorization })], [401, 403, 400]);
  });

  it('still fails without settings if no browser is opened, or if some setting is given', () => {
    const home = newHome();
    const server = { ...home, env: { ...home.env, BROWSER: '', DISPLAY: '', WAYLAND_DISPLAY: '' } };
    const runs = [runIn(home, ['console', '--no-browser']), runIn(server, ['console']), runIn(home, ['console', '--endpoints', '127.0.0.1:1'])];
    for (const { status, stderr } of runs) {
      assert.equal(status, 2);
      assert.match(stderr, /no identity/);
    }
  });
}
