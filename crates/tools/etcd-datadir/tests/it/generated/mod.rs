//! Damages directories whose true contents are known, and compares `verify`, `repair` and `export` with the truth.
//!
//! A seed is one case. Each [`CASES_PER_HISTORY`] seeds share a history, and the first of them leaves it undamaged.

mod continued;
mod damage;
mod disagreement;
mod history;
mod lost_pages;
mod lost_writes;
mod old_rows;
mod proofs;
mod rules;
mod tally;

use std::fs;
use std::ops::Range;
use std::path::Path;

use chacha20::ChaCha8Rng;
use etcd_datadir::DataFile;
use rand_core::{Rng as _, SeedableRng as _};

use self::damage::{Damage, Stored};
use self::history::Truth;
use self::rules::Case;
use self::tally::{Outcome, Tally};

const CASES_PER_HISTORY: u64 = 10;

type Choose = fn(&mut Random, &[DataFile], &[Stored]) -> Vec<Damage>;

struct Random(ChaCha8Rng);

impl Random {
    fn new(seed: u64) -> Random {
        Random(ChaCha8Rng::seed_from_u64(seed))
    }

    fn below(&mut self, end: usize) -> usize {
        self.0.next_u32() as usize % end
    }

    fn within(&mut self, range: &Range<usize>) -> usize {
        range.start + self.below(range.len())
    }

    fn one_in(&mut self, count: usize) -> bool {
        self.below(count) == 0
    }

    fn pick<T: Copy>(&mut self, choices: &[T]) -> T {
        choices[self.below(choices.len())]
    }

    fn bit(&mut self) -> u8 {
        self.pick(&[0, 0, 1, 1, 2, 3, 4, 5, 6, 7])
    }
}

/// Writes a case's files to the directory that `QUORARIUM_CASE_DIR` names, to study one seed with the CLI.
fn keep(files: &[DataFile]) {
    let Some(root) = std::env::var_os("QUORARIUM_CASE_DIR") else { return };
    for file in files {
        let path = Path::new(&root).join(&file.path);
        fs::create_dir_all(path.parent().unwrap()).unwrap();
        fs::write(path, file.range(0, file.len()).unwrap()).unwrap();
    }
}

/// Runs the cases of one history.
fn outcomes(history: u64, seeds: &Range<u64>, choose: Choose, is_fixed: bool) -> Vec<Outcome> {
    let truth = Truth::new(history);
    let stored = damage::stored_rows(&truth.files);
    let whole = crate::machine::directory(truth.files.clone());
    let (first, served) = (history * CASES_PER_HISTORY, whole.verify(None).revision().unwrap());
    let check = |seed: u64| {
        let damage = if seed == first {
            Vec::new()
        } else {
            choose(&mut Random::new(!seed), &truth.files, &stored)
        };
        let case = Case::new(&truth, &stored, served, &damage);
        let outcome = if is_fixed { case.check_intact_rows() } else { case.check() };
        outcome.map_err(|violation| {
            format!("seed {seed}: {violation}\n  {:?}\n  {damage:?}", truth.plan)
        })
    };
    (first..first + CASES_PER_HISTORY).filter(|seed| seeds.contains(seed)).map(check).collect()
}

fn check(seeds: Range<u64>, choose: Choose) -> Tally {
    let seeds = reference::range("SEEDS", seeds);
    let histories = seeds.start / CASES_PER_HISTORY..seeds.end.div_ceil(CASES_PER_HISTORY);
    Tally::of(histories.flat_map(|history| outcomes(history, &seeds, choose, false)))
}

/// Calls `check` with each seed's history, its served revision and a generator. `check` returns `None` if the history has no
/// such case, which at most half of the seeds may do.
fn check_histories(
    seeds: Range<u64>,
    check: fn(&Truth, i64, &mut Random) -> Option<Outcome>,
) -> Tally {
    let seeds = reference::range("SEEDS", seeds);
    let mut outcomes = Vec::new();
    for history in seeds.start / CASES_PER_HISTORY..seeds.end.div_ceil(CASES_PER_HISTORY) {
        let truth = Truth::new(history);
        let served =
            crate::machine::directory(truth.files.clone()).verify(None).revision().unwrap();
        for seed in seeds.clone().filter(|seed| seed / CASES_PER_HISTORY == history) {
            let Some(result) = check(&truth, served, &mut Random::new(!seed)) else { continue };
            outcomes.push(result.map_err(|it| format!("seed {seed}: {it}\n  {:?}", truth.plan)));
        }
    }
    let tally = Tally::of(outcomes);
    assert!(2 * tally.cases >= seeds.count(), "only {} seeds have a case", tally.cases);
    tally
}

fn check_each(seeds: &[u64], choose: Choose) {
    for &seed in seeds {
        Tally::of(outcomes(seed / CASES_PER_HISTORY, &(seed..seed + 1), choose, true));
    }
}

#[test]
fn generated_damage_of_fixed_seeds_changes_no_intact_row() {
    let cases = |history| outcomes(history, &(0..u64::MAX), damage::choose, true);
    Tally::of((0..reference::by_tier(30, 300)).flat_map(cases)).assert_exact(83, 85);
}

#[test]
fn generated_flips_in_the_meta_bucket_give_no_false_proof() {
    check(0..reference::by_tier(50, 1000), damage::in_meta).assert_exact(94, 91);
}

#[test]
fn generated_flips_in_element_counts_give_no_false_proof() {
    check(0..reference::by_tier(50, 1000), damage::in_count).assert_exact(98, 96);
    // The `key` bucket is inline, so the flip hides the `meta` bucket.
    check_each(&[410_663], damage::in_count);
    // The flip hides the `key` bucket too, so the database looks empty.
    check(938..939, damage::in_count);
}

#[test]
fn generated_flips_in_the_last_row_give_no_false_proof() {
    check(0..reference::by_tier(50, 1000), damage::in_last_row).assert_exact(98, 88);
    check_each(&[542, 2726, 3641, 671_428], damage::in_last_row);
}

#[test]
fn generated_damage_at_the_start_of_the_wal_gives_no_false_proof() {
    check(0..reference::by_tier(50, 1000), damage::in_wal_start).assert_exact(98, 97);
    check_each(&[640, 1228], damage::in_wal_start);
}

/// Seeds with rare damage: a lost `key` bucket, a truncated database without a WAL, a wrong page number or branch key, a
/// flipped bit that moves a row or a compaction to another revision, and a flipped value next to failed transactions.
#[test]
fn generated_rare_cases_lose_nothing() {
    let seeds = [
        2462, 51_775, 52_403, 52_588, 52_919, 55_105, 56_997, 57_024, 58_659, 58_979, 61_093,
        63_106, 64_685, 66_053, 80_929, 81_152, 87_807, 91_869, 92_229, 100_696, 109_531, 115_978,
        116_808, 132_946, 136_489, 139_461, 153_987, 156_364, 162_202, 175_733, 177_976, 178_822,
        185_132, 189_430, 193_754, 201_243, 202_116, 207_744, 210_562, 217_406, 224_439, 231_797,
        246_555, 296_568, 307_686, 336_228, 341_899, 341_967, 351_242,
    ];
    check_each(&seeds, damage::choose);
}

/// Seeds with a rare flip in the `meta` bucket: an index that repeating values fit, an index that skips a put, an index
/// without a name on a follower, and a compaction marker that is invalid or that no entry requests.
#[test]
fn generated_rare_flips_in_the_meta_bucket_lose_nothing() {
    check_each(&[874, 5174, 12, 1148, 105, 266, 3125, 9668, 17_136], damage::in_meta);
}
