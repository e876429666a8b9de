// Tests that sessions and links from earlier releases still open completely. The samples are in `tests/releases`.

import { spawnSync } from "node:child_process";
import { readFile, readdir } from "node:fs/promises";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { gunzipSync } from "node:zlib";
import { CLI, Visitor, bystander, check, inWindow, same, until } from "./harness.mjs";
import { openOtherBranch, openSession, session } from "./keeping.mjs";

const FOLDER = fileURLToPath(new URL("../releases", import.meta.url));

const ETCD = { shows: (key, value) => `${key}\n${value}`, write: "put since then", since: "since" };
const ZOOKEEPER = { shows: (_, value) => value, write: "create /since then", since: "/since" };

const TYPED_ETCD = {
  engine: ETCD,
  kept: { greeting: "again", after: "crash", typed: "by-hand" },
  typed: ["put typed by-hand"],
};

const TYPED_ENSEMBLE = {
  engine: ZOOKEEPER,
  kept: { "/app": "v2", "/after": "crash", "/typed": "by-hand" },
  typed: ["create /typed by-hand"],
};

const BRANCH_DISKS = {
  engine: ETCD,
  kept: { greeting: "again" },
  typed: ["put greeting again"],
  inBranch: { kept: { undone: "yes" }, typed: ["put greeting again", "put undone yes"] },
};

/**
 * The stored formats: the commit of the release, a browser's databases as that release left them, and the values that
 * each session must still have. The last session is the one that was open. All have head format 8; 20486b24 added the
 * list of sessions and the console journal, and e675a622 the skipped fsyncs. `typed` has the lines of a session's journal.
 * The core's disks and branches with disks are released formats since 7279a67f. `inBranch` has another branch's values.
 * Steps, notes, edits and a replica's directory are released formats since 4e047c65, and curves, outcomes as values and
 * `replica.state` since 4d1a8ef5.
 */
const SAMPLES = [
  {
    release: "6452fc6",
    file: "6452fc6/three-servers.json.gz",
    journey: true,
    sessions: [{ engine: ETCD, kept: { greeting: "again", leased: "yes" } }],
  },
  {
    release: "6452fc6",
    file: "6452fc6/in-the-middle.json.gz",
    sessions: [{ engine: ETCD, kept: { before: "all-that" } }],
  },
  {
    release: "8f03427",
    file: "8f03427/branches.json.gz",
    sessions: [{ engine: ETCD, kept: { greeting: "again", branch: "yes" } }],
  },
  {
    release: "8f03427",
    file: "8f03427/zookeeper.json.gz",
    sessions: [{ engine: ZOOKEEPER, kept: { "/app/config": "v2" } }],
  },
  {
    release: "20486b24",
    file: "20486b24/etcd-and-ensemble.json.gz",
    journey: true,
    sessions: [
      { engine: ETCD, kept: { greeting: "again", after: "crash" } },
      { engine: ZOOKEEPER, kept: { "/app": "v2", "/after": "crash" } },
    ],
  },
  { release: "e50df9f5", file: "e50df9f5/etcd-and-ensemble.json.gz", sessions: [TYPED_ETCD, TYPED_ENSEMBLE] },
  { release: "7516808a", file: "7516808a/etcd-and-ensemble.json.gz", sessions: [TYPED_ETCD, TYPED_ENSEMBLE] },
  { release: "e675a622", file: "e675a622/etcd-and-ensemble.json.gz", sessions: [TYPED_ETCD, TYPED_ENSEMBLE] },
  { release: "7279a67f", file: "7279a67f/etcd-and-ensemble.json.gz", sessions: [TYPED_ETCD, TYPED_ENSEMBLE] },
  { release: "7279a67f", file: "7279a67f/branch-disks.json.gz", sessions: [BRANCH_DISKS] },
  { release: "4e047c65", file: "4e047c65/etcd-and-ensemble.json.gz", sessions: [TYPED_ETCD, TYPED_ENSEMBLE] },
  { release: "4d1a8ef5", file: "4d1a8ef5/etcd-and-ensemble.json.gz", sessions: [TYPED_ETCD, TYPED_ENSEMBLE] },
];

