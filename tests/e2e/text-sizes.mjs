// Measures the workbench's texts as they are drawn, in each view: none is under 12 pixels, and a value or a sentence
// has at least 14.

import { same } from "./harness.mjs";
import { onEveryScreen, picture } from "./looks.mjs";
import { runLoad } from "./over-time.mjs";

/** Lists the texts that are too small. Runs in the page. */
function tooSmall() {
  // In Over time, `code` is the name of a setting.
  const VALUES = "code:not(.knobs *), .pill, .value:not(.unset *), .said, .step-outcome, input, select";
  const found = new Set();
  const measure = (element, text, style = getComputedStyle(element)) => {
    // A drawing can be scaled as a whole, and so can each of its parts.
    const { a, b } = element.getScreenCTM?.() ?? { a: 1, b: 0 };
    const size = parseFloat(style.fontSize) * Math.hypot(a, b);
    // Our sentences end with a mark. Rows of the lists have none.
    const block = element.closest("p, dd, td, text, .note") ?? element;
    const isSentence = /\w [^.?]*\w[.?](\s|$)/.test(block.textContent) || element.closest(".then, .log li");
    const least = element.closest(VALUES) || isSentence ? 14 : 12;
    // A button that shows only a sign has a text of size 0 for screen readers.
    if (size > 0 && size < least - 0.05) {
      const name = (one) => [one.localName, ...one.classList].join(".");
      const place = `${name(element.parentElement)} > ${name(element)}`;
      found.add(`${place}: ${size.toFixed(1)} px for “${text.trim().slice(0, 30)}”`);
    }
  };
  for (const element of document.querySelectorAll(".screen *, dialog *, .card *")) {
    if (!element.checkVisibility({ visibilityProperty: true }) || element.closest(".only-heard")) continue;
    const text = [...element.childNodes].filter((child) => child.nodeType === Node.TEXT_NODE).map(({ data }) => data);
    if (/[\p{L}\d]/u.test(text.join("")) || element.matches("input, select")) measure(element, text.join(""));
    for (const part of ["::before", "::after"]) {
      const style = getComputedStyle(element, part);
      if (/^".*[\p{L}\d].*"/u.test(style.content)) measure(element, style.content, style);
    }
  }
  return [...found];
}

const ENGINES = {
  etcd: {
    preset: "etcd, 3 servers",
    lines: ["put cup milk", "put a-long-key a-long-value", "del cup", "lease grant 60", "get pet"],
    boxes: ["Raft log", "Key index", "Write-ahead log", "Database", "Snapshots"],
  },
  ZooKeeper: {
    preset: "ZooKeeper, 3 servers",
    lines: ["create /cup milk", "create -e /a-long-key a-long-value", "get /cup", "delete /cup"],
    boxes: ["Data tree", "Transaction log", "Snapshots"],
  },
};

async function everyView(visitor, screen, engine) {
  const { page } = visitor;
  const { preset, lines, boxes } = ENGINES[engine];
  const faults = new Set();
  const look = async (state, ready) => {
    await page.locator(ready).first().waitFor();
    await picture(visitor, screen, `sizes-${engine}-${state}`);
    for (const fault of await page.evaluate(tooSmall)) faults.add(fault);
  };
  const close = () => page.keyboard.press("Escape");

  await page.evaluate(() => (location.hash = "#workbench"));
  await visitor.choose("cluster", preset);
  await page.locator("[popovertarget=cluster-menu]", { hasText: engine }).waitFor();
  await visitor.hurry();
  await visitor.call("play", "1/10");
  await look("no-writes", ".logs-row");
  await visitor.show("Storage");
  await look("empty", ".inside");
  await visitor.press("Write");
  await visitor.stage("Written");
  await look("stage", ".play-stages .sentence");
  await visitor.unfold();
  await visitor.press("Test every crash point");
  await look("crash-test", ".crash-test[data-done=true]");
  await close();
  await visitor.hurry();
  for (const line of lines) await visitor.output(line);
  await visitor.drawer("console");
  await look("console", ".transcript .said:visible");
  await visitor.call("pause");
  for (const drawer of ["events", "invariants"]) {
    await visitor.drawer(drawer);
    await look(drawer, ".drawer li");
  }
  await close();
  await visitor.unfold();
  for (const box of boxes) {
    await visitor.show("Storage");
    await look("storage", ".inside .tile");
    await visitor.show(box);
    await look(box, ".opened-box > :not(.heading):visible");
  }
  await visitor.show("Storage");
  for (const name of [...(await page.locator(".subview:not([data-panel=storage])").allTextContents()), "Messages"]) {
    await visitor.show(name);
    await look(name, ".server-body > :not(.sources)");
  }
  await visitor.press("Cluster");
  await look("cluster", ".logs-row");
  for (const form of ["Edit", "Add a step", "Change a setting"]) {
    await visitor.press(form);
    await look(form, ".step-form");
    await page.locator(".step-buttons button").last().click();
    await page.locator(".step-form").waitFor({ state: "detached" });
  }
  await visitor.hurry();
  await visitor.output("crash leader");
  await visitor.hurry();
  await visitor.show("Storage");
  await look("crash", ".node.down");
  await visitor.output("restart all");
  await runLoad(visitor, 10);
  await page.locator(".of-sizes .sentence", { hasNotText: "hardly written" }).waitFor();
  await look("over-time", ".size-lane svg text");
  same([...faults], [], "small texts");
}

async function manyServers(visitor) {
  for (const servers of [5, 9, 25]) {
    await visitor.call("load", `cluster etcd nodes=${servers}\n`);
    await visitor.hurry();
    await visitor.output("put pet elephant");
    await visitor.call("play", "1/10");
    await visitor.unfold();
    await visitor.page.locator(".msg").first().waitFor({ state: "attached" });
    same(await visitor.page.evaluate(tooSmall), [], `small texts with ${servers} servers`);
  }
}

export const textSizes = [
  ...Object.keys(ENGINES).flatMap((engine) =>
    onEveryScreen(`text sizes: each view of ${engine} is legible`, (visitor, name) => everyView(visitor, name, engine)),
  ),
  ...onEveryScreen("text sizes: a cluster of many servers is legible", manyServers),
];
