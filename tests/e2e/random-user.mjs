// A seeded user who clicks, types, reloads and navigates without waiting for the page.
//
// The test fails on an error, on a page that stays without content, and on a lost write or tick. In the saved cluster
// the user avoids the controls that are meant to destroy or branch it, so every write that got OK must still be there.

import { Dice, Visitor, check, inWindow, moment, same, until } from "./harness.mjs";

const USERS = 4;
const ROUNDS = 5;
const ACTS = 40;

const PLACES = [
  "", "#welcome", "#workbench", "#workbench", "#course", "#stories", "#stories/all", "#directory", "#sample/etcd-flipped",
  "#one-server", "#figure-8/4", "#why-fsync/7", "#zookeeper-files", "#challenge/take-the-lead", "#exercise/member-down", "#no-such-story", "#s1=cut",
];
const LINES = ["get k0", "crash leader", "restart all", "status", "help", "nonsense '", "etcdctl member list", "中文"];
const KEYS = ["Escape", "ArrowRight", "PageDown", "PageUp"];

/** Clicks the control that `roll` selects, and returns its text. Runs in the page, so the layout cannot change meanwhile. */
function clickAny(roll) {
  // On the way to the saved cluster, the workbench briefly shows the previous run, but a click already reaches the next.
  const isUnsaved = document.querySelector("[data-state=memory]") && !["", "#workbench", "#s1=cut"].includes(location.hash);
  const isSaved = document.querySelector("[data-layout=workbench]") && !isUnsaved;
  const harmless = /^(Pause|Play|Read|Crash|Restart|Course|Quorarium|Share|Close|Console|Events|Invariants|Storage|Logs|WAL|Keys|Open a data directory)/;
  const isAllowed = (one) => {
    if (one.matches("[target], [download], .language, [href^=http]") || one.closest("[inert], #cluster-menu")) return false;
    if (isSaved) return one.matches(".node") || harmless.test(one.textContent);
    // These would save, delete or download something.
    return !/Keep|Save|Delete|Download|New cluster|Take/.test(one.textContent);
  };
  const all = [...document.querySelectorAll("a[href], button:enabled, summary, .node")].filter((one) => one.checkVisibility() && isAllowed(one));
  const chosen = all[roll % all.length];
  chosen?.dispatchEvent(new MouseEvent("click", { bubbles: true, cancelable: true }));
  return chosen?.textContent.slice(0, 30);
}

/** Enters a line if the page has a prompt. Runs in the page. */
function enter(line) {
  const prompt = document.querySelector(".screen:not([inert]) #prompt");
  if (!prompt) return;
  prompt.value = line;
  prompt.dispatchEvent(new InputEvent("input", { bubbles: true }));
  prompt.dispatchEvent(new KeyboardEvent("keydown", { key: "Enter", bubbles: true }));
}

function act(page, dice, address) {
  const pick = (all) => all[dice.roll(all.length)];
  const [place, line, key, roll] = [pick(PLACES), pick(LINES), pick(KEYS), dice.roll(1_000)];
  const click = () => page.evaluate(clickAny, roll).then((text) => `click ${text}`);
  const go = () => page.evaluate((hash) => (location.hash = hash), place).then(() => `go to ${place}`);
  const travel = (steps) => async () => {
    // The first entry of the history is an empty page.
    const may = await page.evaluate((steps) => (steps < 0 ? navigation.canGoBack : navigation.canGoForward) && (history.go(steps), true), steps);
    return `history ${may && steps}`;
  };
  return pick([
    ...Array(9).fill(click),
    ...Array(4).fill(go),
    travel(-1),
    travel(-1),
    travel(1),
    () => page.evaluate(enter, line).then(() => `enter ${line}`),
    () => page.keyboard.press(key).then(() => `press ${key}`),
    () => (roll % 4 === 0 ? page.goto(address + place) : page.reload({ waitUntil: "commit" })).then(() => "load"),
  ])();
}

/** Fails unless the page comes to show content. */
async function settles(page) {
  const hasContent = () => document.querySelector("[data-layout] :is(.node, .chapter, .tale, a.row, #prompt, .way, .inside, .logs), .reading h1, .choice") && !document.querySelector("main .stage > .empty");
  await until("a page with content", () => page.evaluate(`Boolean((${hasContent})())`).catch(() => false));
  same(await page.locator(".veil [role=alert]", { hasText: "bug" }).count(), 0, "stopped engines");
}

/** Returns to the saved cluster without the API, which would change how the page behaves. */
async function goHome(visitor) {
  const { page } = visitor;
  for (const hash of ["#one-server/1", "#workbench"]) {
    await page.evaluate((hash) => (location.hash = hash), hash);
    await page.locator(hash === "#workbench" ? "[data-layout=workbench] [data-state=saved]" : "[data-arrived=true]").waitFor({ state: "attached" });
  }
  await page.locator("[popovertarget=speed-menu]").click();
  await page.locator("#speed-menu").getByText("×1", { exact: true }).click();
  // The cluster comes back paused if the user has left it so.
  const play = page.locator(".timeline .play");
  await until("a running cluster", async () => (await play.innerText()).startsWith("Pause") || void (await play.click()));
  await visitor.type("restart all");
  await page.locator(".node.leader").waitFor();
}

async function wander(context, address, dice) {
  const visitor = await Visitor.arrive(context, `${address}#workbench`);
  const { page } = visitor;
  const ticks = () => page.evaluate(() => localStorage.getItem("quorarium-finished")?.split(" ") ?? []);
  const done = [];
  try {
    for (let round = 0, before = []; ; round += 1) {
      await goHome(visitor);
      same(await visitor.type(`put k${round} v`), "OK", "a write");
      same((await visitor.type("get k --prefix --keys-only")).match(/k\d/g).length, round + 1, "the writes that got OK");
      const now = await ticks();
      check(before.every((tick) => now.includes(tick)), `the ticks ${before} became ${now}`);
      if (round === ROUNDS) break;
      before = now;
      for (let count = 0; count < ACTS; count += 1) {
        // A reload may interrupt an act.
        done.push(await act(page, dice, address).catch((error) => (/context was destroyed|navigat|ERR_ABORTED/i.test(error) ? "interrupted" : Promise.reject(error))));
        await moment([0, 0, 30, 200, 600][dice.roll(5)]);
      }
      await settles(page);
      same(visitor.noise, [], "errors in the browser's console");
    }
  } catch (error) {
    const lines = await page.locator(".transcript .exchange").allInnerTexts().catch(() => []);
    const place = `at ${page.url().slice(0, 80)}, after: ${done.slice(-ACTS).join("; ")}`;
    throw new Error(`${error.message}\n${place}\nconsole: ${JSON.stringify(lines)}`, { cause: error });
  }
}

export const randomUsers = Array.from({ length: USERS }, (_, user) => ({
  claim: `random user ${user + 1}: nothing fails, sticks or is lost`,
  test: ({ address, seed }) => inWindow((context) => wander(context, address, new Dice(seed + 2 * user)), {}, { drawsLess: user % 2 === 0 }),
}));
