// node tests/e2e/images.mjs DIST_DIR [SET]…: retakes the pictures in docs/images, and the link previews in www, from a
// built site. `SETS` has the names.
//
// The animation is a GIF, because GitHub plays no video file of a repository in a README.

import { resolve } from "node:path";
import { fileURLToPath } from "node:url";
import sharp from "sharp";
import { Visitor, check, closeBrowser, inWindow, moment, serve } from "./harness.mjs";
import { showScreen } from "./cluster.mjs";
import { keepDrawing, saved } from "./figures.mjs";
import { choose, runLoad, says } from "./over-time.mjs";
import { failCrashTest, followTutorial, moveLater, openLastStep, openStep, played } from "./tutorial.mjs";

const LAPTOP = { width: 1280, height: 720 };
/** The size that index.html states for a link's preview. */
const CARD = { width: 1200, height: 630 };
const ANIMATION_BYTES_MAX = 500_000;
/** The time that a picture needs to settle after a click, including its transitions. */
const SETTLE_MS = 900;

const path = (name) => fileURLToPath(new URL(`../../docs/images/${name}`, import.meta.url));

/** Takes a screenshot without hover or focus marks. */
async function screenshot(page, clip) {
  await page.mouse.move(0, 0);
  await page.evaluate(() => document.activeElement.blur());
  await moment(SETTLE_MS);
  return page.screenshot({ animations: "disabled", clip });
}

async function save(page, name, dimensions = LAPTOP) {
  const { size } = await sharp(await screenshot(page)).resize(dimensions).png({ palette: true, dither: 0 }).toFile(path(name));
  console.log(`${name}: ${size} bytes`);
}

/** Keeps the picture that the open Share dialog saves, and closes the dialog. */
async function savePicture(page, button, name) {
  const { png } = await saved(page, button);
  await page.keyboard.press("Escape");
  const { size } = await sharp(png).png({ palette: true, dither: 0 }).toFile(path(name));
  console.log(`${name}: ${size} bytes`);
}

/** Calls `take` with the suffix of each language's files, while the page is in that language. */
async function inEachLanguage(page, take) {
  const click = (name) => page.getByRole("button", { name, exact: true }).first().click();
  await take("");
  await click("中文");
  await page.locator("html[lang=zh-CN]").waitFor();
  await take(".zh-CN");
  await click("EN");
}

/** Opens a workbench whose server has two WAL files and a tree with several leaves. */
async function fillDisk(visitor, address) {
  await visitor.page.goto(`${address}#workbench`);
  await visitor.page.locator(".node.leader").waitFor();
  for (const action of ["Write 100", "Write"]) await played(visitor.page, () => visitor.press(action));
}

/** Records a write's way into the WAL, a power cut that loses it, and an edit that saves it. */
async function animation(visitor, address) {
  const { page } = visitor;
  const frames = { "recovery.gif": [], "recovery.zh-CN.gif": [] };
  const delay = [];
  await page.goto(`${address}#workbench`);
  await page.locator(".node.leader").waitFor();
  // The top bar and the timeline would distract from the stages.
  const { y } = await page.locator(".play-stages").boundingBox();
  const clip = { x: 0, y, width: LAPTOP.width, height: LAPTOP.height - y };

  const press = (action) => played(page, () => visitor.press(action));
  async function record(milliseconds) {
    await inEachLanguage(page, async (suffix) => frames[`recovery${suffix}.gif`].push(await screenshot(page, clip)));
    delay.push(milliseconds);
  }

  await press("Write");
  await press("Write");
  await visitor.stage("Written");
  await record(3000);
  await visitor.show("Write-ahead log");
  await record(2500);
  await visitor.show("Cluster");
  await press("Crash all servers");
  await record(3000);
  await press("Restart all servers");
  await visitor.stage("Replay WAL");
  await record(2500);
  await visitor.press("Back to now");
  await press("Read");
  await record(2500);
  await openLastStep(visitor, "Crash all servers");
  await visitor.press("Edit");
  await record(2500);
  await moveLater(visitor);
  await moveLater(visitor);
  await record(4500);
  for (const [name, images] of Object.entries(frames)) {
    const { size } = await sharp(images, { join: { animated: true } }).gif({ delay, dither: 0, interFrameMaxError: 4 }).toFile(path(name));
    console.log(`${name}: ${size} bytes`);
    check(size <= ANIMATION_BYTES_MAX, `${name} is larger than ${ANIMATION_BYTES_MAX} bytes`);
  }
}

