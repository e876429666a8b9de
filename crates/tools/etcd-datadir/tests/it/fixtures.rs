//! Builds restored, truncated and damaged data directories for the `verify` and `repair` tests.

use crate::machine::{Machine, changed, config, directory};
use bytes::Bytes;
use etcd::membership::{Member, join_context};
use etcd::proto::etcdserverpb::Metadata;
use etcd::request::{KeyValue, Range, Request, RequestId};
use etcd::server::{Input, ServerConfig};
use etcd::snap;
use etcd::wal::{Encoder, SnapshotMark};
use etcd_datadir::{DataDir, DataFile, ExportAs};
use prost::Message as _;

pub(crate) const DB: &str = "member/snap/db";
pub(crate) const WAL: &str = "member/wal/0000000000000000-0000000000000000.wal";

/// The files with their database changed from each place on where some bytes stand.
pub(crate) fn with_db_changed(
    mut files: Vec<DataFile>,
    bytes: &[u8],
    change: impl Fn(&mut [u8]),
) -> Vec<DataFile> {
    let db = files.iter_mut().find(|file| file.path == DB).unwrap();
    *db = changed(db, |all| {
        for at in memchr::memmem::find_iter(all, bytes).collect::<Vec<_>>() {
            change(&mut all[at..]);
        }
    });
    files
}

/// What `etcdctl snapshot restore` makes of a directory's snapshot: the store, a log that begins with
/// the member alone, and a snapshot as of there.
pub(crate) fn restored(source: &DataDir) -> Vec<DataFile> {
    let snapshot = source.export(ExportAs::Snapshot, Vec::new()).unwrap().files;
    let exported = directory(snapshot).export(ExportAs::Directory, Vec::new()).unwrap().files;
    let file = |end: &str| exported.iter().find(|file| file.path.ends_with(end)).unwrap();
    let db = changed(file("db"), |bytes| {
        let name = b"consistent_index";
        let at = bytes.windows(name.len()).position(|bytes| bytes == name).unwrap() + name.len();
        bytes[at..at + 8].copy_from_slice(&1_u64.to_be_bytes());
    });
    let mut begun = snap::decode("", file(".snap").kept().unwrap()).unwrap();
    (begun.metadata.index, begun.metadata.term) = (1, 1);
    let path = "member/snap/0000000000000001-0000000000000001.snap";
    vec![DataFile::new(path, snap::encode(&begun), 0), db, first_log(true)]
}

/// The WAL before the first election. Only a restore writes a vote and a snapshot there.
pub(crate) fn first_log(is_restored: bool) -> DataFile {
    let ServerConfig { id, cluster_id, peers, .. } = config();
    let peer_urls = vec![peers[0].peer_url.clone()];
    let member = Member { id, name: "default".into(), peer_urls, ..Member::default() };
    let context = join_context(&member).into();
    let change = raft::ConfChange { node_id: id, context, ..raft::ConfChange::default() };
    let (entry_type, data) = (raft::EntryType::ConfChange, change.encode());
    let (mut encoder, mut bytes) = (Encoder::new(0), Vec::new());
    encoder.crc_record(&mut bytes);
    let metadata = Metadata { node_id: id, cluster_id };
    encoder.metadata(&metadata.encode_to_vec().into(), &mut bytes);
    encoder.snapshot(&SnapshotMark::default(), &mut bytes);
    encoder.entry(&raft::Entry { entry_type, term: 1, index: 1, data }, &mut bytes);
    let vote = if is_restored { id } else { 0 };
    encoder.hard_state(&raft::HardState { term: 1, vote, commit: 1 }, &mut bytes);
    if is_restored {
        encoder.snapshot(&SnapshotMark::new(1, 1), &mut bytes);
    }
    DataFile::new(WAL, bytes, 64_000_000)
}

/// A server over a restored store with ten versions of a key, and another key.
pub(crate) fn after_a_restore() -> Machine {
    let mut source = Machine::boot(&[]);
    (0..10).for_each(|number| source.put("a", &number.to_string()));
    source.put("b", "kept");
    Machine::boot(&restored(&directory(source.files())))
}

pub(crate) fn listed(directory: &DataDir, revision: i64) -> Vec<KeyValue> {
    let all = Range { range_end: Bytes::from_static(b"\0"), revision, ..Range::default() };
    let mut listing = directory.list(&all).unwrap();
    listing.next_page(i64::MAX).unwrap().unwrap().kvs
}

