// Translation. Texts are English in the code, and the Chinese comes from the command line's catalogue (zh/*.po).
import settings from './settings.js';

const root = document.documentElement;

/** @param {string} language `zh`, or anything else for English */
const read = (language) => {
  root.lang = language.startsWith('zh') ? 'zh-CN' : 'en';
};
read(localStorage.getItem('language') ?? settings.language ?? navigator.language);

export const isChinese = () => root.lang === 'zh-CN';
export const language = () => (isChinese() ? 'zh' : 'en');

export function otherLanguage() {
  read(isChinese() ? 'en' : 'zh');
  localStorage.setItem('language', language());
}

/**
 * Translates a sentence into the user's language. A test extracts the sentences from the sources, so
 * each must be one literal in single quotes.
 * @param {string} text
 * @param {Record<string, string | number>} [values] for the names in braces
 */
export function t(text, values = {}) {
  const told = (isChinese() && settings.sentences[text]) || text;
  return told.replace(/\{(\w+)\}/g, (_, name) => String(values[name]));
}

/**
 * Returns the title of a field or the name of an enum value, in the user's language.
 * @param {string} word the key or value in JSON
 * @param {string} [prefix] the enum's prefix in the proto
 */
export function named(word, prefix = '') {
  return (isChinese() && settings.fields[prefix + word]) || word.toLowerCase().replaceAll('_', ' ');
}

/** @param {string | null} name the city's name in the node configuration */
export function city(name) {
  if (name === 'shanghai') return t('Shanghai');
  if (name === 'wuhan') return t('Wuhan');
  return name || t('unknown site');
}

/** @param {string} code why a trade was not delivered */
export function heldFor(code) {
  if (code === 'GOODS_SHORT') return t('insufficient allowances');
  if (code === 'CASH_SHORT') return t('insufficient cash');
  if (code === 'PLEDGED') return t('allowances are pledged');
  if (code === 'ACCOUNT_FROZEN') return t('account is frozen');
  if (code === 'UNDISCLOSED') return t('not disclosed');
  return code;
}

/**
 * Says where the allowances or offsets of a surrender come from, or returns '' for the firm's own holdings.
 * @param {import('./line.js').Row} surrender
 */
export function giver({ helper_account_id: account, entrusted, offset_id: offset }) {
  if (offset) return t('CCER registry: offset {offset}', { offset });
  if (entrusted) return t('by the province, for the firm');
  return account ? t('provided by account {account}', { account }) : '';
}

/** @param {import('./line.js').Row} obligation */
export function deadline({ deadline_date: date, deadline_passed: isPassed, shortfall_tco2e: shortfall }) {
  return isPassed && shortfall !== '0' ? t('{date}, in arrears', { date }) : date;
}

/** @param {string} state a node's state, from the cluster status or a drill report */
export function nodeState(state) {
  if (state === 'unreachable' || state === 'down') return t('no response');
  if (state === 'superseded') return t('superseded');
  if (state === 'waiting') return t('waiting');
  return named(state);
}
