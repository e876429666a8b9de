//! Checks watch responses against the order of applied entries. The invariants are: ordered, unique, reliable, atomic,
//! resumable, bookmarkable and exact.
//!
//! Each watch has a mark, the revision up to which its client has received everything. A response is compared with the
//! [`Model`]'s changes between the mark and the response's last revision. A difference is reported as a violation of
//! the matching invariant. In a fault-free period, a watch that stays silent about a change is also a violation.

use std::sync::Arc;

use bytes::Bytes;
use etcd::release::Rule;
use etcd::request::{Event, EventKind, WatchCreate, WatchResponse};
use ordered::{Map, SharedMap};
use phrase::{Phrase, say};
use sim_core::base::{Node, SECOND_NS};
use sim_core::engine::etcd::{Keys, Until, Watch, watched};
use sim_core::invariant::Invariant;

use super::facts::Facts;
use super::facts::model::Model;
use super::{Check, ExternalWatch, FaultFreeServers, WatchOpened, describe};
use crate::CheckResults;

/// The maximum delay before a watch must deliver what its server has applied. Even slow clients receive responses more
/// often while any are pending.
const SILENCE_NS: u64 = 3 * SECOND_NS;

/// The watch ID of a progress notification for all watches on a stream.
const WHOLE_STREAM: i64 = -1;

/// The state of one client watch.
#[derive(Clone, Debug)]
struct WatchProgress {
    watch: Arc<Watch>,
    /// The watched keys as etcd represents them: key and range end.
    range: (Bytes, Bytes),
    node: Node,
    /// All events up to this revision were delivered; `None` until the watch is first established.
    up_to: Option<i64>,
    /// The start revision requested on this stream; 0 for the next revision.
    from_revision: i64,
    /// Whether the client has reconnected and received no events since.
    is_resumed: bool,
    /// The events of a revision that continues in the next response.
    begun: Vec<Event>,
    /// Whether the client has received a response or connected since the last silence check.
    is_heard: bool,
}

/// Identifies a watch.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Owner {
    /// A simulated client's watcher, which outlasts its streams.
    Watcher(u64),
    /// A watch ID on the stream of a client that speaks the protocol itself.
    Stream(u64, i64),
}

/// The state of the watch checks: all watches, and the watcher on each stream.
#[derive(Clone, Debug, Default)]
pub(crate) struct Watches {
    progress: SharedMap<Owner, WatchProgress>,
    streams: SharedMap<u64, u64>,
    /// The revision and clock reading of each server in the fault-free quorum at the last silence check. A clock that
    /// was set back stands still, and so do its server's periodic tasks.
    reached: Map<Node, (i64, u64)>,
    reached_ns: u64,
}

impl Check for Watches {
    fn watch_opened(&mut self, opened: WatchOpened<'_>) {
        let WatchOpened { watcher, stream, node, watch, from_revision, .. } = opened;
        self.streams.insert(stream, watcher);
        let before = self.progress.get(&Owner::Watcher(watcher));
        let up_to = before.and_then(|progress| progress.up_to);
        let watch = Arc::clone(watch.etcd());
        let range = watched(&watch);
        let is_resumed = up_to.is_some();
        let begun = Vec::new();
        let is_heard = true;
        let progress =
            WatchProgress { watch, range, node, up_to, from_revision, is_resumed, begun, is_heard };
        self.progress.insert(Owner::Watcher(watcher), progress);
    }

    fn external_watch(&mut self, _: &Facts, watch: &ExternalWatch<'_>, _: &mut CheckResults) {
        let ExternalWatch { node, stream, create, response, .. } = *watch;
        if response.canceled {
            return;
        }
        let key =
            if create.key.is_empty() { Bytes::from_static(b"\0") } else { create.key.clone() };
        let mut progress = WatchProgress {
            watch: Arc::new(as_command(create)),
            range: (key, create.range_end.clone()),
            node,
            up_to: None,
            from_revision: create.start_revision,
            is_resumed: false,
            begun: Vec::new(),
            is_heard: true,
        };
        progress.created(response);
        self.progress.insert(Owner::Stream(stream, response.watch_id), progress);
    }

