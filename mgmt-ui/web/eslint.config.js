// `npm run lint -- FILE...`: what the types alone do not find. Without files it looks at everything.
// typescript-eslint needs the compiler API of TypeScript 6, so package.json installs that version under the name
// `typescript`. The command `tsc` is TypeScript 7, from `@typescript/native`.
import js from '@eslint/js';
import { defineConfig } from 'eslint/config';
import tseslint from 'typescript-eslint';

export default defineConfig(
  { ignores: ['node_modules/', 'dist/'] },
  js.configs.recommended,
  {
    files: ['src/**/*.{ts,tsx}'],
    extends: [tseslint.configs.recommendedTypeChecked],
    languageOptions: { parserOptions: { projectService: true, tsconfigRootDir: import.meta.dirname } },
    rules: {
      'no-restricted-imports': ['error', { name: 'preact/hooks', importNames: ['useId'], message: 'Take it from ui/id.ts.' }],
    },
  },
  {
    // The compiler knows which names there are: in the sources the browser's, here those of Node.js.
    files: ['**/*.{js,mjs}'],
    rules: { 'no-undef': 'off' },
  },
);
