// The approvals page: proposals that await a checker, each described in one sentence.
import { html } from '../vendor/ui.js';
import { Buttons } from '../actions.js';
import { moment } from '../format.js';
import { partiesNamed } from '../names.js';
import { Command, Empty, Facts, PledgeNotice, Section, State, hasForms } from '../parts.js';
import { useList } from '../read.js';
import { t } from '../words.js';

/** @import { Row } from '../line.js' */

/** The maximum number of proposals shown, oldest first. Newer proposals appear once older ones are decided. */
const SHOWN = 100;

/** Returns what the caller may do with a proposal. @param {Row} proposal */
function actions({ proposal_id: id, next_command: next }) {
  const commands = next?.startsWith('registryctl control approve') ? ['control approve', 'control decline'] : next ? ['control withdraw'] : [];
  return commands.map((command) => ({ command, values: { proposal: String(id) } }));
}

/** @param {{ of: Row }} props */
const Proposal = ({ of }) => html`<li>
  <h3>${of.does ?? t('This version cannot read the proposal. Upgrade before you approve it.')}</h3>
  <div class="words"><${Facts} facts=${[
    [t('Number'), of.proposal_id],
    [t('Proposed by'), of.maker],
    of.parties.length > 0 && [t('Parties'), partiesNamed(of.parties)],
    [t('Expires'), html`${moment(of.expires_at_ms)} ${of.expired && html`<${State} word=${t('expired')} needsPerson />`}`],
    [t('Content hash'), html`<code>${of.content_sha256}</code>`],
  ]} /></div>
  ${of.about_pledge && html`<${PledgeNotice} />`}
  ${hasForms() ? html`<${Buttons} actions=${actions(of)} />` : html`
    <${Command} line=${`registryctl control show --proposal ${of.proposal_id}`} />
    ${of.next_command && html`<${Command} line=${of.next_command} />`}`}
</li>`;

export function Page() {
  /** @param {Row} list */
  const show = ({ rows }) => (rows.length === 0
    ? html`<${Empty}>${t('Nothing is pending')}<//>`
    : html`<ul class="proposals">${rows.slice(0, SHOWN).map((/** @type {Row} */ of) => html`<${Proposal} key=${of.proposal_id} of=${of} />`)}</ul>
      ${rows.length > SHOWN && html`<p class="note">${t('and {count} more', { count: rows.length - SHOWN })}</p>`}`);
  return html`<${Section} title=${t('Proposals awaiting approval')} got=${useList('proposals', 'proposals', {})} show=${show} />`;
}
