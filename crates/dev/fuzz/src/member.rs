//! A fuzz target that damages a valid etcd data directory (a database and its WAL) and then repairs it.
//!
//! Each four bytes of input describe one corruption: the file (one byte), the offset (two bytes) and the bits to flip
//! (one byte). The top bit of the first input byte selects one of two data directories.

use std::sync::LazyLock;

use bytes::Bytes;
use etcd::membership::{Member, join_context};
use etcd::mvcc::Bucket;
use etcd::proto::etcdserverpb::{InternalRaftRequest, Metadata, RequestHeader};
use etcd::proto::rpc;
use etcd::wal::{Encoder, SnapshotMark};
use etcd_datadir::{DataDir, DataFile};
use prost::Message as _;

const DB: &str = "member/snap/db";
const WAL: &str = "member/wal/0000000000000000-0000000000000000.wal";
const OWN_ID: u64 = 7;
/// The number of entries in the WAL, and the number already applied to the database.
const ENTRIES: u64 = 60;
const APPLIED: u64 = 50;
/// Maximum number of corruptions per input.
const PLACES: usize = 8;

/// The state that a server would serve: the current revision, the compacted revision and each bucket's contents.
type Held = (i64, i64, Vec<Vec<(Bytes, Bytes)>>);

struct Whole {
    files: Vec<DataFile>,
    held: Held,
}

/// Two undamaged directories: one from a founding member, and one whose WAL could follow a snapshot restore.
static WHOLE: LazyLock<[Whole; 2]> = LazyLock::new(|| {
    [2, 1].map(|term| {
        let files = files(term);
        let held = held(&files).expect("an undamaged directory has a state");
        Whole { files, held }
    })
});

/// Verifies and repairs the damaged directory. If the repair reports no discarded data and no warnings, the result must
/// equal the original state.
pub(crate) fn damaged(bytes: &[u8]) {
    let whole = &WHOLE[usize::from(bytes.first().is_some_and(|first| *first >= 0x80))];
    let mut files = whole.files.clone();
    for place in bytes.as_chunks::<4>().0.iter().take(PLACES) {
        let count = files.len();
        let file = &mut files[usize::from(place[0]) % count];
        let mut bytes = file.range(0, file.len()).expect("it lies in memory").to_vec();
        let at = usize::from(u16::from_le_bytes([place[1], place[2]])) % bytes.len();
        bytes[at] ^= place[3];
        *file = DataFile::new(file.path.clone(), bytes, file.len());
    }
    let Ok(directory) = DataDir::from_files(files) else { return };
    let _ = directory.verify(None);
    let Ok(repaired) = directory.repair(None, 0, Vec::new()) else { return };
    let found = held(&repaired.files).expect("what is repaired has a state");
    if repaired.discarded.is_empty() && repaired.warnings.is_empty() {
        assert!(found == whole.held, "something is gone without a word: {:?}", repaired.done);
    }
}

fn held(files: &[DataFile]) -> Option<Held> {
    let state = DataDir::from_files(files.to_vec()).ok()?.state().ok()?;
    let store = state.store();
    let buckets = [Bucket::Key, Bucket::Lease, Bucket::AuthRoles, Bucket::Alarm];
    let rows = buckets.map(|bucket| store.backend().bucket(bucket)).into();
    Some((store.revision(), store.compact_revision(), rows))
}

/// Builds a WAL with entries in `term`, and a database with the first `APPLIED` entries applied.
fn files(term: u64) -> Vec<DataFile> {
    let alone = DataDir::from_files([DataFile::new(WAL, log(APPLIED, term), 0)]).expect("a log");
    let made =
        alone.repair(None, 0, Vec::new()).expect("a log that begins with its store makes it");
    let db = made.files.into_iter().find(|file| file.path == DB).expect("it has a database");
    let db = db.range(0, db.len()).expect("it lies in memory");
    vec![DataFile::new(DB, db, 0), DataFile::new(WAL, log(ENTRIES, term), 0)]
}

fn log(entries: u64, term: u64) -> Vec<u8> {
    let (mut encoder, mut bytes) = (Encoder::new(0), Vec::new());
    encoder.crc_record(&mut bytes);
    let metadata = Metadata { node_id: OWN_ID, cluster_id: 9 };
    encoder.metadata(&metadata.encode_to_vec().into(), &mut bytes);
    encoder.snapshot(&SnapshotMark::default(), &mut bytes);
    for index in 1..=entries {
        encoder.entry(&entry(index, term), &mut bytes);
    }
    encoder.hard_state(&raft::HardState { term, vote: OWN_ID, commit: entries }, &mut bytes);
    bytes
}

fn entry(index: u64, term: u64) -> raft::Entry {
    if index == 1 {
        let urls = vec!["http://localhost:2380".to_owned()];
        let member =
            Member { id: OWN_ID, name: "one".into(), peer_urls: urls, ..Member::default() };
        let context = join_context(&member).into();
        let change = raft::ConfChange { node_id: OWN_ID, context, ..raft::ConfChange::default() };
        let entry_type = raft::EntryType::ConfChange;
        return raft::Entry { entry_type, term: 1, index, data: change.encode() };
    }
    let header = Some(RequestHeader { id: index, ..RequestHeader::default() });
    let request = InternalRaftRequest { header, ..request(index) };
    raft::Entry { term, index, ..raft::Entry::normal(request.encode_to_vec()) }
}

/// Returns the request for entry `index`. Together, the requests cover each kind of stored state.
fn request(index: u64) -> InternalRaftRequest {
    let nothing = InternalRaftRequest::default();
    let put = |key: String, lease| rpc::PutRequest {
        key: key.into(),
        value: format!("value {index}").into(),
        lease,
        ..rpc::PutRequest::default()
    };
    match index {
        10 => {
            let grant = rpc::LeaseGrantRequest { id: 77, ttl: 3600 };
            InternalRaftRequest { lease_grant: Some(grant), ..nothing }
        }
        11 => InternalRaftRequest { put: Some(put("leased".into(), 77)), ..nothing },
        30 => {
            let compaction = rpc::CompactionRequest { revision: 15, physical: true };
            InternalRaftRequest { compaction: Some(compaction), ..nothing }
        }
        _ if index.is_multiple_of(7) => {
            let key = format!("key {}", index - 3).into();
            let delete_range = Some(rpc::DeleteRangeRequest { key, ..Default::default() });
            InternalRaftRequest { delete_range, ..nothing }
        }
        _ if index.is_multiple_of(5) => {
            InternalRaftRequest { put: Some(put("hot".into(), 0)), ..nothing }
        }
        _ => InternalRaftRequest { put: Some(put(format!("key {index}"), 0)), ..nothing },
    }
}
