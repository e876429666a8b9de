// Tests that an author makes a lesson by mouse alone, and that its link and its frame read well on any screen.

import { execFileSync } from "node:child_process";
import { keepDrawing, paintOf, saved } from "./figures.mjs";
import { CLI, Visitor, check, inWindow, same, until } from "./harness.mjs";
import { accessible, fits, fromTopBar, illegible, picture, screenshot } from "./looks.mjs";
import { press } from "./play.mjs";
import { visit } from "./session.mjs";
import { PAUSED_ENSEMBLE, PAUSED_ETCD } from "./starts.mjs";

const SCREENS = { column: { width: 700, height: 800 }, phone: { width: 375, height: 667 } };

const shows = (page, selector, hasText) => page.locator(selector, { hasText }).first().waitFor();
const button = (page, name) => page.getByRole("button", { name, exact: true });
const over = (page) => page.locator(".play-stages[data-over=true]").waitFor();
const next = (page) => page.locator(".go > :last-child").click();

/** Adds a note to what is on the screen. A question's first answer is the correct one. */
async function addNote({ page }, { text, answers = [] }) {
  await button(page, "Add a note").click();
  await page.getByLabel("Text of the note").fill(text);
  if (answers.length > 0) await button(page, "Make it a question").click();
  for (const [at, answer] of answers.entries()) await page.getByLabel("Answer").nth(at).fill(answer);
  if (answers.length > 0) await page.getByLabel("correct").first().check();
  await button(page, "Done").click();
  await shows(page, ".step-note", text);
}

/** Clicks a button, and goes to the last stage of its action, or else to the named one. */
async function act(visitor, name, stage) {
  await press(visitor, name);
  await visitor.stage(stage ?? (await visitor.page.locator(".play-stages > ol button").last().textContent()));
}

/** Each note has what its author does before it, and a selector for its picture. */
const ARTICLES = {
  etcd: {
    start: PAUSED_ETCD,
    title: "What key compaction <deletes>",
    notes: [
      {
        async before(visitor) {
          for (let count = 0; count < 3; count++) await act(visitor, "Write");
          await visitor.show("Key index");
        },
        text: "Three writes made three revisions of `pet`, and etcd keeps <b>all</b> of them.",
        picture: "[data-box=keys] .key-row",
      },
      {
        before: (visitor) => visitor.show("Database"),
        text: "Each revision is a row. Does the file shrink when we compact?",
        answers: ["No", "Yes"],
        picture: "[data-box=database]",
      },
      {
        async before(visitor) {
          await visitor.show("Key index");
          await act(visitor, "Compact keys", "Index compacted");
        },
        text: "The index forgets the old revisions first.",
        picture: "[data-box=keys] .key-row",
      },
      {
        async before(visitor) {
          await visitor.stage("Rows deleted");
          await visitor.press("Over time");
        },
        text: "文件没有变小：它的空闲页会被重用。",
        picture: ".over-time .curve",
      },
    ],
    last: "Read pet",
    outcome: "gets",
  },
  zookeeper: {
    start: PAUSED_ENSEMBLE,
    title: "ZooKeeper’s log",
    notes: [
      {
        async before(visitor) {
          await act(visitor, "Write", "Written");
          await visitor.show("Transaction log");
        },
        text: "The record is in the file. Has the client got its reply?",
        answers: ["Not yet", "Yes"],
        picture: "[data-box=wal]",
      },
      {
        async before(visitor) {
          await visitor.stage("Synced");
          await visitor.show("Storage");
        },
        text: "After the fsync, a power cut cannot take it.",
        picture: ".inside .logfile",
      },
      {
        async before(visitor) {
          await visitor.stage("Committed");
          await visitor.press("Cluster");
        },
        text: "A quorum has it, so it is committed.",
        picture: ".logs-row",
      },
    ],
    last: "Read /pet",
    outcome: "gets",
  },
};

/** Returns the link and the frame of an article. */
async function write(visitor, { title, notes }) {
  const { page } = visitor;
  await visitor.says("is the leader");
  for (const note of notes) {
    await note.before(visitor);
    await addNote(visitor, note);
  }
  await visitor.tab("inside");
  await visitor.press("Play");
  await over(page);
  await act(visitor, "Read");
  await fromTopBar(visitor, "Share");
  await page.getByLabel("Title").fill(title);
  await page.keyboard.press("Escape");
  await shows(page, ".run-title", title);
  await fromTopBar(visitor, "Share");
  same(await page.getByLabel("Title").inputValue(), title, "the title when Share opens again");
  const field = page.locator(".link-box input");
  const atEnd = await field.inputValue();
  await page.getByLabel("Start at the first note").check();
  const link = await until("another link", async () => (await field.inputValue()) !== atEnd && field.inputValue());
  await button(page, "For a web page").click();
  const frame = await until("a frame", async () => (await field.inputValue()).startsWith("<") && field.inputValue());
  await page.keyboard.press("Escape");
  return { link, frame };
}

