// Firms that have missed their surrender deadline.
import { before, it } from 'node:test';
import { look, sees, serve } from './browser.js';
import { issue, setClockAhead } from './cluster.js';
import { wall } from './walls.js';

/** The demo has only just recorded the emissions, so its firms have a grace period of 30 days. */
const AFTER_GRACE_PERIOD_MS = 40 * 86_400_000;

/** These tests need a single node, and move its clock. */
export function arrears() {
  before(() => Promise.all([issue('display', 'arrears'), setClockAhead(AFTER_GRACE_PERIOD_MS)]));

  for (const [locale, word] of [['en', 'in arrears'], ['zh', '欠缴']]) {
    it(`shows officers and the public in ${locale} that a firm is in arrears`, async (t) => {
      await sees(await look(t, await serve(t, 'registry-officer-1'), 'compliance?year=2020', { locale }), '.obligations tbody', word);
      await sees(await look(t, await serve(t, 'display-arrears', wall('public')), 'status?year=2020', { locale }), 'section.status tbody', word);
    });
  }
}
