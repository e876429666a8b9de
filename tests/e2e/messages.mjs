// Tests selecting, holding, duplicating and dropping messages in the cluster view, with pointer and keyboard,
// and the diagram of past messages.

import { check, moment, same, until } from "./harness.mjs";
import { accessible, picture, onEveryScreen } from "./looks.mjs";
import { visit } from "./session.mjs";

/** Opens a run that is paused while an append is in flight. */
async function underWay(visitor) {
  await visitor.leader();
  await visitor.call("pause");
  await visitor.unfold();
  await visitor.page.locator("#prompt").fill("put greeting hello");
  await visitor.page.locator("#prompt").press("Enter");
  await visitor.page.locator(".step-rows .open", { hasText: "greeting=hello" }).waitFor();
  const append = visitor.page.locator(".msg.append:not(.reply)").and(visitor.page.locator("[visibility=visible]"));
  await until("an append", async () => {
    if (await append.count()) return true;
    await visitor.call("step", 1);
    return false;
  });
  const message = append.first();
  // What is drawn comes up with the clock a moment later.
  let before;
  await until("a message that stands", async () => {
    const place = JSON.stringify(await message.boundingBox());
    const stands = place === before;
    before = place;
    await moment(100);
    return stands;
  });
  return message;
}

const FAILOVER = `cluster etcd nodes=3 seed=14 pre-vote=false latency=10ms..10ms sync=4ms..4ms
2s on n1 put color <b>red
3s crash n1
`;

async function diagram(visitor) {
  const { page } = visitor;
  await visitor.call("load", FAILOVER);
  await visitor.goTo(2_900);
  await visitor.show("Messages");
  const reply = page.locator(".client-card[data-server=n1]", { hasText: "OK" });
  await reply.waitFor();
  await visitor.goTo(4_400);
  // Beside the crash, it would look like that step's reply.
  await reply.waitFor({ state: "detached" });
  await page.locator(".tally", { hasText: "2 of 3 votes" }).waitFor();
  same(await page.locator(".node .value").allTextContents(), ["<b>red", "<b>red"], "the values of the running servers");
  await visitor.show("Cluster");
  await page.locator("[data-server=n2] .vote").waitFor();
  same(await page.locator(".logs-badges .vote").allTextContents(), ["votes for n3", "2 of 3 votes"], "the votes");
  await visitor.show("Messages");
  // The last of these arrows is the vote that n3 got.
  const onVote = await page.locator(".roll .reply.m-vote").evaluate((path) => {
    const [, ...ends] = [...path.getAttribute("d").matchAll(/M(\d+) (\d+)L(\d+) (\d+)/g)].at(-1).map(Number);
    const { left, top } = path.ownerSVGElement.getBoundingClientRect();
    return [left + (ends[0] + ends[2]) / 2, top + (ends[1] + ends[3]) / 2];
  });
  await page.mouse.click(...onVote);
  await page.locator(".read", { hasText: "You have my vote." }).waitFor();
  await page.locator(".picked", { hasText: "You have my vote." }).waitFor();
  await visitor.node("n3", "a candidate again", (node) => node.role === "candidate");
  await page.locator(".roll").press("ArrowLeft");
  await page.locator(".read", { hasText: "Vote for me?" }).waitFor();
}

export const messages = [
  { claim: "Messages keeps an election visible, and a click goes to a vote", test: (place) => visit(place, diagram) },
  ...onEveryScreen("Messages fits the screen and breaks no accessibility rule", async (visitor, screen) => {
    await visitor.call("load", FAILOVER);
    await visitor.goTo(4_400);
    await visitor.show("Messages");
    await visitor.page.locator(".roll .hop.m-vote").waitFor();
    await picture(visitor, screen, "messages-2-diagram");
    await accessible(visitor, "the diagram");
  }),
  {
    claim: "a message is picked up, held, doubled and lost",
    test: (place) =>
      visit(place, async (visitor) => {
        const { page } = visitor;
        await (await underWay(visitor)).click({ force: true });
        const card = page.locator(".picked");
        check((await card.innerText()).includes("MsgApp"), `what it is: ${await card.innerText()}`);
        await card.getByRole("button", { name: "Hold" }).click();
        await card.getByRole("button", { name: "Hold" }).waitFor({ state: "detached" });
        await card.getByRole("button", { name: "Duplicate" }).click();
        await card.getByRole("button", { name: "Drop" }).click();
        await card.waitFor({ state: "detached" });
        await page.locator(".msg.lost[visibility=visible]").waitFor();
        await page.locator(".stage").press("m");
        await card.waitFor();
        await page.keyboard.press("Escape");
        await card.waitFor({ state: "detached" });
        const lines = (await visitor.call("marks")).map(({ text }) => text.replace(/\d+/, "N"));
        const acts = ["hold message=N", "duplicate message=N", "lose message=N"];
        same(lines.filter((line) => acts.includes(line)), acts, "what is recorded");
        const steps = (await visitor.call("steps")).map(({ text }) => text.replace(/\d+/, "N"));
        const titles = ["Hold message N", "Duplicate message N", "Drop message N"];
        same(steps.filter((text) => titles.includes(text)), titles, "the steps");
      }),
  },
  ...onEveryScreen("a message that is picked up fits the screen", async (visitor, screen) => {
    await (await underWay(visitor)).click({ force: true });
    await visitor.page.locator(".picked").waitFor();
    await picture(visitor, screen, "messages-1-picked");
    await accessible(visitor, "picked message");
  }),
];
