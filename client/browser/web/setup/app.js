// The first page, on which a person applies to the registry or connects to it.
import { html, render, useEffect, useState } from '../vendor/ui.js';
import { Choices } from '../header.js';
import { t } from '../words.js';
import { Apply } from './apply.js';
import { Connect } from './connect.js';
import { call } from './form.js';
import { Unlock } from './unlock.js';

/** @param {boolean} isLocked */
const ways = (isLocked) => [
  ...(isLocked ? [['unlock', t('Enter the passphrase')]] : []),
  ['apply', t('Apply for an account or as a new person')], ['reply', t('Open the registry\'s reply')], ['files', t('Import certificate files')],
];

function App() {
  const [, redraw] = useState({});
  const [start, setStart] = useState(/** @type {import('../line.js').Row} */ ({}));
  const [chosen, setChosen] = useState('');
  useEffect(() => {
    // A link with a new access key changes only the fragment of an open page.
    const load = () => void call('setup').then(setStart);
    load();
    addEventListener('hashchange', load);
  }, []);
  /** Reads the defaults again, because an application may have been made meanwhile. @param {string} name */
  const choose = async (name) => {
    setStart(await call('setup'));
    setChosen(name);
  };
  const way = chosen || (start.is_locked && 'unlock') || (start.application ? 'reply' : 'files');
  document.title = `${t('Connect to the registry')} · ${t('National carbon registry')}`;
  return html`
    <header class="setup-header">
      <p class="name">${t('National carbon registry')}</p>
      <${Choices} onChoice=${() => redraw({})} />
    </header>
    <main class="setup">
      <section>
        <h1>${t('Connect to the registry')}</h1>
        ${start.error && html`<p class="fault" role="alert">${start.error.message}</p>`}
        ${start.contexts && html`
          <p class="ways">${ways(start.is_locked).map(([name, label]) => html`<button aria-pressed=${name === way} onClick=${() => choose(name)}>${label}</button>`)}</p>
          ${way === 'unlock' && html`<${Unlock} />`}
          ${way === 'apply' && html`<${Apply} earlier=${start.application} />`}
          ${['reply', 'files'].includes(way) && html`<${Connect} key=${way} defaults=${start} hasReply=${way === 'reply'} />`}`}
      </section>
    </main>`;
}

render(html`<${App} />`, document.body);
