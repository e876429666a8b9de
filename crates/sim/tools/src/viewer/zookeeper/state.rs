//! Builds the views of a server's data tree and snapshots.

use ::zookeeper::server::View;
use ::zookeeper::tree::Node as Znode;
use ::zookeeper::{FileKind, Owner};
use disk::Disk;
use files::report::excerpt;
use phrase::say;
use sim::view::{Query, SnapshotsView, TreeView, ZnodeView};

use super::{LOG_DIR, Log, number};

/// Builds the requested znodes in tree order.
pub(super) fn tree(view: View<'_>, query: &Query) -> TreeView {
    let Some(database) = view.database() else { return TreeView::default() };
    let total = database.tree.len() as u64;
    let (first, rows) = (u64::from(query.keys.first), u64::from(query.keys.rows));
    // If deletions left the window past the end, show the last znodes.
    let first = if first < total { first } else { total.saturating_sub(rows) };
    let skipped = usize::try_from(first).unwrap_or(usize::MAX);
    let shown = usize::try_from(rows).unwrap_or(usize::MAX);
    let walk = database.tree.walk().skip(skipped).take(shown);
    let nodes = walk.map(|(path, node)| znode(path, node)).collect();
    TreeView { zxid: number(database.last_processed), nodes, first, total }
}

fn znode(path: &str, node: &Znode) -> ZnodeView {
    let stat = node.client_stat();
    ZnodeView {
        path: if path.is_empty() { "/".to_owned() } else { path.to_owned() },
        data: excerpt(node.data.as_deref().unwrap_or_default()),
        czxid: number(stat.czxid),
        mzxid: number(stat.mzxid),
        pzxid: number(stat.pzxid),
        ctime: stat.ctime,
        mtime: stat.mtime,
        version: stat.version,
        cversion: stat.cversion,
        aversion: stat.aversion,
        ephemeral_owner: stat.ephemeral_owner,
        bytes: stat.data_length,
        children: stat.num_children,
        ends: match node.stat.owner() {
            Owner::Container => Some(say!("container: deleted after its last child")),
            Owner::Ttl(ms) => Some(say!("expires after {ms} ms without a change")),
            Owner::Nobody | Owner::Session(_) => None,
        },
    }
}

/// Counts the transactions since the newest snapshot. A snapshot that is being written has no name on disk yet.
pub(super) fn snapshots(disk: &Disk, view: View<'_>, log: &Log) -> SnapshotsView {
    let entries = disk.list(LOG_DIR).unwrap_or_default();
    let saved = entries.iter().filter_map(|entry| FileKind::Snapshot.zxid(&entry.name));
    let newest = saved.chain(view.snapshot().map(|next| next.zxid)).map(number).max();
    // The server's own counter starts again at each startup, so the log is counted.
    let covered = log.transactions.partition_point(|place| place.zxid.map(number) <= newest);
    SnapshotsView {
        since: (log.transactions.len() - covered) as u64,
        count: view.config().snapshot_count,
    }
}
