// ESLint rules that forbid the web APIs that are newer than the oldest supported browsers, according to MDN's data.
// `tsc` forbids newer features of JavaScript itself, because tsconfig.json names the library of ES2022.
import { createRequire } from 'node:module';

/** @import { CompatData, Identifier } from '@mdn/browser-compat-data' */

/** Chromium 102 is the core of a common domestic browser. */
const OLDEST = /** @type {const} */ ([['chrome', 102], ['firefox', 115]]);
const message = 'Chromium 102 or Firefox 115 does not have it.';

/** @type {CompatData} */
const { api, javascript } = createRequire(import.meta.url)('@mdn/browser-compat-data');

/** @param {Identifier} feature */
const isSupported = (feature) => OLDEST.every(([browser, oldest]) => [feature.__compat?.support[browser] ?? []].flat()
  .some((it) => !it.flags && !it.prefix && !it.alternative_name && parseFloat(String(it.version_added).replace('≤', '')) <= oldest));

const members = [...Object.entries(api), ...Object.entries(javascript.builtins)].flatMap(([owner, features]) => Object.entries(features)
  .filter(([name]) => name !== '__compat')
  .map(([name, feature]) => ({ owner, name, isNew: !isSupported(/** @type {Identifier} */ (feature)) })));
const oldNames = new Set(members.filter(({ isNew }) => !isNew).map(({ name }) => name.replace('_static', '')));
const newMembers = members.filter(({ owner, isNew }) => isNew && owner in api);

const statics = newMembers.filter(({ name }) => name.endsWith('_static'))
  .map(({ owner, name }) => ({ object: owner, property: name.replace('_static', ''), message }));
// ESLint does not know an object's type. So forbid only members of the common interfaces, and only if their names have
// several words and no older interface uses them.
const COMMON = /^(HTML\w*Element|Element|Node|Document|Window|Navigator|Blob|File|Request|Response|Headers|URL\w*|FormData)$/;
const distinctive = new Set(newMembers.filter(({ owner }) => COMMON.test(owner)).map(({ name }) => name)
  .filter((name) => /^[a-z]+[A-Z][^_]*$/.test(name) && !oldNames.has(name)));
const newGlobals = Object.keys(api).filter((name) => !isSupported(api[name]));

export const compatRules = {
  'no-restricted-properties': ['error', ...statics, ...[...distinctive].map((property) => ({ property, message }))],
  'no-restricted-globals': ['error', ...newGlobals.map((name) => ({ name, message }))],
};
