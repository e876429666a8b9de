// Tests that sessions and links from earlier releases still open completely. The samples are reference data.

import { execFileSync } from "node:child_process";
import { readFile, readdir } from "node:fs/promises";
import { gunzipSync } from "node:zlib";
import { CLI, Visitor, bystander, check, inWindow, same } from "./harness.mjs";
import { openSession, session } from "./keeping.mjs";
import { referenceData } from "./reference.mjs";

const ETCD = { shows: (key, value) => `${key}\n${value}`, write: "put since then", since: "since" };
const ZOOKEEPER = { shows: (_, value) => value, write: "create /since then", since: "/since" };

/**
 * The stored formats: the commit of the release, a browser's databases as that release left them, and the values that
 * each session must still have. The last session is the one that was open. All have head format 8; 20486b24 added the
 * list of sessions and the console journal. No sample has a line in its journal.
 */
const SAMPLES = [
  {
    release: "6452fc6",
    file: "sessions/three-servers.json.gz",
    journey: true,
    sessions: [{ engine: ETCD, kept: { greeting: "again", leased: "yes" } }],
  },
  {
    release: "6452fc6",
    file: "sessions/in-the-middle.json.gz",
    sessions: [{ engine: ETCD, kept: { before: "all-that" } }],
  },
  {
    release: "8f03427",
    file: "sessions/8f03427/branches.json.gz",
    sessions: [{ engine: ETCD, kept: { greeting: "again", branch: "yes" } }],
  },
  {
    release: "8f03427",
    file: "sessions/8f03427/zookeeper.json.gz",
    sessions: [{ engine: ZOOKEEPER, kept: { "/app/config": "v2" } }],
  },
  {
    release: "20486b24",
    file: "releases/20486b24/etcd-and-ensemble.json.gz",
    journey: true,
    sessions: [
      { engine: ETCD, kept: { greeting: "again", after: "crash" } },
      { engine: ZOOKEEPER, kept: { "/app": "v2", "/after": "crash" } },
    ],
  },
];

/** Writes a session into the database that the page will open. */
async function store(page, databases) {
  await page.evaluate(async (databases) => {
    const ask = (request) =>
      new Promise((done, failed) => {
        request.onsuccess = () => done(request.result);
        request.onerror = () => failed(request.error);
      });
    const bytes = (text) => Uint8Array.from(atob(text), (letter) => letter.charCodeAt(0));
    for (const { name, version, stores } of databases) {
      const opening = indexedDB.open(name, version);
      opening.onupgradeneeded = () =>
        Object.keys(stores).forEach((store) => opening.result.createObjectStore(store));
      const database = await ask(opening);
      const writing = database.transaction(Object.keys(stores), "readwrite");
      const ended = new Promise((done) => (writing.oncomplete = done));
      for (const [store, records] of Object.entries(stores)) {
        records.forEach(([key, value]) => writing.objectStore(store).put(bytes(value), key));
      }
      await ended;
      database.close();
    }
  }, databases);
}

/** Checks that the open session has its values, and that it takes a write that survives a reload. */
async function isWhole(visitor, { engine, kept }) {
  await visitor.drawer("console");
  const lines = await visitor.page.locator(".transcript .asked span:nth-child(2)").allInnerTexts();
  same(lines, [], "the lines of the console");
  await visitor.output("restart all");
  await visitor.output("heal");
  await visitor.hurry();
  for (const { name } of (await visitor.state()).nodes) await visitor.node(name, "to run", ({ up }) => up);
  for (const [key, value] of Object.entries(kept)) {
    same(await visitor.output(`get ${key}`), engine.shows(key, value), key);
  }
  await visitor.output(engine.write);
  await visitor.call("flushed");
  await visitor.reload();
  same(await visitor.output(`get ${engine.since}`), engine.shows(engine.since, "then"), "a write in today's format");
}

async function opens({ address }, { release, file, sessions }) {
  const { made_by, databases, state } = JSON.parse(gunzipSync(await readFile(referenceData(file))));
  same(made_by, release, `the release of ${file}`);
  await inWindow(async (context) => {
    await store(await bystander(context, address), databases);
    const visitor = await Visitor.arrive(context, address);
    await visitor.page.locator(".notice", { hasText: /from (its|their) own disks?/ }).waitFor();
    const { event, nodes } = await visitor.state();
    check(event >= state.event, `the run continues at event ${event}; it was stored at ${state.event}`);
    same(nodes.map(({ name }) => name), state.nodes.map(({ name }) => name), "the servers");
    await isWhole(visitor, sessions.at(-1));
    for (const [at, stored] of sessions.slice(0, -1).entries()) {
      await openSession(visitor, `Cluster ${at + 1}`);
      await isWhole(visitor, stored);
    }
    await session(visitor, "Cluster 1");
    same(await visitor.page.locator(".sessions-card li").count(), sessions.length, "sessions in the list");
    same(visitor.noise, [], "errors in the browser's console");
  });
}

async function linksReplay({ address }) {
  const { links, fingerprints } = JSON.parse(await readFile(referenceData("releases/20486b24/expected.json")));
  for (const name of ["etcd-recording.scn", "zookeeper-recording.scn"]) {
    await inWindow(async (context) => {
      const visitor = await Visitor.arrive(context, address + links[name]);
      await visitor.page.locator(".notice", { hasText: "shared run" }).waitFor();
      // The link opens at the start of the run. The CLI knows how many events the run has.
      const report = execFileSync(CLI, ["run", referenceData(`releases/20486b24/${name}`), "--json"]);
      await visitor.call("seek", JSON.parse(report).events);
      same(await visitor.call("fingerprint"), fingerprints[`link of ${name}`], `the fingerprint of ${name}`);
      same(visitor.noise, [], "errors in the browser's console");
    });
  }
}

async function allListed() {
  for (const folder of ["sessions", "releases"]) {
    const names = await readdir(referenceData(folder), { recursive: true });
    const found = names.filter((name) => name.endsWith(".json.gz")).map((name) => `${folder}/${name}`);
    const listed = SAMPLES.map(({ file }) => file).filter((file) => file.startsWith(folder));
    same(listed.sort(), found.sort(), `the samples of ${folder} in the table`);
  }
}

export const releases = [
  { claim: "every sample of an earlier release is in the table of stored formats", test: allListed },
  ...SAMPLES.map((sample) => ({
    claim: `what an earlier release stored opens whole: ${sample.file}`,
    journey: sample.journey,
    test: (place) => opens(place, sample),
  })),
  { claim: "the links of an earlier release replay to their fingerprints", journey: true, test: linksReplay },
];
