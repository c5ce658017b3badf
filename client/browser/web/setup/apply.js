// The form with which a person applies for a new account, or as a new person of a participant.
import { html, useState } from '../vendor/ui.js';
import { read } from '../pages/forms/uploads.js';
import { saveAs } from '../parts.js';
import { language, t } from '../words.js';
import { Failure, Field, call, useSubmission } from './form.js';

/** @import { Row } from '../line.js' */

/** The limit of all documents together, which the console checks too. */
const DOCUMENTS_LIMIT_MIB = 30;

/** @returns {[string, string][]} */
const applicants = () => [
  ['emitter', t('A new account for a key emitter')],
  ['institution', t('A new account for an institution')],
  ['firm', t('A new person of a firm that has an account')],
  ['bank', t('A new person of a bank')],
  ['province', t('A new person of a province')],
];

/** @param {{ application: Row }} props */
function Ready({ application: { file, sha256 } }) {
  const save = () => saveAs(new Blob([Uint8Array.from(atob(file), (byte) => byte.charCodeAt(0))]), `${sha256.slice(0, 16)}.apply`);
  return html`<div role="status">
    <h2>${t('Your application is ready')}</h2>
    <p>${t('Save its file, and send it to the registry. Your private keys stay on this computer, so open the reply here too.')}</p>
    <p>${t('The registry may ask you for this fingerprint of the application:')} <code>${sha256}</code></p>
    <p class="actions"><button class="main" onClick=${save}>${t('Save the application file')}</button></p>
  </div>`;
}

/** @param {{ earlier: Row | null }} props the entries of the last application on this computer */
export function Apply({ earlier }) {
  const [entered, setEntered] = useState(/** @type {Row} */ ({ applicant: 'emitter', ...earlier }));
  const [application, setApplication] = useState(/** @type {Row | undefined} */ (undefined));
  const { fault, isBusy, submit } = useSubmission(async (form) => {
    const field = 'documents';
    const files = /** @type {File[]} */ (new FormData(form).getAll(field)).filter(({ name }) => name);
    if (files.reduce((sum, { size }) => sum + size, 0) > DOCUMENTS_LIMIT_MIB * 2 ** 20) {
      return { field, message: t('The documents may have at most {most} MiB together. Scan them at a lower resolution.', { most: DOCUMENTS_LIMIT_MIB }) };
    }
    const documents = await Promise.all(files.map(read)).catch(() => undefined);
    if (!documents) return { field, message: t('This file cannot be read. Choose it again.') };
    const reply = await call('apply', { ...entered, documents, language: language() });
    if (!reply.error) setApplication(reply);
    return reply.error;
  });
  if (application) return html`<${Ready} application=${application} />`;

  /** @type {(name: string, label: string, more?: Row) => unknown} */
  const entry = (name, label, more) => html`<${Field} key=${name} name=${name} label=${label} fault=${fault} value=${entered[name] ?? ''} ...${more}
    onInput=${(/** @type {{ currentTarget: HTMLInputElement }} */ { currentTarget: { value } }) => setEntered((last) => ({ ...last, [name]: value }))} />`;
  const isNew = ['emitter', 'institution'].includes(entered.applicant);
  return html`<form onSubmit=${submit}>
    ${entry('applicant', t('I apply for'), { options: applicants() })}
    ${!isNew && entry('number', t('Account number, bank code or province code'))}
    ${isNew && entry('legal_name', t('Name on the business licence'))}
    ${isNew && entry('uscc', t('Credit code on the business licence'))}
    ${entered.applicant === 'emitter' && entry('province', t('Code of the province'), { help: t('The first two digits of the division code, such as 42 for Hubei.') })}
    ${entry('full_name', t('Your full name'))}
    ${entry('short_name', t('Your short name'), { help: t('Latin letters, such as li. The registry\'s permanent records show this name.') })}
    ${entry('email', t('Your e-mail address'), { help: t('The registry sends margin calls and other urgent notices to it.') })}
    ${entry('phone', t('Your mobile number (optional)'))}
    <${Field} name="documents" type="file" multiple fault=${fault} label=${t('Attached documents')}
      help=${t('Scans of the business licence, of the sealed letter of authority and of your identity card.')} />
    <${Failure} fault=${fault} />
    <p><button aria-disabled=${isBusy}>${t('Create the application')}</button></p>
  </form>`;
}
