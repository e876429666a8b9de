//! Damages a member's files at random, and tells which rows of the database are still intact.

use std::ops::Range;

use bytes::Bytes;
use etcd_datadir::DataFile;

use super::Random;
use crate::fixtures::DB;

const PAGE_BYTES: usize = 4096;
const SECTOR_BYTES: usize = 512;
/// The position of the element count in a page header.
const COUNT_OFFSET: usize = 10;

/// A row of the undamaged database.
pub(super) struct Stored {
    pub(super) name: Bytes,
    /// Its name and its `KeyValue` in the file.
    bytes: Range<usize>,
    /// The headers of its page and of the page's elements.
    headers: Range<usize>,
    /// The meta page that leads to it. The other meta page has an older tree.
    meta: Range<usize>,
    /// The user's value in the file. It is empty for a tombstone.
    value: Range<usize>,
}

#[derive(Debug, Clone)]
pub(super) struct Damage {
    pub(super) path: String,
    pub(super) change: Change,
}

#[derive(Debug, Clone)]
pub(super) enum Change {
    /// A bit of a user's value.
    FlipValue(usize, u8),
    /// A bit of the consistent index or of a compaction marker.
    FlipMeta(usize, u8),
    Flip(usize, u8),
    Fill(Range<usize>, u8),
    Truncate(usize),
    Remove,
}

pub(super) fn stored_rows(files: &[DataFile]) -> Vec<Stored> {
    let file = bolt::File::of(files.iter().find(|file| file.path == DB).unwrap()).unwrap();
    let Some(bucket) = file.root().bucket(b"key").unwrap() else { return Vec::new() };
    let (mut cursor, mut rows, mut headers) = (bucket.cursor(), Vec::new(), 0..0);
    let meta = aligned(usize::from(file.meta().transaction % 2 == 1) * PAGE_BYTES, PAGE_BYTES);
    while let Some(item) = cursor.next().unwrap() {
        let offset = usize::try_from(item.offset).unwrap();
        let bytes = offset - item.key.len()..offset + item.value.len();
        let page = bytes.start / PAGE_BYTES * PAGE_BYTES;
        if headers.start != page {
            headers = page..bytes.start;
        }
        let value = etcd::mvcc::Row::read(&item.value).unwrap().value;
        let start = offset + memchr::memmem::rfind(&item.value, value).unwrap();
        let value = start..start + value.len();
        rows.push(Stored {
            name: item.key,
            bytes,
            headers: headers.clone(),
            meta: meta.clone(),
            value,
        });
    }
    rows
}

impl Stored {
    pub(super) fn is_intact(&self, damage: &[Damage]) -> bool {
        let mut changed = damage.iter().filter(|one| one.path == DB).map(|one| one.change.bytes());
        let meets = |one: &Range<usize>, other: &Range<usize>| {
            one.start < other.end && other.start < one.end
        };
        !changed.any(|bytes| {
            [&self.bytes, &self.headers, &self.meta].iter().any(|own| meets(&bytes, own))
        })
    }
}

impl Change {
    fn bytes(&self) -> Range<usize> {
        match self {
            Change::FlipValue(at, _) | Change::FlipMeta(at, _) | Change::Flip(at, _) => *at..at + 1,
            Change::Fill(bytes, _) => bytes.clone(),
            Change::Truncate(len) => *len..usize::MAX,
            Change::Remove => 0..usize::MAX,
        }
    }
}

/// Chooses one fault, or now and then two.
pub(super) fn choose(random: &mut Random, files: &[DataFile], rows: &[Stored]) -> Vec<Damage> {
    let count = if random.one_in(4) { 2 } else { 1 };
    let fault = |_| match random.below(20) {
        0..11 if !rows.is_empty() => in_database(random, files, rows),
        19 => in_file(random, files, ".snap").unwrap_or_else(|| in_wal(random, files)),
        _ => in_wal(random, files),
    };
    let mut damage: Vec<Damage> = (0..count).map(fault).collect();
    // Without the database and the only segment, no data directory is left.
    damage.dedup_by(|one, other| {
        matches!((&one.change, &other.change), (Change::Remove, Change::Remove))
    });
    damage
}

pub(super) fn in_database(random: &mut Random, files: &[DataFile], rows: &[Stored]) -> Damage {
    let row = &rows[random.below(rows.len())];
    let len = files.iter().find(|file| file.path == DB).unwrap().kept().unwrap().len();
    let (in_row, anywhere, bit) = (random.within(&row.bytes), random.below(len), random.bit());
    let change = match random.below(14) {
        0..4 if !row.value.is_empty() => {
            // The first bytes tell values apart, so a flip there can turn one value into another.
            let head = row.value.start..row.value.end.min(row.value.start + 9);
            Change::FlipValue(random.within(&head), bit)
        }
        0..6 => Change::Flip(in_row, bit),
        6 => Change::Flip(random.within(&row.headers), bit),
        7 => Change::Flip(anywhere, bit),
        8 => Change::Fill(in_row..in_row + 1 + random.below(12), random.pick(&[0, b'x', 0xff])),
        9 => Change::Fill(aligned(in_row, SECTOR_BYTES), 0),
        10 => Change::Fill(aligned(in_row, PAGE_BYTES), 0),
        11 => Change::Fill(aligned(anywhere, PAGE_BYTES), 0),
        12 => Change::Truncate(aligned(anywhere, PAGE_BYTES).start),
        _ => Change::Remove,
    };
    Damage { path: DB.into(), change }
}

