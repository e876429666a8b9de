//! Damages directories whose true contents are known, and compares `verify`, `repair` and `export` with the truth.
//!
//! A seed is one case. Each [`CASES_PER_HISTORY`] seeds share a history, and the first of them leaves it undamaged.

mod damage;
mod history;
mod rules;

use std::fs;
use std::ops::Range;
use std::path::Path;

use etcd_datadir::DataFile;
use rand_chacha::ChaCha8Rng;
use rand_core::{Rng as _, SeedableRng as _};

use self::history::Truth;
use self::rules::Case;

const CASES_PER_HISTORY: u64 = 10;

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

/// Runs the cases of one history, and describes those that violate a rule.
fn failures(history: u64, seeds: &Range<u64>) -> Vec<String> {
    let truth = Truth::new(history);
    let stored = damage::stored_rows(&truth.files);
    let whole = crate::machine::directory(truth.files.clone());
    let (first, served) = (history * CASES_PER_HISTORY, whole.verify(None).revision().unwrap());
    let check = |seed: u64| {
        let damage = if seed == first {
            Vec::new()
        } else {
            damage::choose(&mut Random::new(!seed), &truth.files, &stored)
        };
        let violation = Case::new(&truth, &stored, served, &damage).check().err()?;
        Some(format!("seed {seed}: {violation}\n  {:?}\n  {damage:?}", truth.plan))
    };
    (first..first + CASES_PER_HISTORY)
        .filter(|seed| seeds.contains(seed))
        .filter_map(check)
        .collect()
}

#[test]
fn generated_damage_never_makes_a_command_lose_or_invent_data() {
    let seeds = reference::range("SEEDS", 0..reference::by_tier(400, 3000));
    let histories = seeds.start / CASES_PER_HISTORY..seeds.end.div_ceil(CASES_PER_HISTORY);
    let failures: Vec<String> = histories.flat_map(|history| failures(history, &seeds)).collect();
    assert!(failures.is_empty(), "{} cases failed:\n{}", failures.len(), failures.join("\n"));
}

/// Seeds with rare damage: a lost `key` bucket, a truncated database without a WAL, a flipped bit in the newest value
/// before failed transactions, and a tombstone that a flipped bit moves to another revision.
#[test]
fn generated_rare_cases_lose_nothing() {
    for seed in [51_775, 52_403, 52_919, 57_024, 58_659, 63_106, 64_685, 66_053] {
        assert_eq!(failures(seed / CASES_PER_HISTORY, &(seed..seed + 1)), Vec::<String>::new());
    }
}
