// The verification result that a bank relies on before lending. It is shown only while it is current: a quorum
// confirmed it within the last seconds, and the connection has not been interrupted since.
import { html, useState } from '../../vendor/ui.js';
import { Actions } from '../../actions.js';
import { grouped, hundredths, moment } from '../../format.js';
import { isBroken, useLine } from '../../line.js';
import { Ask, Facts, Fault, Stamp, Told, hasForms } from '../../parts.js';
import { useView } from '../../read.js';
import { named, t } from '../../words.js';

/** @import { Now, Row } from '../../line.js' */

const EVERY_MS = 1_000;
const GOOD_FOR_MS = 2_500;

/** @param {{ answer: string, says: string, children?: unknown }} props */
const Answer = ({ answer, says, children }) =>
  html`<div class="verdict" data-answer=${answer}><h2>${says}</h2>${children}</div>`;

/** @param {{ fault?: Row }} props */
export const Unverifiable = ({ fault }) => html`<${Answer} answer="unknown" says=${t('Cannot be verified now')}>
  ${fault ? html`<${Fault} fault=${fault} />` : html`<p>${t('The pledge may or may not be valid. This page keeps trying to verify it.')}</p>`}
<//>`;

/** @param {{ pledge: string, now: Now }} props */
export function Verdict({ pledge, now }) {
  const line = useLine((of) => of);
  // The code stays out of the page's address, and thus out of the browser's history.
  const [code, setCode] = useState('');
  const { data, fault, askedAt } = useView('pledge', code ? { pledge, code } : { pledge }, { everyMs: EVERY_MS });
  const story = useView('pledge-story', data && !code ? { pledge } : null, { version: data && `${data.version} ${data.status}`, everyMs: 60_000 });
  if (fault?.reason === 'NO_CONSENT' || (code && fault?.reason === 'MALFORMED')) {
    return html`<${Answer} answer="unknown" says=${t('A verification code is needed')}><${Fault} fault=${fault} /><//>
      <${Ask} label=${t('Verification code')} action=${t('Verify')} value=${code} onTyped=${setCode} />`;
  }
  if (isBroken(line)) return html`<${Unverifiable} />`;
  if (askedAt === undefined || askedAt < (line.currentSince ?? Infinity)) {
    return html`<${Answer} answer="asking" says=${t('Verifying…')} />`;
  }
  if (Math.abs(Date.now() - askedAt) > GOOD_FOR_MS) return html`<${Unverifiable} />`;
  if (fault?.reason === 'UNKNOWN_PLEDGE') {
    return html`<${Answer} answer="no" says=${t('There is no pledge {pledge}', { pledge })} />`;
  }
  if (fault || !data || data.stamp.stale) return html`<${Unverifiable} fault=${fault} />`;
  const yes = data.stamp.one_city ? t('In force, but one city is out of the quorum') : t('In force in both cities');
  return html`
    <${Answer} answer=${data.recognised ? 'yes' : 'no'} says=${data.recognised ? yes : t('Not in force')}>
      <p>${t('Pledge {pledge}: {state}', { pledge, state: named(data.status, 'PLEDGE_STATUS_') })}
        ${data.court_stays > 0 && html` <span class="attention">${t('A court has frozen this pledge.')}</span>`}
        ${data.cure_deadline_ms > 0 && html` <span class="attention">${t('More collateral is due by {time}.', { time: moment(data.cure_deadline_ms) })}</span>`}
        ${' '}<span aria-live="off"><${Stamp} stamp=${data.stamp} /></span></p>
    <//>
    <div aria-live="off">
      <${Terms} of=${data} />
      ${data.pledgee_name === '' && html`<${Ask} label=${t('Verification code')} action=${t('Verify')} value=${code} onTyped=${setCode} />`}
      <${Actions} actions=${code || data.pledgee_name === '' ? [] : actions(data, now)} />
      ${story.data?.steps && html`<ol class="story">${story.data.steps.map((/** @type {Row} */ step) => html`<li><${Told} told=${step.told} /></li>`)}</ol>`}
    </div>`;
}

/** Shows the terms of a pledge. Only its parties receive the terms of the loan. @param {{ of: Row }} props */
function Terms({ of }) {
  const [isShown, isCovered] = [of.principal_yuan !== '', Boolean(of.required_yuan)];
  return html`
    <${Facts} large facts=${[
      [t('Tonnes'), grouped(of.quantity_tco2e), of.instrument],
      [t('Value, CNY'), grouped(of.value_yuan)],
      [t('Close'), of.price_yuan, of.price_date],
      isShown && [t('Warning line'), of.warning_price_yuan],
      isShown && of.disposal_price_yuan !== '0.00' && [t('Disposal line'), of.disposal_price_yuan],
      of.loan_to_value_bp !== null && [t('Loan to value'), `${hundredths(BigInt(of.loan_to_value_bp))}%`],
    ]} />
    <div class="words"><${Facts} facts=${[
      [t('Pledgor'), of.pledgor_name, of.pledgor_uscc],
      of.pledgee_name !== '' && [t('Pledgee'), of.pledgee_name, String(of.pledgee_bank)],
      [t('Filing reference'), of.filing_reference],
      isShown && [t('Contract'), of.contract],
      isShown && [t('Principal, CNY'), grouped(of.principal_yuan), t('due {date}', { date: of.maturity_date })],
      isShown && [t('Outstanding debt, CNY'), grouped(of.debt_yuan)],
      isCovered && [t('Margin price'), of.margin_price_yuan, of.margin_price_date],
      isCovered && [t('Shortfall, CNY'), grouped(of.shortfall_yuan), t('{tonnes} t cure it', { tonnes: grouped(of.cure_tco2e) })],
      isCovered && [t('Tonnes that can be released'), grouped(of.releasable_tco2e)],
    ]} /></div>
    ${of.loan_notes.map((/** @type {string} */ note) => html`<p class="attention">${note}</p>`)}`;
}

/**
 * Returns what the user can do next with the displayed version of the pledge.
 * @param {Row} pledge
 * @param {Now} now
 */
function actions(pledge, { role, name }) {
  const isPledgee = role === 'bank' && name.split('-')[0] === String(pledge.pledgee_bank);
  const steps = pledge.status === 'PROPOSED' ? ['accept', 'decline'] : ['ACTIVE', 'MARGIN_CALL'].includes(pledge.status) ? ['repay', 'amend', 'release'] : [];
  return [...(isPledgee ? steps : []), ...(hasForms() ? ['certificate'] : [])]
    .map((step) => ({ command: `pledge ${step}`, values: { pledge: String(pledge.pledge_id) }, rest: `--version ${pledge.version}` }));
}
