// Routing. The page and its selections are in the URL fragment, so bookmarks and the Back button work.
import { useEffect, useState } from './vendor/ui.js';

/** @typedef {{ page: string, chosen: Record<string, string | undefined> }} Route */
/** @typedef {{ chosen: Route['chosen'], now: import('./line.js').Now, inbox: import('./read.js').Got }} PageProps */

/** @returns {Route} */
function here() {
  const [page, query] = location.hash.slice(2).split('?');
  return { page, chosen: Object.fromEntries(new URLSearchParams(query)) };
}

/** @param {string} page @param {import('./line.js').Asked} [chosen] */
export function link(page, chosen = {}) {
  const given = Object.entries(chosen).filter(([, value]) => value !== undefined && value !== '');
  const query = String(new URLSearchParams(given.map(([name, value]) => [name, String(value)])));
  return `#/${page}${query && `?${query}`}`;
}

/** @param {string} page @param {import('./line.js').Asked} chosen */
export function go(page, chosen) {
  location.hash = link(page, chosen);
}

export function useRoute() {
  const [route, setRoute] = useState(here);
  useEffect(() => {
    const turned = () => setRoute(here());
    addEventListener('hashchange', turned);
    turned();
    return () => removeEventListener('hashchange', turned);
  }, []);
  return route;
}
