// When something is broken every page says so, and none shows an old yes.
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { PHONE, axe, look, measured, picture, sees, serve, timeUntilVisible, turn } from './browser.js';
import { WUHAN, approve, ctl, issue, kill, market, officer, revive, run, serving } from './cluster.js';

const band = (page, kind) => page.locator(`.band[data-kind="${kind}"]`);
const yes = (page) => page.locator('.verdict[data-answer="yes"]');
const isYes = (page) => yes(page).waitFor();
const NO_CONSOLE = /ERR_CONNECTION_(REFUSED|RESET)|ERR_EMPTY_RESPONSE|ERR_SOCKET_NOT_CONNECTED|ERR_CONTENT_LENGTH_MISMATCH/;

/** The verdict's own read may fail a moment before the band comes. */
async function verifiesNothing(page, kind) {
  await band(page, kind).waitFor();
  await sees(page, '.verdict', 'Cannot be verified now');
  assert.doesNotMatch(await page.locator('main').innerText(), /in force|active|Tonnes/i);
}

export function truth() {
  it('says that a city is dead, verifies nothing meanwhile, and goes on when it is back', async (t) => {
    const [ofBank, ofOperator] = await Promise.all([serve(t, 'bank-102'), serve(t, 'operator-1')]);
    const bank = await look(t, ofBank, `pledges?pledge=${market.PLEDGE}`);
    const operator = await look(t, ofOperator);
    await Promise.all([isYes(bank), isYes(operator)]);

    await kill(WUHAN);
    const dead = operator.locator('[data-city="wuhan"] [data-state="unreachable"]').nth(2);
    measured(t, 'a dead city shows, ms', await timeUntilVisible(band(bank, 'no-quorum'), dead), 1_500);
    await verifiesNothing(bank, 'no-quorum');
    assert.equal((await band(bank, 'no-quorum').boundingBox()).width, bank.viewportSize().width);
    assert.match(await dead.innerText(), /wh-3.*no response.*last seen \d{4}/s);
    await sees(operator, '.verdict', 'NO QUORUM IN wuhan');
    await picture(operator, 'cluster-city-dead-en-1280');
    await picture(bank, 'pledges-city-dead-en-1280');
    assert.deepEqual([await axe(operator), await axe(bank)], [[], []]);
    await operator.getByRole('link', { name: 'If the city is lost' }).click();
    await sees(operator, '.runbook pre', 'failover recover');

    // Who comes now gets what a node knows, and is told so; but no file of it.
    const late = await look(t, ofBank, 'bank?date=2021-12-16', { locale: 'zh', viewport: PHONE });
    await sees(late, '.band', '集群未达到法定多数');
    await sees(late, '.payments .stamp', '未确认');
    await late.getByRole('button', { name: '保存 CSV' }).click();
    await sees(late, '.payments', '未保存');
    await picture(late, 'bank-city-dead-zh-390', false);
    await late.close();

    revive(WUHAN);
    await serving();
    measured(t, 'a city that is back shows, ms', await timeUntilVisible(yes(bank), yes(operator)), 1_500);
  });

  it('shows no yes of a console that hangs or has ended, and keeps other figures under the band', async (t) => {
    const site = await serve(t, 'bank-102');
    const page = await look(t, site, `pledges?pledge=${market.PLEDGE}`, { expected: NO_CONSOLE });
    const board = await look(t, site, 'prices', { expected: NO_CONSOLE });
    await Promise.all([isYes(page), board.locator('[data-drawn="true"]').waitFor()]);
    const close = await board.locator('.close').innerText();
    site.child.kill('SIGSTOP');
    await verifiesNothing(page, 'stopped');
    site.child.kill('SIGCONT');
    await isYes(page);

    site.child.kill('SIGKILL');
    await verifiesNothing(page, 'stopped');
    await sees(board, '.band', /The console is not responding\. Figures as of \d{4}-\d\d-\d\d \d\d:/);
    assert.equal(await board.locator('.close').innerText(), close);
  });

  it('shows no yes from before a tab was hidden', async (t) => {
    const page = await look(t, await serve(t, 'bank-102'), `pledges?pledge=${market.PLEDGE}`);
    await isYes(page);
    const hide = (hidden) => page.evaluate((value) => {
      Object.defineProperty(document, 'hidden', { value, configurable: true });
      document.dispatchEvent(new Event('visibilitychange'));
    }, hidden);
    await hide(true);
    await sees(page, '.verdict', 'Verifying…');
    assert.doesNotMatch(await page.locator('main').innerText(), /active/);
    await ctl('bank-102', `pledge release --pledge ${market.PLEDGE} --version 3 --quantity 1`);
    await page.evaluate(() => new MutationObserver(() => (window.first ??= document.querySelector('.facts dd')?.textContent)).observe(document.body, { childList: true, subtree: true }));
    await hide(false);
    await isYes(page);
    assert.match(await page.evaluate(() => window.first), /^999 /);
    await sees(page, '.list tbody', /active.*999/);
  });

  it('takes no answer that was long on its way for the present', async (t) => {
    const page = await look(t, await serve(t, 'bank-102'), `pledges?pledge=${market.PLEDGE}`);
    await isYes(page);
    await page.context().route('**/api/now*', (route) => setTimeout(() => route.continue().catch(() => {}), 1_350));
    await verifiesNothing(page, 'stopped');
  });

  it('warns of a certificate that ends, says when it has, and takes the renewed one', async (t) => {
    await issue('auditor', 'ending');
    const renew = (days) => officer(`pki renew --dir pki --role auditor --name ending --days ${days}`);
    await renew(13);
    const page = await look(t, await serve(t, 'auditor-ending'), `pledges?pledge=${market.PLEDGE}`);
    await sees(page, '.band', 'Your TLS certificate expires on');
    await isYes(page);

    const file = 'pki/users/auditor-ending';
    await run('sh', ['-c', `openssl req -new -key ${file}.key -subj /CN=ending -addext subjectAltName=URI:spiffe://carbon-registry/auditor/ending `
      + `| openssl x509 -req -copy_extensions copy -CA pki/client-ca.pem -CAkey pki/client-ca.key -days 0 -out ended.pem && mv ended.pem ${file}.pem`]);
    await sees(page, '.band', 'Your TLS certificate expired on');
    await verifiesNothing(page, 'unreachable');

    await renew(15);
    await isYes(page);
    await band(page, 'certificate').waitFor({ state: 'detached' });
  });

  it('names a city that is out of the quorum', async (t) => {
    const operator = await look(t, await serve(t, 'operator-1'));
    const bank = await look(t, await serve(t, 'bank-102'), `pledges?pledge=${market.PLEDGE}`);
    const proposal = await ctl('operator-1', 'failover leave --city shanghai --document maintenance');
    await turn(operator, 'approvals');
    await sees(operator, '.proposals h3', 'shanghai');
    await approve('operator-2', proposal);
    await sees(operator, '.band', 'shanghai is out of the quorum (maintenance)');
    await band(bank, 'one-city').waitFor();
    await sees(bank, '.verdict', 'In force, but one city is out');
    await approve('operator-2', await ctl('operator-1', 'failover return --city shanghai --document done'));
    await sees(bank, '.verdict', 'In force in both cities');
  });
}
