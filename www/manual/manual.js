// On a phone, the sidebar covers the page. mdBook leaves it open after a link to a section of the same page.

document.getElementById("mdbook-sidebar").addEventListener("click", ({ target }) => {
  if (target.closest("a[href]") && matchMedia("(width < 700px)").matches) {
    document.getElementById("mdbook-sidebar-toggle").click();
  }
});
