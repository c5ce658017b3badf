// The frame of every page: the header, the warning banners, and the page that the URL selects.
import { html, render, useEffect, useState } from './vendor/ui.js';
import settings from './settings.js';
import { Bands } from './bands.js';
import { Header, titles } from './header.js';
import { ask, load, present, start, useLine } from './line.js';
import { useRead } from './read.js';
import { useRoute } from './route.js';
import { language, t } from './words.js';

/** @import { Now } from './line.js' */

/** The inbox is read at least this often, for the count in the menu. */
const INBOX_INTERVAL_MS = 30_000;

/** @param {Now} now @param {string} named the page in the URL */
function pageOf({ pages, role }, named) {
  return [named, role === 'operator' ? 'cluster' : 'inbox'].find((page) => pages.includes(page)) ?? pages[0];
}

/** Loads a page's module when the page is first opened. @param {string | undefined} page */
function usePage(page) {
  const [loaded, setLoaded] = useState(/** @type {{ page?: string, Page?: Function }} */ ({}));
  useEffect(() => {
    if (!page) return undefined;
    let isWanted = true;
    load(`./pages/${page}.js`).then(({ Page }) => isWanted && setLoaded({ page, Page }));
    return () => void (isWanted = false);
  }, [page]);
  return loaded.page === page ? loaded.Page : undefined;
}

function App() {
  const route = useRoute();
  const [, redraw] = useState({});
  // Track the identity, because a console that restarts on the same port may use a different role or name. A change
  // reloads the page's data.
  const who = useLine(({ now }) => now && `${now.role}/${now.name}`);
  const { now } = present();
  const page = now ? pageOf(now, route.page) : undefined;
  const Page = usePage(page);
  const key = `${who} ${language()}`;
  // Only the inbox's own page reads it after every change of the ledger, because one reading makes many calls.
  const when = { version: page === 'inbox' ? undefined : page, everyMs: INBOX_INTERVAL_MS, isLong: true };
  const inbox = useRead(now?.pages.includes('inbox') ? key : null, async (signal) => (await ask('inbox', {}, signal)).json(), when);
  const title = page ? titles()[page] : '';
  document.title = [title, t('National carbon registry')].filter(Boolean).join(' · ');
  document.body.classList.toggle('shows-prices', page === 'prices');
  return html`
    <${Header} page=${page} inbox=${inbox.data} onChoice=${() => redraw({})} />
    <${Bands} />
    <main class=${page}>
      <h1 class="unseen">${document.title}</h1>
      ${Page && html`<${Page} key=${key} chosen=${route.chosen} now=${now} inbox=${inbox} />`}
    </main>`;
}

if (settings.isWall) {
  document.documentElement.classList.add('wall');
  document.documentElement.dataset.theme = localStorage.getItem('theme') ?? 'dark';
}
start();
render(html`<${App} />`, document.body);
