//! Detects whether a set of files is a data directory, a snapshot file or a bare database.

use ordered::Set;
use phrase::Say;
use serde::Serialize;

use super::gardener;
use crate::{DataDir, DataDirError, DataFile};
use bolt::PIECE_BYTES;
use etcd::snap::SnapName;
use etcd::wal::SegmentName;
use etcd_fields::masking::masked_name;

/// The WAL's path in an etcd data directory.
pub(crate) const WAL_DIRECTORY: &str = "member/wal/";
/// The path of the snapshots and the backend in an etcd data directory.
pub(crate) const SNAP_DIRECTORY: &str = "member/snap/";

/// The kind of input.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Say)]
#[serde(rename_all = "kebab-case")]
pub enum Kind {
    /// A member's data directory.
    #[say("etcd data directory")]
    Etcd,
    /// The output of `etcdctl snapshot save`: a bbolt file followed by its SHA-256.
    #[say("etcd snapshot file")]
    EtcdSnapshot,
    /// A bare bbolt file.
    #[say("bbolt file")]
    Bbolt,
}

/// Whether a path names the backend or a received `.snap.db`. These files are read on demand.
pub fn is_database(path: &str) -> bool {
    let name = path.rsplit('/').next().unwrap_or(path);
    name == "db" || name.ends_with(".snap.db")
}

/// Whether a single file may be a database. Any name qualifies unless it names a WAL segment or `.snap` file.
pub fn may_be_database(path: &str) -> bool {
    let name = path.rsplit('/').next().unwrap_or(path);
    SegmentName::parse(name).is_none() && SnapName::parse(name).is_none()
}

/// Whether a file manager created the file, such as macOS `._name` files, `__MACOSX` or folder view settings.
pub(crate) fn is_of_desktop(path: &str) -> bool {
    let name = path.rsplit('/').next().unwrap_or(path);
    path.split('/').any(|part| part == "__MACOSX")
        || name.starts_with("._")
        || matches!(name, ".DS_Store" | "Thumbs.db" | "desktop.ini")
}

/// The location of a data directory among the input files.
#[derive(Debug, Default)]
pub(crate) struct Root {
    /// The path prefix to strip from the input files.
    pub(crate) outside: String,
    /// The path prefix to add if only part of a data directory was given.
    pub(crate) missing: &'static str,
}

/// The metadata record with the cluster ID is among this many first records.
const MANY_RECORDS: usize = 4;

/// The prefixes that are missing if the input is `member`, the WAL directory or the snapshot directory.
const PARTS: [&str; 3] = ["member/", WAL_DIRECTORY, SNAP_DIRECTORY];

/// The detected input and its location.
pub(crate) enum DetectedInput {
    /// A directory or a database.
    Here(Kind, Root),
    /// The only database, which is compressed.
    Packed(DataFile),
}

/// Finds a directory, or else the only database.
pub(crate) fn recognise(files: &[DataFile]) -> Result<DetectedInput, DataDirError> {
    if let Some(root) = etcd(files, "")? {
        return Ok(DetectedInput::Here(Kind::Etcd, root));
    }
    match files {
        [file] if is_bbolt(file) => {
            return Ok(DetectedInput::Here(database_kind(file), Root::default()));
        }
        _ => {}
    }
    for missing in PARTS {
        if let Some(root) = etcd(files, missing)? {
            return Ok(DetectedInput::Here(Kind::Etcd, root));
        }
    }
    let databases: Vec<&DataFile> = files.iter().filter(|file| has_database(file)).collect();
    let only = match (gardener::newest_full(files), &databases[..]) {
        // An older snapshot must not replace a newer one that cannot be read.
        (Some(full), _) if !has_database(full) => return Err(unreadable_full(full)),
        (_, []) => return Err(nothing_in(files)),
        (_, [only]) => *only,
        (Some(full), several) if several.iter().all(|it| gardener::is_full(it)) => full,
        (_, several) => {
            let paths = several.iter().map(|file| file.path.clone()).collect();
            return Err(DataDirError::Databases { paths });
        }
    };
    if !is_bbolt(only) {
        return Ok(DetectedInput::Packed(only.clone()));
    }
    Ok(DetectedInput::Here(database_kind(only), Root { outside: only.path.clone(), missing: "" }))
}

/// Bytes of a non-database file to show in the error. A failed backup often contains an error message.
const HEAD_BYTES: u64 = 48;

/// How every `SQLite` database starts.
const SQLITE: &[u8] = b"SQLite format 3\0";

fn unreadable_full(file: &DataFile) -> DataDirError {
    match (gardener::unsupported_compression(file), nothing_in(std::slice::from_ref(file))) {
        (Some(format), _) => DataDirError::Compression { path: file.path.clone(), format },
        (None, DataDirError::NotFound { .. }) => DataDirError::NotFull { path: file.path.clone() },
        (None, error) => error,
    }
}

