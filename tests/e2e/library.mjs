// Uses quorarium-core as its users do.
//
// QUORARIUM_BUILT is the built page of examples/browser. The project with a git dependency builds the last commit.

import { randomBytes } from "node:crypto";
import { mkdirSync, readFileSync, readdirSync, writeFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { pathToFileURL } from "node:url";
import { check, inWindow, moment, same, serve, until } from "./harness.mjs";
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

async function put(page, key, value = "v") {
  await page.fill("#key", key);
  await page.fill("#value", value);
  await page.click("button");
  return status(page);
}

async function keysAfterReload(page) {
  await page.reload();
  same(await status(page), "Ready.", "the status");
  return (await page.textContent("#keys")).split("\n").map((line) => line.split(" = ")[0]).join(" ");
}

async function reloads(open) {
  const page = await open();
  for (const key of ["<b>", "a=b", "c", "d", "e", "键"]) same(await put(page, key), `Saved ${key}.`, "the status");
  check((await status(await open())).includes("open in another tab"), "a second tab is refused");
  same(await keysAfterReload(page), "<b> a=b c d e 键", "the keys");
  check((await page.textContent("#events")).includes("snapshot 5, and reads the WAL up to entry 7"), "it uses its snapshot");
}

const opensSample = ({ file, rows }) => async (open, context, address) => {
  await restore(context, address, file);
  const page = await open();
  same(await put(page, "new"), "Saved new.", "the status");
  await keysAfterReload(page);
  same(await page.textContent("#keys"), [...rows, "new = v"].join("\n"), "the keys and values");
};

async function racesWithoutLocks(open, context) {
  await context.addInitScript(() => delete Navigator.prototype.locks);
  const first = await open();
  await put(first, "a");
  const second = await open();
  same(await put(second, "b"), "Saved b.", "the tab that flushes first");
  for (const key of ["c", "d"]) check((await put(first, key)).includes("open in another tab"), "the other tab is refused");
  same(await keysAfterReload(first), "a b", "the keys");
}

async function fillsTheQuota(open, context) {
  const page = await open();
  await put(page, "before");
  const [browser, { origin }] = [await context.newCDPSession(page), new URL(page.url())];
  const putUntil = (key, text) =>
    until(text, async () => (await put(page, key, randomBytes(2000).toString("hex"))).includes(text) || moment(2000), 120_000);
  await browser.send("Storage.overrideQuotaForOrigin", { origin, quotaSize: 1 });
  // Chromium looks at the space that is left every 30 seconds.
  await putUntil("before", "quota is exceeded");
  same(await keysAfterReload(page), "before", "the keys open while the quota is full");
  check((await put(page, "during")).includes("quota is exceeded"), "the quota is still full");
  await browser.send("Storage.overrideQuotaForOrigin", { origin });
  await putUntil("later", "Saved");
  same(await keysAfterReload(page), "before during later", "the next flush has the refused changes");
}

/** Writes a project with the README's dependency and examples. */
function pasteReadme(folder) {
  const readme = readFileSync("crates/core/README.md", "utf8");
  const blocks = (language) => [...readme.matchAll(new RegExp("```" + language + "\n(.*?)```", "gs"))].map(([, code]) => code);
  same(blocks("rust").length, 3, "the examples");
  const [store, crashes, visits] = blocks("rust");
  const files = {
    "Cargo.toml": `[package]\nname = "outside"\nedition = "2024"\n[profile.dev]\ndebug = false
      ${blocks("toml")[0].replace("URL", pathToFileURL(resolve(".")).href)}
      [target.'cfg(target_arch = "wasm32")'.dependencies]
      wasm-bindgen = "=${run(".", ["wasm-bindgen", "--version"]).trim().split(" ")[1]}"
      wasm-bindgen-futures = "0.4"`,
    "src/main.rs": `mod store { ${store.replace("fn main", "pub fn main")} }
      mod crashes { ${crashes.replace("fn main", "pub fn main")} }
      ${visits}
      #[cfg(target_arch = "wasm32")]
      #[wasm_bindgen::prelude::wasm_bindgen]
      pub async fn visit() -> String { main(); format!("{:?}", count_visit().await) }
      fn main() { store::main().unwrap(); crashes::main(); }`,
    "index.html": `<meta charset="utf-8"><p id="status">…</p><script type="module">import init, { visit } from "./outside.js";
      document.querySelector("p").textContent = await init().then(visit).catch(String);</script>`,
  };
  mkdirSync(join(folder, "src"));
  for (const [name, text] of Object.entries(files)) writeFileSync(join(folder, name), text);
}

async function dependsByGit(folder) {
  pasteReadme(folder);
  run(folder, ["cargo", "run"], toolchain());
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
  run(".", ["cargo", "package", "--allow-dirty", `--target-dir=${folder}`, ...published]);
  check(readdirSync(join(folder, "package")).some((name) => /^quorarium-core-.*\.crate$/.test(name)), "the core is packaged");
}

inFolders([
  { claim: "library: the example page keeps its keys through a reload and a second tab", test: () => inTabs(example, reloads) },
  ...CORE_DISKS.map((sample) => ({ claim: `library: the example page opens ${sample.file}`, test: () => inTabs(example, opensSample(sample)) })),
  { claim: "library: the example page has one writer without Web Locks", test: () => inTabs(example, racesWithoutLocks) },
  { claim: "library: the example page loses nothing to a full quota", test: () => inTabs(example, fillsTheQuota) },
  { claim: "library: the README's examples run from a git URL, natively and in a browser", test: dependsByGit },
  { claim: "library: cargo packages the core and its dependencies", test: packages },
]);
