//! Reads the data that an etcd server serves.

use ::etcd::mvcc::{KeyRange, RangeOptions};

use crate::engine::Server;
use crate::engine::data::{Data, Item};

pub(super) fn data(server: &Server) -> Option<Data> {
    let store = server.etcd().server().view().store().filter(|_| server.is_serving())?;
    let pairs = store.range(&KeyRange::all(), RangeOptions::default()).ok()?.kvs;
    let items = pairs.into_iter().map(|pair| Item {
        key: pair.key,
        value: pair.value,
        modified: pair.mod_revision,
        attributes: pair.version.cast_unsigned(),
        is_transient: pair.lease != 0,
    });
    let mut members = server.members();
    ordered::sort_by_key(&mut members, |(node, _)| *node);
    let (revision, compacted) = (Some(store.revision()), store.compact_revision().max(0));
    Some(Data { items: items.collect(), members, revision, compacted })
}
