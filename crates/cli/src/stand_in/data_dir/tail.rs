//! Appends committed entries to the last WAL segment, as a single member would.
//!
//! The segment grows beyond its usual size, which etcd accepts. An append ends with one fsync for all its entries.
//! Without that fsync, the entries survive the end of the process but not a power failure of the host.

use std::error::Error;
use std::fs::File;
use std::io;

use bytes::Bytes;
use etcd::proto::raftpb;
use etcd::wal::{Decoder, Encoder, RecordKind, Segment};
use prost::Message as _;

use super::file_io::write_at;

/// The space that a full segment gains.
const PREALLOCATED_BYTES: u64 = 8_000_000;

/// Whether an append waits for the disk.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(in crate::stand_in) enum Fsync {
    On,
    /// As with `--unsafe-no-fsync`.
    Off,
}

/// The end of the WAL.
pub(super) struct Tail {
    /// The segment's path in the data directory.
    pub(super) path: String,
    offset: u64,
    len: u64,
    encoder: Encoder,
    /// Its commit index is the last entry's index.
    state: raft::HardState,
}

impl Tail {
    /// Reads the last segment of a stopped leader.
    pub(super) fn of(segment: &Segment) -> Result<Tail, Box<dyn Error>> {
        let mut decoder = Decoder::new(std::slice::from_ref(segment));
        let (mut state, mut last) =
            (raftpb::HardState::default(), segment.name.first_index.saturating_sub(1));
        while let Some(record) = decoder.next_record()? {
            let data = record.data.unwrap_or_default();
            if record.kind == RecordKind::State {
                state = raftpb::HardState::decode(data)?;
            } else if record.kind == RecordKind::Entry {
                last = raftpb::Entry::decode(data)?.index;
            }
        }
        let state = raft::HardState::from(state);
        Ok(Tail {
            path: format!("member/wal/{}", segment.name),
            offset: decoder.end().offset,
            len: segment.len,
            encoder: Encoder::new(decoder.crc()),
            state: raft::HardState { commit: state.commit.max(last), ..state },
        })
    }

    /// Appends entries in `term`, or in the member's term if that is higher.
    ///
    /// After an error this tail must not be used again. Unless only the fsync has failed, the segment ends as it did
    /// before.
    pub(super) fn append(
        &mut self,
        segment: &File,
        term: u64,
        entries: &[Bytes],
        fsync: Fsync,
    ) -> io::Result<()> {
        // A leader starts its term with an empty entry.
        let first = (term > self.state.term).then(Bytes::new);
        if first.is_none() && entries.is_empty() {
            return Ok(());
        }
        self.state.term = self.state.term.max(term);
        let mut frames = Vec::new();
        for data in first.iter().chain(entries) {
            self.state.commit += 1;
            let (term, index) = (self.state.term, self.state.commit);
            self.encoder.entry(
                &raft::Entry { term, index, ..raft::Entry::normal(data.clone()) },
                &mut frames,
            );
        }
        self.encoder.hard_state(&self.state, &mut frames);
        let end = self.offset + frames.len() as u64;
        // A segment that ends right after a record looks truncated.
        if end >= self.len {
            self.len = end + PREALLOCATED_BYTES;
            segment.set_len(self.len)?;
        }
        if let Err(error) = write_at(segment, self.offset, &frames) {
            // The zeros get as far as the frames did. If not, the next startup drops the torn record.
            let _ = write_at(segment, self.offset, &vec![0; frames.len()]);
            return Err(error);
        }
        self.offset = end;
        if fsync == Fsync::On {
            // This also syncs a new length.
            segment.sync_data()?;
        }
        Ok(())
    }
}
