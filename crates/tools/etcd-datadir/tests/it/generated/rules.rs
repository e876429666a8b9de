//! What every case must hold besides the rule of [proofs](super::proofs): undamaged files have no finding, `verify` accepts a
//! repair, and neither a refusal nor advice gives up data. A wrong result that is not proved breaks none of these.

use std::collections::{BTreeMap, BTreeSet};

use bytes::Bytes;
use etcd::mvcc::{Bucket, Revision};
use etcd::proto::mvccpb::KeyValue;
use etcd_datadir::{DamageKind, DataDir, DataFile, ExportAs, RepairError, Verification};
use prost::Message as _;

use super::damage::{Change, Damage, Stored};
use super::history::{Truth, Written};
use super::lost_writes::true_keys;
use super::tally::Outcome;
use crate::machine::directory;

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

    pub(super) fn check(&self) -> Outcome {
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
        super::proofs::check_alone(self.truth, self.directory.files().to_vec())
    }

    /// Requires more, for fixed seeds: `repair` and `export` keep every intact row.
    pub(super) fn check_intact_rows(&self) -> Outcome {
        let is_exact = self.check()?;
        if let Ok(repaired) = self.directory.repair(None, 0, Vec::new()) {
            self.intact_rows_are_kept(repaired.files)
                .map_err(|violation| format!("repair: {violation}"))?;
        }
        match self.directory.export(ExportAs::Snapshot, Vec::new()) {
            Ok(exported) => self.intact_rows_are_kept(exported.files),
            Err(error) if self.found.is_clean() => Err(error.to_string()),
            Err(_) => Ok(()),
        }
        .map_err(|violation| format!("export: {violation}"))?;
        Ok(is_exact)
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
        ensure!(!self.damage.is_empty() || repaired.discarded.is_empty(), "nothing is damaged");
        self.advice_loses_no_more(directory(repaired.files).state().unwrap().store().revision())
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

    fn intact_rows_are_kept(&self, output: Vec<DataFile>) -> Violation {
        let rows = BTreeMap::from_iter(
            directory(output).state().unwrap().store().backend().bucket(Bucket::Key),
        );
        let needed = self.needed(self.last_revision());
        let intact = self.stored.iter().filter(|row| row.is_intact(self.damage));
        for Stored { name, .. } in intact.filter(|row| needed.contains(&row.name)) {
            let (row, kept) = (&self.truth.rows[name].row, rows.get(name));
            ensure!(kept == Some(row), "intact revision {} became {kept:?}", main_of(name));
        }
        Ok(())
    }

    /// Advice to start a server, or no advice at all, must keep everything that `repair` keeps.
    fn advice_loses_no_more(&self, repaired: i64) -> Violation {
        let remedy = self.found.advice.as_ref().map_or("", |advice| advice.remedy.english());
        if remedy.contains("`quorarium repair`") {
            return Ok(());
        }
        let other = remedy.split_once("start it with etcd ").map(|(_, rest)| rest);
        let other = other.map(|rest| rest.split(',').next().unwrap().parse().unwrap());
        let started = self.directory.verify(other);
        let keeps_all = started.lost.is_empty() && started.revision() >= Some(repaired);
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
