// Tests the course map, the challenges, frames, and the editor for teachers.

import { execFile } from "node:child_process";
import { readFile, readdir } from "node:fs/promises";
import { promisify } from "node:util";
import { CLI, Visitor, check, inWindow, same, until } from "./harness.mjs";
import { accessible, onEveryScreen, screenshot } from "./looks.mjs";
import { visit } from "./session.mjs";

const LAPTOP = { viewport: { width: 1280, height: 720 } };
const CHALLENGES = "www/scenarios/challenge";

const button = (page, name) => page.getByRole("button", { name, exact: true });
const open = (page, hash) => page.evaluate((hash) => (location.hash = hash), hash);
const says = (page, hasText) => page.locator("main:has([data-arrived=true]) .say h2", { hasText }).waitFor();
const hasMoves = (page, count) => page.locator(`main:has([data-arrived=true]) .way li:nth-child(${count + 1}) [aria-current]`).waitFor();
const at = (place, hash, test, options = LAPTOP) => visit({ address: place.address + hash }, test, options);

/** Makes moves from the start with clicks: first on the server, if the move has one, and then on its button. */
async function play(page, moves) {
  for (const [number, move] of moves.entries()) {
    const server = /\bn\d\b/.exec(move);
    if (server) await page.locator(`#server-${server[0]}`).click();
    await page.locator(`[data-move="${move}"]`).click();
    await hasMoves(page, number + 1);
  }
}

/** Opens a challenge of the site, and returns its solution. */
async function challenge(page, name) {
  const text = await readFile(`${CHALLENGES}/${name}.scn`, "utf8");
  await open(page, `#challenge/${name}`);
  await page.locator(".top h1", { hasText: text.split("\n")[0].slice(2) }).waitFor();
  await hasMoves(page, 0);
  // The CLI prints the moves as the buttons name them.
  const { stdout } = await promisify(execFile)(CLI, ["run", `${CHALLENGES}/${name}.scn`, "--json"]);
  return JSON.parse(stdout).challenge.moves.map(({ command }) => command);
}

/** Returns what the open Share card offers under a name, and closes the card. */
async function shared(page, name) {
  await button(page.locator(".share-card"), name).click();
  const text = await until(name, () => page.locator(".link-box :is(input, textarea)").inputValue());
  await page.keyboard.press("Escape");
  return text;
}

/** Judges a link with the CLI. */
const judged = (file, link) =>
  new Promise((resolve) => {
    execFile(CLI, ["run", file, "--attempt", link], (error, stdout, stderr) => resolve([error?.code ?? 0, (stdout + stderr).trim().split("\n").at(-1)]));
  });

async function firstLesson({ page }) {
  await page.getByRole("link", { name: "Start the course" }).click();
  await says(page, "stores one value");
  same(await page.locator(".node .glyph:visible, .logs").count(), 0, "roles and logs before their words");
  await page.locator(".way li:nth-child(5) button").click();
  await says(page, "click n1 to crash it");
  await page.locator("#server-n1").click();
  await says(page, "n1 is down");
  await page.locator(".say [data-ref=client]").hover();
  await page.locator(".worlds [data-name~=client][data-lit=held]").waitFor();
  await button(page, "Next").click();
  await button(page, "Nothing").click();
  await page.locator(".answers", { hasText: /^Not quite\. The answer is “red”\. A crash/ }).waitFor();
  await page.locator(".way li:last-child button").click();
  await says(page, "one crash stopped");
  await page.getByRole("link", { name: "‹ Course" }).click();
  await page.reload();
  await page.locator(".resume", { hasText: /Three servers.*Continue/ }).waitFor();
  same(await page.locator(".chapter a:has(.done) span").allInnerTexts(), ["One server, one value"], "the ticks");
  await page.locator(".resume").click();
  await says(page, "three servers");
}

async function oneChallenge({ page }, context) {
  const solution = await challenge(page, "ok-means-ok");
  await play(page, ["crash n1"]);
  await button(page, "Undo").click();
  await hasMoves(page, 0);
  await button(page, "Hint").click();
  await page.locator(".news.hint", { hasText: "Hint 1 of 2" }).waitFor();
  await play(page, solution);
  await says(page, "Solved in 8 moves");
  await button(page, "Copy link to my solution").click();
  const link = await shared(page, "Link");
  await button(page, "Try the same moves without the bug").click();
  await says(page, "the same moves fail");
  same(await judged(`${CHALLENGES}/ok-means-ok.scn`, link), [0, "solved in 8 moves"], "the CLI's verdict");
  await says((await Visitor.arrive(context, link)).page, "Solved in 8 moves");
  await open(page, "#course");
  await page.locator(".tasks a:has(.done)", { hasText: "OK means OK" }).waitFor();
}

