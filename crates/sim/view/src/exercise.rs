//! An attempt at an exercise: the terminal, the goals and the debrief.

use phrase::{Phrase, Text, text};
use serde::{Deserialize, Serialize};

/// The line that stands for Ctrl-C in an attempt. No time passes after it.
pub const INTERRUPT: &str = "^C";

/// What the terminal's `help` prints. Unlike the output of real programs, the web app translates it.
pub const HELP: Text = text!(
    "\
Servers    etcd $N2 [FLAG]…    starts n2 in the background; it logs to n2.log
           ps, kill [-9] PID, wait PID
Clients    etcdctl, etcdutl    both have --help
           curl n2:2379/health, /metrics, /livez, /readyz, /version
Files      ls, find, cp -a, mv, rm -r, mkdir
Text       cat, head, tail, grep, egrep, cut, sort, tr, wc, tee, echo, seq
Time       date, sleep SECONDS, time COMMAND, timeout SECONDS etcdctl watch KEY
Variables  $N1, $N2, …         each server's usual flags
           $P1, $P2, …         the process IDs that the servers had at first
           $ALL, $CLUSTER      the values for --endpoints and --initial-cluster
Syntax     quotes, #, \\, A=b, export, $A, $(…), $((…)), |, ;, &&, ||, >, 2>&1, &, $!, $?
           <<EOF, {a,b}, {1..3}, *, ~, set -e, exit, for A in …; do …; done

The hosts are n1, n2 and so on, or 127.46.0.1, 127.46.0.2 and so on. localhost is n1.
As in real etcd, a --listen-… URL needs the address, not the name.
There are no conditions, functions, other loops, editors, jq, ssh, sudo or systemctl.
"
);

/// An exercise after some command lines. A terminal session is an exercise without goals.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ExerciseView {
    /// The title.
    pub title: String,
    /// The alert.
    pub alert: String,
    /// What else the operator knows.
    pub position: String,
    /// The goals.
    pub goals: Vec<String>,
    /// The hints.
    pub hints: Vec<String>,
    /// A repair that passes.
    pub solution: Vec<String>,
    /// The lines so far.
    pub entries: Vec<TerminalEntry>,
    /// Whether the last line is waiting for Ctrl-C.
    pub is_blocked: bool,
    /// The time that passes after each line.
    pub pause_ns: u64,
    /// The variables and files that Tab completes.
    pub names: Vec<String>,
    /// The result of the check, until the next line.
    pub verdict: Option<Verdict>,
    /// In a rehearsal, the state after the last line.
    pub backup: Option<BackupVerdict>,
}

/// Whether the servers serve the data of the user's backup.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct BackupVerdict {
    /// Whether the backup matches its checksum, and every server with a quorum has all of its keys.
    pub is_passed: bool,
    /// The result in one sentence.
    pub headline: Phrase,
    /// The number of keys, and what was not checked.
    pub detail: Phrase,
}

/// One command line and its output.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct TerminalEntry {
    /// The line as it was typed.
    pub line: String,
    /// One or two words for the timeline.
    pub label: String,
    /// The output. A piece with `true` is from the standard error.
    pub output: Vec<(bool, String)>,
}

/// The result of checking a repair.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Verdict {
    /// For each goal, why it is not met.
    pub misses: Vec<Option<Phrase>>,
    /// The result in one sentence.
    pub headline: Phrase,
    /// What that means for clients.
    pub consequence: Phrase,
    /// The first lost writes, each with its revision and with where it was stored.
    pub lost: Vec<(String, i64, Phrase)>,
    /// The number of further lost writes.
    pub more_lost: usize,
    /// The lines that lost more writes than the goals allow, each with its index and with what it did.
    pub blames: Vec<(usize, Phrase)>,
    /// What the exercise teaches. It is given after a pass, and after a loss of writes.
    pub advice: Option<String>,
}

impl Verdict {
    /// Whether all goals are met.
    pub fn is_passed(&self) -> bool {
        self.misses.iter().all(Option::is_none)
    }
}
