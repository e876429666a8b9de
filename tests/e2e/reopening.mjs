// Tests that saving a run never changes it: with later steps, it reopens at the same moment and with the same rows.

import { readFile } from "node:fs/promises";
import { PATIENCE_MS, Visitor, check, same, until } from "./harness.mjs";
import { fromTopBar, picture } from "./looks.mjs";
import { press } from "./play.mjs";
import { visit } from "./session.mjs";
import { PAUSED_ETCD } from "./starts.mjs";
import { asks } from "./users-work.mjs";

const PAUSED = "paused where you left it";

const LONG = "cluster etcd nodes=3 seed=1\n1s put a 1\n2s load put rate=1000/s for=100s\n110s get a";

const shows = (page, selector, hasText) => page.locator(selector, { hasText }).first().waitFor({ timeout: PATIENCE_MS });

async function seen(visitor) {
  const { event } = await visitor.state();
  return { event, fingerprint: await visitor.call("fingerprint"), rows: await visitor.call("steps") };
}

async function saveCopy(visitor) {
  await visitor.choose("cluster", "Save a copy");
  await visitor.press("Close");
  await until("the saved copy", async () => !(await asks(visitor.page)));
}

async function sharedAtWritten(sender) {
  await sender.says("n2 is the leader");
  for (const name of ["Write", "Write", "Write"]) await press(sender, name);
  await sender.stage("Written");
  for (const name of ["Crash", "Restart n2", "Read"]) await press(sender, name);
  await sender.page.locator(".step-text", { hasText: "Write" }).nth(2).click();
  await sender.stage("Written");
  await fromTopBar(sender, "Share");
  return sender.page.locator(".link-box input").inputValue();
}

async function savedInTheMiddle(sender) {
  const reader = await Visitor.arrive(sender.page.context(), await sharedAtWritten(sender));
  const { page } = reader;
  await reader.whatIf();
  await saveCopy(reader);
  const before = await seen(reader);
  const isAsBefore = async (what) => {
    await shows(page, ".notice", PAUSED);
    await shows(page, ".play-stages [aria-current]", "Written");
    same(await seen(reader), before, what);
    same(await page.locator(".notice").count(), 1, "notices");
  };
  await page.reload();
  await reader.ready();
  await isAsBefore("the run after a reload");
  await picture(reader, "laptop", "reopened");
  const [download] = await Promise.all([page.waitForEvent("download"), reader.choose("cluster", "Save to a file")]);
  const bytes = [...(await readFile(await download.path()))];
  await page.evaluate((bytes) => window.quorarium.load(new Blob([Uint8Array.from(bytes)])), bytes);
  await reader.cluster("Unsaved cluster");
  await isAsBefore("the run of its file");
  same(reader.noise, [], "errors in the browser's console");
}

/** Saves a long run in its middle, and reloads it until its replay shows its progress. */
async function reloadLongRun(visitor, isLong) {
  await visitor.call("load", LONG);
  // The long tier has the release build, which is faster.
  await visitor.call("seek", isLong ? 400_000 : 80_000);
  await saveCopy(visitor);
  const fingerprint = await visitor.call("fingerprint");
  await visitor.page.reload();
  await visitor.page.getByRole("button", { name: "Cancel", exact: true }).waitFor();
  return fingerprint;
}

async function interruptedReplay(visitor, isLong) {
  const { page } = visitor;
  const fingerprint = await reloadLongRun(visitor, isLong);
  await picture(visitor, "laptop", "reopening");
  await page.reload();
  await page.getByRole("button", { name: "Cancel", exact: true }).waitFor();
  // A scenario with an error ends the replay too, but opens no other run.
  await visitor.call("load", "nonsense").catch(() => {});
  await shows(page, ".notice", PAUSED);
  same(await visitor.call("fingerprint"), fingerprint, "the run after two interrupted replays");
}

async function cancelledReplay(visitor, isLong) {
  await reloadLongRun(visitor, isLong);
  await visitor.press("Cancel");
  await shows(visitor.page, ".notice", "its later steps follow this restart");
  await visitor.hurry();
  same(await visitor.output("get a"), "a\n1", "the write before the reload");
  check(await visitor.page.getByRole("button", { name: "Back to the original" }).count(), "the original is gone");
}

const at = (fragment, test) => (place) => visit({ address: place.address + fragment }, (it) => test(it, place.isLong));

export const reopening = [
  { claim: "reopening: a link that is saved in its middle stays", journey: true, test: at(PAUSED_ETCD, savedInTheMiddle) },
  { claim: "reopening: an interrupted replay changes nothing", test: at("#workbench", interruptedReplay) },
  { claim: "reopening: a cancelled replay starts from the disks", test: at("#workbench", cancelledReplay) },
];
