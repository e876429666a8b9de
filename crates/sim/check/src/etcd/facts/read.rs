//! Computes the response to a range request from the [`Model`], with all its options.

use std::cmp::Ordering;

use etcd::release::Rule;
use etcd::request::{KeyValue, Range, RangeReply, SortOrder, SortTarget};

use super::model::Model;

/// The expected result of a range request.
pub(crate) struct Read<'a> {
    range: &'a Range,
    /// The keys that pass the filters, in the requested order and before the limit. Ties are in key order.
    sorted: Vec<&'a KeyValue>,
    limit: usize,
    pub(crate) count: i64,
    keeps_leases: bool,
}

impl Model {
    pub(crate) fn read<'a>(&'a self, range: &'a Range, at: i64) -> Read<'a> {
        let mut sorted: Vec<&KeyValue> = self.range(&range.key, &range.range_end, at).collect();
        let count = i64::try_from(sorted.len()).unwrap_or(i64::MAX);
        let limit =
            usize::try_from(range.limit).ok().filter(|limit| *limit > 0).unwrap_or(usize::MAX);
        let bounds = [
            range.min_mod_revision,
            range.max_mod_revision,
            range.min_create_revision,
            range.max_create_revision,
        ];
        // Without an order and filters, etcd sorts only the first keys.
        if range.sort_order == SortOrder::None && bounds == [0; 4] {
            sorted.truncate(limit.saturating_add(1));
        }
        sorted.retain(|kv| !range.count_only && passes_filters(range, kv));
        ordered::sort_by(&mut sorted, |one, other| {
            order(range, one, other).then(one.key.cmp(&other.key))
        });
        let is_from_index = range.keys_only
            && range.sort_target != SortTarget::Value
            && self.version.has(Rule::KEYS_COME_FROM_INDEX);
        Read { range, sorted, limit, count, keeps_leases: !is_from_index }
    }
}

impl Read<'_> {
    /// The keys to return.
    pub(crate) fn kvs(&self) -> impl Iterator<Item = KeyValue> {
        self.sorted.iter().take(self.limit).map(|kv| self.shown(kv))
    }

    pub(crate) fn more(&self) -> bool {
        self.sorted.len() > self.limit
    }

    /// Whether the sort leaves the order of some keys open.
    pub(super) fn has_ties(&self) -> bool {
        self.sorted.windows(2).any(|pair| order(self.range, pair[0], pair[1]).is_eq())
    }

    /// The expected keys, with ties in the order that a response has chosen.
    pub(crate) fn in_order_of(mut self, reply: &RangeReply) -> Self {
        for (place, kv) in reply.kvs.iter().enumerate().take(self.sorted.len()) {
            let rest = &self.sorted[place..];
            let mut ties = rest.iter().take_while(|one| order(self.range, one, rest[0]).is_eq());
            if let Some(found) = ties.position(|one| one.key == kv.key) {
                self.sorted.swap(place, place + found);
            }
        }
        self
    }

    fn shown(&self, kv: &KeyValue) -> KeyValue {
        let value = if self.range.keys_only { bytes::Bytes::new() } else { kv.value.clone() };
        KeyValue {
            value,
            lease: if self.keeps_leases { kv.lease } else { 0 },
            key: kv.key.clone(),
            ..*kv
        }
    }
}

/// Whether a key is within a range's revision filters. A bound of 0 is no bound.
fn passes_filters(range: &Range, kv: &KeyValue) -> bool {
    let is_within = |revision, min, max| revision >= min && (max == 0 || revision <= max);
    is_within(kv.mod_revision, range.min_mod_revision, range.max_mod_revision)
        && is_within(kv.create_revision, range.min_create_revision, range.max_create_revision)
}

fn order(range: &Range, one: &KeyValue, other: &KeyValue) -> Ordering {
    let ascending = match range.sort_target {
        SortTarget::Key => one.key.cmp(&other.key),
        SortTarget::Version => one.version.cmp(&other.version),
        SortTarget::Create => one.create_revision.cmp(&other.create_revision),
        SortTarget::Mod => one.mod_revision.cmp(&other.mod_revision),
        SortTarget::Value => one.value.cmp(&other.value),
    };
    if range.sort_order == SortOrder::Descend { ascending.reverse() } else { ascending }
}
