//! Finds missing files, stray files, and files whose contents do not match their names.

use bytes::Bytes;
use files::report::{DamageAt, DamageKind};
use ordered::Map;
use phrase::{Phrase, Text, say, text};
use prost::Message as _;

use super::log_damage::{Scan, scan};
use crate::read::kind::{SNAP_DIRECTORY, WAL_DIRECTORY};
use crate::read::unloaded::is_write;
use crate::read::wal::{Contents, unloaded_log, until};
use crate::read::{etcd_2, leftovers, members, snap};
use crate::{DataDir, DataFile};
use etcd::proto::walpb;
use etcd::snap::{DatabaseName, SnapName};
use etcd::wal::{Decoder, Record, RecordKind, SEGMENT_BYTES, Segment, SegmentName, ids};

/// The default of `--max-wals` and `--max-snapshots`.
const KEPT_BY_DEFAULT: usize = 5;

/// Checks the file names and that the files belong together.
pub(super) fn check(directory: &DataDir, scan: &Scan) -> Vec<DamageAt> {
    let mut found = Vec::new();
    stray(directory, &mut found);
    empty_databases(directory, &mut found);
    segments(directory, &mut found);
    found.extend(tail(directory, scan));
    metadata(directory.segments(), &mut found);
    snapshots(directory, &mut found);
    let db = format!("{SNAP_DIRECTORY}db");
    match directory.files().iter().find(|file| file.path == db) {
        // A member that was stopped during its first startup has no database yet.
        None if scan.records.iter().all(|good| good.index.is_none())
            && snap::files(directory).next().is_none() => {}
        None if etcd_2::is_one(directory) => {}
        None => {
            let detail = text!("if there is no snapshot, etcd rebuilds the database from the WAL");
            let record = text!("part of a directory" => "the database");
            found.push(DamageAt::new(&db, (0, 0), DamageKind::MissingFile, record, detail));
        }
        Some(file) if file.is_empty() => {
            let detail = text!("the file is empty: etcd creates a new database in it");
            found.push(DamageAt::new(
                &db,
                (0, 0),
                DamageKind::Truncated,
                text!("part of a directory" => "the database"),
                detail,
            ));
        }
        Some(_) => {}
    }
    found
}

/// Warns about leftovers that a server removes at startup, and about segments that may have been purged.
pub(super) fn warnings(directory: &DataDir) -> Vec<Phrase> {
    let leftover = |file: &DataFile| Some(say!("{}: {}", file.path, leftover_message(&file.path)?));
    directory.files().iter().filter_map(leftover).chain(few_segments(directory)).collect()
}

/// Reports unknown files.
fn stray(directory: &DataDir, found: &mut Vec<DamageAt>) {
    for file in directory.files() {
        if let Some(message) = stray_message(&file.path) {
            let record = text!("part of a directory" => "the file");
            found.push(DamageAt::new(
                &file.path,
                (0, file.len()),
                DamageKind::StrayFile,
                record,
                message,
            ));
        }
    }
}

/// Reports empty `.snap.db` files. A server treats one as a new database, so the received data is lost.
fn empty_databases(directory: &DataDir, found: &mut Vec<DamageAt>) {
    for file in directory.files().iter().filter(|file| file.is_empty()) {
        let name = file.path.strip_prefix(SNAP_DIRECTORY).and_then(DatabaseName::parse);
        if name.is_some() {
            let detail = text!("the file is empty: if etcd needs it, etcd starts without keys");
            found.push(DamageAt::new(
                &file.path,
                (0, 0),
                DamageKind::EmptyFile,
                text!("part of a directory" => "the database"),
                detail,
            ));
        }
    }
}

