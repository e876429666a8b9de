// Every lesson on a small phone: a step shows what its sentence is about, and a task has the controls that it names.

import { readFileSync } from "node:fs";
import { PATIENCE_MS, check, moment, same } from "./harness.mjs";
import { visit } from "./session.mjs";

const PHONE = { viewport: { width: 375, height: 667 }, hasTouch: true, reducedMotion: "reduce" };

const scenario = (name) => readFileSync(`www/scenarios/${name}.scn`, "utf8");
const chapters = readFileSync("www/gallery.txt", "utf8").split(/^(?=[-+=] )/m).filter((group) => group.startsWith("+"));
/** The lessons of the course. One with an injected bug goes on without it. */
const LESSONS = chapters
  .join("")
  .match(/^[\w-]+(?= \d)/gm)
  .flatMap((name) => (/^\S+\s+bug /m.test(scenario(name)) ? [name, `${name}-fixed`] : [name]));

/** Lists what the step is about, but the reader would have to scroll to. Runs in the page. */
function outOfView() {
  const all = (selector) => [...document.querySelectorAll(selector)].filter((one) => one.checkVisibility());
  const isWhole = (one) => {
    const { top, bottom } = one.getBoundingClientRect();
    const areas = [new DOMRect(0, 0, innerWidth, innerHeight)];
    for (let outer = one.parentElement; outer; outer = outer.parentElement) {
      if (getComputedStyle(outer).overflow !== "visible") areas.push(outer.getBoundingClientRect());
    }
    return areas.every((area) => top >= area.top - 1 && bottom <= area.bottom + 1);
  };
  const isOutlined = (one) => {
    const { outlineStyle, outlineWidth } = getComputedStyle(one);
    return outlineStyle === "solid" && parseFloat(outlineWidth) >= 2 && !one.matches("[aria-pressed=true]");
  };
  // An opened box is raised as a whole, and each table of an ensemble marks the step's server.
  const subjects = [
    ...all(".worlds :is(.inside .raised, .pointed:not(tr))"),
    ...all(".worlds tr.pointed").slice(0, 1),
    ...all(".worlds :not(tr)").filter(isOutlined),
  ];
  const hidden = [...subjects, ...all(".say h2, .answers > *, .go button")].filter((one) => !isWhole(one));
  // A cause must not even be left out.
  hidden.push(...[...document.querySelectorAll(".cause")].filter((one) => !one.checkVisibility() || !isWhole(one)));
  const isDrawn = ({ dataset }) => all(`.worlds [data-name~="${dataset.ref}"]`).some(isWhole);
  // A term is written beside its server, where a phone may have no room.
  const unnamed = all(".say h2 [data-ref]:not(.term)").filter((one) => !isDrawn(one));
  return [...hidden, ...unnamed].map((one) => `${one.className} “${one.textContent.slice(0, 30)}”`);
}

async function openStep(page, name, step) {
  await page.evaluate((hash) => (location.hash = hash), `#${name}/${step}`);
  const title = scenario(name.replace(/-fixed$/, "")).split("\n")[0].slice(2);
  await page.locator(".top h1", { hasText: title }).waitFor();
  // A step can be minutes of load after the one before it.
  const arrived = page.locator(`main:has([data-arrived=true]) .way li:nth-child(${step}) [aria-current]`);
  await arrived.waitFor({ timeout: PATIENCE_MS });
}

/** Looks until nothing is wrong, since a panel comes a few frames after its step. */
async function settled(look) {
  let faults;
  for (let looks = 0; looks < 10; looks += 1) {
    await moment(200);
    faults = await look();
    if (faults.length === 0) break;
  }
  return faults;
}

async function everyStep({ page }) {
  const faults = [];
  for (const name of LESSONS) {
    await openStep(page, name, 1);
    const steps = await page.locator(".way li").count();
    for (let step = 1; step <= steps; step += 1) {
      await openStep(page, name, step);
      const hidden = await settled(() => page.evaluate(outOfView));
      faults.push(...hidden.map((what) => `#${name}/${step}: ${what}`));
    }
  }
  check(faults.length === 0, faults.join("\n"));
}

