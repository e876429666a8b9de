// Draws the open view with its sentence as a PNG. The page imports this module when Share first opens.
//
// The picture does not depend on the user's window and theme. A copy of the screen is laid out in a hidden frame of
// the picture's size, where the style sheet's media queries apply and css/picture.css hides the controls. The page is
// left as it was.

import { createContext, domToBlob } from "./rasterizer.js";

/** The frame's size in CSS pixels. A wide frame must be above the 60rem at which the layouts become one column. */
const WIDE = { width: 1000, height: 720 };
const PHONE = { width: 390, height: 844 };
/** The elements whose content the page computes from their size (panels/size.rs). */
const MEASURED = "[data-measured]";
/** The weights that the font has. */
const WEIGHTS = "400 700";
/** A new size can change the content, which changes other sizes. A playing run may never come to rest. */
const PASSES_MAX = 5;

/** The pictures share the page's elements, so each waits for the previous one. */
let previous = Promise.resolve();

/** Returns the picture as a blob, with two pixels for each CSS pixel. */
export function draw(isDark, isForPhone) {
  const picture = previous.then(() => drawInFrame(isDark, isForPhone ? PHONE : WIDE));
  previous = picture.catch(() => {});
  return picture;
}

/** Copies the picture, and returns whether the browser allowed that. Safari must be asked before the picture exists. */
export async function copy(isDark, isForPhone) {
  // The clipboard exists only in secure contexts.
  if (!window.ClipboardItem) return false;
  const picture = draw(isDark, isForPhone);
  const written = navigator.clipboard.write([new ClipboardItem({ "image/png": picture })]);
  const isCopied = written.then(() => true, () => false);
  await picture;
  return isCopied;
}

async function drawInFrame(isDark, size) {
  const screen = document.querySelector(".screen");
  const scrolls = scrollsIn(screen);
  const resized = [];
  const frame = await openFrame(size);
  try {
    const [font] = await Promise.all([addFont(frame.contentDocument), addStyles(frame.contentDocument, isDark)]);
    return await rasterize(await layOut(screen, frame.contentDocument, resized), font);
  } finally {
    frame.remove();
    for (const animation of resized) animation.cancel();
    await redrawn();
    for (const { element, left, top } of scrolls) element.scrollTo(left, top);
  }
}

async function rasterize(figure, font) {
  const styleOf = (element) => figure.ownerDocument.defaultView.getComputedStyle(element);
  const context = await createContext(figure, {
    scale: 2,
    backgroundColor: styleOf(figure.ownerDocument.body).backgroundColor,
    font: { cssText: font },
    // Copying hidden elements would take most of the time.
    filter: (node) => !node.tagName || styleOf(node).display !== "none",
    onCloneEachNode({ style }) {
      if (!style) return;
      roundUp(style);
      replaceShadows(style);
    },
    autoDestruct: true,
  });
  // The library reads default styles in this frame. Its own is in quirks mode, where Firefox has other margins.
  context.sandbox = await openFrame({});
  return domToBlob(context);
}

/** The library fixes each width at six digits. If that rounds down, a text no longer fits on its line. */
function roundUp(style) {
  for (const name of ["width", "inline-size", "grid-template-columns"]) {
    const value = style.getPropertyValue(name);
    style.setProperty(name, value.replace(/\d+\.\d+(?=px)/g, (pixels) => Number(pixels) + 0.001));
  }
}

/** Safari misplaces outer shadows in a scaled image. A ring becomes an outline, and a soft shadow is left out. */
function replaceShadows(style) {
  const shadows = style.boxShadow.match(/\w+\([^)]*\)[^,]*/g) ?? [];
  for (const shadow of shadows) {
    const ring = /^(.+) 0px 0px 0px ([\d.]+px)$/.exec(shadow);
    if (ring) style.outline = `${ring[2]} solid ${ring[1]}`;
  }
  style.boxShadow = shadows.filter((shadow) => shadow.includes("inset")).join();
}

