//! Errors from locating a data directory among files.

use archive::ArchiveError;
use disk::DiskError;
use ordered::Set;
use phrase::{Phrase, Say, say};

/// The files do not contain exactly one data directory or database.
#[derive(Debug, Clone, PartialEq, Eq, Say, thiserror::Error)]
pub enum DataDirError {
    /// No file belongs to a known server.
    #[say(
        "no data directory found: no member/wal/*.wal or member/snap/db (etcd), no bbolt file, \
         no version-2/log.* or snapshot.* (ZooKeeper); files examined: {files}"
    )]
    NotFound {
        /// The number of files examined.
        files: usize,
    },
    /// A file looks like a backup by its name, but is empty or all zeros.
    #[say("{}: if this is a backup, it failed. Use an older backup or take a new one", empty(path, *len))]
    Empty {
        /// Path of the file.
        path: String,
        /// Length of the file in bytes.
        len: u64,
    },
    /// A file is named like a database but has other contents.
    #[say("{path} is not an etcd database: it has {len} bytes and begins with `{head}`")]
    NoDatabase {
        /// Path of the file.
        path: String,
        /// Length of the file in bytes.
        len: u64,
        /// The first bytes, escaped.
        head: String,
    },
    /// The file is an `SQLite` database.
    #[say(
        "{path} is an SQLite database, not an etcd database. k3s and k0s write such a file through kine; open it \
         with `sqlite3`"
    )]
    Sqlite {
        /// Path of the file.
        path: String,
    },
    /// The file is encrypted with age.
    #[say("{path} is encrypted with age; run `age --decrypt` first")]
    Encrypted {
        /// Path of the file.
        path: String,
    },
    /// A Gardener snapshot has a compression that is not supported.
    #[say(
        "{path} is compressed with {format}, and only gzip is supported; decompress the files first"
    )]
    Compression {
        /// Path of the file.
        path: String,
        /// The name of the compression.
        format: &'static str,
    },
    /// The newest of Gardener's full snapshots has other contents.
    #[say("{path} is the newest full snapshot, but it is not an etcd database; name an older one")]
    NotFull {
        /// Path of the file.
        path: String,
    },
    /// There is no data directory, but there are several databases, as in a directory of snapshots.
    #[say("found several databases and no data directory; choose one: {}", first_of(paths))]
    Databases {
        /// The paths of the candidates.
        paths: Vec<String>,
    },
    /// There is no data directory or database, but there are several archives.
    #[say("found several archives and no data directory; choose one: {}", first_of(paths))]
    Archives {
        /// The paths of the candidates.
        paths: Vec<String>,
    },
    /// More than one data directory.
    #[say("{}", several(roots, clusters))]
    Several {
        /// The paths of the candidates.
        roots: Vec<String>,
        /// The cluster ID of each directory, if its WAL has one.
        clusters: Vec<Option<u64>>,
    },
    /// The only database is compressed and cannot be unpacked.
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

/// Maximum number of paths in an error message.
const SHOWN: usize = 20;

/// The first paths, and how many more there are.
pub(crate) fn first_of(paths: &[String]) -> Phrase {
    let shown = paths[..paths.len().min(SHOWN)].join(", ");
    let more = paths.len().saturating_sub(SHOWN);
    if more == 0 { shown.into() } else { say!("{shown} and {more} more") }
}

/// Describes several data directories, with the number of clusters if there is more than one.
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
