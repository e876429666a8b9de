//! The stages of a client's request, from its [trace](sim::trails).

use std::sync::Arc;

use phrase::say;
use sim::base::{MILLISECOND_NS, Node, RequestKind};
use sim::console::answer_of;
use sim::engine::{AnswerBody, Command, Ended, Operation, Progress};
use sim::rule::MessageKind;
use sim::trace::TraceEvent;
use sim::view::{
    Call, Claim, Outcome, Picture, Response, StageName, StageView, Trail, TrailKind, TrailStep,
};
use sim::world::World;

use super::narrator::{Work, narrator};
use super::write::Write;
use super::{response_words, shortened};

/// A request that has made no progress for this long is waiting for something.
const OVERDUE_NS: u64 = 200 * MILLISECOND_NS;
/// The most words that a sentence quotes from an error. The console has all of it.
const ERROR_WORDS: usize = 15;

/// A request that the user has just sent.
pub(super) struct Request {
    id: u64,
    command: Arc<Command>,
    /// The server that the client talks to.
    contact: Node,
    /// The leader that it has sent its proposal to, over a transport that can lose messages.
    forwarded_to: Option<Node>,
    /// The end of the longest log when it was sent.
    last_index: u64,
    /// The highest revision before the request was applied.
    revision: i64,
    /// The position of the last entry that it has caused, but that does not have its write.
    detour: Option<u64>,
    /// Whether a call has yet to say that no real client can send it.
    needs_note: bool,
    /// The work that it has started, and on which server.
    work: Option<(Node, Box<dyn Work>)>,
}

impl Request {
    /// Starts to follow a request, and returns its first stage if it has one now.
    pub(super) fn begin(world: &World, operation: &Operation) -> (Request, Option<StageView>) {
        let &Operation { request: id, node: contact, ref command, .. } = operation;
        let is_write = command.kind() == RequestKind::Write;
        let work =
            (!is_write).then(|| narrator(world).work(command, world.machine(contact))).flatten();
        let (label, work) = (command.label(), work.map(|work| (contact, work)));
        let leader = world
            .machine(contact)
            .server()
            .and_then(|server| server.status().leader)
            .filter(|_| is_write);
        let sentence = match leader {
            Some(leader) if leader != contact => {
                say!(
                    "The client sends {label} to {contact}, which forwards writes to the leader, {leader}."
                )
            }
            Some(_) | None => {
                // The options of a read decide what it gets.
                let has_options = command.verb() == "get" && command.to_string().contains(" --");
                let label = if has_options { shortened(command) } else { label.to_string() };
                say!("The client sends {label} to {contact}.")
            }
        };
        let sent = StageView::inside(leader.unwrap_or(contact), StageName::Sent, sentence);
        let request = Request {
            id,
            command: Arc::clone(command),
            contact,
            forwarded_to: None,
            last_index: world.machines().iter().map(|it| it.progress().1).max().unwrap_or(0),
            revision: 0,
            detour: None,
            needs_note: command.is_simulator_only(),
            work,
        };
        let sent = request.labeled(sent);
        (request, (command.key().is_some() || command.compacts().is_some()).then_some(sent))
    }

    /// Names the request in a stage. During a key compaction, *Storage* stays with the server that was asked.
    fn labeled(&self, stage: StageView) -> StageView {
        let is_elsewhere = self.command.compacts().is_some() && stage.node != Some(self.contact);
        let picture = if is_elsewhere { Picture::Cluster } else { stage.picture };
        StageView { label: Some(self.command.label()), picture, ..stage }
    }

    /// Notes where the proposal goes, also if the network loses it at once.
    pub(super) fn observe(&mut self, world: &World, record: &TraceEvent) {
        let (TraceEvent::Sent { from, to, message, .. }
        | TraceEvent::Lost { from, to, unsent: Some(message), .. }) = record
        else {
            return;
        };
        let is_proposed =
            |trail: &Trail| trail.steps.iter().any(|step| step.kind == TrailKind::Proposed);
        if (*from, message.kind()) == (self.contact, MessageKind::Proposal)
            && !world.has_connections()
            && world.trails().of(self.id).is_some_and(is_proposed)
        {
            self.forwarded_to.get_or_insert(*to);
        }
    }

