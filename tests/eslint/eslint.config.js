import js from '@eslint/js';
import globals from 'globals';

// The scripts share these through window.
const shared = ['announce', 'isBehindDialog', 'isShown', 'isTooLargeToSend', 'isTyping', 'topDialog', 'usableControlsIn'];

export default [
  js.configs.recommended,
  {
    languageOptions: {
      sourceType: 'script',
      globals: { ...globals.browser, Blazor: 'readonly', ...Object.fromEntries(shared.map(name => [name, 'readonly'])) },
    },
  },
  { files: ['**/time.js', '**/url-field.js'], languageOptions: { sourceType: 'module' } },
  // This script has its own constant named "open".
  { files: ['**/link.js'], rules: { 'no-redeclare': ['error', { builtinGlobals: false }] } },
];
