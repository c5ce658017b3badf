// Builds the page's elements. Strings always become text nodes, so no text is ever parsed as markup.

/** @import { Bilingual } from './settings.js' */
/** @typedef {Node | string | Bilingual} Content */

/** @param {Content} content @returns {(Node | string)[]} */
function nodes(content) {
  if (typeof content === 'string' || content instanceof Node) return [content];
  if (content.zh === content.en) return [element('bdi', {}, content.en)];
  return [element('span', { lang: 'zh-CN' }, content.zh), ' ', element('small', { lang: 'en' }, content.en)];
}

/**
 * @template {keyof HTMLElementTagNameMap} Name
 * @param {Name} name
 * @param {Record<string, string>} attributes
 * @param {Content[]} contents
 */
export function element(name, attributes, ...contents) {
  const made = document.createElement(name);
  for (const [attribute, value] of Object.entries(attributes)) made.setAttribute(attribute, value);
  made.append(...contents.flatMap(nodes));
  return made;
}

/** Returns a table with a title and a value in each row. @param {string} kind its class @param {Content[][]} rows */
export const factTable = (kind, rows) => element('table', { class: `pairs ${kind}` },
  ...rows.map(([title, value]) => element('tr', {}, element('th', { scope: 'row' }, title), element('td', {}, value))));

/** Returns a table with titled columns. @param {string} kind its class @param {Content[]} titles @param {Content[][]} rows */
export const listTable = (kind, titles, rows) => element('table', { class: kind },
  element('tr', {}, ...titles.map((title) => element('th', { scope: 'col' }, title))),
  ...rows.map((row) => element('tr', {}, ...row.map((value) => element('td', {}, value)))));
