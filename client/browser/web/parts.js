// Components that the pages share.
import { html, useState } from './vendor/ui.js';
import { clock, dateOf, grouped, moment } from './format.js';
import { ask, present, today, useLine } from './line.js';
import { t } from './words.js';

/** @import { Asked, Row } from './line.js' */
/** @import { Got } from './read.js' */

/** Shows the time and log index of a response, and whether a quorum confirmed it. @param {{ stamp?: Row }} props */
export function Stamp({ stamp }) {
  const date = useLine(today);
  if (!stamp) return null;
  const at = stamp.as_of_ms;
  const values = { time: dateOf(at) === date ? clock(at) : moment(at), index: grouped(stamp.log_index) };
  return stamp.stale
    ? html`<span class="stamp attention">${t('not confirmed, as of {time}, log index {index}', values)}</span>`
    : html`<span class="stamp">${t('confirmed as of {time}, log index {index}', values)}</span>`;
}

/** The reason codes that would not help the registry's support. */
const VAGUE_REASONS = ['OTHER', 'USAGE'];

/** Returns an error's message without the reason code and the field path that begin it. @param {Row} fault @returns {string} */
export const messageOf = (fault) => fault.message?.replace(/^[A-Z_]+( \([\w.[\]]+\))?: /, '') ?? t('The data could not be loaded.');

/** Shows an error with its remedy and reason code, and the further errors of the same file. @param {{ fault?: Row }} props @returns {unknown} */
export function Fault({ fault }) {
  if (!fault) return null;
  return html`<p class="fault"><strong>${messageOf(fault)}</strong> ${fault.where && `(${fault.where}) `}${fault.hint} <small>${!VAGUE_REASONS.includes(fault.reason) && fault.reason}</small></p>
    ${fault.further_errors?.map((/** @type {Row} */ further) => html`<${Fault} fault=${further} />`)}`;
}

/**
 * A section of a page that shows one response, how fresh the response is, and any error.
 * @param {{ title: string, got: Got, tools?: unknown, show: (data: Row) => unknown, name?: string }} props
 */
