// The tests of the forms. They have a cluster of their own, because they settle its only open day and kill its leader.
import { after, before, describe } from 'node:test';
import * as browser from '../browser.js';
import * as cluster from '../cluster.js';
import { bookedOnce } from './booked-once.js';
import { everyForm } from './every-form.js';
import { journeys } from './journeys.js';
import { prepare } from './market.js';
import { writeGuards } from './write-guards.js';

export function forms() {
  before(async () => {
    await cluster.start(0);
    await Promise.all([prepare(), browser.launch()]);
  });
  after(async () => {
    await browser.close();
    await cluster.stop();
  });
  describe('journeys', journeys);
  describe('every form', everyForm);
  describe('write guards', writeGuards);
  describe('booked once', bookedOnce);
}
