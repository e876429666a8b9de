//! Merges the versions of one log file, record by record.
//!
//! A log only grows, so a record has the same offset in every copy. The base is the file with ZooKeeper's own name, or
//! else the longest copy. Another version adds the intact records that the base lacks, unless:
//!
//! - It disagrees with the base about any record. It then comes from another history, and adds nothing.
//! - The next log file has reused the zxid.
//! - The base ends as after a leader's `TRUNC`, and no later file shows that the transaction was kept.
//! - The toolkit gave a damaged record a new checksum.

use files::DataFile;
use ordered::Map;
use phrase::{Phrase, say};
use zookeeper::database::Files;
use zookeeper::txnlog::{EndKind, Entries, FRAME_BYTES, HEADER_BYTES, LogFile, Records, scan};
use zookeeper::{FileKind, Zxid, txnlog};

use super::super::Run;
use super::{Role, original};

/// Size of a record's checksum.
const CHECKSUM_BYTES: u64 = 8;

/// What the names of the other files show.
pub(super) struct Bounds<'a> {
    database: &'a Files,
    zxid: Zxid,
}

impl Bounds<'_> {
    pub(super) fn of(database: &Files, zxid: Zxid) -> Bounds<'_> {
        Bounds { database, zxid }
    }

    /// Returns the zxid with which the next log file starts.
    fn next(&self) -> Option<Zxid> {
        self.database.logs.iter().map(|log| log.zxid).find(|zxid| *zxid > self.zxid)
    }

    /// Returns, for each epoch, the last zxid that a file is named after. An epoch has no gaps, so the server has kept
    /// every transaction of the epoch up to it.
    fn confirmed(&self) -> Map<i64, Zxid> {
        let Files { snapshots, logs } = self.database;
        let mut last = Map::<i64, Zxid>::new();
        for zxid in snapshots.iter().map(|one| one.zxid).chain(logs.iter().map(|one| one.zxid)) {
            let known = last.get_or_default(zxid.epoch());
            *known = zxid.max(*known);
        }
        last
    }
}

/// The result of a merge.
pub(super) struct Merged {
    /// The log, under the path of the base.
    pub(super) file: DataFile,
    /// What each version contributed.
    pub(super) roles: Vec<(String, Role)>,
    /// Warnings about records that are kept although their checksum may have been recomputed.
    pub(super) doubts: Vec<Phrase>,
}

/// An intact record of one version.
#[derive(Clone, Copy)]
struct Held<'a> {
    file: &'a DataFile,
    offset: u64,
    length: u64,
    zxid: Zxid,
    /// Another version that has the same bytes with a checksum that does not match them.
    damaged_in: Option<&'a DataFile>,
}

impl Held<'_> {
    fn end(&self) -> u64 {
        self.offset + self.length
    }

    fn is_same(&self, other: &Held<'_>) -> bool {
        let bytes = |held: &Held<'_>| held.file.range(held.offset, held.length);
        self.offset == other.offset && bytes(self) == bytes(other)
    }

    /// Whether this is the true record in the place of a record with a recomputed checksum.
    fn corrects(&self, other: &Held<'_>) -> bool {
        (self.offset, self.length) == (other.offset, other.length)
            && (self.damaged_in.is_none() && other.damaged_in.is_some())
    }
}

struct Merge<'a> {
    base: &'a DataFile,
    /// The records of the result, sorted by offset.
    records: Vec<Held<'a>>,
    /// The end of the base's last intact record.
    base_end: u64,
    /// The version that provides the bytes after `base_end`, so that damage there stays visible.
    tail: &'a DataFile,
    next: Option<Zxid>,
    /// [`Bounds::confirmed`], if the base ends as after a `TRUNC`.
    confirmed: Option<Map<i64, Zxid>>,
}

/// Merges one or more uncompressed versions.
pub(super) fn of(mut versions: Vec<DataFile>, bounds: &Bounds<'_>) -> Merged {
    if let [file] = &versions[..] {
        let roles = vec![(file.path.clone(), Role::Renamed)];
        return Merged { file: file.clone(), roles, doubts: Vec::new() };
    }
    let is_copy = |file: &DataFile| file.path != original(&file.path, FileKind::Log, bounds.zxid);
    ordered::sort_by_key(&mut versions, |file| {
        (is_copy(file), is_toolkit_output(&file.path), std::cmp::Reverse(scan::last_marker(file)))
    });
    let mut read = read(&versions, bounds.zxid).into_iter();
    let (base, records) = (&versions[0], read.next().unwrap_or_default());
    let base_end = records.last().map_or(0, Held::end);
    // `TRUNC` also cuts off the preallocated space.
    let is_truncated = bounds.zxid.epoch() > 0 && base_end > 0 && base_end == base.len();
    let confirmed = is_truncated.then(|| bounds.confirmed());
    let mut merge = Merge { base, records, base_end, tail: base, next: bounds.next(), confirmed };
    let mut roles = vec![(base.path.clone(), Role::Renamed)];
    let copies = versions[1..].iter().zip(read);
    roles.extend(copies.map(|(file, records)| (file.path.clone(), merge.add(file, &records))));
    let doubts = merge.records.iter().filter_map(doubt).collect();
    Merged { file: merge.file(), roles, doubts }
}

/// Whether `zkTxnLogToolkit.sh -r` has named a file.
pub(super) fn is_toolkit_output(path: &str) -> bool {
    path.rsplit('/').next().is_some_and(|name| name.split('.').any(|part| part == "fixed"))
}

