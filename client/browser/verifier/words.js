// Puts sentences and facts into Chinese and English. Facts are formatted as src/output/words.rs formats them.
import { settings } from './settings.js';

/** @import { Bilingual } from './settings.js' */
/** @import { Facts } from './claim.js' */

const BEIJING_MS = 8 * 3_600_000;
const INVISIBLE = /[\p{Cc}\xad\u061c\u180e\u200b-\u200f\u2028-\u202e\u2060-\u206f\ufeff\ufff9-\ufffb\u{e0000}-\u{e007f}]/gu;
/** @type {Record<string, string | undefined>} */
const SHORT_ESCAPES = { '\t': '\\t', '\n': '\\n', '\r': '\\r' };

/**
 * Returns untrusted text with its invisible and bidirectional characters escaped, so that one name cannot pass for
 * another.
 * @param {string} text
 * @returns {Bilingual}
 */
export function plain(text) {
  const visible = text.replace(INVISIBLE, (letter) => SHORT_ESCAPES[letter] ?? `\\u{${letter.codePointAt(0)?.toString(16)}}`);
  const shown = visible.replace(/\p{White_Space}+/gu, ' ');
  return { zh: shown, en: shown };
}

/**
 * Translates a sentence. A test extracts the sentences from the sources, so each must be one literal in single quotes.
 * @param {string} text
 * @param {Record<string, string | number | Bilingual>} [values] for the names in braces
 * @returns {Bilingual}
 */
export function t(text, values = {}) {
  /** @param {string} template @param {keyof Bilingual} language */
  const fill = (template, language) => template.replace(/\{(\w+)\}/g, (_, name) => {
    const value = values[name];
    return (typeof value === 'object' ? value : plain(String(value)))[language];
  });
  return { zh: fill(settings.sentences[text] ?? text, 'zh'), en: fill(text, 'en') };
}

/** Returns the title of a fact or a list. @param {string} key @returns {Bilingual} */
export function title(key) {
  const words = key.replace(/_ms$/, '').replaceAll('_', ' ');
  const en = settings.labels[words] ?? words[0].toUpperCase() + words.slice(1);
  return { zh: settings.fields[key] ?? en, en };
}

/** Returns the name of one of the policy's groups, which is usually a city. @param {string} name */
export function groupName(name) {
  if (name === 'shanghai') return t('Shanghai');
  return name === 'wuhan' ? t('Wuhan') : plain(name);
}

/** Formats a time in Beijing time, regardless of the browser's time zone. @param {bigint} ms */
function moment(ms) {
  const [, date, clock] = /^(\d{4}-.{5})T(.{8})/.exec(new Date(Number(ms) + BEIJING_MS).toJSON() ?? '') ?? [];
  return date ? `${date} ${clock}` : String(ms);
}

/** @param {bigint} number */
const grouped = (number) => String(number).replace(/\B(?=(\d{3})+$)/g, ',');

/** @param {bigint} fen */
function yuan(fen) {
  const size = fen < 0n ? -fen : fen;
  return `${fen < 0n ? '-' : ''}${grouped(size / 100n)}.${String(size % 100n).padStart(2, '0')}`;
}

/** @param {string} key @param {bigint} number */
function formatNumber(key, number) {
  // Ids and times start at 1, so 0 means that the value is absent.
  if (number === 0n && /(_at_ms|_id|_account|_bank|activated_log_index)$/.test(key)) return '';
  if (key.endsWith('_at_ms')) return moment(number);
  if (key.endsWith('_yuan')) return yuan(number);
  return /(_tco2e|_count)$/.test(key) ? grouped(number) : String(number);
}

/** Formats the value of a fact. @param {string} key @param {Facts[string]} value @returns {Bilingual} */
export function shown(key, value) {
  if (typeof value === 'boolean') return value ? t('yes') : t('no');
  if (typeof value !== 'string') return plain(formatNumber(key, BigInt(value)));
  if (key === 'encumbrance') return settings.encumbrances[value];
  if (key === 'basis') return value === 'VERIFIED' ? t('verified figures') : t('declared, not verified');
  if (key !== 'status' && key !== 'class') return plain(value);
  const en = value.replace(/^(PLEDGE_STATUS|INSTALLATION_CLASS)_/, '');
  return { zh: settings.fields[value] ?? en, en };
}
