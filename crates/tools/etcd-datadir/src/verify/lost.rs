//! Finds the data that a server drops silently at startup.

use bytes::Bytes;
use files::report::{Lost, LostKind};
use phrase::{Phrase, Text, say, text};

use super::against_log::CoveredRange;
use super::boot::Boot;
use super::log_damage::{IntactRecord, Scan};
use super::mapped::Pair;
use crate::read::kind::WAL_DIRECTORY;
use crate::read::request::masked_text_of;
use crate::read::rows::{excerpt, main_of, number_excerpt};
use crate::read::snap;
use crate::read::wal::entries_after;
use crate::{DataDir, State};
use etcd::mvcc::{Backend as _, Bucket, Revision};
use etcd::proto::raftpb::EntryType;

/// Maximum number of revisions to list.
const SHOWN: usize = 1000;

/// Lists what a successful startup drops. `covered` holds the ranges of the store that the WAL covers.
pub(super) fn lost(
    directory: &DataDir,
    boot: &Boot,
    scan: &Scan,
    covered: &[CoveredRange],
    not_checked: &mut Vec<Phrase>,
) -> Vec<Lost> {
    let mut found = Vec::new();
    if boot.died.is_some() {
        return found;
    }
    entries_behind(directory, boot, scan, &mut found);
    ahead_of_log(directory, boot, &mut found);
    unread_revisions(boot, &mut found);
    missing_revisions(covered, boot, &mut found, not_checked);
    resurrected(directory, boot, &mut found);
    found
}

/// The last index that the server reads from the WAL, or else the snapshot's index.
fn last_index(boot: &Boot) -> u64 {
    let last = boot.read.as_ref().and_then(|read| read.entries.last());
    last.map_or(boot.snapshot.index, |entry| entry.index)
}

