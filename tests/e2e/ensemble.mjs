// Tests a ZooKeeper ensemble from a write to a leader change, including its ZooKeeper-specific labels.

import { check, moment, same, until } from "./harness.mjs";
import { accessible, fits, onEveryScreen, picture } from "./looks.mjs";
import { visit } from "./session.mjs";
import { PAUSED_ENSEMBLE, PAUSED_ENSEMBLE_OF_FIVE } from "./starts.mjs";

/** Opens a paused ensemble, and adds two clients: one owns a node, and the other watches it. */
async function begin(visitor, link) {
  await visitor.call("load", link);
  await visitor.page.locator("[popovertarget=cluster-menu]", { hasText: "ZooKeeper" }).waitFor();
  await visitor.leader();
  await visitor.drawer("console");
  for (const line of ["as watcher on n1 addWatch /worker", "as worker on n2 connect -t 4s", "as worker create -e /worker ready"]) await visitor.output(line);
  // The event reaches the watcher after the reply has reached the owner.
  await visitor.call("step", 50);
  await visitor.page.locator(".watches", { hasText: "NodeCreated" }).waitFor({ state: "attached" });
}

/** Fails if the screen has a word of raft. */
async function speaksZab(page, state) {
  const text = await page.locator("body").evaluate((body) => {
    const labels = [...body.querySelectorAll("[aria-label], [title]")];
    return [body.innerText, ...labels.map((one) => `${one.ariaLabel} ${one.title}`)].join(" ");
  });
  same(text.match(/.{0,30}\b(raft|terms?|candidate|entry|entries|standalone)\b.{0,30}/gi), null, `words of raft (${state})`);
}

async function journey(visitor) {
  const { page } = visitor;
  await begin(visitor, PAUSED_ENSEMBLE);
  const leader = await visitor.leader();
  const follower = leader === "n1" ? "n2" : "n1";
  await page.locator(`#server-${leader}`, { hasText: "LEADING · epoch 1" }).waitFor();
  await page.locator(".guest", { hasText: "owns /worker" }).waitFor();

  await page.locator("#prompt").fill(`on ${follower} create /greeting hello`);
  await page.locator("#prompt").press("Enter");
  await visitor.stage("Applied");
  await visitor.call("step", 10);
  await page.locator(".transcript .said", { hasText: "Created /greeting" }).waitFor();
  await visitor.stage("Sent");
  await visitor.says(`forwards writes to the leader, ${leader}`);
  await page.getByRole("button", { name: "Back to now" }).click();
  const { stages } = await visitor.call("trail");
  const way = ["request", "forwarded", "entry", "record", "synced", "committed", "revision", "reply"];
  same(stages.filter(({ passed }) => passed).map(({ stage }) => stage), way, "the way of the write");
  same([1, 2, 5, 6].map((at) => stages[at].node), [follower, leader, leader, leader], "where it passes");

  await visitor.show("Ensemble");
  await visitor.output("crash leader");
  const verdict = page.locator(".votes .forecast", { hasText: "has the best vote" });
  await verdict.waitFor();
  same(await page.locator(".votes td:first-child").count(), 2, "voters");
  const foretold = (await verdict.innerText()).split(" ")[0];
  await speaksZab(page, "without a leader");
  await visitor.call("play", 1);
  await page.locator(`#server-${foretold}`, { hasText: "LEADING · epoch 2" }).waitFor();
  await page.locator(".votes p", { hasText: new RegExp(`^${foretold} .*won because`) }).waitFor();
  same(await page.locator(".votes .forecast").count(), 0, "forecasts after the election");

  await visitor.output("create /later yes");
  await visitor.output(`restart ${leader}`);
  await page.locator(`#server-${leader}`).click();
  await page.locator(".phases p", { hasText: `${leader} joined at` }).getByText("a DIFF of").waitFor();
  await visitor.show("Storage");
  await page.locator(".inside .tree", { hasText: "greeting" }).waitFor();
  await speaksZab(page, "recovery");
  await visitor.show("Sessions");
  await page.getByText(`The leader ${foretold} counts the time`).waitFor();
  await page.locator(".sessions li", { hasText: "/worker" }).getByText(/^at n\d$/).first().waitFor();
}

async function screens(visitor, screen) {
  const { page } = visitor;
  await begin(visitor, PAUSED_ENSEMBLE_OF_FIVE);
  await visitor.output("create /greeting hello");
  for (const panel of ["Cluster", "Sessions", "Leader and quorum", "Ensemble"]) {
    await visitor.show(panel);
    await moment(300);
    await picture(visitor, screen, `ensemble-1-${panel.split(" ")[0].toLowerCase()}`);
    await accessible(visitor, panel);
    await speaksZab(page, panel);
  }
  await visitor.output("crash leader");
  await until("a vote for another server", async () => {
    await visitor.call("step", 8);
    return (await page.locator(".votes-for").getAttribute("d")) !== "";
  });
  await picture(visitor, screen, "ensemble-2-election");
  await accessible(visitor, "election");
  await speaksZab(page, "election");
  await page.setViewportSize({ width: 720, height: 450 });
  await fits(page, `an ensemble on ${screen} at 200 %`);
}

export const ensemble = [
  {
    claim: "an ensemble forwards a write, elects the server that was foretold, and synchronises the old leader",
    journey: true,
    test: (place) => visit(place, journey),
  },
  {
    claim: "an ensemble with an observer is set up in the form for a new cluster",
    test: (place) =>
      visit(place, async (visitor) => {
        const { page } = visitor;
        await visitor.leader();
        await visitor.choose("cluster", "Custom…");
        await page.getByLabel("System", { exact: true }).selectOption("ZooKeeper");
        await page.locator("#nodes").selectOption("4");
        await page.getByLabel("Observers").selectOption("1");
        const line = await page.locator(".fresh-card pre").innerText();
        check(line.startsWith("cluster zookeeper nodes=4 observers=1 "), line);
        await page.getByRole("button", { name: "Start", exact: true }).click();
        await page.locator("#server-n4").waitFor();
        await visitor.hurry();
        await page.locator("#server-n4", { hasText: "OBSERVING" }).waitFor();
      }),
  },
  ...onEveryScreen("an ensemble's panels fit the screen and break no accessibility rule", screens),
];
