// Repeats the main user journeys in Firefox and WebKit, which have their own layout, storage, locks, workers and
// back/forward cache. Only one case uses the API. With SCREENSHOTS=DIR, each layout's picture is saved there.

import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { paintOf } from "./figures.mjs";
import { firefox } from "./firefox.mjs";
import { SCREEN, check, moment, same, serve, until } from "./harness.mjs";
import { needsServiceWorker } from "./offline.mjs";
import { needs } from "./reference.mjs";
import { webkit } from "./webkit.mjs";

const ARCHIVE = fileURLToPath(new URL("./fixtures/n1.tar.gz", import.meta.url));

/** Keeps the page's errors through reloads, and counts its workers' messages. WebDriver has no event for either. */
function noteErrors() {
  const note = (what) => (localStorage.errors = `${localStorage.errors ?? ""}${what}\n`);
  addEventListener("error", ({ message }) => message.startsWith("ResizeObserver") || note(message));
  addEventListener("unhandledrejection", ({ reason }) => note(reason));
  console.error = note;
  window.workerMessages = 0;
  window.Worker = class extends Worker {
    constructor(...words) {
      super(...words);
      this.addEventListener("message", () => (window.workerMessages += 1));
    }
  };
}

/** Describes a page that is stuck. No message means that its worker has not loaded. Runs in the page. */
async function diagnosis() {
  const within = (answer) => Promise.race([answer, new Promise((late) => setTimeout(late, 5_000, "no answer"))]);
  const ask = (request) => new Promise((done) => (request.onsuccess = request.onerror = () => done(request.result)));
  const count = async ({ name }) => {
    const database = await ask(indexedDB.open(name));
    const [store] = database.objectStoreNames;
    return ask(database.transaction(store).objectStore(store).count());
  };
  const counts = (all) => Promise.all(all.map(async (one) => [one.name, await within(count(one).catch(String))]));
  const databases = await within(indexedDB.databases());
  return {
    address: location.href,
    visibility: document.visibilityState,
    errors: localStorage.errors,
    workerMessages: window.workerMessages,
    locks: await within(navigator.locks.query()),
    databases: Array.isArray(databases) ? await counts(databases) : databases,
    text: document.body.innerText.slice(0, 400),
  };
}

/** Returns the middle of the first visible element with a text. Runs in the page. */
function middleOf(selector, text, scrolls) {
  const found = [...document.querySelectorAll(selector)].find((one) => one.textContent.includes(text) && one.getClientRects().length > 0);
  if (scrolls) found?.scrollIntoView({ block: "nearest" });
  const box = found?.getBoundingClientRect();
  return box ? [Math.round(box.x + box.width / 2), Math.round(box.y + box.height / 2)] : null;
}

/** Keeps the next download as a data URL. WebDriver cannot read a browser's downloads. Runs in the page. */
function keepDownload() {
  window.download = null;
  HTMLAnchorElement.prototype.click = () => {};
  URL.createObjectURL = (blob) => {
    const reader = new FileReader();
    reader.onload = () => (window.download = reader.result);
    reader.readAsDataURL(blob);
    return "about:blank";
  };
}

/** A user with one tab. */
class Guest {
  constructor(tab) {
    this.tab = tab;
  }

  /** Waits for an element, also while another page is still leaving. */
  sees(selector, text = "", scrolls = false) {
    return until(`${selector} with "${text}"`, () => this.tab.evaluate(middleOf, selector, text, scrolls).catch(() => null)).catch(async (cause) => {
      const state = await this.tab.evaluate(diagnosis).catch(String);
      throw new Error(`${cause.message}; the page: ${JSON.stringify(state)}`, { cause });
    });
  }

  async click(text, selector = "button:enabled, a") {
    const place = await until(`${selector} with "${text}" to stand still`, async () => {
      const before = await this.sees(selector, text, true);
      await moment(400);
      return `${await this.sees(selector, text, true)}` === `${before}` && before;
    });
    await this.tab.clickAt(...place);
  }

  /** Types a line into the console and returns its output. */
  async type(line) {
    await this.sees(".node.leader");
    if (await this.tab.evaluate(middleOf, "[data-drawer=console][aria-expanded=false]", "")) await this.click("", "[data-drawer=console]");
    await this.sees(".transcript");
    const before = await this.tab.evaluate(() => document.querySelectorAll(".exchange").length);
    await this.tab.type("#prompt", `${line}\n`);
    const said = (at) => document.querySelectorAll(".exchange")[at]?.querySelector(".said")?.innerText;
    return until(`an answer to ${line}`, () => this.tab.evaluate(said, before));
  }

  async open(hash) {
    await this.tab.evaluate((hash) => (location.hash = hash), hash);
  }

  async writes() {
    await this.open("#workbench");
    await this.sees(".play-cluster");
    same(await this.type("put greeting hello"), "OK", "a put typed into the console");
  }

