// The layouts: Welcome, a story, the gallery and the workbench, with their limits and their addresses.

import { Visitor, check, inWindow, same, until } from "./harness.mjs";
import { accessible, illegible, onEveryScreen, screenshot } from "./looks.mjs";
import { visit } from "./session.mjs";

const LAPTOP = { viewport: { width: 1280, height: 720 } };

/** Opens an address in a new profile. No test here calls the API on Welcome, because that opens the workbench. */
const at = (place, hash, test, options) => visit({ address: place.address + hash }, test, options);
const hash = (page) => page.evaluate(() => location.hash);
const button = (page, name) => page.getByRole("button", { name, exact: true });
const link = (page, name) => page.getByRole("link", { name });
const shows = (page, layout) => page.locator(`.screen[data-layout=${layout}]`).waitFor();
const atStep = (page, step) => page.locator(`main:has([data-arrived=true]) .way li:nth-child(${step}) [aria-current]`).waitFor();

/** Counts everything on the screen that can be clicked or typed into; each server counts. Runs in the page. */
function controls() {
  const all = document.querySelectorAll("a[href], button, input, select, textarea, summary, [role=slider], [role=option]");
  return [...all].filter((one) => one.checkVisibility()).length;
}

async function welcome({ page }) {
  const says = (text) => page.locator(".phase", { hasText: text }).waitFor();
  await says("The write is committed");
  const count = await page.evaluate(controls);
  check(count <= 20, `Welcome has ${count} controls`);
  const bottom = await page.locator(".doors").evaluate((doors) => doors.getBoundingClientRect().bottom);
  check(bottom <= LAPTOP.viewport.height, "the entry points need no scrolling");
  await page.locator(".inside .database .tile.hue", { hasText: "greeting=hello" }).waitFor();
  check(await page.locator(".side").evaluate((side) => side.scrollHeight <= side.clientHeight), "Storage needs no scrolling");
  await button(page, "Crash the leader").click();
  await says("The write survived");
  await page.getByRole("button", { name: /^Restart n/ }).click();
  await says("has survived on its disk");
  await page.locator("#server-n3").click();
  await shows(page, "workbench");
  // The address follows the layout by a moment.
  await until("the address of the workbench", async () => (await hash(page)) === "#workbench");
  await page.locator(".logs-row.selected[data-server=n3]").waitFor();
  await page.locator("[data-drawer=console]").click();
  await page.locator(".transcript").waitFor();
  same(await page.locator(".transcript .asked > :nth-child(2)").allInnerTexts(), ["put greeting hello"], "one automatic write");
  await page.getByText("Speed: Auto").waitFor();
}

async function doors({ page }) {
  const back = async () => {
    await page.goBack();
    await shows(page, "welcome");
  };
  await link(page, "Follow a transaction").click();
  await page.locator(".inside .buffer", { hasText: "beta" }).waitFor();
  await back();
  await link(page, "A write outlives its leader").click();
  await page.locator(".say", { hasText: "is the write lost?" }).waitFor();
  same(await page.evaluate(illegible, ".say"), [], "cut text");
  await button(page, "What if…").click();
  await page.locator(".run-title", { hasText: "A write outlives its leader" }).waitFor();
  await page.locator(".run-steps", { hasText: "Restart" }).waitFor();
  same(await page.locator(".notice").count(), 0, "notices");
  await back();
  await link(page, "Run your own cluster").click();
  await page.locator("[data-layout=workbench] .logs").waitFor();
}

async function quorum({ page }) {
  const says = (text) => page.locator(".phase", { hasText: text }).waitFor();
  await says("The write is committed");
  await button(page, "Crash the leader").click();
  await button(page, "Crash another").click();
  await says("Without a quorum");
  await button(page, "Write a key").click();
  await page.locator(".client-card", { hasText: /hola.*timed out/ }).waitFor();
  same(await page.locator(".node .value").allTextContents(), ["hello"], "the value of the last server");
  await page.getByRole("button", { name: /^Restart n/ }).click();
  await says("Click any server");
}

