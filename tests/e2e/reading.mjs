// Tests that a directory written by the simulator opens while the cluster keeps running, and that the CLI's report
// agrees with the web app's.

import { execFileSync } from "node:child_process";
import { mkdir, mkdtemp, readFile, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { CLI, check, chooseDirectory, moment, same, until } from "./harness.mjs";
import { accessible, picture, onEveryScreen } from "./looks.mjs";
import { referenceData } from "./reference.mjs";
import { visit } from "./session.mjs";

const FIXTURE = new URL("./fixtures/n1.tar.gz", import.meta.url);
const FLIPPED = new URL("./fixtures/n1-flipped.tar.gz", import.meta.url);
const PASSWORD = "zq".repeat(12);

/** Gives the page a file as `importFile` takes it; resolves to the summary with text for numbers. */
export function importBytes(page, name, bytes) {
  return page.evaluate(
    async ([name, base64]) => {
      const bytes = Uint8Array.from(atob(base64), (one) => one.charCodeAt(0));
      const found = await window.quorarium.importFile(new File([bytes], name));
      return JSON.parse(JSON.stringify(found, (_, one) => (typeof one === "bigint" ? `${one}` : one)));
    },
    [name, bytes.toString("base64")],
  );
}

/** Numbers as text, so that 64 bits compare whole. */
const texts = (json) => json.replaceAll(/([:[,]\s*)(-?\d+)(?=\s*[,}\]])/g, '$1"$2"');
const asTexts = (value) => JSON.parse(texts(JSON.stringify(value)));

/** Clicks a button and returns the downloaded file. */
export async function saved(page, name) {
  const button = page.getByRole("button", { name });
  await button.waitFor();
  const coming = page.waitForEvent("download");
  await button.click();
  const download = await coming;
  return { name: download.suggestedFilename(), bytes: await readFile(await download.path()) };
}

/** Shows the screen on which files are chosen. */

/** Waits for a verdict that contains these words. */
export const verdict = (page, hasText) => page.locator(".reading h1", { hasText }).waitFor();

/** The flipped-bit sample of an engine: its verdict, its repair, and the restored value in a running cluster. */
async function jello(visitor, { engine, open, key, answer }) {
  const { page } = visitor;
  const primary = page.locator(".reading .strong");
  await open(page);
  await verdict(page, `One flipped bit turned hello into jello, and ${engine} refuses to start.`);
  same(await page.locator(".dump .hit").allInnerTexts(), ["6a", "j", "Value jello"], "the damaged byte");
  for (const [width, height] of [[390, 844], [1280, 720], [1440, 900]]) {
    await page.setViewportSize({ width, height });
    const bit = await page.locator(".bit.broken").boundingBox();
    const tab = await page.locator(".reading-body").boundingBox();
    check(bit.y + bit.height <= tab.y + tab.height, `the flipped bit is in view at ${width}×${height}`);
  }
  const text = await page.locator(".reading").innerText();
  check(!text.includes("`") && !text.includes("quorarium repair"), `no backtick and no command: ${text}`);
  same(await primary.allInnerTexts(), ["Repair"], "the primary button");
  await primary.click();
  await verdict(page, `Proved: jello is hello again, and ${engine} starts.`);
  same(await page.locator(".dump .hit").allInnerTexts(), ["68", "h", "Value hello"], "the restored byte");
  same(await primary.allInnerTexts(), ["Boot the repaired copy"], "the primary button, which keeps the focus");
  await page.keyboard.press("Enter");
  await page.locator(".exchange", { hasText: `get ${key}` }).locator(".said", { hasText: "hello" }).waitFor();
  same(await visitor.type(`get ${key}`), answer, "the user's own read, without Play");
  same((await visitor.call("steps")).find((row) => row.outcome).text, "Start from the files", "the first step");
  same(visitor.noise, [], "nothing went wrong on the page");
}

/** The log of a real server lacks a segment. */
const DAMAGED = "E20_wal_missing_middle_segment.tar.gz";
/** Another server has deleted the first segments of its log. */
const LONG = "A6_purged.tar.gz";

/** A directory that a real server wrote. */
async function recorded(name) {
  return { name, bytes: await readFile(referenceData(`corpus/etcd/${name}`)) };
}

