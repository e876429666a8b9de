// Tests the Share formats other than a plain link, and the searches that explain a failure.

import { Visitor, check, inWindow, same, until } from "./harness.mjs";
import { chooseByKeys } from "./keeping.mjs";
import { accessible, picture, onEveryScreen } from "./looks.mjs";
import { visit } from "./session.mjs";

/** Chance decides which bytes a power cut leaves, and the server cuts its log at any damage. */
const UNLUCKY = `# Unlucky
cluster etcd nodes=3 seed=1
0s      bug acknowledge-before-fsync
0s      load put key=k/{0..4} value=16B rate=40/s
3s      crash all torn
3.5s    restart all
6s      end
`;

/** After the leader crashes, either follower can win. This scenario expects the follower that loses. */
const OTHER = `# Who follows
cluster etcd nodes=3 seed=2 latency=10ms
3s      crash n1
6s      expect leader n3
7s      end
`;

/** The text that the share card offers under a name. */
async function offered(page, name) {
  await page.locator(".share-card").getByRole("button", { name, exact: true }).click();
  const box = page.locator(".link-box :is(input, textarea)");
  await until(name, async () => (await box.inputValue()) !== "");
  return box.inputValue();
}

/** Plays a run until it violates an invariant, with the drawer open. Returns the first violation. */
async function broken(visitor) {
  const { page } = visitor;
  await visitor.call("load", UNLUCKY);
  await visitor.drawer("invariants");
  await visitor.call("play", 10);
  await page.locator("#drawer").getByRole("heading", { name: /\d+ invariants? (is|are) violated/ }).waitFor();
  await visitor.call("pause");
  return page.locator(".violations li").first();
}

/** An expectation that was not met, with the list in which it stands. */
async function unmet(visitor) {
  const { page } = visitor;
  await visitor.call("load", OTHER);
  await visitor.call("play", 10);
  await until("the end", async () => (await visitor.state()).virtual_ns > 7_000_000_000n);
  await visitor.call("pause");
  await visitor.drawer("invariants");
  return page.locator(".expectations li");
}

async function looks(visitor, screen) {
  const { page } = visitor;
  await broken(visitor);
  await picture(visitor, screen, "sharing-1-broken");
  await accessible(visitor, "broken promise");
  await page.keyboard.press("Escape");
  await (await unmet(visitor)).getByRole("button", { name: "When did it become inevitable?" }).click();
  await page.getByRole("button", { name: "Go there" }).waitFor({ timeout: 120_000 });
  await picture(visitor, screen, "sharing-2-cause");
  await accessible(visitor, "cause");
  if (screen.startsWith("phone")) await visitor.choose("page", "Share");
  else await page.getByRole("button", { name: "Share" }).click();
  await offered(page, "Text for an issue");
  await picture(visitor, screen, "sharing-3-issue");
  await accessible(visitor, "text for an issue");
}

/** Uses a button as a keyboard does. */
async function press(button) {
  await button.focus();
  await button.press("Enter");
}

