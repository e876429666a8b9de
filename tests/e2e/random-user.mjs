// A seeded user who clicks, types, reloads and navigates without waiting for the page.
//
// The worker and IndexedDB are delayed at random. The test fails on an error, on a page that stays without content, and on
// a lost write or tick.
//
// In the first rounds the user clicks anything, except to change a saved cluster that is on the screen. Every write that got
// OK must then be in the open branch. In the last rounds the user clicks everything, and some branch must have the writes.
// At the end, the user edits that branch, and its link must retell it in a fresh profile.

import { delayWorkers } from "./delays.mjs";
import { Dice, Visitor, check, inWindow, moment, same, until } from "./harness.mjs";
import { session } from "./keeping.mjs";
import { inWorkbench } from "./starts.mjs";

const USERS = Number(process.env.USERS ?? 4);
const CAREFUL_ROUNDS = 5;
const RECKLESS_ROUNDS = 2;
const ACTS = 40;

const PLACES = [
  "", "#welcome", "#workbench", "#workbench", "#course", "#stories", "#stories/all", "#directory", "#sample/etcd-flipped",
  "#one-server", "#figure-8/4", "#why-fsync/8", "#zookeeper-files", "#challenge/take-the-lead", "#exercise/member-down", "#no-such-story", "#s1=cut",
];
const LINES = ["get k0", "crash leader", "restart all", "status", "help", "nonsense '", "etcdctl member list", "中文"];
const KEYS = ["Escape", "ArrowRight", "PageDown", "PageUp"];

const READ = "get k --prefix --keys-only";
const countKeys = (output) => output.match(/k\d/g)?.length;

const CONTROLS = "a[href], button:enabled, summary, .node, .track";
/** The result of a click that confirms the deletion of the first cluster, or of a branch. */
const DELETED = "a confirmed deletion";

/** Clicks the control that `roll` selects, and returns its text. Runs in the page, so the layout cannot change meanwhile. */
function clickAny({ controls, roll, isCareful, DELETED }) {
  const seesSaved = document.querySelector("[data-layout=workbench] .clock")?.textContent && !document.querySelector("[data-state=memory]");
  const harmless = /^(Pause|Play|Read|Crash|Restart|Course|Quorarium|Share|Close|Console|Events|Invariants|Inside|Write-ahead log|Database|Key index|Open|Discard)/;
  // A stage can be named "Read", and a click on it goes back in time.
  const rewinds = ".cut, .play-stages li button";
  const confirms = "[data-doomed=true]:is([aria-label='My cluster'], [aria-label='我的集群']) button:first-child";
  const deletes = (one) => one.matches(confirms) || (seesSaved && one.matches(".branches-card b + button"));
  const isSafe = (one) => !deletes(one) && (!seesSaved || one.closest(".node, .top, .sessions-card") || (harmless.test(one.textContent) && !one.matches(rewinds)));
  // The other links leave the web app.
  const isInApp = (one) => !one.matches("[target], [href^=http]") && !one.closest("[inert]") && one.checkVisibility();
  const all = [...document.querySelectorAll(controls)].filter((one) => isInApp(one) && (!isCareful || isSafe(one)));
  const chosen = all[roll % all.length];
  if (!chosen) return "nothing";
  const text = deletes(chosen) ? DELETED : chosen.textContent.slice(0, 30);
  const { left, width } = chosen.getBoundingClientRect();
  const press = { bubbles: true, cancelable: true, buttons: 1, clientX: left + (width * roll) / 1_000 };
  chosen.dispatchEvent(new PointerEvent(chosen.matches(".track") ? "pointerdown" : "click", press));
  return text;
}

/** Enters a line if the page has a prompt. Runs in the page. */
function enter(line) {
  const prompt = document.querySelector(".screen:not([inert]) #prompt");
  if (!prompt) return;
  prompt.value = line;
  prompt.dispatchEvent(new InputEvent("input", { bubbles: true }));
  prompt.dispatchEvent(new KeyboardEvent("keydown", { key: "Enter", bubbles: true }));
}

