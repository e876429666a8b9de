//! Recognising what a set of files is.

use ordered::Set;
use phrase::Say;
use serde::Serialize;

use super::{DataDir, DataDirError, DataFile};
use crate::bolt::PIECE_BYTES;
use crate::snap::SnapName;
use crate::wal::SegmentName;

/// Where an etcd data directory keeps its log.
pub(super) const WAL_DIRECTORY: &str = "member/wal/";
/// Where it keeps snapshots and the backend.
pub(super) const SNAP_DIRECTORY: &str = "member/snap/";

/// What the files are.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Say)]
#[serde(rename_all = "kebab-case")]
pub enum Kind {
    /// A member's data directory.
    #[say("etcd data directory")]
    Etcd,
    /// What `etcdctl snapshot save` wrote: a bbolt file and its SHA-256.
    #[say("etcd snapshot file")]
    EtcdSnapshot,
    /// A bare bbolt file.
    #[say("bbolt file")]
    Bbolt,
}

/// Whether a file of a data directory is a database by its name, received ones too: those are read
/// where they lie.
pub fn is_database(path: &str) -> bool {
    let name = path.rsplit('/').next().unwrap_or(path);
    name == "db" || name.ends_with(".snap.db")
}

/// Whether a file that comes alone may be a database, which any name will do for but that of a log
/// segment or a `.snap` file.
pub fn may_be_database(path: &str) -> bool {
    let name = path.rsplit('/').next().unwrap_or(path);
    SegmentName::parse(name).is_none() && SnapName::parse(name).is_none()
}

/// Whether a file manager has left the file: `._name` beside each file that macOS packs or copies, its folder
/// `__MACOSX` in archives, and records of how a folder is shown.
pub(super) fn is_of_desktop(path: &str) -> bool {
    let name = path.rsplit('/').next().unwrap_or(path);
    path.split('/').any(|part| part == "__MACOSX")
        || name.starts_with("._")
        || matches!(name, ".DS_Store" | "Thumbs.db" | "desktop.ini")
}

/// Where a directory lies among the files.
#[derive(Debug, Default)]
pub(super) struct Root {
    /// What the paths of its files begin with in the source.
    pub(super) outside: String,
    /// What they begin with in the directory instead, where only a part of it was given.
    pub(super) missing: &'static str,
}

/// More records than come before the one that names a segment's cluster.
const MANY_RECORDS: usize = 4;

/// What is missing in front of a path in `member`, in the folder of the log, in that of snapshots.
const PARTS: [&str; 3] = ["member/", WAL_DIRECTORY, SNAP_DIRECTORY];

/// What was recognised, and where it lies.
pub(super) enum Found {
    /// A directory or a database.
    Here(Kind, Root),
    /// The only database, which is packed.
    Packed(DataFile),
}

/// Finds a directory, or else the only database.
pub(super) fn recognise(files: &[DataFile]) -> Result<Found, DataDirError> {
    if let Some(root) = etcd(files, "")? {
        return Ok(Found::Here(Kind::Etcd, root));
    }
    match files {
        [file] if is_bbolt(file) => return Ok(Found::Here(database_kind(file), Root::default())),
        _ => {}
    }
    for missing in PARTS {
        if let Some(root) = etcd(files, missing)? {
            return Ok(Found::Here(Kind::Etcd, root));
        }
    }
    let mut databases = files.iter().filter(|file| has_database(file));
    let Some(only) = databases.next() else { return Err(nothing_in(files)) };
    let others: Vec<String> = databases.map(|file| file.path.clone()).collect();
    if !others.is_empty() {
        let paths = std::iter::once(only.path.clone()).chain(others).collect();
        return Err(DataDirError::Databases { paths });
    }
    if !is_bbolt(only) {
        return Ok(Found::Packed(only.clone()));
    }
    Ok(Found::Here(database_kind(only), Root { outside: only.path.clone(), missing: "" }))
}

