// Tests the tabs for Kubernetes data on the sample snapshot, and on copies of it with some bytes replaced.

import { execFileSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { check, same, until } from "./harness.mjs";
import { accessible, onEveryScreen, picture } from "./looks.mjs";
import { importBytes, saved, verdict } from "./reading.mjs";
import { referenceData } from "./reference.mjs";
import { visit } from "./session.mjs";

const SAMPLES = fileURLToPath(new URL("../../www/samples.tgz", import.meta.url));
const SECRET = "fake-key-for-the-sample";
const OTHER_SECRET = "next-key-for-the-sample";
const DIGEST_BYTES = 32;
const PAGE_BYTES = 4096;

/** Returns the sample with texts replaced by texts of the same length. Its digest then no longer fits. */
function snapshot(replacements = {}) {
  let bytes = execFileSync("tar", ["-xzOf", SAMPLES, "kubernetes-snapshot/snapshot.db"]).toString("latin1");
  for (const [text, replacement] of Object.entries(replacements)) {
    check(bytes.includes(text) && text.length === replacement.length, `${text} can be replaced`);
    bytes = bytes.replaceAll(text, replacement);
  }
  return Buffer.from(bytes, "latin1");
}

/** Returns the same as an undamaged database file, which has no digest. */
const database = (replacements) => snapshot(replacements).subarray(0, -DIGEST_BYTES);

const button = (page, name) => page.locator(".reading").getByRole("button", { name });
const tab = (page, name) => page.locator(".reading").getByRole("tab", { name }).click();
const shows = (page, selector, hasText) => page.locator(selector, { hasText }).first().waitFor();

async function openSample(page) {
  await page.evaluate(() => (location.hash = "#sample/kubernetes-snapshot"));
  await verdict(page, "No damage was found");
  await page.locator(".treemap").waitFor();
}

/** Selects the first object that a search finds. */
async function find(page, search, name) {
  await page.getByRole("searchbox").fill(search);
  await shows(page, ".items li:first-child", name);
  await page.locator(".items button").first().click();
  await shows(page, ".object h2", name);
}

async function compareWith(page, buffer) {
  await tab(page, "Compare");
  // The other tabs have file inputs too.
  await page.getByRole("tab", { name: "Compare", selected: true }).waitFor();
  await page.locator(".kubernetes [type=file]").setInputFiles({ name: "other.db", mimeType: "application/octet-stream", buffer });
  await page.locator(".comparison").waitFor();
}

/** Waits until the document has neither value of the Secret, as text or in base64. */
function masked(page, when) {
  const values = [SECRET, OTHER_SECRET].flatMap((value) => [value, btoa(value)]);
  return until(`the Secret to be masked ${when}`, async () => {
    const html = await page.content();
    return html.includes("••••") && !values.some((value) => html.includes(value));
  });
}

async function recovery({ page }, context) {
  await context.grantPermissions(["clipboard-read", "clipboard-write"]);
  await openSample(page);
  await page.locator(".treemap").getByRole("button", { name: "StockReport in warehouse" }).click();
  await shows(page, ".object h2", "warehouse/shelf-01");
  await page.locator(".items button").first().press("ArrowDown");
  await shows(page, ".object h2", "warehouse/shelf-02");
  await button(page, /^All/).first().click();
  await shows(page, ".items li", "warehouse/shelf-02");
  await page.locator(".items").evaluate((list) => list.scrollTo(0, list.scrollHeight));
  await shows(page, ".items li", "warehouse/shelf-78");
  check((await page.locator(".items li").count()) < 100, "only the rows near the window are drawn");
  await find(page, "configmap shipping", "shipping-rates");
  await shows(page, ".yaml .remark", "Deleted at revision");
  await button(page, "Copy for kubectl apply").click();
  await shows(page, ".toast", "Copied without uid");
  const manifest = await page.evaluate(() => navigator.clipboard.readText());
  check(manifest.includes("name: shipping-rates") && !/uid|resourceVersion|managedFields/.test(manifest), manifest);
  const { bytes } = await saved(page, "Download bytes");
  check(bytes.toString("latin1").startsWith("k8s\0") && snapshot().includes(bytes), "the download is the stored value");
}

async function secrets({ page }) {
  await openSample(page);
  await button(page, "payments/card-gateway").click();
  await masked(page, "at first");
  check(await button(page, "Copy for kubectl apply").isDisabled(), "a masked Secret cannot be copied");
  const reveal = async () => {
    await button(page, "Reveal").click();
    await shows(page, ".ln", SECRET);
  };
  await reveal();
  await button(page, /^refunds/).click();
  await shows(page, ".yaml", "Encrypted with");
  await button(page, /^card-gateway/).click();
  await masked(page, "after another object");
  await reveal();
  await tab(page, "Export");
  await tab(page, "Objects");
  await masked(page, "after another tab");
  await compareWith(page, database({ [SECRET]: OTHER_SECRET }));
  await verdict(page, "Since other.db, 1 object changed.");
  await masked(page, "in Compare");
  same(await page.locator(".plus").allTextContents(), ["  api-key: ••••••••••••"], "the changed line");
  await reveal();
  same(await page.locator(".minus").allTextContents(), [`  api-key: ${OTHER_SECRET}`], "the revealed line");
  await page.locator(".items button").click();
  await masked(page, "after a selection in Compare");
}

async function storedBytes({ page }) {
  const characters = async () => (await page.locator(".hex .chars").allTextContents()).join("");
  await openSample(page);
  await tab(page, "Records");
  await page.locator(".empty").first().waitFor();
  same(await page.locator("p.secrets").count(), 0, "masking bars above no records");
  await tab(page, "Keys");
  await page.locator(".reading-bar input").first().fill("/registry/secrets/payments/card");
  await page.keyboard.press("Enter");
  await until("one key", async () => (await page.locator(".keys-list button").count()) === 1);
  await page.locator(".keys-list button").click();
  await masked(page, "in Keys");
  await button(page, "Reveal").click();
  await shows(page, ".keys-list", SECRET);
  await button(page, "Hide").click();
  await masked(page, "after Hide");
  await tab(page, "Pages");
  const offset = snapshot().indexOf(SECRET);
  await page.locator(".pieces tr", { has: page.getByText(`${offset - (offset % PAGE_BYTES)}`, { exact: true }) }).click();
  await until("masked bytes", async () => (await characters()).includes("••••"));
  check(!(await characters()).includes(SECRET), "the page is drawn without the Secret");
  await button(page, "Reveal").click();
  await until("the revealed bytes", async () => (await characters()).includes(SECRET));
}

async function revisions({ page }) {
  await openSample(page);
  await tab(page, "Compare");
  await button(page, "Compare two revisions").click();
  const enter = async (side, revision) => {
    await page.getByRole("group", { name: side }).getByRole("textbox").fill(revision);
    await page.keyboard.press("Enter");
  };
  await enter("Before", "199");
  await verdict(page, "Since revision 199, ");
  await enter("After", "200");
  await verdict(page, "From revision 199 to revision 200, 1 object changed.");
  await shows(page, ".plus", "replicas");
  await enter("After", "9000");
  await verdict(page, "has no revision 9000.");
}

async function exportWithout({ page }) {
  // The name of this Pod gets the wire type of a number.
  await importBytes(page, "broken.db", database({ "\n\x0echeckout-h6n3c": "\x08\x0echeckout-h6n3c" }));
  await verdict(page, "cannot be decoded");
  await button(page, "Export without it").click();
  const keys = page.getByRole("textbox", { name: "Leave out keys" });
  same(await keys.inputValue(), "/registry/pods/payments/checkout-h6n3c", "the proposed key");
  await keys.fill(`${await keys.inputValue()}\n/registry/teashop.example/stockreports/*`);
  await page.getByRole("button", { name: "Export", exact: true }).click();
  await shows(page, ".notes", "81 keys, as requested");
  await button(page, "Open it").click();
  await page.locator(".treemap").waitFor();
  await verdict(page, "No damage was found");
  check(!(await page.locator(".treemap").innerText()).includes("StockReport"), "the reports are gone");
}

async function markup({ page }) {
  const [name, value] = ["<img src=x a=>", "<script>boom()<`b`><hr>"];
  await importBytes(page, "<i>.db", database({ "shipping-rates": name, [SECRET]: value }));
  await tab(page, "Objects");
  await find(page, "<img", name);
  await shows(page, ".ln", name);
  await find(page, "card-gateway", "card-gateway");
  await button(page, "Reveal").click();
  await shows(page, ".ln", value);
  same(await page.locator(".reading :is(img, script, hr, .ln code)").count(), 0, "elements made from names and values");
}

async function damaged({ page }) {
  await importBytes(page, "snapshot.db", snapshot({ [SECRET]: OTHER_SECRET }));
  await page.locator(".treemap").waitFor();
  await page.locator(".hero").getByRole("button", { name: "Repair" }).click();
  await verdict(page, "Not proved");
  await tab(page, "Objects");
  await find(page, "card-gateway", "card-gateway");
}

async function loading({ page }, context) {
  const fetched = [];
  context.on("request", (request) => fetched.push(request.url()));
  const hasDecoder = () => fetched.some((address) => address.includes("/decoder"));
  await page.evaluate(() => (location.hash = "#sample/etcd-healthy"));
  await verdict(page, "No damage was found");
  same([hasDecoder(), await page.getByRole("tab", { name: "Objects" }).count()], [false, 0], "the decoder and its tab");
  await button(page, "Open another").click();
  await button(page, "A snapshot from a real API server").click();
  await page.locator(".treemap").waitFor();
  check(hasDecoder(), "the decoder is fetched for Kubernetes data");
}

async function screens(visitor, screen) {
  const { page } = visitor;
  const look = async (state) => {
    await picture(visitor, screen, `kubernetes-${state}`);
    await accessible(visitor, `${state} on ${screen}`);
  };
  await visitor.leader();
  await visitor.call("pause");
  await openSample(page);
  await look("overview");
  await tab(page, "Objects");
  await page.locator(".items li").first().waitFor();
  await look("list");
  await find(page, "deployment storefront/web", "web");
  await page.locator(".edited").first().waitFor();
  await look("object");
  await page.evaluate(() => (location.hash = "#sample/kubernetes-snapshot/objects/registry/secrets/storefront/newsletter"));
  await shows(page, ".object h2", "newsletter");
  await page.locator(".listing button", { hasText: "Recover this namespace" }).dispatchEvent("click");
  await page.locator(".recovery").waitFor();
  await look("recovery");
  await compareWith(page, database({ [SECRET]: OTHER_SECRET, "checkout-h6n3c": "checkout-a1b2c" }));
  await verdict(page, "1 object was added, 1 removed and 1 changed.");
  await look("compare");
  await button(page, "card-gateway").click();
  await page.locator(".plus").first().waitFor();
  await look("difference");
}

async function namespace({ page }) {
  await page.evaluate(() => (location.hash = "#sample/kubernetes-snapshot/objects"));
  await page.locator(".facets").getByRole("button", { name: "storefront" }).click();
  await button(page, "Recover this namespace").click();
  await shows(page, ".recovery li", "Secret storefront/newsletter");
  const { name, bytes } = await saved(page, "Download manifests");
  const kinds = [...bytes.toString().matchAll(/^kind: (.*)/gm)].map(([, kind]) => kind);
  same([name, kinds[0], kinds.includes("Deployment")], ["recover-storefront.yaml", "Namespace", true], "the download");
  await shows(page, ".recovery [role=status]", `has ${kinds.length} objects`);
}

async function keys({ page }) {
  const folder = referenceData("reports4");
  const configuration = readFileSync(join(folder, "encryption-config.yaml"));
  const load = (buffer) => page.locator(".object [type=file]").setInputFiles({ name: "keys.yaml", mimeType: "text/yaml", buffer });
  await importBytes(page, "encrypted.db.gz", readFileSync(join(folder, "secrets-encrypted.db.gz")));
  await tab(page, "Objects");
  await find(page, "secret gateway", "gateway");
  await load(Buffer.from("kind: Pod"));
  await page.getByText("keys.yaml: not an EncryptionConfiguration").waitFor();
  await load(configuration);
  await button(page, "Reveal").click();
  await shows(page, ".ln", "example-gateway-1");
  const stored = JSON.stringify(await page.context().storageState({ indexedDB: true }));
  const seen = [stored, page.url(), await page.content()].join();
  check(!/ZXhhbXBsZS1rZXkt|example-key-/.test(seen), "no key is stored, in the address or in the document");
}

async function addresses({ page }) {
  const selected = (name) => page.locator(".reading").getByRole("tab", { name, selected: true }).waitFor();
  await page.evaluate(() => (location.hash = "#sample/kubernetes-snapshot/objects"));
  await selected("Objects");
  await page.locator(".listing button").first().locator("s").waitFor();
  await tab(page, "Keys");
  await page.waitForURL(/#sample\/kubernetes-snapshot\/keys$/);
  await page.goBack();
  await selected("Objects");
  await find(page, "deploy storefront/web", "web");
  await page.waitForURL(/#sample\/kubernetes-snapshot\/objects\/registry\/deployments\/storefront\/web$/);
  await page.reload();
  await shows(page, ".object h2", "storefront/web");
  await page.evaluate(() => (location.hash = "#sample/kubernetes-snapshot/objects/registry/secrets/payments/refunds"));
  await shows(page, ".object h2", "payments/refunds");
  await page.evaluate(() => (location.hash = "#sample/etcd-healthy/objects"));
  await page.waitForURL(/#sample\/etcd-healthy$/);
  await selected("Overview");
}

export const kubernetes = [
  ...[
    ["a deleted object is found, copied for kubectl apply and downloaded", recovery],
    ["a namespace is recovered as one download", namespace],
    ["an EncryptionConfiguration decrypts a Secret, and its keys stay in the worker", keys],
    ["each tab and object has an address, and deleted objects come first", addresses],
    ["a Secret is in the document only while it is revealed", secrets],
    ["Keys and Pages mask a Secret until it is revealed", storedBytes],
    ["two revisions of one file are compared", revisions],
    ["an object that cannot be decoded leads to an export without it", exportWithout],
    ["markup in names and values stays text", markup],
    ["a damaged snapshot shows its damage first, and its repaired copy has the objects", damaged],
    ["the decoder is not fetched for other directories", loading],
  ].map(([claim, test]) => ({ claim: `Kubernetes: ${claim}`, test: (place) => visit(place, test) })),
  ...onEveryScreen("Kubernetes: the three tabs fit and are accessible, on the screen", screens),
];