/** Files from `window.quorarium.save()`, with the session that each must still have. */
const SAVED_FILES = [
  { file: "e50df9f5/saved-cluster.bin", ...TYPED_ETCD },
  // 721b10d6 added the disk of the terminal's host.
  { file: "721b10d6/host-disk.bin", engine: ETCD, kept: { greeting: "again", after: "move" }, files: ["backup.db", "moved.etcd"] },
  { file: "7516808a/saved-cluster.bin", ...TYPED_ETCD },
  { file: "e675a622/saved-cluster.bin", ...TYPED_ETCD },
  // 1490fbe8 stores a branch as disks if no scenario reproduces it.
  {
    file: "1490fbe8/branch-disks.bin",
    engine: ETCD,
    kept: { greeting: "again" },
    inBranch: { kept: { undone: "yes" } },
  },
  { file: "7279a67f/saved-cluster.bin", ...TYPED_ETCD },
  { file: "7279a67f/branch-disks.bin", ...BRANCH_DISKS },
  { file: "4e047c65/saved-cluster.bin", ...TYPED_ETCD },
  { file: "4d1a8ef5/saved-cluster.bin", ...TYPED_ETCD },
];

/** The releases whose `expected.json` has links to recordings, and the number of those links. */
const LINKS = [
  { release: "20486b24", count: 2, journey: true },
  { release: "e50df9f5", count: 2 },
  { release: "7516808a", count: 1 },
  // This recording skips an fsync, and so violates an invariant.
  { release: "e675a622", count: 1, exitCode: 1 },
  { release: "7279a67f", count: 1 },
  { release: "4e047c65", count: 1 },
  { release: "4d1a8ef5", count: 1 },
];

/** The commits with an edited run as a file and as a link. They have groups of lines, notes and edits. */
const EDITS = ["df214dbc"];

/** The commits with a named cluster that has a title, a note and a question, as a file and as a link. */
const NOTES = ["6a5446d9"];

/** The commits with a file that was saved while `put k old` was being edited to `put k new`. */
const UNFINISHED_EDITS = ["a6aaf259"];

/** The commits with a file that was saved at the stage *Written* of its second write, with a note and later steps. */
const LATER_STEPS = ["9604b1d4"];
/** The releases that store the message at which a fault was made. */
const FAULTS_AT_MESSAGES = ["70bc8992"];

/** The commits with an edit whose original outcomes and stages are values. */
const EDITED_OUTCOMES = ["7627cdee"];

/** The commits with the curves of a load, and of its original in a second branch. */
const CURVES = ["b0f818e4"];

/** The default steady load, rerun with auto-compaction. */
const LOAD_WITH_CURVES = { file: "4d1a8ef5/load-with-curves.bin", linkAndRows: "4d1a8ef5/load-with-curves.json" };

/** Welcome's shared run, after its first write was left out and its crash was moved one stage later. */
const EDITED_EXAMPLE = {
  file: "4e047c65/edited-run.bin",
  linkAndRows: "4e047c65/edited-run.json",
  note: "This disk has never held dog. Who has it? To see what if, edit the crash and move it earlier.",
  lines: [
    "469.587535ms on n2 put pet dog",
    "488.105098ms crash n2",
    "1.258174013s restart n2",
    "1.359933581s on n1 get pet",
  ],
  originalLines: [
    "255.697461ms on n2 put pet cat",
    "469.587535ms on n2 put pet dog",
    "486.213102ms crash n2",
    "1.256282017s restart n2",
    "1.358041585s on n1 get pet",
  ],
};

/** Links to attempts at challenges and exercises. */
const ATTEMPTS = [{ file: "7516808a/attempts.json" }];

/** Links that name a panel, a crash test or one of its cells. */
const SCREENS = [{ file: "e675a622/screens.json" }];

/** Links that name a box, a record or a page, and the number of those links. */
const DETAILS = [{ file: "7279a67f/details.json", count: 15 }];

/** What a link opens if its panel was replaced or renamed. It must still show the same server and record. */
const SUCCESSORS = { "As a table": "Fields", "Queued writes": "Transaction log", "Snapshot files": "Snapshots" };
const today = (name) => SUCCESSORS[name] ?? name;

/** The editor's draft in `localStorage`, with the text of one of its steps. */
const DRAFTS = [{ file: "7516808a/draft.scn", step: 3, says: "Will it work?" }];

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

