//! Cuts the end off a WAL and lets the server continue, as etcd does after a zeroed sector.
//!
//! The server skips its next entries up to the consistent index, so the WAL then has writes that the database lacks, and
//! the other way round. The database is intact, and `repair` and `export` must keep exactly its rows. Clients often repeat
//! their writes, which hides where the two histories part.

use std::collections::BTreeMap;
use std::ops::Range;

use bytes::Bytes;
use etcd::mvcc::{Bucket, Row};
use etcd::request::{Compact, Request, RequestId};
use etcd::server::Input;
use etcd_datadir::{DataFile, ExportAs, RepairError};

use super::Random;
use super::damage::{self, Change, Damage, Stored};
use super::rules::{is_tombstone, main_of};
use super::tally::{Outcome, Tally};
use crate::fixtures::{DB, after_a_restore, cut};
use crate::machine::{Machine, directory};

#[derive(Debug, Clone, Copy)]
enum Writes {
    Unique,
    /// Three values that are a bit or two apart.
    Few,
    /// One put that repeats, and now and then another write.
    Heartbeat,
    /// The same puts in the same order after each restart.
    Deployment,
}

struct Client {
    random: Random,
    writes: Writes,
    keys: usize,
    /// One write in this many is unusual.
    rarely: usize,
    count: u64,
    /// Ends each value.
    padding: String,
}

impl Client {
    fn request(&mut self, step: usize) -> Request {
        self.count += 1;
        let (key, count) = (format!("key/{}", self.random.below(self.keys)), self.count);
        let put = |key: String, value: String| Request::put(key, value + &self.padding);
        match (self.writes, self.random.one_in(self.rarely)) {
            (_, true) if self.random.one_in(2) => Request::delete(key),
            (Writes::Unique, _) | (_, true) => put(key, format!("value-{count}")),
            (Writes::Few, _) => put(key, format!("state-{}", self.random.below(3))),
            (Writes::Heartbeat, _) => put("lock".into(), "held".into()),
            (Writes::Deployment, _) => put(format!("key/{step}"), format!("blue-{step}")),
        }
    }

    /// Sends requests without waiting, because the server does not answer those that it skips.
    fn run(&mut self, mut machine: Machine) -> Vec<DataFile> {
        (0..40).for_each(|_| machine.tick());
        for step in 0..self.random.pick(&[0, 1, 2, 3, 5, 8, 13, 21, 34]) {
            let request = if self.random.one_in(25) {
                let revision = machine.revision() - self.random.pick(&[0, 1, 5]);
                Request::Compact(Compact { revision, physical: true })
            } else {
                self.request(step)
            };
            machine.input(Input::Request { id: RequestId(1000 + step as u64), request });
        }
        machine.files()
    }
}

/// The last revision of a directory, and its rows without the tombstones that a compaction may leave.
type Rows = (i64, BTreeMap<Bytes, Bytes>);

fn rows(files: Vec<DataFile>) -> Rows {
    let state = directory(files).state().unwrap();
    let store = state.store();
    let is_read = |name: &Bytes| !is_tombstone(name) || main_of(name) > store.compact_revision();
    let rows = store.backend().bucket(Bucket::Key).into_iter().filter(|(name, _)| is_read(name));
    (store.revision(), rows.collect())
}

fn continued(seed: u64, padding: usize) -> (Writes, Vec<DataFile>) {
    let mut random = Random::new(seed);
    let writes = random.pick(&[Writes::Unique, Writes::Few, Writes::Heartbeat, Writes::Deployment]);
    let (keys, rarely) = (random.pick(&[1, 3, 20]), random.pick(&[4, 10, 30]));
    let mut machine = if random.one_in(3) { after_a_restore() } else { Machine::boot(&[]) };
    machine.put("first", "value");
    let mut client =
        Client { random, writes, keys, rarely, count: 0, padding: ".".repeat(padding) };
    let mut files = client.run(machine);
    let entries = |files: &[DataFile]| {
        directory(files.to_vec()).log().filter(|record| record.kind == "entry").count()
    };
    let kept = entries(&files) / 2 + 3;
    for _ in 0..client.random.below(3) {
        files = client.run(Machine::boot(&files));
    }
    let lost = 1 + client.random.below(entries(&files).saturating_sub(kept).max(1));
    (writes, client.run(Machine::boot(&cut(files, lost))))
}

