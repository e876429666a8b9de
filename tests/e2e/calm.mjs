// Small things that would mislead or cost work: the client's card, badges, focus, addresses, errors and settings.

import { check, same, until } from "./harness.mjs";
import { visit } from "./session.mjs";
import { PAUSED_ETCD } from "./starts.mjs";

const button = (page, name) => page.getByRole("button", { name, exact: true });
const at = (hash, test, options) => (place) => visit({ address: place.address + hash }, test, options);
const hasPoints = (page, count) => page.locator(`.way li:nth-child(${count + 1}) [aria-current]`).waitFor();

async function clientCard(visitor) {
  const { page } = visitor;
  await visitor.output("put pet cat");
  await page.locator(".client-card", { hasText: /client\s*OK/ }).waitFor();
  await visitor.output("disk lie n1");
  await page.locator(".client-card").waitFor({ state: "detached" });
  const [badge, bar] = await Promise.all([".no-fsync", ".play-client"].map((one) => page.locator(one).boundingBox()));
  check(badge.y >= bar.y + bar.height, `the badge begins at ${badge.y}, under the client bar`);
}

async function colors(visitor) {
  const { page } = visitor;
  for (const line of ["put cup milk", "put pet dog"]) await visitor.output(line);
  await visitor.tab("inside");
  await page.locator(".inside .database .tile", { hasText: "pet=dog" }).waitFor();
  const hues = (value) =>
    page.evaluate((value) => {
      const all = [...document.querySelectorAll(".inside .hue, .node .hue")];
      const named = all.filter((one) => one.textContent.includes(value));
      return [...new Set(named.map((one) => getComputedStyle(one).getPropertyValue("--hue")))];
    }, value);
  const milk = await hues("milk");
  const dog = await hues("dog");
  same([milk.length, dog.length], [1, 1], "the colors of one value");
  check(milk[0] !== dog[0], "two values have one color");
}

async function direction(visitor) {
  await visitor.output("put pet 'a\u202ebc'");
  await visitor.output("get pet");
  await visitor.show("Messages");
  await visitor.page.locator(".messages text", { hasText: "a\\u{2" }).first().waitFor();
  const texts = await visitor.page.locator(".messages, .stage, .run-steps").allTextContents();
  check(!texts.join("").includes("\u202e"), `a sign reverses our words: ${texts}`);
}

async function settings(visitor) {
  const { page } = visitor;
  await visitor.output("put pet cat");
  await visitor.press("Change a setting");
  const names = page.getByLabel("Setting", { exact: true });
  await names.waitFor();
  same(await names.locator("option").count(), 6, "the first names");
  await button(page.locator(".step-form"), "More").click();
  await names.selectOption("catch-up");
  await until("the setting's value", async () => (await page.getByLabel("New value").inputValue()) === "50");
  await page.getByLabel("New value").fill("7");
  await page.keyboard.press("Enter");
  await page.locator(".setting", { hasText: /catch-up.*now “7”/ }).waitFor();
}

async function enterClicks({ page }) {
  const says = (hasText) => page.locator("main:has([data-arrived=true]) .say h2", { hasText }).waitFor();
  for (const focused of ["#sentence", "#server-n1"]) {
    await page.evaluate(() => (location.hash = "#one-server/5"));
    await says("click n1 to crash it");
    await page.locator(focused).focus();
    await page.keyboard.press("Enter");
    await says("n1 is down");
  }
}

async function solvedByKeyboard({ page }) {
  for (const [count, move] of ["restart n3", "crash n1", "campaign n3"].entries()) {
    await page.locator(`#server-${move.slice(-2)}`).click();
    await page.locator(`[data-move="${move}"][aria-disabled=false]`).press("Enter");
    await hasPoints(page, count + 1);
    await page.locator("[data-arrived=true]").waitFor();
  }
  await page.locator(".dock .strong:focus", { hasText: "Next" }).waitFor();
}

async function sampleAddress({ page }) {
  await page.getByRole("group", { name: "ZooKeeper" }).getByRole("button").first().click();
  await page.waitForURL(/#sample\/zookeeper-flipped$/);
  await page.reload();
  await page.locator(".reading-head h2", { hasText: "zookeeper-flipped" }).waitFor();
}

async function goingBack({ page }) {
  for (const [count, line] of ["echo one", "echo two", "echo three"].entries()) {
    await page.locator("#prompt").fill(line);
    await page.keyboard.press("Enter");
    await hasPoints(page, count + 1);
  }
  await page.locator(".way button").nth(1).click();
  await button(page, "Cancel").click();
  same(await page.locator(".typed").count(), 3, "commands after a tap");
  await page.locator(".way button").nth(1).click();
  await button(page, "Discard command 2 and all after it").click();
  await hasPoints(page, 1);
  same(await page.locator(".typed").allInnerTexts(), ["$ echo one"], "the commands that are left");
}

async function chinese({ page }) {
  await page.locator(".door", { hasText: "leader" }).click();
  const whatIf = await page.locator(".what-if").innerText();
  await page.locator(".way button").last().click();
  await page.getByText(`“${whatIf}”`).waitFor();
  await page.goBack();
  await page.locator(".door", { hasText: "ZooKeeper" }).click();
  const next = await page.locator(".go > :last-child").innerText();
  await page.getByText(new RegExp(`“${next.trim().split(/\s/)[0]}”`)).first().waitFor();
  await page.evaluate(() => (location.hash = "#terminal"));
  await button(page, "help").click();
  await page.locator(".scrollback pre", { hasText: /在后台启动 n2[^]* \{a,b\}, / }).waitFor();
}

async function retried(visitor) {
  const { page } = visitor;
  await page.route("**/words-zh-CN-*", (route) => route.abort(), { times: 1 });
  await button(page, "中文").click();
  await page.getByRole("alert").waitFor();
  // The browser logs the failed download.
  visitor.noise.length = 0;
  await button(page, "中文").click();
  await button(page, "分享").waitFor();
  same(await page.getByRole("alert").count(), 0, "errors after the second try");
}

export const calm = [
  { claim: "calm: the client's card has a name, and goes with its step", test: at(PAUSED_ETCD, clientCard) },
  { claim: "calm: two values that are written in turn have two colors", test: at(PAUSED_ETCD, colors) },
  { claim: "calm: a value cannot reverse the words around it", test: at(PAUSED_ETCD, direction) },
  { claim: "calm: Change a setting offers six names, and More the others", test: at(PAUSED_ETCD, settings) },
  { claim: "calm: Enter does the click that a lesson asks for", test: at("#course", enterClicks) },
  { claim: "calm: a solved challenge gives Next the focus", test: at("#challenge/take-the-lead", solvedByKeyboard) },
  { claim: "calm: a sample that was chosen by a click survives a reload", test: at("#directory", sampleAddress) },
  { claim: "calm: a tap on an exercise's timeline discards nothing", test: at("#exercise/member-down", goingBack) },
  { claim: "calm: Chinese names its own buttons, and translates help", test: at("", chinese, { locale: "zh-CN" }) },
  { claim: "calm: an error goes when a second try succeeds", test: at("#workbench", retried) },
];