/** Checks that the open session has its console lines and its values. */
async function hasContents(visitor, { engine, kept, typed = [], files = [] }) {
  await visitor.drawer("console");
  const lines = visitor.page.locator(".transcript .asked span:nth-child(2)");
  await until("the lines of the console", async () => (await lines.count()) >= typed.length);
  same(await lines.allInnerTexts(), typed, "the lines of the console");
  await visitor.output("restart all");
  await visitor.output("heal");
  await visitor.hurry();
  for (const { name } of (await visitor.state()).nodes) await visitor.node(name, "to run", ({ up }) => up);
  for (const [key, value] of Object.entries(kept)) {
    same(await visitor.output(`get ${key}`), engine.shows(key, value), key);
  }
  for (const file of files) check((await visitor.output("ls")).includes(file), `the file ${file}`);
}

/** Checks that only the other branch has the values of `inBranch`. */
async function hasBranch(visitor, { engine, inBranch }) {
  for (const key of Object.keys(inBranch.kept)) same(await visitor.output(`get ${key}`), "", `${key} in this branch`);
  await openOtherBranch(visitor);
  await hasContents(visitor, { engine, ...inBranch });
}

/** Checks the open session's contents, and that it takes a write that survives a reload. */
async function isWhole(visitor, stored) {
  const { engine } = stored;
  await hasContents(visitor, stored);
  same(await visitor.page.locator(".foot nav .broken").allTextContents(), [], "violated invariants");
  await visitor.output(engine.write);
  await visitor.call("flushed");
  await visitor.reload();
  same(await visitor.output(`get ${engine.since}`), engine.shows(engine.since, "then"), "a write in today's format");
  if (stored.inBranch) await hasBranch(visitor, stored);
}

async function opens({ address }, { release, file, sessions }) {
  await inWindow(async (context) => {
    const { made_by, state } = await restore(context, address, file);
    same(made_by, release, `the release of ${file}`);
    const visitor = await Visitor.arrive(context, address);
    await visitor.page.locator(".notice", { hasText: /from (its|their) own disks?/ }).waitFor();
    const { event, nodes } = await visitor.state();
    check(event >= state.event, `the run continues at event ${event}; it was stored at ${state.event}`);
    same(nodes.map(({ name }) => name), state.nodes.map(({ name }) => name), "the servers");
    await isWhole(visitor, sessions.at(-1));
    for (const [at, stored] of sessions.slice(0, -1).entries()) {
      await openSession(visitor, at === 0 ? "My cluster" : `Cluster ${at + 1}`);
      await isWhole(visitor, stored);
    }
    await session(visitor, "My cluster");
    same(await visitor.page.locator(".sessions-card li").count(), sessions.length, "sessions in the list");
    same(visitor.noise, [], "errors in the browser's console");
  });
}

async function loadFile({ page }, file) {
  const bytes = [...(await readFile(join(FOLDER, file)))];
  await page.evaluate((bytes) => window.quorarium.load(new Blob([Uint8Array.from(bytes)])), bytes);
}

/** A file opens as an unsaved cluster, so a reload does not keep it. */
async function fileOpens({ address }, { file, ...stored }) {
  const bytes = [...(await readFile(join(FOLDER, file)))];
  await inWindow(async (context) => {
    const visitor = await Visitor.arrive(context, address);
    await visitor.page.evaluate((bytes) => window.quorarium.load(new Blob([Uint8Array.from(bytes)])), bytes);
    await visitor.cluster("Unsaved cluster");
    await visitor.hurry();
    await hasContents(visitor, stored);
    const { write, since, shows } = stored.engine;
    await visitor.output(write);
    same(await visitor.output(`get ${since}`), shows(since, "then"), "a new write");
    if (stored.inBranch) await hasBranch(visitor, stored);
    same(visitor.noise, [], "errors in the browser's console");
  });
}

