// Whatever happens around a click, the registry books the request once.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { connect, createServer } from 'node:net';
import { join } from 'node:path';
import { it } from 'node:test';
import { fits, sees, serve } from '../browser.js';
import { WORK, ctl, kill, market, officer, revive, serving, until } from '../cluster.js';
import { confirm, confirmButton, ends, fill, menu, openForm, person, review } from './person.js';

const NODES = ['sh-1', 'sh-2', 'sh-3', 'wh-1', 'wh-2', 'wh-3'];
const LOST_CONNECTION = /Failed to load resource/;
const who = () => `firm-${market.FIRM}-a`;
const booked = async (amount) => (await officer(`cash withdrawals --account ${market.FIRM}`)).withdrawals.filter((of) => of.amount_yuan === amount).length;
const signal = (nodes, name) => nodes.forEach((node) => process.kill(Number(readFileSync(join(WORK, 'pids', `${node}.pid`), 'utf8')), name));

async function enter(page, amount) {
  await openForm(page, '申请出金');
  await fill(page, { 结算银行: /102/, 金额: amount, 须经第二人复核: false });
}

const reviewed = (page, amount) => enter(page, amount).then(() => review(page));

/** Forwards connections to a node. While `isDeaf` is set, the node's responses are dropped. */
async function relayTo(t, address) {
  const [host, port] = address.split(':');
  const relay = { isDeaf: false };
  const server = createServer((client) => {
    const node = connect(port, host);
    client.pipe(node);
    node.on('data', (bytes) => relay.isDeaf || client.write(bytes));
    for (const [one, other] of [[client, node], [node, client]]) one.on('error', () => {}).on('close', () => other.destroy());
  }).listen(0, '127.0.0.1');
  await once(server, 'listening');
  t.after(() => void server.close());
  return Object.assign(relay, { address: `127.0.0.1:${server.address().port}` });
}

export function bookedOnce() {
  it('after a double click, a reload and the Back button', async (t) => {
    const page = await person(t, who());
    await reviewed(page, '21.00');
    await confirmButton(page).click({ trial: true });
    await confirmButton(page).evaluate((button) => [button.click(), button.click()]);
    await ends(page);
    await page.reload();
    await ends(page);
    assert.equal(await confirmButton(page).count(), 0);

    await page.goBack();
    await review(page);
    await sees(page, '.fault', '提交的业务重复');
    await fits(page, 'once-repeated');
    assert.ok(await confirmButton(page).isDisabled());
    assert.equal(await booked('21.00'), 1);
    // A person who means it can send a second request.
    await page.getByLabel('我确认需要再办理一笔').check();
    await confirm(page);
    assert.equal(await booked('21.00'), 2);
  });

  it('when two tabs reviewed the same form', async (t) => {
    const page = await person(t, who());
    const tab = await page.context().newPage();
    await tab.goto(page.site.origin);
    await reviewed(page, '22.00');
    await reviewed(tab, '22');
    await confirm(page);
    await confirm(tab);
    await sees(tab, '.fault', '未予提交');
    assert.equal(await booked('22.00'), 1);
  });

  it('when the browser loses the response to its confirmation', async (t) => {
    const page = await person(t, who(), { expected: LOST_CONNECTION });
    await reviewed(page, '23.00');
    await page.route('**/api/confirm*', async (route) => {
      await page.route('**/api/request?*', (later) => later.abort());
      await route.fetch();
      await route.abort();
    });
    await confirmButton(page).click();
    await until('the booking', () => booked('23.00'));
    await sees(page, '[role="status"]', '请勿重复提交');
    assert.equal(await confirmButton(page).count(), 0);
    await page.unrouteAll();
    await ends(page);
    assert.equal(await booked('23.00'), 1);
  });

  it('when the registry\'s response is lost and the console is killed', async (t) => {
    const relay = await relayTo(t, (await ctl('operator-1', 'cluster status')).leader_address);
    const page = await person(t, who(), { flags: ['--endpoints', relay.address], expected: LOST_CONNECTION });
    await reviewed(page, '24.00');
    await confirmButton(page).click({ trial: true });
    relay.isDeaf = true;
    await confirmButton(page).click();
    await until('the booking', () => booked('24.00'));
    // Until the page has learnt that the request was confirmed, it would only say that it waits for the console.
    await page.locator('.verdict[data-state="unknown"]').waitFor();
    page.site.child.kill('SIGKILL');
    await once(page.site.child, 'close');
    await sees(page, '.verdict', '结果未知');

    const again = await serve(t, who(), ['--port', String(page.site.port), '--no-browser']);
    await page.goto(again.link);
    await menu(page, '办理记录');
    await sees(page, 'tr', /申请出金.*已办理.*24\.00/s);
    assert.equal(await booked('24.00'), 1);
  });
}

export function bookedOnceAfterElection() {
  it('books a request once when the leader is killed during the submission', async (t) => {
    const page = await person(t, who(), { flags: ['--timeout', '2'] });
    await reviewed(page, '25.00');
    await confirmButton(page).click({ trial: true });
    const { nodes } = await ctl('operator-1', 'cluster status');
    const leader = nodes.find((node) => node.raft_state === 'leader');
    const name = `${leader.city === 'wuhan' ? 'wh' : 'sh'}-${leader.node_id % 10}`;
    // While the other city is paused, the leader accepts and replicates the request, but cannot commit it.
    const paused = NODES.filter((node) => node.slice(0, 2) !== name.slice(0, 2));
    t.after(() => signal(paused, 'SIGCONT'));
    // The pause begins as late as possible, because a leader that has noticed the pause refuses the request.
    await page.route('**/api/confirm*', (route) => {
      signal(paused, 'SIGSTOP');
      return route.continue();
    }, { times: 1 });
    await confirmButton(page).click();
    await sees(page, '.fault', '最近一次尝试未取得结果');
    await kill([name]);
    await sees(page, '.verdict', '结果未知');
    await sees(page, '.band', '有 1 笔业务的办理结果未知');
    await fits(page, 'once-unknown');

    // Entering it again leads to the same request.
    const address = page.url();
    await page.goBack();
    await page.locator('form button.main').click();
    await sees(page, '.fault', '未予提交');
    assert.ok(page.url().startsWith(address));

    signal(paused, 'SIGCONT');
    await ends(page);
    revive([name]);
    await serving();
    assert.equal(await booked('25.00'), 1);
  });
}
