//! Times operations in blocks.
//!
//! A block is long enough for the clock's resolution, but short enough that other processes rarely interrupt it. The
//! median block therefore represents undisturbed performance.

use super::allocation;
use super::clock::now_ns;

/// The result of one run of one case.
#[derive(Clone, Debug, PartialEq)]
pub struct Measurement {
    /// The case's name.
    pub case: String,
    /// Nanoseconds per operation in the median block.
    pub median_ns: f64,
    /// Nanoseconds per operation in the fastest block.
    pub min_ns: f64,
    /// Allocations per operation, averaged over all blocks.
    pub allocations: f64,
    /// The number of measured operations.
    pub operations: u64,
    /// Memory overhead per log entry in bytes, excluding its payload, if the case measures it.
    pub bytes_per_entry: Option<f64>,
}

impl Measurement {
    /// Formats the result as a tab-separated line for the report program.
    pub fn line(&self) -> String {
        let bytes = self.bytes_per_entry.map_or_else(|| "-".to_owned(), |bytes| bytes.to_string());
        let Self { case, median_ns, min_ns, allocations, operations, .. } = self;
        format!("{case}\t{median_ns}\t{min_ns}\t{allocations}\t{operations}\t{bytes}")
    }

    /// Parses the output of `line`.
    pub fn parse(line: &str) -> Option<Self> {
        let mut fields = line.split('\t');
        let case = fields.next()?.to_owned();
        let mut number = || fields.next().and_then(|field| field.parse().ok());
        let (median_ns, min_ns, allocations) = (number()?, number()?, number()?);
        let operations = fields.next()?.parse().ok()?;
        let bytes_per_entry = fields.next().and_then(|field| field.parse().ok());
        Some(Self { case, median_ns, min_ns, allocations, operations, bytes_per_entry })
    }
}

/// How long a case is measured.
#[derive(Clone, Copy, Debug)]
pub struct Effort {
    /// Milliseconds of measured time per case. At least three blocks are always measured.
    pub budget_ms: f64,
    /// If set, measures exactly this many blocks after one warm-up block. Used for counting instructions.
    pub blocks: Option<usize>,
}

/// Warm-up time per case, which lets the WebAssembly engine finish compiling.
const WARMING_NS: f64 = 30e6;

/// Measures blocks of `operations` operations each. Time spent in `prepare` is excluded.
pub fn blocks<S>(
    case: &str,
    operations: u64,
    effort: Effort,
    state: &mut S,
    mut prepare: impl FnMut(&mut S),
    mut run: impl FnMut(&mut S),
) -> Measurement {
    let begin = now_ns();
    loop {
        prepare(state);
        run(state);
        if effort.blocks.is_some() || now_ns() - begin > WARMING_NS {
            break;
        }
    }
    let (mut times, mut allocations) = (Vec::with_capacity(1 << 14), 0);
    let mut spent = 0.0;
    let enough = |done: usize, spent: f64| match effort.blocks {
        Some(blocks) => done >= blocks,
        None => done >= 3 && spent >= effort.budget_ms * 1e6 || done == 1 << 14,
    };
    while !enough(times.len(), spent) {
        prepare(state);
        let allocated = allocation::allocations();
        let start = now_ns();
        measured(state, &mut run);
        let time = now_ns() - start;
        allocations += allocation::allocations() - allocated;
        spent += time;
        times.push(time);
    }
    times.sort_by(f64::total_cmp);
    let total = operations * times.len() as u64;
    Measurement {
        case: case.to_owned(),
        median_ns: times[times.len() / 2] / operations as f64,
        min_ns: times[0] / operations as f64,
        allocations: allocations as f64 / total as f64,
        operations: total,
        bytes_per_entry: None,
    }
}

/// Runs the measured code. This is a separate function so that a profiler can find it by name, as
/// `benches/instructions.rs` does.
#[inline(never)]
fn measured<S>(state: &mut S, run: &mut impl FnMut(&mut S)) {
    run(state);
}