fn check(seed: u64) -> Result<(), String> {
    let (writes, files) = continued(seed, 0);
    super::keep(&files);
    let (last, stored) = rows(files.iter().filter(|file| file.path == DB).cloned().collect());
    let source = directory(files);
    let failed = |what: String| format!("seed {seed}, {writes:?}: {what}");
    let repaired = source.repair(None, 0, Vec::new()).map_err(|it| failed(it.to_string()))?;
    let exported = source.export(ExportAs::Snapshot, Vec::new());
    let exported = exported.map_err(|error| failed(error.to_string()))?;
    let found = directory(repaired.files.clone()).verify(None);
    if !found.is_clean() {
        return Err(failed(format!("verify rejects the repair: {found:?}")));
    }
    for (command, files) in [("repair", repaired.files), ("export", exported.files)] {
        // A later revision is a write that a client requested, and the server skipped.
        let (_, mut kept) = rows(files);
        kept.retain(|name, _| main_of(name) <= last);
        let mut names = stored.keys().chain(kept.keys());
        if let Some(name) = names.find(|name| stored.get(*name) != kept.get(*name)) {
            let (revision, done) = (main_of(name), &repaired.done);
            return Err(failed(format!("{command} changed revision {revision}: {done:?}")));
        }
    }
    Ok(())
}

/// Also damages the database. The WAL has another history, so it must not replace the rows that remain intact.
fn check_damaged(seed: u64) -> Result<(), String> {
    // Longer values spread the rows over several pages.
    let (writes, mut files) = continued(seed, 600);
    let (_, stored) = rows(files.iter().filter(|file| file.path == DB).cloned().collect());
    let places = damage::stored_rows(&files);
    if places.is_empty() {
        return Ok(());
    }
    let damage = [damage::in_database(&mut Random::new(!seed), &files, &places)];
    damage[0].apply(&mut files);
    super::keep(&files);
    let is_intact = |row: &&Stored| row.is_intact(&damage) && stored.contains_key(&row.name);
    let intact: Vec<&Bytes> = places.iter().filter(is_intact).map(|row| &row.name).collect();
    if intact.is_empty() {
        return Ok(());
    }
    let failed = |what: String| format!("seed {seed}, {writes:?}, {damage:?}: {what}");
    let repaired = match directory(files).repair(None, 0, Vec::new()) {
        // The intact rows are only the history of deleted keys, and an empty result must be refused.
        Err(RepairError::Empty) if !intact.iter().any(|name| is_live(name, &stored)) => {
            return Ok(());
        }
        other => other.map_err(|error| failed(error.to_string()))?,
    };
    let (_, kept) = rows(repaired.files);
    match intact.into_iter().find(|name| stored.get(*name) != kept.get(*name)) {
        Some(name) => {
            let (revision, done, warnings) = (main_of(name), repaired.done, repaired.warnings);
            Err(failed(format!("changed revision {revision}: {done:?}, {warnings:?}")))
        }
        None => Ok(()),
    }
}

/// Whether a row's key still exists after the last row.
fn is_live(name: &Bytes, rows: &BTreeMap<Bytes, Bytes>) -> bool {
    let key_of = |row| Row::read(row).unwrap().key;
    let (last, _) = rows.iter().rfind(|(_, row)| key_of(row) == key_of(&rows[name])).unwrap();
    !is_tombstone(last)
}

/// A proved result has the rows that the server served.
fn check_proof(seed: u64) -> Outcome {
    let (writes, files) = continued(seed, 600);
    let (served, places) = (rows(files.clone()), damage::stored_rows(&files));
    let damage = (!places.is_empty() && !seed.is_multiple_of(3))
        .then(|| damage::in_database(&mut Random::new(!seed), &files, &places));
    judge(files, damage.as_ref(), &served).map_err(|it| format!("seed {seed}, {writes:?}, {it}"))
}

