// The form that opens the user's key with its passphrase, and then opens the console.
import { html } from '../vendor/ui.js';
import { language, t } from '../words.js';
import { Failure, Field, call, useSubmission } from './form.js';

export function Unlock() {
  const { fault, isBusy, submit } = useSubmission(async (form) => {
    const { error } = await call('unlock', { passphrase: new FormData(form).get('passphrase'), language: language() });
    if (!error) location.reload();
    return error;
  });
  return html`<form onSubmit=${submit}>
    <${Field} name="passphrase" type="password" autocomplete="current-password" autofocus fault=${fault} label=${t('Your passphrase')}
      help=${t('If you have forgotten it, apply as a new person.')} />
    <${Failure} fault=${fault} />
    <p><button aria-disabled=${isBusy}>${t('Check and open the console')}</button></p>
  </form>`;
}
