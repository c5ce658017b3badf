// Takes the screenshots of the README and the manual (`make screenshots`). The other tests fill the
// market with hostile names and long lists, so the screenshots have their own cluster.
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { DESK, close, isRead, launch, look, sees, serve } from './browser.js';
import { ROOT, WUHAN, ctl, exchange, kill, market, officer, startSixNodes, stop } from './cluster.js';
import { FIRM_NAME, prepare } from './forms/market.js';
import { menu, openForm, person } from './forms/person.js';
import { INSTRUMENT, allot, deposit, prepareDay } from './market.js';

const FOLDER = join(ROOT, 'docs/guides/console');
const HISTORY_DAYS = 250;
const TRADES = 2_000;

/** Saves the page from its top to the bottom of the element `last`, or saves the window if `last` is not given. */
async function save(page, name, last) {
  await isRead(page);
  await page.evaluate(async () => {
    document.activeElement.blur();
    scrollTo(0, 0);
    await document.fonts.ready;
  });
  const size = page.viewportSize();
  const box = last && (await page.locator(last).boundingBox());
  const clip = { x: 0, y: 0, width: size.width, height: box ? Math.ceil(box.y + box.height) : size.height };
  await page.screenshot({ path: join(FOLDER, `${name}.png`), fullPage: true, clip });
}

describe('screenshots', () => {
  before(async () => {
    await startSixNodes(HISTORY_DAYS);
    await Promise.all([prepare(), launch()]);
  });
  after(async () => {
    await close();
    await stop();
  });

  it('shows the price board in Chinese', async (t) => {
    const page = await look(t, await serve(t, 'registry-officer-1'), 'prices?instrument=CEA-2024', { locale: 'zh', colorScheme: 'dark' });
    await page.locator('.chart[data-drawn="true"]').waitFor();
    await save(page, 'prices');
  });

  it('shows the form for offering a pledge', async (t) => {
    const page = await person(t, `firm-${market.FIRM}-a`);
    await page.setViewportSize({ ...DESK, width: 1024 });
    await openForm(page, '申请质押');
    await sees(page, 'output', `${market.PRICE} 元/吨`);
    await save(page, 'form', 'section.entry');
  });

  it('shows the inbox of a bank that was offered a pledge', async (t) => {
    const { FIRM, MATURITY, PRICE } = market;
    const { instruments } = await officer('query instruments');
    const { last_close_date: date } = instruments.find((of) => of.instrument === INSTRUMENT);
    await ctl(`firm-${FIRM}-a`, `pledge propose --account ${FIRM} --bank 102 --instrument ${INSTRUMENT} --quantity 1000 --from registered `
      + `--principal 9000.00 --max-secured 12000.00 --maturity ${MATURITY} --loan-to-value-bp 5000 --reference-price ${PRICE} --reference-date ${date} `
      + '--warning-price 20.00 --disposal-price 15.00 --cure-period-ms 259200000 --contract loan-1');
    const page = await person(t, 'bank-102');
    await menu(page, '待办');
    await sees(page, '.for_me li', FIRM_NAME);
    await save(page, 'inbox', 'main section:last-of-type');
  });

  it('shows a settlement day with a held trade', async (t) => {
    const { DAY, SELLER, BUYER, BUYER_BANK } = market;
    await allot(SELLER, 10_000);
    await officer(`account move --account ${SELLER} --instrument ${INSTRUMENT} --from registered --quantity 10000`);
    await deposit(BUYER, '5000000.00', BUYER_BANK);
    await prepareDay(TRADES);
    // This supplies the seller of trade 2, so that only the last trade is held.
    await allot(market.DEFAULTER, 1_500);
    await officer(`account move --account ${market.DEFAULTER} --instrument ${INSTRUMENT} --quantity 1500 --from registered`);

    const file = `--date ${DAY} --trades day.csv`;
    await officer(`day open --date ${DAY}`);
    await exchange(`day submit ${file}`);
    await exchange(`day manifest ${file}`);
    await officer(`day clear --date ${DAY}`);
    await exchange(`day confirm ${file}`);
    await exchange(`day deliver --date ${DAY}`);
    const page = await look(t, await serve(t, 'registry-officer-1'), 'settlement');
    await sees(page, '.held .told', `account ${BUYER} is short of`);
    await save(page, 'settlement', 'section.held');
  });

  // This test is the last, because it leaves the cluster without a quorum.
  it('shows the cluster after the loss of a city', async (t) => {
    const page = await look(t, await serve(t, 'operator-1'), 'cluster');
    await page.locator('.verdict[data-answer="yes"]').waitFor();
    await kill(WUHAN);
    await page.locator('[data-city="wuhan"] [data-state="unreachable"]').nth(2).waitFor();
    await page.locator('.band[data-kind="no-quorum"]').waitFor();
    await sees(page, '.verdict', 'NO QUORUM IN wuhan');
    await save(page, 'cluster', 'section:has(.map)');
  });
});
