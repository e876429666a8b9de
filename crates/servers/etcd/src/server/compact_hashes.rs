//! The compact hash check, which etcd has since 3.5.5.
//!
//! Each server hashes the revisions that a compaction covers, and keeps the last ten hashes in memory. The leader
//! periodically compares its newest hash with the other members. Unlike the periodic check in `corruption`, this also
//! works for members that are a few entries behind. A mismatch raises the CORRUPT alarm. From 3.6, the alarm names the
//! members that differ from a majority.
//!
//! Source: etcd release-3.6, `server/etcdserver/corrupt.go`, `server/storage/mvcc/hash.go`.

use super::Effects;
use super::corruption::Round;
use super::running::Running;
use crate::mvcc::HashKv;
use crate::release::Rule;

const HASHES_MAX: usize = 10;

/// The hashes of the last compactions, and the state of the check.
#[derive(Debug, Clone)]
pub(super) struct CompactHashes {
    /// Oldest first. Each hash has its compaction's revision as `revision`.
    hashes: Vec<HashKv>,
    next_ns: u64,
    pub(super) round: Option<Round>,
}

impl CompactHashes {
    pub(super) fn at_start(now_ns: u64, interval_ns: Option<u64>) -> CompactHashes {
        let next_ns = now_ns.saturating_add(interval_ns.unwrap_or(0));
        CompactHashes { hashes: Vec::new(), next_ns, round: None }
    }

    /// The hash of the compaction at this revision, if it is still kept.
    pub(super) fn at(&self, revision: i64) -> Option<HashKv> {
        self.hashes.iter().find(|kept| kept.revision == revision).copied()
    }
}

impl Running {
    /// Keeps the hash of the compaction that the last entry scheduled.
    pub(super) fn keep_compaction_hash(&mut self) {
        if self.config.version.has(Rule::KEEPS_COMPACTION_HASHES)
            && let Some(hash) = self.applier.store().hash_of_compaction()
        {
            let hashes = &mut self.compact_hashes.hashes;
            if hashes.len() == HASHES_MAX {
                hashes.remove(0);
            }
            hashes.push(hash);
        }
    }

    /// Starts a check if one is due, or continues the running check.
    pub(super) fn check_compact_hash(&mut self, now_ns: u64, effects: &mut Effects) {
        let Some(interval_ns) = self.config.compact_hash_check_ns else { return };
        if now_ns >= self.compact_hashes.next_ns && self.compact_hashes.round.is_none() {
            self.compact_hashes.next_ns = now_ns.saturating_add(interval_ns);
            let newest = self.compact_hashes.hashes.last().filter(|_| self.is_leader());
            self.compact_hashes.round = newest.map(|own| Round::at(self, *own));
        }
        let is_over = |round: &mut Round| round.is_over(now_ns, effects);
        let Some(round) = self.compact_hashes.round.take_if(is_over) else { return };
        let Some(differing) = round.differing().next() else { return };
        let outvoted = round.outvoted(self.applier.cluster().members().count());
        if outvoted.is_empty() || self.config.version.has(Rule::ANONYMOUS_CORRUPT_ALARM) {
            return self.raise_corrupt(now_ns, differing, false, effects);
        }
        for member in outvoted {
            self.raise_corrupt(now_ns, member, true, effects);
        }
    }
}
