//! Generates seeded requests on twelve keys and twelve leases, including requests that a server rejects.

use bytes::Bytes;
use chacha20::ChaCha8Rng;
use etcd::request::{
    AlarmAction, AlarmChange, AlarmKind, Compact, Compare, CompareResult, CompareTarget,
    DeleteRange, LeaseGrant, LeaseTimeToLive, Operation, Put, Range, Request, SortOrder,
    SortTarget, Txn, WatchCreate,
};
use rand_core::{Rng as _, SeedableRng as _};

/// Members in whose name alarms are raised.
pub(crate) const MEMBERS: u64 = 2;
pub(crate) const ALARMS: [AlarmKind; 2] = [AlarmKind::NoSpace, AlarmKind::Corrupt];

/// What a sequence asks.
pub(crate) struct RequestGenerator {
    rng: ChaCha8Rng,
    /// The server's revision, near which requests read, compare and compact.
    pub(crate) revision: i64,
}

impl RequestGenerator {
    pub(crate) fn new(seed: u64) -> RequestGenerator {
        RequestGenerator { rng: ChaCha8Rng::seed_from_u64(seed), revision: 0 }
    }

    pub(crate) fn pick<T: Copy>(&mut self, choices: &[T]) -> T {
        choices[usize::try_from(self.below(choices.len() as u64)).unwrap()]
    }

    pub(crate) fn below(&mut self, bound: u64) -> u64 {
        self.rng.next_u64() % bound
    }

    pub(crate) fn chance(&mut self, one_in: u64) -> bool {
        self.below(one_in) == 0
    }

    pub(crate) fn key(&mut self) -> Bytes {
        if self.chance(60) { Bytes::new() } else { Bytes::from(format!("k{}", self.below(12))) }
    }

    pub(crate) fn value(&mut self) -> Bytes {
        if self.chance(20) { Bytes::new() } else { Bytes::from(format!("v{}", self.below(1_000))) }
    }

    pub(crate) fn range_end(&mut self) -> Bytes {
        match self.below(6) {
            0 => Bytes::from_static(b"\0"),
            1 => Bytes::from(format!("k{}", self.below(12))),
            2 => Bytes::from_static(b"l"),
            _ => Bytes::new(),
        }
    }

    pub(crate) fn around(&mut self, middle: i64) -> i64 {
        (middle + self.below(12).cast_signed() - 9).max(0)
    }

    fn lease(&mut self) -> i64 {
        if self.chance(3) { 1 + self.below(12).cast_signed() } else { 0 }
    }

    pub(crate) fn put(&mut self) -> Put {
        let (ignore_value, ignore_lease) = (self.chance(12), self.chance(12));
        let keeps_value = self.chance(4);
        Put {
            key: self.key(),
            value: if ignore_value && !keeps_value { Bytes::new() } else { self.value() },
            lease: if ignore_lease && !keeps_value { 0 } else { self.lease() },
            prev_kv: self.chance(2),
            ignore_value,
            ignore_lease,
        }
    }

    pub(crate) fn range(&mut self) -> Range {
        let revision = self.revision;
        let bound = |draw: &mut Self| if draw.chance(10) { draw.around(revision) } else { 0 };
        Range {
            key: self.key(),
            range_end: self.range_end(),
            limit: if self.chance(3) { self.below(5).cast_signed() } else { 0 },
            revision: if self.chance(3) { self.around(revision) } else { 0 },
            sort_order: [SortOrder::None, SortOrder::Ascend, SortOrder::Descend]
                [usize::try_from(self.below(3)).unwrap()],
            sort_target: [
                SortTarget::Key,
                SortTarget::Version,
                SortTarget::Create,
                SortTarget::Mod,
                SortTarget::Value,
            ][usize::try_from(self.below(5)).unwrap()],
            serializable: self.chance(3),
            keys_only: self.chance(5),
            count_only: self.chance(6),
            min_mod_revision: bound(self),
            max_mod_revision: bound(self),
            min_create_revision: bound(self),
            max_create_revision: bound(self),
        }
    }

    pub(crate) fn delete(&mut self) -> DeleteRange {
        DeleteRange { key: self.key(), range_end: self.range_end(), prev_kv: self.chance(2) }
    }

    fn compare(&mut self) -> Compare {
        let results = [
            CompareResult::Equal,
            CompareResult::Greater,
            CompareResult::Less,
            CompareResult::NotEqual,
        ];
        let revision = self.revision;
        let target = match self.below(5) {
            0 => CompareTarget::Version(self.below(4).cast_signed()),
            1 => CompareTarget::Create(self.around(revision)),
            2 => CompareTarget::Mod(self.around(revision)),
            3 => CompareTarget::Value(self.value()),
            _ => CompareTarget::Lease(self.lease()),
        };
        let range_end = if self.chance(4) { self.range_end() } else { Bytes::new() };
        let result = results[usize::try_from(self.below(4)).unwrap()];
        Compare { key: self.key(), range_end, result, target }
    }

