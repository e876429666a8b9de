// Runs before the first paint, to avoid flashes. An address that is not Welcome's hides the still picture of Welcome.
if (!["", "#welcome"].includes(location.hash) || location.search) document.documentElement.dataset.elsewhere = "";

// Applies the saved theme. The UI later changes the same attribute.
try {
  const theme = localStorage.getItem("quorarium-theme");
  if (theme === "light" || theme === "dark") document.documentElement.dataset.theme = theme;
} catch {
  // Storage is blocked, so use the system theme.
}
