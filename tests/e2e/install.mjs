// Installs the CLI in each documented way, outside the checkout, and uses its web app.
//
// The folder QUORARIUM_BUILT has the output of `cargo xtask dist`. The install from a git URL builds the last commit.

import { spawn } from "node:child_process";
import { cpSync, mkdirSync, readFileSync, readdirSync, writeFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { pathToFileURL } from "node:url";
import { Visitor, check, inWindow, same, until } from "./harness.mjs";
import { inFolders, run, toolchain } from "./outside.mjs";

const [built, checkout] = [resolve(process.env.QUORARIUM_BUILT ?? "target/dist"), resolve(".")];

function fromGit(folder) {
  const install = ["cargo", "install", "--locked", "--git", pathToFileURL(checkout).href, "--features", "web-app", "quorarium"];
  run(folder, [...install, "--root", folder], toolchain());
  return join(folder, "bin/quorarium");
}

function fromWheel(folder) {
  const wheel = readdirSync(built).find((name) => name.endsWith(".whl"));
  run(folder, ["python3", "-m", "venv", "."]);
  run(folder, ["bin/pip", "install", "--no-index", join(built, wheel)]);
  return join(folder, "bin/quorarium");
}

/** Runs the action's script. A folder replaces GitHub, and the script must find the release from its own folder. */
function fromAction(folder) {
  const [RUNNER_ARCH, system] = process.arch === "x64" ? ["X64", "linux-x86_64"] : ["ARM64", "linux-arm64"];
  const [release, name] = [join(folder, "owner/quorarium/releases/download/v1.2.3"), `quorarium-1.2.3-${system}`];
  const GITHUB_ACTION_PATH = join(folder, "_actions/owner/quorarium/some/branch");
  for (const path of [release, GITHUB_ACTION_PATH]) mkdirSync(path, { recursive: true });
  writeFileSync(join(GITHUB_ACTION_PATH, "Cargo.toml"), readFileSync("Cargo.toml", "utf8").replace(/^version = .*/m, 'version = "1.2.3"'));
  cpSync(join(built, "quorarium"), join(folder, name, "quorarium"));
  run(release, ["sh", "-c", `tar -czf ${name}.tar.gz -C "${folder}" ${name} && shasum -a 256 *.gz > SHA256SUMS`]);
  const files = Object.fromEntries(["GITHUB_PATH", "GITHUB_OUTPUT", "GITHUB_ENV"].map((file) => [file, join(folder, file)]));
  const github = { ...files, GITHUB_ACTION_PATH, GITHUB_REPOSITORY: "someone/else", GITHUB_SERVER_URL: pathToFileURL(folder).href };
  const variables = { ...github, RUNNER_OS: "Linux", RUNNER_ARCH, RUNNER_TEMP: folder };
  const install = (TAG = "") => run(folder, ["bash", join(checkout, ".github/install-release.sh")], { ...variables, TAG });
  install();
  const bin = readFileSync(files.GITHUB_PATH, "utf8").trim();
  same(readFileSync(files.GITHUB_ENV, "utf8"), `TEST_ASSET_ETCD=${bin}/etcd\n`, "envtest's variable");
  check(run(folder, [join(bin, "etcd"), "--version"]).startsWith("etcd Version: 3."), "the link is the stand-in");
  check(failure(() => install("v9.9.9"))?.stdout.includes("::error::cannot download"), "the input selects the release");
  writeFileSync(join(release, `${name}.tar.gz`), "damaged");
  check(failure(install)?.stdout.includes("FAILED"), "a damaged archive is refused");
  return join(bin, "quorarium");
}

function failure(work) {
  try {
    work();
  } catch (error) {
    return error;
  }
}

async function useLab(program, folder, isFromDist) {
  const lab = spawn(program, ["lab", "--port", "0"], { cwd: folder, stdio: ["pipe", "pipe", "inherit"] });
  let printed = "";
  lab.stdout.on("data", (text) => (printed += text));
  try {
    const [address] = await until("the address", () => printed.match(/http:\S+(?=\s)/));
    const [wasm] = (await (await fetch(address)).text()).match(/page-\w+\.wasm/);
    const responses = await Promise.all(["br", "gzip"].map((coding) => fetch(address + wasm, { headers: { "accept-encoding": coding } })));
    same(responses.map(({ headers }) => headers.get("content-encoding")), [isFromDist ? "br" : null, null], "the encodings");
    const [decoded, plain] = await Promise.all(responses.map(async (response) => Buffer.from(await response.arrayBuffer())));
    check(decoded.equals(plain), "both encodings give the same program");
    await inWindow(async (context) => {
      const visitor = await Visitor.arrive(context, address);
      await visitor.hurry();
      await visitor.output("put greeting hello");
      const first = await visitor.leader();
      await visitor.output("crash leader");
      await until("another leader", async () => (await visitor.leader()) !== first);
      same(await visitor.output("get greeting"), "greeting\nhello", "the key");
    });
  } finally {
    lab.kill();
  }
}

const ways = { "a wheel": fromWheel, "a release, by the GitHub Action": fromAction, "a git URL": fromGit };
inFolders(Object.entries(ways).map(([source, install]) => ({
  claim: `install: the CLI from ${source} serves a web app that survives a leader's crash`,
  test: (folder) => useLab(install(folder), folder, install !== fromGit),
})));
