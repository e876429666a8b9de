//! Checks Z5: a client receives a watch event before it sees the new data.
//!
//! The check remembers what a client read with a watch, until an event reports a change. If the client reads different
//! data before that event, it has seen the change too early. After a reconnect, the client library sets its watches
//! again and the server at once reports what has changed, so the invariant spans connections.
//!
//! A client is not notified about a znode that it may not read. So znodes that ever had a non-default ACL are skipped.
//! `protocol` checks the events of those znodes, and of persistent watches, on each single connection.

use ::zookeeper::request::{Reply as Answer, SetWatches};
use ::zookeeper::server::{EventKind, WatchEvent};
use ::zookeeper::{ClientStat, Code, Zxid};
use ordered::{Map, Set};
use phrase::say;
use sim_core::engine::zookeeper::command::{Ask, ReadArguments};
use sim_core::engine::zookeeper::print::Reply;
use sim_core::invariant::Invariant;

use super::order::Answered;
use crate::CheckResults;

/// The watches of one client session.
#[derive(Clone, Debug, Default)]
pub(super) struct Watching {
    paths: Map<String, KnownNode>,
    /// The paths on which the client may have a recursive watch.
    recursive: Set<String>,
}

/// What the client knows of a node, for each of its watches.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
struct KnownNode {
    data: Option<Data>,
    children: Option<Vec<String>>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Data {
    Absent,
    /// The zxids that created and last modified the znode.
    Of(Zxid, Zxid),
}

impl Data {
    fn of(stat: &ClientStat) -> Data {
        Data::Of(stat.czxid, stat.mzxid)
    }
}

/// What an answer shows of a node.
#[derive(Clone, Debug, Default)]
struct ObservedNode<'a> {
    data: Option<Data>,
    children: Option<&'a [String]>,
}

impl Watching {
    /// An event has arrived.
    pub(super) fn heard(&mut self, event: &WatchEvent) {
        let Some(known) = self.paths.get_mut(&event.path) else { return };
        if event.kind != EventKind::ChildrenChanged {
            known.data = None;
        }
        if matches!(event.kind, EventKind::ChildrenChanged | EventKind::Deleted) {
            known.children = None;
        }
        if *known == KnownNode::default() {
            self.paths.remove(&event.path);
        }
    }

    /// Checks a response against the client's watches. `is_exempt` is true for a node that Z5 leaves out.
    pub(super) fn judge(
        &mut self,
        answered: Answered<'_>,
        reply: &Reply,
        is_exempt: bool,
        results: &mut CheckResults,
    ) {
        let Answered { node, request, ask, zxid } = answered;
        match self.saw(ask, reply).filter(|_| !is_exempt) {
            None => {}
            Some(true) => results.exercised(Invariant::Z5),
            Some(false) => {
                let detail =
                    say!("`{}` returned a change before the client received its watch event", ask);
                results.violated(Invariant::Z5, &[node], zxid.cast_unsigned(), &[request], detail);
            }
        }
    }

    /// Returns whether the client had been notified of the state in a response; `None` if it has no watch there.
    fn saw(&mut self, ask: &Ask, reply: &Reply) -> Option<bool> {
        let path = ask.path()?;
        if let Ask::AddWatch { is_recursive: true, .. } = ask {
            self.recursive.insert(path.to_owned());
        }
        // Up to 3.8 a persistent watch replaces a one-time watch on the same path.
        if let Ask::RemoveWatches(_) | Ask::AddWatch { .. } = ask {
            self.paths.remove(path);
            return None;
        }
        let shown = shown(ask, reply);
        let known = self.paths.get(path).cloned().unwrap_or_default();
        let data = known.data.zip(shown.data).map(|(known, shown)| known == shown);
        let children = known.children.as_deref().zip(shown.children);
        let children = children.map(|(known, shown)| known == shown);
        let looked = [data, children].into_iter().flatten().reduce(|one, other| one && other);
        self.note(ask, path, &shown, looked == Some(false));
        looked
    }

    /// Records the state that was read with a watch, which the next event refers to. After a violation, the state is
    /// unknown.
    fn note(&mut self, ask: &Ask, path: &str, shown: &ObservedNode<'_>, is_broken: bool) {
        if is_broken {
            self.paths.remove(path);
        }
        // Only `exists` leaves a watch where there is no node.
        let is_absent = shown.data == Some(Data::Absent);
        let watches_data = matches!(ask, Ask::Get(ReadArguments { watch: true, .. }) if !is_absent)
            || matches!(ask, Ask::Stat(ReadArguments { watch: true, .. }));
        if watches_data && shown.data.is_some() {
            self.paths.get_or_default(path.to_owned()).data = shown.data;
        }
        if let (Ask::List(ReadArguments { watch: true, .. }), Some(names), false) =
            (ask, shown.children, is_absent)
        {
            self.paths.get_or_default(path.to_owned()).children = Some(names.to_vec());
        }
    }

