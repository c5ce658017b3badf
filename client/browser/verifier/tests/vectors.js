// The test vectors that src/commands/proof/vectors_tests.rs records from `registryctl verify`.
import { readFileSync } from 'node:fs';

/** @typedef {{ title: string, facts: string[][], lists: [string, string[][][]][] }} Displayed */
/**
 * @typedef {object} Vector
 * @property {string} name
 * @property {string} policy the name of the policy under which the file is verified
 * @property {string} file in base64
 * @property {string} [cause] why the file is refused
 * @property {boolean} [expires] whether a genuine certificate is too old today under the default limit
 * @property {Displayed} [zh] what is displayed for a genuine certificate in Chinese
 * @property {Displayed} [en] what is displayed for a genuine certificate in English
 */

/**
 * `harmless_changes` lists replacements for one character of the vector "pledge", each with the positions at which the
 * certificate still verifies.
 * @type {{ policies: { name: string, text: string, sha256: string }[], harmless_changes: [string, number[]][], vectors: Vector[] }}
 */
export const recorded = JSON.parse(readFileSync(new URL('vectors.json', import.meta.url), 'utf8'));

/** Returns `yes`, or the cause for which the page refuses a vector today. @param {Vector} vector */
export const verdictOf = ({ cause, expires }) => cause ?? (expires ? 'too-old' : 'yes');

/** @template {{ name: string }} T @param {T[]} items @param {string} name */
export function named(items, name) {
  const found = items.find((item) => item.name === name);
  if (!found) throw new Error(`vectors.json has no entry named ${name}`);
  return found;
}

/** @type {Record<string, string | undefined>} */
const LABELS = JSON.parse(readFileSync(new URL('../../../registryctl/market-commands/src/proof/labels.json', import.meta.url), 'utf8'));

/** Replaces the terminal's English titles with the labels of the printed page. @param {Displayed} displayed */
export function labelled({ facts, lists, ...rest }) {
  /** @param {string} title */
  const label = (title) => LABELS[title] ?? title[0].toUpperCase() + title.slice(1);
  /** @param {string[][]} cells */
  const row = (cells) => cells.map(([title, value]) => [label(title), value]);
  return { ...rest, facts: row(facts), lists: lists.map(([name, rows]) => [label(name), rows.map(row)]) };
}