export function Section({ title, got: { data, fault }, tools, show, name }) {
  return html`<section class=${name}>
    <div class="title"><h2>${title}</h2>${tools}<${Stamp} stamp=${data?.stamp} /></div>
    <${Fault} fault=${fault} />
    ${data ? show(data) : !fault && html`<${Empty}>${t('Reading…')}<//>`}
    ${data?.scope_note && html`<p class="note scope">${withCode(data.scope_note)}</p>`}
    ${data?.is_cut && html`<p class="note attention">${t('Only the first {count} rows are shown.', { count: grouped(data.rows.length) })}</p>`}
  </section>`;
}

/** The legal notice that must accompany every displayed pledge. */
export const PledgeNotice = () => html`<p class="note">${t('This record shows only the registration of the pledge; priority over other creditors is not assured.')}</p>`;

/** @param {{ children: unknown }} props */
export const Empty = ({ children }) => html`<p class="empty">${children}</p>`;

/**
 * A title, a value, and optionally a unit and a CSS class.
 * @typedef {[string, unknown, string?, string?]} Fact
 */
/** @param {{ facts: (Fact | false)[], large?: boolean }} props */
export function Facts({ facts, large }) {
  return html`<dl class="facts ${large ? 'large' : ''}">${facts.map((fact) => fact && html`
    <div><dt>${fact[0]}</dt><dd class=${fact[3]}>${fact[1] === '' ? '–' : fact[1]}${fact[2] && html` <small>${fact[2]}</small>`}</dd></div>`)}
  </dl>`;
}

/**
 * Shows a state as a word and a shape. A state that needs attention is amber.
 * @param {{ word: string, needsPerson?: boolean }} props
 */
export const State = ({ word, needsPerson }) =>
  html`<span class="state ${needsPerson ? 'attention' : ''}">${word}</span>`;

export const hasForms = () => present().now?.pages.includes('forms') ?? false;

/** Shows a command to copy, unless the console has forms. @param {{ line: string }} props */
export function Command({ line }) {
  const [copied, setCopied] = useState('');
  if (hasForms()) return null;
  const copy = () => navigator.clipboard.writeText(line).then(() => setCopied(line), () => setCopied(''));
  return html`<p class="command"><code>${line}</code>
    <button onClick=${copy} aria-live="polite">${copied === line ? t('Copied') : t('Copy')}</button></p>`;
}

/**
 * Shows the sentences that a registryctl command returned. A line that is itself a command gets a copy button.
 * @param {{ told: string[] }} props
 */
export const Told = ({ told }) =>
  told.map((text) => (text.startsWith('registryctl ') ? html`<${Command} line=${text} />` : html`<p>${text}</p>`));

/**
 * A form with one text field and a submit button.
 * @param {{ label: string, action: string, value?: string, hint?: string, onTyped: (text: string) => void }} props
 */
export function Ask({ label, action, value = '', hint, onTyped }) {
  /** @param {SubmitEvent} event */
  const submit = (event) => {
    event.preventDefault();
    onTyped(String(new FormData(/** @type {HTMLFormElement} */ (event.currentTarget)).get('typed')).trim());
  };
  return html`<form onSubmit=${submit}>
    <label>${label} <input name="typed" key=${value} defaultValue=${value} placeholder=${hint} autocomplete="off" /></label>
    <button>${action}</button>
  </form>`;
}

/**
 * A search field that filters a list on every keystroke.
 * @param {{ label: string, onTyped: (text: string) => void }} props
 */
export const Filter = ({ label, onTyped }) => html`<label>${label} <input type="search" autocomplete="off"
  onInput=${(/** @type {{ currentTarget: HTMLInputElement }} */ event) => onTyped(event.currentTarget.value)} /></label>`;

/** @param {{ label: string, value: string, options: [string, string][], onChosen: (value: string) => void }} props */
export const Choice = ({ label, value, options, onChosen }) => html`<label>${label} <select value=${value}
  onChange=${(/** @type {{ currentTarget: HTMLSelectElement }} */ event) => onChosen(event.currentTarget.value)}>
  ${options.map(([of, words]) => html`<option value=${of}>${words}</option>`)}</select></label>`;

/**
 * Lets the user pick one of the latest days, or type any date.
 * @param {{ date: string, days?: Row, onChosen: (date: string) => void }} props
 */
export function DayChoice({ date, days, onChosen }) {
  /** @type {string[]} */
  const latest = days?.days.map((/** @type {Row} */ of) => of.date) ?? [];
  const options = [...new Set([...latest, date])].map((of) => [of, of]);
  // Choosing the latest day removes the date from the URL, so the page follows each new settlement day as it opens.
  return html`<${Choice} label=${t('Date')} value=${date} options=${options} onChosen=${(/** @type {string} */ to) => onChosen(to === latest[0] ? '' : to)} />
    <${Ask} label=${t('Another day')} action=${t('Show')} hint="2021-12-16" onTyped=${onChosen} />`;
}

/** @param {Blob} content @param {string} name */
export function saveAs(content, name) {
  const href = URL.createObjectURL(content);
  Object.assign(document.createElement('a'), { href, download: name }).click();
  URL.revokeObjectURL(href);
}

/** Saves a list as `--output csv` prints it. @param {{ view: string, list: string, asked: Asked, name: string }} props */
export function Save({ view, list, asked, name }) {
  const [fault, setFault] = useState('');
  const save = async () => {
    const reply = await ask(view, { ...asked, csv: list }).catch(() => undefined);
    if (!reply?.headers.get('content-type')?.startsWith('text/csv')) {
      setFault((await reply?.json())?.error.message ?? t('The console is not responding.'));
      return;
    }
    saveAs(await reply.blob(), `${name}.csv`);
    setFault('');
  };
  return html`<button onClick=${save}>${t('Save CSV')}</button>
    ${fault && html`<span class="attention" role="status">${t('Not saved: {why}', { why: fault })}</span>`}`;
}

/** Shows the parts of a sentence that are between backticks as code. @param {string} sentence */
export function withCode(sentence) {
  return sentence.split('`').map((part, index) => (index % 2 ? html`<code>${part}</code>` : part));
}
