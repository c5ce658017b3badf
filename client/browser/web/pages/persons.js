// The persons page: who acts for a firm, a bank or a province, and the forms that change this.
import { html } from '../vendor/ui.js';
import { Buttons } from '../actions.js';
import { moment, narrow } from '../format.js';
import { Ask, Empty, Section, State, hasForms } from '../parts.js';
import { useView } from '../read.js';
import { go } from '../route.js';
import { Table, text } from '../table.js';
import { t } from '../words.js';
import { Passphrase } from './persons/passphrase.js';

/** @import { Row } from '../line.js' */

const APPLICATIONS = ['application renew', 'application install', 'application limits', 'application show', 'application accept', 'application return'];

/** @param {import('../route.js').PageProps} props */
export function Page({ chosen, now }) {
  const isStaff = ['registry', 'auditor'].includes(now.role);
  // A bare number is a firm's account.
  const participant = isStaff ? chosen.participant?.replace(/^(?=\d)/, 'firm/') : undefined;
  const got = useView('persons', isStaff && !participant ? null : { participant });
  // A province signs no requests.
  const { data: signing } = useView('signing-keys', got.data && now.role !== 'province' ? {} : null);
  /** @param {Row} person */
  const hasKey = ({ identity }) => signing?.keys.some((/** @type {Row} */ key) => key.holder === identity && !Number(key.revoked_event));
  /** Only officers and auditors may list the keys of other persons. @param {Row} person */
  const isKeyListed = ({ identity }) => isStaff || identity === `${now.role}/${now.name}`;
  const columns = [
    text(t('Person'), 'identity'),
    text(t('State'), (of) => html`<${State} word=${of.suspended_by ? t('Locked out') : t('May work')} needsPerson=${!!of.suspended_by} />`),
    ...(signing ? [text(t('Signing key'), (of) => (hasKey(of) ? t('Key is registered') : isKeyListed(of) && t('No key')))] : []),
    text(t('Suspension'), (of) => of.suspended_by && `${moment(of.suspended_at_ms)} ${of.suspended_by}: ${of.suspension_reason}`),
    text(t('Next step'), (of) => html`<${Buttons}
      actions=${[{ command: of.suspended_by ? 'person reinstate' : 'person suspend', values: { person: of.identity } }]} />`),
  ];
  const title = t('Persons');
  /** @param {Row} list */
  const show = ({ persons }) => html`<${Table} title=${title} columns=${columns} rows=${persons} isWhole />`;
  const choice = isStaff && html`<${Ask} label=${t('Account number or participant')} action=${t('Show')} hint="17, bank/102" value=${chosen.participant}
    onTyped=${(/** @type {string} */ typed) => go('persons', { participant: narrow(typed) })} />`;
  return html`
    ${isStaff && !participant
    ? html`<section><div class="title"><h2>${title}</h2>${choice}</div><${Empty}>${t('Enter a participant to see its persons.')}<//></section>`
    : html`<${Section} title=${title} got=${got} tools=${choice} show=${show} />`}
    <section>
      <h2>${t('Applications for persons and limits')}</h2>
      <p class="note">${t('A new person applies on the first page of the console, on that person\'s own computer.')}</p>
      <${Buttons} actions=${APPLICATIONS.map((command) => ({ command, values: {} }))} />
    </section>
    ${hasForms() && html`<${Passphrase} />`}`;
}
