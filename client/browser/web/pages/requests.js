// The requests page. It lists what the person has sent from this computer, or shows one request.
import { html } from '../vendor/ui.js';
import { moment } from '../format.js';
import { Section, State } from '../parts.js';
import { useView } from '../read.js';
import { link } from '../route.js';
import { Table, text } from '../table.js';
import { t } from '../words.js';
import { decisionWord, useOutcomes } from './requests/decision.js';
import { Request, outcome } from './requests/request.js';

/** @import { Row } from '../line.js' */

/** @param {import('../route.js').PageProps} props */
export const Page = ({ chosen: { id, earlier, proposal } }) =>
  (id ? html`<${Request} key=${id} id=${id} isEarlier=${!!earlier} />` : html`<${List} proposal=${proposal} />`);

/** Shows the request that created `proposal` instead of the list, if this computer has it. @param {{ proposal?: string }} props */
function List({ proposal }) {
  const got = useView('requests', {}, { everyMs: 2_000 });
  /** @type {Row[]} */
  const all = got.data?.requests ?? [];
  const outcomeOf = useOutcomes(all);
  const wanted = all.find((of) => String(of.proposal_id) === proposal);
  if (wanted) return html`<${Request} key=${wanted.id} id=${wanted.id} isEarlier=${false} />`;
  /** @param {Row} of */
  const state = (of) => {
    const decided = outcomeOf(of);
    const needsPerson = decided ? decided.decision !== 'APPROVED' : of.state !== 'done';
    return html`<${State} word=${decided ? decisionWord(decided) : outcome(of)} needsPerson=${needsPerson} />`;
  };
  const title = t('Requests sent from this computer');
  const columns = [
    text(t('Confirmed'), (of) => moment(of.confirmed_at_ms)),
    text(t('Form'), (of) => html`<a href=${link('requests', { id: of.id })}>${of.title}</a>`),
    text(t('Outcome'), state),
    text(t('Requested effect'), 'effect'),
  ];
  /** @param {Row} list */
  const show = ({ requests }) => html`<${Table} title=${title} columns=${columns} rows=${requests} isWhole empty=${t('You have sent no request yet')} />`;
  return html`<${Section} title=${title} got=${got} show=${show} />`;
}