async function editsOpen({ address }, commit) {
  const read = (name) => readFile(join(FOLDER, commit, name));
  const steps = ["Compact the log of n2", "Write pet=dog", "Crash n2", "Restart n2", "Read pet"];
  await inWindow(async (context) => {
    const visitor = await Visitor.arrive(context, `${address}${await read("edited-link.txt")}`.trim());
    const { page } = visitor;
    const shows = (selector, hasText) => page.locator(selector, { hasText }).first().waitFor();
    const hasEdits = async () => {
      await page.locator(".step-text", { hasText: "Crash n2" }).click();
      await shows(".step-note", "Who has dog?");
      await shows(".left-out", "Write pet=cat");
      same((await page.locator(".step-text").allTextContents()).slice(0, steps.length), steps, "the steps");
    };
    await shows(".say h2", "Who has dog?");
    await visitor.whatIf();
    await hasEdits();
    const bytes = [...(await read("edited-run.bin"))];
    await page.evaluate((bytes) => window.quorarium.load(new Blob([Uint8Array.from(bytes)])), bytes);
    await shows(".edit-summary", "was “gets dog”, now “no such key”");
    await hasEdits();
    await visitor.press("Back to the original");
    await shows(".step-outcome", /^gets dog$/);
  });
}

async function notesOpen({ address }, commit) {
  const read = (name) => readFile(join(FOLDER, commit, name));
  await inWindow(async (context) => {
    const visitor = await Visitor.arrive(context, `${address}${await read("notes-link.txt")}`.trim());
    const { page } = visitor;
    const shows = (selector, hasText) => page.locator(selector, { hasText }).first().waitFor();
    const hasNotes = async () => {
      await shows("h1", "A noted write");
      await page.locator(".way button").first().click();
      await shows("main:has(.server[aria-label=n3] [data-box=wal]) .say", "It is on this disk.");
      await visitor.press("Next");
      await shows("main:has(.over-time) .say", "Will it stay?");
      await visitor.press("No");
      await shows(".answers", "The answer is “Yes”");
    };
    await hasNotes();
    const bytes = [...(await read("notes.bin"))];
    await page.evaluate((bytes) => window.quorarium.load(new Blob([Uint8Array.from(bytes)])), bytes);
    await visitor.choose("cluster", "Save a copy");
    await visitor.cluster("Kept 名字");
    await visitor.press("Close");
    await visitor.press("Reader view");
    await hasNotes();
  });
}

async function unfinishedEditEnds({ address }, commit) {
  const bytes = [...(await readFile(join(FOLDER, commit, "unfinished-edit.bin")))];
  await inWindow(async (context) => {
    const visitor = await Visitor.arrive(context, address);
    await visitor.page.evaluate((bytes) => window.quorarium.load(new Blob([Uint8Array.from(bytes)])), bytes);
    await until("the edit", async () => (await visitor.call("marks")).some(({ text }) => text === "put k new"));
    same(visitor.noise, [], "errors in the browser's console");
  });
}

async function laterStepsOpen({ address }, commit) {
  await inWindow(async (context) => {
    const visitor = await Visitor.arrive(context, address);
    const { page } = visitor;
    await loadFile(visitor, `${commit}/later-steps.bin`);
    await page.locator(".play-stages [aria-current]", { hasText: "Written" }).waitFor();
    await page.locator(".step-note", { hasText: "Only in the page cache." }).waitFor();
    const steps = (await visitor.call("steps")).filter(({ outcome }) => outcome !== null);
    same([steps.length, steps[2].outcome], [5, "entry 10 not synced"], "the number of steps, and the crash");
    const scenario = spawnSync(CLI, ["open", await visitor.call("link")], { encoding: "utf8" }).stdout;
    check(scenario.includes(" at written\n"), `the stage of the crash is not in ${scenario}`);
  });
}

async function faultAtMessageOpens({ address }, commit) {
  await inWindow(async (context) => {
    const visitor = await Visitor.arrive(context, address);
    await loadFile(visitor, `${commit}/fault-at-message.bin`);
    const scenario = spawnSync(CLI, ["open", await visitor.call("link")], { encoding: "utf8" }).stdout;
    check(/crash n2.*\n +at append n2->n1\n/.test(scenario), `the message of the crash is not in ${scenario}`);
  });
}

