// Checks the main states for accessibility violations, clipped or covered elements, and a reachable prompt. The prompt
// must be reachable for every screen size and number of servers.
//
// A theme changes only colors, so one page serves both themes. With SCREENSHOTS=DIR, each state's pictures are saved.

import { join } from "node:path";
import axe from "axe-core";
import { Visitor, moment, same, until } from "./harness.mjs";
import { visit } from "./session.mjs";

const SCREENS = {
  desktop: { viewport: { width: 1366, height: 860 } },
  phone: { viewport: { width: 390, height: 844 }, hasTouch: true },
};
/** The rules of axe that depend on colors. */
const COLOR_RULES = ["color-contrast", "link-in-text-block"];

/** The same claim for every screen. `look(visitor, screen, context, address)` takes the pictures and judges them. */
export function onEveryScreen(claim, look, browser = {}) {
  return Object.entries(SCREENS).map(([name, options]) => ({
    claim: `${claim}: ${name}`,
    test: (place) =>
      visit(place, (visitor, context) => look(visitor, name, context, place.address), { ...options, ...browser }),
  }));
}

/** Calls `work` with the name of each theme, once no color is in transition. Ends in the light theme. */
async function inEachTheme(page, work) {
  for (const colorScheme of ["light", "dark"]) {
    await page.emulateMedia({ colorScheme });
    await page.evaluate(() => {
      const ends = (animation) => animation.effect.getComputedTiming().iterations !== Infinity;
      const finite = document.getAnimations().filter(ends);
      return Promise.allSettled(finite.map((animation) => animation.finished));
    });
    await work(colorScheme);
  }
  await page.emulateMedia({ colorScheme: "light" });
}

/** Lists the violations of some rules, or of all. */
async function violations(page, runOnly) {
  if (!(await page.evaluate(() => "axe" in window))) await page.evaluate(axe.source);
  return page.evaluate(async (options) => {
    const { violations } = await window.axe.run(options);
    const targets = (nodes) => nodes.map(({ target }) => target.join(" ")).slice(0, 3).join(", ");
    return violations.map(({ id, nodes }) => `${id}: ${targets(nodes)}`);
  }, { resultTypes: ["violations"], ...(runOnly && { runOnly }) });
}

/** Looks at a state that keeps still: colours on their way between two states are no colours. */
export async function accessible(visitor, state) {
  const { page } = visitor;
  const playing = await visitor.state().then(
    (state) => state.playing,
    () => false,
  );
  if (playing) {
    await visitor.call("pause");
    await page.getByRole("button", { name: "Play", exact: true }).waitFor({ state: "attached" });
  }
  // A second run is dimmed until its replay has caught up.
  await page.locator(".beside .behind").waitFor({ state: "detached" });
  await inEachTheme(page, async (theme) => {
    const found = await violations(page, theme === "dark" && COLOR_RULES);
    same(found, [], `accessibility rules broken (${state}, ${theme})`);
  });
  if (playing) await visitor.call("play");
}

/** What is cut by the edge of the screen or covered by something else. Runs in the page. */
function misplaced() {
  const { clientWidth: width, clientHeight: height, scrollWidth } = document.documentElement;
  const found = scrollWidth > width ? [`the page is ${scrollWidth} pixels wide on a screen of ${width}`] : [];
  const name = (one) => one.getAttribute("aria-label") ?? (one.textContent || one.id);
  const seen = (selector) =>
    [...document.querySelectorAll(selector)].filter((one) => one.checkVisibility({ visibilityProperty: true }));
  for (const one of seen("button, input, select")) {
    const { left, right } = one.getBoundingClientRect();
    // The handle over the revisions reaches over columns that there is no room for.
    if ((left < 0 && one.type !== "range") || right > width) found.push(`${name(one)} is cut`);
  }
  if (document.querySelector(".screen").inert || document.querySelector(".reading")) return found;
  // The hit test passes through a cluster view that takes no clicks.
  const pictures = seen(".stage > .picture .node");
  for (const one of pictures) one.style.pointerEvents = "auto";
  const fixed = [".top :is(button, a)", ".timeline > button", ".acts button", ".views button", ".view-controls > button", ".small-boxes > button", "#prompt"];
  for (const one of [...seen(fixed.join()), ...seen(".node .name, .node .under")]) {
    // A narrow page is one column that scrolls. Its prompt stays on the screen, except on a phone on its side.
    scrollTo(0, 0);
    if (width <= 960 && (one.id !== "prompt" || height <= 512)) one.scrollIntoView({ block: "center" });
    const { left, right, top, bottom } = one.getBoundingClientRect();
    const whole = one.closest(".node") ?? one;
    const hits = [left + 2, (left + right) / 2, right - 2].map((x) => document.elementFromPoint(x, (top + bottom) / 2));
    const covers = hits.filter((hit) => !whole.contains(hit));
    if (top < 0 || bottom > height) found.push(`${name(one)} is not on the screen`);
    else if (covers.length > 0) found.push(`${name(one)} is covered by ${covers[0]?.outerHTML.slice(0, 80)}`);
  }
  for (const one of pictures) one.style.pointerEvents = "";
  scrollTo(0, 0);
  if (document.querySelector("[data-layout=workbench]") && seen("#prompt").length === 0) found.push("there is no prompt");
  return found;
}