    /// Returns the stages of the last event.
    pub(super) fn new_stages(&mut self, world: &World) -> Vec<StageView> {
        let Some(trail) = world.trails().of(self.id) else { return Vec::new() };
        let mut stages = Vec::new();
        for step in trail.steps.iter().filter(|step| step.event == world.event()) {
            stages.extend(self.of_step(world, trail, step).into_iter().flatten());
        }
        if let Some((node, work)) = &mut self.work {
            stages.extend(std::iter::from_fn(|| work.next_stage(world, *node)));
        }
        if let Some(writer) = trail.writer() {
            self.revision = world.machine(writer).last_status().revision;
        }
        stages.extend(self.waiting(world, trail));
        self.note_simulator(&mut stages);
        stages
    }

    /// Says in the first call of a simulator's command that real servers have no such command.
    fn note_simulator(&mut self, stages: &mut [StageView]) {
        let first = stages.iter_mut().find_map(|stage| stage.call.as_mut());
        if let Some(Call { branch, .. }) = first.filter(|_| self.needs_note) {
            *branch = say!("{branch}; only the simulator can request this");
            self.needs_note = false;
        }
    }

    fn of_step(
        &mut self,
        world: &World,
        trail: &Trail,
        step: &TrailStep,
    ) -> Option<Vec<StageView>> {
        let kind = step.kind;
        let node = step.node?;
        let (narrator, machine) = (narrator(world), world.machine(node));
        let server = machine.server()?;
        if (trail.kind, kind) == (RequestKind::Read, TrailKind::Replied) {
            return Some(vec![
                narrator.read(&self.command, world, node).filter(|_| self.is_served(world))?,
            ]);
        }
        // Every server compacts its own keys, and the stages show the one that was asked.
        let is_compaction = self.command.compacts().is_some();
        let worker = if is_compaction { self.contact } else { trail.writer()? };
        if kind == TrailKind::Applied && node == worker {
            self.work = narrator.work(&self.command, machine).map(|work| (node, work));
        }
        let write = trail.is_stage(step).then(|| self.write(world, trail))??;
        // A standalone server has such an entry in memory only until its fsync.
        if narrator.detour(&write.entry, server).is_some() {
            self.detour = Some(write.entry.index);
        }
        if self.detour == Some(write.entry.index) {
            let is_told = kind == TrailKind::Appended && self.command.key().is_some();
            return is_told
                .then(|| Vec::from_iter(narrator.detour_stage(&write, &self.command, server)));
        }
        // Any other write takes the same way into the log, and has more to show afterwards.
        let is_told = self.command.key().is_some() || is_compaction && kind == TrailKind::Committed;
        let labeled = |stage| self.labeled(stage);
        is_told.then(|| narrator.write(kind, &write, server).into_iter().map(labeled).collect())
    }

    /// Whether the reply in flight is not a server error.
    fn is_served(&self, world: &World) -> bool {
        world.clients().all_pending().any(|operation| {
            let Progress::Answering { answer, .. } = &operation.progress else { return false };
            operation.request == self.id
                && !matches!(answer.body, AnswerBody::Error(_) | AnswerBody::Unavailable(_))
        })
    }

    fn write<'a>(&self, world: &'a World, trail: &'a Trail) -> Option<Write<'a>> {
        let node = trail.writer()?;
        let members = world.machine(node).server()?.members().into_iter();
        Some(Write {
            world,
            trail,
            node,
            entry: world.trails().logged(self.id)?,
            revision: trail.revision.filter(|revision| *revision > self.revision),
            voters: members.filter_map(|(member, has_vote)| has_vote.then_some(member)).collect(),
        })
    }

