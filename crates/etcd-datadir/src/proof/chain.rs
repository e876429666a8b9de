//! The last entries of a WAL that have neither a gap nor a break in their checksum chain. Their data stays in the files.

use std::collections::BTreeMap;

use bytes::Bytes;
use phrase::{Phrase, say};

use crate::DataDir;
use crate::verify::{IntactRecord, Scan};
use etcd::wal::{ReplayedLog, Segment};

#[derive(Default)]
pub(super) struct Chain {
    segments: Vec<Segment>,
    /// By entry index.
    records: BTreeMap<u64, IntactRecord>,
    /// The highest commit index before the chain ends. A later one may be about entries that replaced these.
    pub(super) commit: u64,
    pub(super) follows_damage: bool,
    pub(super) ends_at_damage: bool,
    /// The IDs of the member and of its cluster.
    pub(super) owner: Option<(u64, u64)>,
}

impl Chain {
    pub(super) fn of(directory: &DataDir, scan: &Scan) -> Chain {
        let segments = directory.segments().to_vec();
        let mut intact = directory.log().filter(|record| record.crc_ok);
        let owner = intact.find_map(|record| record.member_id.zip(record.cluster_id));
        let Some(last) = scan.records.iter().rposition(|record| record.index.is_some()) else {
            return Chain { owner, ..Chain::default() };
        };
        let damage = || scan.breaks.iter().filter(|it| it.snapshot.is_none());
        let start = damage().rfind(|it| it.place <= last).map(|it| it.place);
        let end = damage().find(|it| it.place > last);
        let ends_at_damage = end.is_some();
        let (end, commit) =
            end.map_or((scan.records.len(), scan.commit), |it| (it.place, it.commit));
        let (mut log, mut records) = (ReplayedLog::default(), BTreeMap::new());
        let mut marks =
            scan.breaks.iter().filter_map(|it| Some((it.place, it.snapshot?))).peekable();
        for place in start.unwrap_or(0)..=end {
            while let Some((_, (index, term))) = marks.next_if(|mark| mark.0 <= place) {
                log.take_snapshot(index, term);
            }
            let Some(record) = scan.records[..end].get(place) else { break };
            if let Some(entry) = read(record, &segments) {
                records.insert(entry.index, record.clone());
                log.take_entry(raft::Entry { data: Bytes::new(), ..entry });
            }
        }
        log.take_commit(commit);
        let entries = log.into_entries();
        records.retain(|index, _| entries.binary_search_by_key(index, |entry| entry.index).is_ok());
        Chain { segments, records, commit, follows_damage: start.is_some(), ends_at_damage, owner }
    }

    pub(super) fn first(&self) -> Option<u64> {
        self.records.keys().next().copied()
    }

    /// 0 if there is no entry.
    pub(super) fn last(&self) -> u64 {
        self.records.keys().next_back().copied().unwrap_or(0)
    }

    pub(super) fn entry(&self, index: u64) -> Result<raft::Entry, Phrase> {
        let entry = self.records.get(&index).and_then(|record| read(record, &self.segments));
        entry
            .filter(|entry| entry.index == index)
            .ok_or_else(|| say!("the intact end of the WAL lacks entry {index}"))
    }

    /// The entries up to `index`, newest first.
    pub(super) fn back_from(&self, index: u64) -> impl Iterator<Item = raft::Entry> {
        (1..=index).rev().map_while(|index| self.entry(index).ok())
    }
}

fn read(record: &IntactRecord, segments: &[Segment]) -> Option<raft::Entry> {
    record.entry(segments)?.try_into().ok()
}
