// Drives Firefox for browsers.mjs. Uses Puppeteer, because Playwright needs a patched Firefox.

import { existsSync } from "node:fs";
import puppeteer from "puppeteer-core";
import { SCREEN } from "./harness.mjs";

const FIREFOX = process.env.FIREFOX ?? "/usr/bin/firefox-esr";

async function open(browser) {
  const page = await browser.newPage();
  return {
    evaluate: (work, ...words) => page.evaluate(work, ...words),
    goto: (address) => page.goto(address),
    reload: () => page.reload(),
    clickAt: (x, y) => page.mouse.click(x, y),
    type: (selector, text) => page.type(selector, text),
    upload: async (selector, file) => (await page.$(selector)).uploadFile(file),
    resize: (size) => page.setViewport(size),
    screenshot: () => page.screenshot(),
    front: () => page.bringToFront(),
    close: () => page.close(),
  };
}

export const firefox = {
  name: "Firefox",
  isInstalled: existsSync(FIREFOX),
  async start(env) {
    const browser = await puppeteer.launch({ browser: "firefox", executablePath: FIREFOX, env, defaultViewport: SCREEN.viewport });
    return { open: () => open(browser), close: () => browser.close() };
  },
};