    fn watch_closed(&mut self, stream: u64) {
        for owner in self.owners(stream, WHOLE_STREAM) {
            self.progress.remove(&owner);
        }
        self.streams.remove(&stream);
    }

    fn fault_free(&mut self, facts: &Facts, alone: &FaultFreeServers, results: &mut CheckResults) {
        let is_new = self.reached.is_empty();
        if alone.quorum.is_empty() || !is_new && results.now_ns < self.reached_ns + SILENCE_NS {
            return;
        }
        let clock_ns = |node: &Node| facts.shadows.of(*node).clock_ns;
        self.reached.retain(|node, (_, then_ns)| clock_ns(node) >= *then_ns + SILENCE_NS / 2);
        self.silent(&facts.replay.model, results);
        let reached = |node: &Node| {
            let applied = facts.shadows.of(*node).now.applied;
            Some((*node, (facts.replay.revision_after(applied)?, clock_ns(node))))
        };
        self.reached = alone.quorum.iter().filter_map(reached).collect();
        self.reached_ns = results.now_ns;
    }

    fn disturbed(&mut self) {
        self.reached.clear();
    }

    fn watch_received(
        &mut self,
        facts: &Facts,
        stream: u64,
        response: &WatchResponse,
        results: &mut CheckResults,
    ) {
        self.heard(stream, response, &facts.replay.model, results);
    }
}

impl Watches {
    /// Checks the watches that received nothing since the last check. They must have all events that their server had
    /// applied by then.
    fn silent(&mut self, model: &Model, results: &mut CheckResults) {
        let watchers: Vec<Owner> = self.progress.keys().copied().collect();
        for watcher in watchers {
            let Some(progress) = self.progress.get_mut(&watcher) else { continue };
            let is_silent = !std::mem::take(&mut progress.is_heard);
            if let Some((revision, _)) = self.reached.get(&progress.node).filter(|_| is_silent) {
                progress.silent(*revision, model, results);
            }
        }
    }

    fn heard(
        &mut self,
        stream: u64,
        response: &WatchResponse,
        model: &Model,
        results: &mut CheckResults,
    ) {
        for owner in self.owners(stream, response.watch_id) {
            let Some(progress) = self.progress.get_mut(&owner) else { continue };
            progress.is_heard = true;
            if response.canceled {
                progress.canceled(response, model, results);
                self.progress.remove(&owner);
                self.streams.remove(&stream);
            } else if response.created {
                progress.created(response);
            } else if response.events.is_empty() {
                progress.progress(response.header.revision, model, results);
            } else {
                progress.events(response, model, results);
            }
        }
    }

    /// The watches that a response with this ID is for.
    fn owners(&self, stream: u64, watch_id: i64) -> Vec<Owner> {
        if let Some(watcher) = self.streams.get(&stream) {
            return vec![Owner::Watcher(*watcher)];
        }
        let (first, last) =
            if watch_id == WHOLE_STREAM { (i64::MIN, i64::MAX) } else { (watch_id, watch_id) };
        let watches =
            self.progress.range(Owner::Stream(stream, first)..=Owner::Stream(stream, last));
        watches.map(|(owner, _)| *owner).collect()
    }
}

impl WatchProgress {
    fn created(&mut self, response: &WatchResponse) {
        let begins = match self.from_revision {
            0 => response.header.revision,
            from => from - 1,
        };
        self.up_to.get_or_insert(begins);
    }

    /// Checks that a watch canceled as compacted really needed compacted history.
    fn canceled(&self, response: &WatchResponse, model: &Model, results: &mut CheckResults) {
        let (Some(up_to), compacted) = (self.up_to, response.compact_revision) else { return };
        if compacted == 0 {
            return;
        }
        let holds = up_to < compacted && compacted <= model.compact_revision();
        self.check(Invariant::WatchReliable, holds, compacted, results, || {
            say!(
                "was canceled as compacted at revision {compacted}; it had received events up to {up_to}, and the \
                 compact revision is {}",
                model.compact_revision()
            )
        });
    }