/// Bytes that an error shows of a file that is no database: often an error message was saved in its place.
const HEAD_BYTES: u64 = 48;

/// The error for files without a database: a failed backup is named.
fn nothing_in(files: &[DataFile]) -> DataDirError {
    let is_meant = |file: &&DataFile| {
        let name = file.path.rsplit('/').next().unwrap_or_default();
        files.len() == 1 || [".db", "snapshot", "backup"].iter().any(|part| name.contains(part))
    };
    let empty = |file: &DataFile| {
        let is_packed_zeros = files::archive::packed_head(file).is_some_and(|head| is_zeros(&head));
        let unpacked = is_packed_zeros.then(|| files::archive::unpack(file).ok()).flatten();
        let content = unpacked.as_ref().and_then(|files| files.first()).unwrap_or(file);
        has_only_zeros(content)
            .then(|| DataDirError::Empty { path: file.path.clone(), len: content.len() })
    };
    let other = |file: &DataFile| {
        let head =
            file.head(HEAD_BYTES).ok().filter(|_| file.path.rsplit('.').next() == Some("db"))?;
        let head = head.escape_ascii().to_string();
        Some(DataDirError::NoDatabase { path: file.path.clone(), len: file.len(), head })
    };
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

/// The one etcd directory among the files, if so much of their paths is missing. Others inside it,
/// such as a backup, are files that no server looks at.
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

/// The cluster of the directory in a folder, by the first segment of its log.
fn cluster_of(files: &[DataFile], root: &str) -> Option<u64> {
    let own = files.iter().filter(|file| file.path.starts_with(root));
    let own = own.filter_map(|file| file.clone().below(root));
    let directory = DataDir::from_files(own).ok()?;
    directory.log().take(MANY_RECORDS).find_map(|record| record.cluster_id)
}

/// What stands in front of the directory in the path of a file that only etcd has.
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

/// What a bbolt file is: a snapshot ends with the 32 bytes of its digest.
fn database_kind(file: &DataFile) -> Kind {
    if file.len() % 512 == 32 { Kind::EtcdSnapshot } else { Kind::Bbolt }
}

/// What a meta page has at [`MAGIC_OFFSET`].
const MAGIC: [u8; 4] = 0xED0C_DAED_u32.to_le_bytes();
const MAGIC_OFFSET: u64 = 16;

/// Whether a file is a backup of etcd, a failed one too. `snapshot.db` is ZooKeeper's snapshot of transaction 0xdb only
/// in `version-2`, or if it begins as one.
pub fn is_backup(file: &DataFile) -> bool {
    let mut parts = file.path.rsplit('/');
    let is_named = matches!(parts.next(), Some("snapshot.db" | "snapshot.db.gz"))
        && parts.next() != Some("version-2");
    let head = || files::archive::packed_head(file).or_else(|| Some(file.head(4).ok()?.to_vec()));
    has_database(file) || (is_named && !head().is_some_and(|head| head.starts_with(b"ZKSN")))
}

/// Whether a file among others is a database, packed or not: whatever its name is, by its first bytes; one that is
/// named `.db`, also by its second meta page.
fn has_database(file: &DataFile) -> bool {
    let has_magic = |head: &[u8]| head.get(16..20) == Some(&MAGIC);
    let is_named = file.path.rsplit(['.', '/']).next() == Some("db");
    file.head(MAGIC_OFFSET + 4).is_ok_and(|head| has_magic(&head))
        || (is_named && is_bbolt(file))
        || files::archive::packed_head(file).is_some_and(|head| has_magic(&head))
}

/// Whether the first page, or one that may be the second, is a meta page of bbolt.
fn is_bbolt(file: &DataFile) -> bool {
    let pages = std::iter::once(0).chain((9..=16).map(|bits| 1_u64 << bits));
    let magic =
        |page: u64| file.range(page + MAGIC_OFFSET, 4).is_ok_and(|bytes| bytes[..] == MAGIC);
    pages.into_iter().any(magic)
}