/** Looks until everything has its place: after another size, the servers move once more. */
export async function fits(page, state) {
  let found;
  for (let looks = 0; looks < 20; looks += 1) {
    found = await page.evaluate(misplaced);
    if (found.length === 0) return;
    await moment(100);
  }
  same(found, [], `misplaced (${state})`);
}

/** Waits for the next frame, and for each tile to land. A tile in flight covers what it crosses. Runs in the page. */
async function atRest() {
  await new Promise(requestAnimationFrame);
  const flights = document.getAnimations().filter(({ animationName }) => animationName === "arrive");
  await Promise.allSettled(flights.map(({ finished }) => finished));
}

/** Waits until the page is at rest, and saves its pictures on request. */
export async function screenshot(page, screen, state) {
  await page.evaluate(atRest);
  const folder = process.env.SCREENSHOTS;
  const save = (theme) => page.screenshot({ path: join(folder, `${screen}-${theme}-${state}.png`) });
  if (folder) await inEachTheme(page, save);
}

export async function picture({ page }, screen, state) {
  await screenshot(page, screen, state);
  await fits(page, `${state} on ${screen}`);
  // A phone has each state of the workbench with folded and with unfolded steps.
  const toggle = page.locator(".screen:not([inert]) .run-steps .unfold:visible");
  if ((await toggle.count()) === 0) return;
  const wasUnfolded = (await toggle.getAttribute("aria-expanded")) === "true";
  for (const isUnfolded of [!wasUnfolded, wasUnfolded]) {
    await toggle.dispatchEvent("click");
    await page.locator(`.run-steps .unfold[aria-expanded=${isUnfolded}]`).waitFor();
    await fits(page, `${state} on ${screen}, ${isUnfolded ? "unfolded" : "folded"}`);
  }
}

/** Clicks a button of the top bar, which may be in one of its menus. */
export async function fromTopBar(visitor, name) {
  const button = visitor.page.locator(".top .end > button").getByText(name, { exact: true });
  const isOfCluster = await visitor.page.locator("#cluster-menu").getByText(name, { exact: true }).count();
  await ((await button.isVisible()) ? button.click() : visitor.choose(isOfCluster ? "cluster" : "page", name));
}

/** An election without the wait; then again at the speed at which people watch. */
async function settled(visitor) {
  await visitor.hurry();
  await visitor.call("play", "1/10");
  return visitor.leader();
}