    /// No deletion of all keys from one on: followed by a put that keeps something, it is let in by
    /// the real server, which then stops. Ours does so too; that ends the comparison.
    fn delete_in_txn(&mut self) -> DeleteRange {
        let mut delete = self.delete();
        if &delete.range_end[..] == b"\0" {
            delete.range_end = Bytes::from_static(b"l");
        }
        delete
    }

    pub(crate) fn txn(&mut self, depth: u32) -> Txn {
        let operations = |draw: &mut Self| {
            let count = draw.below(4);
            (0..count).map(|_| draw.operation(depth)).collect::<Vec<_>>()
        };
        let (success, failure) = (operations(self), operations(self));
        let compares = self.below(3);
        Txn { compares: (0..compares).map(|_| self.compare()).collect(), success, failure }
    }

    /// Puts of different keys and deletions of all keys from one on, in any order, some in nested transactions.
    pub(crate) fn replacement(&mut self) -> Txn {
        let first = self.below(12);
        let operation = |number: u64| {
            let operation = if self.chance(3) {
                let range_end = Bytes::from_static(b"\0");
                Operation::DeleteRange(DeleteRange { range_end, ..self.delete() })
            } else {
                let key = Bytes::from(format!("k{}", (first + number) % 12));
                let put = Put { key, ignore_value: false, ignore_lease: false, ..self.put() };
                Operation::Put(Put { lease: if self.chance(3) { put.lease } else { 0 }, ..put })
            };
            if self.chance(4) {
                return Operation::Txn(Txn { success: vec![operation], ..Txn::default() });
            }
            operation
        };
        Txn { success: (0..5).map(operation).collect(), ..Txn::default() }
    }

    /// A compaction just before or at the current revision.
    pub(crate) fn recent_compaction(&mut self) -> Request {
        let revision = self.revision - self.below(3).cast_signed() / 2;
        Request::Compact(Compact { revision, physical: true })
    }

    pub(crate) fn operation(&mut self, depth: u32) -> Operation {
        match self.below(7) {
            0..=2 => Operation::Put(self.put()),
            3 | 4 => Operation::Range(self.range()),
            5 if depth > 0 => Operation::Txn(self.txn(depth - 1)),
            _ => Operation::DeleteRange(self.delete_in_txn()),
        }
    }

    /// A watch that the marker is part of: from now on, or, late, from around the revision where the
    /// sequence began, which may be compacted.
    pub(crate) fn watch(&mut self, is_late: bool) -> WatchCreate {
        let next = self.revision + 1;
        let filter = self.below(6);
        WatchCreate {
            key: if self.chance(2) { Bytes::from_static(b"\0") } else { self.key() },
            range_end: Bytes::from_static(if self.chance(2) { b"\0" } else { b"n" }),
            start_revision: if is_late {
                self.around(next).clamp(1, next)
            } else {
                self.below(2).cast_signed() * next
            },
            no_put: filter == 0,
            no_delete: filter == 1,
            prev_kv: self.chance(2),
            ..WatchCreate::default()
        }
    }

    fn alarm(&mut self) -> AlarmChange {
        let actions = [AlarmAction::Get, AlarmAction::Activate, AlarmAction::Deactivate];
        let action = actions[usize::try_from(self.below(3)).unwrap()];
        let alarm = ALARMS[usize::try_from(self.below(2)).unwrap()];
        AlarmChange { action, member_id: 1 + self.below(MEMBERS), alarm }
    }

    /// What is asked of one server, its alarms and its members.
    fn of_server(&mut self) -> Request {
        match self.below(15) {
            0..=5 => Request::Alarm(self.alarm()),
            6 => Request::Defragment,
            7..=9 => Request::Status,
            10 | 11 => Request::MemberList,
            12 => Request::MemberRemove { id: 7 },
            13 => Request::MemberPromote { id: 7 },
            _ => Request::MoveLeader { target: 7 },
        }
    }

    pub(crate) fn request(&mut self) -> Request {
        match self.below(21) {
            7..=9 => Request::Range(self.range()),
            10 | 11 => Request::DeleteRange(self.delete()),
            12..=15 => Request::Txn(self.txn(1)),
            16 => {
                let id = 1 + self.below(12).cast_signed();
                Request::LeaseGrant(LeaseGrant { ttl: 10_000, id })
            }
            17 => match self.below(4) {
                0 => Request::LeaseRevoke { id: 1 + self.below(12).cast_signed() },
                1 => Request::LeaseKeepAlive { id: 1 + self.below(12).cast_signed() },
                2 => Request::Leases,
                _ => {
                    let id = 1 + self.below(12).cast_signed();
                    Request::LeaseTimeToLive(LeaseTimeToLive { id, keys: true })
                }
            },
            18 => {
                let revision = self.around(self.revision - 5);
                Request::Compact(Compact { revision, physical: true })
            }
            19 => self.of_server(),
            _ => Request::Put(self.put()),
        }
    }
}
