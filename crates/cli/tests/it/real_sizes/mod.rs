//! Runs one load on a real server and on a simulated one, and compares their sizes.
//!
//! A sample follows a number of writes, and waits for the real server's background work, so a busy machine only takes
//! longer. With `QUORARIUM_FREEZE=1`, the tests also draw their curves for `docs/storage.md`.

mod etcd;
mod figure;
mod zookeeper;

use std::fs;
use std::path::Path;
use std::time::{Duration, Instant};

use sim::view::{Metric, Sizes};
use sim::{Node, Scenario, World};

/// Both servers' sizes at one point of the load.
struct Pair {
    writes: u64,
    /// The maintenance command that has just finished, if any.
    command: Option<&'static str>,
    ours: Sizes,
    real: Sizes,
}

impl Pair {
    fn place(&self, metric: Metric) -> String {
        format!(
            "{} after {} writes and {:?}: ours is {}, the real one {}",
            metric.column(),
            self.writes,
            self.command,
            self.ours[metric],
            self.real[metric]
        )
    }

    fn assert_close(&self, metric: Metric) {
        assert!(is_close(self.ours[metric], self.real[metric]), "{}", self.place(metric));
    }

    fn assert_within_one(&self, metric: Metric) {
        assert!(self.ours[metric].abs_diff(self.real[metric]) <= 1, "{}", self.place(metric));
    }
}

/// Whether our value is within 10% of the real one.
fn is_close(ours: u64, real: u64) -> bool {
    ours.abs_diff(real) * 10 <= real
}

/// Returns a world that measures its only server, once that has started.
fn measured(cluster: &str) -> World {
    let mut world = World::of_scenario(&Scenario::parse(cluster).unwrap());
    world.keep_series();
    run_for(&mut world, 2);
    world
}

fn run_for(world: &mut World, seconds: u64) {
    world.run_until(world.now_ns() + seconds * sim::base::SECOND_NS);
}

/// Enters a line in the console, and waits for its success.
fn enter(world: &mut World, line: &str) {
    use sim::console::{Entered, answer, enter};
    let answer = match enter(world, line).unwrap() {
        Entered::Answered(answer) => answer,
        Entered::Acted(_, answer) => {
            world.step();
            answer
        }
        Entered::Asked(performed) => loop {
            world.step();
            if let Some(answer) = answer(world, performed) {
                break answer;
            }
        },
    };
    assert!(answer.error.is_none(), "{line}: {:?}", answer.error);
}

fn last_sizes(world: &World) -> Sizes {
    world.series().unwrap().last(Node(1)).unwrap().sizes.unwrap()
}

/// Lists a real directory's names and lengths.
fn list(directory: &Path) -> Vec<(String, u64)> {
    let entries = fs::read_dir(directory).unwrap().map(Result::unwrap);
    // The server can rename a temporary file meanwhile.
    let file = |entry: fs::DirEntry| {
        Some((entry.file_name().into_string().unwrap(), entry.metadata().ok()?.len()))
    };
    entries.filter_map(file).collect()
}

/// Repeats a reading until the real server has finished its background work.
fn when_settled<T>(what: &str, mut read: impl FnMut() -> Option<T>) -> T {
    let begun = Instant::now();
    loop {
        if let Some(found) = read() {
            return found;
        }
        assert!(begun.elapsed() < Duration::from_mins(2), "still waiting for {what}");
        std::thread::sleep(Duration::from_millis(20));
    }
}

/// Prints the largest difference of each metric, which `--nocapture` shows.
fn print_differences(server: &str, pairs: &[Pair], metrics: &[Metric]) {
    for metric in metrics.iter().copied() {
        let per_mille = |pair: &Pair| {
            pair.ours[metric].abs_diff(pair.real[metric]) * 1_000 / pair.real[metric].max(1)
        };
        let worst = pairs.iter().max_by_key(|pair| per_mille(pair)).unwrap();
        println!("{server}: {}‰ at {}", per_mille(worst), worst.place(metric));
    }
}
