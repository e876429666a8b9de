// Follows docs/tutorial.md and the links of docs/storage.md, so that the pages cannot drift from the web app.
//
// The tutorial is its own script. In a numbered step, each phrase of `ACTIONS` is performed, and each "quotation" must
// then appear on the screen.

import { readFileSync } from "node:fs";
import { PATIENCE_MS, Visitor, check, same, until } from "./harness.mjs";
import { choose } from "./over-time.mjs";
import { visit } from "./session.mjs";

/** The address that the docs give for the web app. */
const DOCUMENTED = "http://127.0.0.1:8080/";

const read = (name) => readFileSync(new URL(`../../docs/${name}`, import.meta.url), "utf8");
const button = (page, name) => page.getByRole("button", { name, exact: true }).first();
/** A tile wraps between its key and its value, so white space does not count. */
const squeezed = (text) => text.replaceAll(/\s/g, "");

function shows(page, text) {
  return until(`"${text}" on the screen`, async () => squeezed(await page.locator("body").innerText()).includes(squeezed(text)));
}

/** Starts an action of the workbench, and waits until its last stage has played, or a fault has left the run paused. */
export async function played(page, start) {
  const stages = page.locator(".play-stages");
  const before = await stages.getAttribute("data-action");
  await start();
  await until("the action to begin", async () => (await stages.getAttribute("data-action")) !== before);
  await page.locator(".play-stages[data-over=true], .timeline .play.strong").first().waitFor({ timeout: PATIENCE_MS });
}

export async function closeBox(page) {
  await page.keyboard.press("Escape");
  await page.locator(".opened-box").waitFor({ state: "detached" });
}

/** The buttons that start no action in the cluster. */
const WITHOUT_STAGES = ["Cluster", "Over time", "Steady load…", "Run the load", "Inside n2", "Share", "What if…", "Edit"];

/** Goes to the last step with this name. */
export async function openLastStep(visitor, name) {
  await visitor.unfold();
  const row = visitor.page.getByRole("list", { name: "Steps" }).getByRole("button", { name }).last();
  await row.click();
  await row.and(visitor.page.locator("[aria-current]")).waitFor();
}

/** Moves the edited fault to the next stage, and waits for the replay. A move need not change an outcome. */
export async function moveLater(visitor) {
  const stage = () => visitor.page.locator(".run-steps select").last().inputValue();
  const before = await stage();
  await visitor.press("Later");
  await until("another stage", async () => (await stage()) !== before);
  await visitor.page.locator(".edit-summary", { hasText: "changed" }).waitFor();
}

/** Runs the crash test of docs/guides/crash-test.md, until a run without the WAL's fsync has failed. */
export async function failCrashTest(visitor, address) {
  const { page } = visitor;
  await page.goto(`${address}#workbench`);
  await page.locator("[data-layout=workbench] .node.leader").waitFor();
  for (const action of ["Write", "Write"]) await played(page, () => visitor.press(action));
  await visitor.press("Test every crash point");
  await shows(page, "Wherever the power fails, no acknowledged write is lost.");
  await page.getByRole("checkbox", { name: "fsync the WAL" }).first().click();
  await page.locator(".crash-test[data-done=true] td.failed").first().waitFor({ timeout: PATIENCE_MS });
  await shows(page, "Without the WAL's fsync");
}

/** Each phrase, and what a reader does for it. */
const ACTIONS = [
  [/Open <(.+?)>/g, async ({ page }, url, address) => {
    await page.goto(url.replace(DOCUMENTED, address));
    await page.locator("[data-layout=workbench] .node.leader").waitFor();
  }],
  [/choose \*(.+?)\*/g, async (visitor, name) => {
    await visitor.choose("cluster", name);
    await visitor.cluster(/Cluster \d/);
    await visitor.says("is the leader");
  }],
  [/click \*(.+?)\*/gi, (visitor, name) => {
    if (name === "Later") return moveLater(visitor);
    const click = () => visitor.press(name);
    return WITHOUT_STAGES.includes(name) ? click() : played(visitor.page, click);
  }],
  [/click the stage \*(.+?)\*/gi, (visitor, name) => visitor.stage(name)],
  [/click the last step \*(.+?)\*/gi, openLastStep],
  [/click the title \*(.+?)\*/gi, (visitor, name) => visitor.show(name)],
  [/Press Escape/g, ({ page }) => closeBox(page)],
  [/set \*(.+?)\* to \*(.+?)\*/g, ({ page }, setting, _, label) => choose(page, "database", setting, label)],
  [/Open the link in a new tab/g, async (visitor) => {
    const link = await visitor.page.getByLabel("Link", { exact: true }).inputValue();
    const other = await Visitor.arrive(visitor.page.context(), link);
    visitor.page = other.page;
    await button(other.page, "What if…").waitFor();
    same(other.noise, [], "errors in the new tab");
  }],
  [/"(.+?)"/g, ({ page }, text) => shows(page, text)],
];

