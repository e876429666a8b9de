// The picture Cluster and the workbench's tabs: what fits where, and faults that combine.

import { check, same, until } from "./harness.mjs";
import { accessible, illegible, screenshot } from "./looks.mjs";
import { press } from "./play.mjs";
import { visit } from "./session.mjs";
import { PAUSED_ENSEMBLE_OF_FIVE, PAUSED_ETCD } from "./starts.mjs";

const LAPTOP = { width: 1280, height: 720 };
const PHONE = { width: 390, height: 844 };
const PETS = "2s on n1 put pet cat\n2.1s on n1 put pet dog\n";
const ETCD = "seed=14 latency=10ms sync=4ms";

/** Each has a scenario, a time in milliseconds, and what appears within a few events after that time. */
const SCREENS = {
  write: [`cluster etcd nodes=3 ${ETCD}\n1.9s delay 8ms n1->n3\n${PETS}2.3s on n1 put pet fox\n3s end`, 2_315, ".unsynced"],
  crash: [`cluster etcd nodes=3 ${ETCD}\n1.9s isolate n3\n${PETS}2.3s on n1 put pet fox\n2.328s crash n1\n2.328s heal\n3s end`, 2_360, ".logs-gone"],
  conflict: [
    `cluster etcd nodes=5 ${ETCD}\n2s put pet cat\n2.2s partition n1 n5 | n2 n3 n4\n2.3s on n1 put pet dog
6s on n2 put pet owl\n6.2s crash leader\n6.3s restart all\n9s on n2 put pet eel\n9.5s heal\n11s end`,
    9_500,
    ".transit.refusal:not(.vote)",
  ],
  snapshot: [
    `cluster etcd nodes=3 ${ETCD} segment=8KiB snapshot-count=120 catch-up=0 max-wals=2\n${PETS}2.2s crash n3
2.3s load put key=k value=16B rate=100/s count=300 on=n1\n40s on n1 put pet fox\n41s restart n3\n42s end`,
    41_000,
    ".transit.carries.blue",
  ],
  zookeeper: [
    `cluster zookeeper nodes=5 seed=3 tickTime=200ms\n2s create /pet cat\n3s isolate n5\n3s on n5 set /pet dog
8s on n1 set /pet fox\n9s end`,
    8_500,
    ".conflict",
  ],
  many: ["cluster etcd nodes=25 seed=1\n3s put pet cat\n3.5s crash n7\n3.5s isolate n9\n4s put pet dog\n5s end", 4_500, ".badged"],
};

/** Opens one of `SCREENS`, paused. */
export async function showScreen(visitor, name) {
  const [scenario, milliseconds, selector] = SCREENS[name];
  await visitor.call("load", scenario);
  await visitor.goTo(milliseconds);
  await until(`${selector} in ${name}`, async () => {
    await visitor.page.evaluate(() => new Promise((drawn) => requestAnimationFrame(() => requestAnimationFrame(drawn))));
    if (await visitor.page.locator(selector).count()) return true;
    await visitor.call("seek", Number((await visitor.state()).event) + 1);
  });
}

/** Lists the labels that their tile or their row cuts, and whether the picture needs scrolling. Runs in the page. */
function misfits() {
  const found = [];
  for (const box of document.querySelectorAll(".logged, .logs-hollow, .logs-who, .logs-value, .logs-badges")) {
    if (box.scrollWidth > box.clientWidth + 1) found.push(`${box.textContent} is too wide`);
  }
  const panel = document.querySelector(".server-body");
  if (panel.scrollHeight > panel.clientHeight || panel.scrollWidth > panel.clientWidth) found.push("it scrolls");
  if (document.querySelectorAll(".logs *").length > 600) found.push("it has too many elements");
  return found;
}

async function screensFit(visitor, screen) {
  const { page } = visitor;
  for (const name of Object.keys(SCREENS)) {
    await showScreen(visitor, name);
    await accessible(visitor, name);
    same([...(await page.evaluate(misfits)), ...(await page.evaluate(illegible, ".logs"))], [], name);
    await screenshot(page, screen, `cluster-${name}`);
  }
}