async function editedOutcomesOpen({ address }, commit) {
  const bytes = [...(await readFile(join(FOLDER, commit, "edited-outcomes.bin")))];
  await inWindow(async (context) => {
    const visitor = await Visitor.arrive(context, address);
    const { page } = visitor;
    await page.evaluate((bytes) => window.quorarium.load(new Blob([Uint8Array.from(bytes)])), bytes);
    await page.locator(".edit-summary", { hasText: "changed 4 outcomes" }).waitFor();
    await page.locator(".step-outcome", { hasText: "was “2 keys: k1, k2”, now “1 key: k2”" }).waitFor();
    await visitor.press("Put back");
    await page.locator(".step-outcome", { hasText: /^entry 12 not synced$/ }).waitFor();
    same(await page.locator(".differs, .step-warning").count(), 0, "the rows that differ from the stored original");
  });
}

async function curvesOpen({ address }, commit) {
  const bytes = [...(await readFile(join(FOLDER, commit, "curves.bin")))];
  const stored = (await readFile(join(FOLDER, commit, "curves.csv"), "utf8")).trim().split("\n");
  await inWindow(async (context) => {
    const visitor = await Visitor.arrive(context, address);
    const { page } = visitor;
    await page.evaluate((bytes) => window.quorarium.load(new Blob([Uint8Array.from(bytes)])), bytes);
    await visitor.press("Over time");
    const database = page.locator("[data-lane=database]");
    await database.getByText(/^original: /).waitFor();
    await database.getByText("compaction", { exact: true }).waitFor();
    const rows = new Set((await visitor.call("metrics")).split("\n"));
    same(stored.filter((row) => !rows.has(row)), [], "the stored samples that are missing");
  });
}

/** Waits until the open run starts with these timed lines. */
function hasLines(visitor, lines) {
  return until(`the lines ${lines.join(", ")}`, async () => {
    const scenario = spawnSync(CLI, ["open", await visitor.call("link")], { encoding: "utf8" }).stdout;
    const commands = scenario.split("\n").filter((line) => /^\d\S+ (?!step )/.test(line));
    return scenario.includes(EDITED_EXAMPLE.note) && lines.every((line, at) => commands[at] === line);
  });
}

/** Returns the servers, numbers, keys and values in a row's text. The words around them may change. */
const valuesIn = (text) => text?.match(/\b(n?\d+|pet|cat|dog)\b/g) ?? [];

/** Checks that the open run has the rows that the release listed, with their values. */
async function hasRows(visitor, released) {
  const rows = await until("the outcomes of all steps", async () => {
    const rows = (await visitor.call("steps")).slice(0, released.length);
    const isKnown = ({ event, outcome }) => event !== null || outcome === "left out";
    return rows.length === released.length && rows.every(isKnown) && rows;
  });
  for (const [at, { text, outcome }] of released.entries()) {
    const row = rows[at];
    same(valuesIn(row.text), valuesIn(text), `the values of "${text}"`);
    same(row.outcome === null, outcome === null, `whether "${text}" is a consequence`);
    same(row.outcome === "left out", outcome === "left out", `whether "${text}" is left out`);
    for (const value of valuesIn(outcome)) {
      check(valuesIn(row.outcome).includes(value), `"${text}" ends with "${row.outcome}", not "${outcome}"`);
    }
  }
}

/** Checks the title, the rows, the moved crash and the note of `EDITED_EXAMPLE`. */
async function hasEditedExample(visitor, title, rows) {
  const { page } = visitor;
  await page.locator(".run-title", { hasText: title }).waitFor();
  await hasRows(visitor, rows);
  await hasLines(visitor, EDITED_EXAMPLE.lines);
  // The crash comes before the response to the write.
  await page.locator(".run-steps li", { hasText: "pet=dog" }).locator(".step-outcome.undecided").waitFor();
  // The third step is the restart.
  await page.locator(".step-text").nth(2).click();
  await page.locator(".step-note", { hasText: EDITED_EXAMPLE.note }).waitFor();
}

async function editedExampleOpens({ address }) {
  const { link, rows } = JSON.parse(await readFile(join(FOLDER, EDITED_EXAMPLE.linkAndRows)));
  await inWindow(async (context) => {
    const visitor = await Visitor.arrive(context, address + link);
    await visitor.whatIf();
    // This link has no caption, so its title is the scenario's first comment.
    await hasEditedExample(visitor, "Three servers", rows);
    await visitor.press("Put back");
    await hasLines(visitor, EDITED_EXAMPLE.originalLines.slice(0, 2));
    same(visitor.noise, [], "errors in the browser's console");
  });
  const bytes = [...(await readFile(join(FOLDER, EDITED_EXAMPLE.file)))];
  await inWindow(async (context) => {
    const visitor = await Visitor.arrive(context, address);
    await visitor.page.evaluate((bytes) => window.quorarium.load(new Blob([Uint8Array.from(bytes)])), bytes);
    await hasEditedExample(visitor, "A write outlives its leader", rows);
    await visitor.press("Back to the original");
    await hasLines(visitor, EDITED_EXAMPLE.originalLines);
    same(visitor.noise, [], "errors in the browser's console");
  });
}

