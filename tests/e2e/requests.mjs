// The requests of a recording: listed, filtered, and a click goes to their moment.

import { Visitor, check, inWindow, same, until } from "./harness.mjs";
import { accessible, fromTopBar, onEveryScreen, picture } from "./looks.mjs";

const RECORDING = `# Recording: 312ms is 2026-09-21T09:14:07.102Z at speed 1
cluster etcd nodes=1
1s client 1 on n1 call KV/Put ChIvcmVnaXN0cnkvcG9kcy9hL2ISBWs4cwD/
2s client 1 on n1 put /jobs/17 lost
2.1s client 1 lost 2
3s client 2 on n1 held=2s get /jobs/17
4s client 2 on n1 get /jobs/17 --rev=99
5s client 2 close
`;

async function openRequests(visitor) {
  const { page } = visitor;
  await visitor.call("load", RECORDING);
  await visitor.call("pause");
  await visitor.drawer("events");
  await page.locator("#drawer").getByRole("button", { name: "Requests" }).click();
  await page.getByRole("button", { name: "Run the remaining requests" }).click();
}

async function asksBeforeSharing(context, address) {
  const visitor = await Visitor.arrive(context, address);
  const { page } = visitor;
  await page.evaluate(() => {
    window.copied = [];
    navigator.clipboard.writeText = async (text) => window.copied.push(text);
  });
  await visitor.call("load", RECORDING);
  await fromTopBar(visitor, "Share");
  await page.getByRole("alert").getByText("Real clients have used this cluster").waitFor();
  await accessible(visitor, "the question of Share");
  await picture(visitor, "laptop", "share-real-traffic");
  const links = async () => [await page.locator(".link-box").count(), await page.evaluate(() => window.copied.length)];
  same(await links(), [0, 0], "links that are shown and copied before the answer");
  await visitor.press("Copy the link anyway");
  await until("the link", async () => (await links()).every((count) => count === 1));
}

async function findRequests(context, address) {
  const visitor = await Visitor.arrive(context, address);
  const { page } = visitor;
  await openRequests(visitor);
  const rows = page.locator(".requests li");
  const listed = async (count) => {
    await until(`${count} requests`, async () => (await rows.count()) === count);
    return rows.allInnerTexts();
  };
  const [failed, held, lost, binary] = await listed(4);
  check(failed.includes("future revision") && held.includes("OK, after up to 2"), `the error and the wait: ${failed} ${held}`);
  check(lost.includes("put /jobs/17 lost → succeeded, but its response was lost"), lost);
  check(binary.includes("put /registry/pods/a/b (5 bytes)"), binary);
  await page.getByLabel("Failed or slow").check();
  await listed(3);
  await page.getByLabel("Filter by key or error").fill("Future");
  await listed(1);
  await rows.locator("button").click();
  await until("the request's moment", async () => Math.floor(Number((await visitor.state()).virtual_ns) / 1e8) === 40);
  same(visitor.noise, [], "errors in the page");
}

export const requests = [
  {
    claim: "Share asks before it copies the requests of real clients",
    test: ({ address }) => inWindow((context) => asksBeforeSharing(context, address)),
  },
  { claim: "requests: a recording's requests are listed and filtered, and a click goes to their moment", test: ({ address }) => inWindow((context) => findRequests(context, address)) },
  ...onEveryScreen("requests: the list fits the screen and breaks no accessibility rule", async (visitor, screen) => {
    await openRequests(visitor);
    await visitor.page.locator(".requests li").nth(3).waitFor();
    await picture(visitor, screen, "requests");
    await accessible(visitor, "the requests");
  }),
];