/** A damaged directory on a screen, and what the page can make of it. */
async function shown(visitor, screen) {
  const { page } = visitor;
  const { name, bytes } = await recorded(DAMAGED);
  await visitor.call("pause");
  await importBytes(page, name, bytes);
  const tab = (name) => page.locator(".reading").getByRole("tab", { name });
  await page.getByRole("button", { name: "Repair", exact: true }).waitFor();
  await picture(visitor, screen, "reading-1-damage");
  await accessible(visitor, "damage");
  await page.getByRole("button", { name: "Repair", exact: true }).click();
  await page.locator(".notes li").first().waitFor();
  await picture(visitor, screen, "reading-2-repaired");
  await accessible(visitor, "repaired");
  await tab("Export").click();
  await picture(visitor, screen, "reading-3-export");
  await page.getByRole("button", { name: "Export", exact: true }).click();
  await page.locator(".notes li").first().waitFor();
  await picture(visitor, screen, "reading-4-exported");
  await accessible(visitor, "exported");
  const long = await recorded(LONG);
  await importBytes(page, long.name, long.bytes);
  await tab("Records").click();
  await page.locator(".wal-table tbody tr:not(.segment)").nth(5).click();
  await page.locator(".reading .record").waitFor();
  await picture(visitor, screen, "reading-5-records");
  await accessible(visitor, "records");
  await tab("Keys").click();
  await page.locator(".reading .lifelines .tile").first().waitFor();
  await picture(visitor, screen, "reading-6-keys");
  await accessible(visitor, "keys");
  await tab("Pages").click();
  await page.locator(".reading .page-tree").waitFor();
  await picture(visitor, screen, "reading-7-pages");
  await accessible(visitor, "pages");
}

/** Opens a directory that a scenario leaves, and checks that the record with a password is masked until *Reveal*. */
async function maskedRecord({ page }, scenario, record) {
  const folder = await mkdtemp(join(tmpdir(), "quorarium-"));
  try {
    await writeFile(join(folder, "run.scn"), scenario);
    execFileSync(CLI, ["run", "run.scn", "--export-node", "n1", "--out", "n1"], { cwd: folder });
    await importBytes(page, "n1.tar.gz", execFileSync("tar", ["-cz", "n1"], { cwd: folder }));
  } finally {
    await rm(folder, { recursive: true });
  }
  const characters = async () => (await page.locator(".reading .hex .chars").allTextContents()).join("");
  await page.locator(".reading").getByRole("tab", { name: "Records" }).click();
  await page.locator(".wal-table tbody tr", { hasText: record }).click();
  await until("masked bytes", async () => (await characters()).includes("••••"));
  check(!(await characters()).includes("qzq") && !(await page.content()).includes(PASSWORD), "the password is masked");
  await page.locator("p.secrets").getByRole("button", { name: "Reveal" }).click();
  await until("the revealed bytes", async () => (await characters()).includes(PASSWORD));
}

