// The inbox: what waits for this person, what they wait for, and which deadlines are near.
import { html } from '../vendor/ui.js';
import { Buttons } from '../actions.js';
import { moment } from '../format.js';
import { partiesNamed } from '../names.js';
import { Empty, PledgeNotice, Section, hasForms } from '../parts.js';
import { link } from '../route.js';
import { BorrowerSearch } from '../search.js';
import { t } from '../words.js';

/** @import { Row } from '../line.js' */

/** The kinds of item whose neglect costs allowances or money. */
const URGENT = ['margin_call', 'pledge_default', 'held_trade', 'held_trades', 'topup_deadline'];
/** The kinds of item after which a maker may want to send a proposal again. */
const UNSUCCESSFUL = ['proposal_declined', 'proposal_expired'];

/** Only an item on which the person must act is highlighted. @param {string} kind @param {string} list */
const isUrgent = (kind, list) => list === 'for_me' && URGENT.includes(kind);

/** @param {Row[]} items */
const urgentFirst = (items) => [true, false].flatMap((wanted) => items.filter(({ kind }) => URGENT.includes(kind) === wanted));

/** @param {import('../route.js').PageProps} props */
export function Page({ now, inbox: got }) {
  /** @param {Row} item @param {string} list */
  const entry = ({ what, kind, due_at_ms: due, actions, parties, details = [] }, list) => html`<li data-kind=${kind} class=${isUrgent(kind, list) ? 'urgent' : undefined}>
    <p>${isUrgent(kind, list) && html`<strong class="tag">${t('Urgent')}</strong> `}${what}</p>
    ${details.map((/** @type {string} */ detail) => html`<p>${detail}</p>`)}
    ${parties.length > 0 && html`<p class="note">${partiesNamed(parties)}</p>`}
    ${due && html`<p class="note">${t('Due by {time}', { time: moment(due) })}</p>`}
    <${Buttons} actions=${actions} />
    ${UNSUCCESSFUL.includes(kind) && hasForms() && html`<a href=${link('requests', actions[0].values)}>${t('Open the request')}</a>`}
  </li>`;
  /** @type {(name: string, title: string, empty: string) => unknown} */
  const section = (name, title, empty) => html`<${Section} name=${name} title=${title} got=${got} show=${(/** @type {Row} */ inbox) => html`
    ${name === 'for_me' && inbox.alarms?.map((/** @type {string} */ alarm) => html`<p class="fault"><strong>${alarm}</strong></p>`)}
    ${inbox[name].length > 0 ? html`<ul class="items">${urgentFirst(inbox[name]).map((item) => entry(item, name))}</ul>` : html`<${Empty}>${!inbox.alarms && empty}<//>`}
    ${inbox.more.filter((/** @type {Row} */ of) => (of.list ?? 'for_me') === name).map((/** @type {Row} */ of) => html`
      <p class="note attention">${of.count ? t('and {count} more', { count: of.count }) : of.what}</p>`)}`} />`;
  return html`
    ${section('for_me', t('Waiting for you'), t('Nothing is waiting for you'))}
    <${BorrowerSearch} now=${now} />
    ${section('deadlines', t('Deadlines'), t('No deadline is near'))}
    ${section('waiting', t('Waiting for others'), t('You are not waiting for anybody'))}
    ${got.data?.for_information && section('for_information', t('For your information'), '')}
    ${got.data?.notice && html`<section><${PledgeNotice} /></section>`}`;
}
