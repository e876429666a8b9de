//! Deterministic random streams. Each consumer has its own stream, derived from the cluster's seed, so a draw in one
//! place never changes the draws in another.
//!
//! A stream is `ChaCha8` with the seed as key and the consumer as nonce. Its position, counted in 32-bit words, is part
//! of the saved metadata, and [`Stream::at`] continues from it. The bounded sampler is implemented here because every
//! fingerprint depends on it, so it must not change with a dependency's version.

use chacha20::ChaCha8Rng;
use rand_core::{Rng, SeedableRng};
use serde::{Deserialize, Serialize};

use crate::base::{Node, Span};

/// A consumer of randomness, which has its own stream.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Consumer {
    /// Latency of messages between servers.
    Network,
    /// Which messages get lost.
    Loss,
    /// Client latency and workload keys.
    Clients,
    /// A server's tick phase and the seed for its own randomness.
    Node(Node),
    /// A disk's fsync latency and the writes that survive a power cut.
    Disk(Node),
    /// A client in a mixed workload, by number.
    Session(u32),
    /// Message delays, duplicates and reordering.
    LinkFaults,
    /// A plan's choices for one fault, keyed by the checksum of its name.
    Plan(u32),
    /// The initial number of members.
    Founders,
    /// Whether the servers use pre-vote.
    PreVote,
    /// The servers' release.
    Release,
}

impl Consumer {
    fn nonce(self) -> u64 {
        match self {
            Consumer::Network => 1,
            Consumer::Loss => 2,
            Consumer::Clients => 3,
            Consumer::Node(node) => 1 << 32 | u64::from(node.0),
            Consumer::Disk(node) => 2 << 32 | u64::from(node.0),
            Consumer::Session(client) => 3 << 32 | u64::from(client),
            Consumer::LinkFaults => 4,
            Consumer::Plan(fault) => 4 << 32 | u64::from(fault),
            Consumer::Founders => 5,
            Consumer::PreVote => 6,
            Consumer::Release => 7,
        }
    }
}

/// A stream is divided into stretches of 2³⁶ words. A run draws from the first stretch until `reseed` moves all streams
/// to another. The position identifies the stretch, so the saved metadata needs no separate seed.
const STRETCH_BITS: u32 = 36;

/// Returns the position at which a stretch starts.
pub(crate) fn stretch(number: u32) -> u128 {
    u128::from(number) << STRETCH_BITS
}

/// One consumer's random stream.
#[derive(Debug)]
pub struct Stream {
    rng: ChaCha8Rng,
}

impl Clone for Stream {
    fn clone(&self) -> Stream {
        Stream { rng: ChaCha8Rng::deserialize_state(&self.rng.serialize_state()) }
    }
}

impl Stream {
    /// Creates the consumer's stream at position 0.
    pub fn new(seed: u64, consumer: Consumer) -> Stream {
        let mut key = [0; 32];
        key[..8].copy_from_slice(&seed.to_le_bytes());
        key[8..24].copy_from_slice(b"quorarium stream");
        let mut rng = ChaCha8Rng::from_seed(key);
        rng.set_stream(consumer.nonce());
        Stream { rng }
    }

    /// Creates the consumer's stream at a position returned by [`Stream::position`].
    pub fn at(seed: u64, consumer: Consumer, position: u128) -> Stream {
        let mut stream = Stream::new(seed, consumer);
        stream.rng.set_word_pos(position);
        stream
    }

    /// Returns the position, in 32-bit words.
    pub fn position(&self) -> u128 {
        self.rng.get_word_pos()
    }

    /// Moves to another stretch.
    pub fn move_to(&mut self, number: u32) {
        self.rng.set_word_pos(stretch(number));
    }

    /// Returns the start of the current stretch.
    pub fn stretch(&self) -> u128 {
        self.position() >> STRETCH_BITS << STRETCH_BITS
    }

    /// Draws a uniform `u64`.
    pub fn draw(&mut self) -> u64 {
        self.rng.next_u64()
    }

    /// Draws a uniform number below `bound`. Takes the high half of a 128-bit product, and redraws while the low half
    /// falls into the biased remainder.
    pub fn below(&mut self, bound: u64) -> u64 {
        assert!(bound > 0, "nothing is below 0");
        let remainder = bound.wrapping_neg() % bound;
        loop {
            let product = u128::from(self.draw()) * u128::from(bound);
            if split(product).1 >= remainder {
                return split(product).0;
            }
        }
    }

    /// Draws a time from the inclusive span. A span with equal bounds consumes no randomness.
    pub fn within(&mut self, span: Span) -> u64 {
        if span.low_ns == span.high_ns {
            return span.low_ns;
        }
        span.low_ns + self.below(span.high_ns - span.low_ns + 1)
    }

    /// Returns true with this probability, in parts per million.
    pub fn chance_ppm(&mut self, ppm: u32) -> bool {
        ppm > 0 && self.below(1_000_000) < u64::from(ppm)
    }
}

/// Splits a product into its high and low halves.
fn split(product: u128) -> (u64, u64) {
    let high = u64::try_from(product >> 64).expect("64 bits are left");
    let low = u64::try_from(product & u128::from(u64::MAX)).expect("masked to 64 bits");
    (high, low)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_stream_goes_on_from_its_position() {
        for skip in 0..200 {
            let mut one = Stream::new(42, Consumer::Network);
            for _ in 0..skip {
                one.draw();
            }
            let mut other = Stream::at(42, Consumer::Network, one.position());
            let mut clone = one.clone();
            let draws = (one.draw(), one.draw());
            assert_eq!(draws, (other.draw(), other.draw()), "after {skip}");
            assert_eq!(draws, (clone.draw(), clone.draw()), "after {skip}");
        }
    }

    #[test]
    fn consumers_and_seeds_do_not_share_numbers() {
        let draws = [
            Stream::new(42, Consumer::Network).draw(),
            Stream::new(43, Consumer::Network).draw(),
            Stream::new(42, Consumer::Loss).draw(),
            Stream::new(42, Consumer::Node(Node(1))).draw(),
            Stream::new(42, Consumer::Disk(Node(1))).draw(),
            Stream::new(42, Consumer::Node(Node(2))).draw(),
        ];
        for (place, draw) in draws.iter().enumerate() {
            assert!(!draws[..place].contains(draw), "{place} repeats an earlier stream");
        }
    }

    #[test]
    fn the_sampler_is_even_and_stays_below_its_bound() {
        let mut stream = Stream::new(1, Consumer::Clients);
        let mut counts = [0_u32; 7];
        for _ in 0..7_000 {
            counts[usize::try_from(stream.below(7)).expect("below 7")] += 1;
        }
        assert!(counts.iter().all(|count| (850..1_150).contains(count)), "{counts:?}");
    }

    #[test]
    fn draws_are_frozen() {
        let mut stream = Stream::new(42, Consumer::Network);
        let draws: Vec<u64> = (0..6).map(|_| stream.below(1_000_000)).collect();
        assert_eq!(draws, GOLDEN);
    }

    /// These values must never change, because every fingerprint depends on them.
    const GOLDEN: [u64; 6] = [352_577, 969_976, 233_874, 344_111, 770_696, 288_581];
}
