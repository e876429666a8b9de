// The page in Chinese: who gets it, what follows the switch, and that no English sentence is left on any screen.

import { readFile } from "node:fs/promises";
import { Visitor, check, inWindow, moment, same, until } from "./harness.mjs";
import { accessible, everySize, onEveryScreen, picture, show } from "./looks.mjs";
import { visit } from "./session.mjs";

const CHINESE = { locale: "zh-CN" };
const button = (within, name) => within.getByRole("button", { name, exact: true }).locator("visible=true").first();
const reads = (page, selector, hasText) => page.locator(selector, { hasText }).first().waitFor({ state: "attached" });
const lang = (page) => page.evaluate(() => document.documentElement.lang);

/** Texts that read like English, apart from code and from what servers and their tools print. Runs in the page. */
function english() {
  const found = [];
  const walker = document.createTreeWalker(document.body, NodeFilter.SHOW_TEXT);
  for (let text; (text = walker.nextNode()); ) {
    if (!text.parentElement.closest("code, pre, textarea, .mono, .fatal, .asked")) found.push(text.data);
  }
  for (const one of document.querySelectorAll("[title], [aria-label], [placeholder]")) {
    found.push(one.title, one.getAttribute("aria-label"), one.getAttribute("placeholder"));
  }
  const prose = /(^|\s)(the|is|are|of|has|have|and|its|with|from|at|to|for|not?|in|an?)\s+\w/i;
  // An event may end with the line that the real server logs.
  const ours = (text) => text.replace(/：[A-Z][ -~]+$/, "");
  return [...new Set(found.filter((text) => text && prose.test(ours(text))))];
}

/** What lacks room for square characters, or is set in a way that they do not have. Runs in the page. */
function badlySet() {
  const chinese = [...document.querySelectorAll("body *")].filter((one) =>
    [...one.childNodes].some((text) => text.nodeType === Node.TEXT_NODE && /\p{Script=Han}/u.test(text.data)),
  );
  const isBad = ({ letterSpacing, fontStyle, textTransform, fontSize }) =>
    letterSpacing !== "normal" || fontStyle !== "normal" || textTransform !== "none" || (parseFloat(fontSize) || 12) < 10;
  return chinese.filter((one) => one.checkVisibility() && isBad(getComputedStyle(one))).map((one) => one.textContent);
}

async function looked(visitor, screen, state) {
  await moment(300);
  await picture(visitor, `zh-${screen}`, state);
  same(await visitor.page.evaluate(english), [], `English is left (${state})`);
  same(await visitor.page.evaluate(badlySet), [], `badly set (${state})`);
}

async function tabs(visitor, screen, names) {
  for (const [state, name] of Object.entries(names)) {
    await show(visitor.page, name);
    await moment(300);
    await visitor.page.evaluate(() => document.querySelector(".explain")?.setAttribute("open", ""));
    await looked(visitor, screen, state);
  }
}

async function cards(visitor, screen, openers) {
  for (const [state, opener] of Object.entries(openers)) {
    await visitor.page.locator(opener).locator("visible=true").first().click();
    await looked(visitor, screen, state);
    await visitor.page.keyboard.press("Escape");
  }
}

async function etcd(visitor, screen) {
  const { page } = visitor;
  await reads(page, ".welcome", "etcd 集群");
  await looked(visitor, screen, "first");
  await visitor.hurry();
  for (const line of ["put greeting hello", "put greeting again", "del greeting", "compact 3", "put colour green"]) await visitor.output(line);
  await visitor.output("crash n1");
  await visitor.output("restart n1");
  await visitor.node("n1", "to have started", (node) => node.applied > 8);
  await visitor.call("pause");
  await page.locator("#server-n1").click();
  check((await visitor.type("crsh n1")).includes("crash"), "a refusal has its suggestion");
  await tabs(visitor, screen, { logs: "日志对比", raft: "Raft", loop: "主循环", wal: "WAL", keys: "键值", recovery: "启动恢复", write: "写入", console: "控制台" });
  await accessible(visitor, "Chinese");
  await cards(visitor, screen, { promises: "button.promises", gallery: "button.scenarios", share: "[aria-label=分享]", sessions: ".storage", help: "[aria-label=帮助与快捷键]" });
  await button(page, "打开").click();
  await looked(visitor, screen, "open");
  await button(page, "一个比特翻转").click();
  await reads(page, ".verdict", "拒绝启动");
  await button(page, "修复").click();
  await reads(page, ".found [role=status]", "新文件已生成");
  await looked(visitor, screen, "repaired");
  await tabs(visitor, screen, { summary: "概览", records: "记录", export: "导出", pages: "页" });
}

