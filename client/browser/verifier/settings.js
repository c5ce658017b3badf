// The data that src/commands/proof/verifier_page.rs writes into the page.

/** @typedef {{ zh: string, en: string }} Bilingual */
/**
 * @typedef {object} Settings
 * @property {string} policy the only source of keys
 * @property {Record<string, { title: Bilingual, limits: Bilingual[] }>} wordings the texts of each kind of certificate
 * @property {Record<string, string | undefined>} sentences the Chinese of the page's own sentences
 * @property {Record<string, string | undefined>} fields the Chinese names of fields and states
 * @property {Record<string, string | undefined>} labels the English labels that replace the terminal's titles
 * @property {Record<string, Bilingual>} encumbrances the descriptions of a search report's quantities
 * @property {string} licences
 */

/** @type {Settings} */
export const settings = JSON.parse(document.getElementById('settings')?.textContent ?? '');
