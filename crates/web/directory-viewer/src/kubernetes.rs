//! Guesses whether an etcd directory holds Kubernetes data, so that the page can start the decoder early.
//!
//! It samples the bytes of each file and parses nothing, so it is fast and works on damaged files. The decoder checks
//! the guess.

use bolt::PIECE_BYTES;
use etcd_datadir::{DataDir, DataFile};

/// The number of pieces that are sampled at the beginning of a file, and again across the whole file.
const SAMPLES: u64 = 64;

/// Returns whether the start of a protobuf or encrypted value of Kubernetes occurs in a sample.
pub(super) fn is_likely(directory: &DataDir) -> bool {
    directory.files().iter().any(has_marker)
}

fn has_marker(file: &DataFile) -> bool {
    let step = file.len() / PIECE_BYTES / SAMPLES + 1;
    let starts = (0..2 * SAMPLES).map(|at| if at < SAMPLES { at } else { (at - SAMPLES) * step });
    starts.map(|piece| piece * PIECE_BYTES).any(|start| {
        let bytes = file.range(start, PIECE_BYTES.min(file.len().saturating_sub(start)));
        bytes.is_ok_and(|bytes| bytes.windows(5).any(|it| matches!(it, b"k8s\0\n" | b"k8s:e")))
    })
}
