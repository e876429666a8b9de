// Tests what a new user tries first in the panels: each control works, and no panel shows false information.

import { readFile } from "node:fs/promises";
import { check, same, until } from "./harness.mjs";
import { visit } from "./session.mjs";

const allUp = async (visitor) => (await visitor.state()).nodes.every(({ up }) => up);

export const panels = [
  {
    claim: "panels: the raft log follows at full speed, and after another size of the window",
    test: (place) =>
      visit(place, async (visitor) => {
        const { page } = visitor;
        await visitor.hurry();
        await visitor.show("Raft log");
        await visitor.output("load put key=user/{0..99} value=16B rate=50/s");
        for (const [commit, height] of [[60n, 860], [120n, 600], [180n, 1100]]) {
          await page.setViewportSize({ width: 1366, height });
          await visitor.call("play", 1);
          await until(`${commit} entries`, async () => (await visitor.state()).nodes[0].commit > commit);
          await visitor.call("pause");
          const last = async () => /last (\d+)/.exec(await page.locator(".node[aria-selected=true]").textContent())[1];
          const newest = page.locator(".after .index, .unstable .index").last();
          const isNewest = async () => (await newest.innerText()) === (await last());
          await until(`the newest entry at ${height} pixels`, isNewest);
          const seen = await newest.evaluate((index) => {
            const { x, y, width, height } = index.getBoundingClientRect();
            return index.contains(document.elementFromPoint(x + width / 2, y + height / 2));
          });
          check(seen, `the newest entry is in sight at ${height} pixels`);
        }
      }),
  },
  {
    claim: "panels: the opened WAL ends with a torn record, which breaks the chain of checksums",
    test: (place) =>
      visit(place, async (visitor) => {
        const { page } = visitor;
        const load = "1s load put key=user/{0..99} value=100B rate=200/s for=2s";
        await visitor.call("load", `cluster etcd nodes=1 seed=2 sync=2ms..8ms\n${load}\n2s crash n1 torn\n`);
        await visitor.call("play", 10);
        // A server is also without power before its first start.
        await until("the time of the crash", async () => (await visitor.state()).virtual_ns > 2e9);
        await visitor.node("n1", "without power", ({ up }) => !up);
        await visitor.call("pause");
        await visitor.show("Write-ahead log");
        same(await page.locator(".magnified .tile[aria-pressed=true]").innerText(), "torn", "the selected record");
        await page.locator(".chain > .selected.cut").waitFor();
        same(await page.locator(".chain > .cut").count(), 1, "the broken links");
        await visitor.press("All bytes");
        await page.locator(".record .boundary").waitFor({ state: "attached" });
        const fits = await page.locator(".record").evaluate((record) => record.scrollWidth <= record.clientWidth);
        check(fits, "the record's details need no horizontal scrolling");
      }),
  },
  {
    claim: "panels: a cell has the colours of its state at once",
    test: (place) =>
      visit(place, async (visitor) => {
        await visitor.hurry();
        await visitor.output("put greeting hello");
        await visitor.call("pause");
        await visitor.show("Raft log");
        const colours = await visitor.page.locator(".after .entry").last().evaluate(async (cell) => {
          const colour = () => [getComputedStyle(cell).backgroundColor, getComputedStyle(cell).opacity].join();
          const before = colour();
          cell.dataset.state = "unstable";
          const at_once = colour();
          await new Promise((passed) => setTimeout(passed, 600));
          return [before !== at_once, at_once === colour()];
        });
        same(colours, [true, true], "another colour, and the same a moment later");
      }),
  },
  {
    claim: "panels: a write is walked forth and back, and the stages after the moment stay in reach",
    test: (place) =>
      visit(place, async (visitor) => {
        const { page } = visitor;
        await visitor.hurry();
        await visitor.type("put greeting hello");
        await visitor.show("Raft log");
        const entry = page.locator(":is(.after, .unstable) .entry").last();
        for (const [name, state] of [["Written", "unstable"], ["Applied", "applied"], ["Synced", "stable"], ["In the database", "applied"]]) {
          await visitor.stage(name);
          await until(`the entry to be ${state} at ${name}`, async () => (await entry.getAttribute("data-state")) === state);
        }
      }),
  },
  {
    claim: "panels: a key does what its button promises wherever no text is typed",
    test: (place) =>
      visit(place, async (visitor) => {
        const { page } = visitor;
        await visitor.hurry();
        const leader = await visitor.leader();
        await page.locator("#prompt").focus();
        await page.keyboard.type("crash");
        check(await allUp(visitor), "a word in the prompt crashed a server");
        await page.locator("#prompt").fill("");
        await page.evaluate(() => document.activeElement.blur());
        await page.keyboard.press("c");
        await visitor.node(leader, "down", (node) => !node.up);
        const restart = page.locator(".acts > button", { hasText: "Restart" });
        await until("the page to show it", () => restart.isEnabled());
        await page.keyboard.press("r");
        await visitor.node(leader, "up", (node) => node.up);
        const other = leader === "n2" ? "n3" : "n2";
        await visitor.show("Write-ahead log");
        await page.keyboard.press(other.slice(1));
        await page.locator(`#server-${other}[aria-selected=true]`).waitFor();
        await page.keyboard.press("c");
        await visitor.node(other, "down", (node) => !node.up);
      }),
  },
  {
    claim: "panels: a branch is named while time runs, and deleted only when it is asked for twice",
    test: (place) =>
      visit(place, async (visitor) => {
        const { page } = visitor;
        await visitor.hurry();
        await visitor.output("put greeting hello");
        await visitor.call("pause");
        await visitor.call("seek", Number((await visitor.state()).event) - 1);
        await visitor.output("put greeting other");
        await visitor.call("play", 1);
        await page.locator(".timeline .branch").click();
        const rows = page.locator(".branches li");
        const original = rows.filter({ has: page.locator("button:enabled") });
        const name = original.getByRole("textbox");
        await name.click({ clickCount: 3 });
        await page.keyboard.type("before the other greeting", { delay: 40 });
        same(await name.inputValue(), "before the other greeting", "what was typed while time ran");
        await page.keyboard.press("Enter");
        await original.getByRole("button", { name: "Delete" }).click();
        await original.getByRole("button", { name: "Keep it" }).click();
        same(await rows.count(), 2, "both branches");
        await original.getByRole("button", { name: "Delete" }).click();
        await original.getByRole("button", { name: "Delete" }).click();
        await until("one branch", async () => (await rows.count()) === 1);
      }),
  },
  {
    claim: "panels: a learner does not look like a follower until it has a vote",
    test: (place) =>
      visit(place, async (visitor) => {
        const { page } = visitor;
        await visitor.call("load", "cluster etcd nodes=4 members=3 seed=1\n");
        await visitor.hurry();
        // A leader takes no new member before it has heard from all others for a while.
        await until("a new member", async () => (await visitor.run("member add n4 --learner")).ok);
        await visitor.output("restart n4");
        const disc = page.locator("#server-n4", { hasText: "learner" });
        await disc.waitFor();
        await until("a vote for n4", async () => (await visitor.run("member promote n4")).ok);
        await disc.waitFor({ state: "detached" });
      }),
  },
  {
    claim: "panels: the list of speeds shows the speed, also one that the user chose earlier",
    test: (place) =>
      visit(place, async (visitor) => {
        await visitor.hurry();
        const shows = async (speed) => {
          await visitor.page.getByRole("button", { name: `Speed ${speed}`, exact: true }).waitFor();
          same(await visitor.page.locator("#speed-menu .chosen").allTextContents(), [speed], "the speed in the list");
        };
        for (const speed of ["×1/20", "×1/3"]) {
          await visitor.choose("speed", speed);
          await shows(speed);
        }
        await visitor.call("play", "1/20");
        await shows("×1/20");
      }),
  },
  {
    claim: "panels: a line from a shell with etcdctl in it works",
    test: (place) =>
      visit(place, async (visitor) => {
        await visitor.hurry();
        same(await visitor.type("etcdctl put a b"), "OK", "a put as in a shell");
        const { error } = await visitor.run("us");
        check(!error.includes("did you mean"), `a word that cannot be typed is not suggested: ${error}`);
      }),
  },
  {
    claim: "panels: a story's step shows its WAL record, also one far from the end",
    test: (place) =>
      visit(place, async (visitor) => {
        const { page } = visitor;
        await page.setViewportSize({ width: 1280, height: 720 });
        await visitor.call("load", await readFile("crates/sim/world/tests/released/power-cut.scn", "utf8"));
        for (const [step, kind] of [[1, "entry"], [2, "torn"], [5, "corrupt"]]) {
          await page.locator(`.way li:nth-child(${step}) button`).click();
          const record = page.locator(".worlds[data-arrived=true] .magnified [aria-pressed=true]", { hasText: kind });
          const { y, height } = await record.boundingBox();
          check(y > 0 && y + height <= 720, `the ${kind} record is in view`);
        }
      }),
  },
];