/** Walks through the notes of a page or a frame, and calls `look` at each. */
async function readNotes(page, { notes, last, outcome }, look) {
  for (const [at, { text, answers = [], picture: selector }] of notes.entries()) {
    await page.locator(`main:has([data-arrived=true]) .way li:nth-child(${at + 1}) [aria-current]`).waitFor();
    same(await page.locator(".say h2 bdi").textContent(), text, "the note");
    await page.locator(`.worlds ${selector}`).first().waitFor({ state: "attached" });
    await look(at);
    if (answers.length > 0) {
      await button(page, answers[1]).click();
      await shows(page, ".answers", `The answer is “${answers[0]}”`);
    }
    if (at + 1 < notes.length) await next(page);
  }
  await button(page, "Show all steps").click();
  const row = page.locator(".worlds .run-steps li", { hasText: last });
  check(!(await row.innerText()).includes(outcome), "the list has an outcome that is not reached");
  await look("steps");
  await row.getByRole("button").click();
  await shows(page, ".at-step", last);
}

async function readLink(context, link, article, screen) {
  const reader = await Visitor.arrive(context, link);
  const { page } = reader;
  await shows(page, "h1", article.title);
  await readNotes(page, article, async (at) => {
    await picture(reader, screen, `article-${article.last.length}-${at}`);
    same(await page.evaluate(illegible, ".say, .walk"), [], "cut or covered text");
  });
  await accessible(reader, "the reader");
  const { event } = await page.evaluate(() => window.quorarium.state());
  await button(page, "What if…").click();
  await shows(page, ".run-steps .open", article.last);
  same((await reader.state()).event, event, "the moment in the workbench");
  same(reader.noise, [], "errors in the browser's console");
}

async function readFrame(context, address, frame, article, width) {
  const host = await context.newPage();
  await host.setViewportSize({ width, height: 720 });
  await host.goto(`${address}nothing`);
  await host.setContent(`<body style="margin: 0">${frame}`);
  const inside = host.frameLocator("iframe");
  await readNotes(inside, article, async (at) => {
    await screenshot(host, `frame-${width}`, `article-${article.last.length}-${at}`);
    await fits(host.frames()[1], `note ${at} in a frame`);
  });
  for (const [selector, part] of [["a.brand", ".at-step"], ["a.what-if", ".run-steps .open"]]) {
    // The link follows the picture by one message.
    await until("the reader's step in the link", async () => {
      const href = await inside.locator(selector).getAttribute("href");
      const { page } = await Visitor.arrive(context, new URL(href, address).href);
      const text = await page.locator(part).innerText();
      await page.close();
      return text.includes(article.last);
    });
  }
}

async function asScenario(visitor, { title, notes }, link) {
  const { page } = visitor;
  const printed = execFileSync(CLI, ["run", link], { encoding: "utf8" });
  same([title, ...notes.map(({ text }) => text)].filter((text) => !printed.includes(text)), [], "not printed");
  await visitor.choose("cluster", "Edit as a scenario…");
  await until("the text", async () => (await page.locator(".card textarea").inputValue()).startsWith(`# ${title}\n`));
  await button(page, "Run").click();
  await shows(page, "h1", title);
  for (const { text, picture: selector } of notes) {
    await shows(page, "main:has([data-arrived=true]) .say h2", text);
    await page.locator(`.worlds ${selector}`).first().waitFor({ state: "attached" });
    await next(page);
  }
}

async function afterReload(visitor, { title, notes }) {
  const { page } = visitor;
  await visitor.call("flushed");
  await page.reload();
  await shows(page, ".run-title", title);
  await button(page, "Reader view").click();
  await shows(page, ".say h2", notes[0].text);
  await button(page, "What if…").click();
  await shows(page, ".step-note", notes[0].text);
}

