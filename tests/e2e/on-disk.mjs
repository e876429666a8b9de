// Opens the page for a large cluster, and reads how much memory its worker has taken.

import { Profile, Visitor, same } from "./harness.mjs";

/** Runs a test in a profile on disk, since a private window keeps IndexedDB in memory. */
export async function onDisk(address, test) {
  const profile = await Profile.create();
  try {
    const context = await profile.open();
    await context.route("**/worker_loader-*.js", async (route) => {
      const response = await route.fetch();
      await route.fulfill({ response, body: (await response.text()).replace("await init", "self.wasm = await init") });
    });
    const visitor = await Visitor.arrive(context, address);
    await test(visitor, context);
    same(visitor.noise, [], "errors in the browser's console");
  } finally {
    await profile.close();
  }
}

/** Returns the peak of the worker's memory. WebAssembly memory never shrinks. */
export const peak = ({ page }) => page.workers()[0].evaluate(() => self.wasm.memory.buffer.byteLength);

/** Saves the open run, and closes the list of clusters. */
export async function saveCopy(visitor) {
  await visitor.choose("cluster", "Save a copy");
  await visitor.page.locator(".sessions-card [data-on=true]").waitFor();
  await visitor.page.keyboard.press("Escape");
}
