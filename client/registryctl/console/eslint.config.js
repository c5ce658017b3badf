import js from '@eslint/js';
import globals from 'globals';

export default [
  { ignores: ['web/vendor', '**/*.d.ts'] },
  js.configs.recommended,
  { files: ['web/**'], languageOptions: { globals: globals.browser } },
  // Parts of a test run in the page.
  { ignores: ['web/**'], languageOptions: { globals: { ...globals.node, ...globals.browser } } },
];
