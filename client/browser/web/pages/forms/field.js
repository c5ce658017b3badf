// One field of a form: its label, its control, its help and its problem.
import { html, useState } from '../../vendor/ui.js';
import { useView } from '../../read.js';
import { t } from '../../words.js';

/** @import { Row } from '../../line.js' */
/**
 * @typedef {object} Props
 * @property {Row} field
 * @property {string} value
 * @property {string} [problem]
 * @property {(value: string) => void} onEntered
 * @property {() => void} onSettled called when a value on which other fields may depend is complete
 */
/** @typedef {Props & { shared: Row }} ControlProps `shared` has the attributes that connect a control to its texts */
/** @typedef {{ currentTarget: HTMLInputElement }} Changed */

/** With more choices than this, the person types a value and gets suggestions. */
const MOST_OPTIONS = 200;
/** @type {Record<string, string>} */
const KEYBOARDS = { whole: 'numeric', decimal: 'decimal' };

/** @param {ControlProps} props */
function Select({ field, value, shared, onEntered, onSettled }) {
  /** @type {Row[]} */
  const choices = field.choices;
  const chosen = choices.find((choice) => choice.value === value);
  /** @param {Changed} event */
  const choose = ({ currentTarget }) => {
    onEntered(currentTarget.value);
    onSettled();
  };
  return html`<select ...${shared} value=${value} onChange=${choose}>
      <option value="">${choices.length > 0 ? t('Choose…') : t('Nothing to choose from')}</option>
      ${value && !chosen && html`<option value=${value}>${value}</option>`}
      ${choices.map((choice) => html`<option value=${choice.value}>${choice.label}</option>`)}
    </select>
    ${chosen && chosen.label.length > 60 && html`<small>${chosen.label}</small>`}`;
}

/** @param {ControlProps & { suggestions?: Row[] }} props */
function Text({ field, value, shared, suggestions = field.choices, onEntered, onSettled }) {
  const list = suggestions ? `${shared.id}-list` : undefined;
  return html`<input ...${shared} class=${field.kind} type=${field.kind === 'date' ? 'date' : 'text'} inputmode=${KEYBOARDS[field.kind]}
      autocomplete="off" list=${list} value=${value} onInput=${(/** @type {Changed} */ event) => onEntered(event.currentTarget.value)}
      onChange=${suggestions && onSettled} />
    ${field.unit && html`<span aria-hidden="true">${field.unit}</span>`}
    ${suggestions && html`<datalist id=${list}>${suggestions.map((of) => html`<option value=${of.value}>${of.label}</option>`)}</datalist>`}`;
}

/** An account's number, credit code or name. Typing part of a name suggests accounts. @param {ControlProps} props */
function Account(props) {
  const text = props.value.trim();
  const { data } = useView('accounts', /\D/.test(text) && text.length > 1 ? { text } : null, { version: 0, everyMs: 600_000 });
  const suggestions = data?.accounts.map((/** @type {Row} */ of) => ({ value: of.uscc, label: of.name })) ?? [];
  const shared = { ...props.shared, placeholder: t('Number, name or credit code') };
  return html`<${Text} ...${props} shared=${shared} suggestions=${suggestions} />
    <small class="holder" aria-live="polite">${props.field.holder}</small>`;
}

/** A number with a unit of time. Its value is a text such as `3d`. @param {ControlProps} props */
function Duration({ field, value, shared, onEntered }) {
  const [, number, typedUnit] = /^(.*?)(d|h|min)?$/s.exec(value) ?? [];
  const [unit, setUnit] = useState(typedUnit ?? 'd');
  /** @type {(count: string, of: string) => void} */
  const enter = (count, of) => {
    setUnit(of);
    onEntered(count.trim() && count + of);
  };
  return html`<input ...${shared} class="whole" inputmode="numeric" autocomplete="off" value=${number}
      onInput=${(/** @type {Changed} */ event) => enter(event.currentTarget.value, unit)} />
    <select class="unit" aria-label=${t('Unit of {field}', { field: field.label })} value=${unit}
      onChange=${(/** @type {Changed} */ event) => enter(number, event.currentTarget.value)}>
      <option value="d">${t('days')}</option><option value="h">${t('hours')}</option><option value="min">${t('minutes')}</option>
    </select>`;
}

/** @param {ControlProps} props */
function Control(props) {
  const { field, value, shared, onEntered } = props;
  if (field.known !== null) return html`<output ...${shared} aria-required=${undefined} tabindex="-1">${field.known || '–'}</output>`;
  if (field.has_all_choices && field.choices.length <= MOST_OPTIONS) return html`<${Select} ...${props} />`;
  switch (field.kind) {
    case 'switch':
      return html`<input ...${shared} type="checkbox" checked=${value === 'on'}
        onChange=${(/** @type {Changed} */ event) => onEntered(event.currentTarget.checked ? 'on' : '')} />`;
    case 'file':
    case 'files':
      return html`<input ...${shared} type="file" multiple=${field.kind === 'files'} />`;
    case 'duration':
      return html`<${Duration} ...${props} />`;
    case 'account':
      return html`<${Account} ...${props} />`;
    default:
      return html`<${Text} ...${props} />`;
  }
}

/** @param {Props} props */
export function Field(props) {
  const { field, problem } = props;
  const id = `field-${field.name}`;
  const isTyped = field.known === null;
  const shared = { id, name: field.name, 'aria-required': field.is_required, 'aria-invalid': !!problem, 'aria-describedby': `${id}-about` };
  return html`<div class="field">
    <label for=${id}>${field.label}${isTyped && field.unit && html`<span class="unseen"> (${field.unit})</span>`}
      ${isTyped && !field.is_required && field.kind !== 'switch' && html` <small>${t('(optional)')}</small>`}</label>
    <div class="control"><${Control} ...${props} shared=${shared} /></div>
    <p id=${`${id}-about`}>${problem && html`<strong class="attention">${problem} </strong>`}${isTyped && html`<small>${field.help}</small>`}</p>
  </div>`;
}
