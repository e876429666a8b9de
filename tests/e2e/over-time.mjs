// Tests the view Over time by mouse and keyboard: a load, a setting, a mark, a reload, the lessons and the numbers.

import { readFile } from "node:fs/promises";
import { Visitor, check, same, until } from "./harness.mjs";
import { accessible, fits, illegible, screenshot } from "./looks.mjs";
import { visit } from "./session.mjs";

const SCREENS = { laptop: { width: 1280, height: 720 }, phone: { width: 390, height: 844 } };
const LESSONS = { "growing-database": "writes refused", "compact-and-defragment": "defragmentation" };

const lane = (page, name) => page.locator(`[data-lane=${name}]`);
export const says = (page, hasText) => page.locator(".of-sizes .sentence", { hasText }).waitFor();

export async function runLoad(visitor, seconds, rate) {
  const { page } = visitor;
  await visitor.leader();
  await visitor.press("Over time");
  if (rate) await page.getByLabel("writes a second").fill(String(rate));
  await page.getByLabel("Unit").selectOption("seconds");
  await page.getByLabel("Duration").fill(String(seconds));
  await visitor.press("Run the load");
}

export async function choose(page, name, setting, label) {
  const folded = lane(page, name).getByRole("button", { name: "Settings", expanded: false });
  if (await folded.isVisible()) await folded.click();
  await page.getByLabel(setting).selectOption({ label });
}

async function isLegible(visitor, screen, state) {
  const { page } = visitor;
  await screenshot(page, screen, `over-time-${state}`);
  await fits(page, `${state} on ${screen}`);
  same(await page.evaluate(illegible, ".size-lane, .over-time > footer, .play-stages"), [], `cut text (${state})`);
}

async function loadAndSetting(visitor) {
  const { page } = visitor;
  await runLoad(visitor, 30);
  await says(page, "Nothing has compacted the database");
  await choose(page, "database", "auto-compaction", "keep 10 s");
  await says(page, /auto-compaction: keep 10 s.*The database file peaks at/);
  await page.locator(".edit-summary", { hasText: "The database file peaks at" }).waitFor();
  await lane(page, "database").locator("circle").last().click();
  await says(page, /compacts its keys\. The part in use falls/);
  await visitor.press("Look inside");
  await page.locator("[data-tab=database]").waitFor();
  await visitor.call("flushed");
  await visitor.reload();
  await visitor.press("Over time");
  await lane(page, "database").getByText(/^original: /).waitFor();
  await lane(page, "database").getByText("compaction", { exact: true }).waitFor();
}

async function everyState(visitor, screen) {
  const { page } = visitor;
  await runLoad(visitor, 70);
  await says(page, "Nothing has compacted the database");
  await isLegible(visitor, screen, "load");
  await choose(page, "database", "auto-compaction", "keep 10 s");
  await says(page, "The database file peaks at");
  await isLegible(visitor, screen, "what-if");
  await accessible(visitor, "a what-if over time");
  await visitor.press("Steady load…");
  await page.getByLabel("bytes in a value").fill("1000000");
  await page.getByLabel("Unit").selectOption("hours");
  await visitor.press("Run the load");
  await visitor.says(/This load needs about .* At this rate, it can last/);
  same(await page.getByLabel("bytes in a value").inputValue(), "1000000", "the form after a refusal");
  await fits(page, `the form on ${screen}`);
  await accessible(visitor, "the form for a load");
}

async function pointAndZoom(visitor) {
  const { page } = visitor;
  await runLoad(visitor, 40);
  await says(page, "Nothing has compacted the database");
  const value = lane(page, "database").locator("header b");
  const last = await value.innerText();
  const { x, y, width, height } = await lane(page, "database").locator(".plot").boundingBox();
  await page.mouse.move(x + width / 4, y + height / 2);
  await until("the value under the pointer", async () => parseFloat(await value.innerText()) < parseFloat(last) / 2);
  await page.mouse.down();
  await page.mouse.move(x + width / 2, y + height / 2);
  await page.mouse.up();
  await until("the zoomed axis", async () => !(await page.locator(".times text").allTextContents()).includes("0 s"));
  same((await visitor.state()).virtual_ns > 40e9, true, "a drag leaves the time");
  await visitor.press("Whole run");
  await page.locator(".over-time").focus();
  await page.keyboard.press("Home");
  await until("the start", async () => (await visitor.state()).virtual_ns < 1e9);
  await page.locator(".onward[aria-disabled=false]").waitFor();
  await page.keyboard.press("ArrowRight");
  await says(page, /^At .*, n2 /);
  await page.keyboard.press("+");
  await page.getByRole("button", { name: "Whole run" }).waitFor();
  await page.keyboard.press("0");
  await page.getByRole("button", { name: "Whole run" }).waitFor({ state: "detached" });
  check((await page.locator(".over-time svg *").count()) < 250, "the number of elements is bounded");

  const [download] = await Promise.all([page.waitForEvent("download"), visitor.press("CSV")]);
  const table = await readFile(await download.path(), "utf8");
  same(table, await visitor.call("metrics"), "the file and quorarium.metrics()");
  check(table.startsWith("time_s,server,wal_bytes,"), "the table has its header");
}

