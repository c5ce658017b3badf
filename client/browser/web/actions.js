// Calls to the routes of the forms, and the buttons with which other pages lead to a form.
import { html, useEffect, useState } from './vendor/ui.js';
import { ask, present } from './line.js';
import { Command, Fault, hasForms, saveAs } from './parts.js';
import { go } from './route.js';
import { language, t } from './words.js';

/** @import { Asked, Row } from './line.js' */
/**
 * @typedef {object} Action
 * @property {string} command
 * @property {Record<string, string>} values
 * @property {string} [rest] further flags that the command line needs, which a form fills in itself
 */

/**
 * Sends a POST request. A failed connection gives an error with `is_lost` set.
 * @param {string} route
 * @param {object} body
 * @returns {Promise<Row>}
 */
export const post = (route, body) => ask(route, {}, undefined, body).then((reply) => reply.json())
  .catch(() => ({ error: { message: t('The console is not responding.'), is_lost: true } }));

/** The forms of each role and language, which all buttons of a page share. @type {Map<string, Promise<Row[]>>} */
const catalogues = new Map();

/** Returns the command and title of each form that the user has. */
function useForms() {
  const [forms, setForms] = useState(/** @type {Row[]} */ ([]));
  const key = hasForms() && present().state === 'heard' ? `${present().now?.role} ${language()}` : '';
  useEffect(() => {
    if (!key) return;
    const read = catalogues.get(key) ?? ask('operations', {}).then((reply) => reply.json())
      .then(({ groups }) => groups.flatMap((/** @type {Row} */ group) => group.operations));
    catalogues.set(key, read);
    read.then(setForms, () => catalogues.delete(key));
  }, [key]);
  return forms;
}

/** Opens the request that a review or a confirmation led to. @param {Row} reply */
export const openRequest = ({ id, is_earlier: isEarlier }) => go('requests', { id, earlier: isEarlier ? 1 : undefined });

/** Goes directly to the review if the action's form has nothing left to fill in. @param {Action} action */
async function begin({ command, values }) {
  const { fields } = await post('form', { command, entered: values });
  const isComplete = fields?.every((/** @type {Row} */ field) => field.known !== null || field.name in values);
  const reply = isComplete ? await post('review', { command, entered: values }) : {};
  if (reply.id) openRequest(reply);
  else go('forms', { ...values, do: command });
}

/**
 * Shows a button for each action that has a form. Nothing is sent before the person confirms the review.
 * @param {{ actions: Action[] }} props
 */
export function Buttons({ actions }) {
  const forms = useForms();
  const buttons = actions.flatMap((action) => forms.filter(({ command }) => command === action.command)
    .map(({ title }) => html`<button onClick=${() => begin(action)}>${title}</button>`));
  return buttons.length > 0 && html`<p class="actions">${buttons}</p>`;
}

/** Shows buttons, or the commands to copy if the console is read-only. @param {{ actions: Action[] }} props */
export function Actions({ actions }) {
  if (hasForms()) return html`<${Buttons} actions=${actions} />`;
  return actions.map(({ command, values, rest }) => {
    const flags = Object.entries(values).map(([flag, value]) => `--${flag} ${value}`);
    return html`<${Command} line=${['registryctl', command, ...flags, rest].filter(Boolean).join(' ')} />`;
  });
}

/** A button that saves a file from the console. @param {{ route: string, asked: Asked, name: string, children: unknown }} props */
export function Download({ route, asked, name, children }) {
  const [fault, setFault] = useState(/** @type {Row | undefined} */ (undefined));
  const save = async () => {
    const reply = await ask(route, asked).catch(() => undefined);
    const isFile = reply?.headers.get('content-type') === 'application/octet-stream';
    if (isFile) saveAs(await reply.blob(), name);
    setFault(isFile ? undefined : ((await reply?.json())?.error ?? { message: t('The console is not responding.') }));
  };
  return html`<button type="button" onClick=${save}>${children}</button><${Fault} fault=${fault} />`;
}
