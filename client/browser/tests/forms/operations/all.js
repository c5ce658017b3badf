// Runs every form to its end, in Chinese and without a browser.
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { serve } from '../../browser.js';
import { issue, market } from '../../cluster.js';
import { accounts, courtOrders, money } from './accounts.js';
import { carryOver, documents, surrenders } from './compliance.js';
import { BANK, EXCHANGE, OFFICER, PROVINCE, completed, json, mustHaveChoices, skipped } from './driver.js';
import { emissions } from './emissions.js';
import { amendments, locks, pledges, repos } from './financing.js';
import { intensity, undertakings } from './green-finance.js';
import { persons } from './persons.js';
import { searches } from './pledge-search.js';
import { settlement } from './settlement.js';
import { complianceFiles } from './year.js';

export function operations() {
  it('manages accounts, proposals and parameters', accounts);
  it('manages persons and applications', persons);
  it('books money', money);
  it('executes court orders', courtOrders);
  it('offers, changes and releases pledges', pledges);
  it('drafts and amends loans', amendments);
  it('searches encumbrances with a consent', searches);
  it('opens and returns repos', repos);
  it('locks allowances for a clearing house', locks);
  it('records emissions and surrenders', surrenders);
  it('submits compliance files, and saves reports', complianceFiles);
  it('declares emissions, and sets a factor', emissions);
  it('carries allowances over', carryOver);
  it('issues and verifies documents', documents);
  it('certifies an intensity and a measure', intensity);
  it('makes and ends undertakings to pledge', undertakings);
  // This test is the last that writes, because it moves the node's clock past a cure period.
  it('settles a difficult day, and enforces a pledge', settlement);

  it('has completed every form that any role has, and every role can read its choices', async (t) => {
    await issue('clearing', market.BUYER);
    const offered = new Set();
    for (const who of [`firm-${market.SELLER}`, BANK, PROVINCE, EXCHANGE, OFFICER, 'auditor-1', `clearing-${market.BUYER}`]) {
      await t.test(`${who} can read the choices of all its forms`, async () => {
        const site = await serve(t, who);
        const commands = (await json(site, 'operations')).groups.flatMap((group) => group.operations).map(({ command }) => command);
        commands.forEach((command) => offered.add(command));
        const unread = await Promise.all(commands.map(async (command) => {
          const { fields } = await json(site, 'form', { command, entered: { account: market.SELLER } });
          return fields.filter(({ name, known, choices }) => mustHaveChoices(who, command, name) && known === null && !choices).map(({ name }) => `${command}: ${name}`);
        }));
        assert.ok(unread.flat().length === 0, `no choices for ${unread.flat().join(', ')}`);
      });
    }
    assert.ok(offered.size > 100, `${offered.size} forms`);
    assert.deepEqual([...offered].filter((command) => !completed.has(command) && !skipped.has(command)), []);
  });
}
