//! Starts three of Debian's ZooKeeper 3.8.0 servers on the files of three simulated servers, each on its own loopback
//! address.

use std::collections::BTreeMap;
use std::fs;
use std::io::{Read as _, Write as _};
use std::net::{Ipv4Addr, TcpStream};
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::time::{Duration, Instant};

use serde_json::Value;

use crate::real::{ours, quorarium, scratch};
use crate::serve::{has_kazoo, python};

pub(crate) const PROGRAM: &str = "/usr/share/java/zookeeper-3.8.0.jar";
pub(crate) const LOGGER: &str = "/usr/share/java/slf4j-simple.jar";
const PATIENCE: Duration = Duration::from_mins(2);

/// n3 stops in the first epoch with a write that no other server has. n1 stops in the second epoch, behind n2.
const SCENARIO: &str = "cluster zookeeper nodes=3 seed=1 snapCount=4
2s expect leader n3
2s create /a 1
2.1s create /a/b 2
2.2s create -s /a/n- 3
2.3s set /a 44
2.4s as lost on n3 create /kept
3s isolate n3
3.1s as lost on n3 create /never
3.5s kill n3
3.6s heal
20s expect leader n2
20s as late on n2 create /second 55555
21s as late on n2 delete /a/b
22s isolate n1
22.1s as late on n2 create /last 6
23s kill all
";

/// A running server, killed on drop.
pub(crate) struct Member {
    child: Child,
    address: Ipv4Addr,
    log: PathBuf,
}

impl Member {
    /// Starts a member of the ensemble `all`, or a standalone server if that is empty.
    pub(crate) fn start(directory: &Path, address: Ipv4Addr, all: &[Ipv4Addr]) -> Member {
        let line = |(id, address)| format!("server.{id}={address}:2888:3888");
        let servers: Vec<String> = (1..).zip(all).map(line).collect();
        Member::spawn(Command::new("java"), directory, address, &servers.join("\n"))
    }

    /// Starts a server with more lines of `zoo.cfg`. The command lacks only Java's arguments.
    pub(crate) fn spawn(
        mut java: Command,
        directory: &Path,
        address: Ipv4Addr,
        lines: &str,
    ) -> Member {
        let settings = format!(
            "dataDir={}\nclientPortAddress={address}\nclientPort=2181\ntickTime=2000\ninitLimit=30\nsyncLimit=30\n\
             admin.enableServer=false\npreAllocSize=64\n{lines}\n",
            directory.display(),
        );
        let (config, log) = (directory.with_extension("cfg"), directory.with_extension("log"));
        fs::write(&config, settings).unwrap();
        let child = java
            .args(["-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-Xmx64m"])
            .args(["-Dzookeeper.jmx.log4j.disable=true", "-cp", &format!("{PROGRAM}:{LOGGER}")])
            .arg("org.apache.zookeeper.server.quorum.QuorumPeerMain")
            .arg(&config)
            .stdout(Stdio::null())
            .stderr(fs::File::create(&log).unwrap())
            .spawn()
            .unwrap();
        Member { child, address, log }
    }

    pub(crate) fn log(&self) -> String {
        fs::read_to_string(&self.log).unwrap()
    }

    fn mode(&self) -> Option<String> {
        let mut stream = TcpStream::connect((self.address, 2181)).ok()?;
        stream.set_read_timeout(Some(Duration::from_secs(5))).ok()?;
        stream.write_all(b"srvr").ok()?;
        let mut answer = String::new();
        stream.read_to_string(&mut answer).ok()?;
        answer.lines().find_map(|line| line.strip_prefix("Mode: ")).map(str::to_owned)
    }

    /// Returns the server's mode once it is serving.
    fn serves(&mut self) -> String {
        self.started().unwrap_or_else(|| panic!("{}", self.log()))
    }

    /// Like `serves`, but returns `None` if the server exits.
    pub(crate) fn started(&mut self) -> Option<String> {
        let begun = Instant::now();
        loop {
            let mode = self.mode();
            if mode.is_some() || self.child.try_wait().unwrap().is_some() {
                return mode;
            }
            assert!(begun.elapsed() < PATIENCE, "{}", self.log());
            std::thread::sleep(Duration::from_millis(100));
        }
    }

    fn tree(&self) -> Tree {
        tree(&self.nodes())
    }

