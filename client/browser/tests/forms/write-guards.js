// Each condition of a write, by its refusal.
import assert from 'node:assert/strict';
import { readFileSync, readdirSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { it } from 'node:test';
import { READ_ONLY, serve } from '../browser.js';
import { WORK, market, officer, until } from '../cluster.js';
import { ask, keyOf } from '../guards.js';

const ROUTES = ['form', 'review', 'confirm', 'abandon'];

const send = (site, route, body, headers) => ask(site, `/api/${route}`, { method: 'POST', body: JSON.stringify(body), origin: site.origin, ...keyOf(site), ...headers });
export const post = async (site, route, body) => JSON.parse((await send(site, route, body)).body);
export const request = async (site, id) => JSON.parse((await ask(site, `/api/request?id=${id}`, keyOf(site))).body);
const withdrawals = async (amount) => (await officer(`cash withdrawals --account ${market.FIRM}`)).withdrawals.filter((of) => of.amount_yuan === amount);
const withdrawal = (amount, more) => ({ command: 'cash withdraw', entered: { bank: '102', amount, ...more } });

export function writeGuards() {
  it('writes only with the key, its own Origin and Host, and the hash of what it showed', async (t) => {
    const site = await serve(t, `firm-${market.FIRM}-a`);
    const { id } = await post(site, 'review', withdrawal('11.00'));
    const { id: other } = await post(site, 'review', withdrawal('12.00'));
    const confirmation = { id, content_sha256: (await request(site, id)).content_sha256 };
    const wrong = [
      [{ authorization: '' }, 401],
      [{ origin: 'http://other.example' }, 403],
      [{ origin: 'null' }, 403],
      [{ origin: `http://127.0.0.1:${site.port + 1}` }, 403],
      [{ origin: `http://other.example:${site.port}`, host: `other.example:${site.port}` }, 421],
    ];
    for (const route of ROUTES) {
      for (const [headers, status] of wrong) assert.equal((await send(site, route, confirmation, headers)).status, status, route);
      assert.equal((await ask(site, `/api/${route}`, { method: 'POST', body: JSON.stringify(confirmation), ...keyOf(site) })).status, 403, route);
      assert.equal((await ask(site, `/api/${route}?id=${id}`, keyOf(site))).status, 405, route);
    }
    for (const hash of ['', (await request(site, other)).content_sha256]) {
      assert.match((await post(site, 'confirm', { id, content_sha256: hash })).error.message, /does not match/);
    }
    assert.deepEqual([(await request(site, id)).summary.state, await withdrawals('11.00')], ['draft', []]);

    await post(site, 'confirm', confirmation);
    await until('the outcome', async () => (await request(site, id)).summary.state === 'done');
    assert.deepEqual([(await withdrawals('11.00')).length, await withdrawals('12.00')], [1, []]);
  });

  it('takes no command, flag or known value from a page that its form does not offer', async (t) => {
    const site = await serve(t, `firm-${market.FIRM}-a`);
    for (const command of ['cash deposit', 'failover recover', 'pki init']) assert.match((await post(site, 'review', { command })).error.message, /no such form/);
    const { id } = await post(site, 'review', withdrawal('13.00', { account: market.SELLER, identity: 'other' }));
    assert.match((await request(site, id)).review.effect, new RegExp(`^13.00 CNY of account ${market.FIRM} `));
    assert.ok((await post(site, 'review', withdrawal('13.00 --propose'))).fields.amount);
    assert.equal((await ask(site, `/print?id=${id}&key=`)).status, 404);
    assert.ok(JSON.parse((await ask(site, `/api/download?id=${id}&name=request.json`, keyOf(site))).body).error);
  });

  it('keeps requests private, and does not send an upload that changed after its review', async (t) => {
    const folder = join(WORK, `requests-${Date.now()}`);
    const site = await serve(t, 'registry-officer-1', ['--port', '0', '--no-browser', '--requests', folder]);
    const files = { file: [{ name: '../../report.txt', base64: btoa('report') }] };
    const { id } = await post(site, 'review', { command: 'compliance record-emissions', entered: { account: `${market.FIRM}`, year: '2022', tonnes: '5' }, files });
    const stored = join(folder, readdirSync(folder)[0], id);
    assert.equal(statSync(stored).mode & 0o777, 0o700);
    assert.equal(readFileSync(join(stored, 'upload-1-file.txt'), 'utf8'), 'report');
    writeFileSync(join(stored, 'upload-1-file.txt'), 'another report');
    await post(site, 'confirm', { id, content_sha256: (await request(site, id)).content_sha256 });
    const { fault } = await until('the refusal', () => request(site, id).then((of) => of.summary.state === 'refused' && of));
    assert.match(fault.message, /has changed since you reviewed it/);
  });

  it('refuses or warns in the review where a confirmation would mislead', async (t) => {
    const [first, second, bank] = await Promise.all([`firm-${market.FIRM}-a`, `firm-${market.FIRM}-b`, 'bank-102'].map((who) => serve(t, who)));
    const refusal = (command, entered) => post(bank, 'review', { command, entered });
    assert.match((await refusal('cash confirm-withdrawal', { withdrawal: '9999' })).fields.withdrawal, /no longer available/);

    const proposal = withdrawal('15.00', { propose: 'on' });
    const { id } = await post(first, 'review', proposal);
    await post(first, 'confirm', { id, content_sha256: (await request(first, id)).content_sha256 });
    await until('the proposal', async () => (await request(first, id)).summary.state === 'done');
    const { review } = await request(second, (await post(second, 'review', proposal)).id);
    assert.match(review.pages[0].warnings.join(), /has the same content/);
  });

  it('does not read an empty transfer as all allowances', async (t) => {
    const site = await serve(t, 'registry-officer-1');
    const entered = { cause: 'court', from: '1', to: '2', document: 'order' };
    const files = { file: [{ name: 'order.txt', base64: btoa('order') }] };
    const { error } = await post(site, 'review', { command: 'compliance transfer', entered, files });
    assert.match(error.message, /nter an instrument and a quantity/);
  });

  it('has no write routes with --read-only, or for an operator', async (t) => {
    for (const site of [await serve(t, `firm-${market.FIRM}-a`, READ_ONLY), await serve(t, 'operator-1')]) {
      for (const route of ROUTES) assert.equal((await send(site, route, withdrawal('14.00'))).status, 405, route);
      for (const path of ['/api/operations', '/api/requests', '/pages/forms.js', '/print']) assert.equal((await ask(site, path, keyOf(site))).status, 404, path);
    }
  });
}
