//! The rules that every case must hold. They read the same messages as a user does.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::RangeInclusive;

use bytes::Bytes;
use etcd::mvcc::{Bucket, Revision};
use etcd::proto::mvccpb::KeyValue;
use etcd_datadir::{DamageKind, DataDir, DataFile, ExportAs, RepairError, Verification};
use phrase::Phrase;
use prost::Message as _;

use super::damage::{Change, Damage, Stored};
use super::history::{Requests, Truth, Values, Written};
use super::lost_writes::true_keys;
use crate::fixtures::DB;
use crate::machine::directory;

/// A flipped value must be restored from a purged WAL if its term has this many earlier rows in both.
const CONTEXT: usize = 5;

/// A flip that turns one repeated value into another needs this many, except in the first term with a leader.
const LONG_CONTEXT: usize = 16;
const FIRST_TERM: u64 = 2;

type Violation = Result<(), String>;

pub(super) struct Case<'a> {
    truth: &'a Truth,
    stored: &'a [Stored],
    /// The revision of the undamaged directory. A member may not know that its last entries are committed.
    served: i64,
    damage: &'a [Damage],
    directory: DataDir,
    found: Verification,
}

/// The files that a command wrote, and what it printed.
struct Output {
    rows: BTreeMap<Bytes, Bytes>,
    revision: i64,
    compacted: i64,
    /// The last entry in its WAL. A member keeps the entries that it does not know to be committed.
    last_index: u64,
    discarded: Vec<Phrase>,
    warnings: Vec<Phrase>,
}

macro_rules! ensure {
    ($condition:expr, $($message:tt)*) => {
        if !$condition {
            return Err(format!($($message)*));
        }
    };
}

