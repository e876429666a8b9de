//! Finds a flipped bit in a log record's checksum, length, transaction or end marker.
//!
//! Two flipped bits of equal weight can look like one bit of double weight halfway between them. The tree digest logged
//! with the transaction exposes such false matches, except in ACLs and nodes below `/zookeeper`, which it does not
//! cover.

use files::DataFile;
use zookeeper::Zxid;
use zookeeper::database::Restored;
use zookeeper::jute::LENGTH_MAX;
use zookeeper::txn::{Logged, Txn};
use zookeeper::txnlog::{COMPLETE, Entries, FRAME_BYTES, LogFile};

use super::super::{DataDir, StateError};
use super::{Flip, candidates, without};

/// Bytes of checksum and length.
const HEAD_BYTES: u64 = FRAME_BYTES - 1;
/// Limits checksum work to this multiple of the file size.
const PASSES_MAX: u64 = 16;
/// Maximum number of tree restores for digest checks. Once it is reached, no more bits are restored.
const CHECKS_MAX: u32 = 32;

/// Finds flipped bits in the records of one file.
pub(in super::super) struct Search<'a> {
    directory: &'a DataDir,
    file: &'a DataFile,
    /// Number of bytes that may still be checksummed.
    budget: u64,
    checks: u32,
}

impl<'a> Search<'a> {
    pub(in super::super) fn new(directory: &'a DataDir, log: &'a LogFile) -> Search<'a> {
        let (file, checks) = (&log.file, CHECKS_MAX);
        let budget = file.len().saturating_mul(PASSES_MAX);
        Search { directory, file, budget, checks }
    }

    /// Returns the single bits that would each make the record at `offset` intact. Stops at two, because an ambiguous
    /// match is never restored.
    pub(in super::super) fn find(&mut self, offset: u64) -> Vec<Flip> {
        let found = self.named(offset);
        match *found {
            [flip] if self.is_contradicted(offset, flip) => Vec::new(),
            _ => found,
        }
    }

    /// Whether restoring `flip` yields a wrong record: its zxid does not fit between its neighbors, or the tree does
    /// not match its logged digest.
    fn is_contradicted(&mut self, offset: u64, flip: Flip) -> bool {
        let Some(checks) = self.checks.checked_sub(1) else { return true };
        self.checks = checks;
        let mut directory = self.directory.clone();
        let mut logs = directory.database.logs.iter_mut();
        let Some(log) = logs.find(|log| log.file.path == self.file.path) else { return false };
        log.file = without(&log.file, &[(log.file.path.clone(), flip)]);
        let mut entries = Entries::from(&log.file, offset).with_length_max(i32::MAX);
        let Ok(Logged { header, txn, digest }) = entries.read().map(|entry| entry.logged) else {
            return false;
        };
        let next = entries.read().ok().map(|entry| entry.logged);
        // ZooKeeper logs a digest either with every non-error transaction or with none.
        let lacks_digest = digest.is_none() && !matches!(txn, Txn::Error { .. });
        if next.as_ref().is_some_and(|next| {
            !header.zxid.is_followed_by(next.header.zxid) || (lacks_digest && next.digest.is_some())
        }) {
            return true;
        }
        match directory.state_at(header.zxid) {
            Ok(restored) => contradicts(&restored, header.zxid, digest),
            Err(StateError::Gap { .. }) => next.is_none(),
            Err(_) => false,
        }
    }

    /// Returns the candidate bits computed from the checksum.
    fn named(&mut self, offset: u64) -> Vec<Flip> {
        let Ok(head) = self.file.range(offset, HEAD_BYTES) else { return Vec::new() };
        let written = i64::from_be_bytes(*head.first_chunk().expect("12 bytes"));
        let length = i32::from_be_bytes(*head.last_chunk().expect("12 bytes"));
        let mut found = self.in_frame(offset, written, length).unwrap_or_default();
        for bit in 0..32 {
            let other = length ^ (1 << bit);
            if found.len() < 2 && other <= LENGTH_MAX && self.is_intact(offset, written, other) {
                found.push(Flip {
                    byte: offset + HEAD_BYTES - 1 - u64::from(bit / 8),
                    bit: bit % 8,
                });
            }
        }
        found
    }

    /// Reads the payload and end marker of a record of this length, unless the budget is exhausted.
    fn payload(&mut self, offset: u64, length: i32) -> Option<(bytes::Bytes, u8)> {
        let length = u64::try_from(length).ok().filter(|length| *length > 0)?;
        self.budget = self.budget.checked_sub(length)?;
        let rest = self.file.range(offset + HEAD_BYTES, length + 1).ok()?;
        let mark = *rest.last()?;
        Some((rest.slice(..rest.len() - 1), mark))
    }

    fn is_intact(&mut self, offset: u64, written: i64, length: i32) -> bool {
        let end = offset + HEAD_BYTES + u64::from(length.unsigned_abs());
        let is_marked = || self.file.range(end, 1).is_ok_and(|mark| *mark == [COMPLETE]);
        if length <= 0 || !is_marked() {
            return false;
        }
        self.payload(offset, length).is_some_and(|(payload, _)| {
            written == i64::from(simd_adler32::adler32(&&*payload))
                && Logged::decode(&payload).is_ok()
        })
    }

    /// Returns candidate bits, assuming that the record's length is correct.
    fn in_frame(&mut self, offset: u64, written: i64, length: i32) -> Option<Vec<Flip>> {
        let (payload, mark) = self.payload(offset, length)?;
        let start = offset + HEAD_BYTES;
        let computed = simd_adler32::adler32(&&*payload);
        let difference = (written ^ i64::from(computed)).cast_unsigned();
        let is_decodable = || Logged::decode(&payload).is_ok();
        if mark != COMPLETE {
            let is_flipped = (mark ^ COMPLETE).is_power_of_two() && difference == 0;
            let bit = (mark ^ COMPLETE).trailing_zeros();
            let flip = Flip { byte: start + payload.len() as u64, bit };
            return (is_flipped && is_decodable()).then(|| vec![flip]);
        }
        let mut found = Vec::new();
        if difference.is_power_of_two() && is_decodable() {
            let bit = difference.trailing_zeros();
            found.push(Flip { byte: offset + 7 - u64::from(bit / 8), bit: bit % 8 });
        }
        let in_payload = u32::try_from(written).ok().into_iter();
        let in_payload = in_payload.flat_map(|written| candidates(&payload, written, computed));
        let is_right = |(at, bit): &(usize, u32)| {
            let mut payload = payload.to_vec();
            payload[*at] ^= 1 << bit;
            Logged::decode(&payload).is_ok()
        };
        let flips = in_payload.filter(is_right).take(2 - found.len());
        found.extend(flips.map(|(at, bit)| Flip { byte: start + at as u64, bit }));
        Some(found)
    }
}