    fn silent(&self, revision: i64, model: &Model, results: &mut CheckResults) {
        let up_to = self.up_to.unwrap_or(self.from_revision - 1);
        let missing = self.expected(up_to, revision, model).next();
        let at = missing.map_or(revision, |(at, _)| at);
        self.check(Invariant::WatchReliable, missing.is_none(), at, results, || {
            say!("received nothing for seconds and is missing {}", changed(missing, model))
        });
    }

    fn progress(&mut self, revision: i64, model: &Model, results: &mut CheckResults) {
        let Some(up_to) = self.up_to else { return };
        // Older releases also notify a watch that is ahead of its server.
        let is_early = revision < up_to && model.version.has(Rule::HOLDS_EARLY_PROGRESS);
        if is_early || revision > model.revision() {
            self.check(Invariant::WatchBookmarkable, false, revision, results, || {
                say!("received a progress notification for revision {revision}, outside {up_to} to {}", model.revision())
            });
        }
        if revision <= up_to {
            return;
        }
        let missing = self.expected(up_to, revision, model).next();
        let at = missing.map_or(revision, |(at, _)| at);
        self.check(Invariant::WatchBookmarkable, missing.is_none(), at, results, || {
            let missing = changed(missing, model);
            say!("received a progress notification for revision {revision} before {missing}")
        });
        self.up_to = Some(revision);
    }

    fn events(&mut self, response: &WatchResponse, model: &Model, results: &mut CheckResults) {
        let Some(up_to) = self.up_to else { return };
        let mut events = std::mem::take(&mut self.begun);
        events.extend(response.events.iter().cloned());
        if response.fragment {
            self.begun = events;
            return;
        }
        let at = |event: &Event| event.kv.mod_revision;
        let last = events.iter().map(at).max().unwrap_or(up_to);
        if events.len() > 1 {
            self.check(Invariant::WatchOrdered, events.is_sorted_by_key(at), last, results, || {
                let revisions: Vec<String> =
                    events.iter().map(|event| at(event).to_string()).collect();
                say!("received revisions in the order {}", Phrase::list(revisions))
            });
        }
        let old = events.iter().find(|event| at(event) <= up_to);
        self.again(old, up_to, results);
        let events = last_changes(&events, model);
        self.whole(&events, up_to, last, model, results);
        for event in events.iter().filter(|event| at(event) > up_to) {
            self.exact(event, model, results);
        }
        self.up_to = Some(up_to.max(last));
        self.is_resumed = false;
    }

    /// Checks that no event is delivered twice or from before the start revision.
    fn again(&self, old: Option<&Event>, up_to: i64, results: &mut CheckResults) {
        let revision = old.map_or(0, |event| event.kv.mod_revision);
        let is_below = revision > 0 && revision < self.from_revision;
        let invariant = if is_below { Invariant::WatchExact } else { Invariant::WatchUnique };
        self.check(invariant, old.is_none(), revision, results, || {
            say!(
                "received revision {revision}, but started at {} and already had events up to {up_to}",
                self.from_revision
            )
        });
    }

    /// Checks that no event is missing.
    fn whole(
        &self,
        events: &[Event],
        up_to: i64,
        last: i64,
        model: &Model,
        results: &mut CheckResults,
    ) {
        let mut has: Map<(i64, &Bytes), u32> = Map::new();
        for event in events {
            *has.get_or_default((event.kv.mod_revision, &event.kv.key)) += 1;
        }
        let twice = has.iter().find(|(_, times)| **times > 1).map(|(change, _)| *change);
        if let Some((revision, key)) = twice {
            self.check(Invariant::WatchUnique, false, revision, results, || {
                let key = String::from_utf8_lossy(key);
                say!("received the event for {key} at revision {revision} twice")
            });
        }
        let missing = self.expected(up_to, last, model).find(|change| !has.contains_key(change));
        let is_part = |(revision, _): &(i64, &Bytes)| {
            events.iter().any(|event| event.kv.mod_revision == *revision)
        };
        let without = || changed(missing, model);
        let at = missing.map_or(last, |(at, _)| at);
        let is_torn = missing.as_ref().is_some_and(is_part);
        let has_several = has.keys().zip(has.keys().skip(1)).any(|(one, next)| one.0 == next.0);
        if is_torn || has_several {
            self.check(Invariant::WatchAtomic, !is_torn, at, results, || {
                say!("advanced from revision {up_to} to {last} with an incomplete revision: it missed {}", without())
            });
        }
        let skipped = missing.as_ref().is_some_and(|missing| !is_part(missing));
        if self.is_resumed {
            self.check(Invariant::WatchResumable, !skipped, at, results, || {
                say!(
                    "reconnected and advanced from revision {up_to} to {last}, but missed {}",
                    without()
                )
            });
        }
        self.check(Invariant::WatchReliable, !skipped, at, results, || {
            say!("advanced from revision {up_to} to {last} but missed {}", without())
        });
    }

