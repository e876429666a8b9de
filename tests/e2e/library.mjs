// Uses quorarium-core as its users do.
//
// QUORARIUM_BUILT is the built page of examples/browser. The project with a git dependency builds the last commit.

import { spawnSync } from "node:child_process";
import { randomBytes } from "node:crypto";
import { mkdirSync, readFileSync, readdirSync, writeFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { pathToFileURL } from "node:url";
import { bystander, check, inWindow, moment, same, serve, until } from "./harness.mjs";
import { inFolders, run, toolchain } from "./outside.mjs";
import { CORE_DISKS, restore } from "./releases.mjs";

const example = process.env.QUORARIUM_BUILT ?? "target/browser-example";

/** Serves a folder. The test gets a function that opens it in a new tab. */
async function inTabs(folder, test) {
  const server = await serve(resolve(folder));
  const open = async (context) => {
    const page = await context.newPage();
    await page.goto(server.address);
    return page;
  };
  await inWindow((context) => test(() => open(context), context, server.address), {}, { drawsLess: false }).finally(() => server.close());
}

const status = (page) => until("the status", async () => (await page.textContent("#status")).match(/^.*[^…]$/)?.[0]);

async function submit(page, key, value) {
  await page.fill("#key", key);
  await page.fill("#value", value);
  // The status of the last write must not pass for this one's.
  await page.locator("#status").evaluate((status) => (status.textContent = "…"));
  await page.click("#put");
}

async function put(page, key, value = "v") {
  await submit(page, key, value);
  return status(page);
}

/** Waits until an element has a text. */
const shows = (page, id, text) => until(`${text} in ${id}`, async () => (await page.textContent(id)).includes(text));

/** Waits until each of these replicas has exactly these rows. */
async function haveRows(page, rows, replicas = [1, 2, 3]) {
  for (const id of replicas) {
    await until(`${rows} on replica ${id}`, async () => (await page.textContent(`#keys-${id}`)) === rows.join("\n"));
  }
}

const rowsOf = (keys) => keys.map((key) => `${key} = v`);

async function reload(page) {
  await page.reload();
  same(await status(page), "Ready.", "the status");
}

async function reloads(open) {
  const [page, keys] = [await open(), ["<b>", "a=b", "c", "键"]];
  for (const key of keys) same(await put(page, key), `Saved ${key}.`, "the status");
  check((await status(await open())).includes("open in another tab"), "a second tab is refused");
  await page.click("#compact-1");
  const log = async () => (await page.textContent("#log-1")).match(/entry (\d+), snapshot at \1$/)?.[1];
  const snapshot = await until("a snapshot", log);
  await reload(page);
  await haveRows(page, rowsOf(keys));
  check((await page.textContent("#log-1")).endsWith(`snapshot at ${snapshot}`), "a reload starts from the snapshot");
}

async function crashesAndCompacts(open) {
  const page = await open();
  same(await status(page), "Ready.", "the status");
  await shows(page, "#role-1", "leader");
  await page.click("#power-1");
  await shows(page, "#role-1", "down");
  for (const key of ["a", "b"]) {
    same(await put(page, key), `Saved ${key}.`, "two replicas commit");
    for (const id of [2, 3]) {
      await page.click(`#compact-${id}`);
      await until("a snapshot", async () => /entry (\d+), snapshot at \1$/.test(await page.textContent(`#log-${id}`)));
    }
  }
  await page.click("#power-1");
  await haveRows(page, rowsOf(["a", "b"]));
  same(await page.textContent("#log-1"), await page.textContent("#log-2"), "replica 1 has received the snapshot");
  for (const id of [1, 2]) await page.click(`#power-${id}`);
  await submit(page, "c", "v");
  await shows(page, "#role-3", "follower");
  await haveRows(page, rowsOf(["a", "b"]), [3]);
  await reload(page);
  same(await put(page, "c"), "Saved c.", "the status");
  await haveRows(page, rowsOf(["a", "b", "c"]));
}

/** Deletes databases while the example page is closed. */
async function deleteDisks(context, address, names) {
  const page = await bystander(context, address);
  await page.evaluate(async (names) => {
    for (const name of names) {
      const request = indexedDB.deleteDatabase(`quorarium-core/${name}`);
      await new Promise((resolve, reject) => Object.assign(request, { onsuccess: resolve, onerror: reject }));
    }
  }, names);
  await page.close();
}

async function losesDisks(open, context, address) {
  const names = ["raftexample", "raftexample-2", "raftexample-3"];
  const visit = async (key, keys) => {
    const page = await open();
    same(await put(page, key), `Saved ${key}.`, "the status");
    await haveRows(page, rowsOf(keys));
    await page.close();
  };
  await visit("a", ["a"]);
  await deleteDisks(context, address, names.slice(0, 1));
  await visit("b", ["a", "b"]);
  await deleteDisks(context, address, names);
  await visit("c", ["c"]);
}

const opensSample = ({ file, rows }) => async (open, context, address) => {
  await restore(context, address, file);
  const page = await open();
  same(await put(page, "new"), "Saved new.", "the status");
  await reload(page);
  await haveRows(page, [...rows, "new = v"]);
};

async function racesWithoutLocks(open, context) {
  await context.addInitScript(() => delete Navigator.prototype.locks);
  const first = await open();
  await put(first, "a");
  await haveRows(first, rowsOf(["a"]));
  const second = await open();
  same(await put(second, "b"), "Saved b.", "the tab that flushes first");
  await shows(first, "#status", "open in another tab");
  await reload(first);
  await haveRows(first, rowsOf(["a", "b"]));
}

async function fillsTheQuota(open, context) {
  const page = await open();
  await put(page, "before");
  await haveRows(page, rowsOf(["before"]));
  const [browser, { origin }] = [await context.newCDPSession(page), new URL(page.url())];
  const putUntil = (key, text) =>
    until(text, async () => (await put(page, key, randomBytes(2000).toString("hex"))).includes(text) || moment(2000), 120_000);
  await browser.send("Storage.overrideQuotaForOrigin", { origin, quotaSize: 1 });
  // Chromium looks at the space that is left every 30 seconds.
  await putUntil("large", "quota is exceeded");
  await browser.send("Storage.overrideQuotaForOrigin", { origin });
  await shows(page, "#status", "Saved large.");
  const refused = await page.inputValue("#value");
  await reload(page);
  await shows(page, "#keys-1", `large = ${refused}`);
  await browser.send("Storage.overrideQuotaForOrigin", { origin, quotaSize: 1 });
  await putUntil("large", "quota is exceeded");
  await page.reload();
  await shows(page, "#keys-1", "before = v");
  await shows(page, "#status", "quota is exceeded");
  await submit(page, "during", "v");
  await browser.send("Storage.overrideQuotaForOrigin", { origin });
  await shows(page, "#status", "Saved during.");
  await reload(page);
  for (const id of [1, 2, 3]) await shows(page, `#keys-${id}`, "before = v\nduring = v");
}

/** Writes a project with the README's dependency and examples. */
function pasteReadme(folder) {
  const readme = readFileSync("crates/core/README.md", "utf8");
  const blocks = (language) => [...readme.matchAll(new RegExp("```" + language + "\n(.*?)```", "gs"))].map(([, code]) => code);
  same(blocks("rust").length, 5, "the examples");
  const [store, counter, lock, crashes, visits] = blocks("rust");
  check(counter.split("\n").filter(Boolean).length <= 40, "the replicated counter has at most 40 lines");
  const queue = readFileSync("crates/core/examples/queue.rs", "utf8");
  check(queue.split("\n").length < 80, "the job queue and its test have under 80 lines");
  const files = {
    "Cargo.toml": `[package]\nname = "outside"\nedition = "2024"\n[profile.dev]\ndebug = false
      ${blocks("toml")[0].replace("URL", pathToFileURL(resolve(".")).href)}
      [target.'cfg(target_arch = "wasm32")'.dependencies]
      wasm-bindgen = "=${run(".", ["wasm-bindgen", "--version"]).trim().split(" ")[1]}"
      wasm-bindgen-futures = "0.4"`,
    "src/main.rs": `mod store { ${store.replace("fn main", "pub fn main")} }
      mod counter { ${counter.replace("fn main", "pub fn main")} }
      mod lock { ${lock.replace("fn main", "pub fn main")} }
      mod crashes { ${crashes.replace("fn main", "pub fn main")} }
      ${visits}
      #[cfg(target_arch = "wasm32")]
      #[wasm_bindgen::prelude::wasm_bindgen]
      pub async fn visit() -> String { main(); format!("{:?}", count_visit().await) }
      fn main() { store::main().unwrap(); counter::main().unwrap(); lock::main().unwrap(); crashes::main(); }`,
    "index.html": `<meta charset="utf-8"><p id="status">…</p><script type="module">import init, { visit } from "./outside.js";
      document.querySelector("p").textContent = await init().then(visit).catch(String);</script>`,
  };
  mkdirSync(join(folder, "src"));
  for (const [name, text] of Object.entries(files)) writeFileSync(join(folder, name), text);
}

async function dependsByGit(folder) {
  pasteReadme(folder);
  run(folder, ["cargo", "run"], toolchain());
  const tree = run(folder, ["cargo", "tree", "--package=quorarium-core", "--prefix=none"], toolchain());
  const crates = new Set(tree.match(/^\S+ v\S+/gm));
  check(crates.size <= 40, `the core compiles at most 40 crates: ${[...crates]}`);
  run(folder, ["cargo", "build", "--target=wasm32-unknown-unknown"], toolchain());
  run(folder, ["wasm-bindgen", "--target=web", "--out-dir=.", "target/wasm32-unknown-unknown/debug/outside.wasm"]);
  await inTabs(folder, async (open) => {
    const page = await open();
    same(await status(page), "Ok(1)", "the first visit");
    await page.reload();
    same(await status(page), "Ok(2)", "the second visit");
  });
}

function packages(folder) {
  const all = JSON.parse(run(".", ["cargo", "metadata", "--no-deps", "--format-version=1"])).packages;
  const published = all.filter(({ publish }) => publish === null).map(({ name }) => `--package=${name}`);
  const options = ["package", "--allow-dirty", "--color=never", `--target-dir=${folder}`, ...published];
  const { status, stderr } = spawnSync("cargo", options, { encoding: "utf8" });
  check(status === 0, stderr);
  const warnings = [...new Set(stderr.match(/^warning.*/gm))];
  same(warnings, ["warning: manifest has no documentation, homepage or repository"], "the warnings");
  check(readdirSync(join(folder, "package")).some((name) => /^quorarium-core-.*\.crate$/.test(name)), "the core is packaged");
}

inFolders([
  { claim: "library: the example page keeps its keys through a reload and a second tab", test: () => inTabs(example, reloads) },
  { claim: "library: the example page crashes and compacts replicas", test: () => inTabs(example, crashesAndCompacts) },
  { claim: "library: the example page survives deleted databases", test: () => inTabs(example, losesDisks) },
  ...CORE_DISKS.map((sample) => ({ claim: `library: the example page opens ${sample.file}`, test: () => inTabs(example, opensSample(sample)) })),
  { claim: "library: the example page has one writer without Web Locks", test: () => inTabs(example, racesWithoutLocks) },
  { claim: "library: the example page loses nothing to a full quota", test: () => inTabs(example, fillsTheQuota) },
  { claim: "library: the README's examples run from a git URL, natively and in a browser", test: dependsByGit },
  { claim: "library: cargo packages the core and its dependencies", test: packages },
]);
