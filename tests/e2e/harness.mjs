// The end-to-end test harness: a static server, a browser with an optional persistent profile, and a simulated user.

import { createServer } from "node:http";
import { access, mkdtemp, readFile, readdir, rm } from "node:fs/promises";
import { existsSync, readFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { extname, join, normalize } from "node:path";
import { fileURLToPath } from "node:url";
import { chromium } from "playwright-core";

const CHROMIUM = fileURLToPath(new URL("chromium.sh", import.meta.url));
/** The CLI that the web app is compared with. */
export const CLI = process.env.QUORARIUM ?? "target/debug/quorarium";
const FLAGS = [
  "--no-sandbox",
  "--disable-gpu",
  "--disable-quic",
  "--no-first-run",
  "--disable-background-networking",
  "--disable-component-update",
  "--disable-sync",
  "--disable-dev-shm-usage",
];

/** How long a condition is awaited. */
export const PATIENCE_MS = 60_000;

const TYPES = {
  ".html": "text/html; charset=utf-8",
  ".js": "text/javascript",
  ".css": "text/css",
  ".wasm": "application/wasm",
  ".svg": "image/svg+xml",
};

export const contentType = (file) => TYPES[extname(file)] ?? "application/octet-stream";

/** Returns the names of a built site's files. Its folders have the manual and the core's example, not the web app. */
export async function appFiles(directory) {
  const entries = await readdir(directory, { withFileTypes: true });
  return entries.filter((entry) => entry.isFile()).map(({ name }) => name);
}

/** Serves a directory on loopback; gives its address. `change` may replace the content of a file. */
export async function serve(directory, change = (_, body) => body) {
  await access(directory);
  const host = { status: 200, headers: {} };
  const server = createServer(async (request, response) => {
    const path = normalize(decodeURIComponent(new URL(request.url, "http://localhost").pathname));
    try {
      const file = join(directory, path, path.endsWith("/") ? "index.html" : "");
      const body = await readFile(file);
      response.writeHead(host.status, { "content-type": contentType(file), ...host.headers });
      response.end(change(file, body));
    } catch {
      response.writeHead(404, { "content-type": "text/plain" }).end("There is nothing here.");
    }
  });
  await new Promise((listening) => server.listen(0, "127.0.0.1", listening));
  return {
    address: `http://127.0.0.1:${server.address().port}/`,
    /** The status and the extra headers of each file from now on. */
    host,
    close: () => server.close(),
    /** Also ends the open connections, as if the network were gone. */
    disconnect: () => server.close().closeAllConnections(),
  };
}

/** Numbers from a seed: a run can be repeated. */
export class Dice {
  constructor(seed) {
    this.state = BigInt(seed) | 1n;
  }

  /** From 0 to sides - 1. */
  roll(sides) {
    this.state = (this.state * 6364136223846793005n + 1442695040888963407n) & 0xffffffffffffffffn;
    return Number((this.state >> 33n) % BigInt(sides));
  }
}

/** Ten frames a second: without a GPU sixty of them would keep a core busy, whatever is tested. */
function drawLess() {
  window.requestAnimationFrame = (draw) => setTimeout(() => draw(performance.now()), 100);
  window.cancelAnimationFrame = clearTimeout;
}

/** Yew yields to the browser after 16 ms, even between two components of one update. This clock makes it yield at
 * every chance, as on a slow machine, so a test fails if it reads the page without waiting. */
function yieldOften() {
  const now = Date.now;
  let skew = 0;
  Date.now = () => now() + (skew += 17);
}

/** A service worker would copy the whole site in each test, and would hide the requests that tests intercept. */
export const SCREEN = { viewport: { width: 1366, height: 860 }, serviceWorkers: "block" };

/** Adds what every test's browser has. */
async function prepared(context) {
  await context.addInitScript(drawLess);
  if (process.env.YIELD_OFTEN) await context.addInitScript(yieldOften);
  return context;
}

/** `onFailure` gets the context of a failed `inWindow` before the context closes. */
export const hooks = { onFailure: async () => {} };

/** Most pages close within seconds, so compiling optimized WebAssembly pays only for the hottest loops. */
const LATE_TIER_UP = "--js-flags=--wasm-tiering-budget=260000000";

let browser;

/** Runs a test with a browser's window of its own, whose storage ends with it. A worker's tests share one
 * browser: to start another takes as long as a short test. */
export async function inWindow(test, options = {}, { drawsLess = true } = {}) {
  browser ??= launchBrowser([LATE_TIER_UP]);
  const context = await (await browser).newContext({ ...SCREEN, ...options });
  try {
    await test(drawsLess ? await prepared(context) : context);
  } catch (error) {
    await hooks.onFailure(context);
    throw error;
  } finally {
    await context.close();
  }
}

export const launchBrowser = (flags = []) =>
  chromium.launch({ executablePath: CHROMIUM, args: [...FLAGS, ...flags], headless: true });

/** Ends the browser that the tests share. */
export async function closeBrowser() {
  await (await browser)?.close();
}

/** A browser profile on disk, with at most one browser on it: for what outlives the browser. */
export class Profile {
  static async create() {
    const profile = new Profile();
    profile.directory = await mkdtemp(join(tmpdir(), "quorarium-e2e-"));
    return profile;
  }

  /** Opens the browser; `options` are Playwright's. */
  async open(options = {}) {
    this.context = await chromium.launchPersistentContext(this.directory, {
      executablePath: CHROMIUM,
      args: FLAGS,
      headless: true,
      ...SCREEN,
      ...options,
    });
    return prepared(this.context);
  }

  /** The processes of this profile's browser: the one that has its name, and all below it. */
  async processes() {
    const all = (await readdir("/proc")).filter((name) => /^\d+$/.test(name)).map(processOf);
    const known = all.filter(Boolean);
    const named = `--user-data-dir=${this.directory}`;
    const found = new Set(known.filter((one) => one.words.includes(named)));
    for (let size = -1; size !== found.size; ) {
      size = found.size;
      const ids = new Set([...found].map((one) => one.id));
      known.filter((one) => ids.has(one.parent)).forEach((one) => found.add(one));
    }
    return [...found];
  }

  /** SIGKILL to the renderers: the tab dies, the browser lives. */
  async killRenderer(page) {
    const crashed = new Promise((seen) => page.once("crash", seen));
    const processes = await this.processes();
    const renderers = processes.filter(({ words }) => words.includes("--type=renderer"));
    if (renderers.length === 0) throw new Error("no renderer was found");
    renderers.forEach(({ id }) => kill(id));
    await crashed;
    // The spare renderer is among them, and a new page must not get it while it dies.
    await until("the renderers to be reaped", () => renderers.every(({ id }) => !existsSync(`/proc/${id}`)));
    await page.close();
  }

  /** SIGKILL to the browser process and to everything below it. */
  async killBrowser() {
    const gone = new Promise((closed) => this.context.once("close", closed));
    for (const { id } of await this.processes()) kill(id);
    await gone;
    await until("the browser to be gone", async () => (await this.processes()).length === 0);
    for (const name of ["SingletonLock", "SingletonSocket", "SingletonCookie"]) {
      await rm(join(this.directory, name), { force: true });
    }
  }

  /** The names of all that the browser keeps for IndexedDB. */
  async stored() {
    const folder = join(this.directory, "Default", "IndexedDB");
    return readdir(folder, { recursive: true }).catch(() => []);
  }

  async close() {
    await this.context?.close().catch(() => {});
    await rm(this.directory, { recursive: true, force: true, maxRetries: 5 });
  }
}

/** A process by its number, unless it ended while we looked. */
function processOf(name) {
  try {
    const words = readFileSync(`/proc/${name}/cmdline`, "utf8").split(/[\0 ]/);
    const stat = readFileSync(`/proc/${name}/stat`, "utf8");
    const state = stat.slice(stat.lastIndexOf(")") + 2).split(" ");
    return state[0] === "Z" ? null : { id: Number(name), parent: Number(state[1]), words };
  } catch {
    return null;
  }
}

function kill(id) {
  try {
    process.kill(id, "SIGKILL");
  } catch {
    // It was faster.
  }
}

/** A moment of patience inside a loop that awaits a condition. */
export const moment = (milliseconds = 20) =>
  new Promise((passed) => setTimeout(passed, milliseconds));

/** Awaits a condition of our own; says what was missing. */
export async function until(what, condition, patience = PATIENCE_MS) {
  const ends = Date.now() + patience;
  for (;;) {
    const found = await condition();
    if (found) return found;
    if (Date.now() > ends) throw new Error(`waited in vain: ${what}`);
    await moment();
  }
}

/** A simulated user of the web app. */
export class Visitor {
  /** Opens the page and waits for its API. A first visit shows Welcome until the first call of the API. */
  static async arrive(context, address) {
    const visitor = new this();
    visitor.page = await context.newPage();
    visitor.noise = [];
    visitor.page.on("pageerror", (error) => visitor.noise.push(String(error)));
    visitor.page.on("console", (message) => {
      if (message.type() === "error") visitor.noise.push(message.text());
    });
    await visitor.page.goto(address);
    await visitor.ready();
    return visitor;
  }

  /** Waits for the page's API. */
  ready() {
    return until("the page's API", () => this.page.evaluate(() => "quorarium" in window));
  }

  /** Calls the page's API. */
  call(name, ...words) {
    return this.page.evaluate(([name, words]) => window.quorarium[name](...words), [name, words]);
  }

  run(line) {
    return this.call("run", line);
  }

  state() {
    return this.call("state");
  }

  /** Runs a line that must succeed; gives its output. */
  async output(line) {
    const { ok, output, error } = await this.run(line);
    if (!ok) throw new Error(`${line}: ${error}`);
    return output;
  }

  /** Waits until somebody leads; gives the name. */
  async leader() {
    const state = await until("a leader", async () => {
      const state = await this.state();
      return state.leader && state;
    });
    return state.leader;
  }

  /** Waits until a server is as wanted. */
  node(name, what, wanted) {
    return until(`${name} ${what}`, async () => {
      const node = (await this.state()).nodes.find((node) => node.name === name);
      return wanted(node) && node;
    });
  }

  /** Comes back to the page; time runs fast, so that the servers agree soon. */
  async reload() {
    await this.page.reload();
    await this.ready();
    await this.hurry();
  }

  /** Waits for a leader at a speed at which an election takes a moment. */
  async hurry() {
    await this.call("play", 1);
    await this.leader();
  }

  /** Pauses at the last event up to a simulated time. */
  async goTo(milliseconds) {
    const isLater = async (event) => {
      await this.call("seek", event);
      return Number((await this.state()).virtual_ns) > milliseconds * 1e6;
    };
    let [before, after] = [0, 64];
    while (!(await isLater(after))) [before, after] = [after, after * 2];
    while (after - before > 1) {
      const middle = (before + after) >> 1;
      if (await isLater(middle)) after = middle;
      else before = middle;
    }
    await this.call("seek", before);
  }

  /** Opens a drawer of the workbench: `console`, `events` or `invariants`. */
  async drawer(name) {
    const button = this.page.locator(`[data-drawer=${name}]`);
    if ((await button.getAttribute("aria-expanded")) === "false") await button.click();
    await this.page.locator(`[data-drawer=${name}][aria-expanded=true]`).waitFor();
  }

  /** Goes to a stage of the last action. */
  async stage(name) {
    const stage = this.page.locator(".play-stages > ol > li").getByRole("button", { name, exact: true }).last();
    await stage.click();
    await this.page.locator(".timeline .play.strong").waitFor();
    await stage.and(this.page.locator("[aria-current]")).waitFor();
  }

  /** Clicks a tab, or a button, which may be in a menu. */
  async press(name) {
    const { page } = this;
    const shown = page.getByRole("button", { name, exact: true }).or(page.getByRole("tab", { name, exact: true }));
    const listed = page.locator("[popover]").getByRole("button", { name, exact: true, includeHidden: true });
    await shown.or(listed).first().waitFor({ state: "attached" });
    const button = ((await shown.count()) > 0 ? shown : listed).first();
    const menu = await button.evaluate((one) => one.closest("[popover]")?.id);
    if (menu) await page.locator(`[popovertarget=${menu}]`).click();
    await button.click();
  }

  /** On a phone, unfolds the steps, and with them the cluster picture and the time track. */
  async unfold() {
    if (this.page.viewportSize().width > 760) return;
    const toggle = this.page.locator(".run-steps .unfold");
    if ((await toggle.getAttribute("aria-expanded")) === "false") await toggle.click();
    await this.page.locator(".run-steps.unfolded").waitFor();
  }

  /** Waits until the sentence of the stage has a text. */
  says(hasText) {
    return this.page.locator(".play-stages .sentence", { hasText }).waitFor({ timeout: PATIENCE_MS });
  }

  /** Chooses an item of a menu: `cluster`, `page`, `speed`, `server` or `damage`. */
  async choose(menu, name) {
    await this.page.locator(`[popovertarget=${menu}-menu]`).click();
    await this.page.locator(`#${menu}-menu`).getByRole("button", { name, exact: true }).click();
  }

  /** Waits until a link has opened in the reader. */
  reads() {
    return this.page.locator(".of-run .worlds").waitFor();
  }

  /** Takes the run of a link from the reader to the workbench. */
  async whatIf() {
    await this.page.getByRole("button", { name: "What if…" }).click();
    await this.page.locator("[data-layout=workbench]").waitFor();
  }

  /** Waits until the button of the cluster menu shows a text, such as "Unsaved cluster". */
  cluster(text) {
    return this.page.locator("[popovertarget=cluster-menu]").getByText(text).waitFor();
  }

  /** Opens a tab of the workbench: `cluster`, `inside`, `over-time` or `messages`. */
  async tab(view) {
    const tab = this.page.locator(`[role=tab][data-view=${view}]`);
    if ((await tab.getAttribute("aria-selected")) === "false") await tab.click();
    await tab.and(this.page.locator("[aria-selected=true]")).waitFor();
  }

  /** Shows `Cluster`, `Messages`, or a picture of the selected server: `Storage`, one of its boxes, or another. */
  async show(name) {
    if (["Cluster", "Messages"].includes(name)) return this.tab(name.toLowerCase());
    const head = this.page.locator(".server-head");
    await head.waitFor();
    // A crash test has no tabs.
    if (await head.getByRole("tablist").count()) await this.tab("inside");
    const box = head.locator(".small-boxes").getByRole("button", { name, exact: true });
    if (!(await box.count()) && !(await this.page.locator(".server-body[data-tab=storage]").count())) {
      await head.locator(".subview[data-panel=storage]").click();
      await this.page.locator(".server-body[data-tab=storage]").waitFor();
    }
    if (name === "Storage") return;
    const other = head.locator(".subview").and(head.getByRole("button", { name, exact: true }));
    if (await other.count()) {
      await other.click();
      return other.and(head.locator("[aria-pressed=true]")).waitFor();
    }
    await this.page.locator(".small-boxes, .inside h3").getByRole("button", { name, exact: true }).click();
    await head.locator(".crumb", { hasText: name }).waitFor();
  }

  /** Goes back from record to record in the opened log, and selects the first that has a text. */
  async pickRecord(hasText) {
    const [wanted, title] = [this.page.locator(".magnified .tile", { hasText }), this.page.locator(".piece-title")];
    await title.waitFor();
    while ((await wanted.count()) === 0) {
      const offset = await title.getAttribute("data-offset");
      await this.page.getByRole("button", { name: "Previous record" }).click();
      await this.page.locator(`.piece-title:not([data-offset="${offset}"])`).waitFor();
    }
    await wanted.last().click();
    await wanted.and(this.page.locator("[aria-pressed=true]")).waitFor();
  }

  /** Types a line into the console and returns its output. */
  async type(line) {
    await this.drawer("console");
    const exchanges = this.page.locator(".transcript .exchange");
    const before = await exchanges.count();
    await this.page.locator("#prompt").fill(line);
    await this.page.locator("#prompt").press("Enter");
    const exchange = exchanges.nth(before);
    await exchange.locator(".said").waitFor({ timeout: PATIENCE_MS });
    return exchange.locator(".said").innerText();
  }
}

/** Works on the page's database behind its back; `work` gets the database, a function that awaits
 * a request, and the words. */
export function inDatabase(page, work, ...words) {
  const open = async (work, words) => {
    const ask = (request) =>
      new Promise((done, failed) => {
        request.onsuccess = () => done(request.result);
        request.onerror = () => failed(request.error);
      });
    const database = await ask(indexedDB.open("quorarium"));
    try {
      return await work(database, ask, ...words);
    } finally {
      database.close();
    }
  };
  // As text: a page with a strict Content-Security-Policy makes no functions from text itself.
  return page.evaluate(`(${open})(${work}, ${JSON.stringify(words)})`);
}

/** A page of the same origin on which nothing runs. */
export async function bystander(context, address) {
  const page = await context.newPage();
  await page.goto(`${address}nothing`);
  return page;
}

/** Fails unless it is so. */
export function check(isSo, what) {
  if (!isSo) throw new Error(what);
}

/** Fails unless both are the same. */
export function same(found, expected, what) {
  const [one, other] = [found, expected].map((value) =>
    JSON.stringify(value, (_, inner) => (typeof inner === "bigint" ? `${inner}n` : inner)),
  );
  check(one === other, `${what}: found ${one}, expected ${other}`);
}

/** Clicks *Open a data directory*, which the workbench has in its cluster menu. */
export async function chooseDirectory(page) {
  const item = page.locator(".top").getByRole("button", { name: "Open a data directory" });
  const menu = page.locator("[popovertarget=cluster-menu]");
  await page.locator(".screen:not([data-layout=starting])").waitFor();
  if (await menu.count()) await menu.click();
  await item.click();
}