async function zookeeper(visitor, screen) {
  const { page } = visitor;
  await visitor.leader();
  await page.locator("select.cluster").selectOption({ label: "ZooKeeper，3 台服务器" }, { force: true });
  await reads(page, ".node .under", "LOOKING");
  await visitor.hurry();
  await visitor.output("create /greeting hello");
  await visitor.call("pause");
  await tabs(visitor, screen, { ensemble: "集群", transactions: "事务", log: "事务日志", tree: "数据树", "zookeeper-sessions": "会话", restore: "启动恢复" });
  await button(page, "打开").click();
  await button(page.getByRole("group", { name: "ZooKeeper" }), "末尾只写了一半").click();
  await page.locator(".verdict").waitFor();
  await looked(visitor, screen, "torn");
}

/** Reads the Chinese title and the text of each stop from a story's file. A translation follows the line that it translates. */
async function written(name) {
  const lines = (await readFile(`www/scenarios/${name}.scn`, "utf8")).split("\n");
  const translated = lines.flatMap((line, at) =>
    line.startsWith("# zh-CN: ") ? [{ english: lines[at - 1], chinese: line.slice("# zh-CN: ".length) }] : [],
  );
  const [title, description] = translated.shift().chinese.split(" | ");
  // `meanwhile` is shown between stops, and `if fixed` only in the run without the bug.
  const stops = translated.filter(({ english }) => !/^\S+\s+(if fixed|(if broken )?meanwhile) /.test(english));
  // The answers follow a question.
  const text = ({ english, chinese }) => (/^[^'"]* ask /.test(english) ? chinese.split(" | ")[0] : chinese);
  return { title, sentences: [description, ...stops.map(text)] };
}

/** The text of the current stop, without title, counter, buttons and the verdict on a prediction. Runs in the page. */
function sentence(told) {
  const texts = [...told.firstElementChild.childNodes].filter(({ nodeType }) => nodeType === Node.TEXT_NODE);
  return texts.map(({ data }) => data.trim()).find(Boolean);
}

/** Walks a story of the gallery to its end. Each stop must show its own sentence. */
async function walked(visitor, name) {
  const { page } = visitor;
  const { title, sentences } = await written(name);
  const told = page.locator(".told");
  await visitor.call("load", name);
  await visitor.call("play", 10);
  await visitor.call("pause");
  await visitor.call("seek", 0);
  const last = sentences.length - 1;
  for (const [stop, expected] of sentences.entries()) {
    if (stop > 0) await told.getByRole("button", { name: /^(继续|跳过)$/ }).click();
    await told.filter({ hasText: title }).filter({ hasText: ` ${stop}/${last} ` }).waitFor();
    same(await told.evaluate(sentence), expected, `${name}, stop ${stop}`);
  }
}

async function everyStory(visitor) {
  const stories = (await visitor.call("scenarios")).filter(({ minutes }) => minutes > 0);
  const listed = (await readFile("www/gallery.txt", "utf8")).match(/^\S+(?= \d+$)/gm);
  same(stories.map(({ name }) => name), listed, "the stories of the gallery");
  for (const { name } of stories) await walked(visitor, name);
}

async function switching(context, address) {
  const visitor = await Visitor.arrive(context, address);
  const { page } = visitor;
  const loaded = () => page.evaluate(() => performance.getEntriesByType("resource").filter(({ name }) => /words-|zh-CN/.test(name)).length);
  await visitor.hurry();
  await visitor.type("put Play Pause");
  await visitor.type("help crash");
  await visitor.call("pause");
  same([await lang(page), await loaded()], ["en", 0], "an English visit loads nothing of Chinese");
  const before = await page.locator("main").innerText();
  const marks = () => page.locator(".timeline svg title").count();
  const marked = await marks();
  await page.locator("#prompt").fill("get half");
  await page.locator("#prompt").dispatchEvent("keydown", { key: "Enter", isComposing: true });
  await button(page, "中文").click();
  await reads(page, ".log li", "当选");
  await reads(page, ".said", /\p{Script=Han}/u);
  await until("the title", async () => (await page.title()).includes("实验室"));
  same([await lang(page), await page.locator("#prompt").inputValue()], ["zh-CN", "get half"], "what was typed stays, also after the Enter of an input method");
  same([await page.evaluate(english), await marks()], [[], marked], "English that is left, and the marks of the timeline");
  await show(page, "键值");
  await reads(page, ".keys-table", /Play\s*Pause/);
  check(/^crash/.test((await visitor.run("help crash")).output) && !/\p{Script=Han}/u.test((await visitor.run("crsh")).error), "the API stays English");
  await page.getByRole("searchbox").fill("发起选举，任期2");
  await page.getByRole("searchbox").press("Enter");
  await button(page, "回到现在").click();
  await button(page, "分享").click();
  const link = await until("the link", () => page.getByLabel("链接").inputValue());
  check(link.startsWith(`${address}zh-CN.html#s1=`), link);
  check(/og:title" content="一个真实的/.test(await (await fetch(link)).text()), "the card of the link is Chinese without a script");
  await visitor.call("flushed");
  await page.goto(address);
  await reads(page, ".said", /\p{Script=Han}/u);
  await button(page, "EN").click();
  await reads(page, ".said", before.match(/crash SERVER.*\n(.*)/)[1].trim());
  await until("the address", () => page.url() === address);
  same([await lang(page), visitor.noise], ["en", []], "back in English");
}

export const languages = [
  ...onEveryScreen("in Chinese etcd's panels, the cards and a directory fit the screen, and no English is left", etcd, CHINESE),
  ...onEveryScreen("in Chinese ZooKeeper's panels fit the screen, and no English is left", zookeeper, CHINESE),
  { claim: "in Chinese nothing is cut or covered on any size of screen", test: (place) => visit(place, (visitor) => everySize(visitor, [5]), CHINESE) },
  {
    claim: "in Chinese a story is told by the sentences of its file",
    journey: true,
    test: (place) => visit(place, (visitor) => walked(visitor, "figure-7"), CHINESE),
  },
  { claim: "in Chinese every story of the gallery is told to its end", test: (place) => visit(place, everyStory, CHINESE) },
  {
    claim: "the language changes at once and loses nothing; it is remembered, and a link has its card",
    journey: true,
    test: ({ address }) => inWindow((context) => switching(context, address)),
  },
  {
    claim: "the browser's language decides, not the link's; a language that does not load leaves English and says so",
    async test({ address }) {
      for (const [locale, document, expected] of [["zh-TW", "", "zh-CN"], ["en-GB", "zh-CN.html", "en"], ["fr-FR", "", "en"]]) {
        await inWindow(async (context) => same(await lang((await Visitor.arrive(context, address + document)).page), expected, locale), { locale });
      }
      await inWindow(async (context) => {
        await context.route("**/words-*", (route) => route.fulfill({ body: "<!doctype html>" }));
        const { page } = await Visitor.arrive(context, address);
        await reads(page, ".notice", "The file zh-CN is damaged.");
        same(await lang(page), "en", "the language that is shown");
      }, CHINESE);
    },
  },
];
