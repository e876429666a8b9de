// Tests `quorarium lab --clients`: the web app shows the cluster of an external client and injects faults into it.

import { execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { basename, dirname, join } from "node:path";
import { CLI, Visitor, check, inWindow, same, until } from "./harness.mjs";
import { picture } from "./looks.mjs";

/** Runs a test with the command, which serves the built site and a cluster on free ports. */
async function withLab(directory, test) {
  const folder = await mkdtemp(join(tmpdir(), "quorarium-lab-"));
  const site = join(folder, "site.tar");
  execFileSync("tar", ["-cf", site, "-C", dirname(directory), basename(directory)]);
  const lab = spawn(CLI, ["lab", "--clients", "--port", "0", "--site", site, "--", "--port", "0"], { stdio: ["pipe", "pipe", "inherit"] });
  let printed = "";
  lab.stdout.on("data", (text) => (printed += text));
  try {
    await until("the ports", () => printed.includes("ready"));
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
  await page.locator(".logs-row .applied").first().waitFor();
  await picture(visitor, "desktop-light", "live");
  await watch.body.cancel();
  const foreign = await fetch(new URL("do", address), { method: "POST", body: "crash all", headers: { origin: "http://other.example" } });
  same(foreign.status, 403, "a line of another page");
  await page.locator("#server-n3").click();
  await page.getByRole("button", { name: "Crash", exact: true }).click();
  await visitor.node("n3", "down", ({ up }) => !up);
  // A connection that closes is an action too, and the page must have heard of the last one.
  await until("the program to be gone", async () => (await page.locator(".guest", { hasText: "client" }).count()) === 0);
  lab.stdin.write("end\n");
  await once(lab, "close");
  await page.locator(".notice", { hasText: "disconnected from the live cluster" }).waitFor();
  const [, events, fingerprint] = printed().match(/(\d+) events, fingerprint (\w+)/);
  await visitor.call("seek", Number(events));
  same(await visitor.call("fingerprint"), fingerprint, "the page has played the command's run");
}

export const live = [
  {
    claim: "live: the page shows a program's lease and watch, crashes its server, and has the same run",
    journey: true,
    test: ({ directory }) => withLab(directory, followed),
  },
];
