//! Runs the network and Kubernetes fuzz targets on reproducible random mutations of their seeds.
//!
//! Every request that a network target accepts must be recordable, and must not stop a server or violate an invariant. In
//! the `kubernetes` target, the fast structure check must find the same protobuf damage as the decoder.

use chacha20::ChaCha8Rng;
use quorarium_fuzz::{run, seeds};
use rand_core::{Rng as _, SeedableRng as _};

/// Values at which lengths, varints and JSON change their meaning.
const EDGES: [&[u8]; 8] = [
    b"\0",
    b"\xff",
    b"\x7f\xff\xff\xff",
    b"\xff\xff\xff\xff",
    b"\xff\xff\xff\xff\xff\xff\xff\xff\xff\x01",
    b"null",
    b"-9223372036854775808",
    b"/\n\"'#\\",
];

fn edited(seeds: &[Vec<u8>], random: &mut ChaCha8Rng) -> Vec<u8> {
    let mut below = |end: usize| random.next_u32() as usize % end.max(1);
    let mut bytes = seeds[below(seeds.len())].clone();
    for _ in 0..=below(3) {
        let other = &seeds[below(seeds.len())];
        let (at, from) = (below(bytes.len()), below(other.len()));
        let new = match below(4) {
            0 => vec![u8::try_from(below(256)).expect("a byte")],
            1 => vec![u8::try_from(below(24)).expect("a byte")],
            2 => EDGES[below(EDGES.len())].to_vec(),
            _ => other[from..other.len().min(from + below(40))].to_vec(),
        };
        // Most edits keep the length, so that the lengths before them stay right.
        let replaced = if below(4) == 0 { below(8) } else { new.len() };
        bytes.splice(at..bytes.len().min(at + replaced), new);
    }
    bytes
}

fn fuzz(target: &str) {
    let inputs = std::env::var("FUZZ_INPUTS").map(|inputs| inputs.parse().expect("a number"));
    let (seeds, mut random) = (seeds::of(target), ChaCha8Rng::seed_from_u64(1));
    for _ in 0..inputs.unwrap_or(reference::by_tier(2_000, 30_000)) {
        let bytes = edited(&seeds, &mut random);
        let ended = std::panic::catch_unwind(|| run(target, &bytes));
        assert!(ended.is_ok(), "{target} fails on b\"{}\"", bytes.escape_ascii());
    }
}

#[test]
fn http2_connections_are_filtered() {
    fuzz("http2");
}

#[test]
fn grpc_calls_are_served() {
    fuzz("grpc");
}

#[test]
fn posts_to_the_gateway_are_served() {
    fuzz("gateway");
}

#[test]
fn zookeeper_sessions_are_served() {
    fuzz("zk_wire");
}

#[test]
fn kubernetes_values_are_decoded() {
    fuzz("kubernetes");
}
