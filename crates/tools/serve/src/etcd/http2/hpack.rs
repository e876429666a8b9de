//! Decodes Huffman-coded strings in HPACK header blocks (RFC 7541, sections 5 and 6).
//!
//! The HPACK library rebuilds its Huffman table for every string, which takes longer than serving a put. Most calls
//! have a new string in `grpc-timeout`. This module decodes the strings first, with one shared table.

use std::cell::RefCell;

use bytes::{Buf as _, BufMut as _, BytesMut};
use loona_hpack::encoder::encode_integer;
use loona_hpack::huffman::HuffmanDecoder;
use prost::encoding::decode_varint;

thread_local! {
    static HUFFMAN: RefCell<HuffmanDecoder> = RefCell::new(HuffmanDecoder::new());
}

/// Returns the block with all Huffman-coded strings decoded, or `None` if it is malformed.
pub(crate) fn without_huffman(mut block: &[u8]) -> Option<BytesMut> {
    let mut plain = BytesMut::with_capacity(2 * block.len());
    while let field @ [first, ..] = block {
        let (mask, is_literal) = match first {
            0x80.. => (0x7f, false),
            0x40.. => (0x3f, true),
            0x20.. => (0x1f, false),
            _ => (0x0f, true),
        };
        let has_name = integer(&mut block, mask)? == 0;
        plain.put_slice(&field[..field.len() - block.len()]);
        if is_literal {
            (0..=u8::from(has_name)).try_for_each(|_| expand(&mut block, &mut plain))?;
        }
    }
    Some(plain)
}

fn expand(block: &mut &[u8], plain: &mut BytesMut) -> Option<()> {
    let is_coded = block.first()? & 0x80 != 0;
    let length = integer(block, 0x7f)?;
    let text = block.split_off(..length)?;
    if is_coded {
        put_text(plain, &HUFFMAN.with_borrow_mut(|huffman| huffman.decode(text)).ok()?);
    } else {
        put_text(plain, text);
    }
    Some(())
}

/// Reads an HPACK integer: the masked bits of one byte, plus a varint if all of those bits are set.
fn integer(block: &mut &[u8], mask: u8) -> Option<usize> {
    let low = block.try_get_u8().ok()? & mask;
    let more = if low == mask { decode_varint(block).ok()? } else { 0 };
    usize::try_from(more).ok()?.checked_add(low.into())
}

/// Writes a string literal without Huffman coding.
pub(crate) fn put_text(block: &mut BytesMut, text: &[u8]) {
    block.put_slice(&encode_integer(text.len(), 7));
    block.put_slice(text);
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn strings_are_expanded_and_the_rest_stays() {
        // A table size, an index, a literal with a name and one with the index 16; 0x1f is `a`.
        let coded = b"\x3f\x01\x82\x40\x81\x1f\x01b\x0f\x01\x81\x1f";
        assert_eq!(
            without_huffman(coded).unwrap()[..],
            *b"\x3f\x01\x82\x40\x01a\x01b\x0f\x01\x01a"
        );
        for end in [1, 4, 5, 6, 7, 9, 10, 11] {
            assert_eq!(without_huffman(&coded[..end]), None, "cut at {end}");
        }
    }
}
