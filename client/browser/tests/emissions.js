// A firm's forecast, and a province's firms at risk.
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { it } from 'node:test';
import { fits, look, sees, seesRow, serve } from './browser.js';
import { WORK, ctl } from './cluster.js';
import { YEAR, detailedFile, openEmitter } from './emitter.js';
import { MARKUP } from './market.js';

export function emissions() {
  it('charts declared and estimated months, and leads a province from its list to the firm', async (t) => {
    const account = await openEmitter(`${MARKUP} 2`, MARKUP);
    const firm = `firm-${account}-a`;
    writeFileSync(join(WORK, 'fuels.csv'), detailedFile(MARKUP, 4));
    await ctl(firm, `emissions declare fuels.csv --year ${YEAR}`);

    // 12 × 199,650 t are emitted, and 2,880,000 MWh × 0.7902 are allocated.
    const own = await look(t, await serve(t, firm), `emissions?year=${YEAR}`, { locale: 'zh', colorScheme: 'dark' });
    await sees(own, '.forecast', /预计存在缺口.*120,024.*缺口区间.* 至 /s);
    await own.getByRole('img', { name: /798,600.*1,597,200/ }).waitFor();
    const bars = await own.locator('.bars i').evaluateAll((all) => all.map((bar) => `${bar.className} ${bar.clientHeight > 100}`));
    assert.deepEqual(bars, [...Array(4).fill('declared true'), ...Array(8).fill('estimated true')]);
    await seesRow(own, '.months', [5, 0, '199,650']);
    await seesRow(own, '.declarations', [4, MARKUP, 4, '199,650', '240,000', /\p{Script=Han}/u, /^20/]);
    await fits(own, 'emissions-zh');

    const province = await look(t, await serve(t, 'province-42'), `emissions?year=${YEAR}`);
    await seesRow(province, '.at-risk', [account, `${MARKUP} 2`, 42, 'Shortfall expected', '120,024', / to /, /.*/]);
    await fits(province, 'at-risk-en');
    await province.locator('.at-risk').getByRole('link', { name: String(account), exact: true }).click();
    await sees(province, '.forecast', /Forecast for 2025.*120,024/s);
  });
}
