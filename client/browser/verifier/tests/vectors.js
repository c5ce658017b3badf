// The test vectors that src/commands/proof/vectors_tests.rs records from `registryctl verify`.
import { readFileSync } from 'node:fs';

/**
 * @typedef {object} Vector
 * @property {string} name
 * @property {string} policy the name of the policy under which the file is verified
 * @property {string} file in base64
 * @property {string} [cause] why the file is refused
 * @property {{ title: string }} [zh] what is displayed for a genuine certificate in Chinese
 * @property {{ title: string }} [en] what is displayed for a genuine certificate in English
 */

/**
 * `harmless_changes` lists replacements for one character of the vector "pledge", each with the positions at which the
 * certificate still verifies.
 * @type {{ policies: { name: string, text: string, sha256: string }[], harmless_changes: [string, number[]][], vectors: Vector[] }}
 */
export const recorded = JSON.parse(readFileSync(new URL('vectors.json', import.meta.url), 'utf8'));

/** @template {{ name: string }} T @param {T[]} items @param {string} name */
export function named(items, name) {
  const found = items.find((item) => item.name === name);
  if (!found) throw new Error(`vectors.json has no entry named ${name}`);
  return found;
}
