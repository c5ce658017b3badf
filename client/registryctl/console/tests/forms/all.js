// The tests of the forms. Each suite has a cluster of its own, because it settles that cluster's only open day.
import { after, before, describe } from 'node:test';
import * as browser from '../browser.js';
import * as cluster from '../cluster.js';
import { bookedOnce } from './booked-once.js';
import { everyForm } from './every-form.js';
import { journeys } from './journeys.js';
import { prepare } from './market.js';
import { operations } from './operations/all.js';
import { writeGuards } from './write-guards.js';

export function forms() {
  describe('in a browser', inBrowser);
  describe('operations', operations);
}

function inBrowser() {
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
