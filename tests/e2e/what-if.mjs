// Tests that a reader can change a shared run, keeps the change, and can return to the original.

import { spawnSync } from "node:child_process";
import { CLI, Visitor, check, inWindow, same, until } from "./harness.mjs";
import { accessible, fromTopBar, illegible, picture } from "./looks.mjs";
import { postponeEffects, press } from "./play.mjs";
import { visit } from "./session.mjs";
import { PAUSED_ETCD } from "./starts.mjs";
import { asks } from "./users-work.mjs";

const SCREENS = { laptop: { width: 1280, height: 720 }, phone: { width: 390, height: 844 } };
const NOTE = "The client got no OK for <b>dog</b>, and this disk never had it. Who has it?";
const TITLE = "A write outlives its leader";

const row = (page, name) => page.getByRole("list", { name: "Steps" }).getByRole("button", { name });
const shows = (page, selector, hasText) => page.locator(selector, { hasText }).first().waitFor();

async function share(visitor) {
  const { page } = visitor;
  await visitor.says("n2 is the leader");
  await press(visitor, "Write");
  await press(visitor, "Write");
  await visitor.stage("Written");
  await press(visitor, "Crash");
  await visitor.press("Play");
  for (const name of ["Restart n2", "Read"]) await press(visitor, name);
  await row(page, "Restart n2").click();
  await visitor.stage("Replay WAL");
  await visitor.press("Add a note");
  await page.getByLabel("Text of the note").fill(NOTE);
  await visitor.press("Done");
  await shows(page, ".step-note", NOTE);
  await fromTopBar(visitor, "Share");
  const link = page.locator(".link-box input");
  const untitled = await link.inputValue();
  await page.locator(".caption input").first().fill(TITLE);
  await until("a link with the title", async () => (await link.inputValue()) !== untitled);
  return link.inputValue();
}

async function crashEarlier(reader, screen) {
  const { page } = reader;
  await shows(page, ".say h2", NOTE);
  await reader.whatIf();
  await shows(page, ".step-note", NOTE);
  await shows(page, ".run-title", TITLE);
  await picture(reader, screen, "what-if-shared");
  if (screen === "phone") await reader.press("Show all");
  await row(page, "Crash n2").click();
  await reader.says("lost entry 10");
  await reader.press("Edit");
  await reader.press("Earlier");
  await shows(page, ".step-outcome", "was “gets dog”, now “gets cat”");
  await shows(page, ".edit-summary", "Step 5, Read pet: was “gets dog”, now “gets cat”");
  await shows(page, ".run-title", "Your copy, saved.");
  await picture(reader, screen, "what-if-edited");
  same(await page.evaluate(illegible, ".play-cluster"), [], "cut or covered text");
  await until("no question", async () => !(await asks(page)));
  await accessible(reader, "an edited run");

  const steps = await page.locator(".step-text").allInnerTexts();
  await page.reload();
  await shows(page, ".step-outcome", "was “gets dog”, now “gets cat”");
  if (screen === "phone") await reader.press("Show all");
  same(await page.locator(".step-text").allInnerTexts(), steps, "the steps after a reload");
  await picture(reader, screen, "what-if-reloaded");
  await reader.press("Back to the original");
  await shows(page, ".step-outcome", /^gets dog$/);
  same(reader.noise, [], "errors in the browser's console");
}

async function wholeCluster(visitor, screen) {
  const { page } = visitor;
  await visitor.says("n2 is the leader");
  await press(visitor, "Crash");
  await visitor.stage("Election");
  const [candidate] = (await page.locator(".play-stages .sentence").innerText()).match(/n\d/);
  await page.locator(`.logs-row.candidate[data-server=${candidate}] .vote`).waitFor();
  await picture(visitor, screen, "cluster-election");
  await visitor.stage("Power cut");
  await shows(page, "[data-server=n2] .in-memory", "Lost in the crash");
  await page.locator("[data-server=n3] .logs-who").click();
  await fromTopBar(visitor, "Share");
  const reader = await Visitor.arrive(page.context(), await page.locator(".link-box input").inputValue());
  await reader.page.locator(".worlds [data-server=n3]").waitFor();
  await reader.whatIf();
  await reader.page.locator(".logs-row.selected[data-server=n3]").waitFor();
  await accessible(reader, "the whole cluster");
}

async function byKeyboard(visitor) {
  const { page } = visitor;
  await visitor.says("n2 is the leader");
  await press(visitor, "Write");
  await row(page, "Edit").press("Enter");
  await page.locator(".step-fields input:focus").fill("put pet owl");
  await page.evaluate(postponeEffects);
  await page.keyboard.press("Enter");
  await page.locator(".run-steps .edit:focus").waitFor();
  await shows(page, ".step-text", "Write pet=owl");
  await page.keyboard.press("Enter");
  await page.getByLabel("Command of the step").press("Escape");
  await page.locator(".run-steps .edit:focus").waitFor();
}

