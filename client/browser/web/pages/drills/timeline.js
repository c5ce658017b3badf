// The timeline of a drill. For each city it shows the state of each node, and when the drill's test writes (probes)
// were acknowledged.
import { html } from '../../vendor/ui.js';
import { grouped } from '../../format.js';
import { byCity } from '../../header.js';
import { city, nodeState, t } from '../../words.js';

/** @import { Row } from '../../line.js' */

/** The interval over which probe writes are counted. */
const BUCKET_MS = 100;
/** A longer time without an acknowledged write counts as an outage. */
const GAP_MS = 250;
/** The minimum span of the time axis, so that a drill that has just begun does not fill the width. */
const LEAST_MS = 3_000;

/** @param {number} ms */
const seconds = (ms) => t('{count} s', { count: (ms / 1_000).toFixed(1) });

/**
 * Returns the outages. A report lists them exactly. For a running drill they are derived from the counts.
 * @param {Row} probe
 * @param {number} lasted
 */
function gaps(probe, lasted) {
  if (probe.gaps_ms) return /** @type {number[][]} */ (probe.gaps_ms);
  /** @type {number[]} */
  const times = [...probe.answered.map((/** @type {number[]} */ [at]) => at), lasted];
  return times.slice(1).map((until, place) => [times[place] + BUCKET_MS, until]).filter(([from, until]) => until - from > GAP_MS);
}

/**
 * Returns the time of the last observation. The probes and the watch of the nodes stop only after the drill has ended.
 * @param {Row} session
 */
const lastObserved = ({ lasted_ms: lasted, probes, nodes }) => Math.max(
  lasted,
  ...probes.map((/** @type {Row} */ probe) => probe.gaps_ms?.at(-1)?.[1] ?? 0),
  ...nodes.map((/** @type {Row} */ node) => node.changes.at(-1)?.at_ms ?? 0),
);

/** @param {{ session: Row }} props */
export function Timeline({ session }) {
  const lasted = lastObserved(session);
  const width = Math.max(lasted, LEAST_MS);
  /** @param {number} from @param {number} until */
  const span = (from, until) => ({ left: `${(100 * from) / width}%`, width: `${(100 * (Math.min(until, width) - from)) / width}%` });
  /** @param {Row} probe */
  const ofProbe = (probe) => {
    /** @type {number[][]} */
    const answered = probe.answered.filter((/** @type {number[]} */ [, writes]) => writes > 0);
    const most = answered.reduce((so, [, writes]) => Math.max(so, writes), 1);
    const bars = answered.map(([at, writes]) => `M${at} 1h${BUCKET_MS * 0.7}v${-(0.25 + (0.75 * writes) / most).toFixed(2)}H${at}z`);
    return html`<div class="lane probe"><span>${t('Acknowledged writes')}</span><div>
      <svg viewBox="0 0 ${width} 1" preserveAspectRatio="none" aria-hidden="true"><path d=${bars.join('')} /></svg>
      ${gaps(probe, lasted).map(([from, until]) => {
        const told = t('{count} ms', { count: grouped(until - from) });
        return html`<i class="gap" role="img" aria-label=${told} title=${told} style=${span(from, until)}>${(until - from) / width > 0.08 && told}</i>`;
      })}
    </div></div>`;
  };
  /** @param {Row} node */
  const ofNode = ({ name, changes }) => html`<div class="lane"><span>${name}</span><div>
    ${changes.map((/** @type {Row} */ { state, at_ms: from }, /** @type {number} */ place) => {
      const told = `${nodeState(state)}, ${seconds(from)}`;
      return html`<i class=${['leader', 'follower', 'down'].includes(state) ? state : 'other'} role="img" aria-label=${told} title=${told}
        style=${span(from, changes[place + 1]?.at_ms ?? lasted)}></i>`;
    })}</div></div>`;
  // Hide spare nodes that were never used.
  const nodes = session.nodes.filter((/** @type {Row} */ node) => node.changes.some((/** @type {Row} */ of) => !['waiting', 'learner', 'down'].includes(of.state)));
  return html`<div class="timeline">
    ${byCity(nodes).map(([name, here]) => html`<h3>${city(name)}</h3>
      ${session.probes.filter((/** @type {Row} */ probe) => probe.city === name).map(ofProbe)}${here.map(ofNode)}`)}
    <div class="lane axis"><span></span><div>${[0, 1, 2, 3, 4].map((part) => html`<small>${seconds((width * part) / 4)}</small>`)}</div></div>
    <p class="keys note">${['leader', 'follower', 'down'].map((state) => html`<span><i class=${state}></i>${nodeState(state)}</span>`)}
      <span><i class="gap"></i>${t('no write acknowledged')}</span></p>
    <ol class="story">${session.steps.map((/** @type {Row} */ step) => html`<li><p><time>${seconds(step.at_ms)}</time> ${step.what}</p></li>`)}</ol>
  </div>`;
}
