// Runs the benchmark cases as WebAssembly in Node.js.
//
// Usage: node --no-liftoff node.mjs FOLDER AREA --filter WORD --budget-ms N
// FOLDER holds the output of `wasm-bindgen --target experimental-nodejs-module` for this crate.
//
// Without `--no-liftoff`, V8 starts with baseline code and optimizes hot functions in the background, so early
// measurements can be twice as slow. Each case also runs once before it is measured.
import path from "node:path";
import process from "node:process";
import { pathToFileURL } from "node:url";

const [folder, area, ...options] = process.argv.slice(2);
const value = (name) => options[options.indexOf(name) + 1];
const bench = await import(pathToFileURL(path.resolve(folder, "bench.js")).href);
process.stdout.write(bench.measure(area, value("--filter"), Number(value("--budget-ms"))));
