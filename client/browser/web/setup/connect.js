// The form that imports the registry's reply, or the user's certificate files, and then opens the console.
import { html, useState } from '../vendor/ui.js';
import { read } from '../pages/forms/uploads.js';
import { language, t } from '../words.js';
import { Failure, Field, call, useSubmission } from './form.js';

/** @import { Fault } from './form.js' */

/** The largest file that is uploaded. A certificate or a key has a few thousand bytes. */
const FILE_BYTES_LIMIT = 200_000;

/**
 * Uploads the form's fields, and reloads the page once they are saved.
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
        body[field] = (await read(value)).base64;
      } catch {
        return { field, message: t('This file cannot be read. Choose it again.') };
      }
    }
  }
  const { error } = await call('setup', body);
  if (!error) location.reload();
  return error;
}

/** @param {{ fault?: Fault }} props */
const ReplyFields = ({ fault }) => html`
  <${Field} name="reply" type="file" fault=${fault} label=${t('Reply file')} help=${t('The registry sent it in response to your application. Example: firm-1001-li.reply')} />
  <${Field} name="fingerprint" spellcheck=${false} fault=${fault} label=${t('Fingerprint of the registry\'s CA')}
    help=${t('Copy it from the registry\'s website or from its sealed letter, and not from the message that brought the reply.')} />`;

/** @param {{ fault?: Fault }} props */
const FileFields = ({ fault }) => html`
  <${Field} name="cert" type="file" fault=${fault} label=${t('Your TLS certificate')} help=${t('The registry issued it to you. Example: firm-1001.pem')} />
  <${Field} name="key" type="file" fault=${fault} label=${t('Your private key')} help=${t('It stays on this computer, where only your user account can use it. Example: firm-1001.key')} />
  <${Field} name="passphrase" type="password" autocomplete="current-password" fault=${fault} label=${t('Passphrase, if your key has one')} />
  <${Field} name="ca" type="file" fault=${fault} label=${t('The registry\'s CA certificate')} help=${t('It proves that you are connected to the real registry. Example: client-ca.pem')} />
  <${Field} name="signing_key" type="file" fault=${fault} label=${t('Your signing key (optional)')} help=${t('Needed only if the registry requires you to sign requests. Example: bank-102.signing.key')} />`;

/** @param {{ defaults: import('../line.js').Row, hasReply: boolean }} props */
export function Connect({ defaults, hasReply }) {
  const [name, setName] = useState(defaults.name);
  const [endpoints, setEndpoints] = useState(defaults.endpoints.join(', '));
  const { fault, isBusy, submit } = useSubmission(save);
  /** @param {(value: string) => void} set @returns {(event: { currentTarget: HTMLInputElement }) => void} */
  const typed = (set) => (event) => set(event.currentTarget.value);
  const isReplacing = defaults.contexts.includes(name.trim());
  const aboutAddresses = hasReply
    ? t('Leave this empty to use the addresses in the reply.')
    : t('Separate them with commas, nearest first. Example: 10.1.0.11:7100, 10.2.0.21:7100');
  return html`<form onSubmit=${submit}>
    <p>${t('Choose the files that you received from the registry. They are copied to this computer, so you need to do this only once.')}</p>
    ${isReplacing && html`<p class="attention">${t('The saved connection {name} will be replaced. Choose only the files that have changed.', { name })}</p>`}
    <${hasReply ? ReplyFields : FileFields} fault=${fault} />
    <${Field} name="endpoints" value=${endpoints} onInput=${typed(setEndpoints)} spellcheck=${false} fault=${fault} label=${t('The registry\'s addresses')} help=${aboutAddresses} />
    <${Field} name="name" value=${name} onInput=${typed(setName)} spellcheck=${false} fault=${fault} label=${t('Name of this connection')} help=${t('Change it only if you use several certificates on this computer.')} />
    <${Failure} fault=${fault} />
    <p>
      <button aria-disabled=${isBusy}>${t('Check and open the console')}</button>
      <span role="status">${isBusy ? t('Connecting to the registry…') : ''}</span>
    </p>
  </form>`;
}
