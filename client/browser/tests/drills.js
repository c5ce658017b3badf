// A drill is started with the page's command, followed, and read.
import assert from 'node:assert/strict';
import { readFileSync, readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { it } from 'node:test';
import { DESK, PHONE, axe, look, overflows, picture, sees, serve } from './browser.js';
import { OUT, program, run } from './cluster.js';

export function drills() {
  it('extends the time axis to a gap or a change that was observed after the drill had ended', async (t) => {
    const page = await look(t, await serve(t, 'operator-1'), 'drills');
    await sees(page, '.reports', 'No report yet');
    for (const [gap, downAt, end] of [[[8_000, 9_000], 1_000, '9.0 s'], [[1_000, 2_000], 7_000, '7.0 s']]) {
      const changes = [{ state: 'leader', at_ms: 0 }, { state: 'down', at_ms: downAt }];
      const probes = [{ city: 'shanghai', answered: [], gaps_ms: [gap] }];
      await page.evaluate(async ([session, ...modules]) => {
        const [{ html, render }, { Timeline }] = await Promise.all(modules.map((path) => import(new URL(path, location.href))));
        document.querySelector('#trial')?.remove();
        render(html`<${Timeline} session=${session} />`, document.body.appendChild(Object.assign(document.createElement('section'), { id: 'trial' })));
      }, [{ lasted_ms: 4_000, steps: [], probes, nodes: [{ name: 'sh-1', city: 'shanghai', changes }] }, 'vendor/ui.js', 'pages/drills/timeline.js']);
      await sees(page, '#trial .axis small:last-child', end);
      assert.ok(!(await overflows(page)));
    }
  });

  it('shows the outage as a gap while it runs and in its report, and no report that was changed', async (t) => {
    const site = await serve(t, 'operator-1');
    const page = await look(t, site, 'drills');
    await sees(page, '.reports', 'No report yet');
    // A killed leader is replaced too quickly to leave a gap.
    await page.locator('.start select').selectOption('city-isolation');
    await sees(page, '.start code', 'city-isolation');
    const line = await page.locator('.start code').innerText();
    // On a busy machine it may miss its limit: it has a report all the same.
    const ended = run('sh', ['-c', line.replace('registryctl', `'${program('registryctl')}'`)]).catch((error) => assert.match(error.stderr, /RTO/));
    await page.locator('.running .gap[role=img]').first().waitFor();
    await sees(page, '.running h3', 'Wuhan');
    await picture(page, 'drills-running-en-1280');
    await ended;

    const folder = join(OUT, 'drills');
    const file = join(folder, readdirSync(folder).find((name) => name.endsWith('city-isolation-dual-city.json')));
    const written = readFileSync(file, 'utf8');
    await sees(page, '.huge', JSON.parse(written).measures.find(({ event }) => event === 'city-isolation').rto_ms_p99.toLocaleString('en'));
    await sees(page, '.chain', 'The hash chain is intact');
    assert.equal(await page.locator('.report .probe:has(.gap)').count(), 2);
    const chinese = await look(t, site, 'drills', { locale: 'zh', colorScheme: 'dark' });
    await sees(chinese, '.huge', '最长中断');
    for (const [language, tab] of [['en', page], ['zh', chinese]]) {
      for (const viewport of [PHONE, DESK]) {
        await tab.setViewportSize(viewport);
        await picture(tab, `drills-${language}-${viewport.width}`);
        assert.ok(!(await overflows(tab)));
      }
      assert.deepEqual(await axe(tab), []);
    }

    writeFileSync(file, written.replace('"rpo_entries": 0', '"rpo_entries": 1'));
    await page.reload();
    await sees(page, '.reports .fault', /The hash chain of the reports is broken.*was changed/);
    assert.equal(await page.locator('.report, .reports td').count(), 0);
  });
}
