// Tests a user's own session (elect, put, get, crash, recover) and the JavaScript API.

import { readFile } from "node:fs/promises";
import { Visitor, check, inWindow, same, until } from "./harness.mjs";
import { PAUSED_ETCD } from "./starts.mjs";

/** Runs a test as a first-time user. */
export function visit({ address }, test, options) {
  return inWindow(async (context) => {
    const visitor = await Visitor.arrive(context, address);
    await test(visitor, context);
    same(visitor.noise, [], "errors in the browser's console");
  }, options);
}

export const session = [
  {
    claim: "three servers elect a leader, and the console puts and gets",
    journey: true,
    test: (place) =>
      visit(place, async (visitor) => {
        await visitor.leader();
        await visitor.page.evaluate(() => {
          window.asked = 0;
          StorageManager.prototype.persist = async () => (window.asked += 1) > 0;
        });
        same(await visitor.type("put greeting hello"), "OK", "a put typed into the console");
        same(await visitor.type("get greeting"), "greeting\nhello", "a get typed into the console");
        same(await visitor.output("get greeting"), "greeting\nhello", "a get by the API");
        const asked = await visitor.page.evaluate(() => window.asked);
        same(asked, 1, "how often the browser was asked to keep the session");
      }),
  },
  {
    claim: "pictures that come before the screen is drawn are not drawn one by one, and the newest is",
    alone: true,
    test: (place) =>
      visit(place, async (visitor) => {
        const { page } = visitor;
        await visitor.leader();
        const { held, after } = await page.evaluate(async () => {
          const wait = (ms) => new Promise((resolve) => setTimeout(resolve, ms));
          const real = window.requestAnimationFrame.bind(window);
          const waiting = [];
          let drawn = 0;
          const clock = new MutationObserver(() => (drawn += 1));
          clock.observe(document.querySelector(".clock"), { subtree: true, childList: true, characterData: true });
          window.requestAnimationFrame = (callback) => waiting.push(callback);
          await wait(1000);
          const held = drawn;
          window.requestAnimationFrame = real;
          waiting.forEach((callback) => real(callback));
          await wait(500);
          clock.disconnect();
          return { held, after: drawn - held };
        });
        check(held <= 3, `${held} pictures were drawn while the screen was not`);
        check(after >= 1, "and afterwards none");
      }),
  },
  {
    claim: "on a slow machine every line is sent as it was typed",
    test: (place) =>
      visit(place, async (visitor, context) => {
        const { page } = visitor;
        await visitor.hurry();
        const browser = await context.newCDPSession(page);
        await browser.send("Emulation.setCPUThrottlingRate", { rate: 8 });
        const lines = Array.from({ length: 10 }, (_, number) => `put k${number} value-number-${number}`);
        await page.locator("#prompt").focus();
        for (const line of lines) {
          await page.keyboard.type(line);
          await page.keyboard.press("Enter");
        }
        await browser.send("Emulation.setCPUThrottlingRate", { rate: 1 });
        await visitor.drawer("console");
        const asked = page.locator(".transcript .asked span:nth-child(2)");
        await until("all lines", async () => (await asked.count()) >= lines.length);
        same(await asked.allInnerTexts(), lines, "the lines that were sent");
      }),
  },
  {
    claim: "the tab key stays at the prompt while it has something to offer, and no letter breaks a server from there",
    test: (place) =>
      visit(place, async (visitor) => {
        const { page } = visitor;
        await visitor.hurry();
        await page.locator("#prompt").focus();
        await page.keyboard.type("on ");
        await page.keyboard.press("Tab");
        await page.keyboard.type("n1 get config");
        same(await page.locator("#prompt").inputValue(), "on n1 get config", "what was typed");
        await page.keyboard.press("Escape");
        const { nodes } = await visitor.state();
        check(nodes.every((node) => node.up), "a letter at the prompt crashed a server");
      }),
  },
  {
    claim: "a write that only a deposed leader has is shown as overwritten",
    test: ({ address }) =>
      visit({ address: address + PAUSED_ETCD }, async (visitor) => {
        const old = await visitor.leader();
        await visitor.output("put a first");
        // The run is paused, so the write arrives before the leader steps down.
        await visitor.output(`isolate ${old}`);
        const lost = await visitor.run(`on ${old} put a lost`);
        await visitor.hurry();
        same(lost.ok, false, "nobody acknowledges it");
        await until("another leader", async () => ![old, null].includes((await visitor.state()).leader));
        await visitor.output("heal");
        await until("the old leader to follow", async () => {
          const { outcome, stages } = await visitor.call("trail");
          return outcome === "overwritten" && stages.some(({ stage, passed }) => stage === "committed" && !passed);
        });
        same(await visitor.output("get a"), "a\nfirst", "what the cluster has");
      }),
  },
  {
    claim: "a crashed leader is replaced, and comes back with what it knew",
    journey: true,
    test: (place) =>
      visit(place, async (visitor) => {
        await visitor.hurry();
        const leader = await visitor.leader();
        await visitor.output("put before crash");
        await visitor.page.locator(`#server-${leader}`).click();
        await visitor.page.getByRole("button", { name: "Crash", exact: true }).click();
        await visitor.node(leader, "down", (node) => !node.up);
        const next = await visitor.leader();
        check(next !== leader, `${next} leads after ${leader} crashed`);
        await visitor.output("put during crash");
        await visitor.page.getByRole("button", { name: `Restart ${leader}`, exact: true }).click();
        await visitor.node(leader, "up", (node) => node.up);
        const after = await visitor.state();
        const commit = after.nodes.find((node) => node.name === next).commit;
        await visitor.node(leader, "caught up", (node) => node.applied >= commit);
        same(await visitor.output("get during"), "during\ncrash", "what was written meanwhile");
      }),
  },
  {
    claim: "a server that is cut off is let in again",
    test: (place) =>
      visit(place, async (visitor) => {
        await visitor.hurry();
        const leader = await visitor.leader();
        await visitor.page.locator(`#server-${leader}`).focus();
        await visitor.page.keyboard.press("p");
        const next = await until("another leader", async () => {
          const state = await visitor.state();
          return state.leader !== leader && state.leader;
        });
        same(await visitor.output(`on ${next} put cut off`), "OK", "the others go on");
        await visitor.page.keyboard.press("h");
        await visitor.node(leader, "a follower", (node) => node.role === "follower");
      }),
  },
  {
    claim: "time stands still, goes one event, goes to an event",
    test: (place) =>
      visit(place, async (visitor) => {
        await visitor.leader();
        await visitor.call("pause");
        const { event } = await visitor.state();
        await visitor.call("step", 7);
        same((await visitor.state()).event, event + 7n, "seven events further");
        await visitor.call("seek", Number(event) + 100);
        same((await visitor.state()).event, event + 100n, "at that event");
        await visitor.call("seek", 1);
        same((await visitor.state()).event, 1n, "and back");
      }),
  },
  {
    claim: "a line typed while time stands is followed step by step",
    test: (place) =>
      visit(place, async (visitor) => {
        const { page } = visitor;
        await visitor.hurry();
        await visitor.call("pause");
        const { event } = await visitor.state();
        await page.locator("#prompt").fill("put greeting hello");
        await page.locator("#prompt").press("Enter");
        await page.locator(".foot .waiting", { hasText: "time is paused" }).waitFor();
        await visitor.drawer("console");
        await page.locator(".transcript .waiting", { hasText: "time is paused" }).waitFor();
        same((await visitor.state()).event, event + 1n, "it is sent, and nothing else happened");
        await until("the answer", async () => {
          await visitor.choose("speed", "Next event");
          return (await page.locator(".exchange .said").count()) > 0;
        });
        same(await page.locator(".exchange .said").innerText(), "OK", "the answer");
        check((await visitor.state()).event > event + 10n, "the way of a write has many steps");
      }),
  },
  {
    claim: "the first of thousands of records is in reach, and a server's last words lead to the damaged one",
    test: (place) =>
      visit(place, async (visitor) => {
        const { page } = visitor;
        // A preset has small segments, and purges the old ones.
        await visitor.call("load", "cluster etcd nodes=3 seed=1\n");
        await visitor.hurry();
        await visitor.output("load put key=user/{0..99} value=40B rate=400/s");
        await visitor.call("play", 10);
        await until("a long log", async () => (await visitor.state()).nodes[2].commit > 2500n);
        await visitor.call("play", 1);
        await page.locator("#server-n3").click();
        await visitor.show("Write-ahead log");
        const offset = async () => Number(await page.locator(".piece-title").getAttribute("data-offset"));
        await until("the newest record", async () => (await offset()) > 100_000);
        await page.locator(".log-files .file-name").first().click();
        await until("the first record", async () => (await offset()) === 0);
        await visitor.output("load stop");
        await visitor.output("flip n3 wal 1200");
        await visitor.output("crash n3");
        await visitor.output("restart n3");
        await page.locator(".server-body > .fatal .link").click();
        await page.locator(".magnified .corrupt[aria-pressed=true]").waitFor();
        const place = await offset();
        check(place <= 1200 && place > 1000, `the record at ${place} has byte 1200`);
      }),
  },
  {
    claim: "the API has the shapes that others script against",
    journey: true,
    test: (place) =>
      visit(place, async (visitor) => {
        const version = await visitor.page.evaluate(() => window.quorarium.version);
        check(/^\d+\.\d+\.\d+$/.test(version), `version ${version}`);
        const reference = await readFile(new URL("../../docs/reference/javascript-api.md", import.meta.url), "utf8");
        const table = reference.split("\n## ").find((section) => section.startsWith("Members"));
        const documented = [...table.matchAll(/^\| `(\w+)/gm)].map(([, name]) => name);
        const members = await visitor.page.evaluate(() => Object.keys(window.quorarium));
        same(documented.sort(), members.sort(), "the members in javascript-api.md");
        await visitor.leader();
        const state = await visitor.state();
        same([typeof state.event, typeof state.virtual_ns], ["bigint", "bigint"], "64-bit integers");
        same(state.nodes.map((node) => node.name), ["n1", "n2", "n3"], "nodes");
        for (const node of state.nodes) {
          same(typeof node.commit, "bigint", "commit");
          same(node.up, true, "up");
        }
        check(/^[0-9a-f]{16}$/.test(await visitor.call("fingerprint")), "a fingerprint");
        check((await visitor.call("link")).startsWith("#s1="), "a link");
        await visitor.call("flushed");
        const wrong = await visitor.run("put");
        same([wrong.ok, wrong.error.includes("line 1, column")], [false, true], wrong.error);
        const missing = await visitor.call("importFile").then(() => "done", String);
        check(missing.includes("expected a File"), `importFile: ${missing}`);
      }),
  },
  {
    claim: "the API loads every scenario that it lists",
    test: (place) =>
      visit(place, async (visitor) => {
        const names = (await visitor.call("scenarios")).map(({ name }) => name);
        check(names.includes("challenge/figure-8"), "the list has names with a slash");
        const rejected = [];
        for (const name of names) await visitor.call("load", name).catch((error) => rejected.push(`${name}: ${error}`));
        same(rejected, [], "rejected names");
      }),
  },
  {
    claim: "a loaded scenario plays in memory, and the stored session waits untouched",
    test: (place) =>
      visit(place, async (visitor) => {
        await visitor.hurry();
        await visitor.output("put mine kept");
        const refused = await visitor.call("load", "cluster etcd nodes=3\n1s crsh n1").then(() => "done", String);
        check(refused.includes("line 2, column"), `a broken scenario: ${refused}`);
        same(await visitor.output("get mine"), "mine\nkept", "a refused scenario changes nothing");
        await visitor.call("load", "cluster etcd nodes=5 seed=3 tick=20ms\n1s put theirs loaded\n");
        const state = await visitor.state();
        same([state.nodes.length, state.playing, state.event], [5, false, 0n], "paused at its start");
        await visitor.call("play", 10);
        await until("the scenario's put", async () => (await visitor.run("get theirs")).output === "theirs\nloaded");
        await visitor.choose("cluster", "Back to my cluster");
        await until("three servers", async () => (await visitor.state()).nodes.length === 3);
        await visitor.hurry();
        same(await visitor.output("get mine"), "mine\nkept", "the stored session");
      }),
  },
  {
    claim: "a reset forgets everything",
    test: (place) =>
      visit(place, async (visitor) => {
        await visitor.hurry();
        await visitor.output("put greeting hello");
        await visitor.call("reset");
        await visitor.hurry();
        same(await visitor.output("get greeting"), "", "nothing is left");
        await visitor.reload();
        same(await visitor.output("get greeting"), "", "nor after a reload");
      }),
  },
  {
    claim: "a panic in the worker ends in a panel with the link that replays it",
    test: ({ address }) =>
      inWindow(async (context) => {
        await context.route("**/worker_loader-*.js", async (route) => {
          const response = await route.fetch();
          const sabotage = `
            const timers = self.setTimeout.bind(self);
            let left = 400;
            self.setTimeout = (...words) => {
              left -= 1;
              if (left < 0) throw new Error("no timers any more");
              return timers(...words);
            };`;
          await route.fulfill({ response, body: sabotage + (await response.text()) });
        });
        const visitor = await Visitor.arrive(context, address);
        const panel = visitor.page.getByRole("dialog", { name: "The engine stopped" });
        await panel.waitFor();
        const text = await panel.innerText();
        check(text.includes("no timers any more"), `what the panel says: ${text}`);
        const link = await panel.getByRole("link").getAttribute("href");
        check(link.includes("#s1="), `the link of the panel: ${link}`);
        const late = await visitor.run("get a");
        same(late.ok, false, "a call after the end is refused, not left hanging");
      }),
  },
  {
    claim: "the invariants have a check mark beside the prompt, and each is named in words",
    test: (place) =>
      visit(place, async (visitor) => {
        const { page } = visitor;
        await visitor.hurry();
        await visitor.output("put greeting hello");
        await page.locator("[data-drawer=invariants] .agreed", { hasText: "✓" }).waitFor();
        await visitor.drawer("invariants");
        await page.getByRole("heading", { name: "No invariant is violated" }).waitFor();
        await page.getByRole("button", { name: "Show all" }).click();
        const card = page.getByRole("dialog", { name: "All invariants" });
        const safety = card.locator("li[data-kind=agreed]", { hasText: "at most one leader" });
        await safety.getByText(/checked (once|[1-9])/).waitFor();
        await page.keyboard.press("Escape");
        await card.waitFor({ state: "detached" });
        await page.keyboard.press("Escape");
        await page.locator(".promise-list").waitFor({ state: "detached" });
      }),
  },
  {
    claim: "a watch of the console shows what it hears",
    test: (place) =>
      visit(place, async (visitor) => {
        await visitor.hurry();
        // Once a write is acknowledged the servers serve, and take streams.
        await visitor.output("put greeting first");
        await visitor.output("watch greeting");
        await visitor.output("put greeting hello");
        await visitor.drawer("console");
        await visitor.page.locator(".watches pre", { hasText: "hello" }).waitFor();
      }),
  },
];
