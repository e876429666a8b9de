//! The last entries of a WAL that have neither a gap nor a break in their checksum chain. Their data stays in the files.

use phrase::{Phrase, say};

use crate::DataDir;
use crate::read::unloaded::{Unloaded, is_write};
use crate::verify::Scan;
use etcd::wal::ReplayedLog;

#[derive(Default)]
pub(super) struct Chain {
    /// The entries, without the data of writes.
    pub(super) outline: Vec<raft::Entry>,
    pub(super) unloaded: Unloaded,
    /// The highest commit index before the chain ends. A later one may be about entries that replaced these.
    pub(super) commit: u64,
    pub(super) follows_damage: bool,
    pub(super) ends_at_damage: bool,
    /// The IDs of the member and of its cluster.
    pub(super) owner: Option<(u64, u64)>,
}

impl Chain {
    pub(super) fn of(directory: &DataDir, scan: &Scan) -> Chain {
        let segments = directory.segments();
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
        let (mut log, mut unloaded) = (ReplayedLog::default(), Unloaded::new(segments));
        let mut marks =
            scan.breaks.iter().filter_map(|it| Some((it.place, it.snapshot?))).peekable();
        for place in start.unwrap_or(0)..=end {
            while let Some((_, (index, term))) = marks.next_if(|mark| mark.0 <= place) {
                log.take_snapshot(index, term);
            }
            let Some(record) = scan.records[..end].get(place) else { break };
            let Some(Ok(mut entry)) = record.entry(segments).map(raft::Entry::try_from) else {
                continue;
            };
            if is_write(&entry) {
                unloaded.unload(&mut entry, record.position());
            } else {
                unloaded.keep(&mut entry);
            }
            log.take_entry(entry);
        }
        log.take_commit(commit);
        let outline = log.into_entries();
        Chain { outline, unloaded, commit, follows_damage: start.is_some(), ends_at_damage, owner }
    }

    pub(super) fn first(&self) -> Option<u64> {
        self.outline.first().map(|entry| entry.index)
    }

    /// 0 if there is no entry.
    pub(super) fn last(&self) -> u64 {
        self.outline.last().map_or(0, |entry| entry.index)
    }

    pub(super) fn entry(&self, index: u64) -> Result<raft::Entry, Phrase> {
        let at = self.outline.binary_search_by_key(&index, |entry| entry.index).ok();
        at.map(|at| self.unloaded.load(&self.outline[at]))
            .filter(|_| !self.unloaded.has_failed())
            .ok_or_else(|| say!("the intact end of the WAL lacks entry {index}"))
    }

    /// The entries up to `index`, newest first.
    pub(super) fn back_from(&self, index: u64) -> impl Iterator<Item = raft::Entry> {
        (1..=index).rev().map_while(|index| self.entry(index).ok())
    }

    /// Whether both logs have a client's request, whose ID is unique. Fails if a committed entry after it differs.
    pub(super) fn shares_request_with(&self, other: &Chain) -> Result<bool, Phrase> {
        let last = self.last().min(other.last());
        for (own, theirs) in self.back_from(last).zip(other.back_from(last)) {
            if own == theirs && is_write(&own) {
                return Ok(true);
            }
            if own != theirs && own.index <= self.commit.min(other.commit) {
                return Err(say!("it has another entry {}", own.index));
            }
        }
        Ok(false)
    }
}
