// Reads the public URLs, and shows a response with links to its CSV and JSON files.
import { html, useEffect, useState } from '../vendor/ui.js';
import { narrow } from '../format.js';
import { Ask, Section } from '../parts.js';
import { go, link } from '../route.js';
import { t } from '../words.js';

/** @import { Asked, Row } from '../line.js' */
/** @typedef {{ view: string, asked: Asked, data?: Row, status?: number, reason?: string }} Read */

/** @param {string} view @param {string} form @param {Asked} asked */
const address = (view, form, asked) => `v1/${link(`${view}.${form}`, asked).slice(2)}`;

/** @param {string} view @param {Asked | null} asked the query, or null to skip the request @returns {Read} */
export function usePublic(view, asked) {
  const from = asked && address(view, 'json', asked);
  const [got, setGot] = useState(/** @type {Row} */ ({}));
  useEffect(() => {
    if (!from) return undefined;
    let isWanted = true;
    const read = async () => {
      const reply = await fetch(from);
      const answer = await reply.json();
      return reply.ok ? { data: answer } : { status: reply.status, reason: answer.error.reason };
    };
    read().catch(() => ({ status: 503 })).then((found) => isWanted && setGot({ from, ...found }));
    return () => void (isWanted = false);
  }, [from]);
  return { view, asked: asked ?? {}, ...(got.from === from ? got : {}) };
}

/** @param {number} status */
function why(status) {
  if (status === 404) return t('Nothing is published for this day.');
  if (status === 400) return t('Enter a date like 2026-10-14, a year like 2024, and a province code like 42.');
  return t('The data is temporarily unavailable. Reload the page in a moment.');
}

/** @param {{ title: string, read: Read, tools?: unknown, show: (data: Row) => unknown }} props */
export function Published({ title, read: { view, asked, data, status, reason }, tools, show }) {
  // Put the displayed date in the download links. Without it, they would return a newer report once the next day has
  // closed.
  const shown = view === 'report' ? { date: data?.date } : asked;
  const [flag, from] = data?.next?.split(' ') ?? [];
  /** @param {Row} of */
  const withLinks = (of) => html`${show(of)}<p class="links">
    ${flag && html`<a href=${link(view, { ...asked, [flag.slice(2)]: from })}>${t('Next page')}</a>`}
    <a href=${address(view, 'csv', shown)}>CSV</a><a href=${address(view, 'json', shown)}>JSON</a></p>`;
  const fault = status ? { message: why(status), reason } : undefined;
  return html`<${Section} name=${view} title=${title} got=${{ data, fault }} tools=${tools} show=${withLinks} />`;
}

/**
 * A form that sets one parameter and opens the first page of the results.
 * @param {{ page: string, name: string, label: string, hint?: string, chosen: Asked }} props
 */
export const Choose = ({ page, name, label, hint, chosen }) => html`<${Ask} label=${label} action=${t('Show')} hint=${hint}
  value=${chosen[name]} onTyped=${(/** @type {string} */ typed) => go(page, { ...chosen, [name]: narrow(typed) })} />`;