async function sharesOriginalOnRequest(visitor) {
  const { page } = visitor;
  const text = "# 1s put pw COMMENTED\ncluster etcd nodes=3 seed=1\n2s put pet OMITTED\n3s put pet cat";
  await visitor.call("load", text);
  await row(page, "OMITTED").click();
  await visitor.press("Leave out");
  await shows(page, ".left-out", "OMITTED");
  await fromTopBar(visitor, "Share");
  const field = page.locator(".link-box input");
  const plain = await field.inputValue();
  await page.getByLabel("Include the original").check();
  await until("another link", async () => (await field.inputValue()) !== plain);
  await accessible(visitor, "Share");
  await picture(visitor, "laptop", "share-original");
  for (const [link, hasOriginal] of [[plain, false], [await field.inputValue(), true]]) {
    const scenario = spawnSync(CLI, ["open", link], { encoding: "utf8" }).stdout;
    same([scenario.includes("cat"), scenario.includes("COMMENTED")], [true, hasOriginal], "the link's lines");
    const reader = await Visitor.arrive(page.context(), link);
    await reader.whatIf();
    await shows(reader.page, ".step-text", "cat");
    same(await reader.page.locator(".left-out").count(), Number(hasOriginal), "rows that are left out");
  }
  await page.bringToFront();
  await page.getByLabel("Include the original").uncheck();
  await until("the first link", async () => (await field.inputValue()) === plain);
  await page.locator(".share-card .sides button").nth(2).click();
  const issue = await until("the issue's text", () => page.locator(".link-box textarea").inputValue());
  check(issue.includes("put pet cat") && !issue.includes("COMMENTED"), `the issue's text: ${issue}`);
}

async function unfinishedNote(visitor) {
  const { page } = visitor;
  await page.goto(await share(visitor));
  await visitor.whatIf();
  await visitor.press("Edit the note");
  await page.getByLabel("Text of the note").fill("mine");
  await shows(page, ".run-title", "Your copy, saved.");
  await until("no question", async () => !(await asks(page)));
  await page.reload();
  await row(page, "Restart n2").click();
  await shows(page, ".step-note", "mine");
  await shows(page, ".step-outcome", /^gets dog$/);
}

async function laterRows(visitor, screen) {
  const { page } = visitor;
  await visitor.says("n2 is the leader");
  for (const name of ["Watch this key", "Write with a lease", "Write two keys at once"]) await press(visitor, name);
  await visitor.call("play", 10);
  await visitor.unfold();
  await shows(page, ".then", "watch pet gets DELETE pet");
  await visitor.call("pause");
  await shows(page, ".then .reason", "No client has renewed the lease");
  await picture(visitor, screen, "later-rows");
  await visitor.press("Change a setting");
  await page.locator(".step-fields input").fill("5");
  await page.keyboard.press("Enter");
  await shows(page, ".setting", "was “3”, now “5”");
  await picture(visitor, screen, "changed-setting");
  await accessible(visitor, "a changed setting");
}

const inWorkbench = (test, options) => ({ address }) => visit({ address: `${address}#workbench` }, test, options);
const fromLink = (test, options) => ({ address }) => visit({ address: address + PAUSED_ETCD }, test, options);

export const whatIf = [
  ...Object.entries(SCREENS).flatMap(([screen, viewport]) => [
    {
      claim: `what if: a watch, an expiry and a setting have rows (${screen})`,
      test: inWorkbench((visitor) => laterRows(visitor, screen), { viewport }),
    },
    {
      claim: `what if: a reader moves a crash in five clicks, and keeps the copy (${screen})`,
      journey: screen === "laptop",
      test: fromLink(async (sender) => {
        const link = await share(sender);
        await inWindow(async (context) => crashEarlier(await Visitor.arrive(context, link), screen), { viewport });
      }),
    },
    {
      claim: `cluster view: it opens for an election, and a link keeps a chosen view (${screen})`,
      test: fromLink((visitor) => wholeCluster(visitor, screen), { viewport }),
    },
  ]),
  { claim: "what if: the keyboard keeps its place in a step's form", test: inWorkbench(byKeyboard) },
  { claim: "what if: a link has what was taken out only on request", test: inWorkbench(sharesOriginalOnRequest) },
  { claim: "what if: a note survives a reload before Done, and changes no outcome", test: fromLink(unfinishedNote) },
];
