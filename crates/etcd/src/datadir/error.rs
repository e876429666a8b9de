//! Why files are no data directory.

use disk::DiskError;
use files::archive::ArchiveError;
use ordered::Set;
use phrase::{Phrase, Say, say};

/// The files given cannot be inspected.
#[derive(Debug, Clone, PartialEq, Eq, Say, thiserror::Error)]
pub enum DataDirError {
    /// Nothing that any server would have written.
    #[say(
        "no data directory found: no member/wal/*.wal or member/snap/db (etcd), no bbolt file, \
         no version-2/log.* or snapshot.* (ZooKeeper) among {files} files"
    )]
    NotFound {
        /// How many files were looked at.
        files: usize,
    },
    /// No data directory, but a file that should be a backup and has no content.
    #[say("{}: if this is a backup, it failed. Use an older backup or take a new one", empty(path, *len))]
    Empty {
        /// Where it is.
        path: String,
        /// How many zeros it has.
        len: u64,
    },
    /// No data directory, but a file that is named as a database and has something else.
    #[say("{path} is not an etcd database: it has {len} bytes and begins with `{head}`")]
    NoDatabase {
        /// Where it is.
        path: String,
        /// Its length.
        len: u64,
        /// Its first bytes, escaped.
        head: String,
    },
    /// No data directory, but databases among other files, such as a folder of snapshots.
    #[say("found several databases and no data directory; choose one: {}", first_of(paths))]
    Databases {
        /// Where they are.
        paths: Vec<String>,
    },
    /// Neither a data directory nor a database, but archives that may contain one.
    #[say("found several archives and no data directory; choose one: {}", first_of(paths))]
    Archives {
        /// Where they are.
        paths: Vec<String>,
    },
    /// More than one data directory.
    #[say("{}", several(roots, clusters))]
    Several {
        /// Where they are.
        roots: Vec<String>,
        /// The cluster of each, as far as its log contains it.
        clusters: Vec<Option<u64>>,
    },
    /// The only database is packed, and cannot be unpacked.
    #[say("{0}")]
    Packed(#[from] ArchiveError),
    /// The simulated disk cannot be read.
    #[say("{0}")]
    Disk(#[from] DiskError),
}

fn empty(path: &str, len: u64) -> Phrase {
    if len == 0 {
        say!("{path} is empty (0 bytes)")
    } else {
        say!("{path} has only zeros ({len} bytes)")
    }
}

/// Paths that an error lists.
const SHOWN: usize = 20;

/// The first paths, and how many more there are.
pub(super) fn first_of(paths: &[String]) -> Phrase {
    let shown = paths[..paths.len().min(SHOWN)].join(", ");
    let more = paths.len().saturating_sub(SHOWN);
    if more == 0 { shown.into() } else { say!("{shown} and {more} more") }
}

/// How many clusters the directories are of, if it is more than one.
fn several(roots: &[String], clusters: &[Option<u64>]) -> Phrase {
    let different: Set<u64> = clusters.iter().copied().flatten().collect();
    let (count, different) = (roots.len(), different.len());
    let named = named(roots, clusters, different < 2);
    if different < 2 {
        say!("{count} data directories found, choose one: {named}")
    } else {
        say!("{count} data directories found from {different} clusters, choose one: {named}")
    }
}

/// The directories, with their clusters if these differ.
fn named(roots: &[String], clusters: &[Option<u64>], is_one: bool) -> Phrase {
    let name = |(root, cluster): (&String, &Option<u64>)| match cluster {
        Some(cluster) if !is_one => say!("{root} (cluster {cluster:x})"),
        _ => root.into(),
    };
    Phrase::list(roots.iter().zip(clusters).map(name))
}
