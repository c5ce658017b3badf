// The inbox: what waits for this person, what they wait for, and which deadlines are near.
import { html } from '../vendor/ui.js';
import { Buttons } from '../actions.js';
import { moment } from '../format.js';
import { Empty, PledgeNotice, Section } from '../parts.js';
import { useView } from '../read.js';
import { BorrowerSearch } from '../search.js';
import { t } from '../words.js';

/** @import { Row } from '../line.js' */

/** @param {import('../route.js').PageProps} props */
export function Page({ now }) {
  const got = useView('inbox', {}, { isLong: true });
  /** @param {Row} item */
  const entry = ({ what, kind, due_at_ms: due, actions }) => html`<li data-kind=${kind}>
    <p>${what}</p>
    ${due && html`<p class="note">${t('Due by {time}', { time: moment(due) })}</p>`}
    <${Buttons} actions=${actions} />
  </li>`;
  /** @type {(name: string, title: string, empty: string) => unknown} */
  const section = (name, title, empty) => html`<${Section} name=${name} title=${title} got=${got} show=${(/** @type {Row} */ inbox) => html`
    ${name === 'for_me' && inbox.alarms?.map((/** @type {string} */ alarm) => html`<p class="fault"><strong>${alarm}</strong></p>`)}
    ${inbox[name].length > 0 ? html`<ul class="items">${inbox[name].map(entry)}</ul>` : html`<${Empty}>${!inbox.alarms && empty}<//>`}
    ${inbox.more.filter((/** @type {Row} */ of) => (of.list ?? 'for_me') === name).map((/** @type {Row} */ of) => html`
      <p class="note attention">${of.count ? t('and {count} more', { count: of.count }) : of.what}</p>`)}`} />`;
  return html`
    <${BorrowerSearch} now=${now} />
    ${section('for_me', t('Waiting for you'), t('Nothing is waiting for you'))}
    ${section('deadlines', t('Deadlines'), t('No deadline is near'))}
    ${section('waiting', t('Waiting for others'), t('You are not waiting for anybody'))}
    ${got.data?.for_information && section('for_information', t('For your information'), '')}
    ${got.data?.notice && html`<section><${PledgeNotice} /></section>`}`;
}
