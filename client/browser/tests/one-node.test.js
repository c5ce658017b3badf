// The tests that need no cluster. Each suite has its own node, because each suite of forms settles the only free day.
import { after, before, describe } from 'node:test';
import { arrears } from './arrears.js';
import * as browser from './browser.js';
import * as cluster from './cluster.js';
import { bookedOnce } from './forms/booked-once.js';
import { everyForm } from './forms/every-form.js';
import { journeys } from './forms/journeys.js';
import { prepare } from './forms/market.js';
import { newcomer } from './forms/newcomer.js';
import { operations } from './forms/operations/all.js';
import { writeGuards } from './forms/write-guards.js';
import { notifier } from './notifier.js';
import { verifier } from './verifier.js';

describe('the console on one node', () => {
  before(browser.launch);
  after(async () => {
    await browser.close();
    await cluster.stop();
  });
  describe('forms in a browser', () => {
    before(() => cluster.startOneNode().then(prepare));
    describe('journeys', journeys);
    describe('every form', everyForm);
    describe('write guards', writeGuards);
    describe('booked once', bookedOnce);
  });
  describe('operations', () => {
    before(() => cluster.startOneNode());
    operations();
  });
  describe('a new firm', () => {
    before(() => cluster.startOneNode());
    newcomer();
    notifier();
    describe('arrears', arrears);
  });
  describe('offline verifier', () => {
    before(() => cluster.startOneNode('--skip', 'policy'));
    verifier();
  });
});
