// Tests what `cargo xtask serve` shows during the first build. Routes play the part of xtask and of Trunk.

import { readFile } from "node:fs/promises";
import { inWindow } from "./harness.mjs";

async function followsTheBuild(context, address) {
  const [page, template] = [await context.newPage(), await readFile("www/building.html", "utf8")];
  const progress = (step) => (route) =>
    route.fulfill({ status: 503, contentType: "text/html", body: template.replace("{step}", step) });
  const says = (hasText) => page.locator("label", { hasText }).waitFor();
  let respond = progress("Compiled 1 of 9 crates.");
  await page.route(address, (route) => respond(route));
  await page.goto(address);
  await page.getByRole("link", { name: "A lesson" }).click();
  await page.locator("#compaction").getByText("This opens after the build.").waitFor();
  respond = progress("Compiled 8 of 9 crates.");
  await says("Compiled 8 of 9");
  respond = (route) => route.abort();
  await says("Waiting for Trunk");
  respond = (route) => route.fulfill({ status: 404 });
  await says("Fix the error");
  respond = (route) => route.continue();
  await page.locator("[data-layout=story]").waitFor();
  await page.waitForURL(/#compaction/);
}

async function getsItsLaterParts(context, address) {
  const page = await context.newPage();
  const notice = await readFile("www/later.html", "utf8");
  await page.route(address, async (route) => {
    const response = await route.fetch();
    const body = (await response.text()).replace(/<meta name="directory_viewer"[^>]*>/, "");
    await route.fulfill({ response, body });
  });
  await page.goto(`${address}#directory`);
  await page.getByRole("button", { name: "Healthy" }).first().click();
  await page.getByRole("alert").getByText("the directory viewer is still being built").waitFor();

  const manual = `${address}docs/README.html`;
  await page.route(manual, (route) => route.fulfill({ contentType: "text/html", body: notice }), { times: 1 });
  await page.goto(manual);
  await page.getByRole("heading", { name: "This page is still being built" }).waitFor();
  await page.locator("#mdbook-sidebar").waitFor();
}

export const building = [
  {
    claim: "the build page follows the build, and then opens the chosen lesson",
    test: ({ address }) => inWindow((context) => followsTheBuild(context, address)),
  },
  {
    claim: "the first build says that its later parts are still being built, and the manual opens by itself",
    test: ({ address }) => inWindow((context) => getsItsLaterParts(context, address)),
  },
];