    /// Checks an event's type, value, revisions and previous value.
    fn exact(&self, event: &Event, model: &Model, results: &mut CheckResults) {
        if !model.remembers(event.kv.mod_revision - 1) {
            return;
        }
        let (kv, at) = (&event.kv, event.kv.mod_revision);
        let is_wanted = self.is_watched(&kv.key) && self.lets_through(&kv.key, at, model);
        let now = model.value(&kv.key, at);
        let before = model.value(&kv.key, at - 1);
        let changed = model.changed(at..=at).any(|(_, key)| *key == kv.key);
        let is_repeated = model.is_changed_repeatedly(&kv.key, at);
        let is_right = match (event.kind, now) {
            (EventKind::Put, Some(now)) => now == kv,
            (EventKind::Delete, None) => before.is_some() || is_repeated || !changed,
            (EventKind::Put, None) | (EventKind::Delete, Some(_)) => false,
        };
        let is_compacted = at - 1 < model.compact_revision();
        let has_before = match &event.prev_kv {
            Some(told) => self.watch.prev_kv && before == Some(told),
            // A put that creates its key has no previous value, also after a deletion in the same revision.
            None if is_repeated && kv.version == 1 => true,
            None => !self.watch.prev_kv || before.is_none() || is_compacted,
        };
        let holds = is_wanted && changed && is_right && has_before;
        self.check(Invariant::WatchExact, holds, at, results, || {
            let (told, previous) = (describe::pair(kv), describe::value(event.prev_kv.as_ref()));
            let (now, before) = (describe::value(now), describe::value(before));
            if event.kind == EventKind::Put {
                say!(
                    "received a put of {told} at revision {at} with previous value {previous}; the log has a \
                     change from {before} to {now}"
                )
            } else {
                say!(
                    "received a deletion of {told} at revision {at} with previous value {previous}; the log has a \
                     change from {before} to {now}"
                )
            }
        });
    }

    fn is_watched(&self, key: &Bytes) -> bool {
        let (from, end) = &self.range;
        match &end[..] {
            b"" => key == from,
            b"\0" => key >= from,
            end => key >= from && key[..] < *end,
        }
    }

    /// Whether a change passes the watch's filters.
    fn lets_through(&self, key: &Bytes, at: i64, model: &Model) -> bool {
        let Watch { no_put, no_delete, .. } = *self.watch;
        if model.value(key, at).is_some() { !no_put } else { !no_delete }
    }

    /// The changes that the watch must receive, after revision `after` and up to `to`.
    fn expected<'a>(
        &'a self,
        after: i64,
        to: i64,
        model: &'a Model,
    ) -> impl Iterator<Item = (i64, &'a Bytes)> {
        let to = to.max(after);
        let changes = model.changed(after + 1..=to);
        changes.filter(|(at, key)| self.is_watched(key) && self.lets_through(key, *at, model))
    }

    /// Records a check result for a revision.
    fn check(
        &self,
        invariant: Invariant,
        holds: bool,
        revision: i64,
        results: &mut CheckResults,
        say: impl FnOnce() -> Phrase,
    ) {
        results.check_with_revision(invariant, holds, &[self.node], revision, || {
            say!("`{watch}` on {node} {does}", watch = self.watch, node = self.node, does = say())
        });
    }
}