async function tabsStay(visitor) {
  const { page } = visitor;
  const places = () =>
    page.locator("[role=tab], .play-cluster").evaluateAll((all) =>
      all.map((one) => one.getBoundingClientRect()).map(({ left, right }) => [left, right].map(Math.round)),
    );
  await page.locator(".logs-row.leader").waitFor();
  const first = await places();
  await page.getByRole("tab", { name: "Cluster" }).focus();
  for (const view of ["inside", "over-time", "messages"]) {
    await page.keyboard.press("ArrowRight");
    await page.locator(`[role=tab][data-view=${view}][aria-selected=true]`).waitFor();
    same(await places(), first, `the tabs and the columns in ${view}`);
  }
  await press(visitor, "Write");
  await visitor.cluster("saved");
  await page.reload();
  await page.locator("[role=tab][data-view=messages][aria-selected=true]").waitFor();
}

async function crashesShareMoment(visitor) {
  const { page } = visitor;
  await visitor.says("n5 is the leader");
  await press(visitor, "Write");
  await visitor.stage("Synced");
  const clock = await page.locator(".clock").innerText();
  for (const name of ["n5", "n4"]) {
    await page.locator(`[data-server=${name}] .logs-who`).click();
    await press(visitor, "Crash");
    await page.locator(`.logs-row.down[data-server=${name}]`).waitFor();
  }
  same([await page.locator(".clock").innerText(), await page.locator(".timeline .play.strong").count()], [clock, 1], "the paused clock");
  await visitor.press("Play");
  await page.locator(".logs-row.leader").waitFor();
}

async function partitionsAddUp(visitor) {
  const { page } = visitor;
  await visitor.says("n5 is the leader");
  for (const names of [["n1", "n2"], ["n3"]]) {
    for (const name of names) await page.locator(`[data-server=${name}] .logs-who`).click({ modifiers: ["Shift"] });
    await page.locator(".acts").getByRole("button", { name: "Partition" }).click();
    await page.locator(".step-text", { hasText: `: ${names.join(", ")} |` }).waitFor();
  }
  await page.locator(".step-text", { hasText: "n3 | n1, n2 | n4, n5" }).waitFor();
  await until("five servers without a majority", async () => (await page.locator(".logs-badges .fault").count()) === 5);
}

async function linkIsCut(visitor) {
  const { page } = visitor;
  const clickLink = async () => {
    const { x, y, width, height } = await page.locator('[data-link="1 3"]').boundingBox();
    await page.mouse.click(x + width / 2, y + height / 2);
    await page.getByRole("group", { name: "The link between n1 and n3" }).waitFor();
  };
  await visitor.says("n2 is the leader");
  await clickLink();
  await accessible(visitor, "the choices of a link");
  await page.keyboard.press("Escape");
  await page.locator(".link-choices").waitFor({ state: "detached" });
  for (const [choice, badges] of [
    ["Cut n3 → n1", ["cannot reach n1"]],
    ["Cut n1 → n3", ["cannot reach n3", "cannot reach n1"]],
    ["Restore n1 ↔ n3", []],
    ["Cut n1 ↔ n3", ["cannot reach n3", "cannot reach n1"]],
  ]) {
    await clickLink();
    await page.locator(".link-choices").getByRole("button", { name: choice }).click();
    await page.locator(".open .step-text", { hasText: choice }).waitFor();
    await until(`${badges}`, async () => `${await page.locator(".logs-badges").allTextContents()}` === `${badges}`);
    same(await page.locator(".cuts").count(), Math.min(badges.length, 1), `marks in the ring after ${choice}`);
  }
}

