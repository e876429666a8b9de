//! Reads the members of a gzip file (RFC 1952), and checks the CRC and the length of each.
//!
//! flate2 inflates the data. Its own gzip reader would add a second set of CRC tables to the web app's first visit; see
//! [`files::checksum`].

use std::io::{self, BufRead, Read};

use files::checksum::crc32_append;
use flate2::bufread::DeflateDecoder;

const HAS_HEADER_CRC: u8 = 1 << 1;
const HAS_EXTRA: u8 = 1 << 2;
const HAS_NAME: u8 = 1 << 3;
const HAS_COMMENT: u8 = 1 << 4;
/// The higher flags are reserved.
const FLAGS_MAX: u8 = 0x1f;

pub(super) struct GzipReader<R> {
    data: DeflateDecoder<R>,
    /// The CRC and the length, modulo 2³², of the current member so far. `None` before its header.
    member: Option<(u32, u32)>,
    has_begun: bool,
}

impl<R: BufRead> GzipReader<R> {
    pub(super) fn new(source: R) -> GzipReader<R> {
        GzipReader { data: DeflateDecoder::new(source), member: None, has_begun: false }
    }
}

impl<R: BufRead> Read for GzipReader<R> {
    #[expect(clippy::cast_possible_truncation, reason = "the length is stored modulo 2³²")]
    fn read(&mut self, into: &mut [u8]) -> io::Result<usize> {
        while !into.is_empty() {
            let Some((crc, len)) = self.member else {
                if self.has_begun && self.data.get_mut().fill_buf()?.is_empty() {
                    break;
                }
                skip_header(self.data.get_mut())?;
                self.data.reset_data();
                (self.member, self.has_begun) = (Some((0, 0)), true);
                continue;
            };
            let read = self.data.read(into)?;
            if read > 0 {
                self.member =
                    Some((crc32_append(crc, &into[..read]), len.wrapping_add(read as u32)));
                return Ok(read);
            }
            if u64::from_le_bytes(array(self.data.get_mut())?)
                != u64::from(len) << 32 | u64::from(crc)
            {
                return Err(invalid("corrupt gzip stream does not have a matching checksum"));
            }
            self.member = None;
        }
        Ok(0)
    }
}

fn skip_header(source: &mut impl BufRead) -> io::Result<()> {
    let [0x1f, 0x8b, 8, flags @ 0..=FLAGS_MAX, ..] = array::<10>(source)? else {
        return Err(invalid("invalid gzip header"));
    };
    if flags & HAS_EXTRA != 0 {
        let len = u16::from_le_bytes(array(source)?);
        source.read_exact(&mut vec![0; len.into()])?;
    }
    for _ in 0..(flags & (HAS_NAME | HAS_COMMENT)).count_ones() {
        source.skip_until(0)?;
    }
    if flags & HAS_HEADER_CRC != 0 {
        array::<2>(source)?;
    }
    Ok(())
}

fn array<const N: usize>(source: &mut impl Read) -> io::Result<[u8; N]> {
    let mut bytes = [0; N];
    source.read_exact(&mut bytes).map(|()| bytes)
}

fn invalid(text: &'static str) -> io::Error {
    io::Error::new(io::ErrorKind::InvalidInput, text)
}

#[cfg(test)]
mod tests {
    use std::io::Write as _;

    use flate2::bufread::MultiGzDecoder;
    use flate2::{Compression, GzBuilder};

    use super::*;

    fn contents(mut reader: impl Read) -> Option<Vec<u8>> {
        let mut bytes = Vec::new();
        reader.read_to_end(&mut bytes).ok().map(|_| bytes)
    }

    #[test]
    fn gzip_reader_agrees_with_the_library_on_every_cut_and_flipped_bit() {
        let mut file = Vec::new();
        for builder in
            [GzBuilder::new(), GzBuilder::new().filename("a").comment("b").extra([1, 0, 2])]
        {
            let mut member = builder.write(&mut file, Compression::fast());
            member.write_all(&b"snapshot ".repeat(20)).unwrap();
            member.finish().unwrap();
        }
        assert_eq!(contents(GzipReader::new(&file[..])).unwrap(), b"snapshot ".repeat(40));
        let cut = (0..file.len()).map(|len| file[..len].to_vec());
        let flipped = (0..file.len() * 8).map(|bit| {
            let mut damaged = file.clone();
            damaged[bit / 8] ^= 1 << (bit % 8);
            damaged
        });
        for damaged in cut.chain(flipped) {
            assert_eq!(
                contents(GzipReader::new(&damaged[..])),
                contents(MultiGzDecoder::new(&damaged[..]))
            );
        }
    }
}