fn judge(mut files: Vec<DataFile>, damage: Option<&Damage>, served: &Rows) -> Outcome {
    if let Some(damage) = damage {
        damage.apply(&mut files);
    }
    super::keep(&files);
    let Ok(repaired) = directory(files).repair(None, 0, Vec::new()) else { return Ok(false) };
    let is_exact = rows(repaired.files) == *served;
    if repaired.proof.is_confirmed() && !is_exact {
        return Err(format!("{damage:?}: {}", repaired.proof.line()));
    }
    Ok(is_exact)
}

#[test]
fn generated_continued_wal_gives_no_false_proof() {
    let seeds = reference::range("SEEDS", 0..reference::by_tier(60, 3000));
    Tally::of(seeds.map(check_proof)).assert_exact(66, 60);
    // Repeated writes move the first missing revision away from the cut. The last seed has lost a meta page.
    Tally::of([960, 1008, 1507, 1623, 6215].map(check_proof));
    // The flip invalidates the only row that shows the cut.
    Tally::of([1_200_865, 1_202_827, 1_212_107, 1_212_961, 1_213_046, 1_219_429].map(check_proof));
}

/// Flips bits all over the database, except in zeros and padding. With the default seed, a single row shows the cut.
#[test]
fn generated_flipped_bit_hides_no_cut() {
    for seed in reference::range("CUT_SEEDS", 1_200_865..1_200_866) {
        let (_, files) = continued(seed, 600);
        let served = rows(files.clone());
        let database = files.iter().find(|file| file.path == DB).unwrap().kept().unwrap();
        let words = database.chunks(8).enumerate();
        let used = words.filter(|(_, word)| word.iter().any(|byte| !b"\0.".contains(byte)));
        let bits = used.flat_map(|(at, _)| at * 64..(at + 1) * 64);
        let flip = |bit: usize| Change::Flip(bit / 8, u8::try_from(bit % 8).unwrap());
        let flips = bits.step_by(reference::by_tier(61, 5)).map(flip);
        let damage = flips.map(|change| Damage { path: DB.into(), change });
        assert!(Tally::of(damage.map(|it| judge(files.clone(), Some(&it), &served))).cases > 0);
    }
}

fn check_all(seeds: Range<u64>, check: fn(u64) -> Result<(), String>) {
    let failures: Vec<String> = seeds.filter_map(|seed| check(seed).err()).collect();
    assert!(failures.is_empty(), "{} cases failed:\n{}", failures.len(), failures.join("\n"));
}

#[test]
fn generated_damage_beside_a_continued_wal_changes_no_intact_row() {
    check_all(0..reference::by_tier(100, 3000), check_damaged);
}

#[test]
fn generated_continued_wal_never_changes_an_intact_database() {
    check_all(0..reference::by_tier(150, 3000), check);
}

/// Seeds in which the two histories end at the same revision, or the server has applied nothing since it caught up.
#[test]
fn generated_rare_continued_wals_change_no_intact_database() {
    for seed in [
        16, 133, 358, 919, 1008, 1290, 1451, 1475, 3193, 4519, 6708, 10_879, 14_147, 15_510,
        17_655, 18_316, 24_668, 26_663, 32_457, 33_676,
    ] {
        assert_eq!(check(seed), Ok(()));
    }
}

/// Seeds in which only a compacted row, or one differing bit, shows that the histories part. In the last seed, all
/// live keys are on the damaged page.
#[test]
fn generated_rare_damage_beside_a_continued_wal_changes_no_intact_row() {
    for seed in
        [195, 607, 628, 825, 2630, 2836, 3025, 3504, 4284, 6151, 6197, 9531, 870_014, 997_306]
    {
        assert_eq!(check_damaged(seed), Ok(()));
    }
}