async function compactAndDefragment(visitor) {
  const { page } = visitor;
  await runLoad(visitor, 20);
  await says(page, "Nothing has compacted the database");
  const file = lane(page, "database").locator("header b");
  const before = parseFloat(await file.innerText());
  await visitor.press("Compact keys");
  await lane(page, "database").getByText("compaction", { exact: true }).waitFor();
  check(parseFloat(await file.innerText()) >= before, "a compaction leaves the file's size");
  await visitor.press("Defragment");
  await until("a smaller file", async () => parseFloat(await file.innerText()) < before / 2);
}

async function cancel(visitor) {
  const { page } = visitor;
  await runLoad(visitor, 36_000);
  await page.locator(".notice", { hasText: "Running the load" }).getByRole("button", { name: "Cancel" }).click();
  await page.locator("[data-growing=false]").waitFor();
  await page.getByRole("button", { name: /Stop the load/ }).waitFor();
}

async function lessons(_, context, address) {
  for (const [name, mark] of Object.entries(LESSONS)) {
    const { page } = await Visitor.arrive(context, `${address}#${name}`);
    await page.locator("[data-arrived=true] [data-lane=database]").getByText(mark, { exact: true }).waitFor();
    same(await page.evaluate(illegible, ".size-lane"), [], `cut text in ${name}`);
    await page.close();
  }
  const { page } = await Visitor.arrive(context, `${address}#zookeeper-autopurge`);
  await page.locator("[data-arrived=true] [data-growing=false]").waitFor();
  await choose(page, "WAL", "autopurge.purgeInterval", "every 1 min");
  await says(page, /autopurge.purgeInterval: every 1 min.*The transaction log peaks at/);
}

async function interruptedLoad(first, context, address) {
  await first.leader();
  await first.output("put first word");
  await runLoad(first, 900, 200);
  await first.page.locator("[data-growing=true]").waitFor();
  const second = await Visitor.arrive(context, address);
  const takeOver = second.page.getByRole("button", { name: "Take over" });
  await takeOver.waitFor();
  check(await first.page.locator("[data-growing=true]").isVisible(), "the load is still running");
  await takeOver.click();
  await first.page.locator(".notice", { hasText: "took over this cluster" }).waitFor();
  await first.page.close();
  await second.hurry();
  await loadGoesOn(second, "in the second tab");
  await second.reload();
  await loadGoesOn(second, "after a reload");
}

async function loadGoesOn(visitor, when) {
  await until(`a read ${when}`, async () => (await visitor.run("get first")).ok);
  same(await visitor.output("get first"), "first\nword", `the write before the load, ${when}`);
  const applied = async () => Math.max(...(await visitor.state()).nodes.map((node) => Number(node.applied)));
  const before = await applied();
  await until(`the load to go on ${when}`, async () => (await applied()) > before + 200);
}

export const overTime = [
  {
    claim: "over time: a load, a setting and a mark lead into the box, and a reload keeps both runs",
    journey: true,
    test: (place) => visit(place, loadAndSetting),
  },
  { claim: "over time: pointing, zoom, the keyboard and the CSV", test: (place) => visit(place, pointAndZoom) },
  { claim: "over time: only Defragment shrinks the file", test: (place) => visit(place, compactAndDefragment) },
  { claim: "over time: Cancel stops a load", test: (place) => visit(place, cancel) },
  {
    claim: "over time: a load goes on in a second tab that takes over, and after a reload",
    test: (place) => visit(place, (visitor, context) => interruptedLoad(visitor, context, place.address)),
  },
  ...Object.entries(SCREENS).flatMap(([screen, viewport]) => [
    {
      claim: `over time: no text is cut, and a load that cannot fit is refused: ${screen}`,
      test: (place) => visit(place, (visitor) => everyState(visitor, screen), { viewport }),
    },
    {
      claim: `over time: each lesson has its whole curve at its first step: ${screen}`,
      test: (place) => visit(place, (visitor, context) => lessons(visitor, context, place.address), { viewport }),
    },
  ]),
];
