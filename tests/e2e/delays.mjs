// Slows down the simulation worker, to widen the gaps in which the page and the worker disagree about the open run.

import { Dice } from "./harness.mjs";

/** Runs in the worker. Messages keep their order, as they do in a browser. */
function delayAtRandom(dice) {
  const duration = () => (dice.roll(6) === 0 ? dice.roll(400) : 0);
  const wait = (milliseconds) => milliseconds && new Promise((passed) => setTimeout(passed, milliseconds));

  const request = navigator.locks.request.bind(navigator.locks);
  navigator.locks.request = async (...words) => (await wait(dice.roll(800)), request(...words));

  let received = Promise.resolve();
  self.addEventListener("message", (event) => {
    event.stopImmediatePropagation();
    received = received.then(() => wait(duration())).then(() => self.onmessage(event));
  });

  // A transaction that keeps reading makes IndexedDB hold back the next one.
  const transaction = IDBDatabase.prototype.transaction;
  IDBDatabase.prototype.transaction = function (...words) {
    const end = Date.now() + duration();
    if (Date.now() < end) {
      const store = transaction.call(this, "meta", "readwrite").objectStore("meta");
      const read = () => Date.now() < end && (store.count().onsuccess = read);
      read();
    }
    return transaction.apply(this, words);
  };
}

/** Runs the script that `patch` returns at the start of each worker from now on. */
export function patchWorkers(context, patch) {
  return context.route("**/worker_loader-*", async (route) => {
    const script = await (await fetch(route.request().url())).text();
    await route.fulfill({ contentType: "text/javascript", body: patch() + script });
  });
}

/** Delays the workers' commands, locks and transactions. */
export const delayWorkers = (context, seed) => patchWorkers(context, () => `(${delayAtRandom})(new (${Dice})(${(seed += 2)}));`);

/** Keeps the page's worker from opening a saved cluster while `work` runs. */
export async function whileOpening(page, work) {
  const worker = page.workers().find((one) => one.url().includes("worker_loader"));
  await worker.evaluate(() => {
    const request = navigator.locks.request.bind(navigator.locks);
    const released = new Promise((release) => (self.release = release));
    navigator.locks.request = (...words) => released.then(() => request(...words));
  });
  await work();
  await worker.evaluate(() => self.release());
}