async function loadWithCurvesOpens({ address }) {
  const { link, rows, sizes } = JSON.parse(await readFile(join(FOLDER, LOAD_WITH_CURVES.linkAndRows)));
  const hasRun = async (visitor) => {
    await hasRows(visitor, rows);
    // The release's last rows are no samples: they have the time at which it stopped, and its last write's duration.
    const isSize = sizes[0].split(",").map((column) => !["time_s", "slowest_write_ms"].includes(column));
    const values = (row) => row.split(",").filter((_, at) => isSize[at]).join();
    const samples = new Set((await visitor.call("metrics")).split(/\r?\n/).map(values));
    same(sizes.filter((row) => !samples.has(values(row))), [], "the stored sizes that are missing");
  };
  await withSharedRun(address + link, hasRun);
  await inWindow(async (context) => {
    const visitor = await Visitor.arrive(context, address);
    await loadFile(visitor, LOAD_WITH_CURVES.file);
    await visitor.call("pause");
    await hasRun(visitor);
    await visitor.press("Over time");
    await visitor.page.locator("[data-lane=database]").getByText(/^original: /).waitFor();
    same(visitor.noise, [], "errors in the browser's console");
  });
}

/** Opens a link in the reader. */
function withSharedRun(link, test) {
  return inWindow(async (context) => {
    const visitor = await Visitor.arrive(context, link);
    await visitor.reads();
    await test(visitor);
    same(visitor.noise, [], "errors in the browser's console");
  });
}

/** Returns the fingerprint that a released run has now. */
async function corrected(released) {
  const table = await readFile(join(FOLDER, "../../crates/cli/tests/released/disk-operations.txt"), "utf8");
  return table.split("\n").find((line) => line.startsWith(released))?.split(" ")[1] ?? released;
}

async function linksReplay({ address }, { release, count, exitCode = 0 }) {
  const { links, fingerprints } = JSON.parse(await readFile(join(FOLDER, release, "expected.json")));
  same(Object.keys(links).length, count, `the links of ${release}`);
  for (const name of Object.keys(links)) {
    await withSharedRun(address + links[name], async (visitor) => {
      const released = fingerprints[`link of ${name}`];
      const expected = await corrected(released);
      // The link opens at the start of the run. The CLI knows how many events the run has.
      const report = spawnSync(CLI, ["run", join(FOLDER, release, name), "--json"]);
      same(report.status, exitCode, `the exit code of ${name}`);
      await visitor.call("seek", JSON.parse(report.stdout).events);
      same(await visitor.call("fingerprint"), expected, `the fingerprint of ${name}`);
      await visitor.whatIf();
      const callingItShared = (selector) => visitor.page.locator(selector, { hasText: "shared run" });
      await callingItShared(".run-title").waitFor();
      same(await callingItShared(".notice").count(), 0, "notices that call the run shared too");
    });
  }
}

/** The disks that examples/browser has stored through `IndexedDb`, with their keys. library.mjs opens them. */
export const CORE_DISKS = [{ file: "0951e2eb/core-disk.json.gz", rows: [..."abcdef"].map((key) => `${key} = ${key}${key}`) }];

/** The core's disks that crates/dev/wasm-tests opens. */
const WASM_TEST_DISKS = [{ file: "7279a67f/core-disk.json.gz" }];

/** Puts a sample's databases into the browser, and returns the sample. */
export async function restore(context, address, file) {
  const sample = JSON.parse(gunzipSync(await readFile(join(FOLDER, file))));
  await store(await bystander(context, address), sample.databases);
  return sample;
}

