// The tests on six nodes in two cities. They share one cluster, and each test leaves it serving.
import { after, before, describe } from 'node:test';
import * as browser from './browser.js';
import * as cluster from './cluster.js';
import { drills } from './drills.js';
import { emissions } from './emissions.js';
import { exceptions } from './exceptions.js';
import { bookedOnceAfterElection } from './forms/booked-once.js';
import { borrowerSearch } from './forms/borrower-search.js';
import { journeyAcrossCities } from './forms/journeys.js';
import { prepare } from './forms/market.js';
import { guards } from './guards.js';
import { live } from './live.js';
import { furnish } from './market.js';
import { notifierAcrossCities } from './notifier.js';
import { otherBrowsers } from './other-browsers.js';
import { pages } from './pages.js';
import { publicWall } from './public.js';
import { setAside } from './set-aside.js';
import { setup } from './setup.js';
import { truth } from './truth.js';
import { realCertificates } from './verifier.js';
import { walls } from './walls.js';

/** These suites load thousands of records, which takes minutes. */
const LARGE = { skip: !browser.RUNS_ALL_TESTS };

describe('the console on six nodes', () => {
  before(async () => {
    await cluster.startSixNodes(Number(process.env.HISTORY_DAYS ?? 30));
    await Promise.all([furnish(), browser.launch()]);
  });
  after(async () => {
    await browser.close();
    await cluster.stop();
  });
  describe('guards', guards);
  describe('setup', setup);
  describe('pages', pages);
  describe('other browsers', otherBrowsers);
  describe('forms', () => {
    before(prepare);
    journeyAcrossCities();
    borrowerSearch();
    bookedOnceAfterElection();
    notifierAcrossCities();
  });
  // This suite leaves 20,000 trades and 10,000 pledges, so an officer's lists then take seconds to load.
  describe('live', LARGE, live);
  describe('exceptions', LARGE, exceptions);
  describe('emissions', emissions);
  describe('walls', LARGE, walls);
  describe('public wall', LARGE, publicWall);
  describe('offline verifier', realCertificates);
  describe('set aside', setAside);
  describe('drills', drills);
  describe('truth', truth);
});