/// Whether the tree after `zxid` contradicts the logged digest. If the tree had already diverged earlier, the mismatch
/// proves nothing.
fn contradicts(restored: &Restored, zxid: Zxid, logged: Option<i64>) -> bool {
    restored.is_complete()
        && logged.is_some_and(|logged| logged != restored.database.tree.digest())
        && restored.mismatches.first().is_none_or(|first| *first == zxid)
}

#[cfg(test)]
mod tests {
    use zookeeper::txn::{Create, CreateKind, Header};
    use zookeeper::txnlog;

    use super::*;

    /// Encodes a log record that creates a node with this data.
    fn record(data: &[u8]) -> Vec<u8> {
        let create = Create {
            path: "/app".into(),
            data: Some(data.to_vec().into()),
            acl: None,
            kind: CreateKind::Node { is_ephemeral: false },
            parent_cversion: 1,
        };
        let header = Header { session: 1 << 56, cxid: 3, zxid: zookeeper::Zxid(7), time: 1 << 40 };
        let logged = Logged { header, txn: Txn::Create(create), digest: Some(5) };
        [txnlog::header(), txnlog::frame(&logged.encode())].concat()
    }

    fn found(mut bytes: Vec<u8>, flips: &[Flip]) -> Vec<Flip> {
        for flip in flips {
            bytes[usize::try_from(flip.byte).unwrap()] ^= 1 << flip.bit;
        }
        let len = bytes.len() as u64;
        let directory = DataDir::from_files([DataFile::new("log.7", bytes, len)]).unwrap();
        Search::new(&directory, &directory.database.logs[0]).find(16)
    }

    #[test]
    fn every_bit_of_a_record_is_found() {
        let bytes = record(b"data");
        for at in 16 * 8..bytes.len() as u64 * 8 {
            let flip = Flip { byte: at / 8, bit: u32::try_from(at % 8).unwrap() };
            assert_eq!(found(bytes.clone(), &[flip]), [flip]);
        }
        let flips = [(70, 1), (83, 4)].map(|(byte, bit)| Flip { byte, bit });
        assert_eq!(found(bytes, &flips), [], "no single bit explains two");
    }

    #[test]
    fn a_long_record_may_have_several_places_for_it() {
        let bytes = record(&[vec![0xff; 50_000], vec![0; 50_000]].concat());
        let flip = Flip { byte: 100, bit: 5 };
        let [first, second] = found(bytes, &[flip])[..] else { panic!("two are enough to know") };
        assert_eq!((first.bit, second.bit), (5, 5));
        assert_eq!(first.byte.abs_diff(second.byte), 65_521);
    }
}
