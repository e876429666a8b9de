// Tests the pictures that Share saves and copies, and what it says about a link's length.

import { readFile } from "node:fs/promises";
import sharp from "sharp";
import { Visitor, check, inWindow, same, until } from "./harness.mjs";
import { fromTopBar } from "./looks.mjs";
import { PAUSED_ENSEMBLE, PAUSED_ETCD } from "./starts.mjs";

const PHONE = { viewport: { width: 390, height: 844 }, colorScheme: "dark" };
/** Labels of buttons and hints, none of which belongs in a picture. */
const CONTROLS = /Compact keys|Compact the log|Defragment|Download|Damage|Ready loop|Steady load|Next|Drag to|Click an/;

/** Describes a PNG. A blank or unstyled picture has only grays. */
export async function paintOf(png) {
  const { data, info } = await sharp(png).removeAlpha().raw().toBuffer({ resolveWithObject: true });
  let colored = 0;
  for (let at = 0; at < data.length; at += 3) colored += Math.abs(data[at] - data[at + 2]) > 25;
  return { width: info.width, isDark: data[0] < 64, isDrawn: colored > 1_000 };
}

/** Keeps the SVG image that the library rasterizes, because a test cannot read the text of a PNG. Runs in the page. */
export function keepDrawing() {
  const { drawImage } = CanvasRenderingContext2D.prototype;
  CanvasRenderingContext2D.prototype.drawImage = function (image, ...place) {
    top.drawing = decodeURIComponent(image.src.slice(image.src.indexOf(",") + 1));
    drawImage.call(this, image, ...place);
  };
}

/** Returns a test that visits an address, and fails on any error in the console. */
function at(hash, test, options) {
  return ({ address }) => inWindow(async (context) => {
    await context.addInitScript(keepDrawing);
    const visitor = await Visitor.arrive(context, address + hash);
    await visitor.page.locator("main :is(.storage-frame, .logs, [data-arrived=true])").first().waitFor();
    await test(visitor, context);
    same(visitor.noise, [], "errors in the console");
  }, options);
}

const inShare = (page, name) => page.locator(".share-card").getByRole("button", { name, exact: true });

/** Clicks buttons of the open Share dialog, of which the last saves. Returns the file, and what it shows. */
export async function saved(page, ...buttons) {
  const coming = page.waitForEvent("download");
  for (const name of buttons) await inShare(page, name).click();
  const download = await coming;
  const svg = await page.evaluate(() => window.drawing);
  const escaped = svg.replace(/<style.*?<\/style>/gs, "").replace(/<[^>]*>/g, "");
  const text = escaped.replaceAll("&lt;", "<").replaceAll("&gt;", ">");
  const fields = svg.match(/<(input|select|img)\b/g)?.length ?? 0;
  return { name: download.suggestedFilename(), png: await readFile(await download.path()), text, fields };
}

/** Saves the open view in a wide and in a narrow picture, which must show the sentence and `wanted`. */
async function showsInBothWidths(visitor, opener, wanted) {
  const { page } = visitor;
  await fromTopBar(visitor, opener);
  for (const [buttons, isDark] of [[["Light", "Wide"], false], [["Dark", "For a phone"], true]]) {
    const { png, text, fields } = await saved(page, ...buttons, "Save picture");
    const sentence = await page.locator(".play-stages .sentence, .say h2").textContent();
    const paint = await paintOf(png);
    check(isDark ? paint.width === 780 : paint.width >= 1600, `${wanted} is ${paint.width} pixels wide`);
    same([paint.isDark, paint.isDrawn, fields], [isDark, true, 0], `the theme, colors and fields of ${wanted}`);
    check(sentence !== "" && text.startsWith(sentence), `"${sentence}" is not first in: ${text}`);
    check(text.includes(wanted) && !CONTROLS.test(text), `expected ${wanted} and no controls in: ${text}`);
  }
  await page.keyboard.press("Escape");
}

async function write(visitor, lines) {
  await visitor.call("play", 1);
  for (const line of lines) await visitor.output(line);
  await visitor.call("pause");
}

async function savesAndCopies(visitor, context) {
  const { page } = visitor;
  const scripts = () => page.evaluate(() => performance.getEntriesByType("resource").map(({ name }) => name).join());
  await write(visitor, ['put pet "<img src=x>"']);
  check(!/picture|rasterizer/.test(await scripts()), "the picture's scripts load before Share opens");
  await fromTopBar(visitor, "Share");
  await page.getByLabel("Title").first().fill("../Pets](x) <b>");
  await inShare(page, "Markdown").click();
  const box = page.locator(".link-box input");
  await until("the title in the Markdown", async () => (await box.inputValue()).includes("Pets"));
  const view = await page.locator(".server").innerText();
  const wide = await saved(page, "Save picture");
  same(await paintOf(wide.png), { width: 1600, isDark: false, isDrawn: true }, "the picture");
  check(/^pets-x-b-[\d-]+m?s-[a-z-]*n\d-cluster\.png$/.test(wide.name), `the file's name: ${wide.name}`);
  check(wide.text.includes("<img") && wide.fields === 0, `the value is not text: ${wide.text}`);
  const markdown = await box.inputValue();
  check(markdown.startsWith("[![../Pets\\](x) \\<b\\>, ") && markdown.includes(`](${wide.name})](http`), markdown);
  await context.grantPermissions(["clipboard-read", "clipboard-write"]);
  for (const name of ["Dark", "For a phone", "Copy picture"]) await inShare(page, name).click();
  await page.getByText("The picture is in the clipboard.").waitFor();
  const copied = await page.evaluate(async () => {
    const [item] = await navigator.clipboard.read();
    return [...new Uint8Array(await (await item.getType("image/png")).arrayBuffer())];
  });
  same(await paintOf(Buffer.from(copied)), { width: 780, isDark: true, isDrawn: true }, "the copied picture");
  await until("the page as it was", async () => (await page.locator(".server").innerText()) === view);
}