async function still(context, address) {
  const page = await context.newPage();
  await page.route("**/*.wasm", () => {});
  await page.goto(address, { waitUntil: "commit" });
  await page.getByRole("heading", { name: "Crash an etcd cluster" }).waitFor();
  same(await page.locator("#shell .node").count(), 3, "servers in the still picture");
}

async function manual({ page }, context) {
  const [docs] = await Promise.all([context.waitForEvent("page"), page.locator(".top > a", { hasText: "Documentation" }).click()]);
  await link(docs.locator("main"), "Read a Kubernetes snapshot").click();
  await link(docs, "CLI reference").first().click();
  await docs.locator("main #verify").waitFor();
  await page.evaluate(() => (location.hash = "#sample/kubernetes-snapshot"));
  await page.locator(".concerns article", { hasText: /deleted objects? can be recovered/ }).waitFor();
  await page.getByRole("tab", { name: "Objects" }).click();
  await page.locator(".listing :is([aria-selected=true], [aria-pressed=true], [aria-current]) s").waitFor();
}

async function addresses(visitor, context, address) {
  const { page } = visitor;
  await shows(page, "welcome");
  await link(page, "Start the course").click();
  await atStep(page, 1);
  same(await hash(page), "#one-server/1", "the address of the first step");
  await page.keyboard.press("PageDown");
  await page.keyboard.press("ArrowRight");
  await atStep(page, 2);
  const sentence = await page.locator(".say h2").innerText();
  await page.reload();
  await atStep(page, 2);
  same([await hash(page), await page.locator(".say h2").innerText()], ["#one-server/2", sentence], "after a reload");
  await page.keyboard.press("c");
  await page.keyboard.press("PageUp");
  await atStep(page, 1);
  await link(page, "‹ Course").click();
  await link(page, /^Library$/).click();
  await until("nine featured stories", async () => (await page.locator(".tale:has(.pic path)").count()) === 9);
  await page.getByRole("searchbox").fill("ZXID election");
  await link(page, "Which server is elected?").waitFor();
  await page.goBack();
  await page.locator(".course").waitFor();
  await page.goBack();
  await atStep(page, 1);
  await button(page, "Open in workbench").click();
  await page.getByText("Unsaved cluster").waitFor();
  await page.goto(`${address}#no-such-story/2`);
  await page.getByRole("alert").filter({ hasText: "no-such-story" }).waitFor();
  same(await hash(page), "#stories/all", "an unknown story leads to the list");
  await page.locator('a[href="#first-light"]').click();
  await shows(page, "workbench");
  // The page writes the address after it has drawn the layout.
  await until("the workbench's address", async () => !(await hash(page)).startsWith("#first-light"));
  await page.goBack();
  await shows(page, "gallery");
  await link(page, "Workbench").click();
  await visitor.choose("cluster", "Back to my cluster");
  await visitor.cluster("My cluster");
  await page.close();
  const later = await Visitor.arrive(context, address);
  await later.page.getByText("My cluster").waitFor();
  await link(later.page, "Quorarium").click();
  await shows(later.page, "welcome");
  await later.page.goBack();
  await later.page.getByText("My cluster").waitFor();
}

async function bugStory({ page }) {
  await page.evaluate(() => (location.hash = "#shorter-log"));
  await page.locator(".top .bug", { hasText: "vote-without-log-check" }).waitFor();
  await page.locator(".way li:last-child button").click();
  await page.locator(".violation", { hasText: "R4" }).waitFor();
  await button(page, "Find a minimal reproduction").click();
  await page.getByText(/the minimal reproduction has \d+ lines/).waitFor({ timeout: 120_000 });
  same(await button(page, "When did it become inevitable?").count(), 0, "searches for a moment in a story");
  await button(page, "Open in workbench").click();
  await button(page, "When did it become inevitable?").first().click();
  await button(page, "Go there").click({ timeout: 120_000 });
  await page.locator(".timeline[data-earlier=true]").waitFor();
  await button(page, "Back to now").click();
  await button(page, "Find a minimal reproduction").first().click();
  await button(page, "Open it").click({ timeout: 120_000 });
  await page.locator(".drawer", { hasText: /is violated|are violated/ }).locator(".reproduction", { hasText: "bug vote-without-log-check" }).waitFor();
}