    /// Says what an overdue request waits for, if that is known.
    fn waiting(&self, world: &World, trail: &Trail) -> Option<StageView> {
        let is_overdue = trail.steps.last()?.at_ns + OVERDUE_NS < world.now_ns();
        if !is_overdue || trail.outcome.is_some() || trail.is_committed() {
            return None;
        }
        let name = StageName::Waiting;
        let node = self.contact;
        if let Some(write) = self.write(world, trail) {
            let (counted, call) =
                narrator(world).acknowledgments(&write, world.machine(write.node).server()?)?;
            let (entry, count, majority) =
                (narrator(world).entry(write.entry.index), counted.len(), write.majority());
            let sentence = say!(
                "{} cannot commit {entry}: it needs {majority} copies on disk, and knows of {count}.",
                write.node
            );
            let stage =
                StageView { call: Some(call), ..StageView::inside(write.node, name, sentence) };
            return (count < majority).then_some(stage);
        }
        let sentence = match self.forwarded_to {
            _ if !world.is_running(node) => say!("The request waits: {node} is not running."),
            _ if !world.reaches_majority(node) => {
                say!("The request waits: {node} reaches no majority.")
            }
            Some(leader) if trail.writer().is_none() => return Some(self.forwarded(leader)),
            _ if world.machine(node).last_status().leader.is_none() => {
                say!("The request waits: {node} knows no leader.")
            }
            _ => return None,
        };
        Some(StageView::inside(node, name, sentence))
    }

    fn forwarded(&self, leader: Node) -> StageView {
        let node = self.contact;
        let sentence = say!(
            "{node} has forwarded the request to {leader}, but no WAL has it yet. {node} does not send it again."
        );
        StageView::inside(node, StageName::Waiting, sentence)
            .claiming([Claim::NotLoggedAfter(self.command.label(), self.last_index)])
    }

    fn ended<'a>(&self, world: &'a World) -> Option<&'a Ended> {
        world
            .clients()
            .console_ended()
            .rev()
            .find(|ended| ended.operation.request == self.id)
            .map(|ended| &**ended)
    }

    pub(super) fn is_over(&self, world: &World) -> bool {
        let is_working = self
            .work
            .as_ref()
            .is_some_and(|(node, work)| world.machine(*node).is_up() && !work.is_done());
        match self.ended(world) {
            Some(ended) => ended.outcome != Outcome::Acknowledged || !is_working,
            // A reload drops a request without ending it.
            None => world.clients().all_pending().all(|operation| operation.request != self.id),
        }
    }

    /// Says what the client has learned, unless the stages of its write or its work say that.
    pub(super) fn reply(&self, world: &World) -> Option<StageView> {
        let ended = self.ended(world).filter(|ended| ended.outcome == Outcome::Acknowledged)?;
        let response = ended.response();
        let is_told = matches!(
            response,
            Response::Written(_) | Response::Compacted(_) | Response::Defragmented
        );
        (!is_told && !self.command.is_simulator_only()).then(|| reply(ended, &response, world))
    }

    /// Says how the request has ended. A success is worth this stage only if the request `is_silent` otherwise.
    pub(super) fn ending(&self, world: &World, is_silent: bool) -> Option<StageView> {
        let ended = self.ended(world)?;
        let (name, sentence) = match ended.outcome {
            Outcome::Unknown => (
                StageName::NoReply,
                say!(
                    "The client gets no reply, so it cannot tell whether its request took effect."
                ),
            ),
            Outcome::Failed => match answer_of(ended).error {
                Some(error) => (StageName::Failed, say!("The request fails: {}", quoted(&error))),
                None => return Some(reply(ended, &ended.response(), world)),
            },
            Outcome::Acknowledged => {
                return is_silent.then(|| reply(ended, &ended.response(), world));
            }
        };
        Some(StageView::of_cluster(Some(ended.operation.node), name, sentence))
    }
}

#[expect(clippy::wildcard_enum_match_arm, reason = "the row's words describe the others")]
fn reply(ended: &Ended, response: &Response, world: &World) -> StageView {
    let sentence = match response {
        Response::Value(value) if !value.is_empty() => say!("The client gets the value {value}."),
        Response::Value(_) => say!("The client gets an empty value."),
        Response::Missing => say!("The client learns that the key does not exist."),
        _ => say!("The reply says “{}”.", response_words(response, world)),
    };
    StageView::of_cluster(Some(ended.operation.node), StageName::Reply, sentence)
}

/// Returns the start of an error message.
pub(super) fn quoted(error: &str) -> String {
    let words: Vec<&str> = error.trim_start_matches("Error: ").split_whitespace().collect();
    let more = if words.len() > ERROR_WORDS { "…" } else { "" };
    words[..words.len().min(ERROR_WORDS)].join(" ") + more
}
