// Tests that a session has only one writer when two tabs are open.

import { Visitor, same } from "./harness.mjs";
import { openSession, session } from "./keeping.mjs";
import { visit } from "./session.mjs";

export const tabs = [
  {
    claim: "a second tab says that the session is open in another, and can take it over",
    test: (place) =>
      visit(place, async (first, context) => {
        await first.leader();
        await first.output("put greeting hello");
        const second = await Visitor.arrive(context, place.address);
        const held = second.page.locator(".notice", { hasText: "open in another tab" });
        await held.waitFor();
        same(await first.output("get greeting"), "greeting\nhello", "the first tab goes on");
        await held.getByRole("button", { name: "Take over" }).click();
        await first.page.locator(".notice", { hasText: "took over this cluster" }).waitFor();
        await second.hurry();
        same(await second.output("get greeting"), "greeting\nhello", "the second tab has it now");
        await first.output("put greeting lost");
        await second.output("put greeting kept");
        await second.call("flushed");
        await first.page.close();
        await second.reload();
        same(await second.output("get greeting"), "greeting\nkept", "what the new owner wrote");
      }),
  },
  {
    claim: "two tabs have two sessions, and each comes back to its own",
    test: (place) =>
      visit(place, async (first, context) => {
        await first.hurry();
        await first.output("put greeting first");
        const second = await Visitor.arrive(context, place.address);
        const held = second.page.locator(".notice", { hasText: "open in another tab" });
        await held.getByRole("button", { name: "Saved clusters" }).click();
        const card = second.page.locator(".sessions-card");
        await card.getByText("open in another tab").waitFor();
        await card.getByRole("button", { name: "New cluster…" }).click();
        await second.page.locator(".fresh-card .strong").click();
        await second.hurry();
        await second.output("put greeting second");
        for (const [tab, value] of [[first, "first"], [second, "second"]]) {
          await tab.call("flushed");
          await tab.reload();
          same(await tab.output("get greeting"), `greeting\n${value}`, "after a reload");
        }
        await second.page.close();
        await openSession(first, "Cluster 2");
        same(await first.output("get greeting"), "greeting\nsecond", "the session of the tab that was closed");
        const other = await session(first, "My cluster");
        same(await other.getByRole("button", { name: "Open" }).count(), 1, "nobody has the first one now");
      }),
  },
  {
    claim: "a second tab can run in memory beside the first",
    test: (place) =>
      visit(place, async (first, context) => {
        await first.leader();
        await first.output("put greeting hello");
        const second = await Visitor.arrive(context, place.address);
        const held = second.page.locator(".notice", { hasText: "open in another tab" });
        await held.getByRole("button", { name: "in memory" }).click();
        await second.hurry();
        same(await second.output("get greeting"), "", "a session of its own");
        await second.output("put greeting there");
        same(await first.output("get greeting"), "greeting\nhello", "the first tab's");
      }),
  },
];
