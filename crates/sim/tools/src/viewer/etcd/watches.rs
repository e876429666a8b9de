//! Places the user's watches on the revision axis of the opened key index.

use ::etcd::request::WatchStreamId;
use files::report::excerpt;
use sim::base::ClientId;
use sim::client::Watcher;
use sim::engine::is_compacted;
use sim::view::WatchCursor;

use crate::viewer::readers::Subject;

/// The most watches in the picture.
const WATCHES_MAX: usize = 3;

/// Lists the newest watches that are active, or have lost their revision. All servers share the axis.
pub(super) fn cursors(subject: &Subject<'_>) -> Vec<WatchCursor> {
    let (clients, machines) = subject.watching;
    let cursor = |watcher: &Watcher| {
        let is_cancelled = watcher.ended.as_ref().is_some_and(is_compacted);
        let next = match watcher.stream {
            _ if watcher.ended.is_some() && !is_cancelled => return None,
            // The client hears nothing of other keys, so only its server knows how far a quiet watch has come.
            Some(stream) => {
                let server = machines[watcher.node.index()].server()?.etcd().server().view();
                server
                    .watches()?
                    .next_revision(WatchStreamId(stream), server.store()?.revision())?
            }
            None => Some(watcher.next_revision()).filter(|next| *next > 0)?,
        };
        let mut command = excerpt(watcher.typed().as_bytes());
        if watcher.node != subject.node {
            command = format!("on {} {command}", watcher.node);
        }
        Some(WatchCursor { command, next, is_cancelled })
    };
    // A stage of a startup is in the past, and has no watch yet.
    let is_shown =
        |watcher: &&Watcher| watcher.client == ClientId::CONSOLE && subject.startup.is_none();
    let newest = clients.watchers().rev().filter(is_shown);
    let mut cursors: Vec<WatchCursor> = newest.filter_map(cursor).take(WATCHES_MAX).collect();
    cursors.reverse();
    cursors
}
