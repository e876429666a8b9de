// The manual that mdBook renders into docs/: its sidebar, search and copy buttons, its links, and its examples.
//
// The pages are served under a subpath, where an absolute link would break.

import { readFile, readdir } from "node:fs/promises";
import { basename, dirname, join, resolve } from "node:path";
import { check, inWindow, same, serve, until } from "./harness.mjs";
import { visit } from "./session.mjs";

const OPEN = "Open in the web app";
const link = (within, name) => within.getByRole("link", { name, exact: true });

/** Runs a test with the site's address under a subpath. */
async function underSubpath({ directory }, test) {
  const server = await serve(dirname(resolve(directory)));
  try {
    await test(`${server.address}${basename(resolve(directory))}/`);
  } finally {
    server.close();
  }
}

/** Opens the manual. The test fails on a console error, such as a policy violation, or a request outside the site. */
function read(address, test) {
  const browse = async (context) => {
    const [page, problems] = [await context.newPage(), []];
    context.on("weberror", (error) => problems.push(String(error.error())));
    context.on("console", (message) => message.type() === "error" && problems.push(message.text()));
    context.on("request", (request) => request.url().startsWith(address) || problems.push(request.url()));
    await page.goto(`${address}docs/`);
    await test(page);
    same(problems, [], "errors and foreign requests");
  };
  return inWindow(browse, { permissions: ["clipboard-read", "clipboard-write"] });
}

async function journey(page) {
  const sidebar = page.getByRole("navigation", { name: "Table of contents" });
  await link(sidebar, "CLI").click();
  await link(sidebar, "Exit codes").click();
  await page.waitForURL("**/docs/reference/cli.html#exit-codes");

  await page.getByRole("button", { name: "Toggle Searchbar" }).click();
  await page.getByRole("searchbox").pressSequentially("clog");
  const result = page.locator("#mdbook-searchresults a[href*=scenario-language]").first();
  await result.waitFor();
  await page.keyboard.press("ArrowDown");
  await result.click();
  await page.waitForURL(/scenario-language/);

  const example = page.locator("pre:has(+ .open-example)").first();
  await example.getByRole("button", { name: "Copy to clipboard" }).click();
  const copied = await page.evaluate(() => navigator.clipboard.readText());
  same(copied.trim(), (await example.locator("code").innerText()).trim(), "the clipboard");

  const [app] = await Promise.all([page.context().waitForEvent("page"), link(page, OPEN).first().click()]);
  await app.getByText("A write survives the loss of the leader").first().waitFor();
}

async function libraryExample(page) {
  await link(page.getByRole("navigation", { name: "Table of contents" }), "The core library").click();
  const href = await link(page, "example page").evaluate((anchor) => anchor.href);
  await page.goto(href);
  await page.getByText("Ready.").waitFor();
  await page.getByRole("button", { name: "Put" }).click();
  await page.getByText("Saved greeting.").waitFor();
  await page.reload();
  await page.locator("#keys-3").getByText("greeting = hello").waitFor();
}

async function sidebarOnPhone(page) {
  await page.setViewportSize({ width: 390, height: 844 });
  await page.goto(new URL("tutorial.html", page.url()).href);
  await page.locator("#mdbook-sidebar-toggle").click();
  await link(page.getByRole("navigation", { name: "Table of contents" }), "Compact").click();
  await page.waitForURL("**/docs/tutorial.html#compact");
  await until("the section to fill the screen", async () => (await page.locator("h2#compact").boundingBox()).x < 40);
}

async function themeOfAnotherBook(page) {
  await page.goto(new URL("reference/scenario-language.html", page.url()).href);
  const colors = () =>
    page.evaluate(() =>
      ["html", "#mdbook-sidebar", "main p a", "pre > code"].map((selector) => {
        const { color, backgroundColor, colorScheme } = getComputedStyle(document.querySelector(selector));
        return [selector, color, backgroundColor, colorScheme];
      }),
    );
  const own = await colors();
  for (const theme of ["navy", "coal", "ayu", "rust"]) {
    await page.evaluate((name) => localStorage.setItem("mdbook-theme", name), theme);
    await page.reload();
    same(await colors(), own, `the colors with ${theme}`);
  }
}

/** Returns the manual's pages as a map from URL to HTML. */
async function pages({ directory }, address) {
  const files = await readdir(join(directory, "docs"), { recursive: true });
  const entry = async (file) => [`${address}docs/${file}`, await readFile(join(directory, "docs", file), "utf8")];
  return new Map(await Promise.all(files.filter((file) => file.endsWith(".html")).map(entry)));
}

/** Returns the URLs that a page links to or loads. */
function targets(url, html) {
  const found = [...html.matchAll(/<(\w+)[^<>]*? (?:href|src)="([^"]*)"/g)];
  return found.map(([, tag, target]) => ({ tag, to: new URL(target, url) }));
}

async function linksLeadSomewhere(place, address) {
  const [all, files] = [await pages(place, address), await readdir(place.directory, { recursive: true })];
  const known = new Set([address, ...files.map((file) => address + file)]);
  const isBroken = ({ tag, to }) => {
    if (to.origin !== new URL(address).origin) return tag !== "a";
    const [file, anchor] = [to.origin + to.pathname, decodeURIComponent(to.hash.slice(1))];
    return !known.has(file) || (anchor !== "" && all.has(file) && !all.get(file).includes(` id="${anchor}"`));
  };
  check(all.has(`${address}docs/guides/web-app.html`), "the site has the manual");
  for (const [url, html] of all) {
    same(targets(url, html).filter(isBroken).map(({ to }) => to.href), [], `broken links in ${url}`);
    check(targets(url, html).some(({ to }) => to.href === address), `${url} has no link to the web app`);
  }
}

/** Returns the fragments of all links from the manual to the web app. */
async function fragments(place) {
  const links = [...(await pages(place, place.address))].flatMap(([url, html]) => targets(url, html));
  return [...new Set(links.filter(({ to }) => to.href.startsWith(`${place.address}#`)).map(({ to }) => to.hash))];
}

async function examplesPlay(place) {
  const examples = (await fragments(place)).filter((fragment) => fragment.startsWith("#s1="));
  const language = await readFile(new URL("../../docs/reference/scenario-language.md", import.meta.url), "utf8");
  check(examples.length >= language.match(/^cluster /gm).length, `only ${examples.length} examples have a link`);
  await visit(place, async (visitor) => {
    for (const example of examples) {
      // `load` throws if the link or its scenario is invalid.
      await visitor.call("load", example);
      await until(`the first events of ${example}`, async () => (await visitor.state()).event > 0);
    }
  });
}

export const manual = [
  {
    claim: "manual: the sidebar, search and copy button work, and an example opens in the web app",
    journey: true,
    test: (place) => underSubpath(place, (address) => read(address, journey)),
  },
  {
    claim: "manual: every link leads to a file and heading, and every page links to the web app",
    journey: true,
    test: (place) => linksLeadSomewhere(place, `${place.address}subpath/`),
  },
  {
    claim: "manual: the core library links to its example page, which keeps a key through a reload",
    journey: true,
    test: (place) => underSubpath(place, (address) => read(address, libraryExample)),
  },
  { claim: "manual: on a phone, a link to a section closes the sidebar", test: ({ address }) => read(address, sidebarOnPhone) },
  { claim: "manual: a theme that another book has stored changes no color", test: ({ address }) => read(address, themeOfAnotherBook) },
  { claim: "manual: every example plays in the web app", test: examplesPlay },
];
