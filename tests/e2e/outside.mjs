// Runs tests in empty folders outside the checkout.

import { execFileSync } from "node:child_process";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test } from "./adapter.mjs";

export function run(folder, command, variables = {}) {
  const env = { ...process.env, QUORARIUM_SITE: "", ...variables };
  return execFileSync(command[0], command.slice(1), { cwd: folder, env, encoding: "utf8", stdio: "pipe", maxBuffer: 1 << 26 });
}

/** Such a folder has no toolchain file, and the machine may have no default toolchain. */
export const toolchain = () => ({ RUSTUP_TOOLCHAIN: run(".", ["rustup", "show", "active-toolchain"]).split(" ")[0] });

/** Registers cases with Playwright Test. Each case gets a folder of its own. */
export function inFolders(cases) {
  for (const one of cases) {
    test(one.claim, async () => {
      const folder = mkdtempSync(join(tmpdir(), "quorarium-outside-"));
      try {
        await one.test(folder);
      } finally {
        rmSync(folder, { recursive: true });
      }
    });
  }
}
