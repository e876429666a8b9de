// Tests that a link restores the same run and time in another browser, and that an invalid link changes no session.

import { Visitor, check, inWindow, same, until } from "./harness.mjs";
import { visit } from "./session.mjs";

async function shared(visitor) {
  await visitor.hurry();
  await visitor.output("put greeting hello");
  await visitor.output("crash leader");
  await visitor.leader();
  await visitor.output("put greeting again");
  await visitor.output("restart all");
  await visitor.output("put last one");
  await visitor.call("pause");
  const { event } = await visitor.state();
  return { link: await visitor.call("link"), event, fingerprint: await visitor.call("fingerprint") };
}

function opened(address, link, test) {
  return inWindow(async (context) => {
    const visitor = await Visitor.arrive(context, address + link);
    await test(visitor);
    same(visitor.noise, [], "errors in the browser's console");
  });
}

/** Collects the text of every notice that the page adds, however briefly. */
function recordNotices() {
  window.notices = new Set();
  const record = () => document.querySelectorAll(".notice").forEach((one) => window.notices.add(one.textContent));
  new MutationObserver(record).observe(document, { childList: true, subtree: true });
}

async function opensWithoutNotice(address, visitor, context) {
  const { link } = await shared(visitor);
  await context.addInitScript(recordNotices);
  for (const from of [link, "#figure-8/2", "#course"]) {
    const guest = await Visitor.arrive(context, address + from);
    const { page } = guest;
    if (from !== link) {
      await page.locator(from === "#course" ? "[data-layout=gallery]" : "[data-arrived=true]").waitFor();
      await page.evaluate((hash) => (location.hash = hash), link);
    }
    await guest.reads();
    same(await page.evaluate(() => [...window.notices]), [], `the notices, from ${from.slice(0, 12)}`);
    await page.close();
  }
}

export const links = [
  {
    claim: "a link opens in the reader, and no notice appears before it",
    test: (place) => visit(place, (visitor, context) => opensWithoutNotice(place.address, visitor, context)),
  },
  {
    claim: "a link opens in a second browser at the same event with the same fingerprint",
    journey: true,
    test: (place) =>
      visit(place, async (visitor) => {
        const { link, event, fingerprint } = await shared(visitor);
        await opened(place.address, link, async (guest) => {
          await guest.reads();
          const state = await guest.state();
          same([state.event, state.playing], [event, false], "paused at the moment");
          same(await guest.call("fingerprint"), fingerprint, "the fingerprint");
          same(await guest.output("get greeting"), "greeting\nagain", "what was written");
          await guest.call("load", link.replaceAll(/(.{60})/g, "$1\r\n"));
          await until("the link that a mail broke", async () => (await guest.state()).event === event);
          same(await guest.call("fingerprint"), fingerprint, "the fingerprint of the broken link");
        });
      }),
  },
  {
    claim: "a session that was reloaded is still shared by a link",
    test: (place) =>
      visit(place, async (visitor) => {
        await visitor.leader();
        await visitor.output("put greeting hello");
        await visitor.call("flushed");
        await visitor.reload();
        const { link, event, fingerprint } = await shared(visitor);
        await opened(place.address, link, async (guest) => {
          await guest.reads();
          same((await guest.state()).event, event, "the moment");
          same(await guest.call("fingerprint"), fingerprint, "the fingerprint after a reload");
        });
      }),
  },
  {
    claim: "an opened link leaves the stored session as it was",
    test: (place) =>
      visit(place, async (visitor, context) => {
        const { link } = await shared(visitor);
        await visitor.output("put mine kept");
        await visitor.call("flushed");
        await visitor.page.close();
        const guest = await Visitor.arrive(context, place.address + link);
        await guest.reads();
        await guest.output("put mine changed");
        await guest.page.close();
        const again = await Visitor.arrive(context, place.address);
        await again.hurry();
        same(await again.output("get mine"), "mine\nkept", "the stored session");
      }),
  },
  {
    claim: "broken and oversized links are refused in words, and the stored session opens",
    test: (place) =>
      visit(place, async (visitor, context) => {
        await visitor.leader();
        await visitor.output("put mine kept");
        const link = await visitor.call("link");
        await visitor.call("flushed");
        for (const text of ["#s1=A", link.replace(/.{6}$/, "AAAAAA")]) {
          const refused = await visitor.call("load", text).then(() => "done", String);
          check(refused !== "done" && refused.includes("link"), `load(${text.slice(0, 20)}…): ${refused}`);
        }
        same(await visitor.output("get mine"), "mine\nkept", "after broken links to load()");
        await visitor.page.close();
        const broken = [
          "#s1=",
          "#s1=!!!!",
          "#s9=AAAA",
          "#non_sense",
          link.slice(0, link.length / 2),
          link.replace(/.{6}$/, "AAAAAA"),
          `#s1=${"A".repeat(70_000)}`,
        ];
        for (const text of broken) {
          const guest = await Visitor.arrive(context, place.address + text);
          await guest.page.locator(".notice", { hasText: "link cannot be opened" }).waitFor();
          await guest.hurry();
          same(await guest.output("get mine"), "mine\nkept", "the stored session");
          await guest.page.close();
        }
        // A plain word is the address of a story.
        const guest = await Visitor.arrive(context, `${place.address}#nonsense`);
        await guest.page.locator(".notice", { hasText: "no story named “nonsense”" }).waitFor();
        await guest.page.getByRole("link", { name: "Workbench", exact: true }).click();
        await guest.cluster("3 servers");
        await guest.hurry();
        same(await guest.output("get mine"), "mine\nkept", "the stored session after an unknown story");
      }),
  },
];
