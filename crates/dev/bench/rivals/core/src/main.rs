//! Prints three tables: the time of `Store` as a ratio to redb's in memory, the time of `Replica` as a ratio to
//! raft-rs's, and the cost of ten times the work.
//!
//! Times are CPU times. The contenders take turns, and each figure is the median of the rounds. An argument selects the
//! table `redb`, `raft-rs` or `growth`.

#[path = "../../../src/shared/clock.rs"]
mod clock;
mod growth;
#[path = "../../raft-rs/src/member.rs"]
mod member;
mod replicas;
mod stores;
mod workload;

const ROUNDS: usize = 5;

fn main() {
    let selected = std::env::args().nth(1);
    let tables: [(&str, fn()); 3] =
        [("redb", stores::print), ("raft-rs", replicas::print), ("growth", growth::print)];
    for (name, print) in tables {
        if selected.as_ref().is_none_or(|selected| selected == name) {
            print();
        }
    }
}

/// Returns the result of `work`, and its nanoseconds.
fn timed<T>(work: impl FnOnce() -> T) -> (T, f64) {
    let began = clock::now_ns();
    let result = std::hint::black_box(work());
    (result, clock::now_ns() - began)
}

fn median(numbers: impl Iterator<Item = f64>) -> f64 {
    let mut numbers: Vec<f64> = numbers.collect();
    numbers.sort_by(f64::total_cmp);
    numbers[numbers.len() / 2]
}

/// Scatters consecutive numbers.
fn mix(number: usize) -> u64 {
    let mixed = (number as u64 + 1).wrapping_mul(0x9e37_79b9_7f4a_7c15);
    (mixed ^ mixed >> 32).wrapping_mul(0xd6e8_feb8_6659_fd93)
}

/// A key of 16 bytes.
fn key(number: usize) -> String {
    format!("{:016x}", mix(number))
}

const VALUE: &[u8] = &[7; 100];