export const reading = [
  ...[
    // The call adds the user `root` with the password.
    ["etcd", "auth_user_add", `cluster etcd nodes=1 version=3.4.23 segment=32KB auth-token=simple
      1s client 1 on n1 call Auth/UserAdd ${btoa(`\n\x04root\x12\x18${PASSWORD}`)}\n2s end\n`],
    ["ZooKeeper", "/vault", `cluster zookeeper\n1s create /vault data digest:root:${PASSWORD}:r\n2s end\n`],
  ].map(([engine, record, scenario]) => ({
    claim: `Records masks a password until it is revealed: ${engine}`,
    test: (place) => visit(place, (visitor) => maskedRecord(visitor, scenario, record)),
  })),
  ...onEveryScreen("an opened directory, its repair and its export fit the screen", shown),
  ...[
    {
      engine: "etcd",
      open: (page) => page.evaluate(() => (location.hash = "#sample/etcd-flipped")),
      key: "greeting",
      answer: "greeting\nhello",
    },
    {
      engine: "ZooKeeper",
      open: async (page) => {
        await chooseDirectory(page);
        await page.getByRole("group", { name: "ZooKeeper" }).getByRole("button", { name: "One flipped bit" }).click();
      },
      key: "/greeting",
      answer: "hello",
    },
  ].map((sample) => ({
    claim: `hello turns into jello, is repaired and boots: ${sample.engine}`,
    test: (place) => visit(place, (visitor) => jello(visitor, sample)),
  })),
  {
    claim: "importFile gives what inspect prints, and the world goes on behind it",
    journey: true,
    test: (place) =>
      visit(place, async (visitor) => {
        const bytes = await readFile(FIXTURE);
        await visitor.hurry();
        const before = await visitor.state();
        const found = await importBytes(visitor.page, "n1.tar.gz", bytes);
        same(found.kind, "etcd", "what it is");
        same(found.wal.hard_state.commit, found.wal.last_index, "its log is committed");
        await until("the world to go on", async () => (await visitor.state()).event > before.event);
        const { page } = visitor;
        await verdict(page, "No damage was found, and etcd starts.");
        await page.getByRole("button", { name: "Back to the cluster" }).click();
        await page.locator(".reading").waitFor({ state: "detached" });
        const directory = await mkdtemp(join(tmpdir(), "quorarium-reading-"));
        try {
          await writeFile(join(directory, "n1.tar.gz"), bytes);
          const words = ["inspect", "--json", join(directory, "n1.tar.gz")];
          const said = JSON.parse(texts(execFileSync(CLI, words, { encoding: "utf8" })));
          check(said.space, "both say what takes the space");
          same(asTexts(found), said, "page and command line");
        } finally {
          await rm(directory, { recursive: true });
        }
      }),
  },
  {
    claim: "a directory boots as a running cluster, and is shared as a file",
    test: (place) =>
      visit(place, async (visitor) => {
        const { page } = visitor;
        await visitor.hurry();
        await visitor.output("put own session");
        await importBytes(page, "n1.tar.gz", await readFile(FIXTURE));
        await verdict(page, "etcd starts");
        const keys = await page.locator(".reading").innerText();
        check(keys.includes("member"), "it is open");
        await page.getByRole("button", { name: "Boot as a cluster" }).click();
        await page.locator(".notice", { hasText: "These servers boot from your files." }).waitFor();
        same(await page.locator(".reading").count(), 0, "the directory is closed");
        const { playing, nodes } = await visitor.state();
        same([playing, nodes.length], [true, 1], "one server, which runs without Play");
        await until("it to lead", async () => (await visitor.state()).leader === "n1");
        await page.locator(".inside .database .tile.hue").first().waitFor();
        const rows = await page.locator(".inside .database .tile.hue").evaluateAll((all) => all.map((one) => one.title));
        same([rows.at(-1), await page.locator("#server-n1 .value").textContent()], ["config/colour=green", "green"], "the newest value in the files");
        await page.getByRole("button", { name: "Share" }).click();
        await page.getByText("a link carries no disks").waitFor();
        await page.getByRole("button", { name: "Save to a file" }).waitFor();
        await page.keyboard.press("Escape");
        await visitor.choose("cluster", "Back to my cluster");
        await until("the visitor's own", async () => (await visitor.state()).nodes.length === 3);
        same(await visitor.output("get own"), "own\nsession", "it is as it was");
      }),
  },
  {
    claim: "the members in one folder are compared, and the visitor opens one and returns",
    test: (place) =>
      visit(place, async (visitor) => {
        const { page } = visitor;
        const cluster = await mkdtemp(join(tmpdir(), "quorarium-cluster-"));
        try {
          for (const member of ["a", "b"]) {
            await mkdir(join(cluster, member));
            execFileSync("tar", ["xzf", FIXTURE.pathname, "-C", join(cluster, member)]);
          }
          await chooseDirectory(page);
          await page.locator(".choice input").nth(1).setInputFiles(cluster);
          await page.getByRole("heading", { name: "The members agree" }).waitFor();
          await page.getByRole("button", { name: "/b/" }).click();
          await page.locator(".reading").getByRole("tab", { name: /^Overview ✓/ }).waitFor();
          const name = await page.locator(".reading h2").first().innerText();
          check(name.includes("/b/"), `its name tells which: ${name}`);
          await page.getByRole("button", { name: "All directories" }).click();
          await page.locator(".member .strong", { hasText: "/a/" }).waitFor();
        } finally {
          await rm(cluster, { recursive: true });
        }
      }),
  },
  {
    claim: "a folder that is dropped opens",
    test: (place) =>
      visit(place, async (visitor) => {
        const { page } = visitor;
        const folder = await mkdtemp(join(tmpdir(), "quorarium-dropped-"));
        try {
          execFileSync("tar", ["xzf", FIXTURE.pathname, "-C", folder]);
          const devtools = await page.context().newCDPSession(page);
          const data = { items: [], files: [folder], dragOperationsMask: 1 };
          const drag = (type) =>
            devtools.send("Input.dispatchDragEvent", { type, x: 300, y: 300, data });
          // Unlike a mouse, these events do not find a new target if the first layout replaces theirs.
          await page.locator("[data-layout=welcome] .node").first().waitFor();
          await drag("dragEnter");
          await drag("dragOver");
          await page.locator("body[data-drop]").waitFor();
          await drag("drop");
          await page.locator(".reading").getByRole("tab", { name: /^Overview ✓/ }).waitFor();
          same(await page.locator("body[data-drop]").count(), 0, "nothing is dragged any more");
        } finally {
          await rm(folder, { recursive: true });
        }
      }),
  },
  {
    claim: "a chosen archive shows its records beside their bytes and its keys as of a revision",
    test: (place) =>
      visit(place, async (visitor) => {
        const { page } = visitor;
        await chooseDirectory(page);
        await page.locator(".choice input").first().setInputFiles(FIXTURE.pathname);
        await page.locator(".reading").getByRole("tab", { name: "Records" }).click();
        await page.getByLabel("Go to index").fill("4");
        await page.getByLabel("Go to index").press("Enter");
        const picked = page.locator(".wal-table tr[aria-selected=true]");
        await picked.waitFor();
        check((await picked.innerText()).includes("4/"), "entry 4 is chosen");
        check((await page.locator(".reading .hex .byte").count()) > 32, "its bytes are there");
        await page.locator(".reading").getByRole("tab", { name: "Keys" }).click();
        await page.locator(".keys-table tbody tr").first().waitFor();
        await page.locator(".keys-table .pick").first().click();
        await page.locator(".keys-table tr.whole").first().waitFor();
        await page.getByLabel("At revision").fill("3");
        await page.getByLabel("At revision").press("Enter");
        await until("the older keys", async () =>
          (await page.locator(".keys-head").innerText()).includes("revision 3 of 8"),
        );
        await page.getByLabel("At revision").fill("99");
        await page.getByLabel("At revision").press("Enter");
        await page.getByText("revision 99 does not exist yet").waitFor();
      }),
  },
  {
    claim: "a directory of ZooKeeper shows its nodes after any transaction, and its log",
    test: (place) =>
      visit(place, async (visitor) => {
        const { page } = visitor;
        const bytes = await readFile(new URL("./fixtures/zookeeper.tar.gz", import.meta.url));
        const found = await importBytes(page, "zookeeper.tar.gz", bytes);
        same(found.restored_zxid, "0x2", "the last transaction");
        await page.locator(".reading").getByRole("tab", { name: "Nodes" }).click();
        const greeting = page.locator(".keys-table tbody tr").filter({ hasText: "/greeting" });
        check((await greeting.innerText()).includes('"hello world"'), "the node with its data");
        await greeting.getByRole("button").click();
        await page.locator(".stat").getByText("dataVersion").waitFor();
        await page.getByLabel("After transaction").fill("0x1");
        await page.getByLabel("After transaction").press("Enter");
        await greeting.getByText('"hello"', { exact: true }).waitFor();
        await page.locator(".reading").getByRole("tab", { name: "Records" }).click();
        await page.locator(".wal-table tbody tr").filter({ hasText: "setData" }).click();
        await page.locator(".reading .fields").getByText("path", { exact: true }).hover();
        check((await page.locator(".reading .hex .byte.lit").count()) > 0, "the field's bytes are lit");
        await page.locator(".reading").getByRole("tab", { name: /^Overview ✓/ }).click();
        await verdict(page, "No damage was found, and ZooKeeper starts.");
        await page.locator(".reading").getByRole("tab", { name: "Export" }).click();
        await page.getByLabel("Up to transaction").fill("0x1");
        await page.getByRole("button", { name: "Export", exact: true }).click();
        const exported = await saved(page, /^Download \.tar\.gz/);
        const again = await importBytes(page, exported.name, exported.bytes);
        same(again.restored_zxid, "0x1", "the last transaction of the new directory");
      }),
  },
  {
    claim: "a database shows its pages and the rows on them beside their bytes",
    test: (place) =>
      visit(place, async (visitor) => {
        const { page } = visitor;
        await importBytes(page, "n1.tar.gz", await readFile(FIXTURE));
        await page.locator(".reading").getByRole("tab", { name: "Pages" }).click();
        const row = page.locator(".pieces tbody tr");
        await row.first().waitFor();
        check((await row.first().innerText()).includes("meta"), "the first page is a meta page");
        // So small a database has its buckets in one page.
        await row.filter({ hasText: "all buckets" }).first().click();
        const fields = page.locator(".reading .fields");
        await fields.getByText(/^value \d+\.key 0\.main$/).first().waitFor();
        await fields.getByText(/^value \d+\.value 0\.mod_revision$/).first().hover();
        check((await page.locator(".reading .hex .byte.lit").count()) > 0, "the field's bytes are lit");
        same(await page.getByLabel("File").inputValue(), "member/snap/db", "the file");
      }),
  },
  {
    claim: "an opened directory has the pictures of a running server, and they lead to records, pages and revisions",
    test: (place) =>
      visit(place, async (visitor) => {
        const { page } = visitor;
        await importBytes(page, "n1.tar.gz", await readFile(FIXTURE));
        const tab = (name) => page.locator(".reading").getByRole("tab", { name });
        await tab("Records").click();
        await page.locator(".reading .file-bar svg").first().click({ position: { x: 1, y: 5 } });
        const picked = page.locator(".wal-table tr[aria-selected=true]");
        await picked.waitFor();
        same(await picked.locator(".offset").innerText(), "0", "the first record");
        await page.getByRole("button", { name: "Next record" }).click();
        await picked.filter({ hasText: "metadata" }).waitFor();
        const stored = await page.locator(".record h3 .mono").innerText();
        same(await page.locator(".chain > .selected").innerText(), `crc ${stored.trim()}`, "the link of that record");
        await tab("Pages").click();
        await page.locator('.reading .tree-page[data-page="1"]').click();
        await picked.filter({ hasText: "meta" }).waitFor();
        same(await picked.locator(".offset").innerText(), "4096", "the second page");
        await tab("Keys").click();
        same(await page.locator(".reading .lifelines .compacted").count(), 0, "nothing is compacted");
        await page.getByLabel("Drag to preview").fill("2");
        await page.locator(".reading .lifelines .compacted:not(.tombstone)").first().waitFor();
        await page.getByText("keeps revision 4, which a read at 4 returns").waitFor();
        await page.getByRole("columnheader", { name: "version" }).waitFor();
        const last = page.locator(".keys-table .pick").last();
        await last.click();
        const lifelines = page.locator(".reading .lifelines");
        await lifelines.getByRole("group", { name: await last.textContent(), exact: true }).waitFor();
      }),
  },
  {
    claim: "damage leads to the bytes of its record",
    test: (place) =>
      visit(place, async (visitor) => {
        const { page } = visitor;
        const bytes = await readFile(FLIPPED);
        await importBytes(page, "n1-flipped.tar.gz", bytes);
        await page.locator(".dump .octets .hit").waitFor();
        await page.locator(".closeup").getByRole("button", { name: /bytes at offset \d+ of .*\.wal/ }).click();
        await page.locator(".wal-table tr[aria-selected=true] .crc-bad").waitFor();
        await page.locator(".reading .record .hex").waitFor();
        await page.locator(".reading").getByRole("tab", { name: "Keys" }).click();
        await page.locator(".reading .advice", { hasText: "crc mismatch" }).waitFor();
        await page.locator(".reading .advice").getByRole("button", { name: "Repair it" }).waitFor();
        await page.locator(".keys-table", { hasText: "greeting" }).waitFor();
      }),
  },
  {
    claim: "a damaged directory is repaired and saved, and the new file is sound and boots as a cluster",
    journey: true,
    test: async (place) => {
      const source = await recorded(DAMAGED);
      await visit(place, async (visitor) => {
        const { page } = visitor;
        await importBytes(page, source.name, source.bytes);
        const tab = (name) => page.locator(".reading").getByRole("tab", { name });
        await verdict(page, "A log file is missing (1 of 2 findings), and etcd refuses to start.");
        await page.getByRole("button", { name: "Show this finding" }).first().click();
        await page.locator(".closeup", { hasText: "byte for byte" }).waitFor({ state: "detached" });
        await page.getByRole("button", { name: "Repair", exact: true }).click();
        await verdict(page, "Not proved: etcd starts, but its data may be wrong.");
        const notes = await page.locator(".notes").innerText();
        check(notes.includes("a server will serve revision 272"), "what is left");
        check(!notes.includes("not kept:"), "the database has what the missing segment had");
        const repaired = await saved(page, /^Download \.tar\.gz/);
        await page.getByRole("heading", { name: repaired.name.replace(".tar.gz", "") }).waitFor();
        await page.getByRole("button", { name: "Show the original" }).click();
        await verdict(page, "refuses to start");
        await page.getByRole("button", { name: "Back to the cluster" }).click();
        await importBytes(page, repaired.name, repaired.bytes);
        await tab(/^Overview ✓/).waitFor();
        await page.getByRole("button", { name: "Boot as a cluster" }).click();
        await page.locator(".notice", { hasText: "These servers boot from your files." }).waitFor();
        await visitor.call("play", 10);
        await until("it to lead", async () => (await visitor.state()).leader === "n1");
        const keys = await visitor.output("get '' --from-key --keys-only");
        check(keys.split("\n").length > 10, `its keys are served: ${keys}`);
        same(visitor.noise, [], "nothing went wrong on the page");
      });
    },
  },
  {
    claim: "a repair that loses data says so and lists the loss",
    test: async (place) => {
      const source = await recorded("E02_wal_trunc_midrecord.tar.gz");
      await visit(place, async ({ page }) => {
        await importBytes(page, source.name, source.bytes);
        await page.getByRole("button", { name: "Repair", exact: true }).click();
        await verdict(page, "Lost: etcd starts, but data is missing.");
        await page.locator(".notes li", { hasText: "not kept:" }).first().waitFor();
      });
    },
  },
  {
    claim: "the state of a directory is exported as a snapshot file up to a revision",
    test: (place) =>
      visit(place, async (visitor) => {
        const { page } = visitor;
        await importBytes(page, "n1.tar.gz", await readFile(FIXTURE));
        await page.locator(".reading").getByRole("tab", { name: "Export" }).click();
        await page.getByLabel("Up to revision").fill("99");
        await page.getByRole("button", { name: "Export", exact: true }).click();
        await page.locator(".making .fatal").waitFor();
        await page.getByLabel("Up to revision").fill("3");
        await page.getByRole("button", { name: "Export", exact: true }).click();
        const { name, bytes } = await saved(page, /^Download \.db/);
        same(name, "n1-exported.db", "the name");
        const found = await importBytes(page, name, bytes);
        same([found.kind, found.revision], ["etcd-snapshot", "3"], "what it is");
        await page.locator(".reading").getByRole("tab", { name: /^Overview ✓/ }).waitFor();
      }),
  },
  {
    claim: "a scenario opens from a file, however its editor saved it",
    test: (place) =>
      visit(place, async ({ page }) => {
        const text = "\ufeff# Saved on Windows\r\ncluster etcd nodes=5 seed=3\r\n1s put a 1\r\n";
        // Real files: a buffer reaches the browser as text, which takes a busy machine half a minute for the long one.
        const folder = await mkdtemp(join(tmpdir(), "quorarium-scenarios-"));
        const open = async (name, buffer) => {
          await writeFile(join(folder, name), buffer);
          await chooseDirectory(page);
          await page.locator(".choice input").first().setInputFiles(join(folder, name));
        };
        try {
          await open("latin.scn", Buffer.from("# caf\u00e9\ncluster etcd nodes=5\n", "latin1"));
          await page.getByText("not valid UTF-8").waitFor();
          await open("endless.scn", Buffer.alloc(34_000_000, "#"));
          await page.getByText("the file has 34000000 bytes").waitFor();
          await open("mine.scn", Buffer.from(text, "utf16le"));
          await page.locator(".cluster", { hasText: "5 servers" }).waitFor();
        } finally {
          await rm(folder, { recursive: true });
        }
        await page.locator("#server-n5", { hasText: "not started" }).waitFor();
        await page.locator("#prompt").fill("cluster etcd nodes=2 seed=1");
        await page.locator("#prompt").press("Enter");
        await page.locator(".cluster", { hasText: "2 servers" }).waitFor();
      }),
  },
  {
    claim: "what is no data directory is refused in words, and closing returns to the cluster",
    test: (place) =>
      visit(place, async (visitor) => {
        const { page } = visitor;
        const said = await importBytes(page, "a.txt", Buffer.from("hello")).then(String, String);
        check(said.includes("no data directory found"), `refused with: ${said}`);
        await page.locator(".reading .fatal").waitFor();
        await page.keyboard.press("Escape");
        await until("the cluster", async () => (await page.locator(".reading").count()) === 0);
        await moment();
        same(visitor.noise, [], "nothing went wrong behind it");
      }),
  },
];
