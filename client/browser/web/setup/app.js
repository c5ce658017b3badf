// The first page: imports the user's TLS certificate and the registry's addresses, and then opens the console.
import { html, render, useEffect, useState } from '../vendor/ui.js';
import { Choices } from '../header.js';
import { language, t } from '../words.js';

/** @typedef {{ name: string, endpoints: string[], contexts: string[] }} Defaults */
/** @typedef {{ field?: string | null, reason?: string, message: string }} Fault */

/** The largest file that is uploaded. A certificate or a key has a few thousand bytes. */
const FILE_BYTES_LIMIT = 200_000;

/**
 * Sends the form, or fetches its defaults if there is no `body`.
 * @param {object} [body]
 * @returns {Promise<{ error?: Fault } & Partial<Defaults>>}
 */
async function call(body) {
  const headers = { authorization: `Bearer ${localStorage.getItem('key')}` };
  // Under the console's `no-referrer` policy, some browsers would send `Origin: null`, which the console refuses.
  const post = body && { method: 'POST', body: JSON.stringify(body), referrerPolicy: /** @type {const} */ ('same-origin') };
  try {
    const response = await fetch('api/setup', { headers, ...post });
    if (response.ok) return await response.json();
    // Another tab has finished the setup, so the console is already running.
    if (response.status === 404 || response.status === 405) return { error: { message: t('The setup is already complete. Reload this page.') } };
    return { error: { message: t('This page has no valid access key. Open the link that registryctl printed.') } };
  } catch {
    return { error: { message: t('registryctl has stopped. Start it again, and keep its window open.') } };
  }
}

/** @param {File} file */
async function toBase64(file) {
  const bytes = new Uint8Array(await file.arrayBuffer());
  return btoa(Array.from(bytes, (byte) => String.fromCharCode(byte)).join(''));
}

/**
 * Uploads the form's fields.
 * @param {HTMLFormElement} form
 * @returns {Promise<Fault | undefined>} the reason why nothing was saved
 */
async function save(form) {
  /** @type {Record<string, string>} */
  const body = { language: language() };
  for (const [field, value] of new FormData(form)) {
    if (typeof value === 'string') body[field] = value;
    else if (value.size > FILE_BYTES_LIMIT) return { field, message: t('This file is too large to be a certificate or a key.') };
    else if (value.name) {
      try {
        body[field] = await toBase64(value);
      } catch {
        return { field, message: t('This file cannot be read. Choose it again.') };
      }
    }
  }
  const { error } = await call(body);
  return error;
}

/** @param {{ name: string, label: string, help: string, fault?: Fault, [attribute: string]: unknown }} props */
function Field({ name, label, help, fault, ...attributes }) {
  const isInvalid = fault?.field === name;
  return html`<div>
    <label for=${`field-${name}`}>${label}</label>
    <input id=${`field-${name}`} name=${name} aria-invalid=${isInvalid} aria-describedby=${`about-${name}`} ...${attributes} />
    <div id=${`about-${name}`}>
      ${isInvalid && html`<p class="fault" role="alert">${fault.message}</p>`}
      <p class="note">${help}</p>
    </div>
  </div>`;
}

/** A failure that belongs to no single field. @param {{ fault: Fault }} props */
function Failure({ fault }) {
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

/** @param {{ defaults: Defaults }} props */
function Form({ defaults }) {
  const [name, setName] = useState(defaults.name);
  const [endpoints, setEndpoints] = useState(defaults.endpoints.join(', '));
  const [fault, setFault] = useState(/** @type {Fault | undefined} */ (undefined));
  const [isBusy, setBusy] = useState(false);
  useEffect(() => document.getElementById(`field-${fault?.field}`)?.focus(), [fault]);

  /** @param {SubmitEvent & { currentTarget: HTMLFormElement }} event */
  const submit = async (event) => {
    event.preventDefault();
    if (isBusy) return;
    setBusy(true);
    setFault(undefined);
    const found = await save(event.currentTarget);
    if (!found) return location.reload();
    setFault(found);
    setBusy(false);
  };
  /** @param {(value: string) => void} set @returns {(event: { currentTarget: HTMLInputElement }) => void} */
  const typed = (set) => (event) => set(event.currentTarget.value);
  const isReplacing = defaults.contexts.includes(name.trim());
  return html`<form onSubmit=${submit}>
    ${isReplacing && html`<p class="attention">${t('The saved connection {name} will be replaced. Choose only the files that have changed.', { name })}</p>`}
    <${Field} name="cert" type="file" fault=${fault} label=${t('Your TLS certificate')} help=${t('The registry issued it to you. Example: firm-1001.pem')} />
    <${Field} name="key" type="file" fault=${fault} label=${t('Your private key')} help=${t('It stays on this computer, where only your user account can use it. Example: firm-1001.key')} />
    <${Field} name="ca" type="file" fault=${fault} label=${t('The registry\'s CA certificate')} help=${t('It proves that you are connected to the real registry. Example: client-ca.pem')} />
    <${Field} name="signing_key" type="file" fault=${fault} label=${t('Your signing key (optional)')} help=${t('Needed only if the registry requires you to sign requests. Example: bank-102.signing.key')} />
    <${Field} name="endpoints" value=${endpoints} onInput=${typed(setEndpoints)} spellcheck=${false} fault=${fault} label=${t('The registry\'s addresses')} help=${t('Separate them with commas, nearest first. Example: 10.1.0.11:7100, 10.2.0.21:7100')} />
    <${Field} name="name" value=${name} onInput=${typed(setName)} spellcheck=${false} fault=${fault} label=${t('Name of this connection')} help=${t('Change it only if you use several certificates on this computer.')} />
    ${fault && !fault.field && html`<${Failure} fault=${fault} />`}
    <p>
      <button aria-disabled=${isBusy}>${t('Check and open the console')}</button>
      <span role="status">${isBusy ? t('Connecting to the registry…') : ''}</span>
    </p>
  </form>`;
}

function App() {
  const [, redraw] = useState({});
  const [start, setStart] = useState(/** @type {Awaited<ReturnType<typeof call>>} */ ({}));
  useEffect(() => {
    // A link with a new access key changes only the fragment of an open page.
    const load = () => void call().then(setStart);
    load();
    addEventListener('hashchange', load);
  }, []);
  document.title = `${t('Connect to the registry')} · ${t('National carbon registry')}`;
  return html`
    <header class="setup-header">
      <p class="name">${t('National carbon registry')}</p>
      <${Choices} onChoice=${() => redraw({})} />
    </header>
    <main class="setup">
      <section>
        <h1>${t('Connect to the registry')}</h1>
        <p>${t('Choose the files that you received from the registry. They are copied to this computer, so you need to do this only once.')}</p>
        ${start.error && html`<p class="fault" role="alert">${start.error.message}</p>`}
        ${start.contexts && html`<${Form} defaults=${start} />`}
      </section>
    </main>`;
}

render(html`<${App} />`, document.body);
