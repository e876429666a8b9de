// What `npm run lint` expects of the scripts: ESLint's recommended rules. Paths are relative to the repository.

import js from "@eslint/js";
import globals from "globals";

export default [
  // Build output, and copies of npm packages.
  { ignores: ["dist/", "**/target/", "www/vendor/"] },
  js.configs.recommended,
  { files: ["www/**", "examples/browser/**"], languageOptions: { globals: globals.browser } },
  { files: ["www/service-worker.js"], languageOptions: { sourceType: "script", globals: globals.serviceworker } },
  // index.html loads it as a classic script.
  { files: ["www/theme.js"], languageOptions: { sourceType: "script" } },
  { files: ["crates/**"], languageOptions: { globals: globals.node } },
  // Node.js runs the tests, and the page runs the functions that they pass to `evaluate`.
  { files: ["tests/**", "crates/dev/bench/browser/**"], languageOptions: { globals: { ...globals.node, ...globals.browser } } },
  // Playwright Test reads a fixture's dependencies from its first parameter, which is `{}` if it has none.
  { files: ["tests/e2e/**"], rules: { "no-empty-pattern": ["error", { allowObjectPatternsAsParameters: true }] } },
];
