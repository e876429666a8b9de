//! Fuzz targets for etcd's WAL, `.snap` files and log entry payloads.

use bytes::Bytes;
use etcd::proto::LoggedRequest;
use etcd::snap;
use etcd::v2store::V2Store;
use etcd::wal::{Decoder, ReadMode, Segment, SegmentName, SnapshotMark, replay, valid_snapshots};
use etcd_datadir::{DataDir, DataFile};

use crate::{import, split};

/// Reads one segment. Checks that each record follows the previous record and ends within the file.
pub(crate) fn record(bytes: &[u8]) {
    let name = SegmentName { sequence: 0, first_index: 0 };
    let len = bytes.len() as u64;
    let segments = [Segment::new(name, &Bytes::copy_from_slice(bytes), len)];
    let mut decoder = Decoder::new(&segments);
    let mut end = 0;
    while let Ok(Some(record)) = decoder.next_record() {
        assert!(record.position.offset >= end, "records do not overlap");
        end = record.position.offset + record.length;
        assert!(end <= len, "a record lies inside the file");
    }
}

/// Reads a multi-segment WAL in the same ways as server startup and `inspect`.
pub(crate) fn directory(bytes: &[u8]) {
    let files: Vec<(SegmentName, Bytes)> = (0..)
        .zip(split(bytes))
        .map(|(sequence, file)| {
            // A segment's name includes its first index. Any value exercises the checks.
            let first_index = sequence * 4;
            (SegmentName { sequence, first_index }, Bytes::copy_from_slice(file))
        })
        .collect();
    let segments: Vec<Segment> =
        files.iter().map(|(name, bytes)| Segment::new(*name, bytes, bytes.len() as u64)).collect();
    for from in [SnapshotMark::default(), SnapshotMark::new(2, 1), SnapshotMark::new(u64::MAX, 9)] {
        for mode in [ReadMode::Read, ReadMode::Write] {
            let _ = replay(&segments, &from, mode);
        }
    }
    let _ = valid_snapshots(&segments);
    let path = |name: &SegmentName| format!("member/wal/{name}");
    inspect(files.iter().map(|(name, bytes)| DataFile::new(path(name), bytes.clone(), 0)));
}

fn inspect(files: impl Iterator<Item = DataFile>) {
    let Ok(directory) = DataDir::from_files(files) else { return };
    let _ = directory.inspect();
    let _ = directory.verify(None);
    if let Ok(repaired) = directory.repair(None, 0, Vec::new()) {
        assert!(DataDir::from_files(repaired.files).is_ok(), "what is repaired is a directory");
    }
    for file in directory.files() {
        import::pieces(&directory, &file.path);
    }
}

/// Reads a `.snap` file and checks that it survives an encoding round trip.
pub(crate) fn snap_file(bytes: &[u8]) {
    let Ok(snapshot) = snap::decode("x.snap", &Bytes::copy_from_slice(bytes)) else { return };
    let again = snap::decode("x.snap", &snap::encode(&snapshot).into());
    assert_eq!(again.as_ref(), Ok(&snapshot), "what is written reads back");
    let Ok(tree) = V2Store::from_json(&snapshot.data) else { return };
    let json = tree.to_json();
    let again = V2Store::from_json(json.as_bytes()).expect("what is written reads back");
    assert_eq!(again.to_json(), json, "the same tree");
}

/// Decodes and formats the payload of a log entry.
pub(crate) fn request(bytes: &[u8]) {
    if let Ok(request) = LoggedRequest::decode(&Bytes::copy_from_slice(bytes)) {
        let _ = request.to_string();
    }
}
