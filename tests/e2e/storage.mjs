// The picture of a server's storage: a write in its four places, a power cut, the recovery, and the way to the details.

import { check, same, until } from "./harness.mjs";
import { accessible, illegible, onEveryScreen, screenshot } from "./looks.mjs";
import { visit } from "./session.mjs";

const PETS = `cluster etcd nodes=3 seed=50 latency=1ms sync=4ms
1.5s on n1 lease grant 3600
2s snapshot take n1
2.5s raft compact n1 9
3s on n1 put cup tea
3.5s on n1 put pet cat
4.03s on n1 put pet dog
4.05s on n1 put pet fox
4.053s crash all torn
5s restart all
`;

/** A window with room for every write of these tests. */
const WIDE = { viewport: { width: 1680, height: 900 } };

/** Waits until a part of the picture has exactly these writes. */
const holds = (page, part, labels) =>
  until(`${labels} in ${part}`, async () => String(await page.locator(`.inside ${part} .tile.hue code`).allTextContents()) === String(labels));

async function powerCut(visitor) {
  const { page } = visitor;
  await visitor.call("load", PETS);
  await visitor.tab("inside");
  // A phone shows the cluster picture only with the unfolded steps, and the key works on every screen.
  await page.locator("#server-n1").waitFor({ state: "attached" });
  await page.keyboard.press("1");
  await visitor.goTo(4_045);
  await holds(page, ".batch", ["pet=dog"]);
  await holds(page, ".database", ["cup=tea", "pet=cat"]);
  await visitor.goTo(4_500);
  await page.locator(".inside.off .torn", { hasText: "torn" }).waitFor();
  await holds(page, ".memory-log", []);
  await page.locator(".inside .after-cut", { hasText: /pet=fox.*torn in the power cut/ }).waitFor();
}

async function recovery(visitor) {
  const { page } = visitor;
  await powerCut(visitor);
  await visitor.goTo(5_500);
  await holds(page, ".memory-log", ["cup=tea", "pet=cat", "pet=dog"]);
  await holds(page, ".cache", []);
  await page.locator(".inside .memory-log .tile", { hasText: "pet=cat" }).click();
  await page.locator(".server-body[data-tab=raft]", { hasText: "put pet = cat" }).waitFor();
}

async function startup({ page }) {
  const arrivals = {
    load: ".sentinel.arrives",
    replay: ".memory-log .hue.arrives",
    rebuild: ".key-rows .arrives",
    apply: ".consistent-index.marked",
  };
  for (const [at, [verb, arrival]] of Object.entries(arrivals).entries()) {
    await page.evaluate((step) => (location.hash = `#power-cut/${step}`), 5 + at);
    await page.locator(`[data-arrived=true] .inside ${arrival}`).first().waitFor();
    await holds(page, ".memory-log", verb === "load" ? [] : ["cup=tea", "pet=cat", "pet=dog"]);
    if (verb === "replay") await page.locator(".inside .ghost", { hasText: "cut off" }).waitFor();
  }
}

async function reloaded(visitor) {
  const { page } = visitor;
  const drawn = async () => {
    await holds(page, ".database", ["pet=otter", "city=oslo"]);
    await until("the circles", async () => String(await page.locator(".node .value").allTextContents()) === "oslo,oslo,oslo");
    // A tile can be replaced at any time, so it is found and read in one step.
    // A box outside the stage is paler, so this compares the hues.
    return page.evaluate(() => {
      const tiles = [...document.querySelectorAll(".inside :is(.database, .index) .tile")];
      return tiles.map((one) => [one.title, getComputedStyle(one).getPropertyValue("--hue")]);
    });
  };
  await visitor.hurry();
  for (const line of ["put pet otter", "put city oslo"]) await visitor.output(line);
  await page.locator("#server-n3").click();
  await visitor.tab("inside");
  await page.getByRole("heading", { name: "Inside n3" }).waitFor();
  const before = await drawn();
  await page.reload();
  same(await drawn(), before, "the values and colors");
  await page.locator(".server .who", { hasText: "Inside n3" }).waitFor();
}