async function keptAttempt({ page }) {
  await challenge(page, "timed-out");
  await play(page, ["restart n1", "crash n1", "campaign n2"]);
  await page.reload();
  await hasMoves(page, 3);
  await page.getByRole("link", { name: "‹ Course" }).click();
  await page.locator(".resume").waitFor();
  await page.goBack();
  await hasMoves(page, 3);
  await page.locator(".news.lost", { hasText: "Dead end" }).getByRole("button", { name: "Undo move 3" }).click();
  await hasMoves(page, 2);
  same(await page.locator(".dead-end").count(), 0, "dead ends after the undo");
  await button(page, "Start over").click();
  await hasMoves(page, 0);
  await page.reload();
  await hasMoves(page, 0);

  await open(page, "#exercise/member-down");
  for (const line of ["export NOTE='a b'", "echo $NOTE"]) {
    await page.locator("#prompt").fill(line);
    await page.keyboard.press("Enter");
  }
  await page.locator(".way li:nth-child(3) [aria-current]").waitFor();
  await page.reload();
  await page.locator(".scrollback pre", { hasText: /^a b\s*$/ }).waitFor();
}

async function unreachedStep({ page }) {
  await button(page, "Write a story").click();
  await until("the template", async () => (await page.locator("textarea").inputValue()).startsWith("# My lesson"));
  await page.locator("textarea").fill("# Stuck\ncluster etcd nodes=3\n1s when leader look logs n1 note First.\n2s when down n2 note Second.\n");
  await button(page, "Run").click();
  await says(page, "First.");
  await button(page, "Next").click();
  await page.locator(".say [role=alert]", { hasText: "Note 2 is never reached. Line 4 waits for down n2" }).waitFor();
  await button(page, "Back").click();
  await says(page, "First.");
}

async function everyChallenge({ page }) {
  const names = (await readdir(CHALLENGES)).map((file) => file.replace(".scn", ""));
  same(names.length, 12, "challenges");
  for (const name of names) {
    const solution = await challenge(page, name);
    await play(page, solution);
    await says(page, `Solved in ${solution.length} moves`);
  }
}

async function search({ page }, terms) {
  for (const term of terms) {
    await page.getByRole("searchbox").fill("zzyzx");
    await page.locator("a.row, a.tale").first().waitFor({ state: "detached" });
    await page.getByRole("searchbox").fill(term);
    await until(`a lesson about ${term}`, () => page.locator("a:is(.row, .tale)").count());
  }
}

async function framed({ page }, context) {
  await says(page, "appends the entry");
  await button(page, "Copy link").click();
  const frame = await shared(page, "For a web page");
  check(frame.includes('height="680"'), frame);
  const host = await context.newPage();
  await host.setViewportSize({ width: 700, height: 720 });
  await host.goto(new URL("nothing", page.url()).href);
  await host.setContent(`<body style="margin: 0">${frame}`);
  const inside = host.frameLocator("iframe");
  await says(inside, "appends the entry");
  await inside.locator(".go > :last-child").click();
  await says(inside, "stores the entry and confirms");
  for (const part of [".say", ".stage", ".logs"]) {
    const { y, height } = await inside.locator(part).boundingBox();
    check(y + height <= 682, `${part} ends at ${y + height}`);
  }
  await screenshot(host, "frame", "lesson");
  await host.setContent(`<body style="margin: 0">${frame.replace(/#[^"]+/, "#challenge/take-the-lead")}`);
  await hasMoves(inside, 0);
  await play(inside, ["restart n3", "crash n1", "campaign n3"]);
  await says(inside, "Solved in 3 moves");
  await host.setContent(`<body style="margin: 0">${frame.replace(/#[^"]+/, "#challenge/figure-8")}`);
  await hasMoves(inside, 0);
  await play(inside, ["crash n2 during replication", "campaign n1"]);
  const bottom = (await inside.locator(".go").boundingBox()).y;
  for (const part of [".news", ".logs"]) {
    const { y, height } = await inside.locator(part).boundingBox();
    check(y >= 0 && y + height <= bottom, `${part} is out of sight`);
  }
  await screenshot(host, "frame", "challenge");
}

async function ownLesson({ page }) {
  await button(page, "Write a story").click();
  const area = page.locator("textarea");
  await until("the template", async () => (await area.inputValue()).startsWith("# My lesson"));
  const text = (await area.inputValue()).replace("Does this write succeed?", "Will it work?");
  await area.fill(text);
  await area.evaluate((area, place) => area.setSelectionRange(place, place), text.indexOf("Will it"));
  await button(page, "Run to here").click();
  await says(page, "Will it work?");
  await page.reload();
  await says(page, "Will it work?");
  await page.locator(".way li:last-child button").click();
  await says(page, "two of three disks");
  await button(page, "Copy link").click();
  const link = await shared(page, "Link");
  await inWindow(async (context) => {
    const student = (await Visitor.arrive(context, link)).page;
    await says(student, "two of three disks");
    await student.locator(".way li:nth-child(3) button").click();
    await button(student, "Yes").click();
    await student.locator(".answers", { hasText: "Correct. n1 and n2" }).waitFor();
  });
  await button(page, "Edit").click();
  same(await area.inputValue(), text, "the draft");
}

