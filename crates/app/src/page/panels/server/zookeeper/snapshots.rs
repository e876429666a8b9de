//! The snapshots of a ZooKeeper server: what a boot reads before the transactions behind it.

use sim::view::{SnapshotView, SnapshotsView};
use yew::prelude::*;

use crate::page::panels::text::{around, within};
use crate::page::words::quantity::{count, size};

/// Draws the snapshots, the newest one first.
pub(super) fn draw(snapshots: &SnapshotsView) -> Html {
    let SnapshotsView { files, since, count: next } = snapshots;
    let due = format!(
        "{} transactions since the last one; the next comes after {} at the latest",
        count(*since),
        count(*next)
    );
    let head = around("h3", "", vec!["Snapshots".into(), within("span", "quiet", due)]);
    let list = within("ul", "", files.iter().rev().map(row).collect::<Html>());
    html! { <section class="snapshots" aria-label="Snapshots">{ head }{ list }</section> }
}

fn row(snapshot: &SnapshotView) -> Html {
    let SnapshotView { zxid, bytes, is_under_way } = *snapshot;
    let parts = vec![
        within("span", "mono", format!("snapshot.{zxid:x}")),
        within("span", "quiet", format!("up to {zxid:#x}")),
        within("span", "", size(bytes)),
        within("span", "undecided", if is_under_way { "being written" } else { "" }),
    ];
    around("li", "", parts)
}