async function allListed() {
  const found = await readdir(FOLDER, { recursive: true });
  const tables = [SAMPLES, SAVED_FILES, ATTEMPTS, SCREENS, DETAILS, CORE_DISKS, WASM_TEST_DISKS];
  const listed = tables.flat().map(({ file }) => file);
  listed.push(...EDITS.map((commit) => `${commit}/edited-run.bin`));
  listed.push(...NOTES.map((commit) => `${commit}/notes.bin`));
  listed.push(...UNFINISHED_EDITS.map((commit) => `${commit}/unfinished-edit.bin`));
  listed.push(...LATER_STEPS.map((commit) => `${commit}/later-steps.bin`));
  listed.push(...EDITED_OUTCOMES.map((commit) => `${commit}/edited-outcomes.bin`));
  listed.push(...CURVES.map((commit) => `${commit}/curves.bin`));
  listed.push(...[EDITED_EXAMPLE, LOAD_WITH_CURVES].flatMap(({ file, linkAndRows }) => [file, linkAndRows]));
  listed.push(...LINKS.map(({ release }) => `${release}/expected.json`));
  same(listed.sort(), found.filter((name) => /\.(gz|bin|json)$/.test(name)).sort(), "the samples in the tables");
}

/** The ticks of the course in `localStorage`, by the commit that stored them. */
const TICKS = [
  { release: "cb5d464b", stored: "challenge/ok-means-ok one-server", titles: ["One server, one value", "OK means OK"] },
  {
    release: "7516808a",
    stored: "challenge/ok-means-ok exercise/nothing-answers one-server",
    titles: ["One server, one value", "OK means OK", "Nothing answers"],
  },
];

function ticksStay({ address }, { stored, titles }) {
  return inWindow(async (context) => {
    await context.addInitScript((stored) => localStorage.setItem("quorarium-finished", stored), stored);
    const { page } = await Visitor.arrive(context, `${address}#course`);
    await page.locator(".chapter .done").first().waitFor();
    same(await page.locator(".chapter a:has(.done) span").allInnerTexts(), titles, "the ticks");
  });
}

async function draftStays({ address }, { file, step, says }) {
  const text = await readFile(join(FOLDER, file), "utf8");
  await inWindow(async (context) => {
    const earlier = await bystander(context, address);
    await earlier.evaluate((text) => localStorage.setItem("quorarium-scenario", text), text);
    const { page, noise } = await Visitor.arrive(context, `${address}#draft/${step}`);
    await page.locator(".say h2", { hasText: says }).waitFor();
    await page.getByRole("button", { name: "Edit", exact: true }).click();
    await until("the draft in the editor", async () => (await page.locator("textarea").inputValue()) === text);
    same(noise, [], "errors in the browser's console");
  });
}

async function attemptsOpen({ address }, { file }) {
  for (const { name, link, moves, solved } of JSON.parse(await readFile(join(FOLDER, file)))) {
    await inWindow(async (context) => {
      const { page, noise } = await Visitor.arrive(context, address + link);
      await page.locator(`.way li:nth-child(${moves + 1}) [aria-current]`).waitFor();
      if (name.startsWith("exercise/")) {
        await page.getByRole("button", { name: "Check my repair", exact: true }).click();
        await (solved ? page.locator(".say", { hasText: "Repaired." }) : page.locator(".blame").first()).waitFor();
      } else {
        const verdict = await page.locator("main:has([data-arrived=true]) .say h2").innerText();
        same(verdict.includes(`Solved in ${moves} move`), solved, `${name}: ${verdict}`);
      }
      same(noise, [], "errors in the browser's console");
    });
  }
}

async function screensOpen({ address }, { file }) {
  const { panels, crash_test, cell } = JSON.parse(await readFile(join(FOLDER, file)));
  const shows = (link, find) =>
    withSharedRun(address + link, async ({ page }) => (await find(page)).waitFor({ timeout: 120_000 }));
  for (const [name, link] of Object.entries(panels)) {
    const panel = `.worlds[data-panel=${name.toLowerCase().replace("logs", "cluster")}]`;
    await shows(link, (page) => page.locator(`${panel} :is(.opened-box, .storage-frame, .logs)`));
  }
  const grid = (page) => page.locator(".crash-test[data-done=true]", { hasText: "put pet cat" });
  await shows(crash_test, grid);
  await shows(cell.link, async (page) => {
    await page.getByRole("button", { name: /^Show all \d+ rows/ }).click();
    return page.locator(".crash-test tbody td button").nth(cell.number).and(page.locator("[aria-pressed=true]"));
  });
}