async function everyView(visitor) {
  const { page } = visitor;
  await write(visitor, ["put pet cat", "put pet dog"]);
  const views = {
    "Storage": "Not synced",
    "Raft log": "MemoryStorage.ents",
    "Key index": "treeIndex",
    "Write-ahead log": "member/wal",
    "Database": "member/snap/db",
    "Cluster": "log index",
    "Messages": "heartbeats",
  };
  for (const [view, wanted] of Object.entries(views)) {
    await visitor.show(view);
    await showsInBothWidths(visitor, "Share", wanted);
  }
  await visitor.show("Storage");
  await visitor.show("Key index");
  await page.getByText("All keys and values").click();
  await showsInBothWidths(visitor, "Share", "keyvalue");
  await visitor.tab("over-time");
  await showsInBothWidths(visitor, "Share", "To replay");
}

/** A tile's text and the number of tiles depend on the measured width, which no style sheet could correct. */
async function sameFromAnyWindow(place) {
  const pictures = [];
  const take = async (visitor) => {
    await fromTopBar(visitor, "Copy link");
    const wide = await saved(visitor.page, "Save picture");
    const narrow = await saved(visitor.page, "Dark", "For a phone", "Save picture");
    pictures.push([wide.png, narrow.png]);
  };
  for (const options of [{}, PHONE]) await at("#power-cut/3", take, options)(place);
  const [desktop, phone] = pictures;
  same(desktop.map((png, at) => png.equals(phone[at])), [true, true], "equal wide and narrow pictures");
}

async function inChinese(visitor) {
  const { page } = visitor;
  await fromTopBar(visitor, "复制链接");
  const { name, png, text } = await saved(page, "保存图片");
  check(/^\p{Script=Han}/u.test(name), `the file's name: ${name}`);
  check(text.startsWith(await page.locator(".say h2").textContent()) && text.includes("磁盘"), text);
  same(await paintOf(png), { width: 1600, isDark: false, isDrawn: true }, "the picture");
}

async function failures(visitor, context) {
  const { page } = visitor;
  await context.route("**/rasterizer-*", (route) => route.abort());
  await fromTopBar(visitor, "Share");
  await inShare(page, "Save picture").click();
  await page.locator(".share-picture").getByText("could not be downloaded").waitFor();
  await context.unroute("**/rasterizer-*");
  visitor.noise = visitor.noise.filter((line) => !line.includes("ERR_FAILED"));
  same((await paintOf((await saved(page, "Save picture")).png)).width, 1600, "the width at the second attempt");
  await page.evaluate(() => {
    navigator.clipboard.write = () => Promise.reject(new DOMException("denied", "NotAllowedError"));
  });
  await inShare(page, "Copy picture").click();
  await page.getByText("Save the picture instead.").waitFor();
}

async function linkLengths(visitor) {
  const { page } = visitor;
  const told = async () => {
    await fromTopBar(visitor, "Share");
    const { length } = await page.getByLabel("Link", { exact: true }).inputValue();
    const text = (await page.locator(".link-length").textContent()).replaceAll("\u202f", "");
    check(text.startsWith(`The link has ${length} characters.`), `${length} characters: ${text}`);
    await page.keyboard.press("Escape");
    return [length > 2_000, text.includes("Send the file")];
  };
  same(await told(), [false, false], "a short link");
  const noise = () => crypto.getRandomValues(Buffer.alloc(600)).toString("hex");
  await write(visitor, ["a", "b", "c"].map((key) => `put ${key} ${noise()}`));
  same(await told(), [true, true], "a long link");
}

export const figures = [
  {
    claim: "Share saves and copies a picture, in which a user's text stays text",
    journey: true,
    test: at(PAUSED_ETCD, savesAndCopies),
  },
  { claim: "each view of the workbench gives a picture without controls", test: at(PAUSED_ETCD, everyView) },
  {
    claim: "ZooKeeper's log gives a picture",
    test: at(PAUSED_ENSEMBLE, async (visitor) => {
      await write(visitor, ["create /pet cat"]);
      await visitor.show("Transaction log");
      await showsInBothWidths(visitor, "Share", "/pet");
    }),
  },
  {
    claim: "a lesson's step gives a picture",
    test: at("#figure-8/7", (visitor) => showsInBothWidths(visitor, "Copy link", "1 of 3")),
  },
  { claim: "a picture is the same from a light desktop and a dark phone", test: sameFromAnyWindow },
  { claim: "a picture and its name are in Chinese", test: at("#power-cut/3", inChinese, { locale: "zh-CN" }) },
  { claim: "a picture says why it was not saved or copied, and can be tried again", test: at(PAUSED_ETCD, failures) },
  { claim: "Share gives a link's length, and suggests the file for a long link", test: at(PAUSED_ETCD, linkLengths) },
];