async function card(visitor, address) {
  await fillDisk(visitor, address);
  await played(visitor.page, () => visitor.page.locator("button.cut").first().click());
  // The workbench needs a laptop's height, so the screenshot is scaled down.
  await visitor.page.setViewportSize({ ...LAPTOP, width: Math.round((LAPTOP.height * CARD.width) / CARD.height) });
  await inEachLanguage(visitor.page, (suffix) => save(visitor.page, `../../www/card${suffix}.png`, CARD));
}

async function layouts(visitor, address) {
  const { page } = visitor;
  await fillDisk(visitor, address);
  await visitor.show("Storage");
  for (const action of ["Snapshot", "Write"]) await played(page, () => visitor.press(action));
  await visitor.stage("Written");
  await save(page, "storage.png");
  await openStep(page, address, "three-servers/4");
  await save(page, "story.png");
  await page.goto(`${address}#sample/etcd-flipped`);
  await page.locator(".hero h1:not(.quiet)").waitFor();
  await save(page, "directory.png");
}

async function overTime(visitor, address) {
  const { page } = visitor;
  await page.goto(`${address}#workbench`);
  await runLoad(visitor, 150);
  await says(page, "Nothing has compacted the database");
  await choose(page, "database", "auto-compaction", "keep 30 s");
  await says(page, "The database file peaks at");
  await inEachLanguage(page, async (suffix) => {
    await visitor.press(suffix ? "分享" : "Share");
    await savePicture(page, suffix ? "保存图片" : "Save picture", `over-time${suffix}.png`);
  });
}

async function lesson(visitor, address) {
  const { page } = visitor;
  await page.goto(`${address}#workbench`);
  await page.locator(".node.leader").waitFor();
  await played(page, () => visitor.press("Write"));
  await visitor.stage("Written");
  await visitor.show("Write-ahead log");
  await visitor.press("Add a note");
  await page.getByLabel("Text of the note").fill("The entry is in the WAL file. Can a power cut still lose it?");
  await visitor.press("Make it a question");
  for (const [at, answer] of ["Yes", "No"].entries()) await page.getByLabel("Answer").nth(at).fill(answer);
  await page.getByLabel("correct").first().check();
  await save(page, "lesson-note.png");
  await visitor.press("Done");
  await visitor.press("Share");
  await savePicture(page, "Save picture", "lesson-picture.png");
}

async function cluster(visitor, address) {
  await visitor.page.goto(`${address}#workbench`);
  await showScreen(visitor, "conflict");
  await save(visitor.page, "cluster.png");
}

async function crashTest(visitor, address) {
  await failCrashTest(visitor, address);
  await save(visitor.page, "crash-test.png");
}

const SETS = {
  tutorial: (visitor, address) => followTutorial(visitor, address, (name) => save(visitor.page, name)),
  animation,
  layouts,
  cluster,
  "over-time": overTime,
  lesson,
  "crash-test": crashTest,
  card,
};

const [directory, ...names] = process.argv.slice(2);
if (!directory || !names.every((name) => Object.hasOwn(SETS, name))) {
  console.error(`usage: node tests/e2e/images.mjs DIST_DIR [${Object.keys(SETS).join("|")}]…`);
  process.exit(2);
}
const { address, close } = await serve(resolve(directory));
try {
  for (const name of names.length > 0 ? names : Object.keys(SETS)) {
    // Welcome writes a key of its own, which the workbench would then show.
    await inWindow(async (context) => {
      await context.addInitScript(keepDrawing);
      await SETS[name](await Visitor.arrive(context, `${address}#course`), address);
    }, { viewport: LAPTOP });
  }
} finally {
  await closeBrowser();
  close();
}