/** Performs the tutorial's steps, and calls `atImage` with the file name of each image between them. */
export async function followTutorial(visitor, address, atImage) {
  const parts = [...read("tutorial.md").matchAll(/^\d+\. (.+(?:\n {3}.+)*)|^!\[.*\]\(images\/(.+)\)$/gm)];
  check(parts.length > 10, "the tutorial has numbered steps");
  for (const [, lines, image] of parts) {
    if (image) {
      await atImage(image);
      continue;
    }
    const step = lines.replaceAll(/\s+/g, " ");
    const phrases = ACTIONS.flatMap(([phrase, act]) => [...step.matchAll(phrase)].map((match) => ({ match, act })));
    check(phrases.length > 0, `a step has no known action: ${step}`);
    const unused = step.match(/\*.+?\*/g)?.filter((name) => !phrases.some(({ match }) => match[0].includes(name)));
    same(unused ?? [], [], `controls that no known action uses in "${step}"`);
    for (const { match, act } of phrases.sort((one, other) => one.match.index - other.match.index)) {
      await act(visitor, match[1], address, match[2]).catch((cause) => {
        throw new Error(`${match[0]} in the step: ${step}\n${cause.message}`, { cause });
      });
    }
  }
}

/** The links of docs/storage.md, in order, each with a part of the sentence at its step. */
const MOMENTS = {
  "raft-log/2": "entry 9 is unstable",
  "raft-log/8": "The sentinel now has the index and term",
  "inside-the-wal/3": "also covers all earlier records",
  "a-write/4": "Could a power cut still lose it",
  "log-matching/8": "replaces everything after entry 9",
  "a-write/8": "waits in memory, in a batch",
  "database-commit/4": "names its root",
  "database-commit/5": "into copies",
  "database-commit/10": "older meta page overwritten",
  "power-cut/8": "only pet=dog is applied again",
  "snapshot-and-tail/3": "It needs no keys",
  "far-behind/5": "sends a snapshot message",
  "snapshot-and-tail/4": "drops old entries from memory",
  "inside-the-wal/10": "A purge deletes segments",
  "compaction/5": "newest revision stays",
  "file-size/8": "copies the remaining rows",
  "compaction/2": "called a tombstone",
  "power-cut/4": "Its snapshot, a small file",
  "power-cut/6": "cuts off the torn record and replays the WAL",
  "power-cut/7": "rebuilds the key index",
  "zookeeper-log/5": "It is not synced",
  "zookeeper-log/8": "is fuzzy",
  "zookeeper-log/10": "replays the later transactions",
  "growing-database/2": "Each write adds a revision",
  "compact-and-defragment/2": "The part in use falls",
  "growing-database/4": "has reached its quota",
  "compact-and-defragment/4": "Now the file shrinks",
  "zookeeper-autopurge/1": "The data tree stays the same size",
  "inside-the-wal/4": "They share the next one",
  "database-commit/3": "like this one, change no key",
  "ensemble-highest-zxid/10": "synchronizes a majority",
  "empty-entry/4": "That also commits all earlier entries",
  "figure-8/11": "overwrites entry 9",
  "read-index/5": "replies with a number, not with data",
  "pre-vote/10": "its term stays",
  "empty-disk/4": "to commit entry 9, but n3’s log is empty",
  "ensemble-four/4": "four survive only one failure",
};

/** Loads the page at a step of a story, as a click in another document does. */
export async function openStep(page, address, fragment) {
  await page.goto("about:blank");
  await page.goto(`${address}#${fragment}`);
  await page.locator("[data-arrived=true]").waitFor();
}

/** An SVG without a width takes 300 pixels, which is more than the box beside a crash test has. */
async function stripsFit(page, image) {
  const wider = await page.locator(".page-file > svg").evaluateAll((strips) => strips.filter((strip) => strip.clientWidth > strip.parentElement.clientWidth).length);
  same(wider, 0, `strips of pages that are wider than their box, at ${image}`);
}

export const tutorial = [
  {
    claim: "tutorial: every step works as written, and shows what the page quotes",
    // The README opens Welcome first, whose write the workbench keeps.
    test: (place) =>
      visit(place, async (visitor) => {
        await shows(visitor.page, "hello");
        await followTutorial(visitor, place.address, (image) => stripsFit(visitor.page, image));
      }),
  },
  {
    claim: "crash test guide: the test passes, and fails without the WAL's fsync",
    test: (place) =>
      visit(place, async (visitor) => {
        await failCrashTest(visitor, place.address);
        await stripsFit(visitor.page, "the crash test");
      }),
  },
  {
    claim: "storage page: every link opens the moment that the page describes",
    test: (place) =>
      visit(place, async ({ page }) => {
        const fragments = read("storage.md").split(`(${DOCUMENTED}#`).slice(1).map((rest) => rest.split(")")[0]);
        same(fragments, Object.keys(MOMENTS), "the page's links");
        const wrong = [];
        for (const fragment of fragments) {
          await openStep(page, place.address, fragment);
          const sentence = await page.locator(".say h2").textContent();
          if (!sentence.includes(MOMENTS[fragment])) wrong.push(`#${fragment}: ${sentence}`);
        }
        same(wrong, [], "links to another moment");
      }),
  },
];
