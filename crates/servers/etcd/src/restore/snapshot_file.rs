//! Implements `etcdutl snapshot restore` and `etcdutl defrag`.
//!
//! Errors have etcdutl's messages. Source: etcd release-3.5, `etcdutl/snapshot/v3_snapshot.go`.

use std::error::Error;

use bolt::{Build, Db, DbOptions, File};
use bytes::Bytes;
use disk::Disk;
use files::DataFile;
use ordered::Map;
use sha2::{Digest as _, Sha256};

use super::{DATABASE, REVISION_END, RaftState, bump_row};
use crate::flags::InitialCluster;
use crate::membership::{Cluster, join_context};
use crate::mvcc::{Bucket, DatabaseStatus};
use crate::proto::etcdserverpb::Metadata;
use crate::snap::DIGEST_BYTES;

/// The options of a restore.
#[derive(Clone, Debug)]
pub struct Restore {
    /// The members of the new cluster.
    pub cluster: InitialCluster,
    /// `--skip-hash-check`.
    pub skips_hash_check: bool,
    /// `--bump-revision` with `--mark-compacted`, or 0.
    pub bump: i64,
    /// Whether the directory is for etcd 3.5 or later.
    pub is_since_3_5: bool,
}

/// The result of a restore.
#[derive(Clone, Debug)]
pub struct Restored {
    /// The files of the new directory.
    pub files: Vec<DataFile>,
    /// The snapshot's last revision, before any bump.
    pub revision: i64,
}

/// Turns a snapshot file into the data directory of one member of a new cluster.
pub fn restore(snapshot: &Bytes, options: &Restore) -> Result<Restored, String> {
    let database = without_digest(snapshot, options.skips_hash_check)?;
    let file = open(database.clone())?;
    let revision = DatabaseStatus::of(&file).map_err(|error| error.to_string())?.revision;
    let raised = revision.checked_add(options.bump).filter(|raised| *raised < REVISION_END);
    let raised = raised.ok_or("--bump-revision is too large: the result must be below 2^62")?;
    let bumped = (options.bump > 0).then_some(raised);

    let mut cluster = Cluster::default();
    for member in &options.cluster.members {
        cluster
            .add(member.id, join_context(member).as_bytes())
            .map_err(|error| error.to_string())?;
    }
    let members = &options.cluster.members;
    let state = RaftState {
        ids: Metadata { node_id: options.cluster.own_id, cluster_id: options.cluster.cluster_id() },
        cluster: &cluster,
        // etcdutl counts one log entry for each member.
        applied: raft::EntryId { index: members.len() as u64, term: 1 },
        vote: (1, members[0].id),
        tail: &[],
        is_since_3_5: options.is_since_3_5,
    };
    let database = rewritten(&database, &state, bumped).map_err(|error| error.to_string())?;
    Ok(Restored { files: vec![state.snap_file(), database, state.wal_file()], revision })
}

/// Changes a copy of the database in one transaction. Its free pages stay, so a restore frees no space.
fn rewritten(
    database: &[u8],
    state: &RaftState<'_>,
    bumped: Option<i64>,
) -> Result<DataFile, Box<dyn Error>> {
    let mut disk = Disk::new(u64::MAX);
    let id = disk.create("/db")?;
    disk.write(id, 0, database)?;
    let mut db = Db::open(&disk, id, DbOptions::default())?;
    let mut tx = db.begin();
    let changes = [
        (Bucket::Members, state.member_rows()),
        (Bucket::MembersRemoved, Vec::new()),
        (Bucket::Meta, state.meta_rows(bumped)),
        (Bucket::Key, bumped.map(bump_row).into_iter().collect()),
    ];
    for (bucket, rows) in changes {
        let (root, name) = (tx.root(), bucket.name().as_bytes());
        if matches!(bucket, Bucket::Members | Bucket::MembersRemoved)
            && tx.bucket(root, name).is_some()
        {
            tx.delete_bucket(root, name)?;
        }
        let bucket = tx.create_bucket_if_missing(root, name)?;
        rows.into_iter().try_for_each(|(key, value)| tx.put(bucket, &key, value))?;
    }
    db.commit(tx, &mut disk)?.wait(&mut db, &mut disk)?;
    Ok(DataFile::new(DATABASE, disk.read_range(id, 0..db.size_bytes())?, disk.len(id)))
}

/// Returns a database without its free pages.
pub fn defragmented(database: Bytes) -> Result<Vec<u8>, String> {
    copy(&open(database)?)
}

/// Whether a snapshot file ends with a SHA-256 that does not match it.
pub fn has_wrong_digest(snapshot: &Bytes) -> bool {
    snapshot.len() % 512 == DIGEST_BYTES && without_digest(snapshot, false).is_err()
}

/// Checks and removes the SHA-256 that `snapshot save` appends. A copied database has none.
fn without_digest(snapshot: &Bytes, skips_check: bool) -> Result<Bytes, String> {
    if snapshot.len() % 512 != DIGEST_BYTES {
        let missing = || "snapshot missing hash but --skip-hash-check=false".to_owned();
        return skips_check.then(|| snapshot.clone()).ok_or_else(missing);
    }
    let database = snapshot.slice(..snapshot.len() - DIGEST_BYTES);
    let (expected, found) = (&snapshot[database.len()..], Sha256::digest(&database));
    if skips_check || expected == &found[..] {
        return Ok(database);
    }
    Err(format!("expected sha256 {expected:?}, got {:?}", &found[..])
        .replace(", ", " ")
        .replace("] ", "], "))
}

fn open(database: Bytes) -> Result<File, String> {
    let len = database.len() as u64;
    File::open(database, len).map_err(|_| "invalid database".to_owned())
}

/// Copies every bucket.
fn copy(file: &File) -> Result<Vec<u8>, String> {
    let buckets = read(file).map_err(|problem| problem.to_string())?;
    let mut bytes = Vec::new();
    let mut build = Build::begin(&mut bytes);
    let mut write = |(name, rows): (Bytes, Map<Bytes, Bytes>)| {
        build.bucket(&name)?;
        rows.iter().try_for_each(|(key, value)| build.put(key, value))
    };
    let written = buckets.into_iter().try_for_each(&mut write);
    written.and_then(|()| build.finish()).map_err(|error| error.to_string())?;
    Ok(bytes)
}

fn read(file: &File) -> Result<Map<Bytes, Map<Bytes, Bytes>>, bolt::Problem> {
    let (mut buckets, mut names) = (Map::new(), file.root().cursor());
    while let Some(name) = names.next()? {
        let Some(bucket) = names.bucket()? else { continue };
        let (mut rows, mut cursor) = (Map::new(), bucket.cursor());
        while let Some(item) = cursor.next()? {
            rows.insert(item.key, item.value);
        }
        buckets.insert(name.key, rows);
    }
    Ok(buckets)
}
