//! The keys and values on which the stores are compared.

use crate::{VALUE, key, mix};

const KINDS: [&str; 6] =
    ["pods", "configmaps", "leases", "events", "services/endpoints", "secrets"];
static FILLER: [u8; 10_000] = [7; 10_000];

pub(crate) type Pair = (String, &'static [u8]);

#[derive(Clone, Copy)]
pub(crate) enum Workload {
    /// Keys of 16 bytes, and values of 100.
    Small,
    /// Paths of mixed length with shared prefixes. Values have 10 B to 10 KB, log-uniformly.
    Mixed,
}

impl Workload {
    pub(crate) fn name(self) -> &'static str {
        match self {
            Workload::Small => "small",
            Workload::Mixed => "mixed",
        }
    }

    /// Each number has its own key.
    pub(crate) fn pair(self, number: usize) -> Pair {
        if let Workload::Small = self {
            return (key(number), VALUE);
        }
        let [.., size, name_bytes, team, kind] = mix(number).to_le_bytes().map(usize::from);
        let kind = KINDS[kind % KINDS.len()];
        let name = &"checkout-service-canary-worker"[..name_bytes % 31];
        let value_bytes = 10.0 * 1000_f64.powf(size as f64 / 256.0);
        (
            format!("/registry/{kind}/team-{}/{name}-{number}", team % 40),
            &FILLER[..value_bytes as usize],
        )
    }
}
