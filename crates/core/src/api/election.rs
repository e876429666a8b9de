//! Randomizes election timeouts with a seeded generator for each server.

use chacha20::ChaCha8Rng;
use raft::Randomness;
use rand_core::{Rng as _, SeedableRng as _};

/// Draws the election timeouts of a Raft node. Give each node another seed.
///
/// ```
/// use quorarium_core::ElectionTimeouts;
/// use quorarium_core::raft::{ConfState, Config, MemoryStorage, RawNode};
///
/// let storage = MemoryStorage::with_conf_state(ConfState::of_voters([1, 2, 3]));
/// let mut node = RawNode::new(Config::new(1), storage, ElectionTimeouts::new(1))?;
/// while !node.has_ready() {
///     node.tick()?;
/// }
/// assert_eq!(node.ready()?.messages.len(), 2, "it asks the others for their votes");
/// # Ok::<(), quorarium_core::raft::Error>(())
/// ```
#[derive(Debug)]
pub struct ElectionTimeouts(ChaCha8Rng);

impl Clone for ElectionTimeouts {
    fn clone(&self) -> Self {
        Self(ChaCha8Rng::deserialize_state(&self.0.serialize_state()))
    }
}

impl ElectionTimeouts {
    /// Equal seeds give equal timeouts.
    pub fn new(seed: u64) -> Self {
        Self(ChaCha8Rng::seed_from_u64(seed))
    }
}

impl Randomness for ElectionTimeouts {
    /// Returns the high half of a 32 × 32-bit product. Draws that would bias the result are repeated.
    fn below(&mut self, bound: u32) -> u32 {
        let unfair = bound.wrapping_neg() % bound;
        loop {
            let product = u64::from(self.0.next_u32()) * u64::from(bound);
            let (high, low) = (product >> 32, product & u64::from(u32::MAX));
            if low >= u64::from(unfair) {
                return u32::try_from(high).expect("the high half has 32 bits");
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The etcd server uses this type, so every fingerprint depends on its numbers.
    #[test]
    fn numbers_are_those_of_the_releases() {
        for (seed, released) in [
            (0, 0xa657_8bd5_eab2_93e2),
            (1, 0x0a98_1c5b_d441_02b9),
            (u64::MAX, 0xedab_67d0_11fe_aa78),
        ] {
            let mut timeouts = ElectionTimeouts::new(seed);
            let mut digest = 0_u64;
            for _ in 0..200 {
                let [cloned, next] = [timeouts.clone().0.next_u32(), timeouts.0.next_u32()];
                assert_eq!(cloned, next, "seed {seed}");
                digest = digest.wrapping_mul(31).wrapping_add(next.into());
            }
            assert_eq!(digest, released, "seed {seed}");
        }
    }

    #[test]
    fn draws_are_below_the_bound_and_follow_the_seed() {
        let draw = |seed| {
            let mut timeouts = ElectionTimeouts::new(seed);
            (0..100).map(|_| timeouts.below(10)).collect::<Vec<_>>()
        };
        assert_eq!(draw(1), draw(1), "the same seed");
        assert_ne!(draw(1), draw(2), "another one");
        assert!((0..10).all(|number| draw(1).contains(&number)), "every number comes up");
        assert!(draw(1).iter().all(|&number| number < 10), "and no other");
    }
}
