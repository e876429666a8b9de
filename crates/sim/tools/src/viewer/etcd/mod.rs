//! Builds the views of an etcd server: its raft log, WAL and keys.

mod dropped_rows;
pub(crate) mod flipped_rows;
mod history;
mod key_index;
mod lifelines;
mod logs;
pub(crate) mod pages;
mod raft_log;
pub(crate) mod revisions;
mod snap_file;
mod storage;
mod store;
mod turns;
mod wal;
mod watches;

pub use lifelines::history_view;
pub use pages::tree_of_file;
pub use store::{key_with_values, store_view};
pub(crate) use wal::Cache;
pub use wal::{mask_row, named_snapshot, tick_kind, wal_row_without_fields};

use ::etcd::server::View;
use sim::machine::Machine;
use sim::view::{EtcdView, Inside, Query, Stage, StoreView};

use crate::viewer::engine::{Caches, Views};

pub(super) static VIEWS: Views = Views {
    refine_summary: |_, _, _, _| {},
    inside: |caches, _, machine, query| inside(caches, machine, query),
    storage: storage::READERS,
    stages: &[Stage::Load, Stage::Replay, Stage::Rebuild, Stage::Apply],
    logs: logs::READER,
};

/// Builds a server's current view.
fn inside(_: &mut Caches, machine: &Machine, query: &Query) -> Inside {
    let etcd = machine.server().map(|server| server.etcd().server().view());
    let store = etcd.and_then(View::store);
    let looped = machine.server().filter(|_| query.has_loop);
    let inside = EtcdView {
        turns: looped.map_or_default(|server| turns::view(server.etcd())),
        store: store.map_or_else(StoreView::default, |store| store::keys(store, query.keys)),
    };
    Inside::Etcd(inside)
}