async function workbench(visitor) {
  const { page } = visitor;
  await visitor.call("load", "cluster etcd nodes=5 seed=1 tick=20ms\n");
  await visitor.hurry();
  await visitor.output("partition n1 n2 | n3 n4 n5");
  await visitor.call("pause");
  await button(page, "Play").waitFor();
  await page.locator(".stage .side").nth(1).waitFor();
  const sides = await page.locator(".stage .side").allTextContents();
  // A label on two lines has no dot.
  same(sides.map((side) => side.replace(" ·", "")), ["2 of 5 no quorum", "3 of 5 has quorum"], "the sides");
  for (const name of ["n1", "n2", "n3", "n4", "n5"]) {
    await page.locator(`#server-${name}`).click();
    const acts = await page.getByRole("group", { name, exact: true }).boundingBox();
    const server = await page.locator(`#server-${name}`).boundingBox();
    const isApart = acts.x >= server.x + server.width || acts.y + acts.height <= server.y;
    check(isApart, `the actions of ${name} cover it`);
  }
  await visitor.output("crash n3");
  await page.locator(".stage .side", { hasText: /3 of 5 (· )?no quorum/ }).waitFor();
  await button(page, "Heal partition").click();
  await page.locator(".stage .wall").waitFor({ state: "detached" });
  await visitor.drawer("events");
  await page.locator("[popovertarget=speed-menu]").click();
  await page.keyboard.press("Escape");
  same([await page.locator(":popover-open").count(), await page.locator(".drawer").count()], [0, 1], "Escape closes the menu first");
  await page.keyboard.press("Escape");
  await page.locator(".drawer").waitFor({ state: "detached" });
}

async function menusFit({ page }) {
  await page.locator(".node.leader").waitFor();
  await page.locator(".server-body .logs").waitFor();
  const openers = await page.locator("[popovertarget]:visible").all();
  check(openers.length >= 5, `only ${openers.length} menus`);
  for (const opener of openers) {
    await opener.click();
    const { x, width } = await page.locator(":popover-open").boundingBox();
    check(x >= 0 && x + width <= page.viewportSize().width, `${await opener.getAttribute("popovertarget")} begins at ${x}, and is ${width} wide`);
    await page.keyboard.press("Escape");
  }
}

async function restored(visitor) {
  const { page } = visitor;
  await visitor.hurry();
  await visitor.type("put greeting hello");
  await visitor.type("get greeting");
  await visitor.call("pause");
  await page.locator("#server-n3").click();
  await visitor.show("Write-ahead log");
  await button(page, "Share").click();
  await page.getByLabel("Title").fill("The last record");
  const first = await until("the link", () => page.getByLabel("Link", { exact: true }).inputValue());
  const { event } = await visitor.state();
  await inWindow(async (context) => {
    const reader = await Visitor.arrive(context, first);
    await reader.whatIf();
    await until("the console", async () => (await reader.page.locator(".transcript .said").count()) === 2);
    await reader.page.locator(".server-body .inside").waitFor({ state: "detached" });
    const texts = (selector) => reader.page.locator(selector).allInnerTexts();
    const seen = [await texts(".server .who"), await texts(".server .crumb"), await texts(".transcript .said")];
    same([...seen, (await reader.state()).event], [["Inside n3"], ["Write-ahead log"], ["OK", "greeting\nhello"], event], "what the link restores");
  });
}