async function repairByMessages(visitor) {
  const { page } = visitor;
  await showScreen(visitor, "conflict");
  await visitor.says("n1 has no entry 15 of term 3, so it rejects the append.");
  same(await page.locator(".transit.arrived").getAttribute("data-to"), "n1", "the message in the picture");
  // A click on a row puts the focus into the panel.
  await page.locator("[data-server=n1] .logs-who").click();
  for (const sentence of ["n5 has no entry 15", "n1 has rejected", "n5 has rejected", "n1 overwrites its log"]) {
    await page.keyboard.press("ArrowRight");
    await visitor.says(sentence);
  }
  await visitor.tab("messages");
  await visitor.press("Previous");
  await visitor.says("n5 has rejected");
  await page.locator(".roll .cargo.refusal").first().waitFor();
  const dashes = (selector) => page.locator(selector).first().evaluate((one) => getComputedStyle(one).strokeDasharray);
  check((await dashes(".roll .reply")) !== (await dashes(".roll .hop")), "a reply looks like a request");
  await accessible(visitor, "a message in the diagram");
}

async function faultKeepsMessage(visitor) {
  const { page } = visitor;
  await visitor.says("n2 is the leader");
  await press(visitor, "Write");
  await visitor.stage("Synced");
  await visitor.press("Next");
  await visitor.says("appends it.");
  const follower = await page.locator(".transit.arrived").getAttribute("data-to");
  await press(visitor, "Crash");
  await visitor.press("Edit");
  await page.locator(".step-rows .open").getByText(`Append, n2 → ${follower}`).first().waitFor({ state: "attached" });
}

/** Returns the heights at which a write's first message is drawn while it plays. */
async function heightsOfMessage(visitor) {
  await visitor.says("n2 is the leader");
  const heights = visitor.page.evaluate(async () => {
    const seen = new Set();
    const bar = () => document.querySelector(".play-stages").dataset;
    const before = bar().action;
    while (bar().action === before || bar().over !== "true") {
      seen.add(document.querySelector(".transit.carries[data-to=n3] > b")?.offsetTop);
      await new Promise((later) => setTimeout(later, 10));
    }
    return [...seen].filter((top) => top !== undefined);
  });
  await visitor.press("Write");
  return heights;
}

async function entryTravels(visitor) {
  const heights = await heightsOfMessage(visitor);
  check(heights.length > 1, `the entry is only at ${heights}`);
  same(heights, heights.toSorted((one, other) => one - other), "its way down");
}

async function entryRests(visitor) {
  same((await heightsOfMessage(visitor)).length, 1, "the places of the entry");
}

const from = (hash, test, options) => (place) =>
  visit({ address: place.address + hash }, test, { viewport: LAPTOP, ...options });

export const cluster = [
  ...Object.entries({ laptop: LAPTOP, phone: PHONE }).flatMap(([screen, viewport]) =>
    ["en-US", "zh-CN"].map((locale) => ({
      claim: `cluster: no label is cut or covered, and nothing scrolls (${screen}, ${locale})`,
      test: from("#workbench", (visitor) => screensFit(visitor, `${screen}-${locale}`), { viewport, locale }),
    })),
  ),
  { claim: "cluster: the tabs keep their places, and a reload keeps the open one", test: from(PAUSED_ETCD, tabsStay) },
  { claim: "cluster: two servers crash at one moment", journey: true, test: from(PAUSED_ENSEMBLE_OF_FIVE, crashesShareMoment) },
  { claim: "cluster: a repair goes message by message", journey: true, test: from("#workbench", repairByMessages) },
  { claim: "cluster: a fault is made at a message", test: from(PAUSED_ETCD, faultKeepsMessage) },
  { claim: "cluster: a second partition adds a group", test: from(PAUSED_ENSEMBLE_OF_FIVE, partitionsAddUp) },
  { claim: "cluster: a click cuts and restores a link", test: from(PAUSED_ETCD, linkIsCut) },
  { claim: "cluster: an entry travels to its follower", test: from(PAUSED_ETCD, entryTravels) },
  { claim: "cluster: with reduced motion, an entry rests on its way", test: from(PAUSED_ETCD, entryRests, { reducedMotion: "reduce" }) },
];
