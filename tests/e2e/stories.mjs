// Every story of the gallery, played from its first step to its last on a small laptop, in both languages. The expected
// sentences come from the story's file.

import { readFile } from "node:fs/promises";
import { check, moment, same } from "./harness.mjs";
import { visit } from "./session.mjs";

const VIEWPORT = { width: 1280, height: 720 };
const ENGLISH = { name: "English", locale: "en", right: "Correct.", wrong: (answer) => `Not quite. The answer is “${answer}”.` };
const CHINESE = { name: "Chinese", locale: "zh-CN", right: "回答正确。", wrong: (answer) => `不对。正确答案是“${answer}”。` };
const TRANSLATION = "# zh-CN: ";

/** Splits a line of a scenario into its words, without their quotes. */
const wordsOf = (line) => line.match(/(?:'[^']*'|[^\s'])+/g)?.map((word) => word.replaceAll("'", "")) ?? [];

/** Reads a `note` or `ask` line. In its translation the answers follow the question. */
function stepOf(words, translation) {
  const [text, ...rest] = words.slice(words.findIndex((word) => word === "note" || word === "ask") + 1);
  const choices = rest.filter((word) => !word.startsWith("answer="));
  const [sentence, ...answers] = translation?.split(" | ") ?? [text, ...choices];
  return {
    sentence: sentence.replaceAll(words.includes("word") ? /[`*]/g : /`/g, ""),
    answers,
    right: choices.findIndex((choice) => rest.includes(`answer=${choice}`)),
    pointsAtEntry: / look logs (n\d+|leader) (\d+|\w+=\w+) /.test(words.join(" ")),
  };
}

/** Reads the title, the bug and the steps of a story, such as `figure-8` or `figure-8-fixed`. */
async function written(name, language) {
  const file = name.replace(/-fixed$/, "");
  const lines = (await readFile(`www/scenarios/${file}.scn`, "utf8")).split("\n");
  const bug = file === name ? lines.map(wordsOf).find(([time, verb]) => time !== "#" && verb === "bug")?.[2] : undefined;
  const steps = lines.flatMap((line, at) => {
    const words = line.startsWith("#") ? [] : wordsOf(line);
    const isOfOtherRun = words[1] === "if" && words[2] === (bug ? "fixed" : "broken");
    if (isOfOtherRun || !(words.includes("note") || words.includes("ask"))) return [];
    return [stepOf(words, language === CHINESE ? lines[at + 1].slice(TRANSLATION.length) : undefined)];
  });
  const heading = language === CHINESE ? lines.find((line) => line.startsWith(TRANSLATION)).slice(TRANSLATION.length) : lines[0].slice(2);
  return { title: heading.split(" | ")[0], bug, steps };
}

/** Describes the step that is on the screen. Runs in the page. */
function onScreen() {
  const all = (selector) => [...document.querySelectorAll(selector)].filter((one) => one.checkVisibility());
  const texts = (selector) => all(selector).map((one) => one.textContent);
  /** Whether neither the window nor any ancestor hides a part of it. */
  const isWhole = (one) => {
    const { left, top, right, bottom } = one.getBoundingClientRect();
    const areas = [new DOMRect(0, 0, innerWidth, innerHeight)];
    for (let outer = one.parentElement; outer; outer = outer.parentElement) {
      if (getComputedStyle(outer).overflow !== "visible") areas.push(outer.getBoundingClientRect());
    }
    return areas.every((area) => left >= area.left - 1 && top >= area.top - 1 && right <= area.right + 1 && bottom <= area.bottom + 1);
  };
  const isDrawn = ({ dataset }) => all(`.worlds [data-name~="${dataset.ref}"]`).some(isWhole);
  const hasText = (one) => [...one.childNodes].some((child) => child.nodeType === Node.TEXT_NODE && /[\p{L}\d]/u.test(child.data));
  const size = (one) => parseFloat(getComputedStyle(one).fontSize);
  const pointed = [...document.querySelectorAll(".worlds .pointed")];
  return {
    address: location.hash,
    title: texts(".top h1")[0]?.replace(/^\d\.\d /, ""),
    badge: all(".top .bug").map((badge) => badge.textContent.match(/[a-z-]+$/)[0]),
    steps: all(".way li").length,
    sentence: texts(".say h2")[0],
    isLarge: parseFloat(getComputedStyle(all(".say h2")[0]).fontSize) >= 20,
    cut: all(".say h2, .answers > *, .go button").filter((one) => !isWhole(one)).map((one) => one.textContent),
    isNextEnabled: !all(".go > :last-child")[0].disabled,
    undrawn: all(".say h2 [data-ref]").filter((one) => !isDrawn(one)).map((one) => one.dataset.ref),
    tooSmall: [...new Set(all(":is(.say, .worlds, .way) *:not(kbd, .msg *)").filter((one) => hasText(one) && size(one) < 12.95).map((one) => `${one.textContent} ${size(one)}`))],
    // Only labels may be smaller than 16 px.
    smallValues: [...new Set(all(":is(.picked > p, .inside .note, .tile:not(.run) code:not(.other)) :not(small), .inside .note, .logged > b")
      .filter((one) => hasText(one) && size(one) < 15.95).map((one) => `${one.textContent} ${size(one)}`))],
    answers: texts(".answers button:not(:has(code))"),
    verdict: texts(".answers b"),
    forecasts: texts(".forecast, .stage .side"),
    hasPointed: pointed.length > 0,
    pointedOutOfView: pointed.filter((one) => !one.checkVisibility() || !isWhole(one)).map((one) => one.textContent),
  };
}

/** Lists how the screen differs from what is expected. A panel and a second run may come a few frames after the step. */
async function differences(page, expected) {
  let found;
  for (let looks = 0; looks < 20; looks += 1) {
    await moment(200);
    const seen = await page.evaluate(onScreen);
    const differs = ([key, value]) => JSON.stringify(seen[key]) !== JSON.stringify(value);
    found = Object.entries(expected).filter(differs).map(([key, value]) => `${expected.address} ${key}: ${JSON.stringify(seen[key])}, not ${JSON.stringify(value)}`);
    if (found.length === 0) break;
  }
  return found;
}

/** Presses Next, and again to skip the animation. A step without one comes at once: a second press could pass it. */
async function next(visitor) {
  const button = visitor.page.locator(".go > :last-child");
  await button.click({ force: true });
  if (!(await visitor.state()).playing) return;
  await button.evaluate((next) => {
    if (next.disabled) throw new Error("Next is disabled during the animation");
    if (document.querySelector("[data-arrived=false]")) next.click();
  });
}

async function arrived(page, name, step) {
  try {
    await page.locator(`main:has([data-arrived=true]) .way li:nth-child(${step}) [aria-current]`).waitFor();
  } catch (cause) {
    throw new Error(`#${name}/${step} was not reached: ${JSON.stringify(await page.evaluate(onScreen))}`, { cause });
  }
}

/** Plays a story to its end, and lists what is wrong. Questions get their first answer, which is right for some of them. */
async function played(visitor, name, language) {
  const { page } = visitor;
  const { title, bug, steps } = await written(name, language);
  const faults = [];
  await page.evaluate((hash) => (location.hash = hash), `#${name}/1`);
  await page.locator(".top h1", { hasText: title }).waitFor();
  for (const [at, { sentence, answers, right, pointsAtEntry }] of steps.entries()) {
    if (at > 0) await next(visitor);
    await arrived(page, name, at + 1);
    const always = {
      address: `#${name}/${at + 1}`,
      ...(!name.endsWith("-fixed") && { title }),
      badge: bug ? [bug] : [],
      steps: steps.length,
      sentence,
      isLarge: true,
      cut: [],
      isNextEnabled: true,
      ...(pointsAtEntry && { hasPointed: true }),
      pointedOutOfView: [],
      undrawn: [],
      tooSmall: [],
      smallValues: [],
    };
    faults.push(...(await differences(page, { ...always, answers, verdict: [], ...(answers.length > 0 && { forecasts: [] }) })));
    if (answers.length === 0) continue;
    await page.locator(".answers button").first().click();
    const verdict = right === 0 ? language.right : language.wrong(answers[right]);
    faults.push(...(await differences(page, { ...always, answers: [], verdict: [verdict] })));
  }
  return faults;
}

/** Plays the stories of the groups that start with a mark: `+` for the course's lessons, `=` for the library. */
async function everyStory(visitor, language, mark) {
  const gallery = await readFile("www/gallery.txt", "utf8");
  const offered = (await visitor.call("scenarios")).filter(({ minutes }) => minutes > 0).map(({ name }) => name);
  same(offered, gallery.match(/^[\w/-]{2,}(?= \d)/gm), "the stories of the gallery");
  const groups = gallery.split(/^(?=[-+=] )/m).filter((group) => group.startsWith(mark));
  const names = groups.join("").match(/^[\w-]+(?= \d)/gm);
  const faults = [];
  for (const name of names) {
    faults.push(...(await played(visitor, name, language)));
    if ((await written(name, language)).bug) faults.push(...(await played(visitor, `${name}-fixed`, language)));
  }
  check(faults.length === 0, faults.join("\n"));
}

const inLanguage = (place, { locale }, test) => visit(place, test, { locale, viewport: VIEWPORT });

export const stories = [
  ...[ENGLISH, CHINESE].flatMap((language) =>
    [["lesson", "+"], ["story of the library", "="]].map(([kind, mark]) => ({
      claim: `in ${language.name} every ${kind} is told to its end, with and without its bug, and draws what it names`,
      test: (place) => inLanguage(place, language, (visitor) => everyStory(visitor, language, mark)),
    })),
  ),
  {
    claim: "a story without a title does not end before its first step",
    test: (place) =>
      inLanguage(place, ENGLISH, async (visitor) => {
        await visitor.call("load", "cluster etcd nodes=1\n30s note 'Later.'\n");
        await visitor.page.getByText("The story has not started yet.").waitFor();
      }),
  },
  {
    claim: "in Chinese a story is told by the sentences of its file",
    test: (place) => inLanguage(place, CHINESE, async (visitor) => same(await played(visitor, "figure-7", CHINESE), [], "faults")),
  },
];
