// Has real servers write the archives in this folder, and saves their responses as the contents. See README.md.

import { execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { connect, createServer } from "node:net";
import { homedir, tmpdir } from "node:os";
import { setTimeout as sleep } from "node:timers/promises";
import { fileURLToPath } from "node:url";

const HERE = fileURLToPath(new URL(".", import.meta.url));
const HOST = "127.0.0.1";
const ETCD_3_5 = `${process.env.CARGO_HOME ?? `${homedir()}/.cargo`}/etcd-3.5/bin/etcd-3.5`;
const JAVA = ["-cp", "/usr/share/java/zookeeper.jar", "-Dzookeeper.jmx.log4j.disable=true"];
// The caller's ETCD_ and Java variables must not configure the servers.
const env = { PATH: process.env.PATH, TZ: "UTC" };
const servers = [];

const run = (program, args, input) => execFileSync(program, args, { env, input, encoding: "utf8", stdio: "pipe" });
const start = (program, args) => servers.push(spawn(program, args, { env, stdio: "ignore" }));

async function stop(signal) {
  for (const server of servers.splice(0)) if (server.kill(signal)) await once(server, "exit");
}

async function freePorts(count) {
  const listeners = Array.from({ length: count }, () => createServer().listen(0, HOST));
  await Promise.all(listeners.map((listener) => once(listener, "listening")));
  const ports = listeners.map((listener) => listener.address().port);
  for (const listener of listeners) listener.close();
  return ports;
}

async function retry(action, attempts = 60) {
  try {
    return await action();
  } catch (error) {
    if (attempts === 1) throw error;
    await sleep(500);
    return retry(action, attempts - 1);
  }
}

async function etcd(program, names, flags = []) {
  const urls = (await freePorts(2 * names.length)).map((port) => `http://${HOST}:${port}`);
  const peers = urls.splice(names.length);
  const cluster = names.map((name, i) => `${name}=${peers[i]}`).join();
  names.forEach((name, i) => start(program, [
    `--name=${name}`, `--data-dir=data/${name}`, `--initial-cluster=${cluster}`, ...flags,
    `--listen-client-urls=${urls[i]}`, `--advertise-client-urls=${urls[i]}`,
    `--listen-peer-urls=${peers[i]}`, `--initial-advertise-peer-urls=${peers[i]}`,
  ]));
  const ctl = (args, input) => run("etcdctl", [`--endpoints=${urls[0]}`, "--write-out=json", ...args], input);
  // A linearizable read returns once the member has applied every earlier write.
  const sync = () => urls.forEach((url) => run("etcdctl", [`--endpoints=${url}`, "get", "key"]));
  await retry(sync);

  // etcdctl cannot choose a lease ID, and JSON.parse would round a generated ID.
  for (const ID of [1, 2]) await fetch(`${urls[0]}/v3/lease/grant`, { method: "POST", body: `{"ID":${ID},"TTL":900}` });
  for (const ID of [1, 2]) ctl(["put", `/locks/${ID}`, "held", `--lease=${ID}`]);
  for (let i = 0; i < 24; i++) ctl(["put", `/config/${i % 6}`, `value ${i} `.repeat(i < 18 ? 60 : 1)]);
  ctl(["del", "/config/0"]);
  ctl(["compact", "--physical", "12"]);
  const backup = names.length > 1 ? readEtcd(ctl) : undefined;
  if (backup) ctl(["snapshot", "save", "data/backup.db"]);
  ctl(["put", "/marker", "damage here"]);
  ctl(["put", "/binary"], Buffer.from([0, 255, 10, 128]));
  ctl(["lease", "revoke", "2"]);
  ctl(["txn"], 'version("/config/0") = "0"\n\nput /config/0 again\ndel /config/1\n\nput /failed yes\n\n');
  sync();
  return { ...readEtcd(ctl), backup };
}

function readEtcd(ctl) {
  const query = (...args) => JSON.parse(ctl(args));
  const { header: { revision }, kvs } = query("get", "", "--from-key");
  const { hash, compact_revision } = query("endpoint", "hashkv")[0].HashKV;
  const ttl = (id) => query("lease", "timetolive", id.toString(16))["granted-ttl"];
  const leases = query("lease", "list").leases.map(({ id }) => ({ id, ttl: ttl(id) }));
  const { version } = query("endpoint", "status")[0].Status;
  return { version, hashkv: { hash, revision, compact_revision }, leases, kvs };
}

async function zookeeper() {
  const [port] = await freePorts(1);
  writeFileSync("zoo.cfg", [
    "dataDir=./data/n1", `clientPortAddress=${HOST}`, `clientPort=${port}`, "admin.enableServer=false",
    "snapCount=16", "preAllocSize=16", "minSessionTimeout=900000", "maxSessionTimeout=900000",
  ].join("\n"));
  start("java", [...JAVA, "org.apache.zookeeper.server.ZooKeeperServerMain", "zoo.cfg"]);
  const status = async () => (await connect(port, HOST).end("srvr").toArray()).join("");
  const version = await retry(async () => (await status()).match(/version: ([\d.]+)/)[1]);
  // Without `quit`, zkCli leaves its session open, so the ephemeral znode remains.
  const client = [...JAVA, "org.apache.zookeeper.ZooKeeperMain", "-waitforconnection", "-server", `${HOST}:${port}`];
  const cli = (commands) => run("java", client, `${commands.join("\n")}\n`);
  cli([
    "create /config first", "create /queue jobs", "create -e /lock held",
    ...Array.from({ length: 4 }, (_, i) => `create -s /queue/job- job${i}`),
    ...Array.from({ length: 24 }, (_, i) => `set /config value${i}`),
    "create /marker 'damage here'", "delete /queue/job-0000000001", "setAcl /config world:anyone:r",
  ]);

  const paths = cli(["ls -R /"]).match(/^\/.*/gm).sort();
  return { version, znodes: paths.map((path) => parseZnode(path, cli([`get -s ${path}`]))) };
}

// `get -s` prints a line of data, and then a line for each field of the stat.
function parseZnode(path, output) {
  const znode = { path, data: btoa(output.match(/^(.*)\ncZxid = /m)[1]) };
  for (const [, name, text] of output.matchAll(/^(\w+) = (.*)$/gm)) {
    if (name.endsWith("time")) znode[name] = Date.parse(text) / 1000;
    else znode[name] = text.startsWith("0x") ? text : Number(text);
  }
  return znode;
}

async function save(name, signal, write) {
  const folder = mkdtempSync(`${tmpdir()}/real-directories-`);
  try {
    process.chdir(folder);
    mkdirSync("data");
    const contents = await write();
    await stop(signal);
    // etcd preallocates 64 MB for each WAL segment. A sparse archive stores only the length of those zeros.
    run("cp", ["-r", "--sparse=always", "data", name]);
    const anonymous = ["--owner=0", "--group=0", "--numeric-owner", "--mtime=@0", "--sort=name"];
    run("tar", ["--format=gnu", "--sparse", ...anonymous, "-czf", `${HERE}${name}.tar.gz`, name]);
    writeFileSync(`${HERE}${name}.json`, `${JSON.stringify(contents).replace(/(?<=[[,])\{/g, "\n  {")}\n`);
  } finally {
    await stop("SIGKILL");
    rmSync(folder, { recursive: true });
  }
}

await save("etcd-3.4", "SIGTERM", () => etcd("etcd", ["n1"], ["--snapshot-count=15"]));
// The long batch interval leaves the last write only in the WAL.
await save("etcd-3.5-killed", "SIGKILL", () => etcd(ETCD_3_5, ["n1"], ["--backend-batch-interval=1h"]));
await save("etcd-3.5-cluster", "SIGTERM", () => etcd(ETCD_3_5, ["n1", "n2", "n3"]));
await save("zookeeper-3.8", "SIGKILL", zookeeper);