/** Saves the first three notes as pictures in the reader, and puts them into a page above the live figure. */
async function withFigures(context, address, { link, frame }, { title, notes, last }, screen) {
  const reader = await Visitor.arrive(context, link);
  const figures = [];
  for (const { text } of notes.slice(0, 3)) {
    await shows(reader.page, "main:has([data-arrived=true]) .say h2", text);
    await fromTopBar(reader, "Share");
    const figure = await saved(reader.page, screen === "phone" ? "For a phone" : "Wide", "Save picture");
    check(figure.text.includes(text) && (await paintOf(figure.png)).isDrawn, `the figure lacks: ${text}`);
    figures.push(figure);
    await reader.page.keyboard.press("Escape");
    await next(reader.page);
  }
  same(new Set(figures.map(({ name }) => name)).size, figures.length, "the number of different file names");
  const images = figures.map(({ png }) => `<img width="100%" src="data:image/png;base64,${png.toString("base64")}">`);
  const host = await context.newPage();
  await host.goto(`${address}nothing`);
  await host.setViewportSize({ width: SCREENS[screen].width, height: 2_400 });
  await host.setContent(`<body style="margin: 0">${images.join("<hr>")}<hr>${frame}`);
  await shows(host.frameLocator("iframe"), "h1", title);
  await shows(host.frameLocator("iframe"), ".say h2", notes[0].text);
  await screenshot(host, screen, `article-${last.length}-whole`);
}

async function typedNoteSurvives(visitor, context, address) {
  const { page } = visitor;
  await visitor.says("is the leader");
  await act(visitor, "Write");
  await button(page, "Add a note").click();
  await page.getByLabel("Text of the note").pressSequentially("Half a sente");
  await visitor.call("flushed");
  await page.reload();
  await button(page, "Reader view").click();
  await shows(page, ".say h2", "Half a sente");
  const second = await Visitor.arrive(context, address);
  await button(second.page, "Take over").click();
  await button(second.page, "Reader view").click();
  await shows(second.page, ".say h2", "Half a sente");
}

async function frameSettings(context, address) {
  const host = await context.newPage();
  const loaded = [];
  host.on("request", (request) => loaded.push(request.url()));
  await host.goto(`${address}nothing`);
  const source = `${address}?embed=1&theme=dark&lang=zh-CN${PAUSED_ETCD}`;
  await host.setContent(`<p style="height: 9000px"></p><iframe src="${source}" height=680 loading=lazy></iframe>`);
  same(loaded.filter((url) => url.includes("embed")), [], "requests for a frame that is far below the screen");
  await host.locator("iframe").scrollIntoViewIfNeeded();
  const inside = host.frameLocator("iframe");
  await inside.locator("html[data-theme=dark][lang=zh-CN] .worlds .logs").waitFor();
  await shows(inside, ".go", "下一步");
  same(await host.evaluate(() => localStorage.length), 0, "what the frame has stored");
}

const written = (article, test) => ({ address }) =>
  visit({ address: address + article.start }, async (author, context) => {
    await test({ author, context, address, ...(await write(author, article)) });
  });

export const articles = Object.entries(ARTICLES).flatMap(([engine, article]) => [
  {
    claim: `articles: notes by mouse are read from a link, a scenario and after a reload (${engine})`,
    journey: engine === "etcd",
    test: written(article, async ({ author, link }) => {
      await inWindow((context) => readLink(context, link, article, "phone"), { viewport: SCREENS.phone });
      await afterReload(author, article);
      await asScenario(author, article, link);
    }),
  },
  {
    claim: `articles: a link reads at 700 pixels, and a frame from 360 to 1,200 (${engine})`,
    test: written(article, async ({ address, link, frame }) => {
      await inWindow((context) => readLink(context, link, article, "column"), { viewport: SCREENS.column });
      for (const width of [360, 700, 1_200]) {
        await inWindow((context) => readFrame(context, address, frame, article, width));
      }
    }),
  },
  {
    claim: `articles: three saved figures and a live one make a page (${engine})`,
    test: written(article, async ({ address, link, frame }) => {
      for (const screen of Object.keys(SCREENS)) {
        await inWindow(async (context) => {
          await context.addInitScript(keepDrawing);
          await withFigures(context, address, { link, frame }, article, screen);
        });
      }
    }),
  },
]);

articles.push(
  {
    claim: "articles: a frame loads when it is near, with the theme and language of its address",
    test: ({ address }) => inWindow((context) => frameSettings(context, address)),
  },
  {
    claim: "articles: a note that is being typed outlasts a reload, and opens in a second tab",
    test: ({ address }) =>
      visit({ address: address + PAUSED_ETCD }, (visitor, context) => typedNoteSurvives(visitor, context, address)),
  },
);
