// Tests the Chinese UI: language detection, switching, and that no screen has untranslated English sentences.

import { Visitor, check, inWindow, moment, same, until } from "./harness.mjs";
import { accessible, everySize, fromTopBar, onEveryScreen, picture } from "./looks.mjs";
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
    const tab = visitor.page.locator(".reading").getByRole("tab", { name, exact: true });
    await ((await tab.count()) > 0 ? tab.click() : visitor.show(name));
    await moment(300);
    await visitor.page.evaluate(() => document.querySelector(".explain")?.setAttribute("open", ""));
    await looked(visitor, screen, state);
  }
}

async function cards(visitor, screen, openers) {
  for (const [state, open] of Object.entries(openers)) {
    await open();
    await visitor.page.getByRole("dialog").waitFor();
    await looked(visitor, screen, state);
    await visitor.page.keyboard.press("Escape");
  }
}

async function etcd(visitor, screen) {
  const { page } = visitor;
  await reads(page, "[data-layout=welcome]", "etcd 集群");
  await looked(visitor, screen, "first");
  await visitor.hurry();
  for (const line of ["put greeting hello", "put greeting again", "del greeting", "compact 3", "put colour green"]) await visitor.output(line);
  await visitor.output("crash n1");
  await visitor.output("restart n1");
  await visitor.node("n1", "to have started", (node) => node.applied > 8);
  await visitor.call("pause");
  await visitor.unfold();
  await page.locator("#server-n1").click();
  check((await visitor.type("crsh n1")).includes("crash"), "a refusal has its suggestion");
  await tabs(visitor, screen, { cluster: "Cluster", raft: "Raft 日志", loop: "Ready 循环",
    wal: "预写日志", database: "数据库", keys: "key 索引" });
  for (const drawer of ["console", "events", "invariants"]) {
    await visitor.drawer(drawer);
    await looked(visitor, screen, drawer);
  }
  await accessible(visitor, "Chinese");
  await cards(visitor, screen, {
    promises: () => page.locator(".invariants .panel-head button").click(),
    share: () => fromTopBar(visitor, "分享"),
    sessions: () => visitor.choose("cluster", "管理已保存的集群…"),
    custom: () => visitor.choose("cluster", "自定义…"),
    help: () => visitor.choose("page", "帮助和快捷键"),
  });
  await page.getByRole("link", { name: "课程", exact: true }).click();
  await page.locator(".resume").waitFor();
  await looked(visitor, screen, "course");
  await page.getByRole("link", { name: "演示库", exact: true }).click();
  await page.locator(".tale").first().waitFor();
  await looked(visitor, screen, "gallery");
  await page.locator(".filters a").last().click();
  await page.locator(".row").first().waitFor();
  await looked(visitor, screen, "all-stories");
  await fromTopBar(visitor, "打开数据目录");
  await looked(visitor, screen, "open");
  await button(page, "一个比特翻转").click();
  await reads(page, ".hero", "拒绝启动");
  await looked(visitor, screen, "flipped");
  await button(page, "修复").click();
  await button(page, "启动修复后的副本").waitFor();
  await looked(visitor, screen, "repaired");
  await tabs(visitor, screen, { records: "记录", export: "导出", pages: "页" });
}

async function zookeeper(visitor, screen) {
  const { page } = visitor;
  await visitor.leader();
  await visitor.choose("cluster", "ZooKeeper，3 台服务器");
  await reads(page, ".node .under", "LOOKING");
  await visitor.hurry();
  await visitor.output("create /greeting hello");
  await visitor.call("pause");
  await tabs(visitor, screen, { ensemble: "集群成员", "zookeeper-cluster": "Cluster",
    log: "事务日志", tree: "数据树", "zookeeper-sessions": "会话",
    leader: "leader 与 quorum" });
  await fromTopBar(visitor, "打开数据目录");
  await button(page.getByRole("group", { name: "ZooKeeper" }), "末尾不完整").click();
  await page.locator(".hero h1:not(.quiet)").waitFor();
  await looked(visitor, screen, "torn");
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
  await reads(page, ".said", /\p{Script=Han}/u);
  await until("the title", async () => (await page.title()).includes("实验场"));
  same([await lang(page), await page.locator("#prompt").inputValue()], ["zh-CN", "get half"], "what was typed stays, also after the Enter of an input method");
  same([await page.evaluate(english), await marks()], [[], marked], "English that is left, and the marks of the timeline");
  await visitor.drawer("events");
  await reads(page, ".log li", "当选");
  same(await page.evaluate(english), [], "English that is left among the events");
  await visitor.show("key 索引");
  await reads(page, ".key-row", /Play.*Pause/s);
  check(/^crash/.test((await visitor.run("help crash")).output) && !/\p{Script=Han}/u.test((await visitor.run("crsh")).error), "the API stays English");
  await page.getByRole("searchbox").fill("发起选举，任期2");
  await page.getByRole("searchbox").press("Enter");
  await button(page, "回到现在").click();
  await button(page, "分享").click();
  const link = await until("the link", () => page.getByLabel("链接").inputValue());
  check(link.startsWith(`${address}zh-CN.html#s1=`), link);
  check(/og:title" content="让 etcd 集群崩溃/.test(await (await fetch(link)).text()), "the card of the link is Chinese without a script");
  await visitor.call("flushed");
  await page.goto(address);
  await visitor.drawer("console");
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
