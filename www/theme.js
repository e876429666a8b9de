// Applies the saved theme before the first paint, to avoid a flash. The UI later changes the same attribute.
try {
  const theme = localStorage.getItem("quorarium-theme");
  if (theme === "light" || theme === "dark") document.documentElement.dataset.theme = theme;
} catch {
  // Storage is blocked, so use the system theme.
}
