// Opens every form of every role.
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { PHONE, axe, hasNoJargon, look, overflows, picture, sees, serve, turn } from '../browser.js';
import { issue, market } from '../cluster.js';
import { ask, keyOf } from '../guards.js';
import { PROVINCE } from './market.js';

export function everyForm() {
  it('labels each form in Chinese, fits a phone, and axe finds nothing', async (t) => {
    await issue('clearing', market.BUYER);
    const checked = new Set();
    for (const who of [`firm-${market.FIRM}-a`, 'bank-102', `province-${PROVINCE}`, 'exchange-sh', `clearing-${market.BUYER}`, 'registry-officer-1']) {
      const site = await serve(t, who);
      const { groups } = JSON.parse((await ask(site, '/api/operations?lang=zh', keyOf(site))).body);
      const page = await look(t, site, null, { locale: 'zh', viewport: { width: 1024, height: 400 } });
      for (const { command, title } of groups.flatMap((group) => group.operations).filter((of) => !checked.has(of.command))) {
        checked.add(command);
        await turn(page, `forms?do=${command}`);
        await sees(page, '.entry h2', new RegExp(`^${title}$`));
        for (const label of [title, ...(await page.locator('.field label').allInnerTexts())]) assert.match(label, /\p{Script=Han}/u, command);
        await hasNoJargon(page, command);
        await picture(page, `form-${command.replaceAll(' ', '-')}`);
        assert.deepEqual(await axe(page), [], command);
      }
      assert.deepEqual(await page.locator('.band').allInnerTexts(), [], who);
      await page.setViewportSize(PHONE);
      assert.ok(!(await overflows(page)), who);
      await page.close();
    }
    assert.ok(checked.size > 100, `${checked.size} forms`);
  });
}