    /// Returns a line of JSON for each node.
    pub(crate) fn nodes(&self) -> Vec<u8> {
        let mut dump = python();
        dump.args(["-c", include_str!("kazoo_tree.py"), &format!("{}:2181", self.address)]);
        let output = dump.output().unwrap();
        assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
        output.stdout
    }
}

impl Drop for Member {
    fn drop(&mut self) {
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}

/// The stat of each node.
type Tree = BTreeMap<String, Vec<i64>>;

/// Parses JSON lines, in which a zxid may be hexadecimal.
fn tree(lines: &[u8]) -> Tree {
    let node = |line: &str| {
        let node: Value = serde_json::from_str(line).unwrap();
        let number = |key: &str| {
            let hexadecimal =
                || i64::from_str_radix(node[key].as_str()?.strip_prefix("0x")?, 16).ok();
            node[key].as_i64().or_else(hexadecimal).unwrap_or_else(|| panic!("{key} of {node}"))
        };
        let keys =
            ["czxid", "mzxid", "pzxid", "ctime", "mtime", "version", "cversion", "data_length"];
        (node["path"].as_str().unwrap().to_owned(), keys.map(number).to_vec())
    };
    let nodes = str::from_utf8(lines).unwrap().lines().map(node);
    nodes.filter(|(path, _)| path != "/" && !path.starts_with("/zookeeper")).collect()
}

/// Whether ZooKeeper, Java and kazoo are installed. Prints a message if not.
pub(crate) fn has_programs() -> bool {
    reference::found(Path::new(PROGRAM).exists(), "ZooKeeper 3.8")
        && reference::program("Java", Command::new("java").arg("-version"), "version")
        && has_kazoo()
}

/// The folders of the three servers.
fn exported(name: &str) -> [PathBuf; 3] {
    let folder = scratch(name);
    let (scenario, out) = (folder.join("run.scn"), folder.join("out"));
    fs::write(&scenario, SCENARIO).unwrap();
    let [scenario, to] = [&scenario, &out].map(|path| path.to_str().unwrap());
    ours(&["run", scenario, "--json", "--export-node", "all", "--out", to]);
    ["n1", "n2", "n3"].map(|node| out.join(node))
}

#[test]
fn an_exported_member_has_its_id_and_epochs_and_nothing_wrong() {
    for (directory, (id, epoch)) in
        exported("ensemble-verified").iter().zip([(1, 2), (2, 2), (3, 1)])
    {
        let directory = directory.to_str().unwrap();
        let summary = ours(&["inspect", directory, "--json"]);
        let numbers =
            ["server_id", "accepted_epoch", "current_epoch"].map(|key| summary[key].as_i64());
        assert_eq!(numbers, [id, epoch, epoch].map(Some), "{summary}");
        let found = ours(&["verify", directory, "--as", "3.8.0", "--json"]);
        assert_eq!(found["verdict"], "boots");
        for list in ["damage", "lost", "warnings"] {
            assert!(found[list].as_array().is_none_or(Vec::is_empty), "{found}");
        }
    }
}

#[test]
#[ignore = "long tier: needs a real ZooKeeper"]
fn real_servers_boot_from_simulated_ones_elect_and_have_an_equal_tree() {
    if !has_programs() {
        return;
    }
    let directories = exported("ensemble-real");
    let read =
        |at: usize| tree(&quorarium(&["tree", directories[at].to_str().unwrap(), "--json"]).stdout);
    let expected = read(1);
    assert!(expected.contains_key("/last") && !expected.contains_key("/never"), "{expected:?}");
    assert!(!read(0).contains_key("/last") && read(2).contains_key("/never"));

    let addresses = [(); 3].map(|()| reference::own_address());
    let start = |at: usize| Member::start(&directories[at], addresses[at], &addresses);
    // Start n1 last, or it could win the election before n2 is up. Also, a 3.8.0 leader stalls for `initLimit` if its
    // first follower acknowledges a DIFF transaction before NEWLEADER.
    let (mut second, mut third) = (start(1), start(2));
    assert_eq!([second.serves(), third.serves()], ["leader", "follower"]);
    let mut first = start(0);
    assert_eq!(first.serves(), "follower");
    for member in &[first, second, third] {
        assert_eq!(member.tree(), expected, "{}", member.log());
        assert!(!member.log().contains("mismatch"), "{}", member.log());
    }
}