  async reads(when) {
    same(await this.type("get greeting"), "greeting\nhello", `what was written, ${when}`);
  }

  /** Goes to another page and comes back with the Back button. */
  async wander(elsewhere) {
    await this.tab.goto(elsewhere);
    await this.tab.evaluate(() => history.back());
  }
}

const LAYOUTS = [
  ["welcome", ".lab .node.leader"],
  ["course", ".chapter"],
  ["stories", ".tale"],
  ["figure-8/7", "[data-arrived=true]"],
  ["power-cut/3", "[data-arrived=true]"],
  ["challenge/take-the-lead", "[data-task=challenge] .node"],
  ["exercise/member-down", "[data-task=exercise] #prompt"],
  ["workbench", ".play-cluster .node.leader"],
  ["sample/etcd-flipped", ".reading [role=tab]"],
];

const JOURNEYS = {
  async "every layout fits a wide and a narrow window"(guest, { name }) {
    for (const size of [SCREEN.viewport, { width: 450, height: 860 }]) {
      await guest.tab.resize(size);
      for (const [hash, selector] of LAYOUTS) {
        await guest.open(`#${hash}`);
        // The previous layout may have such an element too, and a panel comes one frame after the cluster.
        await moment(300);
        await guest.sees(selector);
        await moment(700);
        const widths = () => [...document.querySelectorAll("html, main")].map((one) => one.scrollWidth - innerWidth);
        check((await guest.tab.evaluate(widths)).every((more) => more <= 0), `#${hash} scrolls sideways at ${size.width} pixels`);
        const { SCREENSHOTS } = process.env;
        if (SCREENSHOTS) await writeFile(join(SCREENSHOTS, `${name}-${size.width}-${hash.replace("/", "-")}.png`), await guest.tab.screenshot());
      }
    }
  },
  async "a value outlives the leader that took it, and a reload"(guest) {
    await guest.writes();
    await guest.type("crash leader");
    await guest.sees(".node.down");
    await guest.reads("after the crash");
    await guest.tab.reload();
    await guest.sees(".notice", "No acknowledged write is lost");
    await guest.reads("after the reload");
  },
  async "a solved challenge gets its tick, and the next one does not"(guest) {
    await guest.open("#challenge/take-the-lead");
    await guest.sees('[data-move="crash n1"]:enabled');
    for (const [before, move] of ["restart n3", "crash n1", "campaign n3"].entries()) {
      await guest.click("", `#server-${move.slice(-2)}`);
      await guest.click("", `[data-move="${move}"]:enabled`);
      await guest.sees(`main:has([data-arrived=true]) .way li:nth-child(${before + 2}) [aria-current]`);
    }
    await guest.click("Next");
    await until("another address", () => guest.tab.evaluate(() => !location.hash.includes("take-the-lead")));
    await guest.sees("main .node");
    same(await guest.tab.evaluate(() => localStorage.getItem("quorarium-finished")), "challenge/take-the-lead", "the ticks");
  },
  async "a worker that cannot keep up still takes commands"(guest) {
    await guest.sees(".node.leader");
    const isPaused = await guest.tab.evaluate(async () => {
      const { quorarium } = window;
      const later = () => new Promise((done) => setTimeout(done, 3_000));
      await quorarium.load("cluster etcd nodes=25 seed=1\n0s load put key=user/{0..999} rate=200/s\n");
      await quorarium.play(10);
      await later();
      await quorarium.pause();
      const { event } = await quorarium.state();
      await later();
      return event > 0 && (await quorarium.state()).event === event;
    });
    same(isPaused, true, "the run has played and then paused");
  },

  async "a shared link opens in another tab, which can be left and returned to"(guest, { arrive, address }) {
    await guest.writes();
    await guest.click("Share");
    const other = await arrive(`${await until("the link", () => guest.tab.evaluate(() => document.querySelector(".link-box input")?.value))}).`);
    await other.click("What if…");
    await other.sees(".run-title", "shared run");
    await other.wander(`${address}nothing`);
    await other.click("Play");
    await other.reads("in the shared run");
  },
  async "a picture is saved in each format, also in Chinese, and is copied"(guest, { name }) {
    const saves = async (button, said, width, isDark) => {
      await guest.tab.evaluate(keepDownload);
      await guest.click(button);
      await guest.sees(".share-picture [role=status]", said);
      const url = await until("the picture", () => guest.tab.evaluate(() => window.download));
      const png = Buffer.from(url.split(",")[1], "base64");
      const { SCREENSHOTS } = process.env;
      if (SCREENSHOTS) await writeFile(join(SCREENSHOTS, `${name}-picture-${width}.png`), png);
      same(await paintOf(png), { width, isDark, isDrawn: true }, "the picture");
    };
    await guest.writes();
    await guest.click("Share");
    await saves("Save picture", "is saved", 1600, false);
    await guest.click("Copy picture");
    await guest.sees(".share-picture [role=status]", "in the clipboard");
    await guest.click("Close", ".card button");
    await guest.open("#figure-8/7");
    await guest.sees("[data-arrived=true]");
    await guest.click("中文");
    await guest.click("复制链接");
    await guest.click("深色", ".card button");
    await guest.click("手机", ".card button");
    await saves("保存图片", "已保存", 780, true);
  },
  async "after one visit, the saved cluster and a sample open without a network"(guest, { directory, server }) {
    await needsServiceWorker(directory);
    await guest.writes();
    await until("the service worker", () => guest.tab.evaluate(() => !!navigator.serviceWorker.controller));
    server.disconnect();
    await guest.tab.reload();
    await guest.sees(".notice", "No acknowledged write is lost");
    await guest.reads("without a network");
    await guest.click("中文");
    await guest.click("分享");
    await guest.click("复制图片");
    await guest.sees(".share-picture [role=status]", "已复制");
    await guest.open("#sample/kubernetes-snapshot");
    await guest.sees(".treemap button");
  },
  async "an archive opens from its file, and has a verdict"(guest) {
    await guest.click("Open a data directory");
    await guest.sees("label.choice");
    await guest.tab.upload("label.choice input", ARCHIVE);
    await guest.sees(".reading h1", "No damage was found");
    await guest.sees(".reading h1", "etcd starts");
  },
  async "the Kubernetes sample shows its objects, and two of its revisions are compared"(guest) {
    await guest.open("#sample/kubernetes-snapshot");
    await guest.click("", ".treemap button");
    await guest.sees(".object h2", "shelf-01");
    await guest.click("Compare", "[role=tab]");
    await guest.click("Compare two revisions");
    await guest.sees(".pickers [type=text]");
    await guest.tab.evaluate(() => (document.querySelector(".pickers [type=text]").value = ""));
    await guest.tab.type(".pickers [type=text]", "199\n");
    await guest.sees(".reading h1", "Since revision 199");
  },
  async "a second tab says that the cluster is open in another, and can take it over"(guest, { arrive, address }) {
    await guest.writes();
    const second = await arrive(address);
    await second.sees(".notice", "open in another tab");
    await second.click("Take over");
    await second.reads("in the second tab");
    await guest.tab.front();
    await guest.sees(".notice", "took over this cluster");
  },
  async "the cluster opens again after another page, by Back and by its address"(guest, { address }) {
    await guest.writes();
    await guest.wander(`${address}nothing`);
    await guest.sees(".notice", "No acknowledged write is lost");
    await guest.reads("after Back");
    await guest.tab.goto(`${address}nothing`);
    await guest.tab.goto(address);
    await guest.sees(".notice", "No acknowledged write is lost");
    await guest.reads("at its address");
  },
};

