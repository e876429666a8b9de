// node tests/e2e/images.mjs DIST_DIR [tutorial|animation|layouts]…: retakes the pictures in docs/images from a built site.
//
// The animation is a GIF, because GitHub plays no video file of a repository in a README.

import { resolve } from "node:path";
import { fileURLToPath } from "node:url";
import sharp from "sharp";
import { Visitor, check, closeBrowser, inWindow, moment, serve } from "./harness.mjs";
import { followTutorial, openStep, played } from "./tutorial.mjs";

const LAPTOP = { width: 1280, height: 720 };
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

async function save(page, name) {
  const { size } = await sharp(await screenshot(page)).png({ palette: true, dither: 0 }).toFile(path(name));
  console.log(`${name}: ${size} bytes`);
}

/** Records a write, a power cut before the database has the write, and the recovery. Each stage is one frame. */
async function animation(visitor, address) {
  const { page } = visitor;
  const click = (name) => page.getByRole("button", { name, exact: true }).first().click();
  const frames = { "recovery.gif": [], "recovery.zh-CN.gif": [] };
  const delay = [];
  await page.goto(`${address}#workbench`);
  await page.locator(".node.leader").waitFor();
  // The top bar and the timeline would distract from the stages.
  const { y } = await page.locator(".play-stages").boundingBox();
  const clip = { x: 0, y, width: LAPTOP.width, height: LAPTOP.height - y };

  async function record(action, stages) {
    await played(page, () => visitor.press(action));
    for (const [stage, milliseconds] of Object.entries(stages)) {
      await visitor.stage(stage);
      frames["recovery.gif"].push(await screenshot(page, clip));
      await click("中文");
      await page.locator("html[lang=zh-CN]").waitFor();
      frames["recovery.zh-CN.gif"].push(await screenshot(page, clip));
      await click("EN");
      delay.push(milliseconds);
    }
  }

  await record("Write", {});
  await record("Write", { Appended: 1500, Written: 2000, Synced: 2000, Applied: 2500 });
  await record("Crash all servers", { "Power cut": 3000 });
  await record("Restart all servers", { "Load snapshot": 1500, "Replay WAL": 2000, "Rebuild index": 1500, Ready: 3500 });
  for (const [name, images] of Object.entries(frames)) {
    const { size } = await sharp(images, { join: { animated: true } }).gif({ delay, dither: 0, interFrameMaxError: 4 }).toFile(path(name));
    console.log(`${name}: ${size} bytes`);
    check(size <= ANIMATION_BYTES_MAX, `${name} is larger than ${ANIMATION_BYTES_MAX} bytes`);
  }
}

async function layouts({ page }, address) {
  for (const [name, fragment] of [["storage.png", "power-cut/1"], ["story.png", "three-servers/4"]]) {
    await openStep(page, address, fragment);
    await save(page, name);
  }
  await page.goto(`${address}#sample/etcd-flipped`);
  await page.locator(".hero h1:not(.quiet)").waitFor();
  await save(page, "directory.png");
}

const SETS = {
  tutorial: (visitor, address) => followTutorial(visitor, address, (name) => save(visitor.page, name)),
  animation,
  layouts,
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
    await inWindow(async (context) => SETS[name](await Visitor.arrive(context, `${address}#course`), address), { viewport: LAPTOP });
  }
} finally {
  await closeBrowser();
  close();
}
