// One request: first its review and confirmation, then its outcome. The request's id is in the URL, so a reload shows
// the same request.
import { html, useEffect, useRef, useState } from '../../vendor/ui.js';
import { Download, openRequest, post } from '../../actions.js';
import { moment } from '../../format.js';
import { useLine } from '../../line.js';
import { Empty, Fault } from '../../parts.js';
import { useView } from '../../read.js';
import { Particulars, Result } from '../../result.js';
import { link } from '../../route.js';
import { t } from '../../words.js';
import { Decision, useOutcomes } from './decision.js';

/** @import { Row } from '../../line.js' */

/** The confirmation is disabled for this long, so that the second click of a double click on the form cannot hit it. */
const ARMING_DELAY_MS = 700;
/** @type {Record<string, string>} */
const SHAPES = { done: 'yes', refused: 'no' };
/** A decision outdates the sentences of a proposal's result, which say that the proposal is waiting. */
const STALE_SENTENCES = { headline: null, notes: [] };

/** Names the button that saves a file. @param {string} name */
function saveLabel(name) {
  if (name === 'certificate.tlog-proof') return t('Save the certificate file');
  return name === 'certificate.html' ? t('Save the printable page') : t('Save {name}', { name });
}

/** Names the state of a request that was confirmed. @param {Row} summary */
export function outcome({ state, is_proposal: isProposal }) {
  if (state === 'done') return isProposal ? t('Submitted for approval') : t('Done');
  if (state === 'refused') return t('Not accepted');
  if (state === 'stopped') return t('Stopped before the end');
  return t('Outcome unknown');
}

/** @param {{ label: string, isTicked: boolean, onTicked: (isTicked: boolean) => void }} props */
const Tick = ({ label, isTicked, onTicked }) => html`<label class="tick"><input type="checkbox" checked=${isTicked}
  onChange=${(/** @type {{ currentTarget: HTMLInputElement }} */ event) => onTicked(event.currentTarget.checked)} /> ${label}</label>`;

/** @param {{ request: Row, onConfirmed: () => void }} props */
function Confirmation({ request: { summary, review, is_expired: isExpired }, onConfirmed }) {
  const [isArmed, setArmed] = useState(false);
  const [isMeant, setMeant] = useState(!review.repeats_at_ms);
  useEffect(() => {
    const timer = setTimeout(() => setArmed(true), ARMING_DELAY_MS);
    return () => clearTimeout(timer);
  }, []);
  return html`
    ${review.repeats_at_ms && html`<p class="fault"><strong>${t('This may repeat a request that you sent at {time}. Check it under “My requests” first.', { time: moment(review.repeats_at_ms) })}</strong></p>
      <${Tick} label=${t('I want to send it a second time')} isTicked=${isMeant} onTicked=${setMeant} />`}
    ${isExpired && html`<p class="fault"><strong>${t('This review has expired, and nothing was sent. Open the form again.')}</strong></p>`}
    <p class="actions">
      <button class="main" disabled=${!isArmed || !isMeant || isExpired} onClick=${onConfirmed}>${t('Confirm and send')}</button>
      <a href=${link('forms', { do: summary.command, again: summary.id })}>${t('Change the entries')}</a>
    </p>`;
}

/** @param {{ request: Row, onRepeated: () => void, onAbandoned: () => void }} props */
function Unknown({ request, onRepeated, onAbandoned }) {
  const [isChecked, setChecked] = useState(false);
  if (request.is_sending) return html`<p>${t('The console keeps asking the registry until it has the outcome. Do not enter the request again.')}</p>`;
  return html`
    <p>${t('The registry may or may not have booked this request. Do not enter it again.')}</p>
    ${request.can_repeat && html`<p class="actions"><button class="main" onClick=${onRepeated}>${t('Send the same request again')}</button>
      <span class="note">${t('If it is already booked, you get its result. Otherwise it is booked now, once.')}</span></p>`}
    <${Tick} label=${t('I have found out from the account or from the registry whether it was booked')} isTicked=${isChecked} onTicked=${setChecked} />
    <p class="actions"><button disabled=${!isChecked} onClick=${onAbandoned}>${t('Stop following this request')}</button></p>`;
}

