//! What an operator does on the host that runs all servers: starts a server with flags, and changes files.
//!
//! ```text
//! stop n3
//! file move n3.etcd n3.old
//! snapshot restore snapshot.db --data-dir=n3.etcd
//! start n3 --election-timeout=2000
//! ```
//!
//! `sim::host` describes the files.

use std::fmt;

use phrase::text;
use serde::Serialize;

use super::error::Problem;
use super::word::{Words, quoted};
use super::{Action, Context, Group, Node, Verb};
use crate::engine::{RestoreOptions, ServerFlags};
use crate::path::PATH_BYTES_MAX;

/// One action on the host. A relative path starts in the home directory.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub enum HostAction {
    /// Starts a server with these flags, which it keeps for later restarts.
    Start(Node, ServerFlags),
    /// Copies a file or directory to a path. Directories are merged.
    Copy(String, String),
    /// Renames a file or directory.
    Move(String, String),
    /// Removes a file or directory.
    Remove(String),
    /// Creates a directory and its parents.
    MakeDirectory(String),
    /// Defragments the database in a stopped server's data directory.
    Defragment(String),
    /// Creates a data directory from a snapshot file.
    Restore(String, RestoreOptions),
}

pub(crate) const VERBS: &[Verb] = &[
    Verb {
        name: "start",
        group: Group::Machines,
        usage: "start SERVER [--FLAG=VALUE]…",
        help: text!("starts a stopped server with etcd's flags, which later restarts keep"),
        example: "start n2 --election-timeout=2000",
        parse: |words, context| {
            let node = words.node(context)?;
            Ok(Action::Host(HostAction::Start(node, ServerFlags::parse(words)?)))
        },
    },
    Verb {
        name: "file",
        group: Group::Disks,
        usage: "file copy PATH PATH · file move PATH PATH · file remove PATH · file mkdir PATH · file defrag PATH",
        help: text!("changes data directories, such as `n2.etcd`, and snapshot files"),
        example: "file copy n2.etcd n2.copy",
        parse: file,
    },
];

fn file(words: &mut Words, _: Context) -> Result<Action, Problem> {
    let known = ["copy", "move", "remove", "mkdir", "defrag"];
    let verb = words.one_of(&known, text!("problem" => "unknown command"))?;
    let first = path(words)?;
    Ok(Action::Host(match verb.as_str() {
        "copy" => HostAction::Copy(first, path(words)?),
        "move" => HostAction::Move(first, path(words)?),
        "remove" => HostAction::Remove(first),
        "mkdir" => HostAction::MakeDirectory(first),
        _ => HostAction::Defragment(first),
    }))
}

/// Parses a path on the host.
pub(crate) fn path(words: &mut Words) -> Result<String, Problem> {
    let expected = text!("a path such as `n1.etcd`");
    let word = words.expect(expected)?;
    if word.text.is_empty() || word.text.len() > PATH_BYTES_MAX {
        return Err(word.problem(text!("not a path:"), expected));
    }
    Ok(word.text)
}

impl fmt::Display for HostAction {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            HostAction::Start(node, flags) => write!(f, "start {node}{flags}"),
            HostAction::Copy(from, to) => write!(f, "file copy {} {}", quoted(from), quoted(to)),
            HostAction::Move(from, to) => write!(f, "file move {} {}", quoted(from), quoted(to)),
            HostAction::Remove(path) => write!(f, "file remove {}", quoted(path)),
            HostAction::MakeDirectory(path) => write!(f, "file mkdir {}", quoted(path)),
            HostAction::Defragment(path) => write!(f, "file defrag {}", quoted(path)),
            HostAction::Restore(file, options) => {
                write!(f, "snapshot restore {}{options}", quoted(file))
            }
        }
    }
}
