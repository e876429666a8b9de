// Any moment of a run, branches, scenarios: gone to by pointer, by key and by name.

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

/** Chooses a scenario of the gallery, as people do. */
async function choose(page, title) {
  await page.getByRole("button", { name: "Scenarios", exact: true }).click();
  await page.locator(".tales button", { hasText: title }).first().click();
  await page.locator(".told").waitFor();
}

async function looks(visitor, screen) {
  const { page } = visitor;
  await lived(visitor);
  const crash = (await visitor.call("marks")).find(({ kind }) => kind === "crash");
  await visitor.call("seek", Number(crash.event) - 1);
  await picture(visitor, screen, "moments-1-earlier");
  await accessible(visitor, "earlier moment");
  await visitor.output("put other way");
  const branch = page.locator(".timeline .branch");
  await branch.waitFor();
  await branch.click();
  await picture(visitor, screen, "moments-2-branches");
  await accessible(visitor, "branches");
  await page.keyboard.press("Escape");
  await page.getByRole("button", { name: "Scenarios", exact: true }).click();
  await page.locator(".tales li").first().waitFor();
  await picture(visitor, screen, "moments-3-gallery");
  await accessible(visitor, "gallery");
  for (const side of ["New cluster", "This run as text"]) {
    await page.getByRole("button", { name: side }).click();
    await page.locator(side === "New cluster" ? ".settings" : "textarea").waitFor();
    await picture(visitor, screen, `moments-4-${side.split(" ").at(-1)}`);
    await accessible(visitor, side);
  }
  await page.keyboard.press("Escape");
  await choose(page, "Figure 8");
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
        await old.getByRole("button", { name: "Compare" }).click();
        await page.getByRole("rowheader", { name: "key instead" }).waitFor();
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
        await page.locator("body").press(",");
        await shows(visitor, newest - 1);
        await page.locator("body").press(".");
        await shows(visitor, newest);
        await page.locator("body").press("[");
        await until("the last mark", async () => Number((await visitor.state()).event) < newest - 1);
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
        await visitor.call("play", 10);
        await visitor.call("pause");
        const first = await page.locator(".told").innerText();
        await page.getByRole("button", { name: "Next", exact: true }).click();
        await until("the next words", async () => (await page.locator(".told").innerText()) !== first);
        await page.getByRole("button", { name: "Scenarios", exact: true }).click();
        await page.getByRole("button", { name: "This run as text" }).click();
        const text = page.locator("textarea");
        await text.waitFor();
        check((await text.inputValue()).startsWith("# Figure 8"), "the text is that of the story");
        await text.fill("cluster etcd nodes=5 seed=3\n1s crsh n1\n");
        await page.getByRole("button", { name: "Run", exact: true }).click();
        await page.getByText("did you mean `crash`?").waitFor();
        await text.fill("cluster etcd nodes=5 seed=3\n1s crash n1\n");
        await page.getByRole("button", { name: "Run", exact: true }).click();
        await until("five servers", async () => (await visitor.state()).nodes.length === 5);
        await page.getByRole("button", { name: "My session", exact: true }).click();
        await until("three servers", async () => (await visitor.state()).nodes.length === 3);
        const names = (await visitor.call("scenarios")).map(({ name }) => name);
        check(names.length >= 20 && names.includes("figure-8"), `the gallery: ${names.join(" ")}`);
        await visitor.call("load", "figure-8");
        await page.locator(".told", { hasText: "Figure 8" }).waitFor();
      }),
  },
  {
    claim: "a story is walked by Next to its end, shows what it talks about, and leads on to the next one",
    test: (place) =>
      visit(place, async (visitor) => {
        const { page } = visitor;
        await visitor.leader();
        await choose(page, "Lost leader");
        const told = page.locator(".told");
        const next = told.getByRole("button", { name: "Next", exact: true });
        await next.click();
        await told.filter({ hasText: "It leads in term 2" }).waitFor();
        same((await visitor.state()).leader, "n2", "the leader when the story names it");
        await next.click();
        await told.filter({ hasText: "it is safe" }).waitFor();
        await next.click();
        await told.getByRole("button", { name: "Skip" }).click();
        await told.filter({ hasText: "n1 has the vote" }).waitFor();
        same((await visitor.state()).leader, "n1", "the next leader");
        await next.click();
        await told.filter({ hasText: "n2 has read its log" }).waitFor();
        await page.getByRole("tab", { name: "Recovery", selected: true }).first().waitFor();
        await next.click();
        await told.filter({ hasText: "The story ends here" }).waitFor();
        await told.getByRole("button", { name: "Next: Who can be elected?" }).click();
        await told.filter({ hasText: "Figure 7" }).waitFor();
      }),
  },
  {
    claim: "a question stops the story until it is answered by keyboard, and the next words say what was right",
    test: (place) =>
      visit(place, async (visitor) => {
        const { page } = visitor;
        await visitor.leader();
        await choose(page, "Who can be elected?");
        const answers = page.getByRole("group", { name: "Your prediction" });
        await page.locator(".told").getByRole("button", { name: "Next", exact: true }).click();
        await answers.waitFor();
        await accessible(visitor, "question");
        await answers.getByRole("button", { name: "n4", exact: true }).focus();
        await page.keyboard.press("Enter");
        await page.locator(".told", { hasText: "You said “n4”; it is “n6”." }).waitFor();
        await answers.getByRole("button", { name: "yes", exact: true }).click();
        await page.locator(".told", { hasText: "You said “yes”: right." }).waitFor();
        await answers.waitFor({ state: "detached" });
        await page.keyboard.press("Escape");
        await visitor.call("seek", 1);
        // Who plays freely does not pass a question either.
        await visitor.call("play", 10);
        for (const question of ["never win", "Can n1 win"]) {
          await page.locator(".told", { hasText: question }).waitFor();
          await answers.getByRole("button", { name: "Skip" }).click();
        }
        await until("n1 to lead", async () => (await visitor.state()).leader === "n1");
      }),
  },
  ...onEveryScreen("moments, branches and scenarios fit the screen and break no accessibility rule", looks),
];