async function mainStates(visitor, screen, context, address) {
  const { page } = visitor;
  await page.locator("[data-layout=welcome] .node").first().waitFor();
  await picture(visitor, screen, "1-first");
  const leader = await settled(visitor);
  // Welcome makes a write of its own if the picture takes long enough.
  await visitor.drawer("console");
  const said = page.locator(".exchange .said");
  await until("Welcome's write to end", async () => (await said.count()) === (await page.locator(".exchange").count()));
  const earlier = await said.allInnerTexts();
  same(earlier, earlier.length === 0 ? [] : ["OK"], "the console after Welcome");
  for (const line of ["put greeting hello", "put colour green", "put greeting again", "get greeting"]) {
    await visitor.type(line);
  }
  same(await said.allInnerTexts(), [...earlier, "OK", "OK", "OK", "greeting\nagain"], "the console");
  await visitor.unfold();
  await page.locator(`#server-${leader}`).click();
  await picture(visitor, screen, "2-written");
  await accessible(visitor, "written");
  for (const panel of ["Cluster", "Write-ahead log", "Database", "Key index", "Raft log"]) {
    await visitor.show(panel);
    await moment(200);
    const stops = page.locator(".after button:not([tabindex='-1'])");
    // The rows of a long list are drawn in turns.
    const wanted = panel === "Raft log" ? 1 : 0;
    await until(`${wanted} stops of the tab key in the log (${panel})`, async () => (await stops.count()) === wanted);
    await picture(visitor, screen, `3-${panel.toLowerCase()}`);
    await accessible(visitor, panel);
  }
  await visitor.output("crash leader");
  await visitor.call("pause");
  await picture(visitor, screen, "4-crashed");
  await accessible(visitor, "crashed");
  const next = await settled(visitor);
  await visitor.output("restart all");
  await visitor.output(`isolate ${next}`);
  await picture(visitor, screen, "5-isolated");
  await fromTopBar(visitor, "Share");
  await page.getByLabel("Link", { exact: true }).waitFor();
  await picture(visitor, screen, "6-share");
  await accessible(visitor, "share");
  await page.keyboard.press("Escape");
  await visitor.choose("page", "Help and shortcuts");
  await picture(visitor, screen, "7-help");
  await accessible(visitor, "help");
  await page.keyboard.press("Escape");
  await visitor.call("flushed");
  await page.reload();
  await page.waitForFunction(() => window.quorarium);
  await settled(visitor);
  await picture(visitor, screen, "8-recovered");
  await accessible(visitor, "recovered");
  const second = await Visitor.arrive(context, address);
  await second.page.locator(".notice").first().waitFor();
  await picture(second, screen, "9-other-tab");
  await accessible(second, "other tab");
  await second.page.close();
}

/** 1440×900 at 200 % is 720×450. */
const SIZES = ["2560x1440", "1440x900", "1280x720", "1024x768", "768x1024", "720x450", "844x390", "390x844"];
/** 1280 at 400 %: room for a few servers. */
const SMALLEST = "320x568";
/** Those whose panels stand as on none of the screens above. */
const ARRANGEMENTS = ["2560x1440", "720x450"];

export async function everySize(visitor, clusters = [5, 9, 25]) {
  const { page } = visitor;
  for (const servers of clusters) {
    await visitor.call("load", `cluster etcd nodes=${servers}\n`);
    await visitor.hurry();
    await visitor.call("pause");
    for (const size of servers === 5 ? [...SIZES, SMALLEST] : SIZES) {
      const [width, height] = size.split("x").map(Number);
      await page.setViewportSize({ width, height });
      await fits(page, `${servers} servers on ${size}`);
      if (servers === 5 && ARRANGEMENTS.includes(size)) await accessible(visitor, size);
    }
  }
}

export const looks = [
  ...onEveryScreen("the main states fit the screen and break no accessibility rule", mainStates),
  {
    claim: "on every size of screen the prompt is in reach, and nothing covers a server's name",
    test: (place) => visit(place, (visitor) => everySize(visitor)),
  },
];

/** Lists the texts below a selector that are cut or covered, and those in Storage that are small. Runs in the page. */
export function illegible(selector) {
  const found = [];
  for (const root of document.querySelectorAll(selector)) {
    const [walker, drawn] = [document.createTreeWalker(root, NodeFilter.SHOW_TEXT), []];
    while (walker.nextNode()) {
      const { data, parentElement: parent } = walker.currentNode;
      if (!data.trim() || getComputedStyle(parent).fill === "none" || !parent.checkVisibility({ opacityProperty: true, visibilityProperty: true })) continue;
      // Messages in flight pass over each other, and a screen reader's text is not drawn.
      if (parent.closest(".msg, .transit:not(.resting), .only-heard")) continue;
      const range = new Range();
      range.selectNode(walker.currentNode);
      if (root.matches(".inside") && parseFloat(getComputedStyle(parent).fontSize) < 13) found.push(`${data} is small`);
      const box = (parent.closest(".place, .band") ?? root).getBoundingClientRect();
      const list = parent.closest(".step-rows")?.getBoundingClientRect();
      for (const one of range.getClientRects()) {
        // The list of steps scrolls, so a row beyond its edge is not drawn.
        if (list && (one.top < list.top || one.bottom > list.bottom)) continue;
        if (one.left < box.left || one.right > box.right || one.bottom > box.bottom) found.push(`${data} is cut`);
        const overlaps = ([other]) => one.left + 1 < other.right && other.left + 1 < one.right && one.top + 3 < other.bottom && other.top + 3 < one.bottom;
        found.push(...drawn.filter(overlaps).map(([, text]) => `${data} covers ${text}`));
        drawn.push([one, data]);
      }
    }
  }
  return found;
}
