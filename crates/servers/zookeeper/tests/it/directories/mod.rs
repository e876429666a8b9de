//! Tests `verify`, `repair` and `export` on generated data directories whose true contents are known.
//!
//! Servers on simulated disks write a directory ([`history`]), and the test damages it ([`damage`]). The test then
//! derives from the original bytes what is still recoverable ([`evidence`]), and checks the commands ([`rules`],
//! [`advice`]). [`repeats`] writes transactions twice, and [`restarts`] hides a gap. Only these last four modules use
//! [`zookeeper_datadir`].

mod advice;
mod damage;
mod evidence;
mod history;
mod repeats;
mod restarts;
mod rules;

use std::collections::BTreeMap;

use chacha20::ChaCha8Rng;
use files::DataFile;
use rand_core::{Rng as _, SeedableRng as _};

use self::evidence::Evidence;
use self::history::History;

/// The files of a directory, by path.
type Folder = BTreeMap<String, Vec<u8>>;

/// A broken rule.
type Violation = String;

/// The random choices of one seed.
struct Dice(ChaCha8Rng);

impl Dice {
    fn below(&mut self, bound: usize) -> usize {
        self.0.next_u32() as usize % bound
    }

    fn one_in(&mut self, count: usize) -> bool {
        self.below(count) == 0
    }

    fn pick<T>(&mut self, items: impl IntoIterator<Item = T>) -> Option<T> {
        let mut items: Vec<T> = items.into_iter().collect();
        (!items.is_empty()).then(|| items.swap_remove(self.below(items.len())))
    }

    /// Returns the files in a random order, as a directory listing does.
    fn listing(&mut self, folder: &Folder) -> Vec<DataFile> {
        let mut files = data_files(folder);
        for end in 1..files.len() {
            files.swap(end, self.below(end + 1));
        }
        files
    }
}

fn data_files(folder: &Folder) -> Vec<DataFile> {
    folder.iter().map(|(path, bytes)| DataFile::new(path, bytes.clone(), 0)).collect()
}

/// Number of damaged variants of each history.
const CASES_PER_SEED: usize = 4;

/// Returns the violations of one seed, and how many of its cases lost data.
fn run(seed: u64) -> (Vec<Violation>, usize) {
    let mut dice = Dice(ChaCha8Rng::seed_from_u64(seed));
    let history = History::generate(&mut dice);
    let undamaged = rules::undamaged(&history).err();
    let mut violations = Vec::from_iter(undamaged.map(|what| format!("seed {seed}: {what}")));
    let mut lossy = 0;
    for case in 0..CASES_PER_SEED {
        let mut damaged = damage::apply(&history, &mut dice);
        let evidence = Evidence::of(&history, &damaged.folder);
        // A repeat adds no evidence and removes none.
        if dice.one_in(4) {
            repeats::add(&history, &mut damaged, &mut dice);
        }
        lossy += usize::from(evidence.reach < Some(history.last));
        if let Err(what) = rules::damaged(&history, &damaged.folder, &evidence, &mut dice) {
            let (steps, paths, last) = (&damaged.steps, damaged.folder.keys(), history.last);
            violations.push(format!(
                "seed {seed}, case {case}: {what}\n  {steps:?}\n  {paths:?}\n  last {last}, {evidence}"
            ));
        }
    }
    let repeated = repeats::check(&history, &mut dice).err();
    violations.extend(repeated.map(|what| format!("seed {seed}: {what}")));
    (violations, lossy)
}

#[test]
fn two_flipped_bits_in_a_fuzzy_snapshot_are_not_restored_as_one() {
    assert_eq!(run(63_795).0, Vec::<Violation>::new());
}

#[test]
fn an_older_snapshot_is_not_preferred_if_the_end_of_its_epoch_is_lost() {
    assert_eq!(run(64_755).0, Vec::<Violation>::new());
}

#[test]
fn generated_directories_lose_nothing_intact_and_report_every_loss() {
    let seeds = reference::range("SEEDS", 0..reference::by_tier(80, 1500));
    let (violations, lossy): (Vec<Vec<Violation>>, Vec<usize>) = seeds.clone().map(run).unzip();
    let (cases, lossy) = (lossy.len() * CASES_PER_SEED, lossy.iter().sum::<usize>());
    println!("seeds {seeds:?}: {cases} damaged directories, {lossy} of them beyond full repair");
    let violations = violations.concat();
    assert!(violations.is_empty(), "{} violations:\n{}", violations.len(), violations.join("\n"));
    assert!(cases < 100 || (cases / 10..cases / 2).contains(&lossy), "both outcomes are common");
}
