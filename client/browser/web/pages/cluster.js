// The cluster page, for the operator on call. It works without a quorum, because each node is queried directly.
import { html } from '../vendor/ui.js';
import { grouped, moment } from '../format.js';
import { Dot, byCity } from '../header.js';
import { isBroken, useLine } from '../line.js';
import { Command, Empty, Facts, Section } from '../parts.js';
import { useView } from '../read.js';
import { link } from '../route.js';
import { Table, text } from '../table.js';
import { city, nodeState, t } from '../words.js';

/** @import { Row } from '../line.js' */

/** @param {import('../route.js').PageProps} props */
export function Page({ chosen }) {
  const got = useView('cluster', {}, { everyMs: 0 });
  const isGone = useLine(({ state }) => state === 'stopped' || state === 'refused');
  const status = got.data;
  return html`
    ${isGone && html`<section><div class="verdict" data-answer="unknown"><h2>${t('The status of the nodes is unknown')}</h2></div></section>`}
    ${!isGone && status?.nodes && html`<${Cities} status=${status} /><${Alarms} status=${status} />`}
    ${chosen.runbook && html`<${Runbook} name=${chosen.runbook} />`}`;
}

/**
 * Returns the page's headline. If the nodes' state digests differ, that alarm is the headline, because such a
 * cluster would otherwise be shown as serving.
 * @param {Row} status
 */
function headline({ verdict, alarms, digests_agree: agree }) {
  if (agree === false) return alarms.at(-1);
  return verdict === 'serving' ? t('Serving') : verdict ?? t('No node is responding.');
}

/** @param {{ status: Row }} props */
function Cities({ status }) {
  const serves = !!status.verdict && !status.alarms;
  const isApart = useLine(isBroken) || !!status.one_city;
  const newest = Math.max(0, ...status.nodes.map((/** @type {Row} */ node) => node.last_log_index ?? 0));
  const seenAt = Math.max(0, ...status.nodes.map((/** @type {Row} */ node) => node.last_seen_ms ?? 0));
  const cities = byCity(status.nodes);
  const agreement = { true: t('identical'), false: t('DIFFERENT'), null: t('not compared') }[String(status.digests_agree)];
  return html`<section>
    <div class="verdict" data-answer=${serves ? 'yes' : 'unknown'}>
      <h2>${headline(status)}</h2>
      ${seenAt > 0 && html`<p class="stamp">${t('as reported by the nodes at {time}', { time: moment(seenAt) })}</p>`}
    </div>
    <div class="map ${isApart ? 'apart' : ''}">${cities.map(([name, nodes], place) => html`
      ${place > 0 && html`<b></b>`}
      <div class="city" data-city=${name}><h3>${city(name)}</h3>
        <ul>${nodes.map((node) => html`<${Node} node=${node} newest=${newest} />`)}</ul></div>`)}
    </div>
    ${status.verdict && html`<div class="words"><${Facts} facts=${[
      [t('Leader'), status.leader_name, status.leader_city && city(status.leader_city)],
      [t('Responding nodes'), `${status.answering_nodes} / ${status.nodes.length}`],
      [t('Log index'), grouped(newest)],
      [t('State digests'), agreement, '', status.digests_agree === false ? 'attention' : ''],
      [t('Cluster'), status.cluster_id, status.layout],
    ]} /></div>`}
    ${!serves && html`<${WhatToDo} cities=${cities} />`}
  </section>`;
}

/** @param {{ node: Row, newest: number }} props */
function Node({ node, newest }) {
  const answers = typeof node.term === 'number';
  const lastSeen = node.last_seen_ms ? t('last seen {time}', { time: moment(node.last_seen_ms) }) : t('not seen since the console started');
  return html`<li data-node=${node.node_name} data-state=${node.raft_state}>
    <span aria-hidden="true"><${Dot} state=${node.raft_state} /></span>
    <strong>${node.node_name || node.endpoint}</strong>
    <span class=${['leader', 'follower'].includes(node.raft_state) ? undefined : 'attention'}>${nodeState(node.raft_state)}</span>
    <small>${answers ? t('{count} entries behind', { count: grouped(Math.max(0, newest - node.applied_log_index)) }) : lastSeen}</small>
  </li>`;
}

/** @param {string} name @param {string} [words] */
const runbook = (name, words = name) => html`<a href=${link('cluster', { runbook: name })}>${words}</a>`;

/**
 * Links to the runbooks. The console cannot tell a lost city from a partitioned one, so it offers both.
 * @param {{ cities: [string, Row[]][] }} props
 */
function WhatToDo({ cities }) {
  const isSilent = cities.some(([, nodes]) => nodes.filter((node) => typeof node.term === 'number').length * 2 <= nodes.length);
  const pages = isSilent
    ? [runbook('city-cut-off', t('If the city is only cut off from the network')), runbook('city-lost', t('If the city is lost'))]
    : [runbook('commits-stall', t('If commits have stalled'))];
  return html`<div class="told"><h3>${t('What to do')}</h3><p class="links">${pages}</p><${Command} line="registryctl cluster status" /></div>`;
}

/** @param {{ status: Row }} props */
function Alarms({ status }) {
  const alarm = text(t('Alarm'), (of) => html`<span class="attention">${of.code}</span> ${of.alarm}`);
  const help = text(t('Runbook'), (of) => of.runbook && runbook(of.runbook.replace(/^.*\/|\.md$/g, '')));
  const columns = [alarm, text(t('Reported by'), 'nodes'), help];
  return html`<section class="alarms"><div class="title"><h2>${t('Alarms')}</h2></div>
    ${status.node_alarms
      ? html`<${Table} title=${t('Alarms')} columns=${columns} rows=${status.node_alarms} isWhole />`
      : html`<${Empty}>${t('No alarms on the responding nodes')}<//>`}
    ${status.missing_precautions
      ? html`<h3>${t('Missing precautions')}</h3><${Table} title=${t('Missing precautions')} columns=${[alarm, help]} rows=${status.missing_precautions} isWhole />`
      : null}</section>`;
}

/** @param {{ name: string }} props */
function Runbook({ name }) {
  const got = useView('runbook', { text: name }, { version: 0, everyMs: Infinity });
  return html`<${Section} name="runbook" title=${got.data?.title ?? name} got=${got}
    show=${(/** @type {Row} */ of) => html`<${Command} line=${`registryctl runbook ${of.name}`} /><pre>${of.text}</pre>`} />`;
}