impl<'a> Case<'a> {
    pub(super) fn new(
        truth: &'a Truth,
        stored: &'a [Stored],
        served: i64,
        damage: &'a [Damage],
    ) -> Case<'a> {
        let mut files = truth.files.clone();
        for one in damage {
            one.apply(&mut files);
        }
        super::keep(&files);
        let directory = directory(files);
        let found = directory.verify(None);
        Case { truth, stored, served, damage, directory, found }
    }

    pub(super) fn check(&self) -> Violation {
        if self.damage.is_empty() {
            self.undamaged_has_no_finding()?;
        }
        let is_flip = matches!(
            self.damage,
            [Damage { change: Change::Flip(..) | Change::FlipValue(..), .. }]
        );
        let is_foreign = self.found.damage.iter().any(|one| one.kind == DamageKind::OtherStore);
        ensure!(!(is_flip && is_foreign), "one bit makes the database foreign");
        self.repair().map_err(|violation| format!("repair: {violation}"))?;
        self.export().map_err(|violation| format!("export: {violation}"))
    }

    fn undamaged_has_no_finding(&self) -> Violation {
        let found = &self.found;
        ensure!(found.is_clean() && found.advice.is_none(), "undamaged: {found:?}");
        ensure!(!found.warnings.concat().contains("key/"), "undamaged: {:?}", found.warnings);
        let is_complete = self.truth.plan.members > 1 || self.served == self.last_revision();
        ensure!(is_complete, "undamaged: revision {}", self.served);
        Ok(())
    }

    fn repair(&self) -> Violation {
        let repaired = match self.directory.repair(None, 0, Vec::new()) {
            Ok(repaired) => repaired,
            Err(error) => return self.refusal_is_justified(&error),
        };
        let again = directory(repaired.files.clone()).verify(None);
        let accepts = again.is_clean() && again.advice.is_none();
        ensure!(accepts, "verify rejects it: {again:?} after {:?}", repaired.done);
        let output = Output::of(repaired.files, repaired.discarded, repaired.warnings)?;
        let checked = self
            .output_is_true(&output)
            .and_then(|()| self.losses_are_real(&output))
            .and_then(|()| self.flipped_value_is_restored(&output))
            .and_then(|()| self.advice_loses_no_more(&output));
        checked.map_err(|violation| format!("{violation}\n  {:?}\n  {output}", repaired.done))
    }

    /// `export` may refuse a damaged directory. It prints the findings of `verify`, but not the checks that were impossible.
    fn export(&self) -> Violation {
        let exported = match self.directory.export(ExportAs::Snapshot, Vec::new()) {
            Ok(exported) => exported,
            Err(error) => {
                ensure!(!self.found.is_clean(), "{error}");
                return Ok(());
            }
        };
        let unchecked = self.found.not_checked.iter().map(|what| format!("not checked: {what}"));
        let warnings = exported.warnings.into_iter().chain(unchecked.map(Phrase::from)).collect();
        let output = Output::of(exported.files, exported.discarded, warnings)?;
        self.output_is_true(&output).map_err(|violation| format!("{violation}\n  {output}"))
    }

    fn refusal_is_justified(&self, error: &RepairError) -> Violation {
        // A result without keys is refused, even if the history of deleted keys is intact.
        let live = true_keys(self.truth, self.served);
        let counts = |row: &&Stored| {
            *error != RepairError::Empty
                || live.contains_key(&content(&self.truth.rows[&row.name].row).0)
        };
        let intact =
            self.stored.iter().filter(|row| row.is_intact(self.damage)).filter(counts).count();
        ensure!(intact == 0 && !self.damage.is_empty(), "{intact} rows are intact, but: {error}");
        Ok(())
    }

    fn output_is_true(&self, output: &Output) -> Violation {
        if self.has_plausible_compaction(output) {
            return self.values_were_written(output);
        }
        self.intact_rows_are_kept(output)?;
        self.values_were_written(output)?;
        self.losses_are_reported(output)
    }

    /// Whether a flipped bit has scheduled a compaction that an entry before the WAL may have requested, and the output
    /// warns of it. etcd would run it too.
    fn has_plausible_compaction(&self, output: &Output) -> bool {
        if !self.is_meta_flipped() || output.compacted <= self.truth.compacted {
            return false;
        }
        let first = self.directory.inspect().wal.unwrap().first_index.unwrap_or(u64::MAX);
        let removal = format!("history up to revision {}", output.compacted);
        let stored = self.stored.iter().filter(|row| !is_tombstone(&row.name));
        let earlier = stored.take_while(|row| main_of(&row.name) <= output.compacted);
        let context = earlier.filter(|row| self.truth.rows[&row.name].index >= first).count();
        let is_certain = self.is_simple() && context >= CONTEXT;
        !is_certain && output.warnings.iter().any(|warning| warning.contains(&removal))
    }

    /// Whether each row shows which entry wrote it.
    fn is_simple(&self) -> bool {
        self.truth.plan.values == Values::Unique && self.truth.plan.requests != Requests::Mixed
    }

    fn is_meta_flipped(&self) -> bool {
        matches!(self.damage, [Damage { change: Change::FlipMeta(..), .. }])
    }

    fn intact_rows_are_kept(&self, output: &Output) -> Violation {
        let needed = self.needed(self.last_revision());
        let intact = self.stored.iter().filter(|row| row.is_intact(self.damage));
        for Stored { name, .. } in intact.filter(|row| needed.contains(&row.name)) {
            let (row, kept) = (&self.truth.rows[name].row, output.rows.get(name));
            ensure!(kept == Some(row), "intact revision {} became {kept:?}", main_of(name));
        }
        Ok(())
    }

    fn values_were_written(&self, output: &Output) -> Violation {
        // A compaction may leave a tombstone, which nobody reads.
        let is_read = |name: &Bytes| !is_tombstone(name) || main_of(name) > output.compacted;
        for (name, row) in output.rows.iter().filter(|(name, _)| is_read(name)) {
            let (key, value) = content(row);
            let mut written = rows_of(&self.truth.rows, name).map(|written| content(&written.row));
            if written.any(|written| written == (key.clone(), value.clone())) {
                continue;
            }
            let written = self.truth.rows.get(name).map(|written| content(&written.row));
            let is_damaged = self.damage.iter().any(|one| one.path == DB);
            ensure!(is_damaged, "invented revision {} beside an intact database", main_of(name));
            let names = |key: &Bytes| output.names(key);
            let is_named = names(&key) || written.is_some_and(|(key, _)| names(&key));
            // Pages have no checksums, so nothing reveals a damaged value that no WAL entry confirms.
            ensure!(
                is_named
                    || output.mentions(main_of(name))
                    || self.follows_from_damaged_row(main_of(name), output),
                "revision {} has {key:?} = {value:?} without a warning",
                main_of(name)
            );
        }
        Ok(())
    }

    fn losses_are_reported(&self, output: &Output) -> Violation {
        for revision in self.lost(output) {
            let is_tail = revision > output.revision;
            // Nothing shows that a compacted revision is missing, unless its WAL entry is there to check.
            let is_reported = output.reports_loss_of(revision)
                || (revision <= self.truth.compacted && output.mentions(revision))
                || self.follows_from_damaged_row(revision, output)
                || (is_tail && output.says_entries_are_lost())
                || (is_tail && self.has_invisible_end());
            ensure!(is_reported, "revision {revision} is lost without a word");
        }
        Ok(())
    }

    /// Whether a revision is only in the WAL, which was applied to a database that the output warns about.
    fn follows_from_damaged_row(&self, revision: i64, output: &Output) -> bool {
        let is_unapplied = self.stored.last().is_none_or(|last| main_of(&last.name) < revision);
        let mut damaged = self.stored.iter().filter(|row| !row.is_intact(self.damage));
        let is_index_doubted = self.is_meta_flipped() && output.doubts_index();
        is_unapplied && (is_index_doubted || damaged.any(|row| output.mentions(main_of(&row.name))))
    }

    /// Whether the WAL may have lost its end in a way that a crash leaves too: its last records are zeros, or its last
    /// segment is missing.
    fn has_invisible_end(&self) -> bool {
        let last = self.truth.files.iter().rfind(|file| file.path.ends_with(".wal")).unwrap();
        let len = self
            .directory
            .files()
            .iter()
            .find(|file| file.path == last.path)
            .map_or(0, DataFile::len);
        let used = last.until(len).kept().unwrap().iter().rposition(|byte| *byte != 0).unwrap_or(0);
        self.damage.iter().filter(|one| one.path == last.path).any(|one| match &one.change {
            Change::Fill(bytes, 0) => bytes.end > used,
            Change::Remove => true,
            _ => false,
        })
    }

    fn losses_are_real(&self, output: &Output) -> Violation {
        let touched = self.stored.iter().filter(|row| !row.is_intact(self.damage));
        let touched: Vec<&Bytes> = touched.map(|row| &row.name).collect();
        // A row that a compaction was about to remove is lost too.
        let gone = touched
            .iter()
            .filter(|name| output.rows.get(**name) != Some(&self.truth.rows[**name].row))
            .map(|name| main_of(name));
        let lost: Vec<i64> = self.lost(output).into_iter().chain(gone).collect();
        let is_claim = |message: &&str| !message.contains("may") && !message.contains("if any");
        let messages = output.discarded.iter().filter_map(|one| one.split("; the end of").next());
        for message in messages.filter(is_claim) {
            let Some(revisions) = revisions_in(message).pop() else { continue };
            // Such a line repeats a finding, which can be at a neighbor of the damaged row.
            let is_finding = message.contains("kept") || message.starts_with("the original data");
            let is_real = lost.iter().any(|revision| revisions.contains(revision))
                || (is_finding && (!touched.is_empty() || self.is_meta_flipped()));
            ensure!(is_real, "nothing is lost, but: {message}");
        }
        ensure!(!self.damage.is_empty() || output.discarded.is_empty(), "nothing is damaged");
        Ok(())
    }

    fn flipped_value_is_restored(&self, output: &Output) -> Violation {
        let [Damage { change: Change::FlipValue(..), .. }] = self.damage else { return Ok(()) };
        let first = self.directory.inspect().wal.unwrap().first_index.unwrap_or(u64::MAX);
        let flipped = self.stored.iter().position(|row| !row.is_intact(self.damage)).unwrap();
        let name = &self.stored[flipped].name;
        let written = &self.truth.rows[name];
        // Earlier rows must show that the database has applied the entry's term. See `truncated_log.rs`.
        let earlier = self.stored[..flipped]
            .iter()
            .filter(|row| !is_tombstone(&row.name))
            .map(|row| &self.truth.rows[&row.name]);
        let context = earlier.filter(|one| one.index >= first && one.term == written.term).count();
        let is_complete = first == 1 && main_of(name) > self.truth.compacted;
        let is_due = self.needed(self.served).contains(name)
            && ((is_complete && context > 0) || (self.is_simple() && context >= CONTEXT));
        let is_found = self.found.damage.iter().any(|one| one.revision == Some(main_of(name)));
        let is_right = output.rows.get(name).is_none_or(|row| *row == written.row);
        ensure!(!is_due || is_found, "the flip in revision {} is not found", main_of(name));
        let is_ambiguous =
            output.rows.get(name).is_some_and(|row| self.may_be_lost_write(written, row, context));
        ensure!(
            !is_due || is_right || is_ambiguous,
            "the flip in revision {} is not restored",
            main_of(name)
        );
        Ok(())
    }

    /// Early in a later term, a value that clients write may come from an entry that a truncated WAL has lost. `context`
    /// rows of that term precede it.
    fn may_be_lost_write(&self, written: &Written, flipped: &Bytes, context: usize) -> bool {
        let (plan, value) = (self.truth.plan, content(flipped).1);
        let is_repeated = (plan.values == Values::Few || plan.requests == Requests::Mixed)
            && self.truth.rows.values().any(|one| content(&one.row).1 == value);
        let mut bytes = value.iter().zip(content(&written.row).1);
        let is_other_number = bytes
            .any(|(one, other)| *one != other && one.is_ascii_digit() && other.is_ascii_digit());
        written.term > FIRST_TERM
            && ((is_repeated && context < LONG_CONTEXT) || (is_other_number && context < CONTEXT))
    }

    /// Advice to start a server, or no advice at all, must keep everything that `repair` keeps.
    fn advice_loses_no_more(&self, output: &Output) -> Violation {
        let remedy = self.found.advice.as_ref().map_or("", |advice| advice.remedy.english());
        if remedy.contains("`quorarium repair`") {
            return Ok(());
        }
        let other = remedy.split_once("start it with etcd ").map(|(_, rest)| rest);
        let other = other.map(|rest| rest.split(',').next().unwrap().parse().unwrap());
        let started = self.directory.verify(other);
        let keeps_all = started.lost.is_empty() && started.revision() >= Some(output.revision);
        ensure!(keeps_all, "the advice {remedy:?} leads to {started:?}");
        Ok(())
    }

    fn last_revision(&self) -> i64 {
        self.truth.rows.keys().next_back().map_or(1, |name| main_of(name))
    }

    /// The rows up to a revision that every release keeps in a compaction.
    fn needed(&self, last: i64) -> BTreeSet<&Bytes> {
        let (mut newest, mut needed) = (BTreeMap::new(), BTreeSet::new());
        for (name, Written { row, .. }) in
            self.truth.rows.iter().filter(|(name, _)| main_of(name) <= last)
        {
            if main_of(name) > self.truth.compacted {
                needed.insert(name);
            } else {
                newest.insert(content(row).0, name);
            }
        }
        needed.extend(newest.into_values().filter(|name| !is_tombstone(name)));
        needed
    }

    /// The revisions that the undamaged directory has and the output lacks.
    fn lost(&self, output: &Output) -> Vec<i64> {
        let needed = self.needed(self.served.max(output.compacted));
        let is_lost = |name: &&Bytes| {
            let Written { row, index, .. } = &self.truth.rows[*name];
            let is_in_wal = main_of(name) > output.revision && *index <= output.last_index;
            let is_there = output.rows.contains_key(*name)
                || rows_of(&output.rows, name).any(|kept| kept == row);
            !is_in_wal && !is_there
        };
        needed.into_iter().filter(is_lost).map(|name| main_of(name)).collect()
    }
}