async function violation({ page }) {
  await page.locator(".node").first().waitFor();
  await page.locator("[popovertarget=cluster-menu]").click();
  await button(page, "Edit as a scenario…").click();
  const lines = ["cluster etcd nodes=3 seed=3 tick=50ms latency=6ms..18ms sync=2ms..8ms", "0s bug vote-without-log-check", "1s load put key=user/{0..9} value=16B rate=10/s for=6s", "1s chaos for=6s faults=crash,partition"];
  await until("the editor's text", () => page.locator("textarea").inputValue());
  await page.locator("textarea").fill(lines.join("\n"));
  await button(page, "Run").click();
  await page.getByText("Unsaved cluster").waitFor();
  await page.locator("[popovertarget=speed-menu]").click();
  await button(page, "×10").click();
  await page.locator(".drawer .violations li").first().waitFor();
  await button(page, "Play").waitFor();
  await page.locator(".top .bug").waitFor();
  await page.locator(".drawer").getByRole("button", { name: "Run without the bug" }).click();
  await page.locator(".top .bug").waitFor({ state: "detached" });
}

/** Takes the screenshots of the layouts that looks.mjs does not open, and checks that they are accessible. */
async function looks(visitor, screen) {
  const { page } = visitor;
  const look = async (name) => {
    await screenshot(page, screen, name);
    same(await page.evaluate(() => document.documentElement.scrollWidth - innerWidth), 0, `pixels beside the screen (${name})`);
    await accessible({ page, state: async () => ({ playing: false }) }, name);
  };
  await page.locator(".phase", { hasText: "The write is committed" }).waitFor();
  await look("welcome");
  for (const [address, ready] of [["stories", ".tale"], ["stories/all", ".row"], ["figure-8/4", "[data-arrived=true] .pointed"], ["shorter-log/4", ".beside:not(:has(.behind)) .violated"]]) {
    await page.evaluate((address) => (location.hash = address), address);
    await page.locator(ready).first().waitFor({ state: "attached" });
    await look(address.replace("/", "-"));
  }
}

export const layouts = [
  { claim: "Welcome has at most 20 controls, writes once, survives a crash and leads to the workbench", journey: true, test: (place) => visit(place, welcome, LAPTOP) },
  { claim: "Welcome leads to ZooKeeper, a shared run and the workbench", test: (place) => visit(place, doors, LAPTOP) },
  { claim: "Welcome loses its quorum with a second crash, and gets it back", test: (place) => visit(place, quorum) },
  { claim: "Welcome's headline and picture need no WebAssembly", test: ({ address }) => inWindow((context) => still(context, address)) },
  { claim: "Welcome leads to the documentation and to the Kubernetes sample", test: (place) => visit(place, manual) },
  { claim: "stories, the gallery and Welcome have addresses that survive a reload and Back", test: (place) => visit(place, (visitor, context) => addresses(visitor, context, place.address)) },
  { claim: "the workbench draws two sides, and has the actions of the selected server below them", journey: true, test: (place) => visit(place, workbench, LAPTOP) },
  { claim: "menus: each menu of the workbench fits a phone", test: (place) => at(place, "#workbench", menusFit, { viewport: { width: 390, height: 844 } }) },
  { claim: "a shared link restores time, server, tab and console", test: (place) => visit(place, restored) },
  { claim: "the last entry point leads to the violation and to both searches", test: (place) => visit(place, bugStory) },
  { claim: "a violation pauses the workbench and opens the invariants", test: (place) => at(place, "#workbench", violation) },
  {
    claim: "Safari's users are told once that it may delete saved clusters, and are offered the file",
    test: ({ address }) =>
      inWindow(async (context) => {
        await context.addInitScript(() => Object.defineProperty(Navigator.prototype, "vendor", { value: "Apple Computer, Inc." }));
        const { page } = await Visitor.arrive(context, `${address}#workbench`);
        const notice = page.locator(".notice", { hasText: "Safari may delete" });
        const [download] = await Promise.all([page.waitForEvent("download"), notice.getByRole("button", { name: "Save to a file" }).click()]);
        same(download.suggestedFilename(), "session.quorarium", "the file");
        await notice.getByRole("button", { name: "Dismiss" }).click();
        await page.reload();
        await page.locator(".storage[data-state=saved]").waitFor();
        same(await notice.count(), 0, "warnings after a reload");
      }),
  },
  ...onEveryScreen("Welcome, the gallery and a story fit the screen and break no accessibility rule", looks),
];
