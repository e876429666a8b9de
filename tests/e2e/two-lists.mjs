// Tests that two tabs which manage the same saved clusters never act on the wrong cluster.

import { Dice, Visitor, bystander, inWindow, same, until } from "./harness.mjs";
import { openSession, session } from "./keeping.mjs";

const button = (place, name) => place.getByRole("button", { name, exact: true });

/** Returns the names in the open list, sorted. */
async function names({ page }) {
  const rows = page.locator(".sessions-card li");
  return (await rows.evaluateAll((all) => all.map((row) => row.ariaLabel))).sort();
}

const lists = (tab, expected) =>
  until(`the list ${expected}`, async () => String(await names(tab)) === String([...expected].sort()));

/** Stops the news between tabs, as in a tab that the browser has frozen. */
const withoutNews = (context) =>
  context.route("**/worker_loader-*.js", async (route) => {
    const response = await route.fetch();
    const body = `BroadcastChannel.prototype.postMessage = () => {};${await response.text()}`;
    await route.fulfill({ response, body });
  });

async function rename(tab, row, name) {
  await row.getByLabel("Cluster name").fill(name);
  await tab.page.keyboard.press("Enter");
  await session(tab, name);
}

async function remove(tab, name) {
  await button(await session(tab, name), "Delete").click();
  await button(tab.page, "Delete permanently").click();
  await tab.page.getByRole("listitem", { name, exact: true }).waitFor({ state: "detached" });
}

/** Names the open cluster, and writes that name into it. The list is open afterwards. */
async function christen(tab, name) {
  await tab.hurry();
  await tab.output(`put owner ${name}`);
  await tab.call("flushed");
  await tab.choose("cluster", "Manage saved clusters…");
  await rename(tab, tab.page.locator(".sessions-card [data-on=true]"), name);
}

/** Creates a cluster from the open list. */
async function create(tab, name) {
  await button(tab.page.locator(".sessions-card"), "New cluster…").click();
  await tab.page.locator(".fresh-card .strong").click();
  await tab.page.locator(".fresh-card").waitFor({ state: "detached" });
  await until("a new cluster", async () => (await tab.run("get owner")).output === "");
  await christen(tab, name);
}

/** Opens two tabs with their lists. They have the clusters A and B open, and Scratch is closed. */
async function twoTabs(context, address) {
  const a = await Visitor.arrive(context, address);
  await christen(a, "A");
  const b = await Visitor.arrive(context, address);
  await button(b.page.locator(".notice"), "Saved clusters").click();
  await b.page.locator(".sessions-card").waitFor();
  await create(b, "B");
  await create(b, "Scratch");
  await openSession(b, "B");
  await session(b, "B");
  await a.page.keyboard.press("Escape");
  await a.page.locator(".sessions-card").waitFor({ state: "detached" });
  await session(a, "Scratch");
  return [a, b];
}

async function holds(tab, name, owner = name) {
  await openSession(tab, name);
  same(await tab.output("get owner"), `owner\n${owner}`, `the data of ${name}`);
}

const STALE_ACTS = {
  Delete: async (row) => {
    await button(row, "Delete").click();
    await button(row, "Delete permanently").click();
  },
  Open: (row) => button(row, "Open").click(),
  "Save to a file": (row) => button(row, "Save to a file").click(),
  Rename: async (row) => {
    await row.getByLabel("Cluster name").fill("Junk");
    await row.getByLabel("Cluster name").press("Enter");
  },
};

/** Waits for the refusal, and checks which clusters exist. */
async function isRefused(tab, expected) {
  await tab.page.getByRole("alert").getByText("the saved cluster was deleted").waitFor();
  await tab.page.locator(".sessions-card").waitFor({ state: "detached" });
  await session(tab, expected[0]);
  await lists(tab, expected);
}

const staleRow = (act) => ({ address }) =>
  inWindow(async (context) => {
    await withoutNews(context);
    const [a, b] = await twoTabs(context, address);
    await remove(b, "Scratch");
    await create(b, "Precious");
    await openSession(b, "B");
    const downloads = [];
    a.page.on("download", (download) => downloads.push(download));
    await act(await session(a, "Scratch"));
    await isRefused(a, ["A", "B", "Precious"]);
    same([downloads.length, await a.output("get owner")], [0, "owner\nA"], "downloads, and the open cluster");
    await holds(b, "Precious");
  });