/// The store of the first files with the log of the later ones.
pub(crate) fn with_later_log(before: Vec<DataFile>, after: Vec<DataFile>) -> DataDir {
    let is_log = |file: &DataFile| file.path.starts_with("member/wal/");
    let store = before.into_iter().filter(|file| !is_log(file));
    directory(store.chain(after.into_iter().filter(is_log)).collect())
}

/// The log's last record of an entry: its offset.
fn last_entry(directory: &DataDir) -> u64 {
    directory.log().filter(|record| record.kind == "entry").last().unwrap().offset
}

/// The files without the log's last entries.
pub(crate) fn cut(mut files: Vec<DataFile>, entries: usize) -> Vec<DataFile> {
    for _ in 0..entries {
        let end = usize::try_from(last_entry(&directory(files.clone()))).unwrap();
        let log = files.iter_mut().find(|file| file.path == WAL).unwrap();
        *log = DataFile::new(WAL, log.kept().unwrap()[..end].to_vec(), log.len());
    }
    files
}

/// What a server makes of files that puts these keys. The first ones may get no answer: to a server whose
/// backend is ahead of its log they are applied.
pub(crate) fn continued_with(
    files: &[DataFile],
    puts: impl IntoIterator<Item = (String, String)>,
) -> Vec<DataFile> {
    let mut machine = Machine::boot(files);
    // Until it leads.
    (0..40).for_each(|_| machine.tick());
    for (number, (key, value)) in (100..).zip(puts) {
        let request = Request::put(key, value);
        machine.input(Input::Request { id: RequestId(number), request });
    }
    machine.files()
}

/// The files with zeros in place of all pages that hold a key.
pub(crate) fn without_pages(mut files: Vec<DataFile>, key: &[u8]) -> Vec<DataFile> {
    let db = files.iter_mut().find(|file| file.path == DB).unwrap();
    let pages = leaves_with(db, key);
    *db = changed(db, |bytes| pages.iter().for_each(|page| bytes[page * 4096..][..4096].fill(0)));
    files
}

/// Pages of a database whose leaves hold this text.
pub(crate) fn leaves_with(db: &DataFile, text: &[u8]) -> Vec<usize> {
    let (bytes, leaf) = (db.kept().unwrap(), [2, 0]);
    let has_it = |page: &[u8]| page[8..10] == leaf && page.windows(text.len()).any(|at| at == text);
    bytes.chunks(4096).enumerate().filter(|(_, page)| has_it(page)).map(|(at, _)| at).collect()
}

/// The database after a disk has lost page writes: each page that differs from `before`, and for which `is_lost` says so,
/// keeps its old contents. The first two pages are the meta pages.
pub(crate) fn with_old_pages(
    db: &DataFile,
    before: &DataFile,
    mut is_lost: impl FnMut(usize) -> bool,
) -> DataFile {
    let (mut new, mut old) = (db.kept().unwrap().to_vec(), before.kept().unwrap().to_vec());
    let len = new.len().max(old.len()).next_multiple_of(4096);
    new.resize(len, 0);
    old.resize(len, 0);
    for (page, (new, old)) in new.chunks_mut(4096).zip(old.chunks(4096)).enumerate() {
        if new != old && is_lost(page) {
            new.copy_from_slice(old);
        }
    }
    DataFile::new(DB, new, db.len())
}

/// Erases the root pages of earlier commits, from which a repair could replay the WAL.
pub(crate) fn without_earlier_commits(mut files: Vec<DataFile>) -> Vec<DataFile> {
    let db = files.iter_mut().find(|file| file.path == DB).unwrap();
    let file = bolt::File::of(db).unwrap();
    let earlier = file.root_pages().filter(|page| *page != file.meta().root);
    *db = changed(db, |bytes| {
        earlier.for_each(|page| bytes[usize::try_from(page).unwrap() * 4096..][..4096].fill(0));
    });
    files
}

/// The ID of a database's last commit.
pub(crate) fn transaction(db: &DataFile) -> u64 {
    bolt::File::of(db).unwrap().meta().transaction
}

/// A database with the digest that `etcdctl snapshot save` appends.
pub(crate) fn as_backup(db: &DataFile) -> DataFile {
    let meta = *bolt::File::of(db).unwrap().meta();
    let mut bytes = db.range(0, meta.high_water * u64::from(meta.page_bytes)).unwrap().to_vec();
    bytes.extend(<sha2::Sha256 as sha2::Digest>::digest(&bytes));
    DataFile::new("backup.db", bytes, 0)
}
