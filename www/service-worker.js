// Lets the release site start without a network. xtask/src/offline.rs fills in the lists and hashes this file's name.
//
// - Each installation copies one whole build into a cache of its own, or fails.
// - A document comes from the network if possible, and else from the newest whole build.
// - Another site on this origin can delete the caches, and a browser installs a service worker only once. A document
//   from the network therefore starts a new copy if no whole build is left.
// - Any other file comes from a cache if possible. Its name has a hash, so it means the same file in every build.
// - The browser activates a new service worker only when no tab uses the previous one. Until then the older builds
//   stay, so an open tab can still load its own workers.
//
// The manual and the example page are not cached. Saved clusters are in IndexedDB, which this file never opens.

const FILES = [/* files */];
const DOCUMENTS = [/* documents */];

const { scope } = registration;
/** Other sites on this origin have caches too. */
const CACHE_PREFIX = `quorarium ${scope} `;
/** The document that is cached last, and thereby marks a build as whole. */
const HOME = "index.html";
/** How long a network that does not respond may delay a document. */
const PATIENCE_MS = 8_000;
/** Client errors that pass, like server errors: a timeout and a rate limit. */
const TEMPORARY_STATUSES = [408, 429];
const REMOVED_STATUSES = [404, 410];

/** The copy that a document has started, which other documents wait for. */
let restoring;

addEventListener("install", (event) => event.waitUntil(install()));
addEventListener("activate", (event) => event.waitUntil(activate()));
addEventListener("fetch", (event) => {
  const { request } = event;
  const [address] = request.url.split(/[?#]/);
  const name = address.slice(scope.length) || HOME;
  if (request.method !== "GET" || !address.startsWith(scope) || name.includes("/")) return;
  event.respondWith(name.endsWith(".html") ? documentFor(event, name) : fileFor(request, name));
});

async function install() {
  const cacheName = CACHE_PREFIX + crypto.randomUUID();
  const cache = await caches.open(cacheName);
  try {
    // One at a time, which leaves the network to the page.
    for (const name of FILES) await cache.put(name, (await caches.match(name)) ?? (await downloadFile(name)));
    for (const name of [...DOCUMENTS, HOME]) await cache.put(name, await downloadDocument(name));
  } catch (error) {
    await caches.delete(cacheName);
    throw error;
  }
}

async function downloadFile(name) {
  const response = await fetch(name);
  // Some hosts answer with the home page in place of a missing file.
  if (!response.ok || isHtml(response)) throw new Error(`the site no longer has ${name}`);
  return response;
}

async function downloadDocument(name) {
  const response = await fetch(name, { cache: "no-cache" });
  const text = await response.text();
  if (!isOfThisBuild(text)) throw new Error(`${name} belongs to another build`);
  // A host may have redirected the request, and a browser rejects such a response for a navigation.
  return new Response(text, { headers: response.headers });
}

function isOfThisBuild(html) {
  return html.includes(location.pathname.split("/").pop());
}

function isHtml(response) {
  return /html/.test(response.headers.get("content-type"));
}

async function activate() {
  await deleteOlderCaches();
  // The first visit's tab needs the cache too, without a reload.
  await clients.claim();
}

async function deleteOlderCaches() {
  const names = await cacheNames();
  // A cache after the newest whole build belongs to an installation that may still be running.
  const newest = names.indexOf(await newestBuild());
  for (const name of names.slice(0, Math.max(newest, 0))) await caches.delete(name);
}

/** Returns the names of this site's caches, from the oldest to the newest. */
async function cacheNames() {
  return (await caches.keys()).filter((name) => name.startsWith(CACHE_PREFIX));
}

/** Returns the cache of the newest whole build. An older build may be unable to open the clusters that it has saved. */
async function newestBuild() {
  for (const cacheName of (await cacheNames()).reverse()) {
    if (await caches.match(HOME, { cacheName })) return cacheName;
  }
  return undefined;
}

async function fileFor(request, name) {
  // The network still works if the browser's storage does not.
  return (await caches.match(name).catch(() => undefined)) ?? fetch(request);
}

async function documentFor(event, name) {
  // A host may let the browser reuse a document for minutes after a deployment.
  const download = fetch(event.request, { cache: "no-cache" });
  const timeout = new Promise((resolve) => setTimeout(resolve, PATIENCE_MS));
  const response = await Promise.race([download, timeout]).catch(() => undefined);
  if (response && response.status < 500 && !TEMPORARY_STATUSES.includes(response.status)) {
    event.waitUntil(followSite(name, response.clone()));
    return response;
  }
  const cacheName = await newestBuild();
  return (cacheName && (await caches.match(name, { cacheName }))) ?? download;
}

/** Restores or deletes the copy, depending on the document that the site now serves. */
async function followSite(name, response) {
  const html = await response.text();
  if (response.ok && isOfThisBuild(html)) {
    restoring ??= restore().finally(() => (restoring = undefined));
    return restoring;
  }
  // The address can serve something else, such as a quick build on the port of a release build.
  const isReplaced = response.ok && !html.includes('<meta name="service-worker"');
  if (name === HOME && (isReplaced || REMOVED_STATUSES.includes(response.status))) await retire();
}

async function restore() {
  if (await newestBuild()) return;
  await install();
  // The browser may have stopped earlier attempts.
  await deleteOlderCaches();
}

async function retire() {
  await registration.unregister();
  for (const name of await cacheNames()) await caches.delete(name);
}
