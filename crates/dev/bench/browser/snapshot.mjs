// node crates/dev/bench/browser/snapshot.mjs DIST_DIR FILE: opens a Kubernetes snapshot in a release build of the web app, and prints
// the seconds until each change of the progress bar, and until the overview.

import { closeBrowser, inWindow, moment, serve } from "../../../../tests/e2e/harness.mjs";

const WAIT_MAX_S = 300;

const [directory, file] = process.argv.slice(2);
if (!file) {
  console.error("usage: node crates/dev/bench/browser/snapshot.mjs DIST_DIR FILE");
  process.exit(2);
}
const site = await serve(directory);
await inWindow(async (context) => {
  const page = await context.newPage();
  await page.goto(`${site.address}#directory`);
  await page.locator(".reading [type=file]").first().setInputFiles(file);
  const started = performance.now();
  const seconds = () => (performance.now() - started) / 1_000;
  let shown;
  while (shown !== "overview" && seconds() < WAIT_MAX_S) {
    await moment(500);
    const now = await page.evaluate(() =>
      document.querySelector(".treemap") ? "overview" : `${document.querySelector(".decoding progress")?.value ?? 0}%`,
    );
    if (now !== shown) console.log(`${seconds().toFixed(1)} s: ${now}`);
    shown = now;
  }
});
await closeBrowser();
site.close();