/** How a task names a control, and where that control is. */
const CONTROLS = [
  [/\b(?:select|crash|restart) (n\d)/gi, (page, server) => page.locator(`#server-${server}`)],
  [/\b(write) (?:a|one) /gi, (page) => page.getByRole("button", { name: "Write", exact: true })],
  [/\b(cut) (?:all|the) power/gi, (page) => page.locator(".crash-control")],
  [/\b(type) `/gi, (page) => page.locator("#prompt")],
  [/\bSet ([\w-]+) to /g, (page, name) => page.getByLabel(name)],
  [/\b(Purge) every/g, (page) => page.getByLabel("purgeInterval")],
  [/\bswitch (off) /g, (page) => page.getByRole("checkbox", { name: "fsync those pages" })],
  [/\b(Select) a record/g, (page) => page.locator(".magnified button.tile")],
  // A capital within a sentence starts the name of a button or a view.
  [/\b(?:click|in|open) ([A-Z][\w -]+)/g, (page, name) => page.locator("main").getByText(name, { exact: true })],
];

async function everyTask({ page }) {
  const faults = [];
  const tasks = [];
  for (const name of LESSONS) {
    await openStep(page, name, 1);
    await openStep(page, name, await page.locator(".way li").count());
    if ((await page.locator(".go .try").count()) === 0) continue;
    await page.locator(".go .try").click();
    const told = page.locator(".notice .told", { hasText: "Try it yourself" });
    const shown = await told.textContent();
    const written = [...scenario(name.replace(/-fixed$/, "")).matchAll(/^\S+\s+(?:if \w+ )?try '([^']+)'/gm)];
    const [, task] = written.find(([, task]) => shown.includes(task.replaceAll("`", "")));
    const named = CONTROLS.flatMap(([pattern, find]) =>
      [...task.matchAll(pattern)].map((match) => ({ words: match[0], at: match.index, control: find(page, match[1]) })),
    );
    check(named.length > 0, `the test knows no control of the task “${task}”`);
    for (const { words, control } of named.sort((one, other) => one.at - other.at)) {
      const visible = control.filter({ visible: true });
      const missing = await settled(async () => ((await visible.count()) > 0 ? [] : [`${name}: ${words}`]));
      faults.push(...missing);
      // A later control may appear only after this one.
      if (missing.length === 0 && /^(select|click|open) /i.test(words)) await visible.first().click();
    }
    tasks.push(name.replace(/-fixed$/, ""));
    await page.evaluate(() => (location.hash = "#course"));
    await page.locator(".course").waitFor();
  }
  same(faults, [], "controls that are not on the screen");
  const withTask = LESSONS.filter((name) => !name.endsWith("-fixed") && /^\S+\s+(if \w+ )?try '/m.test(scenario(name)));
  same([...new Set(tasks)], withTask, "the lessons with a task");
}

async function briefing({ page }) {
  const text = page.locator(".say p");
  const before = await text.textContent();
  await page.locator("#server-n3").click();
  await page.locator('[data-move="restart n3"]').click();
  await page.locator(".way li:nth-child(2) [aria-current]").waitFor();
  same([await text.isVisible(), await text.textContent()], [true, before], "the briefing after a move");
}

export const phoneLessons = [
  {
    claim: "on a small phone, every step of every lesson has its sentence and its subject in view",
    test: (place) => visit(place, everyStep, PHONE),
  },
  {
    claim: "on a small phone, every task of a lesson has the controls that it names",
    test: (place) => visit(place, everyTask, PHONE),
  },
  {
    claim: "on a small phone, a challenge keeps its briefing",
    test: ({ address }) => visit({ address: `${address}#challenge/take-the-lead` }, briefing, PHONE),
  },
];
