// Checks that each script in www/vendor is an unchanged copy from the npm package that tests/package.json pins.
// The copies let the site build without Node.js.

import { readFileSync } from "node:fs";

const COPIES = {
  "www/vendor/modern-screenshot/index.mjs": "tests/node_modules/modern-screenshot/dist/index.mjs",
  "www/vendor/modern-screenshot/LICENSE": "tests/node_modules/modern-screenshot/LICENSE",
};

for (const [copy, source] of Object.entries(COPIES)) {
  if (readFileSync(copy).equals(readFileSync(source))) continue;
  console.error(`${copy} differs from its package: cp ${source} ${copy}`);
  process.exitCode = 1;
}
