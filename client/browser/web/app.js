// The frame of every page: the header, the warning banners, and the page that the URL selects.
import { html, render, useEffect, useState } from './vendor/ui.js';
import settings from './settings.js';
import { Bands } from './bands.js';
import { Header, titles } from './header.js';
import { load, present, start, useLine } from './line.js';
import { useRoute } from './route.js';
import { language, t } from './words.js';

/** @import { Now } from './line.js' */

/** The start page of each role. @type {Record<string, string>} */
const START = { firm: 'account', bank: 'pledges', province: 'compliance', operator: 'cluster' };

/** @param {Now} now @param {string} named the page in the URL */
function pageOf({ pages, role }, named) {
  return [named, START[role], 'settlement'].find((page) => pages.includes(page)) ?? pages[0];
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
  const title = page ? titles()[page] : '';
  document.title = [title, t('National carbon registry')].filter(Boolean).join(' · ');
  document.body.classList.toggle('shows-prices', page === 'prices');
  return html`
    <${Header} page=${page} onChoice=${() => redraw({})} />
    <${Bands} />
    <main class=${page}>
      <h1 class="unseen">${document.title}</h1>
      ${Page && html`<${Page} key=${`${who} ${language()}`} chosen=${route.chosen} now=${now} />`}
    </main>`;
}

if (settings.isWall) {
  document.documentElement.classList.add('wall');
  document.documentElement.dataset.theme = localStorage.getItem('theme') ?? 'dark';
}
start();
render(html`<${App} />`, document.body);