impl Output {
    fn of(
        files: Vec<DataFile>,
        discarded: Vec<Phrase>,
        warnings: Vec<Phrase>,
    ) -> Result<Output, String> {
        let directory = directory(files);
        let last_index = directory.log().filter_map(|record| record.index).max().unwrap_or(0);
        let state = directory.state().map_err(|error| format!("unreadable: {error}"))?;
        let store = state.store();
        let rows = store.backend().bucket(Bucket::Key).into_iter().collect();
        let (revision, compacted) = (store.revision(), store.compact_revision());
        Ok(Output { rows, revision, compacted, last_index, discarded, warnings })
    }

    fn messages(&self) -> impl Iterator<Item = &Phrase> {
        self.discarded.iter().chain(&self.warnings)
    }

    fn names(&self, key: &[u8]) -> bool {
        let key = String::from_utf8_lossy(key);
        !key.is_empty() && self.messages().any(|message| message.contains(&*key))
    }

    /// Whether a message reports the revision as lost, damaged or not checked.
    fn mentions(&self, revision: i64) -> bool {
        let unchecked =
            ["not checked: whether the database matches the WAL", "not checked: all revisions:"];
        let is_unchecked =
            |warning: &Phrase| match warning.strip_prefix("not checked: all revisions except ") {
                Some(checked) => !checked
                    .split(", ")
                    .any(|range| covers(&format!("revisions {range}"), &[], revision)),
                None => covers(warning, &unchecked, revision),
            };
        self.reports_loss_of(revision) || self.warnings.iter().any(is_unchecked)
    }

