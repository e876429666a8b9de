// The picture of a server's storage: a write in its four places, a power cut, the recovery, and the way to the details.

import { check, same, until } from "./harness.mjs";
import { accessible, onEveryScreen } from "./looks.mjs";
import { visit } from "./session.mjs";

const PETS = `cluster etcd nodes=3 seed=50 latency=1ms sync=4ms
1.5s on n1 del nothing
2s snapshot take n1
2.5s raft compact n1 9
3s on n1 put cup tea
3.5s on n1 put pet cat
4.03s on n1 put pet dog
4.05s on n1 put pet fox
4.053s crash all torn
5s restart all
`;

/** Waits until a part of the picture has exactly these followed writes. */
const holds = (page, part, labels) =>
  until(`${labels} in ${part}`, async () => String(await page.locator(`.inside ${part} .tile.hue code`).allTextContents()) === String(labels));

async function powerCut(visitor) {
  const { page } = visitor;
  await visitor.call("load", PETS);
  await page.locator("#server-n1").click();
  await visitor.goTo(4_045);
  await holds(page, ".batch", ["pet=dog"]);
  await holds(page, ".database", ["cup=tea", "pet=cat"]);
  await visitor.goTo(4_500);
  await page.locator(".inside.off .torn", { hasText: "torn" }).waitFor();
  await holds(page, ".log", []);
}

async function recovery(visitor) {
  const { page } = visitor;
  await powerCut(visitor);
  await visitor.call("step", 60);
  for (const verb of ["load", "replay", "rebuild", "apply"]) await page.locator(".inside .verb", { hasText: verb }).waitFor();
  await page.getByRole("button", { name: "Replay the startup" }).press("Enter");
  await page.locator(".stages").getByRole("button", { name: "replay" }).press("Enter");
  await page.locator(".inside .ghost", { hasText: "cut off" }).waitFor();
  await holds(page, ".log", ["cup=tea", "pet=cat", "pet=dog"]);
  await page.locator(".inside .log .tile", { hasText: "pet=cat" }).click();
  await page.locator(".server-body[data-tab=raft]", { hasText: "put pet = cat" }).waitFor();
}

async function texts(visitor) {
  const { page } = visitor;
  await visitor.call("load", "cluster etcd nodes=1 seed=1\n1s load put key=k/{100..399} rate=1000/s count=300\n");
  await visitor.goTo(2_000);
  await visitor.output("put 'z<b>' '<img>&'");
  await holds(page, ".logfile", ["z<b>=<img>&"]);
  same(await page.locator(".inside :is(img, code b)").count(), 0, "elements from a key or value");
  await page.locator(".inside .index .tile.hue").click();
  await until("the key's row", () => page.locator(".keys-table tr.pointed", { hasText: "z<b>" }).isVisible());
}

async function tree(visitor) {
  const { page } = visitor;
  await visitor.call("load", "cluster zookeeper nodes=3 seed=1\n1s create /pet cat\n2s stop all\n2.1s restart all\n4s set /pet dog\n");
  await visitor.goTo(4_500);
  await holds(page, ".tree", ["/pet=dog"]);
  await holds(page, ".logfile", ["/pet=cat", "/pet=dog"]);
}

async function looks(visitor, screen) {
  const { page } = visitor;
  await powerCut(visitor);
  await accessible(visitor, "a server without power");
  await visitor.call("load", `# A write\n${PETS}4.045s look storage n1 note 'n1 has applied the write.'\n`.split("\n").sort(byTime).join("\n"));
  await page.getByRole("button", { name: /^Next/ }).click();
  await page.locator(".whole .verb", { hasText: "apply" }).waitFor();
  await accessible(visitor, "a story");
  await page.screenshot({ path: `screenshots/${screen}-storage.png` });
  check(await page.locator(".server.whole").evaluate((panel) => panel.scrollWidth <= panel.clientWidth), "the picture fits the width");
}

const byTime = (one, other) => (parseFloat(one) || 0) - (parseFloat(other) || 0);

export const storage = [
  { claim: "Storage shows a write, a torn record and the recovery, and a tile opens its entry", journey: true, test: (place) => visit(place, recovery) },
  { claim: "Storage keeps keys and values as text, and opens a key far down the list", test: (place) => visit(place, texts) },
  { claim: "Storage shows ZooKeeper's log and tree", test: (place) => visit(place, tree) },
  ...onEveryScreen("Storage fits the screen and breaks no accessibility rule", looks),
];