/** Adds an empty, hidden frame to the page. */
async function openFrame(size) {
  const frame = document.createElement("iframe");
  Object.assign(frame, size, { className: "picture-frame", srcdoc: "<!doctype html>" });
  await new Promise((resolve) => {
    frame.onload = resolve;
    document.body.append(frame);
  });
  return frame;
}

/** Loads the page's font into a frame's document. Returns a rule that contains it, because an image loads nothing. */
async function addFont(target) {
  const bytes = new Uint8Array(await (await fetchPart("link[as=font]")).arrayBuffer());
  const face = new target.defaultView.FontFace("Inter", bytes, { weight: WEIGHTS });
  target.fonts.add(await face.load());
  const source = `url(data:font/woff2;base64,${btoa(String.fromCharCode(...bytes))})`;
  return `@font-face { font-family: Inter; font-weight: ${WEIGHTS}; src: ${source}; }`;
}

/** Fetches a file that the page links to. A link in the frame would not reach the service worker in every browser. */
async function fetchPart(selector) {
  const response = await fetch(document.querySelector(selector).href);
  // Some hosts answer with the page if a file is missing.
  const isThere = response.ok && !/html/.test(response.headers.get("content-type"));
  if (!isThere) throw new Error(`the site no longer has ${response.url}`);
  return response;
}

/** Gives a frame's document the page's style sheet and language. */
async function addStyles(target, isDark) {
  const root = target.documentElement;
  root.lang = document.documentElement.lang;
  root.dataset.theme = isDark ? "dark" : "light";
  root.dataset.picture = "";
  const response = await fetchPart("link[rel=stylesheet]");
  const sheet = new target.defaultView.CSSStyleSheet();
  // `addFont` replaces the rule that would load the font.
  sheet.replaceSync((await response.text()).replace(/@font-face {.*?}/, ""));
  target.adoptedStyleSheets = [sheet];
}

/** Copies the screen into the frame's document, until the page has drawn each measured element for its size there. */
async function layOut(screen, target, resized) {
  for (let pass = 1; ; pass += 1) {
    const figure = target.importNode(screen, true);
    target.body.replaceChildren(figure);
    const originals = screen.querySelectorAll("*");
    const pairs = [...figure.querySelectorAll("*")].map((copied, at) => [originals[at], copied]);
    const misfits = pairs.filter(([original, copied]) => isMisfit(original, copied));
    if (misfits.length === 0 || pass === PASSES_MAX) {
      for (const [original, copied] of pairs) copyScrolling(original, copied);
      return figure;
    }
    resized.push(...misfits.map(([original, copied]) => resize(original, copied)));
    await redrawn();
  }
}

function isMisfit(original, copied) {
  if (!copied.matches(MEASURED) || !copied.checkVisibility()) return false;
  return original.clientWidth !== copied.clientWidth || original.clientHeight !== copied.clientHeight;
}

/** Gives an element the size of its copy. Unlike a style, an animation is not copied, and can be canceled. */
function resize(original, copied) {
  const width = `${copied.offsetWidth}px`;
  const height = `${copied.offsetHeight}px`;
  const size = { minWidth: width, maxWidth: width, minHeight: height, maxHeight: height };
  return original.animate([size, size], { fill: "both" });
}

/** A picture cannot scroll, so the content moves instead. The library would do that only for HTML, and not for SVG. */
function copyScrolling(original, copied) {
  if (original.scrollLeft === 0 && original.scrollTop === 0) return;
  const left = Math.min(original.scrollLeft, copied.scrollWidth - copied.clientWidth);
  const top = Math.min(original.scrollTop, copied.scrollHeight - copied.clientHeight);
  for (const child of copied.children) child.style.translate = `${-left}px ${-top}px`;
}

/** Waits for the page to notice new sizes and to draw for them. */
async function redrawn() {
  for (let frames = 0; frames < 3; frames += 1) await new Promise(requestAnimationFrame);
}

/** Returns the scroll positions, which a new size can change. */
function scrollsIn(screen) {
  const all = [document.documentElement, ...screen.querySelectorAll("*")];
  const scrolls = all.map((element) => ({ element, left: element.scrollLeft, top: element.scrollTop }));
  return scrolls.filter(({ left, top }) => left !== 0 || top !== 0);
}