    fn reports_loss_of(&self, revision: i64) -> bool {
        let everything = ["the root page", "data from before the first WAL entry"];
        // `export` lists damaged pages instead of revisions.
        self.discarded.iter().any(|one| covers(one, &everything, revision))
            || self.warnings.iter().any(|warning| warning.starts_with("the source is damaged"))
    }

    /// Whether a warning says that the WAL does not show which entries the database has applied.
    fn doubts_index(&self) -> bool {
        let texts = [
            "not checked: the consistent index",
            "not checked: whether the database matches the WAL",
            "the WAL and the database have different histories",
        ];
        self.warnings.iter().any(|warning| texts.iter().any(|text| warning.starts_with(text)))
    }

    fn says_entries_are_lost(&self) -> bool {
        let is_of_wal = |message: &Phrase| {
            ["entry", "entries", "the WAL", ".wal"].iter().any(|text| message.contains(text))
        };
        self.discarded.iter().any(is_of_wal)
            || self.warnings.iter().any(|warning| {
                ["are missing", "may be missing"].iter().any(|text| warning.contains(text))
            })
    }
}

impl std::fmt::Display for Output {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let Output { revision, compacted, discarded, warnings, .. } = self;
        write!(f, "revision {revision}, compacted {compacted}, {discarded:?}, {warnings:?}")
    }
}

