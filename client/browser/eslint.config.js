import css from '@eslint/css';
import js from '@eslint/js';
import globals from 'globals';
import { compatRules } from './eslint.compat.js';

const PAGES = ['web/**/*.js', 'verifier/*.js'];

export default [
  { ignores: ['web/vendor', 'verifier/vendor', '**/*.d.ts'] },
  { ...js.configs.recommended, files: ['**/*.js'] },
  // The pages must work in Chromium 102, the core of a common domestic browser, and in Firefox.
  { files: PAGES, languageOptions: { ecmaVersion: 2022, globals: globals.browser }, rules: compatRules },
  {
    files: ['**/*.css'],
    language: 'css/css',
    plugins: { css },
    // Chromium 102 has every feature that all browsers had by the end of 2021. The exceptions reached only other
    // browsers later.
    rules: {
      'css/use-baseline': ['error', {
        available: 2021,
        allowProperties: ['color-scheme', 'outline', 'overflow-anchor', 'zoom'],
        allowPropertyValues: { 'overflow-wrap': ['anywhere'], 'align-content': ['start'] },
        allowSelectors: ['focus-visible'],
      }],
    },
  },
  // Parts of a test run in the page.
  { files: ['**/*.js'], ignores: PAGES, languageOptions: { globals: { ...globals.node, ...globals.browser } } },
];
