//! Finds the flipped bit that explains a checksum mismatch.
//!
//! A CRC is linear: the difference between the stored and computed checksums depends only on the changed bit and on the
//! number of bytes after it. The bit can therefore be found without recomputing the checksum for each candidate.

const POLYNOMIAL: u32 = 0x82F6_3B78;
/// Longer data is not searched, because a false match becomes likely.
const DATA_BYTES_MAX: usize = 4 << 20;

/// Returns the byte offset and bit number if a single flipped bit explains `difference`.
pub(super) fn flipped_bit(data: &[u8], difference: u32) -> Option<(u64, u8)> {
    if data.len() > DATA_BYTES_MAX || difference == 0 {
        return None;
    }
    let mut effects: [u32; 8] = std::array::from_fn(|bit| shift(1 << bit));
    for (at, _) in data.iter().enumerate().rev() {
        if let Some(bit) = effects.iter().position(|effect| *effect == difference) {
            return Some((at as u64, u8::try_from(bit).expect("one of eight")));
        }
        effects = effects.map(shift);
    }
    None
}

/// Advances the CRC register by one zero byte.
fn shift(mut register: u32) -> u32 {
    for _ in 0..8 {
        let is_odd = register & 1 == 1;
        register >>= 1;
        if is_odd {
            register ^= POLYNOMIAL;
        }
    }
    register
}

#[cfg(test)]
mod tests {
    use files::checksum::crc32c_append;

    use super::*;

    #[test]
    fn the_flipped_bit_is_named() {
        let data: Vec<u8> = (0..=255).collect();
        let sum = crc32c_append(0x1234, &data);
        for (byte, bit) in [(0, 0), (100, 3), (255, 7)] {
            let mut changed = data.clone();
            changed[byte] ^= 1 << bit;
            let difference = sum ^ crc32c_append(0x1234, &changed);
            assert_eq!(flipped_bit(&changed, difference), Some((byte as u64, bit)), "{byte}");
        }
        assert_eq!(flipped_bit(&data, 0xdead_beef), None, "no single bit");
    }
}
