// Tests that a link explains itself: it opens at its sender's stage, and *Next* retells the run in a fresh profile.

import { Visitor, inWindow, same, until } from "./harness.mjs";
import { accessible, illegible, picture } from "./looks.mjs";
import { press } from "./play.mjs";
import { visit } from "./session.mjs";
import { PAUSED_ETCD, inWorkbench } from "./starts.mjs";

const SCREENS = { laptop: { width: 1280, height: 720 }, phone: { width: 390, height: 844 } };
const ROWS = [
  ["Write pet=cat", "OK, revision 2"],
  ["Write pet=dog", "no reply"],
  ["Crash n2", "entry 10 not synced"],
  ["Restart n2", "serving; n2 replayed 9 entries, 443 B"],
];

/** Returns the step, the stage, the server and the sentence on the screen. */
const shown = (page) =>
  page.evaluate(() =>
    [".run-steps [aria-current] .step-text", ".play-stages [aria-current]", ".node[aria-selected=true]", ".sentence"]
      .map((selector) => document.querySelector(selector))
      .map((element) => element?.id || element?.textContent),
  );

const over = (page) => page.locator(".play-stages[data-over=true]").waitFor();

/** Crashes the leader inside its second write, and shares a stage of its recovery. */
async function share(visitor) {
  const { page } = visitor;
  await visitor.says("n2 is the leader");
  await visitor.tab("inside");
  await press(visitor, "Write");
  await press(visitor, "Write");
  await visitor.stage("Written");
  await press(visitor, "Crash");
  await press(visitor, "Restart n2");
  await over(page);
  await visitor.stage("Replay WAL");
  const seen = await shown(page);
  await visitor.press("Share");
  return { seen, link: await page.locator(".link-box input").inputValue() };
}

/** Moves by stages as far as possible, and returns what was shown. */
async function walk(page, name, move) {
  const [button, all] = [page.getByRole("button", { name, exact: true }), [await shown(page)]];
  while ((await button.getAttribute("aria-disabled")) === "false") {
    await move(button);
    await until("another stage", async () => (await shown(page))[3] !== all.at(-1)[3] && (await shown(page))[1]);
    all.push(await shown(page));
  }
  return all.map(([step, stage]) => `${step}: ${stage}`);
}

/** Lists the main parts that need scrolling, or are covered. Runs in the page. */
function offScreen() {
  const parts = [".step-rows .open", ".sentence", ".acts", ".memory", ".cache", ".logfile > .heading", ".onward"];
  return [...parts, "#prompt", "[popovertarget=speed-menu]"].filter((selector) => {
    const part = document.querySelector(selector);
    const { x, y, width, height } = part.getBoundingClientRect();
    return scrollY > 0 || !part.contains(document.elementFromPoint(x + width / 2, y + height / 2));
  });
}

async function read(reader, screen, seen) {
  const { page } = reader;
  await page.locator(".say h2", { hasText: seen[3] }).waitFor();
  await page.locator(".server-tabs [data-name=n2][aria-pressed=true]").waitFor();
  await picture(reader, screen, "steps-reader");
  for (const name of ["Back", "Next"]) {
    const before = await page.locator(".say h2").textContent();
    await page.getByRole("button", { name, exact: true }).click();
    await until("another sentence", async () => (await page.locator(".say h2").textContent()) !== before);
  }
  await reader.whatIf();
  await until("the sender's stage", async () => `${await shown(page)}` === `${seen}`, 20_000).catch(() => {});
  same(await shown(page), seen, "what the link opens at");
  await picture(reader, screen, "steps");
  same(await page.evaluate(illegible, ".play-stages, .run-steps"), [], "cut or covered text");
  same(await page.evaluate(offScreen), [], "parts beyond the first screen");
  const back = await walk(page, "Previous", () => page.keyboard.press("ArrowLeft"));
  const all = await walk(page, "Next", (button) => button.click());
  same(all.slice(0, back.length), back.reverse(), "both ways");
  const crash = all.indexOf("Crash n2: Power cut");
  same([all[0], all[crash - 1]], ["Write pet=cat: Sent", "Write pet=dog: Written"], "the writes");
  same(all.at(-1), "Restart n2: Ready", "the end");
  same(await page.locator("#server-n1").isVisible(), screen !== "phone", "the cluster beside folded steps");
  const place = async () => Math.round((await page.locator(".run-steps > header").boundingBox()).y);
  const before = await place();
  await reader.unfold();
  await until("the list to stay under the finger", async () => (await place()) === before);
  await page.locator("#server-n1").waitFor();
  await page.getByRole("list", { name: "Steps" }).getByRole("button", { name: "Crash n2" }).click();
  await reader.says("lost entry 10");
  await picture(reader, screen, "steps-crash");
  const rows = (await reader.call("steps")).filter(({ outcome }) => outcome !== null);
  same(rows.map(({ text, outcome }) => [text, outcome]), ROWS, "quorarium.steps()");
  await accessible(reader, "the list of steps");
  same(reader.noise, [], "errors in the browser's console");
}

export const steps = Object.entries(SCREENS).map(([screen, viewport]) => ({
  claim: `steps: a link opens at its sender's stage, and retells every step (${screen})`,
  journey: screen === "laptop",
  test: ({ address }) =>
    visit({ address: address + PAUSED_ETCD }, async (sender) => {
      const { seen, link } = await share(sender);
      await inWindow(async (context) => read(await Visitor.arrive(context, link), screen, seen), { viewport });
    }),
}));

async function doubleClick(visitor) {
  const { page } = visitor;
  await visitor.says("n2 is the leader");
  await page.locator("#server-n2").click();
  await press(visitor, "Crash");
  await page.locator(".acts .strong").dispatchEvent("click", { detail: 2 });
  await press(visitor, "Restart n2");
  await page.getByRole("button", { name: "Crash", exact: true }).dispatchEvent("click", { detail: 2 });
  await press(visitor, "Read");
  same(await page.locator(".step-text").allTextContents(), ["Crash n2", "Restart n2", "Read pet"], "the steps");
}

steps.push({
  claim: "steps: the second click of a double click neither restarts nor crashes a server",
  test: ({ address }) => visit({ address: `${address}#workbench` }, doubleClick),
});

/** Counts the steps that the list shows without scrolling. Runs in the page. */
function stepsInView() {
  const list = document.querySelector(".step-rows").getBoundingClientRect();
  const boxes = [...document.querySelectorAll(".step-text")].map((text) => text.getBoundingClientRect());
  return boxes.filter(({ top, bottom }) => top >= list.top && bottom <= list.bottom).length;
}

async function sharedPartition(sender, address) {
  const lines = ["2s put a 1", "3s put a 2", "4s isolate n3", "5s put a 3", "6s get a"];
  await sender.call("load", ["cluster etcd nodes=3 seed=5", ...lines].join("\n"));
  await sender.call("seek", (await sender.call("steps")).at(-1).event);
  const link = address + inWorkbench(await sender.call("link"));
  const readList = async (context) => {
    const { page } = await Visitor.arrive(context, link);
    await page.locator(".play-cluster:has(.wall) .step-rows .open").waitFor();
    await until("three steps in view", async () => (await page.evaluate(stepsInView)) >= 3, 10_000);
    same(await page.evaluate(illegible, ".play-cluster"), [], "cut or covered text");
  };
  await inWindow(readList, { viewport: SCREENS.laptop });
}

steps.push({
  claim: "steps: a partition leaves room for three steps of a shared run",
  test: ({ address }) => visit({ address: `${address}#workbench` }, (sender) => sharedPartition(sender, address)),
});
