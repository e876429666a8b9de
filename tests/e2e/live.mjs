// Tests `quorarium lab`. With `--clients`, the web app shows the cluster of an external client and injects faults into
// it. With a scenario file, the web app opens that file.

import { execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { basename, dirname, join } from "node:path";
import { CLI, Visitor, check, inWindow, same, until } from "./harness.mjs";
import { picture } from "./looks.mjs";

/** Runs a test with `lab`, which serves the built site on a free port. `prepare` returns its other arguments. */
async function withLab(directory, prepare, test) {
  const folder = await mkdtemp(join(tmpdir(), "quorarium-lab-"));
  const site = join(folder, "site.tar");
  execFileSync("tar", ["-cf", site, "-C", dirname(directory), basename(directory)]);
  const lab = spawn(CLI, ["lab", "--port", "0", "--site", site, ...(await prepare(folder))], { stdio: ["pipe", "pipe", "inherit"] });
  let printed = "";
  lab.stdout.on("data", (text) => (printed += text));
  try {
    await until("the ports", () => printed.includes(lab.spawnargs.includes("--clients") ? "ready" : "Ctrl+C"));
    await inWindow((context) => test(context, lab, () => printed));
  } finally {
    lab.kill();
    await rm(folder, { recursive: true });
  }
}

async function followed(context, lab, printed) {
  const [address] = printed().match(/http:\S+/);
  const [, n2] = printed().match(/n2 (\S+)/);
  const ask = (path, body) => fetch(`http://${n2}/v3/${path}`, { method: "POST", body: JSON.stringify(body) });
  await (await ask("lease/grant", { ID: 7, TTL: 600 })).json();
  const visitor = await Visitor.arrive(context, address);
  const { page } = visitor;
  await page.locator(".notice", { hasText: "the live cluster on your ports" }).waitFor();
  const watch = await ask("watch", { create_request: { key: btoa("lock") } });
  await (await ask("kv/put", { key: btoa("lock"), value: btoa("mine"), lease: 7 })).json();
  await page.locator(".guest", { hasText: "owns lock" }).waitFor();
  await page.locator(".guest", { hasText: "watches" }).waitFor();
  check((await visitor.type("get lock")).includes("mine"), "the console reads what the program wrote");
  await visitor.show("Cluster");
  await page.locator(".logged").first().waitFor();
  await picture(visitor, "desktop-light", "live");
  await watch.body.cancel();
  const send = (body, origin) => fetch(new URL("do", address), { method: "POST", body, headers: { origin } });
  same((await send("crash all", "http://other.example")).status, 403, "a line of another page");
  // Closing an idle connection is an action too. The crash must be the last action, so that the page has heard of all.
  await until("the connections to close", async () => (await (await send("clients", new URL(address).origin)).text()).trim() === "");
  await page.locator("#server-n3").click();
  await page.getByRole("button", { name: "Crash", exact: true }).click();
  await visitor.node("n3", "down", ({ up }) => !up);
  await until("the program to be gone", async () => (await page.locator(".guest", { hasText: "client" }).count()) === 0);
  lab.stdin.write("end\n");
  await once(lab, "close");
  await page.locator(".notice", { hasText: "disconnected from the live cluster" }).waitFor();
  const [, events, fingerprint] = printed().match(/(\d+) events, fingerprint (\w+)/);
  await visitor.call("seek", Number(events));
  same((await visitor.state()).event, BigInt(events), "the page's last event");
  same(await visitor.call("fingerprint"), fingerprint, "the page has played the command's run");
}

async function writeRecording(folder) {
  const file = join(folder, "run.scn");
  const puts = Array.from({ length: 300 }, (_, n) => `${3000 + n}ms client 1 on n1 put key-${n} ${"v".repeat(4000)}\n`);
  await writeFile(file, `cluster etcd nodes=3 seed=1\n${puts.join("")}4s end\n`);
  return [file];
}

async function openedFile(context, lab, printed) {
  const [address] = printed().match(/http:\S+/);
  const [, end] = printed().match(/ends at (\S+)\. /);
  const report = execFileSync(CLI, ["run", lab.spawnargs.at(-1)], { encoding: "utf8", maxBuffer: 1 << 24 });
  const [, events, fingerprint] = report.match(/(\d+) events, fingerprint (\w+)/);
  const visitor = await Visitor.arrive(context, address);
  const { page } = visitor;
  for (const visit of ["the first visit", "a reload"]) {
    if (visit === "a reload") await page.reload();
    await visitor.cluster("Unsaved cluster");
    await visitor.drawer("events");
    await page.locator(".log input").fill(end);
    await page.keyboard.press("Enter");
    await until("the end", async () => (await visitor.state()).event >= Number(events));
    same(await visitor.call("fingerprint"), fingerprint, `the run of ${visit}`);
    same(page.url(), address, `the address of ${visit}`);
  }
  await page.getByRole("button", { name: "Share" }).click();
  await page.getByText("This run cannot be shared as a link").waitFor();
  same(await page.evaluate(() => indexedDB.databases()), [], "the browser's databases");
  same(visitor.noise, [], "errors");

  await page.route("**/file", (route) => route.abort());
  await page.reload();
  await page.getByRole("alert").getByText("The scenario file could not be loaded.").waitFor();
  await page.locator("#server-n1").waitFor();
  same(new URL(page.url()).hash, "", "the address of the user's own cluster");
}

export const live = [
  {
    claim: "live: the page shows a program's lease and watch, crashes its server, and has the same run",
    journey: true,
    test: ({ directory }) => withLab(directory, () => ["--clients", "--", "--port", "0"], followed),
  },
  {
    claim: "lab: a recording that is too large for a link opens, replays and reopens, and no saved cluster is touched",
    test: ({ directory }) => withLab(directory, writeRecording, openedFile),
  },
];
