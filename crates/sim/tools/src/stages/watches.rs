//! The stages of the console's watches and sessions: their start, their events and their end.

use phrase::say;
use sim::activity::stream_response;
use sim::base::{ClientId, MILLISECOND_NS, print_time};
use sim::client::Watcher;
use sim::engine::{Command, WatchAnswer};
use sim::view::{Response, StageName, StageView};
use sim::world::World;

/// A server sends a new watch its past events, or its cancellation, within two rounds of `syncWatchers`.
const OPENING_NS: u64 = 300 * MILLISECOND_NS;

/// Follows the streams during a client's command.
#[derive(Default)]
pub(super) struct Watches {
    /// Whether the command's first event or cancellation is yet to be told.
    is_following: bool,
    /// For a command that opens a stream: when it began.
    opened_ns: Option<u64>,
    /// The watchers before the current event, because a cancelled watcher forgets its stream.
    before: Vec<Watcher>,
}

impl Watches {
    /// Starts to follow a command that has just run. Returns its stage if it ends watches.
    pub(super) fn begin(&mut self, world: &World, command: &Command) -> Option<StageView> {
        self.is_following = true;
        self.opened_ns = command.subscription().map(|_| world.now_ns());
        let has_ended = |old: &Watcher| {
            world.clients().watcher(old.watcher).is_some_and(|new| new.ended.is_some())
        };
        if !command.ends_watches() {
            return None;
        }
        let Some(old) = self.before.iter().find(|old| has_ended(old)) else {
            let sentence = say!("The client has no watch and no session, so nothing happens.");
            return Some(StageView::of_cluster(None, StageName::Skipped, sentence));
        };
        let (name, sentence) = if old.session().is_some() {
            let sentence =
                say!("The client is gone, but its session lasts until the timeout has passed.");
            (StageName::ClientGone, sentence)
        } else {
            (StageName::Unwatched, say!("The client ends its watches, and gets no more events."))
        };
        Some(StageView::of_cluster(Some(old.node), name, sentence))
    }

    /// Whether a stage may still come.
    pub(super) fn is_busy(&self, world: &World) -> bool {
        let has_message = |one: &Watcher| one.stream.is_some_and(|it| world.has_message_for(it));
        self.is_following
            && (self.opened_ns.is_some_and(|since_ns| world.now_ns() < since_ns + OPENING_NS)
                || watchers(world).any(has_message))
    }

    /// Must be called before each event.
    pub(super) fn prepare(&mut self, world: &World) {
        let is_acting = world.next_event_ns().is_some_and(|next_ns| world.has_action_due(next_ns));
        let is_needed = |one: &&Watcher| {
            is_acting || self.is_following && one.stream.is_some_and(|it| world.has_message_for(it))
        };
        self.before = watchers(world).filter(is_needed).cloned().collect();
    }

    /// Describes a message that has arrived on a stream.
    pub(super) fn received(&mut self, stream: u64, answer: &WatchAnswer) -> Option<StageView> {
        let watcher =
            self.before.iter().find(|one| self.is_following && one.stream == Some(stream))?;
        let node = watcher.node;
        let events = answer.events();
        let (name, sentence) = match (&events[..], stream_response(watcher, answer)) {
            ([only], _) => (StageName::WatchEvent, say!("The watch gets {}.", only.summary())),
            ([first, ..], _) => {
                let sentence = say!(
                    "The watch gets {} events. The first is {}.",
                    events.len(),
                    first.summary()
                );
                (StageName::WatchEvent, sentence)
            }
            (_, Some(Response::WatchCompacted(revision))) => {
                let sentence =
                    say!("{node} cancels the watch, because revision {revision} is compacted.");
                (StageName::Cancelled, sentence)
            }
            _ if self.opened_ns.is_none() => return None,
            (_, Some(Response::Cancelled(why))) => {
                (StageName::Cancelled, say!("The request fails: {why}"))
            }
            (_, Some(Response::Connected(timeout_ns))) => {
                let sentence =
                    say!("{node} opens a session with a timeout of {}.", print_time(timeout_ns));
                (StageName::Connected, sentence)
            }
            (_, Some(Response::Watching(_))) => {
                let sentence =
                    say!("{node} confirms the watch. It sends each change in revision order.");
                return Some(StageView::of_cluster(Some(node), StageName::Watching, sentence));
            }
            _ => return None,
        };
        self.is_following = false;
        Some(StageView::of_cluster(Some(node), name, sentence))
    }
}

fn watchers(world: &World) -> impl Iterator<Item = &Watcher> {
    world.clients().watchers().filter(|one| one.client == ClientId::CONSOLE && one.ended.is_none())
}
