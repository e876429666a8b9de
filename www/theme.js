// Runs before the first paint, to avoid flashes. An address that is not Welcome's hides the still picture of Welcome.
if (!["", "#welcome"].includes(location.hash) || location.search) document.documentElement.dataset.elsewhere = "";

// Applies the saved theme, or the theme in a frame's address. The UI later changes the same attribute.
try {
  const query = new URLSearchParams(location.search);
  const theme = query.get("embed") === "1" ? query.get("theme") : localStorage.getItem("quorarium-theme");
  if (theme === "light" || theme === "dark") document.documentElement.dataset.theme = theme;
} catch {
  // Storage is blocked, so use the system theme.
}

// Says why the page cannot start. This file does so, because it also runs where start.js does not.
(() => {
  const root = document.documentElement;

  function show() {
    if (!root.dataset.failed) return;
    for (const one of document.querySelectorAll("#shell-say, [data-failure]")) {
      one.hidden = !(one.dataset.failure || "").includes(root.dataset.failed);
      if (one.tagName === "BUTTON") one.onclick = () => location.reload();
    }
  }

  function fail(why) {
    root.dataset.failed = root.dataset.failed || why;
    show();
  }

  // An error does not tell whether the site still has a file. Some hosts answer with the home page in its place.
  window.notLoaded = (...files) => {
    const isGone = (answer) => [404, 410].includes(answer.status) || (answer.ok && /html/.test(answer.headers.get("content-type")));
    Promise.all(files.map((file) => fetch(file, { method: "HEAD" })))
      .then((answers) => answers.some(isGone), () => false)
      .then((is) => fail(is ? "gone" : "download"));
  };

  const isModern = window.WebAssembly && "popover" in HTMLElement.prototype && CSS.supports("color", "light-dark(red, red)") && CSS.supports("selector(&)");
  if (location.protocol === "file:") fail("file");
  else if (window.origin === "null") fail("sandbox");
  else if (!isModern) fail("browser");

  const noteMissing = ({ target }) => target.matches && target.matches("script, [rel=stylesheet]") && window.notLoaded(target.src || target.href);
  addEventListener("error", noteMissing, true);
  addEventListener("DOMContentLoaded", show);
  addEventListener("translated", show);
})();
