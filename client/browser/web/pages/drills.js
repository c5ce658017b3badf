// The drills page. It shows the running drill, the command that starts a drill, and the past reports whose hash chain
// is intact.
import { html, useState } from '../vendor/ui.js';
import { grouped, moment } from '../format.js';
import { Choice, Command, Facts, Section, State, hasForms } from '../parts.js';
import { useView } from '../read.js';
import { link } from '../route.js';
import { Table, figure, text } from '../table.js';
import { t } from '../words.js';
import { Timeline } from './drills/timeline.js';

/** @import { Row } from '../line.js' */

/** @param {import('../route.js').PageProps} props */
export function Page({ chosen }) {
  const running = useView('drill-running', {}, { everyMs: 0 }).data;
  const kept = useView('drills', running ? {} : null, { version: running?.chain_bytes, everyMs: 60_000 });
  const session = running?.session;
  const sha256 = chosen.report ?? kept.data?.reports.at(-1)?.sha256;
  return html`
    ${session && html`<section class="running"><div class="title"><h2>${t('Running: {name}', { name: session.name })}</h2></div>
      <${Timeline} session=${session} /></section>`}
    ${sha256 && (chosen.report || !session) && html`<${Report} sha256=${sha256} />`}
    <${Section} name="reports" title=${t('Reports')} got=${kept} show=${(/** @type {Row} */ of) => html`<${Reports} kept=${of} chosen=${sha256} />`} />
    ${kept.data && html`<${Start} kept=${kept.data} />`}`;
}

/** Returns the measurement of the fault that the drill is named after. @param {Row} report @returns {Row} */
const measure = ({ measures, name }) => measures.find((/** @type {Row} */ of) => of.event === name) ?? measures[0] ?? {};

/** @param {Row} report */
const outcome = ({ passed }) => html`<${State} word=${passed ? t('passed') : t('failed')} needsPerson=${!passed} />`;

/** @param {{ sha256: string }} props */
function Report({ sha256 }) {
  const got = useView('drill', { sha256 }, { version: 0, everyMs: 60_000 });
  /** @param {Row} of */
  const show = (of) => {
    const { rto_ms_p99: longest, limit_ms_p99: limit } = measure(of);
    /** @param {string} title @param {number} count @param {string} [unit] @returns {import('../parts.js').Fact} */
    const harm = (title, count, unit) => [title, grouped(count), unit, count > 0 ? 'attention' : ''];
    return html`
      <div class="huge"><${Facts} large facts=${[
        [t('RTO: longest interruption, p99'), grouped(longest), limit ? t('ms (limit: {limit})', { limit: grouped(limit) }) : t('ms')],
        harm(t('RPO: acknowledged writes that were lost'), of.rpo_entries, t('entries')),
      ]} /></div>
      <${Facts} facts=${[
        [t('Writes acknowledged'), grouped(of.acknowledged)],
        harm(t('Failed requests'), of.failed_requests),
        harm(t('Split-brain writes'), of.split_brain_writes),
        [t('Runs'), of.runs],
      ]} />
      ${of.failures.map((/** @type {string} */ why) => html`<p class="fault"><strong>${why}</strong></p>`)}
      ${of.sessions.map((/** @type {Row} */ session) => html`<${Timeline} session=${session} />`)}`;
  };
  const report = got.data;
  const title = report ? `${report.name} · ${report.layout} · ${moment(report.began_at_ms)}` : t('Reports');
  return html`<${Section} name="report" title=${title} got=${got} tools=${report && outcome(report)} show=${show} />`;
}

/** @param {{ kept: Row, chosen?: string }} props */
function Reports({ kept: { reports, broken }, chosen }) {
  const columns = [
    text(t('Time'), (of) => html`<a href=${link('drills', { report: of.sha256 })}>${moment(of.began_at_ms)}</a>`, 11),
    text(t('Drill'), 'name', 10),
    text(t('Cluster'), (of) => `${of.target} · ${of.layout}`, 11),
    { title: t('RTO p99, ms'), cell: (/** @type {Row} */ of) => grouped(measure(of).rto_ms_p99), isFigure: true },
    figure(t('RPO, entries'), 'rpo_entries'),
    text(t('State'), outcome),
    text(t('Signed by a node'), (of) => (of.is_signed ? t('yes') : t('no')), 9),
  ];
  const chain = broken
    ? html`<p class="fault"><strong>${t('The hash chain of the reports is broken. Reports from the break onwards are not shown.')}</strong> ${broken}</p>`
    : reports.length > 0 && html`<p class="note chain">${t('The hash chain is intact: no report was changed. Compare the newest hash with your own record:')}
        ${' '}<code>${reports.at(-1).sha256}</code></p>`;
  return html`<${Table} title=${t('Reports')} columns=${columns} rows=${[...reports].reverse()} empty=${t('No report yet')}
    isChosen=${(/** @type {Row} */ of) => of.sha256 === chosen} />${chain}`;
}

/** @param {{ kept: Row }} props */
function Start({ kept: { drills, folder } }) {
  const [name, setName] = useState('leader-kill');
  if (hasForms()) return null;
  const options = drills.map((/** @type {Row} */ of) => [of.name, `${of.name}: ${of.purpose}`]);
  return html`<section class="start">
    <div class="title"><h2>${t('Start a drill')}</h2><${Choice} label=${t('Drill')} value=${name} options=${options} onChosen=${setName} /></div>
    <p>${t('The drill runs on a separate cluster on this machine. This page shows its progress.')}</p>
    <${Command} line=${`registryctl drill ${name} --runs 1 --reports ${folder}`} />
  </section>`;
}
