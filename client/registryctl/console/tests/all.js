// `make test-console`. The tests share one cluster, and each leaves it serving.
import { after, before, describe } from 'node:test';
import * as browser from './browser.js';
import * as cluster from './cluster.js';
import { drills } from './drills.js';
import { emissions } from './emissions.js';
import { exceptions } from './exceptions.js';
import { forms } from './forms/all.js';
import { guards } from './guards.js';
import { live } from './live.js';
import { furnish } from './market.js';
import { otherBrowsers } from './other-browsers.js';
import { pages } from './pages.js';
import { publicWall } from './public.js';
import { setAside } from './set-aside.js';
import { setup } from './setup.js';
import { truth } from './truth.js';
import { verifier } from './verifier.js';
import { walls } from './walls.js';

cluster.removePictures();

describe('registryctl console', () => {
  before(async () => {
    await cluster.start(Number(process.env.HISTORY_DAYS ?? 30));
    await Promise.all([furnish(), browser.launch()]);
  });
  after(async () => {
    await browser.close();
    await cluster.stop();
  });
  describe('guards', guards);
  describe('setup', setup);
  describe('pages', pages);
  describe('live', live);
  describe('exceptions', exceptions);
  describe('emissions', emissions);
  describe('walls', walls);
  describe('public wall', publicWall);
  describe('offline verifier', verifier);
  describe('other browsers', otherBrowsers);
  describe('set aside', setAside);
  describe('drills', drills);
  describe('truth', truth);
});

describe('forms', forms);