/** @param {{ request: Row, onRepeated: () => void, onAbandoned: () => void }} props */
function Outcome(props) {
  const { summary, result, fault, files, print_key: key, is_sending: isSending } = props.request;
  const { id, state, command } = summary;
  const isFirstAttempt = state === 'unknown' && isSending && !fault && Date.now() - summary.confirmed_at_ms < 3_000;
  const isOpen = ['unknown', 'abandoned'].includes(state);
  // A search is headed by its verdict, because a mark of success could pass for a clean record.
  const isReport = command === 'pledge search' && state === 'done';
  const shape = isReport ? 'report' : (SHAPES[state] ?? 'unknown');
  const hasHeadline = summary.is_read || isReport;
  const decided = useOutcomes([summary])(summary);
  return html`
    ${decided ? html`<${Decision} outcome=${decided} summary=${summary} />` : html`<div class="verdict" data-answer=${isFirstAttempt ? 'asking' : shape} data-state=${state}>
      <h2>${isFirstAttempt ? t('Sending…') : (hasHeadline && result.headline) || outcome(summary)}</h2>
      ${state === 'unknown' && html`<${Unknown} ...${props} />`}
      ${state === 'abandoned' && html`<p>${t('You have stopped following this request. It may have been booked.')}</p>`}
      ${state === 'refused' && html`<p>${t('This request booked nothing.')}</p>`}
      ${state === 'stopped' && html`<p>${t('Some of its steps may be booked. Check the records before you send anything else.')}</p>`}
      ${summary.is_proposal && html`<p>${t('Nothing is booked until a second person approves it. The inbox shows whether it is still waiting.')}</p>`}
    </div>`}
    <${Fault} fault=${isOpen && fault ? { message: t('The last attempt got no result.'), reason: fault.reason } : fault} />
    <p class="actions">
      ${files.map((/** @type {string} */ name) => html`<${Download} route="download" asked=${{ id, name }} name=${name}>${saveLabel(name)}<//>`)}
      ${key && html`<a href=${`print?${new URLSearchParams({ id, key })}`} target="_blank" rel="noopener">${t('Open for printing')}</a>`}
      ${['refused', 'stopped'].includes(state) && html`<a href=${link('forms', { do: command, again: id })}>${t('Change the entries')}</a>`}
    </p>
    ${result && !isOpen && html`<${Result} page=${{ ...result, ...(hasHeadline && { headline: null }), ...(decided && STALE_SENTENCES) }} />`}`;
}

/** @param {{ review: Row }} props */
const Review = ({ review }) => html`
  ${review.needs_second_person && html`<p class="sentence">${t('This happens only after a second person approves:')}</p>`}
  <p class="sentence effect">${review.effect}</p>
  <${Particulars} facts=${review.facts} />
  ${review.pages.map((/** @type {Row} */ page) => html`<${Result} page=${page} />`)}`;

/** @param {{ id: string, isEarlier: boolean }} props */
export function Request({ id, isEarlier }) {
  const [version, setVersion] = useState(0);
  const [refusal, setRefusal] = useState(/** @type {Row | undefined} */ (undefined));
  // The time of the last confirmation whose response was lost, or Infinity while a confirmation awaits its response.
  const [unsureSince, setUnsureSince] = useState(0);
  const { data: request, fault, askedAt = 0 } = useView('request', { id }, { version, everyMs: 500 });
  const isRunning = useLine(({ state }) => state === 'heard');
  const heading = useRef(/** @type {HTMLElement | null} */ (null));
  useEffect(() => heading.current?.focus(), [request?.summary.state]);
  if (!request) return html`<section>${fault ? html`<${Fault} fault=${fault} />` : html`<${Empty}>${t('Reading…')}<//>`}</section>`;

  /** @param {string} route */
  const send = (route) => async () => {
    setUnsureSince(Infinity);
    const reply = await post(route, { id, content_sha256: request.content_sha256 });
    setUnsureSince(Date.now());
    setRefusal(reply.error?.is_lost ? undefined : reply.error);
    setVersion((last) => last + 1);
    if (reply.is_earlier) openRequest(reply);
  };
  const { summary, review } = request;
  // The search field sends its request without a confirmation.
  const reviewTitle = summary.command === 'pledge search' ? t('Details of the search') : t('What you confirmed');
  const isDraft = summary.state === 'draft';
  // After a click, the request counts as a draft only if the console has said so since.
  const isUnsure = isDraft && unsureSince > 0 && (askedAt < unsureSince || !!fault);
  return html`<section class="entry">
    <h2 ref=${heading} tabindex="-1">${isDraft ? t('Review: {form}', { form: summary.title }) : summary.title}</h2>
    ${isEarlier && html`<p class="fault"><strong>${t('Your new entry was not sent, because it could repeat this earlier request.')}</strong></p>`}
    <div aria-live="polite">
      ${!isDraft && html`<${Outcome} request=${{ ...request, is_sending: request.is_sending && isRunning }} onRepeated=${send('confirm')} onAbandoned=${send('abandon')} />`}
    </div>
    ${isDraft && html`<${Review} review=${review} />`}
    <${Fault} fault=${refusal} />
    ${isUnsure && html`<p class="fault" role="status"><strong>${t('Waiting for the console. The request may have been sent, so do not enter it again.')}</strong></p>`}
    ${isDraft && !isUnsure && html`<${Confirmation} request=${request} onConfirmed=${send('confirm')} />`}
    ${!isDraft && !summary.is_read && html`<details open=${summary.state !== 'done'}><summary>${reviewTitle}</summary><${Review} review=${review} /></details>`}
    ${!summary.is_read && html`<p class="note">${t('Request id')} <code>${id}</code></p>`}
  </section>`;
}