/// Warns about each `.broken` segment that has intact entries after its damage. The server has cut them off.
pub(crate) fn cut_off_entries(directory: &DataDir) -> Vec<Phrase> {
    let warning = |file: &DataFile| {
        let segment = crate::segment(&file.at(leftovers::original_name(&file.path)?.to_owned()))?;
        let Scan { damage, records, .. } = scan(&[segment]);
        let follows = damage.into_iter().filter_map(|damage| damage.follows);
        let indexes: Vec<u64> =
            follows.flat_map(|after| [after.first_index, after.last_index]).flatten().collect();
        let first = *indexes.iter().min()?;
        let kept =
            records.iter().filter_map(|good| good.index).take_while(|index| *index < first).last();
        let step = if kept.is_some_and(|kept| is_unused_after(directory, kept)) {
            text!(
                "No key was written since. To recover them, stop etcd, copy the directory, replace the segment in the \
                 copy with this file, and run `quorarium repair` on the copy"
            )
        } else {
            text!(
                "To list them, copy the file without its suffix and run `quorarium log` on the copy"
            )
        };
        Some(say!(
            "{} has intact entries {} to {}, which a server has cut off the WAL. They may be acknowledged writes. \
             {}",
            file.path,
            first,
            indexes.iter().max()?,
            step
        ))
    };
    directory.files().iter().filter_map(warning).collect()
}

/// Whether the member is the only voter, and has no write after entry `index`.
fn is_unused_after(directory: &DataDir, index: u64) -> bool {
    let (log, unloaded) = unloaded_log(directory);
    let (earlier, later) = log.split_at(until(log, index).len());
    !earlier.is_empty()
        && !unloaded.load_each(later).any(|entry| is_write(&entry))
        && Contents::of(directory).is_lone(directory)
}

/// Whether no server needs the file.
pub(crate) fn is_stray(file: &DataFile) -> bool {
    stray_message(&file.path).or(leftover_message(&file.path)).is_some()
}

fn leftover_message(path: &str) -> Option<Text> {
    let name = path.strip_prefix(SNAP_DIRECTORY).unwrap_or_default();
    if leftovers::is_of_journal(path) {
        Some(text!(
            "left over from an interrupted write of the stand-in, which handles it at its next start"
        ))
    } else if name.starts_with("db.tmp") {
        Some(Text::of("found orphaned defragmentation file; deleting"))
    } else {
        name.starts_with("tmp")
            .then_some(text!("left over from an interrupted snapshot transfer; etcd removes it"))
    }
}

fn stray_message(path: &str) -> Option<Text> {
    if leftover_message(path).is_some() {
        return None;
    }
    if let Some(name) = path.strip_prefix(WAL_DIRECTORY) {
        let is_known = SegmentName::parse(name).is_some()
            || matches!(name, "0.tmp" | "1.tmp")
            || leftovers::original_name(name).is_some();
        return (!is_known).then_some(Text::of("ignored file in WAL directory"));
    }
    let name = path.strip_prefix(SNAP_DIRECTORY)?;
    let is_known = name == "db"
        || SnapName::parse(name).is_some()
        || DatabaseName::parse(name).is_some()
        || leftovers::original_name(name).is_some();
    (!is_known).then_some(Text::of("found unexpected non-snap file; skipping"))
}

/// Checks that segment numbers are consecutive.
fn segments(directory: &DataDir, found: &mut Vec<DamageAt>) {
    let segments = directory.segments();
    if segments.is_empty() {
        if directory.files().iter().any(|file| file.path == format!("{SNAP_DIRECTORY}db")) {
            let detail = text!("etcd would start a new WAL; if it ran with --wal-dir, look there");
            let record = text!("part of a directory" => "the WAL");
            found.push(DamageAt::new(
                WAL_DIRECTORY,
                (0, 0),
                DamageKind::MissingFile,
                record,
                detail,
            ));
        }
        return;
    }
    for segment in segments.iter().filter(|segment| segment.used() == 0) {
        let file = format!("{WAL_DIRECTORY}{}", segment.name);
        let detail = text!("no records: a segment must begin with a checksum and metadata");
        found.push(DamageAt::new(&file, (0, segment.len), DamageKind::Truncated, "#0", detail));
    }
    for pair in segments.windows(2) {
        let (before, after) = (pair[0].name, pair[1].name);
        for sequence in before.sequence.saturating_add(1)..after.sequence {
            // A wildly wrong name must not produce millions of findings.
            if found.len() > 100 {
                break;
            }
            let detail = say!("missing between {before} and {after}");
            found.push(missing_segment(sequence, detail));
        }
    }
}

