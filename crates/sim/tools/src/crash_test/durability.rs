//! What a [crash test](crate::crash_test) needs from an engine: its disk operations in words, and its data.

use std::ops::RangeInclusive;

use disk::{DiskError, Operation, Recorded};
use phrase::{Phrase, Text, say};
use sim::engine::{ServerEvent, Settings};
use sim::machine::{Machine, ServerStatus};
use sim::scenario::ClusterSpec;

/// An engine's part of a crash test.
pub(crate) struct Durability {
    /// Completes the sentence "The power fails before n1 can …".
    pub(crate) describe: fn(&Operated<'_>) -> Phrase,
    /// Adds what an event of a startup says about the server's files.
    pub(crate) note_recovered: fn(&ServerEvent, &mut Recovered),
    /// Whether a serving server, the first argument, has applied all that the leader has.
    pub(crate) has_caught_up: fn(&ServerStatus, &ServerStatus) -> bool,
    /// Returns how long a server may hold back a write to its disk.
    pub(crate) delay_ns: fn(&Settings) -> u64,
    /// Whether the servers compact their history without a request.
    pub(crate) compacts_itself: fn(&Settings) -> bool,
    /// Explains an exit message that a power cut can cause although no fsync is missing.
    pub(crate) known_exit: fn(&str) -> Option<Text>,
    /// Says how the real server would start from the same files, if that differs from what the machine's server did.
    pub(crate) difference: fn(&ClusterSpec, &Machine, &Recovered) -> Option<Text>,
    /// The start of a command line that a new client runs.
    pub(crate) new_client: &'static str,
    /// The command that writes a key.
    pub(crate) write: &'static str,
    /// The key that the test writes after a recovery.
    pub(crate) probe_key: &'static str,
    /// Says that a recovered write was in the stored state.
    pub(crate) from_state: Text,
    /// Says that a recovered write was replayed.
    pub(crate) from_log: Text,
}

impl Durability {
    pub(super) fn of(spec: &ClusterSpec) -> &'static Durability {
        match spec.engine {
            Settings::Etcd(_) => &super::etcd::DURABILITY,
            Settings::Zookeeper(_) => &super::zookeeper::DURABILITY,
        }
    }
}

/// How far the files of a server reached when it started, as log positions.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Recovered {
    /// The database or the snapshot.
    pub(crate) state: u64,
    pub(crate) log: u64,
    /// Whether the server deleted a log file that it could not read.
    pub(crate) has_removed_log: bool,
}

/// A disk operation, and what is known about the step that made it.
pub(crate) struct Operated<'a> {
    pub(crate) recorded: &'a Recorded,
    /// The operations just before and after it in the same step.
    pub(crate) previous: Option<&'a Recorded>,
    pub(crate) next: Option<&'a Recorded>,
    /// The log entries that it writes.
    pub(crate) entries: Option<RangeInclusive<u64>>,
    /// The machine after the step.
    pub(crate) machine: &'a Machine,
    pub(crate) settings: &'a Settings,
}

impl Operated<'_> {
    /// Returns the name of the file or directory.
    pub(crate) fn name(&self) -> &str {
        name_of(&self.recorded.path)
    }

    pub(crate) fn is_booting(&self) -> bool {
        self.machine.server().is_some_and(|server| server.is_booting())
    }

    /// Describes the operation by its file name only.
    pub(crate) fn plainly(&self) -> Phrase {
        let name = shortened(self.name());
        let is_below = |other: &Recorded| {
            other.operation == Operation::SyncDir && other.path.starts_with(&self.recorded.path)
        };
        let is_directory = matches!(
            self.machine.disk.open(&self.recorded.path),
            Err(DiskError::IsADirectory { .. })
        );
        match self.recorded.operation {
            Operation::Create if is_directory => say!("create its directories"),
            Operation::Create => say!("disk operation" => "create {name}"),
            Operation::Write => say!("disk operation" => "write {name}"),
            Operation::SetLen => say!("disk operation" => "resize {name}"),
            Operation::Remove => say!("disk operation" => "delete {name}"),
            Operation::SyncFile => say!("disk operation" => "fsync {name}"),
            Operation::SyncDir if self.previous.is_some_and(is_below) => {
                say!("fsync the directories above it")
            }
            Operation::SyncDir => say!("disk operation" => "fsync the directory {name}/"),
            Operation::Rename => {
                let from = shortened(name_of(self.recorded.from.as_deref().unwrap_or_default()));
                say!("disk operation" => "rename {from} to {name}")
            }
        }
    }
}

fn name_of(path: &str) -> &str {
    path.rsplit('/').next().unwrap_or(path)
}

/// Drops the zeros that pad the numbers in a file name.
pub fn shortened(name: &str) -> String {
    let part = |part: &str| match part.strip_prefix("0000") {
        Some(rest) => {
            let (number, extension) = rest.split_at(rest.find('.').unwrap_or(rest.len()));
            format!("…{:0>1}{extension}", number.trim_start_matches('0'))
        }
        None => part.to_owned(),
    };
    name.split('-').map(part).collect::<Vec<_>>().join("-")
}
