//! Fuzz targets for bbolt files and etcd database snapshots.

use std::ops::ControlFlow;

use bolt::{Bucket, File, Problem, Salvaged};
use bytes::Bytes;
use etcd::request::Range;
use etcd_datadir::{DataDir, DataFile};

use crate::import::pieces;

/// Maximum bucket nesting depth to traverse.
const DEPTH_MAX: usize = 6;

/// Reads a bbolt file and checks these properties:
///
/// - A successful traversal returns the same sorted keys in both directions.
/// - If a traversal fails, the consistency check also reports a problem.
/// - Salvaged keys are sorted, and the salvaged data is no larger than the file.
/// - Salvage recovers everything from an undamaged file.
pub(crate) fn bolt(bytes: &[u8]) {
    let Ok(file) = File::open(Bytes::copy_from_slice(bytes), bytes.len() as u64) else { return };
    let check = file.check();
    let walked = walk(&file.root(), 0);
    assert!(walked.is_ok() || !check.problems.is_empty(), "the check knows: {walked:?}");
    let _ = file.freelist();
    if let Ok(Some(bucket)) = file.root().bucket(b"key") {
        let _ = bucket.get(b"a");
        salvage(&bucket, bytes.len(), check.problems.is_empty());
    }
}

fn salvage(bucket: &Bucket<'_>, len: usize, is_whole: bool) {
    let (mut before, mut lent, mut pairs) = (Vec::new(), 0, 0);
    bucket.salvage(&mut |next| match next {
        Salvaged::Lost(problem) => assert!(!is_whole, "nothing is wrong, and lost is {problem:?}"),
        Salvaged::Pair(key, value) => {
            assert!(*key > before[..] || pairs == 0, "in order");
            before = key.to_vec();
            lent += key.len() + value.len();
            pairs += 1;
        }
    });
    assert!(lent <= len, "{lent} of {len} bytes");
    let mut whole = 0;
    let walked = bucket.walk(&[], &mut |_, _| {
        whole += 1;
        ControlFlow::Continue(())
    });
    assert!(walked.is_err() || !is_whole || whole == pairs, "{pairs} of {whole} pairs");
}

fn walk(bucket: &Bucket<'_>, depth: usize) -> Result<usize, Problem> {
    let (mut keys, mut cursor) = (Vec::new(), bucket.cursor());
    while let Some(item) = cursor.next()? {
        keys.push(item.key);
        if depth < DEPTH_MAX
            && let Some(inner) = cursor.bucket()?
        {
            walk(&inner, depth + 1)?;
        }
    }
    let (mut back, mut cursor) = (0, bucket.cursor());
    while cursor.prev()?.is_some() {
        back += 1;
    }
    assert!(keys.windows(2).all(|pair| pair[0] < pair[1]), "in order");
    assert_eq!(keys.len(), back, "the same both ways");
    Ok(back)
}

/// Reads the input as an `etcdctl snapshot save` file, including its keys.
pub(crate) fn database_snapshot(bytes: &[u8]) {
    let file = DataFile::new("snapshot.db", Bytes::copy_from_slice(bytes), 0);
    let Ok(directory) = DataDir::from_files([file]) else { return };
    let _ = directory.inspect();
    pieces(&directory, "snapshot.db");
    let Ok(state) = directory.state() else { return };
    let all = Range { range_end: Bytes::from_static(b"\0"), ..Range::default() };
    for revision in [0, 1, 60, i64::MAX] {
        let _ = state.hash_kv(revision);
        let _ = state.range(&Range { revision, ..all.clone() });
    }
}
