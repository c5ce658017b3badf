// The requests page. It lists what the person has sent from this computer, or shows one request.
import { html } from '../vendor/ui.js';
import { moment } from '../format.js';
import { Section, State } from '../parts.js';
import { useView } from '../read.js';
import { link } from '../route.js';
import { Table, text } from '../table.js';
import { t } from '../words.js';
import { Request, outcome } from './requests/request.js';

/** @import { Row } from '../line.js' */

/** @param {import('../route.js').PageProps} props */
export const Page = ({ chosen: { id, earlier } }) =>
  (id ? html`<${Request} key=${id} id=${id} isEarlier=${!!earlier} />` : html`<${List} />`);

function List() {
  const title = t('Requests sent from this computer');
  const columns = [
    text(t('Confirmed'), (of) => moment(of.confirmed_at_ms)),
    text(t('Form'), (of) => html`<a href=${link('requests', { id: of.id })}>${of.title}</a>`),
    text(t('Outcome'), (of) => html`<${State} word=${outcome(of)} needsPerson=${of.state !== 'done'} />`),
    text(t('Requested effect'), 'effect'),
  ];
  /** @param {Row} list */
  const show = ({ requests }) => html`<${Table} title=${title} columns=${columns} rows=${requests} isWhole empty=${t('You have sent no request yet')} />`;
  return html`<${Section} title=${title} got=${useView('requests', {}, { everyMs: 2_000 })} show=${show} />`;
}
