// Tests ZooKeeper in the web app.

import { Visitor, check, inWindow, moment, same, until } from "./harness.mjs";
import { accessible, fits, picture, onEveryScreen } from "./looks.mjs";
import { visit } from "./session.mjs";

/** Begins a session of ZooKeeper, as people do. */
async function choose(visitor) {
  await visitor.choose("cluster", "ZooKeeper, 1 server");
  await visitor.tab("inside");
  await visitor.page.getByRole("heading", { name: "Data tree" }).waitFor();
  await visitor.hurry();
}

async function panels(visitor, screen) {
  const { page } = visitor;
  await until("a leader", async () => (await visitor.state()).nodes.length === 1);
  await visitor.hurry();
  for (const line of ["create /config on", "create /config/colour green", "create -e /lock me", "get -w /config"]) {
    await visitor.output(line);
  }
  await visitor.output("set /config off");
  for (const panel of ["Storage", "Transaction log", "Snapshots", "Data tree", "Sessions"]) {
    await visitor.show(panel);
    await moment(300);
    await picture(visitor, screen, `zookeeper-2-${panel.toLowerCase()}`);
    await accessible(visitor, panel);
  }
  await visitor.output("crash n1");
  await picture(visitor, screen, "zookeeper-3-crashed");
  await visitor.output("restart n1");
  await visitor.choose("page", "Help and shortcuts");
  await picture(visitor, screen, "zookeeper-4-help");
  await page.keyboard.press("Escape");
  await page.setViewportSize({ width: 720, height: 450 });
  await fits(page, `ZooKeeper on ${screen} at 200 %`);
}

export const zookeeper = [
  {
    claim: "an ephemeral node of ZooKeeper and its session survive a reload and travel as a link",
    test: (place) =>
      visit(place, async (visitor) => {
        await visitor.leader();
        await choose(visitor);
        same(await visitor.type("create /greeting hello"), "Created /greeting", "the first command");
        same(await visitor.type("create -e /lock me"), "Created /lock", "what zkCli says");
        const owned = async () => {
          await visitor.show("Sessions");
          await visitor.page.locator(".sessions li", { hasText: "console" }).getByText("/lock").waitFor();
        };
        await owned();
        await visitor.call("flushed");
        await visitor.reload();
        await owned();
        same(await visitor.output("get /lock"), "me", "after a reload");
        await visitor.call("pause");
        const [link, fingerprint] = [await visitor.call("link"), await visitor.call("fingerprint")];
        await inWindow(async (context) => {
          const guest = await Visitor.arrive(context, place.address + link);
          await guest.reads();
          same(await guest.call("fingerprint"), fingerprint, "the fingerprint behind the link");
          same(await guest.output("get /lock"), "me", "behind the link");
          same(guest.noise, [], "errors in the browser's console");
        });
      }),
  },
  {
    claim: "a scenario of ZooKeeper that cannot be read leaves the session of etcd as it is",
    test: (place) =>
      visit(place, async (visitor) => {
        await visitor.hurry();
        await visitor.output("put mine kept");
        const refused = await visitor.call("load", "cluster zookeeper nodes=1\n1s crate /a").then(() => "", String);
        check(refused.includes("crate"), `load said ${refused}`);
        same(await visitor.output("get mine"), "mine\nkept", "the session");
        await visitor.call("load", "cluster zookeeper nodes=1\n1s create /a b\n");
        same(await visitor.output("ls /"), "[zookeeper]", "a scenario at its beginning");
        await visitor.choose("cluster", "Back to my cluster");
        await until("etcd", async () => (await visitor.state()).nodes.length === 3);
        await visitor.hurry();
        same(await visitor.output("get mine"), "mine\nkept", "the stored session");
      }),
  },
  ...onEveryScreen("ZooKeeper's panels fit the screen and break no accessibility rule", async (visitor, screen) => {
    await visitor.leader();
    await choose(visitor);
    await panels(visitor, screen);
  }),
];