function act(page, dice, { address, link, isCareful }) {
  const pick = (all) => all[dice.roll(all.length)];
  const [place, line, key, roll] = [pick([...PLACES, link, link, link]), pick(LINES), pick(KEYS), dice.roll(1_000)];
  const click = (controls = CONTROLS) => page.evaluate(clickAny, { controls, roll, isCareful, DELETED }).then((text) => `click ${text}`);
  // The first item is *Back to my cluster* in an unsaved run.
  const hurryHome = async () => [await click("[popovertarget=cluster-menu]"), await click("#cluster-menu li:first-child button"), await click(".undo, .track")].join(", ");
  const edit = async () => {
    const opened = await click(".step-buttons button, .left-out button");
    await moment(100);
    return `${opened}, ${await click(".step-form button, .edit-summary button")}`;
  };
  const go = () => page.evaluate((hash) => (location.hash = hash), place).then(() => `go to ${place.slice(0, 30)}`);
  const travel = (steps) => async () => {
    // The first entry of the history is an empty page.
    const may = await page.evaluate((steps) => (steps < 0 ? navigation.canGoBack : navigation.canGoForward) && (history.go(steps), true), steps);
    return `history ${may && steps}`;
  };
  return pick([
    ...Array(9).fill(click),
    ...Array(4).fill(go),
    edit,
    edit,
    hurryHome,
    hurryHome,
    travel(-1),
    travel(-1),
    travel(1),
    () => page.evaluate(enter, line).then(() => `enter ${line}`),
    () => page.keyboard.press(key).then(() => `press ${key}`),
    () => (roll % 4 === 0 ? page.goto(address + place) : page.reload({ waitUntil: "commit" })).then(() => "load"),
  ])();
}

/** A data directory has a heading only in its overview. Runs in the page. */
function hasContent() {
  const has = (selector) => document.querySelector(selector) !== null;
  if (has(".reading")) return has(".reading :is(h1, .reading-body > *)") && !has(".reading .empty > [role=status]");
  const parts = ".node, .chapter, .tale, a.row, #prompt, .way, .inside, .logs";
  return has(`[data-layout] :is(${parts}), .choice`) && !has("main .stage > .empty");
}

/** Fails unless the page comes to show content. */
async function settles(page) {
  await until("a page with content", () => page.evaluate(hasContent).catch(() => false));
  same(await page.locator(".veil [role=alert]", { hasText: "bug" }).count(), 0, "stopped engines");
}

/** Returns to the saved cluster without the API, which would change how the page behaves. */
async function goHome(visitor) {
  const { page } = visitor;
  for (const hash of ["#one-server/1", "#workbench"]) {
    await page.evaluate((hash) => (location.hash = hash), hash);
    await page.locator(hash === "#workbench" ? "[data-layout=workbench] [data-state=saved]" : "[data-arrived=true]").waitFor({ state: "attached" });
  }
  await page.keyboard.press("Escape");
  if (await page.locator("html:not([lang=en])").count()) await page.locator(".end > .language").click();
  // The user may have made other clusters.
  const open = (await session(visitor, "My cluster")).getByRole("button", { name: "Open" });
  await ((await open.isEnabled()) ? open.click() : page.keyboard.press("Escape"));
  await page.locator(".sessions-card").waitFor({ state: "detached" });
}

/** Adds a write to the saved cluster, and checks that the earlier writes are there. */
async function writeAndRead(visitor, round) {
  const { page } = visitor;
  await page.locator("[popovertarget=speed-menu]").click();
  await page.locator("#speed-menu").getByText("×1", { exact: true }).click();
  // The cluster comes back paused if the user has left it so.
  const play = page.locator(".timeline .play");
  await visitor.type("help");
  await until("a running cluster", () => play.evaluate((button) => button.textContent.startsWith("Pause") || button.click()));
  await visitor.type("restart all");
  await page.locator(".node.leader").waitFor();
  same(await visitor.type(`put k${round} v`), "OK", "a write");
  same(countKeys(await visitor.type(READ)), round + 1, "the writes that got OK");
}

/** Returns the result of API calls. The reload makes the page forget that a script has called it. */
async function byScript(visitor, calls) {
  const result = await calls();
  await visitor.call("flushed");
  await visitor.page.reload();
  return result;
}

/** Fails unless a branch of the open cluster still leads to an event, and has all writes there. */
async function findBranch(visitor, { event, fingerprint }) {
  const rows = visitor.page.locator(".branches-card li");
  for (let next = 0; ; next += 1) {
    await visitor.call("seek", event);
    if ((await visitor.call("fingerprint")) === fingerprint) break;
    await visitor.choose("cluster", "Branches and comparison…");
    await rows.first().waitFor();
    check(next < (await rows.count()), "no branch has the writes that got OK");
    const open = rows.nth(next).getByRole("button", { name: "Open" });
    await ((await open.isEnabled()) ? open.click() : visitor.page.keyboard.press("Escape"));
    // A line waits until the branch is open.
    await visitor.run("help");
  }
  same(countKeys(await visitor.output(READ)), CAREFUL_ROUNDS + 1, "the writes in that branch");
}

