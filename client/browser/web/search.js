// The field in which a bank searches a borrower's encumbrances. A search moves no value, so the field sends the form
// `pledge search` without showing its review.
import { html, useState } from './vendor/ui.js';
import { openRequest, post } from './actions.js';
import { ask } from './line.js';
import { Ask, Fault, hasForms } from './parts.js';
import { t } from './words.js';

/** @import { Now, Row } from './line.js' */

/** Sends a search. Each review creates a new request id, so an earlier report is never returned. @param {string} firm */
async function send(firm) {
  const draft = await post('review', { command: 'pledge search', entered: { firm } });
  if (!draft.id || draft.is_earlier) return draft;
  const request = await ask('request', { id: draft.id }).then((reply) => reply.json()).catch(() => ({}));
  const confirmed = await post('confirm', { id: draft.id, content_sha256: request.content_sha256 });
  // If the confirmation failed, the request's page shows whether it was sent.
  return confirmed.id ? confirmed : draft;
}

/** @param {{ now: Now }} props */
export function BorrowerSearch({ now }) {
  const [fault, setFault] = useState(/** @type {Row | undefined} */ (undefined));
  const [isBusy, setBusy] = useState(false);
  if (now.role !== 'bank' || !hasForms()) return null;

  /** @param {string} firm */
  const search = async (firm) => {
    if (isBusy) return;
    setBusy(true);
    setFault(undefined);
    const opened = location.hash;
    const reply = await send(firm);
    setBusy(false);
    if (!reply.id) setFault(reply.error ?? { message: reply.fields?.firm });
    else if (location.hash === opened) openRequest(reply);
  };
  return html`<section class="asking borrower">
    <${Ask} label=${t('Check a borrower')} hint=${t('Full name or credit code')} action=${isBusy ? t('Searching…') : t('Search encumbrances')} onTyped=${search} />
    <div aria-live="polite"><${Fault} fault=${fault} /></div>
    <p class="note">${t('The report covers the pledges to all banks. You need a search consent, and the firm sees who searched.')}</p>
  </section>`;
}
