// No label in the app is cut or lies across another, and no picture needs one of the system's fonts.

import { showScreen } from "./cluster.mjs";
import { moment, same, until } from "./harness.mjs";
import { visit } from "./session.mjs";
import { PAUSED_ENSEMBLE, PAUSED_ETCD } from "./starts.mjs";

const SCREENS = { laptop: { width: 1280, height: 720 }, phone: { width: 390, height: 844 } };
/** Addresses outside the workbench. */
const PLACES = [
  "#course",
  "#stories",
  "#one-server/3",
  "#log-matching/4",
  "#log-matching/6",
  "#figure-8/4",
];

/** Lists the labels on the page that are cut, or lie across another. Runs in the page. */
function collisions() {
  const ancestors = (element) => (element ? [element, ...ancestors(element.parentElement)] : []);
  // What floats over the page covers it on purpose.
  const floats = (element) => element.matches(".load-form") || /fixed|sticky/.test(getComputedStyle(element).position);
  const found = [];
  const drawn = [];
  const walker = document.createTreeWalker(document.querySelector(".screen"), NodeFilter.SHOW_TEXT);
  while (walker.nextNode()) {
    const { data, parentElement: parent } = walker.currentNode;
    const isShown = parent.checkVisibility({ opacityProperty: true, visibilityProperty: true });
    // Messages in flight pass over each other, and the timeline's marks are symbols at their times.
    const isLabel = !parent.closest(".msg, .transit:not(.resting), .track [data-kind], .only-heard");
    if (!data.trim() || !isShown || !isLabel) continue;
    const chain = ancestors(parent);
    const styles = chain.map((element) => getComputedStyle(element));
    if (styles[0].fill === "none" || styles.some(({ clipPath }) => clipPath === "inset(50%)")) continue;
    const layer = chain.find(floats);
    const range = new Range();
    range.selectNode(walker.currentNode);
    for (const { left, right, top, bottom } of range.getClientRects()) {
      // A line's box is higher than its letters.
      const box = { left: left + 1, right: right - 1, top: top + 3, bottom: bottom - 3 };
      const exceeds = (element) => {
        const edge = element.getBoundingClientRect();
        return box.left < edge.left || box.right > edge.right || box.top < edge.top || box.bottom > edge.bottom;
      };
      const at = chain.findIndex((element, at) => styles[at].overflow !== "visible" && exceeds(element));
      const scrolls = at >= 0 && (/auto|scroll/.test(styles[at].overflow) || styles[at].textOverflow === "ellipsis");
      if (scrolls || right === left) continue;
      if (at >= 0 || box.left < 0 || box.right > innerWidth) found.push(`${data} is cut`);
      const meets = (other) =>
        other.layer === layer &&
        box.left < other.box.right &&
        other.box.left < box.right &&
        box.top < other.box.bottom &&
        other.box.top < box.bottom;
      found.push(...drawn.filter(meets).map((other) => `${data} lies across ${other.data}`));
      drawn.push({ box, layer, data });
    }
  }
  return found;
}

/** Lists the characters on the screen that a font of the system draws, except Chinese ones. Runs in the page. */
function systemCharacters() {
  const pen = document.createElement("canvas").getContext("2d");
  const width = (character, other) => {
    pen.font = `100px Inter, ${other}`;
    return pen.measureText(character).width;
  };
  const found = new Set();
  const walker = document.createTreeWalker(document.querySelector(".screen"), NodeFilter.SHOW_TEXT);
  while (walker.nextNode()) {
    const { data, parentElement: parent } = walker.currentNode;
    // The prompt is a terminal, whose characters have one width.
    if (!parent.checkVisibility() || parent.closest(".foot, .only-heard, style, title")) continue;
    const hasFont = getComputedStyle(parent).fontFamily.startsWith("Inter");
    for (const character of data.replace(/[\s\u2e80-\uffff]/g, "")) {
      if (!hasFont || width(character, "serif") !== width(character, "monospace")) found.add(`${character} in ${data}`);
    }
  }
  return [...found];
}

async function look({ page }, state) {
  let found;
  const isClean = async () => {
    found = [...(await page.evaluate(collisions)), ...(await page.evaluate(systemCharacters))];
    return found.length === 0;
  };
  // Tiles slide to their places.
  await moment(100);
  await until(state, isClean, 1_500).catch(() => {});
  return found.map((fault) => `${state}: ${fault}`);
}

/** Presses *Next*, and returns whether it was possible. */
async function next({ page }) {
  const button = page.locator(".moves .onward");
  if ((await button.getAttribute("aria-disabled")) === "true") return false;
  const shown = async () => `${await page.locator(".play-stages, .clock").allTextContents()}`;
  const before = await shown();
  await button.click();
  await until("the next moment", async () => (await shown()) !== before);
  return true;
}

async function inEachView(visitor, state) {
  const found = [];
  for (const view of ["inside", "over-time", "messages", "cluster"]) {
    await visitor.tab(view);
    found.push(...(await look(visitor, `${state}, ${view}`)));
  }
  return found;
}

async function throughWrite(visitor) {
  const { page } = visitor;
  await page.locator(".logs-row.leader").waitFor();
  const found = await inEachView(visitor, "at rest");
  await page.locator(".play-client .strong").click();
  await page.locator(".play-stages > ol button").first().click();
  await page.locator(".timeline .play.strong").waitFor();
  for (let stop = 1; await next(visitor); stop += 1) {
    found.push(...(await (stop % 4 === 0 ? inEachView : look)(visitor, `stop ${stop}`)));
  }
  same(found, [], "the labels");
}

async function throughScreens(visitor) {
  const found = [];
  for (const name of ["crash", "conflict", "snapshot", "zookeeper", "many"]) {
    await showScreen(visitor, name);
    found.push(...(await inEachView(visitor, name)));
    for (let stop = 1; stop <= 5 && (await next(visitor)); stop += 1) {
      found.push(...(await look(visitor, `${name}, stop ${stop}`)));
    }
  }
  same(found, [], "the labels");
}

async function throughPlaces(visitor) {
  const { page } = visitor;
  await page.locator("[data-layout=welcome] .node.leader").waitFor();
  const found = await look(visitor, "Welcome");
  for (const hash of PLACES) {
    await page.evaluate((hash) => (location.hash = hash), hash);
    await moment(500);
    await page.locator(hash.includes("/") ? "[data-arrived=true]" : "div.course, .tales").waitFor();
    found.push(...(await look(visitor, hash)));
  }
  same(found, [], "the labels");
}

const TOURS = {
  "a write in etcd": [PAUSED_ETCD, throughWrite],
  "a write in ZooKeeper": [PAUSED_ENSEMBLE, throughWrite],
  faults: ["#workbench", throughScreens],
  "Welcome, the course and lessons": ["", throughPlaces],
};

export const labels = Object.entries(TOURS).flatMap(([name, [hash, tour]]) =>
  Object.entries(SCREENS).flatMap(([screen, viewport]) =>
    ["en-US", "zh-CN"].map((locale) => ({
      claim: `labels: none is cut or covered in ${name} (${screen}, ${locale})`,
      test: (place) => visit({ address: place.address + hash }, tour, { viewport, locale }),
    })),
  ),
);
