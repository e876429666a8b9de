//! Tests that a gzipped snapshot is judged as Java's `GZIPInputStream` does.

use std::io::Write as _;

use files::DataFile;
use files::report::Verdict;
use flate2::write::GzEncoder;
use zookeeper::database::Database;
use zookeeper_datadir::{DataDir, snapshot};

use crate::real::{self, RealZooKeeper};

fn gzip(bytes: &[u8]) -> Vec<u8> {
    let mut encoder = GzEncoder::new(Vec::new(), flate2::Compression::fast());
    encoder.write_all(bytes).unwrap();
    encoder.finish().unwrap()
}

/// Returns variants of a snapshot, and whether a server starts from each.
fn variants() -> [(&'static str, DataFile, bool); 5] {
    let plain = snapshot(&Database::new());
    let plain = plain.range(0, plain.len()).unwrap();
    let packed = gzip(&plain);
    let with = |at: usize, byte: u8| [&packed[..at], &[byte], &packed[at + 1..]].concat();
    [
        ("reserved flags", with(3, 0xe0), true),
        ("trailing garbage", [&packed[..], &[7; 100]].concat(), true),
        ("two members", [gzip(&plain[..50]), gzip(&plain[50..])].concat(), true),
        ("unknown method", with(2, 9), false),
        ("cut off", packed[..packed.len() / 2].to_vec(), false),
    ]
    .map(|(name, bytes, starts)| {
        (name, DataFile::new("data/version-2/snapshot.0.gz", bytes, 0), starts)
    })
}

#[test]
fn gzip_variants_get_the_verdicts_of_java() {
    for (name, file, starts) in variants() {
        let found = DataDir::from_files([file]).unwrap().verify(None);
        assert_eq!(found.verdict == Verdict::Boots, starts, "{name}");
    }
}

#[test]
#[ignore = "long tier: needs ZooKeeper"]
fn gzip_verdicts_are_those_of_a_real_server() {
    if !real::is_there() {
        return;
    }
    for (name, file, starts) in variants() {
        let started = RealZooKeeper::start(&real::folder_with("gzip", &[file]));
        assert_eq!(started.is_ok(), starts, "{name}");
    }
}
