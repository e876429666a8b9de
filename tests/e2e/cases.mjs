// Lists the web app's browser tests. A case has these fields:
//
//   claim     the test's name
//   test      a function of `{ address, seed, directory, isLong }`, which throws to fail
//   journey   true if the short tier runs the case too
//   alone     true if the case depends on timing, so that no other case may run at the same time

import { session } from "./session.mjs";
import { survival } from "./survival.mjs";
import { cluster } from "./cluster.mjs";
import { course } from "./course.mjs";
import { tryIt } from "./try-it.mjs";
import { tutorial } from "./tutorial.mjs";
import { crashTest } from "./crash-test.mjs";
import { exercises } from "./exercises.mjs";
import { damage } from "./damage.mjs";
import { disk } from "./disk.mjs";
import { editor } from "./editor.mjs";
import { ensemble } from "./ensemble.mjs";
import { figures } from "./figures.mjs";
import { kubernetes } from "./kubernetes.mjs";
import { labels } from "./labels.mjs";
import { languages } from "./languages.mjs";
import { large } from "./large.mjs";
import { layouts } from "./layouts.mjs";
import { live } from "./live.mjs";
import { links } from "./links.mjs";
import { tabs } from "./tabs.mjs";
import { twoLists } from "./two-lists.mjs";
import { reading } from "./reading.mjs";
import { releases } from "./releases.mjs";
import { reopening } from "./reopening.mjs";
import { requests } from "./requests.mjs";
import { keeping } from "./keeping.mjs";
import { looks } from "./looks.mjs";
import { manual } from "./manual.mjs";
import { messages } from "./messages.mjs";
import { moments } from "./moments.mjs";
import { sharing } from "./sharing.mjs";
import { offline } from "./offline.mjs";
import { overTime } from "./over-time.mjs";
import { panels } from "./panels.mjs";
import { phoneLessons } from "./phone-lessons.mjs";
import { textSizes } from "./text-sizes.mjs";
import { calm } from "./calm.mjs";
import { pictures } from "./pictures.mjs";
import { play } from "./play.mjs";
import { sources } from "./sources.mjs";
import { steps } from "./steps.mjs";
import { storage } from "./storage.mjs";
import { stories } from "./stories.mjs";
import { typing } from "./typing.mjs";
import { usersWork } from "./users-work.mjs";
import { whatIf } from "./what-if.mjs";
import { workbench } from "./workbench.mjs";
import { zookeeper } from "./zookeeper.mjs";
import { arrival } from "./arrival.mjs";
import { articles } from "./articles.mjs";
import { building } from "./building.mjs";
import { browsers } from "./browsers.mjs";
import { randomUsers } from "./random-user.mjs";

// The longest come first, so that no worker is idle at the end.
const GROUPS = {
  browsers, tutorial, stories, randomUsers, arrival, usersWork, editor, course, tryIt, exercises, play, disk, crashTest,
  phoneLessons, textSizes, calm, reopening, typing,
  labels, looks, languages, layouts, manual, sources, live, requests, moments, pictures, panels, storage, workbench,
  sharing, steps, whatIf, messages, ensemble, zookeeper, survival, reading, kubernetes, damage, links, releases, keeping,
  tabs, cluster, overTime, articles, twoLists, large, figures, offline, building, session,
};

const all = Object.entries(GROUPS).flatMap(([group, cases]) => cases.map((one) => ({ ...one, group })));

/** A case that runs alone makes the other workers wait, so it comes last. */
export const CASES = [...all.filter(({ alone }) => !alone), ...all.filter(({ alone }) => alone)];
