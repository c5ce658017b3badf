// Each rule of the header of client/console/src/guard.rs, by its refusal.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { existsSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { request } from 'node:http';
import { connect } from 'node:net';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { it } from 'node:test';
import { READ_ONLY, look, sees, serve, turn } from './browser.js';
import { WORK, market, officer, until } from './cluster.js';
import { MARKUP } from './market.js';

export async function ask(site, path, { method = 'GET', body, ...headers } = {}) {
  const [reply] = await once(request({ host: '127.0.0.1', port: site.port, path, method, headers, agent: false }).end(body), 'response');
  return { status: reply.statusCode, headers: reply.headers, body: await text(reply) };
}

export const keyOf = (site) => ({ authorization: `Bearer ${site.key}` });

export function guards() {
  it('listens on 127.0.0.1 alone, and answers only under its own names', async (t) => {
    const site = await serve(t, 'auditor-1');
    await assert.rejects(once(connect(site.port, '127.0.0.2'), 'connect'), { code: 'ECONNREFUSED' });
    const { port } = site;
    for (const host of [`127.0.0.1:${port}`, `localhost:${port}`]) assert.equal((await ask(site, '/', { host })).status, 200, host);
    for (const host of [`other.example:${port}`, `localhost.other.example:${port}`, `127.0.0.1:${port}0`, `127.0.0.1:${port}.other.example`, 'localhost']) {
      for (const path of ['/', '/api/now']) assert.equal((await ask(site, path, { host, ...keyOf(site) })).status, 421, host);
    }
  });

  it('gives data for the key of this start alone, and only in the header', async (t) => {
    const [site, other] = await Promise.all([serve(t, 'auditor-1'), serve(t, 'auditor-1')]);
    assert.match(site.key, /^[0-9a-f]{64}$/);
    const wrong = [{}, keyOf(other), { authorization: 'Bearer ' }, { authorization: `Bearer ${site.key.slice(0, -1)}` }, { cookie: `key=${site.key}` }];
    for (const headers of wrong) assert.equal((await ask(site, '/api/days', headers)).status, 401);
    assert.equal((await ask(site, `/api/days?key=${site.key}`)).status, 401);
    const { status, headers } = await ask(site, '/api/days', keyOf(site));
    assert.deepEqual([status, headers['set-cookie']], [200, undefined]);

    const page = await look(t, site);
    await sees(page, '.for_me', 'Waiting for you');
    assert.equal(page.url(), `${site.origin}/`);
    const stranger = await look(t, { ...site, link: site.origin }, null, { expected: /status of 401/ });
    await sees(stranger, '.band', 'no valid access key');
  });

  it('opens the browser by a file that only its user reads, and removes it', async (t) => {
    const noted = join(WORK, 'opened');
    writeFileSync(join(WORK, 'browser'), `#!/bin/sh\nprintf %s "$*" > ${noted}.new && mv ${noted}.new ${noted}\n`, { mode: 0o755 });
    const site = await serve(t, 'auditor-1', ['--port', '0'], { BROWSER: join(WORK, 'browser') });
    const file = await until('the browser', () => existsSync(noted) && readFileSync(noted, 'utf8'));
    assert.ok(!file.includes(site.key));
    assert.equal(statSync(file).mode & 0o777, 0o600);
    assert.ok(readFileSync(file, 'utf8').includes(`url=${site.link}`));
    site.child.kill('SIGINT');
    assert.deepEqual(await once(site.child, 'exit'), [0, null]);
    assert.ok(!existsSync(file));
  });

  it('only reads with --read-only, lets no other site read, and has its policy on every answer', async (t) => {
    const site = await serve(t, 'bank-102', READ_ONLY);
    const origin = 'https://other.example';
    const answers = [await ask(site, '/', { method: 'HEAD' }), await ask(site, '/api/now', { origin, ...keyOf(site) }), await ask(site, '/api/now'), await ask(site, '/none')];
    assert.deepEqual(answers.map((of) => of.status), [200, 200, 401, 404]);
    for (const method of ['POST', 'PUT', 'DELETE', 'PATCH', 'OPTIONS']) {
      answers.push(await ask(site, '/api/now', { method, origin, ...keyOf(site) }));
      assert.equal(answers.at(-1).status, 405, method);
    }
    for (const { headers } of answers) {
      assert.deepEqual(Object.keys(headers).filter((name) => name.startsWith('access-control')), []);
      assert.match(headers['content-security-policy'], /^default-src 'none'; script-src 'self'; .*frame-ancestors 'none'/);
      const names = ['cache-control', 'x-content-type-options', 'referrer-policy', 'cross-origin-opener-policy', 'cross-origin-resource-policy'];
      assert.deepEqual(names.map((name) => headers[name]), ['no-store', 'nosniff', 'no-referrer', 'same-origin', 'same-origin']);
    }
    // No flag but those of its view, and no view but those of its role.
    const { body } = await ask(site, '/api/payments?out=written.csv', keyOf(site));
    assert.equal(JSON.parse(body).error.reason, 'USAGE');
    assert.ok(!existsSync(join(WORK, 'written.csv')));
    assert.equal((await ask(site, '/api/exceptions', keyOf(site))).status, 404);
  });

  it('answers what the command line prints', async (t) => {
    const site = await serve(t, 'registry-officer-1');
    const shown = JSON.parse((await ask(site, `/api/overview?account=${market.SELLER}`, keyOf(site))).body);
    assert.deepEqual({ ...shown, stamp: null }, { ...(await officer(`query overview --account ${market.SELLER}`)), stamp: null });
  });

  it('keeps what users wrote as text, and no page can make markup of a text', async (t) => {
    const page = await look(t, await serve(t, 'registry-officer-2'), null, { expected: /Trusted/ });
    const places = [[`account?account=${market.SELLER}`, 'h2'], [`pledges?pledge=${market.PLEDGE}`, 'dd'], ['approvals', 'h3'], ['events', 'td']];
    for (const [path, where] of places) {
      await turn(page, path);
      await sees(page, `main.${path.split('?')[0]} ${where}`, MARKUP);
      assert.equal(await page.locator('main img, main b').count(), 0, path);
    }
    await assert.rejects(page.evaluate(() => void (document.body.innerHTML = '<b>x</b>')), /TrustedHTML/);
  });
}