async function ownChallenge({ page }) {
  const file = "www/scenarios/my-challenge.scn";
  const run = async (text, moves) => {
    await page.locator("textarea").fill(text);
    await button(page, "Run").click();
    await hasMoves(page, 0);
    await play(page, moves);
    await button(page, "Copy link").click();
    const link = await shared(page, "Link");
    await button(page, "Edit").click();
    return judged(file, link);
  };
  await button(page, "Write a story").click();
  await until("the template", async () => (await page.locator("textarea").inputValue()).startsWith("# My lesson"));
  await button(page, "New challenge").click();
  await button(page, "Replace your text?").click();
  await until("the other template", async () => (await page.locator("textarea").inputValue()).startsWith("# My challenge"));
  const text = await page.locator("textarea").inputValue();
  same(await run(text, ["restart n1", "campaign n1", "on n1 put color blue"]), [0, "solved in 3 moves"], "a solution");
  same(await run(text, ["restart n1"]), [1, "not solved after 1 move"], "an unfinished attempt");
  const [code, message] = await run(text.replace("answer 'put color blue' OK", "up n1"), ["restart n1"]);
  check(code === 2 && message.includes("not for this challenge"), `an edited goal: ${code} ${message}`);
}

async function looks(visitor, screen) {
  const { page } = visitor;
  const still = { page, state: async () => ({ playing: false }) };
  const look = async (name, ready) => {
    await page.locator(ready).first().waitFor();
    await screenshot(page, screen, `course-${name}`);
    same(await page.evaluate(() => document.documentElement.scrollWidth - innerWidth), 0, `pixels beside the screen (${name})`);
    await accessible(still, name);
  };
  await open(page, "#course");
  await look("map", ".resume");
  await open(page, "#three-servers/10");
  await look("lesson", "[data-arrived=true] .target");
  await open(page, "#inside-the-wal/5");
  await look("record", "[data-arrived=true] .sectors");
  await play(page, (await challenge(page, "ok-means-ok")).slice(0, 2));
  await look("challenge", ".goals .met");
}

/** What the pictures draw for a sentence: an address, a selector and its text. */
const DRAWN = [
  ["power-cut/4", ".snap .metadata", "term 2 · members: 3"],
  ["inside-the-wal/2", ".named-fields th", "HardState"],
  ["inside-the-wal/5", ".sectors .missing", "only zeros"],
  ["inside-the-wal/7", ".named-fields td", "value bat"],
  ["snapshot-and-tail/1", ".note.limit", "1001"],
  ["far-behind/2", ".logs-hollow", "compacted"],
  ["raft-log/8", ".array-name", "Compact(10)"],
  ["file-size/4", ".jobs [aria-current]", "queued"],
  ["etcd-and-zookeeper/2", ".tree .lost", "/pet=cat"],
  ["zookeeper-session/1", ".pings", "Pings received: 4"],
  ["zookeeper-log/8", ".snapshot-files", /snapshot\.16.*0x19\/pet=fox/],
  ["challenge/no-appends", ".lossy text", "appends are lost"],
];

async function drawn({ page }) {
  for (const [address, selector, hasText] of DRAWN) {
    await open(page, `#${address}`);
    await page.locator(`[data-arrived=true] ${selector}`, { hasText }).first().waitFor();
  }
  await play(page, (await challenge(page, "no-appends")).slice(0, 2));
  await page.locator(".news", { hasText: "sends its database to n3" }).waitFor();
}

export const course = [
  { claim: "course: the pictures draw what their sentences are about", test: (place) => visit(place, drawn, LAPTOP) },
  { claim: "course: every challenge is solved with clicks", test: (place) => visit(place, everyChallenge, LAPTOP) },
  { claim: "course: the first lesson takes a click and an answer, and its tick survives a reload", journey: true, test: (place) => visit(place, firstLesson, LAPTOP) },
  { claim: "course: a challenge has Undo, hints, a run without the bug, and a link that the CLI judges", test: (place) => visit(place, oneChallenge, LAPTOP) },
  { claim: "course: an attempt survives a reload and Back, and a dead end offers Undo", test: (place) => visit(place, keptAttempt, LAPTOP) },
  { claim: "course: a teacher is told the line of a step that is never reached", test: (place) => at(place, "#stories", unreachedStep) },
  ...Object.entries({ en: ["sentinel", "tombstone", "keyIndex", "MVCC", "boltdb", "HardState", "znode", "checksum", "fuzzy", "joint consensus", "FileTxnLog", "AppendEntries", "RequestVote", "nextIndex", "votedFor"], "zh-CN": ["哨兵", "墓碑", "sentinel", "MVCC"] }).map(([locale, terms]) => ({
    claim: `course: the search knows the terms of the source (${locale})`,
    test: (place) => at(place, "#stories/all", (visitor) => search(visitor, terms), { locale }),
  })),
  { claim: "course: a lesson and a challenge fit a frame of 700 pixels", test: (place) => at(place, "#three-servers/4", framed) },
  { claim: "course: a teacher's lesson keeps its draft, previews a step, and travels in a link", test: (place) => at(place, "#stories", ownLesson) },
  { claim: "course: the CLI judges attempts at a teacher's challenge, and refuses an edited goal", test: (place) => at(place, "#stories", ownChallenge) },
  ...onEveryScreen("course: the map, a lesson and a challenge fit the screen and break no accessibility rule", looks),
];