/** The browser has deleted all site data, so numbers start again. */
async function afterWipe(context, address) {
  await withoutNews(context);
  const [a, b] = await twoTabs(context, address);
  await b.page.close();
  await (await bystander(context, address)).evaluate(async () => {
    for (const { name } of await indexedDB.databases()) {
      await new Promise((done) => (indexedDB.deleteDatabase(name).onsuccess = done));
    }
  });
  await a.page.locator(".notice", { hasText: "was deleted" }).waitFor();
  const c = await Visitor.arrive(context, address);
  await christen(c, "One");
  for (const name of ["Two", "Three", "Four"]) await create(c, name);
  await STALE_ACTS.Delete(await session(a, "Scratch"));
  await isRefused(a, ["One", "Two", "Three", "Four"]);
  await holds(c, "Three");
}

async function followsOtherTab(context, address) {
  const [a, b] = await twoTabs(context, address);
  const field = (await session(a, "Scratch")).getByLabel("Cluster name");
  await field.fill("half a na");
  await create(b, "New");
  await rename(b, await session(b, "A"), "Mine");
  await lists(a, ["Mine", "B", "Scratch", "New"]);
  same(await field.inputValue(), "half a na", "what is being typed");
  await a.cluster("Mine");
  await field.press("Enter");
  await remove(b, "half a na");
  await lists(a, ["Mine", "B", "New"]);
}

/** Each tab keeps its list open, and acts on what it shows. `owners` has what each name must hold. */
async function atRandom(context, { address, seed, isLong }) {
  const tabs = await twoTabs(context, address);
  const dice = new Dice(seed);
  const owners = new Map(["A", "B", "Scratch"].map((name) => [name, name]));
  const open = ["A", "B"];
  const pick = (all) => all[dice.roll(all.length)];
  const act = async (side, fresh, closed) => {
    const tab = tabs[side];
    const choice = closed ? dice.roll(4) : 0;
    if (choice === 0) {
      owners.set(fresh, fresh);
      open[side] = fresh;
      await create(tab, fresh);
    } else if (choice === 1) {
      owners.set(fresh, owners.get(closed)).delete(closed);
      await rename(tab, await session(tab, closed), fresh);
    } else if (choice === 2) {
      owners.delete(closed);
      await remove(tab, closed);
    } else {
      open[side] = closed;
      await holds(tab, closed, owners.get(closed));
      await session(tab, closed);
    }
  };
  for (let round = 0; round < (isLong ? 30 : 8); round++) {
    // Both tabs act at once, on different clusters.
    const closed = [...owners.keys()].filter((name) => !open.includes(name));
    const first = closed.length > 0 ? pick(closed) : null;
    const rest = closed.filter((name) => name !== first);
    await Promise.all([act(0, `a${round}`, first), act(1, `b${round}`, rest.length > 0 ? pick(rest) : null)]);
    for (const tab of tabs) await lists(tab, owners.keys());
  }
  await tabs[1].page.close();
  await tabs[0].reload();
  same(await tabs[0].output("get owner"), `owner\n${owners.get(open[0])}`, "after a reload");
  for (const [name, owner] of owners) if (name !== open[0]) await holds(tabs[0], name, owner);
}

export const twoLists = [
  ...Object.entries(STALE_ACTS).map(([name, act]) => ({
    claim: `two lists: “${name}” on the row of a deleted cluster touches no other cluster`,
    journey: name === "Delete",
    test: staleRow(act),
  })),
  {
    claim: "two lists: a row from before the browser deleted all data matches no new cluster",
    test: ({ address }) => inWindow((context) => afterWipe(context, address)),
  },
  {
    claim: "two lists: a list and a cluster's name follow the other tab",
    test: ({ address }) => inWindow((context) => followsOtherTab(context, address)),
  },
  {
    claim: "two lists: tabs that create, rename, open and delete at random lose nothing",
    test: (place) => inWindow((context) => atRandom(context, place)),
  },
];