/// Flips a bit in the consistent index or in a compaction marker. These few bytes decide what happens to all rows, and
/// damage at a random place rarely hits them.
pub(super) fn in_meta(random: &mut Random, files: &[DataFile], _: &[Stored]) -> Vec<Damage> {
    let file = bolt::File::of(files.iter().find(|file| file.path == DB).unwrap()).unwrap();
    let Some(bucket) = file.root().bucket(b"meta").unwrap() else { return Vec::new() };
    let (mut cursor, mut numbers) = (bucket.cursor(), Vec::new());
    while let Some(item) = cursor.next().unwrap() {
        if &item.key[..] == b"consistent_index" || item.key.ends_with(b"CompactRev") {
            numbers.push(usize::try_from(item.offset).unwrap());
        }
    }
    if numbers.is_empty() {
        return Vec::new();
    }
    // Byte 7 is the lowest of a number, and a negative byte is in its name.
    let at = random.pick(&numbers).checked_add_signed(random.pick(&[7, 7, 7, 7, 6, 3, 0, 8, -1]));
    vec![Damage { path: DB.into(), change: Change::FlipMeta(at.unwrap(), random.bit()) }]
}

/// Flips a bit in the element count of a leaf. A lower count leaves a valid tree that lacks the page's last rows.
pub(super) fn in_count(random: &mut Random, _: &[DataFile], rows: &[Stored]) -> Vec<Damage> {
    let row = rows.get(random.below(rows.len().max(1)));
    // No later revision reveals a gap after the last page.
    let row = if random.one_in(3) { rows.last() } else { row };
    let flip = |row: &Stored| Change::Flip(row.headers.start + COUNT_OFFSET, random.bit());
    Vec::from_iter(row.map(flip).map(|change| Damage { path: DB.into(), change }))
}

/// Flips a bit in the last row if it is a put, by which the commands tell whether a database belongs to its WAL.
pub(super) fn in_last_row(random: &mut Random, _: &[DataFile], rows: &[Stored]) -> Vec<Damage> {
    let Some(row) = rows.last().filter(|row| !row.value.is_empty()) else { return Vec::new() };
    let fields = row.bytes.start..row.bytes.end.min(row.value.start + 4);
    vec![Damage { path: DB.into(), change: Change::Flip(random.within(&fields), random.bit()) }]
}

/// Flips a bit at the start of the root page, which has the leases and the other small buckets.
pub(super) fn in_root(random: &mut Random, files: &[DataFile], _: &[Stored]) -> Vec<Damage> {
    let file = bolt::File::of(files.iter().find(|file| file.path == DB).unwrap()).unwrap();
    let at =
        usize::try_from(file.meta().root).unwrap() * PAGE_BYTES + random.below(2 * SECTOR_BYTES);
    vec![Damage { path: DB.into(), change: Change::Flip(at, random.bit()) }]
}

/// Overwrites bytes among the first records of the WAL. In a complete WAL, those name the first members.
pub(super) fn in_wal_start(random: &mut Random, files: &[DataFile], _: &[Stored]) -> Vec<Damage> {
    let segments = files.iter().filter(|file| file.path.ends_with(".wal"));
    let path = segments.map(|file| file.path.clone()).min().unwrap();
    let at = random.below(2 * SECTOR_BYTES);
    let change = Change::Fill(at..at + 1 + random.below(40), random.pick(&[0, b'x', 0xff]));
    vec![Damage { path, change }]
}

fn in_wal(random: &mut Random, files: &[DataFile]) -> Damage {
    in_file(random, files, ".wal").unwrap()
}

fn in_file(random: &mut Random, files: &[DataFile], suffix: &str) -> Option<Damage> {
    let files: Vec<&DataFile> = files.iter().filter(|file| file.path.ends_with(suffix)).collect();
    let file = files.get(random.below(files.len().max(1)))?;
    let at = random.below(file.kept().unwrap().len());
    let change = match random.below(8) {
        0 => Change::Flip(at, random.bit()),
        1..4 => Change::Fill(aligned(at, SECTOR_BYTES), 0),
        4 => Change::Fill(at..at + 1 + random.below(40), random.pick(&[0, b'x', 0xff])),
        5 => Change::Fill(aligned(at, PAGE_BYTES), 0),
        6 => Change::Truncate(at),
        _ => Change::Remove,
    };
    Some(Damage { path: file.path.clone(), change })
}

fn aligned(at: usize, bytes: usize) -> Range<usize> {
    let start = at / bytes * bytes;
    start..start + bytes
}

impl Damage {
    pub(super) fn apply(&self, files: &mut Vec<DataFile>) {
        let Some(position) = files.iter().position(|file| file.path == self.path) else { return };
        let file = files.remove(position);
        let (mut bytes, mut len) = (file.kept().unwrap().to_vec(), file.len());
        match self.change.clone() {
            Change::FlipValue(at, bit) | Change::FlipMeta(at, bit) | Change::Flip(at, bit) => {
                bytes.iter_mut().skip(at).take(1).for_each(|byte| *byte ^= 1 << bit);
            }
            Change::Fill(range, with) => {
                bytes.iter_mut().take(range.end).skip(range.start).for_each(|byte| *byte = with);
            }
            Change::Truncate(end) => {
                bytes.truncate(end);
                len = len.min(end as u64);
            }
            Change::Remove => return,
        }
        files.insert(position, DataFile::new(self.path.clone(), bytes, len));
    }
}