    /// Takes over the watches of an earlier connection that the client has set again.
    pub(super) fn set_again(&mut self, earlier: &Watching, set: &SetWatches) {
        let known = |path: &String| earlier.paths.get(path).cloned().unwrap_or_default();
        for path in set.data.iter().chain(&set.exist) {
            self.paths.get_or_default(path.clone()).data = known(path).data;
        }
        for path in &set.child {
            self.paths.get_or_default(path.clone()).children = known(path).children;
        }
        self.recursive.extend(set.persistent_recursive.iter().cloned());
        self.reconnected();
    }

    /// Up to 3.8, a recursive watch that is set again replaces the child watch on its path, and reports no children.
    pub(super) fn reconnected(&mut self) {
        for path in &self.recursive {
            if let Some(known) = self.paths.get_mut(path) {
                known.children = None;
            }
        }
    }

    /// Forgets what the client saw, after a data loss.
    pub(super) fn forget(&mut self) {
        self.paths.clear();
    }
}

fn shown<'a>(ask: &Ask, reply: &'a Reply) -> ObservedNode<'a> {
    if !matches!(ask, Ask::Get(_) | Ask::Stat(_) | Ask::List(_)) {
        return ObservedNode::default();
    }
    let of = |stat| Some(Data::of(stat));
    if let Reply::Answer(Answer::Data { stat, .. } | Answer::Stat(stat)) = reply {
        ObservedNode { data: of(stat), children: None }
    } else if let Reply::Answer(Answer::Children { names, stat }) = reply {
        ObservedNode { data: stat.as_ref().and_then(of), children: Some(names) }
    } else if let Reply::Failed(Code::NoNode) = reply {
        ObservedNode { data: Some(Data::Absent), children: Some(&[]) }
    } else {
        ObservedNode::default()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn arguments(watch: bool) -> ReadArguments {
        ReadArguments { path: "/a".to_owned(), stat: false, watch }
    }

    fn data(czxid: i64, mzxid: i64) -> Reply {
        let (czxid, mzxid) = (Zxid(czxid), Zxid(mzxid));
        let stat = ClientStat { czxid, mzxid, ..ClientStat::default() };
        Reply::Answer(Answer::Data { data: None, stat })
    }

    fn children(names: &[&str]) -> Reply {
        let names = names.iter().map(|name| (*name).to_owned()).collect();
        Reply::Answer(Answer::Children { names, stat: None })
    }

    fn event(kind: EventKind) -> WatchEvent {
        WatchEvent { kind, path: "/a".to_owned() }
    }

    #[test]
    fn new_data_before_the_event_are_found() {
        let client = &mut Watching::default();
        assert_eq!(client.saw(&Ask::Get(arguments(true)), &data(1, 1)), None);
        assert_eq!(
            client.saw(&Ask::Get(arguments(false)), &data(1, 1)),
            Some(true),
            "nothing is new"
        );
        let mut told = client.clone();
        assert_eq!(
            client.saw(&Ask::Get(arguments(false)), &data(1, 2)),
            Some(false),
            "it was not told"
        );
        told.heard(&event(EventKind::DataChanged));
        assert_eq!(told.saw(&Ask::Get(arguments(false)), &data(1, 2)), None, "it was");
    }

    #[test]
    fn a_node_that_comes_or_goes_before_the_event_is_found() {
        let (absent, client) = (Reply::Failed(Code::NoNode), &mut Watching::default());
        assert_eq!(client.saw(&Ask::Get(arguments(true)), &absent), None);
        assert_eq!(client.saw(&Ask::Get(arguments(false)), &data(1, 1)), None, "no watch was left");
        assert_eq!(client.saw(&Ask::Stat(arguments(true)), &absent), None);
        assert_eq!(client.saw(&Ask::Get(arguments(true)), &data(1, 1)), Some(false), "it came");
        assert_eq!(client.saw(&Ask::Get(arguments(false)), &absent), Some(false), "it is gone");
    }

    #[test]
    fn a_recursive_watch_replaces_a_child_watch_after_a_reconnect() {
        let client = &mut Watching::default();
        let add = Ask::AddWatch { path: "/a".to_owned(), is_recursive: true };
        assert_eq!(client.saw(&add, &Reply::Answer(Answer::Done)), None);
        assert_eq!(client.saw(&Ask::List(arguments(true)), &children(&[])), None);
        assert_eq!(
            client.clone().saw(&Ask::List(arguments(false)), &children(&["x"])),
            Some(false)
        );
        client.reconnected();
        assert_eq!(client.saw(&Ask::List(arguments(false)), &children(&["x"])), None);
    }

    #[test]
    fn children_that_come_before_the_event_are_found() {
        let client = &mut Watching::default();
        assert_eq!(client.saw(&Ask::List(arguments(true)), &children(&["x"])), None);
        client.heard(&event(EventKind::DataChanged));
        assert_eq!(client.saw(&Ask::List(arguments(true)), &children(&["x"])), Some(true));
        assert_eq!(client.saw(&Ask::List(arguments(true)), &children(&["x", "y"])), Some(false));
        client.heard(&event(EventKind::ChildrenChanged));
        assert_eq!(client.saw(&Ask::List(arguments(true)), &Reply::Failed(Code::NoNode)), None);
        assert_eq!(
            client.saw(&Ask::List(arguments(true)), &children(&["x"])),
            None,
            "no watch was left"
        );
    }
}
