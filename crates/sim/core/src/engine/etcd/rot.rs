//! Chooses the WAL bit to flip for bit rot.
//!
//! The bit is covered by a checksum, and is in a record that a reader can distinguish from a torn write. A record whose
//! last bytes are zeros in a sector of their own looks torn once any bit is wrong. etcd truncates such a record, so it
//! is never chosen.

use bytes::Bytes;
use disk::Disk;
use etcd::wal::{Decoder, RecordKind, Segment, SegmentName, frame_at};

use crate::fault::Flip;
use crate::machine::Machine;

/// The maximum padding at the end of a record, in bytes.
const PADDING_MAX: u64 = 7;

/// A record's data, without the last bytes, which could be padding to a multiple of 8.
struct Data {
    end: u64,
    length: u64,
    looks_torn: bool,
    is_entry: bool,
}

/// Returns the file offset and mask of a data bit in a segment's n-th record. The count wraps around, and unsuitable
/// records are skipped. Returns `None` if no record is suitable.
pub(crate) fn choose(disk: &Disk, path: &str, record: u32) -> Option<(u64, u8)> {
    let (bytes, all) = read(disk, path)?;
    let count = u32::try_from(all.len()).ok().filter(|count| *count > 0)?;
    let first = usize::try_from(record % count).ok()?;
    let mut from_first = all[first..].iter().chain(&all[..first]);
    let data = from_first.find(|data| !data.looks_torn)?;
    let offset = data.end - 1 - u64::from(record / count) % data.length;
    Some((offset, 1 << bit_at(&bytes, offset)?))
}

/// Returns the flip of a bit in the newest suitable entry that is durable.
pub(super) fn newest(machine: &Machine) -> Option<Flip> {
    let (disk, path) = (&machine.disk, machine.log_file(0)?);
    let (file, (bytes, all)) = (disk.open(&path).ok()?, read(disk, &path)?);
    let is_durable =
        |data: &Data| disk.is_durable(file, data.end - data.length..data.end + PADDING_MAX);
    let offset =
        all.iter().rfind(|data| data.is_entry && !data.looks_torn && is_durable(data))?.end - 1;
    Some(Flip {
        node: machine.node(),
        path: "wal".to_owned(),
        offset,
        bit: bit_at(&bytes, offset)?,
    })
}

/// Chooses a bit whose flip does not make the byte zero.
fn bit_at(bytes: &[u8], offset: u64) -> Option<u8> {
    Some(u8::from(*bytes.get(usize::try_from(offset).ok()?)? == 1))
}

fn read(disk: &Disk, path: &str) -> Option<(Vec<u8>, Vec<Data>)> {
    let name = SegmentName::parse(path.rsplit('/').next()?)?;
    let file = disk.open(path).ok()?;
    let bytes = disk.read_range(file, 0..disk.data_end(file)).ok()?;
    let segment = Segment::new(name, &Bytes::from(bytes.clone()), disk.len(file));
    Some((bytes, data_of_records(segment)))
}

fn data_of_records(segment: Segment) -> Vec<Data> {
    let segments = [segment];
    let mut decoder = Decoder::new(&segments);
    let (mut all, mut from) = (Vec::new(), 0);
    while let Ok(Some(record)) = decoder.next_record() {
        let length = record.data.map_or(0, |data| data.len() as u64);
        let end = decoder.end().offset;
        if length > PADDING_MAX {
            let frame = frame_at(&segments[0], from).ok().flatten();
            let looks_torn = frame.is_none_or(|frame| frame.has_zero_sector());
            let is_entry = record.kind == RecordKind::Entry;
            all.push(Data {
                end: end - PADDING_MAX,
                length: length - PADDING_MAX,
                looks_torn,
                is_entry,
            });
        }
        from = end;
    }
    all
}

#[cfg(test)]
mod tests {
    use etcd::wal::Encoder;

    use super::*;

    const LOG: &str = "/0000000000000000-0000000000000000.wal";

    /// The first record ends with zeros. If they are alone in their sector, another record is chosen.
    #[test]
    fn what_rots_is_never_taken_for_a_torn_record() {
        let mut spared = 0;
        for length in 400..600 {
            let (mut bytes, mut encoder) = (Vec::new(), Encoder::new(0));
            let data = Bytes::from([vec![b'x'; length], vec![0; 4]].concat());
            encoder.raw(RecordKind::Entry, Some(&data), &mut bytes);
            let second = bytes.len() as u64;
            let data = Bytes::from_static(b"no zeros at the end");
            encoder.raw(RecordKind::Entry, Some(&data), &mut bytes);
            let mut disk = Disk::new(1 << 20);
            let file = disk.create(LOG).expect("there is space");
            disk.write(file, 0, &bytes).expect("there is space");

            let name = SegmentName::parse(&LOG[1..]).expect("it is one");
            let segment = Segment::new(name, &Bytes::from(bytes), disk.len(file));
            let frame = frame_at(&segment, 0).expect("it is whole").expect("it is there");
            let (offset, _) = choose(&disk, LOG, 0).expect("the second one will do");
            assert_eq!(
                offset >= second,
                frame.has_zero_sector(),
                "{length} bytes before the zeros"
            );
            spared += u32::from(offset >= second);
        }
        assert!(spared > 0, "some record looks torn");
    }
}
