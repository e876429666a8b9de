//! The stages of a load: what it does to one server's files, and its result.

use phrase::{Phrase, say};
use sim::base::{ClientId, Node, SECOND_NS};
use sim::console::answer_of;
use sim::engine::ServerEvent;
use sim::trace::TraceEvent;
use sim::view::{Outcome, StageName, StageView};
use sim::world::World;

use super::narrator::narrator;
use super::request::quoted;

/// A load that lasts longer goes on at the speed of an idle cluster, and its result is not told.
const LOAD_NS_MAX: u64 = 3 * SECOND_NS;

/// A load that the user has just started.
pub(super) struct Load {
    /// The number of loads before it.
    others: usize,
    until_ns: u64,
    /// Its first client, which is the only one of a `put` load.
    client: Option<ClientId>,
    /// The server whose files are watched. A load that only prepares another step has none, and no stages.
    watched: Option<Node>,
    has_new_log_file: bool,
    has_compacted_log: bool,
    acknowledged: u64,
    others_ended: u64,
    first_error: Option<Phrase>,
}

impl Load {
    pub(super) fn begin(world: &World, others: usize, watched: Option<Node>) -> Load {
        Load {
            others,
            until_ns: world.now_ns() + LOAD_NS_MAX,
            client: world.clients().workloads().last().map(|load| ClientId::Simulated(load.client)),
            watched,
            has_new_log_file: false,
            has_compacted_log: false,
            acknowledged: 0,
            others_ended: 0,
            first_error: None,
        }
    }

    #[expect(clippy::wildcard_enum_match_arm, reason = "most records are no stage")]
    pub(super) fn observe(&mut self, world: &World, record: &TraceEvent) -> Option<StageView> {
        match record {
            TraceEvent::Reported(node, event) if self.watched == Some(*node) => {
                return self.of_event(world, *node, event);
            }
            TraceEvent::Ended { request, .. } => self.count(world, *request),
            _ => {}
        }
        None
    }

    fn of_event(&mut self, world: &World, node: Node, event: &ServerEvent) -> Option<StageView> {
        let new_file = narrator(world).new_log_file(event, world, node);
        self.has_new_log_file |= new_file.is_some();
        let stage = new_file.or_else(|| narrator(world).under_load(event, world, node))?;
        // The log is compacted every 100 entries, and the first time stands for all.
        let is_repeated = stage.name == StageName::LogCompacted
            && std::mem::replace(&mut self.has_compacted_log, true);
        (!is_repeated).then_some(stage)
    }

    fn count(&mut self, world: &World, request: u64) {
        let ended = world.clients().ended().rfind(|ended| ended.operation.request == request);
        // The request that closes a session has no key.
        let own = ended.filter(|ended| {
            Some(ended.operation.client) == self.client && ended.operation.command.key().is_some()
        });
        match own {
            Some(ended) if ended.outcome == Outcome::Acknowledged => self.acknowledged += 1,
            Some(ended) => {
                self.others_ended += 1;
                self.first_error = self.first_error.take().or_else(|| answer_of(ended).error);
            }
            None => {}
        }
    }

    pub(super) fn is_overdue(&self, world: &World) -> bool {
        world.now_ns() > self.until_ns
    }

    pub(super) fn has_ended(&self, world: &World) -> bool {
        world.clients().workloads().count() <= self.others
            && world.clients().all_pending().next().is_none()
    }

    /// Returns the last stages of a load that has ended.
    pub(super) fn ending(self, world: &World) -> Vec<StageView> {
        let Some(node) = self.watched else { return Vec::new() };
        let (ok, all) = (self.acknowledged, self.acknowledged + self.others_ended);
        let sentence = match self.first_error {
            Some(error) => say!("{ok} of {all} got OK. {}", quoted(&error)),
            None => say!("The load has ended: {ok} of {all} writes got OK."),
        };
        let kept = self.has_new_log_file.then(|| narrator(world).retention(world, node)).flatten();
        kept.into_iter()
            .chain([StageView::of_cluster(Some(node), StageName::Result, sentence)])
            .collect()
    }
}
