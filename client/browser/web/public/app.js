// The frame of the public pages. Unlike the console, they read their data once and do not poll.
import { html, render, useState } from '../vendor/ui.js';
import { Choices } from '../header.js';
import { link, useRoute } from '../route.js';
import { t } from '../words.js';
import { Cancellations, Index, Reorganisations, Report, Status } from './pages.js';

/** @returns {[string, string, Function][]} */
const pages = () => [
  ['report', t('Daily report'), Report],
  ['index', t('Composite index'), Index],
  ['status', t('Surrender status'), Status],
  ['cancellations', t('Cancellations'), Cancellations],
  ['reorganisations', t('Mergers and divisions'), Reorganisations],
];

function App() {
  const route = useRoute();
  const [, redraw] = useState({});
  const [page, title, Page] = pages().find(([name]) => name === route.page) ?? pages()[0];
  document.title = `${title} · ${t('National carbon registry')}`;
  return html`
    <header>
      <p class="name">${t('National carbon registry')}</p>
      <nav>${pages().map(([name, words]) => html`
        <a href=${link(name)} aria-current=${name === page ? 'page' : undefined}>${words}</a>`)}
        <a href="v1/verifier.html" download>${t('Certificate verifier')}</a>
      </nav>
      <${Choices} onChoice=${() => redraw({})} />
    </header>
    <main class="public">
      <h1 class="unseen">${document.title}</h1>
      <${Page} chosen=${route.chosen} />
    </main>`;
}

render(html`<${App} />`, document.body);
