//! Benchmarks the simulator: complete runs of the stress scenario `chaos.scn`, cloning a world, an idle cluster,
//! linearizability checking, and the measuring of sizes (in `series.rs`).

use std::hint::black_box;

use ::sim::check::linearizability::{Bounds, Branch, Operation, Verdict, decide};
use ::sim::{Scenario, World};
use sim_tools::seed_search;

use crate::shared::measure::{Effort, Measurement, blocks};
use crate::{Area, Listener, Target};

/// The benchmarks for `crates/sim/world`.
pub const AREA: Area = Area {
    name: "sim",
    run: |selection, report| run(&selection.filter, selection.effort, report),
    targets: TARGETS,
};

/// 10,000 runs per hour allow 360 ms per run, and 3,000 runs per hour allow 1.2 s.
const TARGETS: &[Target] = &[
    Target { ns: Some(3.6e8), wasm_ns: Some(1.2e9), ..Target::of("chaos/run-of-60s") },
    Target { ns: Some(1e6), ..Target::of("world/clone/10000-keys") },
    Target { ns: Some(1e9), wasm_ns: Some(1e9), ..Target::of("world/101-idle-nodes/second") },
    Target { ns: Some(1e9), wasm_ns: Some(1e9), ..Target::of("linearizability/10000-on-10-keys") },
];

const CHAOS: &str = include_str!("../../../../www/scenarios/chaos.scn");

/// Each block runs several seeds, so that one unusually fast seed cannot skew the result.
const SEEDS: std::ops::Range<u64> = 1..5;

/// Returns one line per seed with the fingerprint of the stress scenario's run. The output must be identical across
/// machines, and between native and WebAssembly builds.
pub fn fingerprints(seeds: std::ops::Range<u64>) -> String {
    let scenario = scenario(CHAOS);
    let line = |seed| {
        let run = seed_search::run(&scenario, seed, &[]);
        format!("{seed} {} {:016x}\n", run.events, run.fingerprint)
    };
    seeds.map(line).collect()
}

fn run(filter: &str, effort: Effort, report: Listener<'_>) {
    if "chaos/run-of-60s".contains(filter) || "chaos/event".contains(filter) {
        chaos(effort, report);
    }
    let mut one = |case: &str, make: &dyn Fn(&str, Effort) -> Measurement| {
        if case.contains(filter) {
            report(&make(case, effort));
        }
    };
    one("world/clone/10000-keys", &clone);
    one("world/101-idle-nodes/second", &idle);
    one("linearizability/10000-on-10-keys", &linearizability);
    crate::series::run(filter, effort, report);
}

fn scenario(text: &str) -> Scenario {
    Scenario::parse(text).expect("a scenario of this file")
}

/// Runs the stress scenario on three initial members, with full storage, clients, faults and all invariant checks.
/// Reports the time per run of 60 simulated seconds, and the time per event.
fn chaos(effort: Effort, report: Listener<'_>) {
    let scenario = scenario(&CHAOS.replace("nodes=5 members=1..5", "nodes=3"));
    assert_eq!((scenario.cluster.nodes, scenario.cluster.founders()), (3, 3), "as the case says");
    let runs = SEEDS.end - SEEDS.start;
    let mut events = 0;
    for seed in SEEDS {
        let run = seed_search::run(&scenario, seed, &[]);
        // A run that violates an invariant is not a valid measurement. Only warn, because the seed search covers
        // failures.
        for violation in &run.violations {
            tell(&format!("seed {seed}: broken promise {:?}", violation.invariant));
        }
        events += run.events;
        let acknowledged = run.operations.acknowledged;
        assert!(acknowledged >= 500, "seed {seed}: {acknowledged} acknowledged operations");
    }
    let found = blocks(
        "chaos/run-of-60s",
        runs,
        effort,
        &mut (),
        |()| (),
        |()| {
            for seed in SEEDS {
                black_box(seed_search::run(&scenario, seed, &[]));
            }
        },
    );
    report(&found);
    let share = runs as f64 / events as f64;
    report(&Measurement {
        case: "chaos/event".to_owned(),
        median_ns: found.median_ns * share,
        min_ns: found.min_ns * share,
        allocations: found.allocations * share,
        operations: found.operations / runs * events,
        bytes_per_entry: None,
    });
}

/// Prints a diagnostic to stderr.
#[cfg(not(target_arch = "wasm32"))]
fn tell(words: &str) {
    eprintln!("{words}");
}

/// Does nothing in WebAssembly. The native run prints the same diagnostics.
#[cfg(target_arch = "wasm32")]
fn tell(_words: &str) {}

/// Clones a three-node world with 10,000 keys, as branching and shrinking do.
fn clone(case: &str, effort: Effort) -> Measurement {
    let mut world = World::of_scenario(&scenario(
        "cluster etcd nodes=3 seed=1\n2s load put key=k/{0..999999} value=100B rate=1000/s count=10100\n",
    ));
    world.run_until(20_000_000_000);
    assert!(world.operations().acknowledged >= 10_000, "{:?}", world.operations());
    let mut state = (world, None);
    blocks(
        case,
        1,
        effort,
        &mut state,
        |(_, copy)| *copy = None,
        |(world, copy)| *copy = Some(world.clone()),
    )
}

/// Runs an idle 101-node cluster. One operation is one simulated second.
fn idle(case: &str, effort: Effort) -> Measurement {
    let mut world = World::of_scenario(&scenario("cluster etcd nodes=101 seed=1\n"));
    world.run_until(10_000_000_000);
    assert!(world.leader().is_some(), "there is a leader, and nothing more to do");
    let mut state = (world, 10);
    blocks(
        case,
        1,
        effort,
        &mut state,
        |_| (),
        |(world, seconds)| {
            *seconds += 1;
            world.run_until(*seconds * 1_000_000_000);
        },
    )
}

/// Checks a history of 10,000 overlapping operations on 10 keys from 10 clients. Half are writes of unique values. Each
/// operation takes effect in the middle of its interval.
fn linearizability(case: &str, effort: Effort) -> Measurement {
    let mut history = Vec::new();
    let mut values = [0; 10];
    let mut random = 1_u64;
    for number in 0..10_000_u64 {
        random = random.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1);
        let key = u32::try_from(random >> 33).expect("31 bits") % 10;
        let value = &mut values[key as usize];
        let branch = if random >> 63 == 0 {
            *value = number + 1;
            Branch::write(key, *value)
        } else {
            Branch::read(key, *value)
        };
        // About ten operations overlap at a time, with varying start and end times.
        let middle = 1_000 + number * 100;
        let spread = 1 + (random >> 40) % 500;
        let (from, to) = (middle - spread, middle + 1_001 - spread);
        history.push(Operation::new(
            number,
            from * 10_000 + number,
            Some(to * 10_000 + number),
            branch,
        ));
    }
    blocks(
        case,
        1,
        effort,
        &mut (),
        |()| (),
        |()| {
            assert_eq!(decide(&history, Bounds::default()), Verdict::Ok, "it is linearizable");
        },
    )
}