/** The `kind` and the promised `browser` that is running, once a case has asked for it. */
let running;

async function start(kind) {
  // When run as root, a browser needs a home directory owned by root, which a container may not have.
  const home = await mkdtemp(join(tmpdir(), "quorarium-browser-"));
  const browser = await kind.start({ ...process.env, HOME: home });
  return { ...browser, close: () => Promise.resolve(browser.close()).then(() => rm(home, { recursive: true, force: true, maxRetries: 9 })) };
}

/** Runs a journey on a server of its own, and so with storage of its own. */
async function visit(kind, directory, journey) {
  needs(kind.isInstalled, kind.name);
  if (running?.kind !== kind) {
    await closeOtherBrowser();
    running = { kind, browser: start(kind) };
  }
  const browser = await running.browser;
  const server = await serve(directory, (file, body) => (/theme-.*\.js$/.test(file) ? `${body};(${noteErrors})();` : body));
  const guests = [];
  const arrive = async (address) => {
    guests.push(new Guest(await browser.open()));
    await guests.at(-1).tab.goto(address);
    await guests.at(-1).sees("[data-layout]");
    return guests.at(-1);
  };
  try {
    const guest = await arrive(server.address);
    await guest.sees("[data-layout=welcome] .node");
    await journey(guest, { arrive, address: server.address, name: kind.name, directory, server });
    same(await guest.tab.evaluate(() => localStorage.errors ?? ""), "", "errors in the browser's console");
    for (const { tab } of guests) await tab.close();
  } catch (error) {
    // After a crash of the browser, closing a tab would fail too, and hide this error.
    await closeOtherBrowser().catch(() => {});
    throw error;
  } finally {
    server.close();
  }
}

export const browsers = [firefox, webkit].flatMap((kind) =>
  Object.entries(JOURNEYS).map(([claim, journey]) => ({ claim: `${kind.name}: ${claim}`, test: ({ directory }) => visit(kind, directory, journey) })));

/** Ends the browser that is running. */
export async function closeOtherBrowser() {
  await running?.browser.then((browser) => browser.close(), () => {});
  running = undefined;
}