/** Returns the stage and sentence at each click on *Next*. Runs in the page. */
async function everyStage() {
  const find = (selector) => document.querySelector(selector);
  const shown = () =>
    [".run-steps [aria-current] .step-number", ".play-stages [aria-current]", ".sentence"]
      .map((selector) => find(selector)?.textContent)
      .concat(document.querySelectorAll(".play-stages .done").length)
      .join(": ");
  const all = [shown()];
  while (find(".onward").ariaDisabled === "false") {
    find(".onward").click();
    for (const began = Date.now(); shown() === all.at(-1); await new Promise((done) => setTimeout(done, 5))) {
      if (Date.now() - began > 60_000) throw new Error(`Next stays at ${shown()}`);
    }
    // A busy page draws one frame in several tasks.
    for (let before; before !== shown(); await new Promise((done) => setTimeout(done, 5))) before = shown();
    all.push(shown());
  }
  return all;
}

async function retell(visitor) {
  const { page } = visitor;
  await visitor.tab("inside");
  await visitor.press("From the start");
  await page.locator(".previous[aria-disabled=true]").waitFor();
  const stages = await page.evaluate(everyStage);
  const rows = (await visitor.call("steps")).filter(({ outcome }) => outcome !== null);
  return [...rows.map(({ text, outcome }) => `${text}: ${outcome}`), ...stages];
}

async function editAndShare(visitor, dice, address) {
  const { page } = visitor;
  const rows = page.locator(".step-rows li > button:first-child");
  const chosen = rows.nth(dice.roll(await rows.count()));
  const number = await chosen.locator(".step-number").textContent();
  await chosen.click();
  await page.locator(".step-rows [aria-current] .step-number").getByText(number, { exact: true }).waitFor();
  await visitor.press("Leave out");
  await page.locator(".left-out").first().waitFor();
  // The link has everything but the steps that are left out.
  const told = (await retell(visitor)).filter((line) => !line.endsWith(": left out"));
  const link = await visitor.call("link");
  await inWindow(async (context) => {
    const retold = await retell(await Visitor.arrive(context, address + inWorkbench(link)));
    for (const [at, line] of [...told, undefined].entries()) same(retold[at], line, `line ${at} of the link ${link}`);
  });
}

async function wander(context, address, seed) {
  await delayWorkers(context, seed);
  const [visitor, dice] = [await Visitor.arrive(context, `${address}#workbench`), new Dice(seed)];
  const { page } = visitor;
  const ticks = () => page.evaluate(() => localStorage.getItem("quorarium-finished")?.split(" ") ?? []);
  const done = [];
  const round = async (options) => {
    const before = await ticks();
    for (let count = 0; count < ACTS; count += 1) {
      // A reload may interrupt an act.
      done.push(await act(page, dice, options).catch((error) => (/context was destroyed|navigat|ERR_ABORTED/i.test(error) ? "interrupted" : Promise.reject(error))));
      await moment([0, 0, 30, 200, 600][dice.roll(5)]);
    }
    await settles(page);
    same(visitor.noise, [], "errors in the browser's console");
    const now = await ticks();
    check(before.every((tick) => now.includes(tick)), `the ticks ${before} became ${now}`);
  };
  try {
    await goHome(visitor);
    await writeAndRead(visitor, 0);
    const link = await byScript(visitor, () => visitor.call("link"));
    for (let count = 1; count <= CAREFUL_ROUNDS; count += 1) {
      await round({ address, link, isCareful: true });
      await goHome(visitor);
      await writeAndRead(visitor, count);
      same(await page.locator(".timeline .branch").count(), 0, "branches that the user has not started");
    }
    const written = await byScript(visitor, async () => {
      await visitor.call("pause");
      return { event: (await visitor.state()).event, fingerprint: await visitor.call("fingerprint") };
    });
    for (let count = 0; count < RECKLESS_ROUNDS; count += 1) await round({ address, link, isCareful: false });
    if (done.includes(`click ${DELETED}`)) return;
    await goHome(visitor);
    await findBranch(visitor, written);
    await editAndShare(visitor, dice, address);
  } catch (error) {
    const lines = await page.locator(".transcript .exchange").allInnerTexts().catch(() => []);
    const place = `at ${page.url().slice(0, 80)}, after: ${done.slice(-ACTS).join("; ")}`;
    throw new Error(`${error.message}\n${place}\nconsole: ${JSON.stringify(lines)}`, { cause: error });
  }
}

export const randomUsers = Array.from({ length: USERS }, (_, user) => ({
  claim: `random user ${user + 1}: nothing fails, sticks or is lost`,
  test: ({ address, seed }) => inWindow((context) => wander(context, address, seed + 2 * user), {}, { drawsLess: user % 2 === 0 }),
}));
