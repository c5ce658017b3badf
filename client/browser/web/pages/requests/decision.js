// The decision about the proposal that a request created.
import { html } from '../../vendor/ui.js';
import { useView } from '../../read.js';
import { link } from '../../route.js';
import { t } from '../../words.js';

/** @import { Row } from '../../line.js' */

/**
 * Returns a function that finds the outcome of a request's proposal, once that proposal is closed.
 * @param {Row[]} requests
 * @returns {(request: Row) => Row | undefined}
 */
export function useOutcomes(requests) {
  const { data } = useView('outcomes', requests.some((of) => of.proposal_id) ? {} : null);
  return ({ proposal_id: id }) => data?.outcomes.find((/** @type {Row} */ of) => String(of.proposal_id) === String(id));
}

/** @param {Row} outcome */
export function decisionWord({ decision }) {
  if (decision === 'APPROVED') return t('Approved and booked');
  if (decision === 'DECLINED') return t('Declined by the checker');
  return decision === 'WITHDRAWN' ? t('Withdrawn by you') : t('Expired without a decision');
}

/** @param {{ outcome: Row, summary: Row }} props */
export function Decision({ outcome, summary }) {
  const isApproved = outcome.decision === 'APPROVED';
  return html`
    <div class="verdict" data-answer=${isApproved ? 'yes' : 'no'} data-state=${summary.state} data-decision=${outcome.decision}>
      <h2>${decisionWord(outcome)}</h2>
      <p class="sentence">${outcome.what}</p>
      ${!isApproved && html`<p>${t('This request booked nothing.')}</p>`}
    </div>
    ${!isApproved && html`<p class="actions"><a href=${link('forms', { do: summary.command, again: summary.id })}>${t('Edit and resubmit')}</a></p>`}`;
}