fn few_segments(directory: &DataDir) -> Option<Phrase> {
    let segments = directory.segments();
    let first = segments.first().filter(|first| first.name.sequence > 0)?;
    (segments.len() < KEPT_BY_DEFAULT && !was_purged(directory)).then(|| {
        say!(
            "the WAL begins with {}, but etcd keeps --max-wals segments ({KEPT_BY_DEFAULT} by default) and no \
             snapshot was purged. Ignore this if --max-wals is lower",
            first.name
        )
    })
}

/// Whether older snapshots were purged, judging by the spacing of the remaining ones.
fn was_purged(directory: &DataDir) -> bool {
    let mut indices: Vec<u64> =
        directory.files().iter().filter_map(|file| Some(snap::name(file)?.index)).collect();
    ordered::sort_by_key(&mut indices, |index| *index);
    let steps = indices.windows(2).map(|pair| pair[1] - pair[0]);
    match (indices.first(), steps.min()) {
        (Some(first), Some(step)) => *first > step.saturating_mul(2),
        _ => false,
    }
}

fn missing_segment(sequence: u64, detail: Phrase) -> DamageAt {
    let name = format!("{sequence:016x}-*.wal");
    let record = say!("part of a directory" => "segment {sequence}");
    DamageAt::new(
        &format!("{WAL_DIRECTORY}{name}"),
        (0, 0),
        DamageKind::MissingFile,
        record,
        detail,
    )
}

/// Whether the WAL file was truncated and may have had more records. A crash leaves at most a torn record.
pub(crate) fn is_cut_short(directory: &DataDir, scan: &Scan) -> bool {
    tail(directory, scan).is_some()
        || directory.segments().last().is_some_and(|last| last.used() == 0)
        || scan.damage.iter().any(|damage| damage.kind == DamageKind::Truncated)
}

/// A server preallocates space after the last record. A file that ends with a record was therefore truncated, unless
/// etcd 2 wrote it or a repair left a `.broken` copy.
fn tail(directory: &DataDir, scan: &Scan) -> Option<DamageAt> {
    let last = directory.segments().last()?;
    let file = format!("{WAL_DIRECTORY}{}", last.name);
    let broken = format!("{file}.broken");
    let was_repaired = directory.files().iter().any(|file| file.path == broken);
    let is_damaged = scan.damage.iter().any(|found| found.file == file);
    let has_space = last.len == 0 || last.len > last.used() + 8;
    // A server that has filled the preallocated space starts the next segment, but may crash first.
    let is_next =
        |file: &&DataFile| matches!(file.path.strip_prefix(WAL_DIRECTORY), Some("0.tmp" | "1.tmp"));
    let preallocated =
        directory.files().iter().filter(is_next).map(DataFile::len).find(|len| *len > 0);
    // Simulated servers can have smaller segments. The previous segment then exceeds that size by its last record.
    let is_size = |previous: &Segment| {
        last.len % 1024 == 0 && (last.len..last.len + 1024).contains(&previous.len)
    };
    let is_full = last.len >= preallocated.unwrap_or(SEGMENT_BYTES)
        || directory.segments().iter().nth_back(1).is_some_and(is_size);
    if was_repaired || is_damaged || has_space || is_full || etcd_2::is_one(directory) {
        return None;
    }
    let number = scan.records.iter().filter(|good| good.segment + 1 == directory.segments().len());
    let record = say!("after #{}", number.count().saturating_sub(1));
    let detail = text!(
        "the file ends right after a record, without preallocated space: records may be missing"
    );
    Some(DamageAt::new(&file, (last.len, 0), DamageKind::Truncated, record, detail))
}