/// Returns the intact records of each version.
fn read(versions: &[DataFile], zxid: Zxid) -> Vec<Vec<Held<'_>>> {
    let (mut all, mut mismatches) = (Vec::new(), Map::<u64, Vec<&DataFile>>::new());
    for file in versions {
        let (log, mut intact) = (LogFile { zxid, file: file.clone() }, Vec::new());
        for record in Records::new(&log) {
            let (offset, length) = (record.offset, record.length);
            match record.what.map(|logged| logged.header.zxid) {
                Ok(zxid) => intact.push(Held { file, offset, length, zxid, damaged_in: None }),
                Err(EndKind::Checksum { .. }) => mismatches.get_or_default(offset).push(file),
                Err(_) => {}
            }
        }
        all.push(intact);
    }
    for held in all.iter_mut().flatten() {
        let rest = |file: &DataFile| {
            file.range(held.offset + CHECKSUM_BYTES, held.length - CHECKSUM_BYTES).ok()
        };
        let mut damaged = mismatches.get(&held.offset).into_iter().flatten();
        held.damaged_in = damaged.find(|file| rest(file) == rest(held.file)).copied();
    }
    all
}

impl<'a> Merge<'a> {
    fn add(&mut self, file: &'a DataFile, records: &[Held<'a>]) -> Role {
        let is_toolkit = is_toolkit_output(&file.path);
        let trusted = records.iter().filter(|held| !(is_toolkit && held.damaged_in.is_some()));
        let mut new = Vec::new();
        for held in trusted {
            match self.is_new(held) {
                Some(is_new) => new.extend(is_new.then_some(*held)),
                None => return Role::Differs(held.zxid),
            }
        }
        let offered = new.len();
        new.retain(|held| self.next.is_none_or(|next| held.zxid < next));
        let undecided: Vec<Held<'_>> = new.extract_if(.., |held| self.is_undecided(held)).collect();
        let is_whole = new.len() == offered && !is_toolkit && self.confirmed.is_none();
        let is_longer = is_whole && scan::last_marker(file) > scan::last_marker(self.tail);
        if is_longer {
            self.tail = file;
        }
        let added = run(&new);
        self.insert(new);
        match run(&undecided) {
            Some(undecided) if added.is_none() => Role::Undecided(undecided),
            _ if added.is_some() || is_longer => Role::Adds(added),
            _ => Role::Redundant,
        }
    }

    /// Whether the result lacks a record. Returns `None` if the record contradicts the result.
    fn is_new(&self, held: &Held<'_>) -> Option<bool> {
        let at = self.records.partition_point(|known| known.end() <= held.offset);
        let (before, after) = (self.records[..at].last(), self.records.get(at));
        match after.filter(|known| known.offset < held.end()) {
            Some(known) if known.is_same(held) || known.corrects(held) => Some(false),
            Some(known) => held.corrects(known).then_some(true),
            None => {
                let fits = before.is_none_or(|known| known.zxid <= held.zxid)
                    && after.is_none_or(|known| held.zxid <= known.zxid);
                fits.then_some(true)
            }
        }
    }

    fn is_undecided(&self, held: &Held<'_>) -> bool {
        let Some(confirmed) = &self.confirmed else { return false };
        held.offset >= self.base_end && confirmed.get(&held.zxid.epoch()) < Some(&held.zxid)
    }

    /// Adds records. Each replaces any record at its offset.
    fn insert(&mut self, mut new: Vec<Held<'a>>) {
        let is_replaced =
            |known: &Held<'_>| new.binary_search_by_key(&known.offset, |it| it.offset);
        self.records.retain(|known| is_replaced(known).is_err());
        self.records.append(&mut new);
        ordered::sort_by_key(&mut self.records, |held| held.offset);
    }

    /// Writes the added records over the bytes of the base.
    fn file(&self) -> DataFile {
        let is_of_base = |file: &DataFile| std::ptr::eq(file, self.base);
        if is_of_base(self.tail) && self.records.iter().all(|held| is_of_base(held.file)) {
            return self.base.clone();
        }
        let mut bytes = txnlog::header();
        let mut copy = |file: &DataFile, from: u64, to: u64| {
            let from = from.max(HEADER_BYTES);
            // Bytes that cannot be read stay zeros, and so show up as damage.
            let piece = file.range(from, to.saturating_sub(from)).unwrap_or_default();
            let Ok(at) = usize::try_from(from) else { return };
            bytes.resize(bytes.len().max(at + piece.len()), 0);
            bytes[at..][..piece.len()].copy_from_slice(&piece);
        };
        copy(self.base, 0, self.base_end);
        copy(self.tail, self.base_end, scan::written_end(self.tail).unwrap_or_default());
        self.records.iter().for_each(|held| copy(held.file, held.offset, held.end()));
        // Room for an empty record header, as in a preallocated file.
        let len = self.tail.len().max(bytes.len() as u64 + FRAME_BYTES);
        DataFile::new(&*self.base.path, bytes, len)
    }
}

fn run(records: &[Held<'_>]) -> Option<Run> {
    let (first, last) = (records.first()?.zxid, records.last()?.zxid);
    Some(Run { first, last, transactions: records.len() as u64 })
}

/// Warns about a record that is damaged in another version, with only the checksum different.
fn doubt(held: &Held<'_>) -> Option<Phrase> {
    let (damaged, path, zxid) = (&held.damaged_in?.path, &held.file.path, held.zxid);
    let entry = Entries::from(held.file, held.offset).with_length_max(i32::MAX).read().ok()?;
    let what = entry.logged.txn.subject();
    Some(say!(
        "transaction {zxid} ({what}) in {path} may have damaged data with a new checksum: {damaged} has the same \
         bytes, and its checksum does not match"
    ))
}
