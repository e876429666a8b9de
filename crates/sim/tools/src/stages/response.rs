//! Puts a [`Response`] into a few words, for its step's row and for the sentence of its reply.

use etcd_output::readable_size;
use phrase::{Phrase, Text, say, text};
use sim::base::print_time;
use sim::view::{Items, List, Response};
use sim::world::World;

use super::revision_name;

/// Says what came back. The world decides between revisions and zxids.
pub(crate) fn response_words(response: &Response, world: &World) -> Phrase {
    match response {
        Response::Failed(why) => say!("outcome" => "failed: {}", why.trim_start_matches("Error: ")),
        Response::TimedOut => say!("outcome" => "timeout"),
        Response::Lost => say!("outcome" => "no reply"),
        Response::Written(at) => say!("outcome" => "OK, {}", revision_name(world, *at)),
        Response::Replaced(at, old) => {
            say!("outcome" => "OK, {}, replaced {old}", revision_name(world, *at))
        }
        Response::Wrote(key) => say!("outcome" => "wrote {key}"),
        Response::Created(path) => say!("outcome" => "created {path}"),
        Response::Deleted(count) => say!("outcome" => "deleted {count}"),
        Response::Value(value) if value.is_empty() => say!("outcome" => "gets an empty value"),
        Response::Value(value) => say!("outcome" => "gets {value}"),
        Response::Missing => say!("outcome" => "no such key"),
        Response::List(list) => list_words(list),
        Response::Count(items, count) => counted(*items, *count),
        Response::Transaction { holds, first, more } => transaction(*holds, first, *more, world),
        Response::RolledBack(why) => say!("outcome" => "nothing done: {why}"),
        Response::Checked => say!("outcome" => "version matches"),
        Response::Compacted(revision) => say!("outcome" => "compacted at revision {revision}"),
        Response::Granted(id, ttl) => say!("outcome" => "lease {id:x} for {ttl} s"),
        Response::Revoked => say!("outcome" => "lease revoked"),
        Response::Renewed(ttl) => say!("outcome" => "renewed for {ttl} s"),
        Response::Remaining(left, ttl) => say!("outcome" => "{left} of {ttl} s left"),
        Response::NoLease => say!("outcome" => "no such lease"),
        Response::Members(kinds) => {
            let present =
                kinds.iter().filter(|(items, count)| *count > 0 || *items == Items::Voters);
            Phrase::list(present.map(|(items, count)| counted(*items, *count)))
        }
        Response::Leader(node) => say!("outcome" => "{node} is the leader"),
        Response::DatabaseSize(size, in_use) => {
            say!("outcome" => "db size {}, {} in use", readable_size(*size), readable_size(*in_use))
        }
        Response::Healthy => say!("outcome" => "healthy"),
        Response::Hash(hash) => say!("outcome" => "hash {hash}"),
        Response::Disarmed(count) => {
            say!("outcome" => "cleared {}", counted(Items::Alarms, *count))
        }
        Response::Defragmented => say!("outcome" => "defragmented"),
        Response::Backup(bytes) => say!("outcome" => "backup of {}", readable_size(*bytes)),
        Response::SnapshotSaved(index) => say!("outcome" => "snapshot at index {index}"),
        Response::SnapshotPlanned(index) => say!("outcome" => "planned for index {index}"),
        Response::LogCompacted(index) => say!("outcome" => "compacted up to index {index}"),
        Response::Accepted => say!("outcome" => "accepted"),
        Response::Watching(0) => say!("outcome" => "watching"),
        Response::Watching(1) => say!("outcome" => "1 event"),
        Response::Watching(count) => say!("outcome" => "{count} events"),
        Response::WatchCompacted(revision) => {
            say!("outcome" => "cancelled: revision {revision} is compacted")
        }
        Response::Cancelled(why) => say!("outcome" => "cancelled: {why}"),
        Response::Unwatched => say!("outcome" => "no longer watching"),
        Response::Connected(ns) => say!("outcome" => "session with timeout {}", print_time(*ns)),
        Response::Closed => say!("outcome" => "session closed"),
        Response::Synced => say!("outcome" => "caught up with the leader"),
        Response::Stat { version, bytes, children } => {
            let children = counted(Items::Children, *children);
            say!("outcome" => "version {version}, {}, {children}", readable_size(*bytes))
        }
        Response::AclSet(version) => say!("outcome" => "ACL version {version}"),
        Response::QuotaSet => say!("outcome" => "quota set"),
        Response::QuotaDeleted => say!("outcome" => "quota deleted"),
        Response::Quota(limits, used) => say!("outcome" => "limit {limits}; used {used}"),
    }
}

/// Counts a list, and names its start.
pub(crate) fn list_words(List { items, first, count, total }: &List) -> Phrase {
    let all = counted(*items, *total);
    let counts = if count == total { all } else { say!("outcome" => "{count} of {all}") };
    // Only the first line of a report fits.
    let shown = if *items == Items::Lines { &first[..first.len().min(1)] } else { first };
    let rest = (*count > shown.len() as u64).then(|| "…".to_owned());
    let names = Phrase::list(shown.iter().cloned().chain(rest));
    if shown.is_empty() { counts } else { say!("outcome" => "{counts}: {names}") }
}

fn transaction(holds: Option<bool>, first: &[Response], more: u64, world: &World) -> Phrase {
    let parts = first.iter().map(|part| response_words(part, world));
    let rest = (more > 0).then(|| say!("outcome" => "{more} more"));
    let parts = Phrase::join(parts.chain(rest), text!("; "));
    match (holds, first.is_empty()) {
        (None, true) => say!("outcome" => "no operations"),
        (None, false) => parts,
        (Some(true), true) => say!("outcome" => "comparison holds"),
        (Some(true), false) => say!("outcome" => "comparison holds: {parts}"),
        (Some(false), true) => say!("outcome" => "comparison failed"),
        (Some(false), false) => say!("outcome" => "comparison failed: {parts}"),
    }
}

fn counted(items: Items, count: u64) -> Phrase {
    let (one, other): (Text, Phrase) = match items {
        Items::Keys => (text!("count" => "1 key"), say!("count" => "{count} keys")),
        Items::Children => (text!("count" => "1 child"), say!("count" => "{count} children")),
        Items::Znodes => (text!("count" => "1 znode"), say!("count" => "{count} znodes")),
        Items::Leases => (text!("count" => "1 lease"), say!("count" => "{count} leases")),
        Items::Alarms => (text!("count" => "1 alarm"), say!("count" => "{count} alarms")),
        Items::Voters => (text!("count" => "1 voter"), say!("count" => "{count} voters")),
        Items::Learners => (text!("count" => "1 learner"), say!("count" => "{count} learners")),
        Items::Observers => (text!("count" => "1 observer"), say!("count" => "{count} observers")),
        Items::AclEntries => {
            (text!("count" => "1 ACL entry"), say!("count" => "{count} ACL entries"))
        }
        Items::Identities => {
            (text!("count" => "1 identity"), say!("count" => "{count} identities"))
        }
        Items::Lines => (text!("count" => "1 line"), say!("count" => "{count} lines")),
        Items::Files => (text!("count" => "1 file"), say!("count" => "{count} files")),
    };
    if count == 1 { one.into() } else { other }
}
