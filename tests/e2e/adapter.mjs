// Adapts Playwright Test to cases that open their own windows through harness.mjs. It traces those windows too.

import { test as base } from "@playwright/test";
import { closeBrowser, hooks } from "./harness.mjs";

/** A page that has crashed or hangs must not delay the report for long. */
const SCREENSHOT_MS_MAX = 5_000;

// Playwright's `screenshot` option would capture every window that a case closes, even if the case passes.
hooks.onFailure = async (context) => {
  for (const page of context.pages()) {
    const body = await page.screenshot({ timeout: SCREENSHOT_MS_MAX }).catch(() => null);
    if (body) await base.info().attach("screenshot", { body, contentType: "image/png" });
  }
};

/** Returns a fixture that calls `close` when the worker ends. */
export const atWorkerEnd = (close) => [({}, use) => use().then(close), { scope: "worker", auto: true }];

export const test = base.extend({ sharedChromium: atWorkerEnd(closeBrowser) });
