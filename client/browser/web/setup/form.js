// What the first page's forms share: the call to the console, the fields and the submission.
import { html, useEffect, useState } from '../vendor/ui.js';
import { t } from '../words.js';

/** @import { Row } from '../line.js' */
/** @typedef {{ field?: string | null, reason?: string, message: string }} Fault */

/**
 * Sends a form, or fetches the defaults if there is no `body`.
 * @param {string} route
 * @param {object} [body]
 * @returns {Promise<Row>}
 */
export async function call(route, body) {
  const headers = { authorization: `Bearer ${localStorage.getItem('key')}` };
  // Under the console's `no-referrer` policy, some browsers would send `Origin: null`, which the console refuses.
  const post = body && { method: 'POST', body: JSON.stringify(body), referrerPolicy: /** @type {const} */ ('same-origin') };
  try {
    const response = await fetch(`api/${route}`, { headers, ...post });
    if (response.ok) return await response.json();
    // Another tab has finished the setup, so the console is already running.
    if (response.status === 404 || response.status === 405) return { error: { message: t('The setup is already complete. Reload this page.') } };
    return { error: { message: t('This page has no valid access key. Open the link that the console showed.') } };
  } catch {
    return { error: { message: t('The console has stopped. Start it again, and keep its window open.') } };
  }
}

/**
 * Returns the state of a form and its submit handler, which moves the focus to an invalid field.
 * @param {(form: HTMLFormElement) => Promise<Fault | undefined>} send returns the reason why it failed
 */
export function useSubmission(send) {
  const [fault, setFault] = useState(/** @type {Fault | undefined} */ (undefined));
  const [isBusy, setBusy] = useState(false);
  useEffect(() => document.getElementById(`field-${fault?.field}`)?.focus(), [fault]);
  /** @param {SubmitEvent & { currentTarget: HTMLFormElement }} event */
  const submit = async (event) => {
    event.preventDefault();
    if (isBusy) return;
    setBusy(true);
    setFault(undefined);
    setFault(await send(event.currentTarget));
    setBusy(false);
  };
  return { fault, isBusy, submit };
}

/** @param {{ name: string, label: string, help?: string, fault?: Fault, options?: [string, string][], [attribute: string]: unknown }} props */
export function Field({ name, label, help, fault, options, ...attributes }) {
  const isInvalid = fault?.field === name;
  const shared = { id: `field-${name}`, name, 'aria-invalid': isInvalid, 'aria-describedby': `about-${name}`, ...attributes };
  return html`<div>
    <label for=${shared.id}>${label}</label>
    ${options ? html`<select ...${shared}>${options.map(([value, words]) => html`<option value=${value}>${words}</option>`)}</select>` : html`<input ...${shared} />`}
    <div id=${`about-${name}`}>
      ${isInvalid && html`<p class="fault" role="alert">${fault.message}</p>`}
      ${help && html`<p class="note">${help}</p>`}
    </div>
  </div>`;
}

/** A failure that belongs to no single field. @param {{ fault?: Fault }} props */
export function Failure({ fault }) {
  if (!fault || fault.field) return null;
  /** @type {Record<string, string | undefined>} */
  const remedies = {
    SETUP: t('No secure connection could be made. Check that you chose the registry\'s CA certificate, and that your own certificate is still valid.'),
    UNAVAILABLE: t('The registry does not respond. Check the addresses and your network connection.'),
  };
  const remedy = remedies[fault.reason ?? ''];
  return html`<div class="fault" role="alert">
    <p><strong>${t('Nothing was saved.')}</strong> ${remedy ?? fault.message}</p>
    ${remedy && html`<p class="note">${fault.message}</p>`}
  </div>`;
}
