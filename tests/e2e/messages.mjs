// Tests selecting, holding, duplicating and dropping messages in the cluster view, with pointer and keyboard.

import { check, moment, same, until } from "./harness.mjs";
import { accessible, picture, onEveryScreen } from "./looks.mjs";
import { visit } from "./session.mjs";

/** Opens a run that is paused while an append is in flight. */
async function underWay(visitor) {
  await visitor.leader();
  await visitor.call("pause");
  await visitor.page.locator("#prompt").fill("put greeting hello");
  await visitor.page.locator("#prompt").press("Enter");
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

export const messages = [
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
      }),
  },
  ...onEveryScreen("a message that is picked up fits the screen", async (visitor, screen) => {
    await (await underWay(visitor)).click({ force: true });
    await visitor.page.locator(".picked").waitFor();
    await picture(visitor, screen, "messages-1-picked");
    await accessible(visitor, "picked message");
  }),
];
