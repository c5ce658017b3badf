// Shows the result of a verification: what is proven, by whom and as of when, or why the file proves nothing.
import { element, factTable, listTable } from './elements.js';
import { settings } from './settings.js';
import { groupName, plain, shown, t, title } from './words.js';

/** @import { Facts } from './claim.js' */
/** @import { Cause, Refusal } from './refusal.js' */
/** @import { Bilingual } from './settings.js' */
/** @import { Proof } from './verify.js' */

/** The wordings of genuine certificates that a hurried reader could take for good news. */
const ADVERSE = ['pledge_not_in_force', 'late_compliance', 'declared_intensity', 'other_claims', 'pledged', 'pledged_and_claimed'];
/** The wordings of certificates whose facts can change at any time. A pledge that was active last week may have been released since. */
const CURRENT_STATE = ['pledge', 'pledge_not_in_force', 'unencumbered', 'other_claims', 'pledged', 'pledged_and_claimed'];
const CURRENT_STATE_MAX_AGE_MS = 24 * 3_600_000;
/** The causes for which the page cannot say whether the file is genuine. @type {Cause[]} */
const UNCHECKED = ['node-signed', 'unreadable', 'several-files'];

/** @param {string} name */
const fileLine = (name) => element('p', { class: 'file' }, t('File: {name}', { name }));

/** @param {[string, Facts[]]} list */
function listOf([name, rows]) {
  if (rows.length === 0) return [];
  const values = rows.map((row) => Object.entries(row).map(([key, value]) => shown(key, value)));
  return [element('div', { class: 'list' }, element('h4', {}, title(name)), listTable('figures', Object.keys(rows[0]).map(title), values))];
}

/** @param {string} name the file's name @param {Proof} proof */
export function showProof(name, { claim, signers, isPrinted }) {
  const wording = settings.wordings[claim.wording];
  const time = shown('certified_at_ms', claim.facts.certified_at_ms);
  const printedWarning = t('Only the certificate\'s text at the foot of the printed page is signed. The tables of that page were not checked and may have been altered. Rely only on the facts below.');
  const isTooOld = CURRENT_STATE.includes(claim.wording) && Date.now() - Number(claim.facts.certified_at_ms) > CURRENT_STATE_MAX_AGE_MS;
  const genuine = isPrinted ? t('The signed text in this printed page is genuine') : t('This certificate is genuine');
  return element('section', isTooOld ? { 'data-answer': 'no', 'data-cause': 'too-old' } : { 'data-answer': 'yes' },
    element('div', { class: 'verdict' },
      element('h2', {}, isTooOld ? t('Too old to show the current state') : genuine),
      ...(isTooOld ? [element('p', {}, t('The signed text is genuine, but it is more than 24 hours old. Allowances may have been released or pledged since. Ask the holder for a new certificate.'))] : []),
      element('p', { class: ADVERSE.includes(claim.wording) ? 'kind attention' : 'kind' }, wording.title),
      element('p', { class: 'as-of' }, t('It shows the state as of {time}, Beijing time.', { time })),
      ...(isPrinted ? [element('p', { class: 'printed attention' }, printedWarning)] : []),
      fileLine(name)),
    element('h3', {}, t('Certified facts')),
    factTable('facts', Object.entries(claim.facts).map(([key, value]) => [title(key), shown(key, value)])),
    ...Object.entries(claim.lists ?? {}).flatMap(listOf),
    element('h3', {}, t('Who signed')),
    listTable('signers', [t('City or group'), t('Node'), t('Signed at (Beijing time)')],
      signers.map(({ group, witness, signedAtMs }) => [groupName(group), plain(witness), shown('signed_at_ms', signedAtMs)])),
    element('h3', {}, t('What it proves, and what it does not prove')),
    element('ul', { class: 'limits' }, ...wording.limits.map((limit) => element('li', {}, limit))));
}

/** Returns why a file was refused, and what the reader should do. @param {Refusal} refusal @returns {Bilingual[]} */
function explain({ reason, values }) {
  const askForOriginal = t('Ask the holder for the original certificate file, or for a new certificate.');
  const askForRenewal = t('Ask the holder to have the certificate signed again with the current keys (registryctl certificate renew), and get the newest version of this page from the registry. Never accept a page or a policy from the holder.');
  const usePeerCa = t('Get the peer CA from the registry, never from the holder, and run: registryctl verify FILE --peer-ca peer-ca.pem');
  /** @type {Record<Cause, Bilingual[]>} */
  const explanations = {
    malformed: [t('The file is not a proof certificate, or it is damaged.'), askForOriginal],
    'unsigned-text': [t('Line {line} of the text is not part of the certificate, and nobody signed it.', values), askForOriginal],
    'not-in-tree': [t('The content differs from the content that was signed. The certificate was changed.'), askForOriginal],
    'bad-signature': [t('The signature of {name} does not match. The certificate was changed.', values), askForOriginal],
    'other-log': [t('The certificate belongs to the log {origin}, which this page does not trust.', values), askForRenewal],
    'other-keys': [t('The keys in this page did not sign the certificate. It is forged, or the registry has changed its keys.'), askForRenewal],
    'too-few': [t('Too few nodes signed: {group} has {has} of the {needs} signatures needed.', { ...values, group: groupName(String(values.group)) }), askForRenewal],
    'not-a-certificate': [t('The file proves that an event is in the journal, but that event is not a certificate that this page knows.'), askForOriginal],
    checkpoint: [t('The file is a log checkpoint, which proves nothing about an account or a pledge.'), askForOriginal],
    'older-policy': [t('The file contains a policy that is older than the policy in this page, and is no longer valid.')],
    'node-signed': [t('The file looks like a compliance notice or certificate, a report or an override. Nodes sign such documents with their TLS keys, which this page does not have. The file may be genuine or forged.'), usePeerCa],
    unreadable: [t('The file could not be read. Save it on this computer and choose it again. This page cannot check a folder, such as a backup.'), usePeerCa],
    'several-files': [t('Drop one file at a time.')],
  };
  return explanations[reason];
}

/** @param {string} name the file's name @param {Refusal} refusal */
export function showRefusal(name, refusal) {
  return element('section', { 'data-answer': 'no', 'data-cause': refusal.reason },
    element('div', { class: 'verdict' },
      element('h2', {}, UNCHECKED.includes(refusal.reason) ? t('This page cannot check this file') : t('Do not rely on this file')),
      ...explain(refusal).map((sentence) => element('p', {}, sentence)),
      fileLine(name)));
}
