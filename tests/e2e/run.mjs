// node tests/e2e/run.mjs DIST_DIR [WORD…]: the built page in a headless Chromium, end to end. With
// words, only the claims that contain one of them, also those that otherwise wait for a request. The last line
// is `N passed, N failed`.
//
// Claims are tried side by side, each with storage of its own. JOBS says how many at a time.

import { resolve } from "node:path";
import { closeBrowser, serve } from "./harness.mjs";
import { session } from "./session.mjs";
import { survival } from "./survival.mjs";
import { damage } from "./damage.mjs";
import { ensemble } from "./ensemble.mjs";
import { languages } from "./languages.mjs";
import { live } from "./live.mjs";
import { links } from "./links.mjs";
import { tabs } from "./tabs.mjs";
import { reading } from "./reading.mjs";
import { releases } from "./releases.mjs";
import { keeping } from "./keeping.mjs";
import { looks } from "./looks.mjs";
import { messages } from "./messages.mjs";
import { moments } from "./moments.mjs";
import { sharing } from "./sharing.mjs";
import { panels } from "./panels.mjs";
import { pictures } from "./pictures.mjs";
import { sources } from "./sources.mjs";
import { zookeeper } from "./zookeeper.mjs";
import { firefox, inFirefox } from "./firefox.mjs";

const JOBS = Number(process.env.JOBS ?? 3);
const [directory, ...words] = process.argv.slice(2);
if (!directory) {
  console.error("usage: node tests/e2e/run.mjs DIST_DIR [WORD…]");
  process.exit(2);
}

const seed = Number(process.env.SEED ?? Date.now() % 1_000_000_007);
console.log(`end to end, seed ${seed} (SEED=${seed} repeats it)`);

const server = await serve(resolve(directory));
let [passed, failed] = [0, 0];

async function attempt({ claim, test }) {
  const began = Date.now();
  try {
    await test({ address: server.address, seed, directory });
    passed += 1;
    console.log(`ok      ${claim} (${((Date.now() - began) / 1000).toFixed(1)} s)`);
  } catch (error) {
    failed += 1;
    console.log(`FAILED  ${claim}\n${String(error.stack ?? error).replaceAll(/^/gm, "        ")}`);
  }
}

/** Tries claims until none is left. */
async function work(claims) {
  for (let next = claims.shift(); next; next = claims.shift()) await attempt(next);
}

const isWanted = ({ claim, onRequest }) =>
  words.length === 0 ? !onRequest : words.some((word) => claim.includes(word));

// The longest first, so that none of them is left over at the end.
const chosen = [looks, languages, sources, live, moments, pictures, panels, sharing, messages, ensemble, zookeeper, survival, reading, damage, links, releases, keeping, tabs, session].flat().filter(isWanted);
const together = chosen.filter(({ alone }) => !alone);
const first = inFirefox(firefox.filter(isWanted), work).then(() => work(together));
await Promise.all([first, ...Array.from({ length: JOBS - 1 }, () => work(together))]);
// What measures time has the machine to itself.
await work(chosen.filter(({ alone }) => alone));
await closeBrowser();
server.close();
console.log(`${passed} passed, ${failed} failed`);
process.exit(failed === 0 ? 0 : 1);
