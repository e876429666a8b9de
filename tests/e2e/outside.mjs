// Runs tests in empty folders outside the checkout. The output has the form that `xtask/src/tally.rs` counts.

import { execFileSync } from "node:child_process";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { closeBrowser } from "./harness.mjs";

export function run(folder, command, variables = {}) {
  const env = { ...process.env, QUORARIUM_SITE: "", ...variables };
  return execFileSync(command[0], command.slice(1), { cwd: folder, env, encoding: "utf8", stdio: "pipe", maxBuffer: 1 << 26 });
}

/** Such a folder has no toolchain file, and the machine may have no default toolchain. */
export const toolchain = () => ({ RUSTUP_TOOLCHAIN: run(".", ["rustup", "show", "active-toolchain"]).split(" ")[0] });

/** Runs each test in a folder of its own, and then exits. */
export async function inFolders(tests) {
  let failed = 0;
  for (const { claim, test } of tests) {
    const [folder, began] = [mkdtempSync(join(tmpdir(), "quorarium-outside-")), Date.now()];
    try {
      await test(folder);
      console.log(`ok      ${claim} (${((Date.now() - began) / 1000).toFixed(1)} s)`);
    } catch (error) {
      failed += 1;
      console.log(`FAILED  ${claim}\n${error.stack}`);
    }
    rmSync(folder, { recursive: true });
  }
  await closeBrowser();
  console.log(`result: ${tests.length - failed} passed; ${failed} failed; 0 skipped; 0 ignored`);
  process.exit(failed === 0 ? 0 : 1);
}
