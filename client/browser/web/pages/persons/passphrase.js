// The form that sets, changes or removes the passphrase of the person's own keys.
import { html, useState } from '../../vendor/ui.js';
import { post } from '../../actions.js';
import { Fault } from '../../parts.js';
import { useView } from '../../read.js';
import { t } from '../../words.js';

/** @import { Row } from '../../line.js' */

/** @param {string} name @param {string} label @param {string} autocomplete */
const field = (name, label, autocomplete) => html`<label key=${name}>${label} <input type="password" name=${name} autocomplete=${autocomplete} /></label>`;

export function Passphrase() {
  const [result, setResult] = useState(/** @type {Row} */ ({}));
  const { data } = useView('key', {}, { version: 0, everyMs: 60_000 });
  const isSet = result.has_passphrase ?? data?.has_passphrase;
  /** @param {SubmitEvent & { currentTarget: HTMLFormElement }} event */
  const submit = async (event) => {
    event.preventDefault();
    const form = event.currentTarget;
    const { present = '', first, second } = Object.fromEntries(new FormData(form));
    const mistake = first === second ? !isSet && !first && t('Enter a new passphrase.') : t('The two passphrases differ, so nothing was changed.');
    const reply = mistake ? { error: { message: mistake } } : await post('passphrase', { present, new: first });
    setResult({ has_passphrase: isSet, ...reply, isSaved: !reply.error });
    if (!reply.error) form.reset();
  };
  return data && html`<section class="passphrase">
    <h2>${t('Your passphrase')}</h2>
    <p role="status">${result.isSaved && `${t('Saved.')} `}${isSet
      ? t('The console asks for your passphrase when it starts. To remove the passphrase, leave the new one empty.')
      : t('Your keys have no passphrase. With one, a thief cannot use them. If you forget it, you must apply again.')}</p>
    <form onSubmit=${submit}>
      ${isSet && field('present', t('Present passphrase'), 'current-password')}
      ${field('first', t('New passphrase, at least 8 characters'), 'new-password')}
      ${field('second', t('New passphrase again'), 'new-password')}
      <button>${t('Save the passphrase')}</button>
    </form>
    <div aria-live="polite"><${Fault} fault=${result.error && { message: result.error.message }} /></div>
  </section>`;
}