async function detailOpens(context, address, { name, server, path, offset, form, link }) {
  const visitor = await Visitor.arrive(context, address + link);
  const { page, noise } = visitor;
  await page.locator(`.worlds .server[aria-label=${server}] .opened-box`).waitFor();
  await visitor.whatIf();
  const steps = page.locator(".server-head :is(.who, .crumb)");
  await steps.nth(path.length).waitFor();
  same(await steps.allTextContents(), [`Inside ${server}`, ...path.map(today)], name);
  await page.locator(".opened-box").waitFor();
  if (form) await page.locator(`.piece-title[data-offset="${offset}"] [aria-pressed=true]`).getByText(today(form)).waitFor();
  same(noise, [], "errors in the browser's console");
}

async function detailsOpen({ address }, { file, count }) {
  const details = JSON.parse(await readFile(join(FOLDER, file)));
  same(details.length, count, `the links of ${file}`);
  for (const detail of details) await inWindow((context) => detailOpens(context, address, detail));
}

export const releases = [
  ...NOTES.map((commit) => ({
    claim: `the notes of ${commit} open with their pictures, and its cluster with its name`,
    test: (place) => notesOpen(place, commit),
  })),
  ...CURVES.map((commit) => ({
    claim: `the curves of ${commit} open with their original`,
    test: (place) => curvesOpen(place, commit),
  })),
  ...EDITED_OUTCOMES.map((commit) => ({
    claim: `the original outcomes of ${commit} are compared`,
    journey: true,
    test: (place) => editedOutcomesOpen(place, commit),
  })),
  ...LATER_STEPS.map((commit) => ({
    claim: `the run of ${commit} opens in its middle, with its note and its fault's stage`,
    test: (place) => laterStepsOpen(place, commit),
  })),
  ...FAULTS_AT_MESSAGES.map((commit) => ({
    claim: `the run of ${commit} opens with its fault's message`,
    test: (place) => faultAtMessageOpens(place, commit),
  })),
  ...UNFINISHED_EDITS.map((commit) => ({
    claim: `the unfinished edit of ${commit} is applied`,
    journey: true,
    test: (place) => unfinishedEditEnds(place, commit),
  })),
  ...EDITS.map((commit) => ({
    claim: `an edited run of ${commit} opens with its notes and its original`,
    test: (place) => editsOpen(place, commit),
  })),
  {
    claim: "the edited run of 4e047c65 opens with its title, its note and its edits, as a link and as a file",
    test: editedExampleOpens,
  },
  { claim: "the load of 4d1a8ef5 opens with its curves, as a link and as a file", test: loadWithCurvesOpens },
  ...DETAILS.map((details) => ({
    claim: `the links of an earlier release open their boxes, records and pages: ${details.file}`,
    test: (place) => detailsOpen(place, details),
  })),
  ...SCREENS.map((screens) => ({ claim: `the links of an earlier release open their screens: ${screens.file}`, test: (place) => screensOpen(place, screens) })),
  ...DRAFTS.map((draft) => ({ claim: `the draft of an earlier release stays: ${draft.file}`, test: (place) => draftStays(place, draft) })),
  ...ATTEMPTS.map((attempts) => ({
    claim: `the attempts of an earlier release keep their verdicts: ${attempts.file}`,
    test: (place) => attemptsOpen(place, attempts),
  })),
  ...TICKS.map((ticks) => ({ claim: `the ticks of an earlier release stay: ${ticks.release}`, test: (place) => ticksStay(place, ticks) })),
  { claim: "every sample of an earlier release is in the table of stored formats", test: allListed },
  ...SAMPLES.map((sample) => ({
    claim: `what an earlier release stored opens whole: ${sample.file}`,
    journey: sample.journey,
    test: (place) => opens(place, sample),
  })),
  ...SAVED_FILES.map((saved) => ({
    claim: `a file that an earlier release saved opens whole: ${saved.file}`,
    test: (place) => fileOpens(place, saved),
  })),
  ...LINKS.map(({ journey, ...links }) => ({
    claim: `the links of an earlier release replay to their fingerprints: ${links.release}`,
    journey,
    test: (place) => linksReplay(place, links),
  })),
];