/// The `watch` command that is closest to a request, for reports.
fn as_command(create: &WatchCreate) -> Watch {
    let text = |bytes: &[u8]| String::from_utf8_lossy(bytes).into_owned();
    let until = match &create.range_end[..] {
        [] => Until::One,
        [0] => Until::FromKey,
        end => Until::End(text(end)),
    };
    let WatchCreate {
        start_revision: revision, prev_kv, progress_notify, no_put, no_delete, ..
    } = *create;
    Watch {
        keys: Keys { key: text(&create.key), until },
        revision,
        prev_kv,
        progress_notify,
        no_put,
        no_delete,
    }
}

/// Leaves out events that a later change of the same transaction supersedes, as the model does.
fn last_changes(events: &[Event], model: &Model) -> Vec<Event> {
    let is_superseded = |place: usize, Event { kind, kv, .. }: &Event| {
        let is_same =
            |later: &Event| (&later.kv.key, later.kv.mod_revision) == (&kv.key, kv.mod_revision);
        model.is_changed_repeatedly(&kv.key, kv.mod_revision)
            && ((*kind == EventKind::Put) != model.value(&kv.key, kv.mod_revision).is_some()
                || events[place + 1..].iter().any(is_same))
    };
    let last = events.iter().enumerate().filter(|(place, event)| !is_superseded(*place, event));
    last.map(|(_, event)| event.clone()).collect()
}

/// Describes a change that a watch should have received.
fn changed(change: Option<(i64, &Bytes)>, model: &Model) -> Phrase {
    let describe =
        |(at, key): (i64, &Bytes)| describe::change(at, key, model.value(key, at).is_some());
    change.map_or_else(Phrase::new, describe)
}

#[cfg(test)]
mod tests {
    use etcd::proto::etcdserverpb::InternalRaftRequest;
    use etcd::proto::rpc::{DeleteRangeRequest, PutRequest};
    use etcd::request::{KeyValue, ResponseHeader};
    use prost::Message as _;
    use sim_core::engine::etcd::{Keys, Until};

    use super::*;

    /// 2: a=1; 3: b=1; 4: a=2; 5: both are deleted; 6: a=3.
    fn model() -> Model {
        let mut model = Model::new();
        let put = |key: &'static str, value: &'static str| InternalRaftRequest {
            id: 1,
            put: Some(PutRequest { key: key.into(), value: value.into(), ..Default::default() }),
            ..Default::default()
        };
        let delete_range = Some(DeleteRangeRequest {
            key: "a".into(),
            range_end: "c".into(),
            ..Default::default()
        });
        let delete = InternalRaftRequest { id: 1, delete_range, ..Default::default() };
        for request in [put("a", "1"), put("b", "1"), put("a", "2"), delete, put("a", "3")] {
            model.apply(&request.encode_to_vec().into()).expect("it is a request");
        }
        model
    }

    fn event(model: &Model, key: &'static str, at: i64) -> Event {
        let key = Bytes::from(key);
        let gone = KeyValue { key: key.clone(), mod_revision: at, ..KeyValue::default() };
        match model.value(&key, at) {
            Some(kv) => Event { kind: EventKind::Put, kv: kv.clone(), prev_kv: None },
            None => Event { kind: EventKind::Delete, kv: gone, prev_kv: None },
        }
    }

    fn response(revision: i64, events: Vec<Event>) -> WatchResponse {
        let header = ResponseHeader { revision, ..ResponseHeader::default() };
        WatchResponse { header, events, ..WatchResponse::default() }
    }

    /// Returns the invariants that these responses violate for a watch from revision 2.
    fn violated(
        model: &Model,
        responses: &[WatchResponse],
        breaks_off_after: usize,
    ) -> Vec<Invariant> {
        let (mut checks, mut results) = (Watches::default(), CheckResults::new());
        opened(&mut checks, 1, Node(1), 2);
        checks.heard(
            1,
            &WatchResponse { created: true, ..response(6, vec![]) },
            model,
            &mut results,
        );
        for (place, one) in responses.iter().enumerate() {
            if place == breaks_off_after {
                opened(&mut checks, 2, Node(2), 3);
            }
            let stream = if place < breaks_off_after { 1 } else { 2 };
            checks.heard(stream, one, model, &mut results);
        }
        results.violations().iter().map(|one| one.invariant).collect()
    }

