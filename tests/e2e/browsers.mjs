// Repeats the main user journeys in Firefox, which has its own storage, locks, workers and back/forward cache. Uses
// Puppeteer, because Playwright needs a patched Firefox.

import { existsSync } from "node:fs";
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import puppeteer from "puppeteer-core";
import { SCREEN, Visitor, check, same, until } from "./harness.mjs";
import { needs } from "./reference.mjs";

const FIREFOX = process.env.FIREFOX ?? "/usr/bin/firefox-esr";
const ARCHIVE = fileURLToPath(new URL("./fixtures/n1.tar.gz", import.meta.url));

/** A Firefox user who interacts through the UI. */
class Guest extends Visitor {
  /** Waits for the page's API, also while another page is still leaving. */
  ready() {
    const hasApi = () => this.page.evaluate(() => "quorarium" in window).catch(() => false);
    return until("the page's API", hasApi);
  }

  async drawer(name) {
    const button = this.page.locator(`[data-drawer=${name}]`);
    if ((await button.map((found) => found.getAttribute("aria-expanded")).wait()) === "false") await button.click();
    await this.page.locator(`[data-drawer=${name}][aria-expanded=true]`).wait();
  }

  /** Types a line into the console and returns its output. */
  async type(line) {
    await this.drawer("console");
    const before = await this.page.$$eval(".exchange", (all) => all.length);
    await this.page.type("#prompt", `${line}\n`);
    return until(`an answer to ${line}`, () =>
      this.page.$$eval(".exchange", (all, at) => all[at]?.querySelector(".said")?.innerText, before),
    );
  }

  click(button) {
    return this.page.locator(`button::-p-text(${button})`).click();
  }

  notice(words) {
    return this.page.locator(`.notice ::-p-text(${words})`).wait();
  }

  /** Goes to another page and comes back; gives whether the browser had kept this one. */
  async wander(elsewhere) {
    await this.page.evaluate(() => (window.isKept = true));
    await this.page.goto(elsewhere);
    // Puppeteer's `goBack` waits for a load, and a page that was kept is not loaded.
    await this.page.evaluate(() => history.back());
    await this.ready();
    return this.page.evaluate(() => "isKept" in window);
  }
}

let browser;

/** Tries claims with `work`, all in one browser and one after the other: Firefox draws only the tab in
 * front. */
export async function inFirefox(claims, work) {
  if (claims.length === 0) return;
  // Each case then reports that it is skipped.
  if (!existsSync(FIREFOX)) return work(claims);
  // When run as root, Firefox needs a home directory owned by root, which a container may not have.
  const home = await mkdtemp(join(tmpdir(), "quorarium-firefox-"));
  const env = { ...process.env, HOME: home };
  browser = puppeteer.launch({
    browser: "firefox",
    executablePath: FIREFOX,
    env,
    defaultViewport: SCREEN.viewport,
  });
  try {
    await work(claims);
  } finally {
    await browser.then((browser) => browser.close(), () => {});
    await rm(home, { recursive: true, force: true, maxRetries: 5 });
  }
}

/** Runs a test with a guest and a way to open more tabs, whose storage ends with it. */
async function visit({ address }, test) {
  needs(browser, "Firefox");
  const context = await (await browser).createBrowserContext();
  const guests = [];
  const arrive = async (address) => {
    guests.push(await Guest.arrive(context, address));
    return guests.at(-1);
  };
  try {
    const first = await arrive(address);
    await first.hurry();
    same(await first.type("put greeting hello"), "OK", "a put typed into the console");
    await test(first, arrive);
    same(guests.flatMap(({ noise }) => noise), [], "errors in the browser's console");
  } finally {
    await context.close();
  }
}

const isThere = async (guest, when) =>
  same(await guest.type("get greeting"), "greeting\nhello", `what was written, ${when}`);

export const firefox = [
  {
    claim: "Firefox: a value outlives the leader that took it, and a reload",
    test: (place) =>
      visit(place, async (guest) => {
        const old = await guest.leader();
        await guest.type("crash leader");
        await until("another leader", async () => ![old, null].includes((await guest.state()).leader));
        await isThere(guest, "after the crash");
        await guest.reload();
        await guest.notice("No acknowledged write is lost");
        await isThere(guest, "after the reload");
      }),
  },
  {
    claim: "Firefox: a shared link opens in another tab, which can be left and returned to",
    test: (place) =>
      visit(place, async (guest, arrive) => {
        await guest.click("Share");
        const link = await guest.page.locator(".link-box input").map((box) => box.value).wait();
        const other = await arrive(link);
        await other.notice("shared run");
        await other.click("Play");
        await isThere(other, "in the shared run");
        // A browser that is busy loads the page again, as it may.
        await until("a page that the browser keeps", () => other.wander(`${place.address}nothing`));
        await isThere(other, "in the page that was kept");
      }),
  },
  {
    claim: "Firefox: an archive opens from its file, and has a verdict",
    test: (place) =>
      visit(place, async (guest) => {
        const { page } = guest;
        await guest.click("Open a data directory");
        const file = page.waitForFileChooser();
        await page.locator("label.choice").click();
        await (await file).accept([ARCHIVE]);
        await page.locator(".reading h1::-p-text(No damage was found)").wait();
        const verdict = await page.locator(".reading h1").map((found) => found.innerText).wait();
        check(verdict.includes("etcd starts"), `the verdict: ${verdict}`);
      }),
  },
  {
    claim: "Firefox: the Kubernetes sample shows its objects, and two of its revisions are compared",
    test: (place) =>
      visit(place, async (guest) => {
        const { page } = guest;
        await page.evaluate(() => (location.hash = "#sample/kubernetes-snapshot"));
        await page.locator(".treemap button").click();
        await page.locator(".object h2 ::-p-text(shelf-01)").wait();
        await page.locator("[role=tab]::-p-text(Compare)").click();
        await guest.click("Compare two revisions");
        await page.locator(".pickers [type=text]").click();
        await page.keyboard.type("99\n");
        await page.locator(".reading h1::-p-text(Since revision 199)").wait();
      }),
  },
  {
    claim: "Firefox: a second tab says that the session is open in another, and can take it over",
    test: (place) =>
      visit(place, async (guest, arrive) => {
        const second = await arrive(place.address);
        await second.notice("open in another tab");
        await isThere(guest, "in the first tab");
        await second.click("Take over");
        await guest.notice("took over this cluster");
        await second.hurry();
        await isThere(second, "in the second tab");
      }),
  },
  {
    claim: "Firefox: a session goes on when its visitor comes back from another page",
    test: (place) =>
      visit(place, async (guest) => {
        await guest.wander(`${place.address}nothing`);
        await guest.notice("No acknowledged write is lost");
        await guest.hurry();
        await isThere(guest, "after the way back");
      }),
  },
];
