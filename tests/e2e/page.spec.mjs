// Registers the cases of cases.mjs with Playwright Test. They test the built site in the folder QUORARIUM_BUILT.

import { resolve } from "node:path";
import { atWorkerEnd, test as base } from "./adapter.mjs";
import { closeOtherBrowser } from "./browsers.mjs";
import { CASES } from "./cases.mjs";
import { serve } from "./harness.mjs";
import { withMachineLock } from "./machine-lock.mjs";
import { Skipped } from "./reference.mjs";

const directory = process.env.QUORARIUM_BUILT ?? "target/page-under-test";
const seed = Number(process.env.SEED);
const isLong = process.env.QUORARIUM_TIER === "long";

async function serveSite({}, use) {
  const server = await serve(resolve(directory));
  await use(server.address);
  server.close();
}

const test = base.extend({ address: [serveSite, { scope: "worker" }], otherBrowser: atWorkerEnd(closeOtherBrowser) });

for (const { claim, group, journey, alone, test: run } of CASES) {
  test(claim, { tag: [`@${group}`, ...(journey ? ["@journey"] : [])] }, async ({ address }, { project }) => {
    try {
      await withMachineLock(project.outputDir, alone, () => run({ address, seed, directory, isLong }));
    } catch (error) {
      test.skip(error instanceof Skipped, error.message);
      throw error;
    }
  });
}