/// Finds readable entries after the point where the server stops reading.
fn entries_behind(directory: &DataDir, boot: &Boot, scan: &Scan, found: &mut Vec<Lost>) {
    let Some(segment) = directory.segments().len().checked_sub(1) else { return };
    let offset = boot.read.as_ref().map_or(0, |read| read.end.offset);
    let consistent = boot.backend.as_ref().map_or(0, |backend| backend.0);
    let is_behind = |good: &&IntactRecord| (good.segment, good.offset) >= (segment, offset);
    let mut is_held = false;
    for good in scan.records.iter().filter(is_behind) {
        let Some(entry) = good.entry(directory.segments()) else { continue };
        if entry.index <= consistent {
            is_held = true;
            continue;
        }
        let name = directory.segments()[good.segment].name;
        let kind = EntryType::try_from(entry.r#type).unwrap_or(EntryType::EntryNormal);
        let data = entry.data.clone().unwrap_or_default();
        let text = masked_text_of(kind, &data);
        let mut one = Lost::new(LostKind::Entry, &format!("{WAL_DIRECTORY}{name}"), cut(&text));
        one.offset = Some(good.offset);
        one.index = Some(entry.index);
        one.term = Some(entry.term);
        found.push(one);
    }
    if is_held {
        let name = directory.segments()[segment].name;
        let detail = text!(
            "etcd stops reading the WAL before these entries; the database has their changes"
        );
        let mut one = Lost::new(LostKind::Entries, &format!("{WAL_DIRECTORY}{name}"), detail);
        one.index = Some(last_index(boot) + 1);
        one.last_index = Some(consistent);
        one.offset = Some(offset);
        found.push(one);
    }
}

/// Finds entries that the backend or a snapshot includes but the WAL lacks.
fn ahead_of_log(directory: &DataDir, boot: &Boot, found: &mut Vec<Lost>) {
    let last = last_index(boot);
    if let Some((consistent, path)) = boot.backend.as_ref().filter(|backend| backend.0 > last) {
        let detail = say!(
            "the consistent index is {consistent}, but the WAL ends at {last}. etcd considers entries up to \
             {consistent} applied, so it drops new writes until the WAL passes that index"
        );
        let mut one = Lost::new(LostKind::Entries, path, detail);
        one.index = Some(last + 1);
        one.last_index = Some(*consistent);
        found.push(one);
    }
    if directory.segments().is_empty() {
        return;
    }
    for file in snap::files(directory) {
        let Some(name) = snap::name(file).filter(|name| name.index > last) else { continue };
        let detail = say!(
            "the snapshot is at index {}, term {}, but the WAL ends at {last}",
            name.index,
            name.term
        );
        let mut one = Lost::new(LostKind::Snapshot, &file.path, detail);
        one.index = Some(last + 1);
        one.last_index = Some(name.index);
        found.push(one);
    }
}

/// Finds revisions in the file that the restore skips, or that a later search misses.
fn unread_revisions(boot: &Boot, found: &mut Vec<Lost>) {
    let path = boot.backend.as_ref().map_or("member/snap/db", |backend| backend.1.as_str());
    let exit = text!("etcd panics when it is read: range failed to find revision pair");
    for (listed, why) in [(&boot.hidden, text!("etcd does not find it")), (&boot.deadly, exit)] {
        found.extend(listed.shown.iter().map(|pair| unread_revision(path, pair, why)));
        let more = listed.count - listed.shown.len();
        if more > 0 {
            found.push(Lost::new(LostKind::Revisions, path, say!("{more} more revisions: {why}")));
        }
    }
}

fn unread_revision(path: &str, pair: &Pair, why: Text) -> Lost {
    let stored = Revision::from_bytes(&pair.key);
    let detail = stored.map_or_else(
        || say!("the key {} is not a revision: {why}", number_excerpt(&pair.key)),
        |stored| {
            let Revision { main, sub } = stored.revision;
            say!("revision {main}_{sub} of {}: {why}", key(&pair.value))
        },
    );
    let revision = stored.map(|stored| stored.revision.main);
    Lost { offset: Some(pair.offset), revision, ..Lost::new(LostKind::Revision, path, detail) }
}

/// Finds revisions that the WAL writes but the server does not have.
fn missing_revisions(
    covered: &[CoveredRange],
    boot: &Boot,
    found: &mut Vec<Lost>,
    not_checked: &mut Vec<Phrase>,
) {
    let Some(state) = &boot.state else { return };
    if boot.hidden.count > boot.hidden.shown.len() {
        return;
    }
    let lacking = |covered| lacking(covered, state, |key| boot.hidden.has(key));
    let missing: Vec<Revision> = covered.iter().flat_map(lacking).take(SHOWN).collect();
    if let Some(problem) = state.problem() {
        not_checked.push(say!("whether the revisions match the WAL: {problem}"));
    } else {
        let path = boot.backend.as_ref().map_or("member/snap/db", |backend| backend.1.as_str());
        found.extend(missing.into_iter().map(|revision| missing_revision(path, revision)));
    }
}

/// Lists up to [`SHOWN`] replayed revisions that the database lacks, except for those that are already reported.
fn lacking(
    CoveredRange { made, last, .. }: &CoveredRange,
    started: &State,
    is_known: impl Fn(&[u8]) -> bool,
) -> Vec<Revision> {
    let store = started.store();
    // If the database lacks its last revisions, startup gives their numbers to later entries.
    let is_stored = |key: &[u8]| {
        main_of(key) <= started.begins_after() && store.backend().get(Bucket::Key, key).is_some()
    };
    let compact = made.store().compact_revision().max(store.compact_revision());
    let first = compact.max(made.begins_after()) + 1;
    let mut missing = Vec::new();
    made.store().backend().each(Bucket::Key, &mut |key, _| {
        if missing.len() < SHOWN && !is_stored(key) && !is_known(key) {
            let stored = Revision::from_bytes(key).map(|stored| stored.revision);
            missing.extend(stored.filter(|at| (first..=*last).contains(&at.main)));
        }
    });
    missing
}

fn missing_revision(path: &str, Revision { main, sub }: Revision) -> Lost {
    let detail = say!("the WAL writes revision {main}_{sub}, but etcd will not have it");
    Lost { revision: Some(main), ..Lost::new(LostKind::Revision, path, detail) }
}

/// Finds overwritten entries that releases up to 3.6 read as valid again (etcd issue 22442).
fn resurrected(directory: &DataDir, boot: &Boot, found: &mut Vec<Lost>) {
    let Some(read) = &boot.read else { return };
    let Some(right) = entries_after(directory, &boot.snapshot) else { return };
    let first = right.first().map_or(0, |entry| entry.index);
    let term_of = |index: u64| {
        let at = usize::try_from(index.checked_sub(first)?).ok()?;
        right.get(at).map(|entry| entry.term)
    };
    let is_ghost = |entry: &&raft::Entry| term_of(entry.index) != Some(entry.term);
    for entry in read.entries.iter().filter(is_ghost).take(SHOWN) {
        let entry = read.unloaded.load(entry);
        let text = masked_text_of(EntryType::EntryNormal, &entry.data);
        let detail = say!(
            "an overwritten entry reappears instead of the entry that the cluster agreed on (etcd issue 22442): {}",
            cut(&text)
        );
        let mut one = Lost::new(LostKind::Resurrected, WAL_DIRECTORY, detail);
        one.index = Some(entry.index);
        one.term = Some(entry.term);
        found.push(one);
    }
}

fn key(value: &Bytes) -> Phrase {
    use prost::Message as _;
    etcd::proto::mvccpb::KeyValue::decode(value.clone())
        .map_or_else(|_| say!("an unreadable key"), |kv| excerpt(&kv.key).into())
}

fn cut(text: &str) -> String {
    const SHOWN: usize = 200;
    match text.char_indices().nth(SHOWN) {
        Some((at, _)) => format!("{}…", &text[..at]),
        None => text.into(),
    }
}