    /// A watch from revision 2 on.
    fn opened(checks: &mut Watches, stream: u64, node: Node, from_revision: i64) {
        let keys = Keys { key: "a".to_owned(), until: Until::End("c".to_owned()) };
        let watch = Watch { keys, revision: 2, progress_notify: true, ..Watch::default() };
        let watch = &watch.into();
        let watcher = 1;
        checks.watch_opened(WatchOpened { watcher, stream, node, watch, from_revision });
    }

    #[test]
    fn a_watch_that_hears_nothing_of_what_its_server_applied_breaks_watch_reliable() {
        let model = model();
        let last = event(&model, "a", 6);
        for (told, broken) in [(Some(last), &[][..]), (None, &[Invariant::WatchReliable])] {
            let (mut checks, mut results) = (Watches::default(), CheckResults::new());
            opened(&mut checks, 1, Node(1), 6);
            checks.reached.insert(Node(1), (6, 0));
            let created = WatchResponse { created: true, ..response(6, vec![]) };
            for one in std::iter::once(created).chain(told.map(|event| response(6, vec![event]))) {
                checks.heard(1, &one, &model, &mut results);
            }
            checks.silent(&model, &mut results);
            assert_eq!(results.violations(), [], "it has only just connected");
            checks.silent(&model, &mut results);
            let all: Vec<Invariant> =
                results.violations().iter().map(|one| one.invariant).collect();
            assert_eq!(all, broken);
            checks.watch_closed(1);
            checks.silent(&model, &mut results);
            assert_eq!(results.violations().len(), broken.len(), "its client has ended it");
        }
    }

    #[test]
    fn a_watch_that_is_told_everything_once_keeps_every_promise() {
        let model = model();
        let at = |key, revision| event(&model, key, revision);
        let responses = [
            response(3, vec![at("a", 2), at("b", 3)]),
            response(5, vec![at("a", 4), at("a", 5), at("b", 5)]),
            response(5, vec![]),
            response(6, vec![at("a", 6)]),
        ];
        assert_eq!(violated(&model, &responses, 9), [], "in one go");
        assert_eq!(violated(&model, &responses, 1), [], "with a break");
    }

    #[test]
    fn each_way_to_tell_it_wrong_breaks_the_promise_about_it() {
        let model = model();
        let at = |key, revision| event(&model, key, revision);
        let first = response(3, vec![at("a", 2), at("b", 3)]);
        let told = |second: WatchResponse| violated(&model, &[first.clone(), second], 9);
        let whole = || vec![at("a", 4), at("a", 5), at("b", 5)];
        let backwards = response(5, whole().into_iter().rev().collect());
        assert_eq!(told(backwards), [Invariant::WatchOrdered], "5 before 4");
        let again = response(5, [vec![at("b", 3)], whole()].concat());
        assert_eq!(told(again), [Invariant::WatchUnique], "3 was told before");
        let skipping = response(6, vec![at("a", 6)]);
        assert_eq!(told(skipping.clone()), [Invariant::WatchReliable], "4 and 5 are left out");
        let part = response(5, vec![at("a", 4), at("a", 5)]);
        assert_eq!(told(part), [Invariant::WatchAtomic], "half of 5");
        assert_eq!(told(response(5, vec![])), [Invariant::WatchBookmarkable], "4 was not told");
        let mut wrong = whole();
        wrong[0].kv.value = "9".into();
        assert_eq!(told(response(5, wrong)), [Invariant::WatchExact], "another value");
        let resumed = violated(&model, &[first, skipping], 1);
        assert_eq!(resumed, [Invariant::WatchResumable, Invariant::WatchReliable], "after a break");
        let early = WatchResponse { canceled: true, compact_revision: 2, ..response(6, vec![]) };
        assert_eq!(violated(&model, &[early], 9), [Invariant::WatchReliable], "2 is not compacted");
    }
}