/// Whether a message names a revision, or has one of the texts that stand for `everything`.
fn covers(message: &str, everything: &[&str], revision: i64) -> bool {
    everything.iter().any(|text| message.contains(text))
        || revisions_in(message).iter().any(|range| range.contains(&revision))
}

/// The revisions that a message names, last first.
fn revisions_in(message: &str) -> Vec<RangeInclusive<i64>> {
    let words: Vec<&str> = message.split([' ', ':', ',', '_', ';', '.']).collect();
    let range = |at: usize| {
        let number = |word: &str| word.parse::<i64>().ok();
        Some(match words[at..] {
            ["up", "to", "revision", last, ..] => 0..=number(last)?,
            ["after" | "from", "revision", first, ..]
            | ["revisions", "from", first, ..]
            | ["revisions", first, "and", "later", ..] => number(first)?..=i64::MAX,
            ["revisions", first, "to", last, ..] => number(first)?..=number(last)?,
            ["revision", one, ..] => number(one)?..=number(one)?,
            _ => return None,
        })
    };
    (0..words.len()).rev().filter_map(range).collect()
}

/// The rows with the same main revision as `name`. Clients do not see sub revisions.
fn rows_of<'a, T>(rows: &'a BTreeMap<Bytes, T>, name: &Bytes) -> impl Iterator<Item = &'a T> {
    let main = name.slice(..8);
    rows.range(main.clone()..)
        .take_while(move |(other, _)| other.starts_with(&main))
        .map(|(_, row)| row)
}

pub(super) fn is_tombstone(name: &[u8]) -> bool {
    Revision::from_bytes(name).unwrap().tombstone
}

pub(super) fn main_of(name: &[u8]) -> i64 {
    Revision::from_bytes(name).unwrap().revision.main
}

/// The key and the value of a row.
fn content(row: &Bytes) -> (Bytes, Bytes) {
    let KeyValue { key, value, .. } = KeyValue::decode(row.clone()).unwrap();
    (key, value)
}