async function armed(visitor) {
  const { page } = visitor;
  await visitor.call("load", "cluster etcd nodes=1 seed=1\n2s crash n1 during wal-append\n3s put pet dog\n4s restart n1\n9s end\n");
  await visitor.tab("inside");
  await page.locator(".inside:not(.off) .memory", { hasText: "not started" }).waitFor();
  await page.locator(".timeline .planned", { hasText: "restart n1" }).waitFor();
  await visitor.goTo(2_500);
  await page.locator("#server-n1 .bolt").waitFor();
  await page.locator(".inside .armed").waitFor();
  await visitor.goTo(3_500);
  await page.locator(".inside .after-cut", { hasText: /pet=dog.*lost in the power cut/ }).waitFor();
}

async function legible(visitor, state) {
  await accessible(visitor, state);
  same(await visitor.page.evaluate(illegible, ".inside"), [], state);
}

async function compacted(visitor) {
  const { page } = visitor;
  const lines = ["1s load put key=k/{0..3} rate=200/s count=100", "2s put a-rather-long-key a-rather-long-value", "3s snapshot take n1", "3.5s raft compact n1 100"];
  await visitor.call("load", `cluster etcd nodes=1 seed=1\n${lines.join("\n")}\n`);
  await visitor.tab("inside");
  await visitor.goTo(3_700);
  await page.locator(".inside .memory-log .amount", { hasText: "5 entries, down from 105" }).waitFor();
  same(await page.locator(".inside .sentinel code").textContent(), "100", "the sentinel");
  await legible(visitor, "a compacted log");
}

async function texts(visitor) {
  const { page } = visitor;
  await visitor.call("load", "cluster etcd nodes=1 seed=1\n1s load put key=k/{100..399} rate=1000/s count=300\n");
  await visitor.tab("inside");
  await visitor.goTo(2_000);
  await visitor.output("put 'z<b>' '<img>&'");
  await until("the newest entry", async () => (await page.locator(".inside .logfile .tile code").last().textContent()) === "z<b>=<img>&");
  same(await page.locator(".inside :is(img, code b)").count(), 0, "elements from a key or value");
  await page.locator(".inside .key", { hasText: "z<b>" }).locator(".tile.hue").click();
  await page.getByRole("group", { name: "z<b>" }).locator("[aria-pressed=true]").waitFor();
  same(await page.locator(".opened-box :is(img, code b)").count(), 0, "elements in the key index");
}

async function tree(visitor) {
  const { page } = visitor;
  await visitor.call("load", "cluster zookeeper nodes=3 seed=1\n1s create /pet cat\n2s stop all\n2.1s restart all\n4s set /pet dog\n");
  await visitor.tab("inside");
  await visitor.goTo(4_500);
  await holds(page, ".tree", ["dog"]);
  await holds(page, ".logfile", ["/pet=cat", "/pet=dog"]);
}

async function looks(visitor, screen) {
  const { page } = visitor;
  await powerCut(visitor);
  await legible(visitor, "a server without power");
  await compacted(visitor);
  await visitor.call("load", `# A write\n${PETS}4.045s look storage n1 note 'n1 has applied the write.'\n`.split("\n").sort(byTime).join("\n"));
  await page.getByRole("button", { name: /^Next/ }).click();
  await page.locator(".whole .batch .tile", { hasText: "pet=dog" }).waitFor();
  await legible(visitor, "a story");
  await screenshot(page, screen, "storage");
  check(await page.locator(".server.whole").evaluate((panel) => panel.scrollWidth <= panel.clientWidth), "the picture fits the width");
}

const byTime = (one, other) => (parseFloat(one) || 0) - (parseFloat(other) || 0);

export const storage = [
  { claim: "Storage shows a write, a torn record and the recovery, and a tile opens its entry", journey: true, test: (place) => visit(place, recovery, WIDE) },
  { claim: "Storage shows the stages of a startup", test: (place) => visit(place, startup) },
  { claim: "Storage and the servers show the same values and colors after a reload", test: (place) => visit(place, reloaded) },
  { claim: "Storage marks a server that has not started, an armed server and a lost record", test: (place) => visit(place, armed) },
  { claim: "Storage keeps keys and values as text, and opens a key far down the list", test: (place) => visit(place, texts) },
  { claim: "Storage shows ZooKeeper's log and tree", test: (place) => visit(place, tree, WIDE) },
  ...onEveryScreen("Storage fits the screen and breaks no accessibility rule", looks),
];
