// The answer that a bank lends on. It is shown only while it is the present's: read by a quorum
// within the last seconds, with no gap in the line since.
import { html } from '../../vendor/ui.js';
import { grouped, hundredths, moment } from '../../format.js';
import { isBroken, useLine } from '../../line.js';
import { Command, Facts, Fault, Stamp, Told } from '../../parts.js';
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
  ${fault ? html`<${Fault} fault=${fault} />` : html`<p>${t('This is neither a yes nor a no. The page goes on asking.')}</p>`}
<//>`;

/** @param {{ pledge: string, now: Now }} props */
export function Verdict({ pledge, now }) {
  const line = useLine((of) => of);
  const { data, fault, askedAt } = useView('pledge', { pledge }, { everyMs: EVERY_MS });
  const story = useView('pledge-story', data ? { pledge } : null, { version: data && `${data.version} ${data.status}`, everyMs: 60_000 });
  if (isBroken(line)) return html`<${Unverifiable} />`;
  if (askedAt === undefined || askedAt < (line.currentSince ?? Infinity)) {
    return html`<${Answer} answer="asking" says=${t('Verifying…')} />`;
  }
  if (Math.abs(Date.now() - askedAt) > GOOD_FOR_MS) return html`<${Unverifiable} />`;
  if (fault?.reason === 'UNKNOWN_PLEDGE') {
    return html`<${Answer} answer="no" says=${t('There is no pledge {pledge}', { pledge })} />`;
  }
  if (fault || !data || data.stamp.stale) return html`<${Unverifiable} fault=${fault} />`;
  const yes = data.stamp.one_city ? t('Recognised; one city is out') : t('Recognised in both cities');
  return html`
    <${Answer} answer=${data.recognised ? 'yes' : 'no'} says=${data.recognised ? yes : t('Not recognised')}>
      <p>${t('Pledge {pledge}: {state}', { pledge, state: named(data.status, 'PLEDGE_STATUS_') })}
        ${data.court_stays > 0 && html` <span class="attention">${t('A court has frozen it.')}</span>`}
        ${data.cure_deadline_ms > 0 && html` <span class="attention">${t('Tonnes are to be added by {time}.', { time: moment(data.cure_deadline_ms) })}</span>`}
        ${' '}<span aria-live="off"><${Stamp} stamp=${data.stamp} /></span></p>
    <//>
    <div aria-live="off">
      <${Terms} of=${data} />
      ${commands(data, now).map((command) => html`<${Command} line=${command} />`)}
      ${story.data?.steps && html`<ol class="story">${story.data.steps.map((/** @type {Row} */ step) => html`<li><${Told} told=${step.told} /></li>`)}</ol>`}
    </div>`;
}

/** The loan is shown to its parties alone. @param {{ of: Row }} props */
function Terms({ of }) {
  const isShown = of.principal_yuan !== '';
  return html`
    <${Facts} large facts=${[
      [t('Tonnes'), grouped(of.quantity_tco2e), of.instrument],
      [t('Value, CNY'), grouped(of.value_yuan)],
      [t('Close'), of.price_yuan, of.price_date],
      isShown && [t('Warning line'), of.warning_price_yuan],
      isShown && [t('Disposal line'), of.disposal_price_yuan],
      of.loan_to_value_bp !== null && [t('Loan to value'), `${hundredths(BigInt(of.loan_to_value_bp))}%`],
    ]} />
    <div class="words"><${Facts} facts=${[
      [t('Pledgor'), of.pledgor_name, of.pledgor_uscc],
      [t('Pledgee'), of.pledgee_name, String(of.pledgee_bank)],
      [t('Filed as'), of.filing_reference],
      isShown && [t('Contract'), of.contract],
      isShown && [t('Principal, CNY'), grouped(of.principal_yuan), t('due {date}', { date: of.maturity_date })],
    ]} /></div>`;
}

/** What the pledgee may do next, to the version that is shown. @param {Row} pledge @param {Now} now */
function commands(pledge, { role, name }) {
  if (role !== 'bank' || name !== String(pledge.pledgee_bank)) return [];
  const steps = pledge.status === 'PROPOSED' ? ['accept', 'decline'] : ['ACTIVE', 'MARGIN_CALL'].includes(pledge.status) ? ['release'] : [];
  return steps.map((step) => `registryctl pledge ${step} --pledge ${pledge.pledge_id} --version ${pledge.version}`);
}
