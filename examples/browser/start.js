// Starts the program from the preload links that Trunk.toml adds. The page's policy forbids Trunk's inline script.

const address = (id) => document.getElementById(id).href;

import(address("program-js"))
  .then((program) => program.default({ module_or_path: address("program-wasm") }))
  .catch((error) => (document.getElementById("status").textContent = `Not started: ${error}. Reload to try again.`));