/// Builds the error for input without a database. It names a failed backup if there is one.
fn nothing_in(files: &[DataFile]) -> DataDirError {
    if let Some(file) = files.iter().find(|file| archive::is_encrypted(file)) {
        return DataDirError::Encrypted { path: file.path.clone() };
    }
    let is_meant = |file: &&DataFile| {
        let name = file.path.rsplit('/').next().unwrap_or_default();
        // An empty folder has no file name.
        (files.len() == 1 && !name.is_empty())
            || [".db", "snapshot", "backup"].iter().any(|part| name.contains(part))
    };
    let empty = |file: &DataFile| {
        let is_packed_zeros = archive::packed_head(file).is_some_and(|head| is_zeros(&head));
        let unpacked = is_packed_zeros.then(|| archive::unpack(file).ok()).flatten();
        let content = unpacked.as_ref().and_then(|files| files.first()).unwrap_or(file);
        has_only_zeros(content)
            .then(|| DataDirError::Empty { path: file.path.clone(), len: content.len() })
    };
    let other = |file: &DataFile| {
        let head =
            file.head(HEAD_BYTES).ok().filter(|_| file.path.rsplit('.').next() == Some("db"))?;
        // In a Secret's manifest, the values follow `data:`.
        let end = head.windows(5).position(|word| word == b"data:").unwrap_or(head.len());
        let head = masked_name(&head[..end]).escape_ascii().to_string();
        Some(DataDirError::NoDatabase { path: file.path.clone(), len: file.len(), head })
    };
    let is_sqlite = |file: &&DataFile| {
        let head = archive::packed_head(file).map(Into::into);
        head.or_else(|| file.head(HEAD_BYTES).ok()).is_some_and(|head| head.starts_with(SQLITE))
    };
    if let Some(file) = files.iter().filter(is_meant).find(is_sqlite) {
        return DataDirError::Sqlite { path: file.path.clone() };
    }
    let failed = files.iter().filter(is_meant).find_map(|file| empty(file).or_else(|| other(file)));
    failed.unwrap_or(DataDirError::NotFound { files: files.len() })
}

fn has_only_zeros(file: &DataFile) -> bool {
    let is_zero = |at: u64| {
        file.range(at, PIECE_BYTES.min(file.len() - at)).is_ok_and(|piece| is_zeros(&piece))
    };
    (0..file.len().div_ceil(PIECE_BYTES)).all(|piece| is_zero(piece * PIECE_BYTES))
}

fn is_zeros(bytes: &[u8]) -> bool {
    bytes.iter().all(|byte| *byte == 0)
}

/// Finds the only etcd data directory, assuming that the paths lack the prefix `missing`. Directories nested inside it,
/// such as backups, are ignored.
fn etcd(files: &[DataFile], missing: &'static str) -> Result<Option<Root>, DataDirError> {
    let roots = files.iter().filter_map(|file| etcd_root(&file.path, missing));
    let roots: Set<String> = roots.collect();
    let Some(outside) = roots.first().cloned() else { return Ok(None) };
    if roots.iter().all(|root| root.starts_with(&outside)) {
        return Ok(Some(Root { outside, missing }));
    }
    let roots: Vec<String> = roots.into_iter().collect();
    let clusters = roots.iter().map(|root| cluster_of(files, root)).collect();
    Err(DataDirError::Several { roots, clusters })
}

/// Reads the cluster ID of the directory at `root` from its first WAL segment.
fn cluster_of(files: &[DataFile], root: &str) -> Option<u64> {
    let own = files.iter().filter(|file| file.path.starts_with(root));
    let own = own.filter_map(|file| file.clone().below(root));
    let directory = DataDir::from_files(own).ok()?;
    directory.log().take(MANY_RECORDS).find_map(|record| record.cluster_id)
}

/// Returns the data directory's path prefix if `path` is an etcd file.
fn etcd_root(path: &str, missing: &str) -> Option<String> {
    let (folder, name) = path.split_at(path.rfind('/').map_or(0, |slash| slash + 1));
    let home = if SegmentName::parse(name).is_some() {
        WAL_DIRECTORY
    } else if SnapName::parse(name).is_some() || (name == "db" && missing.is_empty()) {
        SNAP_DIRECTORY
    } else {
        return None;
    };
    let root = folder.strip_suffix(home.strip_prefix(missing)?)?;
    (root.is_empty() || root.ends_with('/')).then(|| root.to_string())
}

/// Tells a snapshot file, which ends with a 32-byte digest, from a bare bbolt file.
fn database_kind(file: &DataFile) -> Kind {
    if file.len() % 512 == 32 { Kind::EtcdSnapshot } else { Kind::Bbolt }
}

/// What a meta page has at [`MAGIC_OFFSET`].
const MAGIC: [u8; 4] = 0xED0C_DAED_u32.to_le_bytes();
const MAGIC_OFFSET: u64 = 16;

/// Whether a file is an etcd backup, including a failed or encrypted one. `snapshot.db` is also ZooKeeper's name for the
/// snapshot of transaction 0xdb, so that name does not count in `version-2` or with ZooKeeper's magic number.
pub fn is_backup(file: &DataFile) -> bool {
    let mut parts = file.path.rsplit('/');
    let name = parts.next().unwrap_or_default();
    let is_named = (matches!(name, "snapshot.db" | "snapshot.db.gz")
        || (name.starts_with("snapshot.") && archive::is_encrypted(file)))
        && parts.next() != Some("version-2");
    let head = || archive::packed_head(file).or_else(|| Some(file.head(4).ok()?.to_vec()));
    has_database(file) || (is_named && !head().is_some_and(|head| head.starts_with(b"ZKSN")))
}

/// Whether a file is a database, compressed or not, by its first meta page. For a `.db` file, the second meta page also
/// counts.
fn has_database(file: &DataFile) -> bool {
    let has_magic = |head: &[u8]| head.get(16..20) == Some(&MAGIC);
    let is_named = file.path.rsplit(['.', '/']).next() == Some("db");
    file.head(MAGIC_OFFSET + 4).is_ok_and(|head| has_magic(&head))
        || (is_named && is_bbolt(file))
        || archive::packed_head(file).is_some_and(|head| has_magic(&head))
}

/// Whether a bbolt meta page is at offset 0 or at any possible offset of page 1.
fn is_bbolt(file: &DataFile) -> bool {
    let pages = std::iter::once(0).chain((9..=16).map(|bits| 1_u64 << bits));
    let magic =
        |page: u64| file.range(page + MAGIC_OFFSET, 4).is_ok_and(|bytes| bytes[..] == MAGIC);
    pages.into_iter().any(magic)
}
