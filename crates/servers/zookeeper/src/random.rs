//! A port of `java.util.Random`, which ZooKeeper uses to derive session passwords.

/// A linear congruential generator of 48 bits.
#[derive(Debug, Clone)]
pub(crate) struct Random {
    state: u64,
}

const MULTIPLIER: u64 = 0x5_deec_e66d;
const MASK: u64 = (1 << 48) - 1;

impl Random {
    pub(crate) fn new(seed: i64) -> Random {
        Random { state: (seed.cast_unsigned() ^ MULTIPLIER) & MASK }
    }

    /// Returns the next `bits` random bits.
    fn next(&mut self, bits: u32) -> u32 {
        self.state = self.state.wrapping_mul(MULTIPLIER).wrapping_add(0xb) & MASK;
        u32::try_from(self.state >> (48 - bits)).expect("at most 32 bits")
    }

    /// Fills bytes.
    pub(crate) fn fill(&mut self, bytes: &mut [u8]) {
        for chunk in bytes.chunks_mut(4) {
            chunk.copy_from_slice(&self.next(32).to_le_bytes()[..chunk.len()]);
        }
    }

    /// Returns a number below `bound`, with negligible modulo bias.
    pub(crate) fn below(&mut self, bound: u64) -> u64 {
        let number = u64::from(self.next(32)) << 32 | u64::from(self.next(32));
        number % bound.max(1)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_first_numbers_are_those_of_java() {
        // `new Random(0).nextInt()` and `new Random(42).nextInt()`.
        assert_eq!(Random::new(0).next(32).cast_signed(), -1_155_484_576);
        assert_eq!(Random::new(42).next(32).cast_signed(), -1_170_105_035);
    }
}
