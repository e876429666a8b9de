// Tests seeking, branches and scenarios, with pointer, keyboard and search.

import { check, same, until } from "./harness.mjs";
import { accessible, picture, onEveryScreen } from "./looks.mjs";
import { visit } from "./session.mjs";

/** The moment that is on the screen, once it is this one. */
const shows = (visitor, event) => until(`event ${event}`, async () => Number((await visitor.state()).event) === event);

/** A run with a leader, a crash and a write. */
async function lived(visitor) {
  await visitor.hurry();
  await visitor.output("put greeting hello");
  await visitor.output("crash leader");
  await visitor.leader();
  await visitor.output("restart all");
  await visitor.call("pause");
  return Number((await visitor.state()).event);
}

async function toLibrary(page) {
  for (const name of ["Course", "Library"]) await page.getByRole("link", { name, exact: true }).click();
}

/** Opens a featured story from the workbench, and waits for its first step. */
async function choose(page, title) {
  await toLibrary(page);
  await page.locator("a.tale", { hasText: title }).click();
  await arrived(page, 1);
}

/** Waits until a step of the story is on the screen. */
const arrived = (page, step) =>
  page.locator(`main:has(.way [aria-current][aria-label="Note ${step}"]) .worlds[data-arrived=true]`).waitFor();

const says = (page, hasText) => page.locator(".say h2", { hasText }).waitFor();
const next = (page) => page.getByRole("button", { name: "Next", exact: true }).click();

async function looks(visitor, screen) {
  const { page } = visitor;
  await lived(visitor);
  const crash = (await visitor.call("marks")).find(({ kind }) => kind === "crash");
  await visitor.call("seek", Number(crash.event) - 1);
  await picture(visitor, screen, "moments-1-earlier");
  await accessible(visitor, "earlier moment");
  await visitor.output("put other way");
  const branch = page.locator(".timeline .branch");
  await visitor.unfold();
  await branch.waitFor();
  await branch.click();
  await picture(visitor, screen, "moments-2-branches");
  await accessible(visitor, "branches");
  await page.keyboard.press("Escape");
  const cards = [["Custom…", ".settings", "cluster"], ["Edit as a scenario…", "textarea", "text"]];
  for (const [item, content, state] of cards) {
    await visitor.choose("cluster", item);
    await page.locator(content).waitFor();
    await picture(visitor, screen, `moments-3-${state}`);
    await accessible(visitor, item);
    await page.keyboard.press("Escape");
  }
  await toLibrary(page);
  await page.locator("a.tale").first().waitFor();
  await picture(visitor, screen, "moments-4-gallery");
  await accessible(visitor, "gallery");
  await page.locator("a.tale", { hasText: "Figure 8" }).click();
  await arrived(page, 1);
  await picture(visitor, screen, "moments-5-story");
  await accessible(visitor, "story");
}

