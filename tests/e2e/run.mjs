// node tests/e2e/run.mjs DIST_DIR [--long] [WORD…]: tests the built site end to end in a headless browser.
//
// By default it runs the short tier: the cases marked `journey`, the main user journeys. `--long` runs every case.
// With words it runs the cases of either tier whose claim contains one of them. JOBS cases run at a time, each with its
// own storage. The output has the form that `xtask/src/tally.rs` counts.

import { resolve } from "node:path";
import { closeBrowser, serve } from "./harness.mjs";
import { Skipped } from "./reference.mjs";
import { session } from "./session.mjs";
import { survival } from "./survival.mjs";
import { course } from "./course.mjs";
import { tryIt } from "./try-it.mjs";
import { tutorial } from "./tutorial.mjs";
import { crashTest } from "./crash-test.mjs";
import { exercises } from "./exercises.mjs";
import { damage } from "./damage.mjs";
import { disk } from "./disk.mjs";
import { editor } from "./editor.mjs";
import { ensemble } from "./ensemble.mjs";
import { kubernetes } from "./kubernetes.mjs";
import { languages } from "./languages.mjs";
import { layouts } from "./layouts.mjs";
import { live } from "./live.mjs";
import { links } from "./links.mjs";
import { tabs } from "./tabs.mjs";
import { reading } from "./reading.mjs";
import { releases } from "./releases.mjs";
import { requests } from "./requests.mjs";
import { keeping } from "./keeping.mjs";
import { looks } from "./looks.mjs";
import { manual } from "./manual.mjs";
import { messages } from "./messages.mjs";
import { moments } from "./moments.mjs";
import { sharing } from "./sharing.mjs";
import { panels } from "./panels.mjs";
import { pictures } from "./pictures.mjs";
import { play } from "./play.mjs";
import { sources } from "./sources.mjs";
import { storage } from "./storage.mjs";
import { stories } from "./stories.mjs";
import { usersWork } from "./users-work.mjs";
import { workbench } from "./workbench.mjs";
import { zookeeper } from "./zookeeper.mjs";
import { arrival } from "./arrival.mjs";
import { browsers, inOtherBrowsers } from "./browsers.mjs";
import { randomUsers } from "./random-user.mjs";

const JOBS = Number(process.env.JOBS ?? 3);
const isLong = process.argv.includes("--long");
const [directory, ...words] = process.argv.slice(2).filter((word) => word !== "--long");
if (!directory) {
  console.error("usage: node tests/e2e/run.mjs DIST_DIR [--long] [WORD…]");
  process.exit(2);
}

// The longest come first, so that no job is idle at the end.
const all = [browsers, tutorial, stories, randomUsers, arrival, usersWork, editor, course, tryIt, exercises, play, disk, crashTest, looks, languages, layouts, manual, sources, live, requests, moments, pictures, panels, storage, workbench, sharing, messages, ensemble, zookeeper, survival, reading, kubernetes, damage, links, releases, keeping, tabs, session].flat();
const isWanted = ({ claim, journey }) =>
  words.length === 0 ? isLong || journey : words.some((word) => claim.includes(word));
const chosen = all.filter(isWanted);
if (chosen.length === 0) {
  console.error(`no claim contains ${words.map((word) => JSON.stringify(word)).join(" or ")}`);
  process.exit(2);
}

const seed = Number(process.env.SEED ?? Date.now() % 1_000_000_007);
console.log(`end to end, seed ${seed} (SEED=${seed} repeats it)`);

const server = await serve(resolve(directory));
let [passed, failed, skipped] = [0, 0, 0];

async function attempt({ claim, test }) {
  const began = Date.now();
  try {
    await test({ address: server.address, seed, directory, isLong });
    passed += 1;
    console.log(`ok      ${claim} (${((Date.now() - began) / 1000).toFixed(1)} s)`);
  } catch (error) {
    if (error instanceof Skipped) {
      skipped += 1;
      console.log(`SKIPPED: ${claim} needs ${error.message}`);
    } else {
      failed += 1;
      console.log(`FAILED  ${claim}\n${String(error.stack ?? error).replaceAll(/^/gm, "        ")}`);
    }
  }
}

/** Runs cases until none is left. */
async function work(cases) {
  for (let next = cases.shift(); next; next = cases.shift()) await attempt(next);
}

const together = chosen.filter((one) => !one.alone && !browsers.includes(one));
const first = inOtherBrowsers(browsers.filter(isWanted), work).then(() => work(together));
await Promise.all([first, ...Array.from({ length: JOBS - 1 }, () => work(together))]);
// Cases that depend on timing have the machine to themselves.
await work(chosen.filter(({ alone }) => alone));
await closeBrowser();
server.close();
const ignored = words.length === 0 ? all.length - chosen.length : 0;
console.log(`result: ${passed} passed; ${failed} failed; ${skipped} skipped; ${ignored} ignored`);
process.exit(failed === 0 ? 0 : 1);
