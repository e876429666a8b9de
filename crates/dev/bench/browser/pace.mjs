// node crates/dev/bench/browser/pace.mjs DIST_DIR…: measures release builds of the web app in turn, so that they can be compared.
//
//   first paint   milliseconds until the headline and the still picture, over a link of 9 Mbit/s with 60 ms round trips
//   first visit   milliseconds until the live cluster is drawn, over the same link
//   25 servers    simulated seconds per real second at ×10, with 200 writes a second

import { readFile } from "node:fs/promises";
import { createServer } from "node:http";
import { join } from "node:path";
import { gzipSync } from "node:zlib";
import { Visitor, appFiles, closeBrowser, contentType, inWindow, moment } from "../../../../tests/e2e/harness.mjs";

const ROUNDS = 5;
const ROUND_TRIP_MS = 60;
const BYTES_A_MS = 9_000_000 / 8 / 1_000;
const PACKET = 16_384;
const PLAYED_MS = 8_000;

/** Serves a site's Brotli files, or else gzip. All responses share one link; the browser's own throttling would not cover workers. */
async function serveSlowly(directory) {
  const files = new Map();
  for (const name of await appFiles(directory)) {
    const bytes = await readFile(join(directory, name));
    files.set(name, name.endsWith(".br") ? bytes : gzipSync(bytes, { level: 9 }));
  }
  let freeAt = 0;
  const server = createServer(async (request, response) => {
    const name = request.url.slice(1) || "index.html";
    const [encoding, body] = files.has(`${name}.br`) ? ["br", files.get(`${name}.br`)] : ["gzip", files.get(name)];
    await moment(ROUND_TRIP_MS);
    if (!body) return response.writeHead(404).end();
    response.writeHead(200, { "content-type": contentType(name), "content-encoding": encoding });
    for (let at = 0; at < body.length; at += PACKET) {
      const packet = body.subarray(at, at + PACKET);
      // A timer that fires late must not leave the link idle.
      freeAt = Math.max(freeAt, performance.now() - 5) + packet.length / BYTES_A_MS;
      await moment(freeAt - performance.now());
      response.write(packet);
    }
    response.end();
  });
  await new Promise((listening) => server.listen(0, "127.0.0.1", listening));
  return { address: `http://127.0.0.1:${server.address().port}/`, close: () => server.close() };
}

async function firstPaint(context, address) {
  const page = await context.newPage();
  await page.goto(address, { waitUntil: "commit" });
  await moment(3_000);
  return page.evaluate(() => performance.getEntriesByName("first-contentful-paint")[0].startTime);
}

async function firstVisit(context, address) {
  const page = await context.newPage();
  await page.addInitScript(() => {
    const note = () => document.querySelector("[data-layout] .node") && (window.drawnAt ??= performance.now());
    new MutationObserver(note).observe(document, { subtree: true, childList: true });
  });
  await page.goto(address, { waitUntil: "commit" });
  await moment(3_000);
  return (await page.waitForFunction(() => window.drawnAt)).jsonValue();
}

async function pace(context, address) {
  const visitor = await Visitor.arrive(context, address);
  await visitor.call("load", await readFile("tests/e2e/fixtures/25-servers.scn", "utf8"));
  await visitor.hurry();
  await visitor.call("play", 10);
  await moment(2_000);
  const now = async () => [Number((await visitor.state()).virtual_ns) / 1e6, performance.now()];
  const before = await now();
  await moment(PLAYED_MS);
  const after = await now();
  return (after[0] - before[0]) / (after[1] - before[1]);
}

const directories = process.argv.slice(2);
if (directories.length === 0) {
  console.error("usage: node crates/dev/bench/browser/pace.mjs DIST_DIR…");
  process.exit(2);
}
const sites = await Promise.all(directories.map(serveSlowly));
for (const [name, measure, digits] of [["first paint", firstPaint, 0], ["first visit", firstVisit, 0], ["25 servers", pace, 2]]) {
  const results = sites.map(() => []);
  for (let round = 0; round < ROUNDS; round += 1) {
    for (const [at, { address }] of sites.entries()) {
      await inWindow(async (context) => results[at].push(await measure(context, address)), {}, { drawsLess: false });
    }
  }
  for (const [at, values] of results.entries()) {
    const [least, median, most] = [0, ROUNDS >> 1, ROUNDS - 1].map((place) => values.sort((a, b) => a - b)[place].toFixed(digits));
    console.log(`${name}, ${directories[at]}: ${median} (${least} to ${most})`);
  }
}
await closeBrowser();
sites.forEach((site) => site.close());
