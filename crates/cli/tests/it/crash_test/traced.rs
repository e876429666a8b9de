//! Runs real servers under `strace`. Their writes, resizes, syncs and renames must be the crash test's unmarked rows, in
//! the same order, except as [`DIFFERENCES`] says.
//!
//! A call is a verb and a kind of file, such as `sync db`. Consecutive writes to one file count as one, as in the grid.

use std::fs;
use std::io::{BufRead as _, BufReader, Write as _};
use std::path::PathBuf;
use std::process::{Command, Stdio};
use std::time::Duration;

use disk::Operation;
use reference::Etcd;
use sim::Scenario;
use sim::view::CrashOptions;
use sim_tools::crash_test::{Calls, CrashTest, DIFFERENCES, Subject};

use crate::real::{self, Server, scratch};
use crate::real_ensemble::{self, Member};
use crate::serve::python;

const SYSTEM_CALLS: &str = "trace=/^(p?write.*|f(data)?sync|rename.*|ftruncate|fallocate)$";
/// A server has finished an action if it makes no call for this long. etcd commits every 100 ms.
const QUIET: Duration = Duration::from_secs(1);

/// Creates the znode of each input line in one session, and prints a line when it is ready for the next.
const CLIENT: &str = "import sys, kazoo.client
client = kazoo.client.KazooClient(sys.argv[1], timeout=40)
client.start()
print(flush=True)
for path in sys.stdin:
    print(client.create(path.strip(), b'x'), flush=True)";

/// The trace of one server.
struct Trace {
    data: PathBuf,
    /// The number of calls that belong to earlier actions.
    taken: usize,
}

impl Trace {
    fn new(name: &str) -> Option<Trace> {
        let data = scratch(&format!("traced-{name}")).canonicalize().unwrap().join("data");
        reference::program("strace", Command::new("strace").arg("-V"), "version")
            .then_some(Trace { data, taken: 0 })
    }

    /// With `-D`, the server is the child process, so killing the child ends both programs.
    fn command(&self, program: &str) -> Command {
        let mut command = Command::new("strace");
        command.args(["-D", "-f", "-y", "-s0", "--seccomp-bpf", "-e", SYSTEM_CALLS, "-o"]);
        command.arg(self.data.with_extension("trace")).arg(program);
        command
    }

    /// Waits until the server is idle, and returns its new calls.
    fn take(&mut self) -> Vec<String> {
        let mut before = None;
        loop {
            let text = fs::read_to_string(self.data.with_extension("trace")).unwrap();
            let mut calls: Vec<String> = text.lines().filter_map(|line| self.parse(line)).collect();
            // strace ends a line when the call returns, or continues it later if another thread interrupts.
            let is_blocked = !text.ends_with('\n')
                || text.matches("<unfinished").count() > text.matches("resumed>").count();
            if before == Some(calls.len()) && !is_blocked {
                let first = std::mem::replace(&mut self.taken, calls.len());
                return calls.split_off(first);
            }
            before = Some(calls.len());
            std::thread::sleep(QUIET);
        }
    }

    /// Parses a line such as `17 fsync(8</data/member/wal>) = 0`. The last path of a rename is the new name.
    fn parse(&self, line: &str) -> Option<String> {
        let (_, rest) = line.rsplit_once(&format!("{}/", self.data.display()))?;
        let verb = match line.split_whitespace().nth(1)?.split_once('(')?.0 {
            "fsync" | "fdatasync" => "sync",
            "ftruncate" | "fallocate" => "resize",
            // ZooKeeper pads its log by writing one byte at the new end.
            "pwrite64" if rest.contains("..., 1, ") => "resize",
            name if name.starts_with("rename") => "rename",
            _ => "write",
        };
        Some(call(verb, rest.split(['>', '"']).next()?))
    }
}

fn call(verb: &str, path: &str) -> String {
    let name = path.rsplit('/').next().unwrap();
    let kind = match name.split('.').collect::<Vec<_>>()[..] {
        [_, "wal"] => "segment",
        ["db", "tmp", _] => "copy",
        [_, "snap"] | ["snapshot", ..] => "snapshot",
        [_, "tmp"] => "spare",
        _ => name,
    };
    format!("{verb} {kind}")
}

/// Returns the calls of the unmarked rows in a crash test of the last line.
fn simulated(cluster: &str, lines: &[&str]) -> Vec<String> {
    let lines: Vec<String> =
        (3..).zip(lines).map(|(second, line)| format!("{second}s {line}")).collect();
    let text = format!("cluster {cluster} nodes=1\n{}", lines.join("\n"));
    let subject = Subject::of_scenario(&Scenario::parse(&text).unwrap(), None).unwrap();
    let crash_test = CrashTest::new(subject, &CrashOptions { only: None, skipped: None }).unwrap();
    let unmarked = crash_test.operations().filter(|(row, _)| !row.is_extra);
    let calls = unmarked.filter_map(|(_, recorded)| {
        let verb = match recorded.operation {
            Operation::Write => "write",
            Operation::SetLen => "resize",
            Operation::Rename => "rename",
            Operation::SyncFile | Operation::SyncDir => "sync",
            Operation::Create | Operation::Remove => return None,
        };
        Some(call(verb, &recorded.path))
    });
    calls.collect()
}

