// Starts the web app. This file replaces Trunk's inline script, which a strict Content-Security-Policy would block. The
// document's static text is visible until `init` returns.
const root = document.documentElement;
const meta = (name) => document.querySelector(`meta[name=${name}]`)?.content;

// Returns the language of a frame's address, or the user's saved language, or else the first browser language that the
// site supports.
function language() {
  const tags = meta("languages").split(",").map((one) => one.split("=")[0]);
  const wanted = [...navigator.languages];
  try {
    wanted.unshift(localStorage.getItem("quorarium-language") ?? "");
  } catch {
    // Storage is blocked, so use the browser's languages.
  }
  const query = new URLSearchParams(location.search);
  if (query.get("embed") === "1") wanted.unshift(query.get("lang") ?? "");
  const near = (want) => tags.find((tag) => tag === want) ?? tags.find((tag) => tag.split("-")[0] === want.split("-")[0]);
  return wanted.map(near).find(Boolean) ?? root.lang;
}

// Updates the title, link preview tags and URL when `lang` changes, by copying them from that language's document.
let written = root.lang;
async function follow() {
  const tag = root.lang;
  if (tag === written) return;
  const address = tag === "en" ? "./" : `${tag}.html`;
  // Without a network, the title and the address stay as they are.
  const response = await fetch(address).catch(() => null);
  if (!response) return;
  const other = new DOMParser().parseFromString(await response.text(), "text/html");
  if (tag !== root.lang || other.documentElement.lang !== tag) return;
  written = tag;
  history.replaceState(null, "", address + location.search + location.hash);
  for (const part of ["head > title", "[name=description]", "[property^=og]", "#shell"]) {
    const theirs = other.querySelectorAll(part);
    document.querySelectorAll(part).forEach((ours, at) => ours.replaceWith(theirs[at]));
  }
  dispatchEvent(new Event("translated"));
}
new MutationObserver(follow).observe(root, { attributeFilter: ["lang"] });

root.lang = language();
if (meta(root.lang)) {
  const words = { rel: "preload", as: "fetch", crossOrigin: "", href: meta(root.lang) };
  document.head.append(Object.assign(document.createElement("link"), words));
}

// Only a release build names a service worker. The reader of an embedded run has not asked for a copy of the site.
async function registerServiceWorker() {
  if (!meta("service-worker") || top !== self || /[?&]embed=1(&|$)/.test(location.search)) return;
  // Without HTTPS there is no such API, and blocked storage forbids it.
  await navigator.serviceWorker?.register(meta("service-worker"));
}

// Starts the worker early, so that it downloads in parallel. The UI later takes it over, with its queued events.
function startWorker() {
  const [worker, early] = [new Worker(meta("worker"), { type: "module" }), []];
  worker.onmessage = worker.onerror = (event) => early.push(event);
  // The first message ends the downloads that the user waits for.
  worker.addEventListener("message", () => registerServiceWorker().catch(console.warn), { once: true });
  window.takeWorker = () => {
    delete window.takeWorker;
    queueMicrotask(() => early.forEach((event) => worker.dispatchEvent(event)));
    return worker;
  };
}

// WebAssembly cannot import a module. The promise is kept, so that a later call finishes within the user's click.
let picture;
window.importPicture = () => (picture ??= import(`./${meta("picture")}`));

async function start() {
  const [script, wasm] = ["engine-js", "engine-wasm"].map((id) => document.getElementById(id).href);
  try {
    startWorker();
    const { default: init } = await import(script);
    await init({ module_or_path: wasm });
  } catch (error) {
    window.notLoaded(script, wasm);
    throw error;
  }
}

if (!root.dataset.failed) start();