/// Checks that all segments have the same member and cluster ID.
fn metadata(segments: &[Segment], found: &mut Vec<DamageAt>) {
    let named: Vec<(String, Record)> = segments
        .iter()
        .filter_map(|one| Some((one.name.to_string(), first_metadata(one)?)))
        .collect();
    let mut votes: Map<Bytes, usize> = Map::new();
    for (_, record) in &named {
        *votes.get_or_default(record.data.clone().unwrap_or_default()) += 1;
    }
    let most = votes.values().max().copied().unwrap_or(0);
    let usual = votes.iter().find(|(_, count)| **count == most).map(|(bytes, _)| bytes.clone());
    for (name, record) in &named {
        let data = record.data.clone().unwrap_or_default();
        if Some(&data) != usual.as_ref() {
            let detail = say!(
                "{}, the other segments have {}",
                ids(&data),
                usual.as_ref().map_or_else(Phrase::new, ids)
            );
            let file = format!("{WAL_DIRECTORY}{name}");
            let at = (record.position.offset, record.length);
            found.push(DamageAt::new(&file, at, DamageKind::Metadata, "#1 metadata", detail));
        }
    }
}

fn first_metadata(segment: &Segment) -> Option<Record> {
    let mut decoder = Decoder::new(std::slice::from_ref(segment));
    // The metadata is normally the second record.
    for _ in 0..4 {
        let record = decoder.next_record().ok()??;
        if record.kind == RecordKind::Metadata {
            return Some(record);
        }
    }
    None
}

/// Checks that each `.snap` file is intact and matches its name, and that the WAL's newest snapshot marker has a file.
fn snapshots(directory: &DataDir, found: &mut Vec<DamageAt>) {
    for file in snap::files(directory) {
        let (offset, detail) = match snap::read(file) {
            Ok(snapshot) => {
                let (index, term) = (snapshot.metadata.index, snapshot.metadata.term);
                if snap::name(file).is_some_and(|name| (name.index, name.term) != (index, term)) {
                    (0, say!("the file contains the snapshot at index {index}, term {term}"))
                } else if let Err(reason) = members::cluster_of(&snapshot) {
                    (0, reason)
                } else {
                    continue;
                }
            }
            Err(error) => (error.offset().unwrap_or(0), error.reason().into()),
        };
        let record = snap::name(file).map_or_else(
            || say!("part of a directory" => "a snapshot"),
            |name| say!("snapshot at index {}, term {}", name.index, name.term),
        );
        found.push(DamageAt::new(
            &file.path,
            (offset, file.len() - offset.min(file.len())),
            DamageKind::Snapshot,
            record,
            detail,
        ));
    }
    if let Some(mark) = newest_mark(directory.segments()) {
        let name = SnapName { index: mark.index, term: mark.term };
        if !directory.files().iter().any(|file| snap::name(file) == Some(name)) {
            let path = format!("{SNAP_DIRECTORY}{:016x}-{:016x}.snap", mark.term, mark.index);
            let record = say!("snapshot at index {}, term {}", mark.index, mark.term);
            let is_renamed = directory
                .files()
                .iter()
                .any(|file| file.path.strip_suffix(".broken") == Some(&path));
            let detail = if is_renamed {
                text!(
                    "the WAL refers to it, but it was unreadable and is renamed to .snap.broken. etcd never reads or removes such files, so you can delete them"
                )
            } else {
                text!("the WAL refers to it, but the file is missing")
            };
            found.push(DamageAt::new(&path, (0, 0), DamageKind::MissingFile, record, detail));
        }
    }
}

fn newest_mark(segments: &[Segment]) -> Option<walpb::Snapshot> {
    let (mut decoder, mut newest) = (Decoder::new(segments), None);
    while let Ok(Some(record)) = decoder.next_record() {
        if record.kind == RecordKind::Snapshot {
            newest = walpb::Snapshot::decode(record.data.unwrap_or_default()).ok();
        }
    }
    newest.filter(|mark| mark.index > 0)
}