/// Moves the calls of other threads to the end, and merges consecutive writes.
fn normalize(calls: &mut Vec<String>, allowed: &[Calls]) {
    calls.sort_by_key(|call| {
        allowed.iter().position(|one| matches!(one, Calls::Concurrent(own) if own == call))
    });
    calls.dedup_by(|next, first| next == first && first.starts_with("write"));
}

/// Compares the calls of an action, and returns them.
fn compare(engine: &str, action: &str, mut real: Vec<String>, mut ours: Vec<String>) -> String {
    let differences = DIFFERENCES.iter().filter(|one| one.engine == engine);
    let allowed: Vec<Calls> = differences.map(|one| one.calls).collect();
    normalize(&mut real, &allowed);
    normalize(&mut ours, &allowed);
    for calls in allowed {
        if let Calls::Missing(command, missing) = calls
            && command == action
        {
            let at = real.windows(missing.len()).position(|calls| calls == missing);
            let at = at.unwrap_or_else(|| panic!("{action}: {missing:?} is not in {real:?}"));
            real.drain(at..at + missing.len());
        }
    }
    assert_eq!(real, ours, "{action}");
    real.join(", ")
}

/// Starts etcd 3.5, and returns the start of the matching `cluster` line too.
fn traced_etcd(name: &str, flags: &[&str]) -> Option<(Server, Trace, String)> {
    let etcd = Etcd::v3_5().filter(|_| real::has_programs())?;
    let mut trace = Trace::new(name)?;
    let mut server = Server::spawn(trace.command(etcd.program), &trace.data, "n1", flags);
    server.wait();
    trace.take();
    Some((server, trace, format!("etcd version={}", etcd.version)))
}

#[test]
#[ignore = "long tier: needs real etcd and strace"]
fn trace_of_etcd_matches_a_put_a_snapshot_a_compaction_and_a_defragmentation() {
    let Some((server, mut trace, cluster)) = traced_etcd("etcd", &["--snapshot-count=5"]) else {
        return;
    };
    let mut lines = Vec::new();
    // Startup takes four entries, so the second put exceeds the snapshot count.
    for (line, sign) in [
        ("put a 1", "sync segment"),
        ("put a 2", "sync snapshot"),
        ("compact 3", "sync db"),
        ("defrag", "rename db"),
    ] {
        server.ctl(&line.split(' ').collect::<Vec<_>>());
        lines.push(line);
        let ours = simulated(&format!("{cluster} snapshot-count=5"), &lines);
        assert!(compare("etcd", line, trace.take(), ours).contains(sign), "{line}");
    }
}

#[test]
#[ignore = "long tier: needs real etcd and strace"]
fn trace_of_etcd_matches_a_wal_cut() {
    let Some((server, mut trace, cluster)) = traced_etcd("cut", &[]) else { return };
    let value = trace.data.with_extension("value");
    fs::write(&value, vec![b'x'; 900_000]).unwrap();
    let put = || {
        let output = server.ctl_with_input(&["put", "a"], fs::File::open(&value).unwrap().into());
        assert!(output.status.success(), "{output:?}");
    };
    // No flag sets the segment size. The 72nd value exceeds 64 MB.
    (0..71).for_each(|_| put());
    trace.take();
    put();
    let mut real = trace.take();
    let mut ours =
        simulated(&format!("{cluster} segment=1MB"), &["load put key=a value=900KB count=1"; 2]);
    // The databases differ in size, so they grow at different times.
    for calls in [&mut real, &mut ours] {
        calls.retain(|call| !call.ends_with(" db"));
    }
    assert!(compare("etcd", "put", real, ours).contains("rename segment"));
}

/// Compares the creation of each znode, whose calls must include the given one.
fn compare_zookeeper(setting: &str, znodes: &[(&str, &str)]) {
    let Some(mut trace) = Trace::new(setting).filter(|_| real_ensemble::has_programs()) else {
        return;
    };
    let address = reference::own_address();
    let mut server = Member::spawn(trace.command("java"), &trace.data, address, setting);
    assert!(server.started().is_some(), "{}", server.log());
    let mut client = python();
    client.args(["-c", CLIENT, &format!("{address}:2181")]);
    let mut client = client.stdin(Stdio::piped()).stdout(Stdio::piped()).spawn().unwrap();
    let mut responses = BufReader::new(client.stdout.take().unwrap()).lines();
    responses.next().unwrap().unwrap();
    trace.take();
    // A read opens the simulated session.
    let mut lines = vec!["ls /".to_owned()];
    for (path, sign) in znodes {
        writeln!(client.stdin.as_ref().unwrap(), "{path}").unwrap();
        responses.next().unwrap().unwrap();
        lines.push(format!("create {path} x"));
        let ours = simulated(
            &format!("zookeeper {setting}"),
            &lines.iter().map(String::as_str).collect::<Vec<_>>(),
        );
        assert!(compare("zookeeper", path, trace.take(), ours).contains(sign), "{path}");
    }
    client.wait().unwrap();
}

#[test]
#[ignore = "long tier: needs real ZooKeeper and strace"]
fn trace_of_zookeeper_matches_a_write_a_snapshot_and_a_log_roll() {
    compare_zookeeper("snapCount=1000", &[("/write", "sync log.1")]);
    // This count leaves no room for chance: every second transaction rolls the log.
    compare_zookeeper("snapCount=2", &[("/snapshot", "write snapshot"), ("/roll", "resize log.3")]);
}