export const sharing = [
  {
    claim: "a story is chosen, its question answered, a line changed, and the run sent on, by keyboard alone",
    test: (place) =>
      visit(place, async (visitor) => {
        const { page } = visitor;
        await visitor.leader();
        for (const name of ["Course", "Library"]) await press(page.getByRole("link", { name, exact: true }));
        await press(page.locator("a.tale", { hasText: "Figure 7" }));
        await page.getByRole("heading", { name: "Figure 7", level: 1 }).waitFor();
        await page.locator(".worlds[data-arrived=true]").waitFor();
        await page.keyboard.press("ArrowRight");
        await page.locator("main:has([data-arrived=true]) .say", { hasText: "But now it is down" }).waitFor();
        await page.keyboard.press("ArrowRight");
        await press(page.locator(".answers").getByRole("button", { name: "n6", exact: true }));
        await page.locator(".answers", { hasText: "Correct." }).waitFor();
        await press(page.getByRole("button", { name: "Open in workbench" }));
        await chooseByKeys(page, "Edit as a scenario…");
        const text = page.locator(".card textarea");
        await text.focus();
        await page.keyboard.press("ControlOrMeta+Home");
        await page.keyboard.type("# Another one\n");
        await press(page.getByRole("button", { name: "Run", exact: true }));
        await page.getByRole("heading", { name: "Another one", level: 1 }).waitFor();
        await press(page.locator(".way li:nth-child(6) button"));
        await page.locator("main:has([data-arrived=true]) .way li:nth-child(6) [aria-current]").waitFor();
        await press(page.getByRole("button", { name: "Open in workbench" }));
        await page.locator(".run-title", { hasText: "Another one" }).waitFor();
        for (const key of [".", "]"]) {
          const before = (await visitor.state()).event;
          await page.keyboard.press(key);
          await until(`a later event by ${key}`, async () => (await visitor.state()).event > before);
        }
        // The seek of `]` takes several frames.
        const { event } = await until("the next mark", async () => {
          const state = await visitor.state();
          return (await visitor.call("marks")).some(({ event }) => event === state.event) && state;
        });
        await press(page.getByRole("button", { name: "Share" }));
        const link = page.locator(".link-box input");
        await link.waitFor();
        const address = await link.inputValue();
        const fingerprint = await visitor.call("fingerprint");
        await inWindow(async (context) => {
          const guest = await Visitor.arrive(context, address);
          await until("the same moment", async () => (await guest.state()).event === event);
          same(await guest.call("fingerprint"), fingerprint, "the fingerprint");
          await guest.page.locator("h1", { hasText: "Another one" }).waitFor();
        });
      }),
  },
  {
    claim: "a run is pasted into a page, a chat and an issue, and its frame stores nothing",
    test: (place) =>
      visit(place, async (visitor) => {
        const { page } = visitor;
        await visitor.leader();
        await visitor.output("put greeting hello");
        await visitor.call("pause");
        const { event } = await visitor.state();
        await page.getByRole("button", { name: "Share" }).click();
        await page.locator(".link-box input").waitFor();
        const link = await offered(page, "Link");
        check((await offered(page, "Markdown")).endsWith(`](${link})`), "the Markdown has the link");
        const issue = await offered(page, "Text for an issue");
        check(issue.includes(link) && issue.includes("put greeting hello"), `the issue's text: ${issue}`);
        const source = /src="([^"]+)"/.exec(await offered(page, "For a web page"))[1].replaceAll("&#38;", "&");
        await inWindow(async (context) => {
          const framed = await Visitor.arrive(context, source);
          await until("the moment", async () => (await framed.state()).event === event);
          await framed.page.locator(".worlds .logs").waitFor();
          same(await framed.page.locator(".play-client, .console, .log").count(), 0, "controls beside the run");
          await framed.page.locator(".way [aria-current]").waitFor();
          await framed.page.locator("[data-server=n1] .logs-who").click();
          const kept = await framed.page.evaluate(async () => [(await indexedDB.databases()).length, localStorage.length]);
          same(kept, [0, 0], "databases and entries that it stored");
          const whole = await framed.page.locator("a.brand").getAttribute("href");
          check(whole.includes("#s1=") && !whole.includes("embed"), `the way to the whole page: ${whole}`);
        });
      }),
  },
  {
    claim: "a broken promise has its fewest steps and the moment that decided it",
    test: (place) =>
      visit(place, async (visitor) => {
        const { page } = visitor;
        await (await broken(visitor)).getByRole("button", { name: "Find a minimal reproduction" }).click();
        const found = page.locator(".notice", { hasText: /lines left|minimal reproduction has/ });
        await found.waitFor({ timeout: 60_000 });
        const open = found.getByRole("button", { name: "Open it" });
        await until("the end of the search", async () => {
          // The search may finish first, and the same button then dismisses the result: read and click it in one step.
          await found.locator("button").evaluateAll((all) => all.find(({ textContent }) => textContent === "Stop")?.click());
          return open.count();
        });
        await open.click();
        const text = async () => (await visitor.call("marks")).map(({ text }) => text).join();
        await visitor.call("play", 10);
        await until("the same promise broken again", async () => (await text()).includes("violates"));
        await (await broken(visitor)).getByRole("button", { name: "When did it become inevitable?" }).click();
        await page.locator(".timeline .curve").first().waitFor({ state: "attached", timeout: 120_000 });
        const cause = page.locator(".notice", { hasText: "reruns" });
        await cause.getByRole("button", { name: "Dismiss" }).waitFor({ timeout: 240_000 });
      }),
  },
  ...onEveryScreen("broken promises and ways to share fit the screen and break no accessibility rule", looks),
];