export const moments = [
  {
    claim: "a visitor goes back to before a crash, acts otherwise, and finds both runs after a reload",
    journey: true,
    test: (place) =>
      visit(place, async (visitor) => {
        const { page } = visitor;
        const newest = await lived(visitor);
        const before = await visitor.call("fingerprint");
        const marks = await visitor.call("marks");
        const crash = marks.find(({ kind }) => kind === "crash");
        check(crash?.text.includes("crash leader"), `the marks: ${marks.map(({ text }) => text).join("; ")}`);
        await visitor.call("seek", Number(crash.event) - 1);
        same((await visitor.state()).nodes.filter(({ up }) => up).length, 3, "servers that run before the crash");
        await page.getByRole("button", { name: "Back to now" }).click();
        await shows(visitor, newest);
        same(await visitor.call("fingerprint"), before, "the run that only was looked at");

        await visitor.call("seek", Number(crash.event) - 1);
        await visitor.output("put instead of-a-crash");
        await visitor.call("flushed");
        await visitor.reload();
        same(await visitor.output("get instead"), "instead\nof-a-crash", "what the new branch has");
        await page.locator(".timeline .branch").click();
        const old = page.locator(".branches li").filter({ has: page.locator("button:enabled") });
        await old.getByRole("button", { name: "Open" }).click();
        await until("the old run", async () => (await visitor.call("fingerprint")) === before);
      }),
  },
  {
    claim: "any moment is reached by keyboard alone, and by what is known of it",
    test: (place) =>
      visit(place, async (visitor) => {
        const { page } = visitor;
        const newest = await lived(visitor);
        // The key acts on the moment that the page has drawn.
        await page.getByRole("button", { name: "Play", exact: true }).waitFor();
        await page.locator("body").press(",");
        await shows(visitor, newest - 1);
        await page.locator("body").press(".");
        await shows(visitor, newest);
        await page.locator("body").press("[");
        await until("the last mark", async () => Number((await visitor.state()).event) < newest - 1);
        await visitor.drawer("events");
        const search = page.getByRole("searchbox");
        await search.fill("crash leader");
        await search.press("Enter");
        await until("the crash", async () => (await visitor.state()).nodes.some(({ up }) => !up));
        await search.fill("nothing of the kind");
        await search.press("Enter");
        await page.getByText("this run has no moment like").waitFor();
      }),
  },
  {
    claim: "a story is chosen, told step by step, changed as text and run again",
    test: (place) =>
      visit(place, async (visitor) => {
        const { page } = visitor;
        await visitor.leader();
        await choose(page, "Figure 8");
        const first = await page.locator(".say h2").innerText();
        await next(page);
        await arrived(page, 2);
        check((await page.locator(".say h2").innerText()) !== first, "the second step has its own sentence");
        await page.getByRole("button", { name: "Open in workbench" }).click();
        await visitor.choose("cluster", "Edit as a scenario…");
        const text = page.locator("textarea");
        await text.waitFor();
        check((await text.inputValue()).startsWith("# Figure 8"), "the text is that of the story");
        await text.fill("cluster etcd nodes=5 seed=3\n1s crsh n1\n");
        await page.getByRole("button", { name: "Run", exact: true }).click();
        await page.getByText("did you mean `crash`?").waitFor();
        await text.fill("cluster etcd nodes=5 seed=3\n1s crash n1\n");
        await page.getByRole("button", { name: "Run", exact: true }).click();
        await until("five servers", async () => (await visitor.state()).nodes.length === 5);
        await visitor.choose("cluster", "Back to my cluster");
        await until("three servers", async () => (await visitor.state()).nodes.length === 3);
        const names = (await visitor.call("scenarios")).map(({ name }) => name);
        check(names.length >= 20 && names.includes("figure-8"), `the gallery: ${names.join(" ")}`);
        await visitor.call("load", "figure-8");
        await page.getByRole("heading", { name: "Figure 8", level: 1 }).waitFor();
      }),
  },
  {
    claim: "a story is walked by Next to its end, shows what it talks about, and leads on to the next one",
    test: (place) =>
      visit(place, async (visitor) => {
        const { page } = visitor;
        await visitor.leader();
        await choose(page, "Reading during a partition");
        await says(page, "cuts n1 off");
        same((await visitor.state()).leader, "n1", "the leader when the story names it");
        await page.locator(".chart").waitFor();
        await next(page);
        await says(page, "n3 wins term 3");
        await arrived(page, 2);
        same((await visitor.state()).leader, "n3", "the next leader");
        await page.locator(".logs").waitFor();
        await next(page);
        await page.getByRole("button", { name: "Skip" }).click();
        await says(page, "stale read");
        await page.getByRole("button", { name: "Now without the bug" }).click();
        await says(page, "whether it still leads");
        same(new URL(page.url()).hash, "#stale-read-fixed/4", "the step without the bug");
        await page.locator(".way li:last-child button").click();
        await page.getByRole("button", { name: "Next lesson" }).click();
        await page.getByRole("heading", { name: "Is it linearizable?", level: 1 }).waitFor();
        await page.evaluate(() => (location.hash = "#torn-snapshot/5"));
        await page.locator(".whole .inside").waitFor();
        await page.locator(".way li:last-child button").click();
        await page.getByRole("button", { name: "Next story" }).click();
        await until("the next story of the library", () => page.url().includes("#failed-fsync"));
      }),
  },
  {
    claim: "a question is answered by keyboard, the page says what was right, and the workbench plays past the questions",
    test: (place) =>
      visit(place, async (visitor) => {
        const { page } = visitor;
        await visitor.leader();
        await choose(page, "Figure 7");
        const answers = page.locator(".answers");
        await next(page);
        await arrived(page, 2);
        await next(page);
        await arrived(page, 3);
        await says(page, "can never win");
        await accessible(visitor, "question");
        await answers.getByRole("button", { name: "n4", exact: true }).press("Enter");
        await answers.getByText("Not quite.").waitFor();
        // The answer has moved the focus to Next.
        await page.keyboard.press("Enter");
        await arrived(page, 4);
        await says(page, "Voters compare");
        await page.keyboard.press("Enter");
        await answers.getByRole("button", { name: "Yes", exact: true }).click();
        await answers.getByText("Correct.").waitFor();
        same(await answers.getByRole("button").count(), 0, "answers that are still offered");
        await page.getByRole("button", { name: "Open in workbench" }).click();
        await visitor.call("seek", 1);
        await visitor.call("play", 10);
        await until("n1 to lead", async () => (await visitor.state()).leader === "n1");
      }),
  },
  ...onEveryScreen("moments, branches and scenarios fit the screen and break no accessibility rule", looks),
];
