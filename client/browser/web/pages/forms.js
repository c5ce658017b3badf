// The forms page. It lists the forms of the user's role, or shows the form that the URL selects.
import { html, useEffect, useRef, useState } from '../vendor/ui.js';
import { Download, openRequest, post } from '../actions.js';
import { ask, useLine } from '../line.js';
import { Empty, Fault, Filter, Section, messageOf } from '../parts.js';
import { useView } from '../read.js';
import { Result } from '../result.js';
import { link } from '../route.js';
import { matching } from '../table.js';
import { t } from '../words.js';
import { Field } from './forms/field.js';
import { encoded } from './forms/uploads.js';

/** @import { Row } from '../line.js' */
/** @typedef {Record<string, string>} Entered */

/** @param {import('../route.js').PageProps} props */
export function Page({ chosen }) {
  const { do: command, again, ...given } = chosen;
  return command ? html`<${Form} key=${JSON.stringify(chosen)} command=${command} again=${again} given=${given} />` : html`<${List} />`;
}

/** @param {{ forms: Row[] }} props */
const Links = ({ forms }) => html`<ul>${forms.map((of) => html`<li><a href=${link('forms', { do: of.command })}>${of.title}</a></li>`)}</ul>`;

function List() {
  const [typed, setTyped] = useState('');
  /** @param {Row} list */
  const show = ({ groups, usual }) => {
    /** @param {Row} group */
    const narrowed = ({ title, operations }) => (
      { title, forms: matching(operations.map((/** @type {Row} */ of) => ({ ...of, group: title })), typed, ['title', 'group']) });
    /** @type {Row[]} */
    const found = groups.map(narrowed).filter((/** @type {Row} */ group) => group.forms.length > 0);
    return html`
      ${!typed.trim() && usual.length > 0 && html`<div class="usual"><h3>${t('Usual tasks')}</h3><${Links} forms=${usual} /></div>`}
      ${found.length === 0 && html`<${Empty}>${t('No form has these words in its title.')}<//>`}
      <div class="groups">${found.map(({ title, forms }) => html`<div><h3>${title}</h3><${Links} forms=${forms} /></div>`)}</div>`;
  };
  return html`<${Section} title=${t('What do you want to do?')} got=${useView('operations', {}, { version: 0, everyMs: 3_600_000 })} show=${show}
    tools=${html`<${Filter} label=${t('Find a form')} onTyped=${setTyped} />`} />`;
}

/**
 * Holds what the person entered, and the form's description. The description depends on some of the entered values, such
 * as the account whose holdings it offers, so `refresh` reads it again.
 * @param {string} command
 * @param {string | undefined} again the id of an earlier request whose values fill the form
 * @param {Entered} given
 */
function useForm(command, again, given) {
  const [entered, setEntered] = useState(again ? undefined : given);
  const [form, setForm] = useState(/** @type {Row | undefined} */ (undefined));
  const [version, setVersion] = useState(0);
  const isReachable = useLine(({ currentSince }) => currentSince !== null);
  useEffect(() => {
    if (again) ask('request', { id: again }).then((reply) => reply.json()).catch(() => ({})).then((request) => setEntered(request.entered ?? {}));
  }, [again]);
  useEffect(() => {
    let isWanted = true;
    if (entered) post('form', { command, entered }).then((reply) => isWanted && setForm((last) => (reply.error && last?.fields ? last : reply)));
    return () => void (isWanted = false);
  }, [version, !entered, isReachable]);
  /** @type {(name: string, value: string) => void} */
  const enter = (name, value) => setEntered((last) => ({ ...last, [name]: value }));
  /** @type {Row[]} */
  const fields = form?.fields ?? [];
  const suggested = fields.filter(({ suggestion }) => suggestion !== null).map(({ name, suggestion }) => [name, suggestion]);
  /** @type {Entered} */
  const values = { ...Object.fromEntries(suggested), ...entered };
  return { form, values, enter, refresh: () => setVersion((last) => last + 1) };
}

/** Moves a rejection of the registry to the field that caused it. @param {Row} refusal @returns {Row} */
const besideField = ({ error, ...rest }) => (error?.form_field ? { fields: { [error.form_field]: messageOf(error) } } : { error, ...rest });

/** The field with which a person confirms the doubts about a file. */
const confirmationField = () => ({
  name: 'confirmation', kind: 'switch', known: null, choices: null, label: t('I have checked these places. Read the cells as they stand.'),
});

/** @param {{ command: string, again?: string, given: Entered }} props */
function Form({ command, again, given }) {
  const { form, values, enter, refresh } = useForm(command, again, given);
  const [refusal, setRefusal] = useState(/** @type {Row} */ ({}));
  const [isBusy, setBusy] = useState(false);
  const [confirmation, setConfirmation] = useState('');
  const section = useRef(/** @type {HTMLElement | null} */ (null));
  // Move the keyboard's focus to the first problem, or else to the form's heading.
  useEffect(() => {
    const found = ['[aria-invalid="true"]', '.refusal', 'h2'].map((selector) => section.current?.querySelector(selector));
    /** @type {HTMLElement | undefined} */ (found.find(Boolean))?.focus();
  }, [refusal, !form]);
  if (!form?.fields) return html`<section>${form ? html`<${Fault} fault=${form.error} />` : html`<${Empty}>${t('Reading…')}<//>`}</section>`;

  /** @param {SubmitEvent} event */
  const submit = async (event) => {
    event.preventDefault();
    if (isBusy) return;
    setBusy(true);
    const opened = location.hash;
    const { files, problems: fields } = await encoded(/** @type {HTMLFormElement} */ (event.currentTarget));
    const reply = fields ? { fields } : await post('review', { command, entered: values, files, confirmation });
    setBusy(false);
    if (location.hash !== opened) return;
    if (!reply.id) return setRefusal(reply);
    // The Back button then returns to the filled form.
    if (!reply.is_earlier) history.replaceState(null, '', link('forms', { do: command, again: reply.id }));
    openRequest(reply);
  };
  const { fields: problems, error, problem } = isBusy ? /** @type {Row} */ ({}) : besideField(refusal);
  const action = form.is_read ? t('Continue') : t('Review');
  return html`<section ref=${section} class="entry">
    <p class="note"><a href=${link('forms')}>${t('All forms')}</a></p>
    <h2 tabindex="-1">${form.title}</h2>
    <form onSubmit=${submit} noValidate aria-label=${form.title}>
      ${form.fields.map((/** @type {Row} */ field) => html`<${Field} key=${field.name} field=${field} value=${values[field.name] ?? ''}
        problem=${problems?.[field.name]} onEntered=${(/** @type {string} */ value) => enter(field.name, value)} onSettled=${refresh} />`)}
      ${(error || problem) && html`<div class="refusal" role="alert" tabindex="-1">
        <${Fault} fault=${error} />${problem && html`<${Result} page=${problem} />`}
      </div>`}
      ${refusal.confirmation && html`<${Field} field=${confirmationField()} value=${confirmation === refusal.confirmation ? 'on' : ''}
        onEntered=${(/** @type {string} */ value) => setConfirmation(value && refusal.confirmation)} onSettled=${refresh} />`}
      <p class="actions">
        <button class="main" aria-disabled=${isBusy}>${isBusy ? t('Checking…') : action}</button>
        ${form.template && html`<${Download} route="template" asked=${{ import: form.template }} name=${`${form.template}.xlsx`}>${t('Download a template')}<//>`}
        ${!form.is_read && html`<span class="note">${t('Nothing is sent until you confirm it on the next page.')}</span>`}
      </p>
    </form>
  </section>`;
}
