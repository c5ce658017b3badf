// Tonnes that an account has set aside for a clearing house.
import { it } from 'node:test';
import { look, sees, serve, turn } from './browser.js';
import { byTwo, ctl, issue, market, officer } from './cluster.js';
import { INSTRUMENT } from './market.js';

export function setAside() {
  it('shows a firm its locks, on its account and among its events', async (t) => {
    const { account_id: house } = await officer('account open --uscc 91330100799655058B --name House --kind institution');
    const what = `--account ${market.BUYER} --instrument ${INSTRUMENT} --quantity 1234`;
    await byTwo(`instrument issue ${what} --document test`);
    await issue('firm', `${market.BUYER}-locks`);
    await ctl(`firm-${market.BUYER}-locks`, `lock offer ${what} --house ${house} --reference margin-7`);
    const page = await look(t, await serve(t, `firm-${market.BUYER}-locks`));
    await sees(page, '.locks tbody', /offered.*1,234.*margin-7/s);
    await turn(page, 'events');
    await sees(page, '.events tbody', /lock offered.*margin-7/s);
  });
}
