//! The action's run without a power cut, which all other runs are compared with.

use bytes::Bytes;
use phrase::{Phrase, say};
use sim::base::Node;
use sim::engine::data::Data;
use sim::scenario::{Action, Fault, LoadCommand};
use sim::view::Label;
use sim::world::World;

use super::cluster::best_data;
use super::recovery::Recovery;
use super::subject::Subject;
use super::survey::{Reply, Survey};
use super::trial::probe;
use super::truth::{Truth, difference, is_decided};

/// What the action does if the power stays on.
pub(super) struct Control {
    pub(super) truth: Truth,
    /// The key that the action changes, or one of them.
    pub(super) key: Option<Bytes>,
    /// The log position at which the data last changes.
    pub(super) changed_at: u64,
    /// The time of the action's request, if it has one.
    pub(super) request_ns: Option<u64>,
    pub(super) reply: Option<Reply>,
    /// The members that do not work even without a power cut.
    pub(super) ignored: Vec<Node>,
    /// Whether the cluster accepts the test's own write. An alarm or authentication prevents that.
    pub(super) is_writable: bool,
}

impl Control {
    /// Runs the rest of a recovery after the survey.
    pub(super) fn of(subject: &Subject, survey: &Survey) -> Result<Control, Phrase> {
        let mut world = survey.world.clone();
        let ignored = recover(&mut world);
        let after = best_data(&world).ok_or_else(|| {
            say!("Even without a power cut, no server serves clients after this action.")
        })?;
        let truth = truth(subject, survey, after);
        Ok(Control {
            key: changed_key(subject.action(), &truth),
            truth,
            changed_at: survey.changed_at,
            request_ns: subject.request_ns(),
            reply: survey.reply,
            is_writable: probe(&mut Recovery::begin(&mut world, &ignored)).is_ok(),
            ignored,
        })
    }

    /// Returns the write of the action's key, unless the action deletes it.
    pub(super) fn write(&self) -> Option<Label> {
        let key = self.key.as_ref()?;
        Some(Label::put(key, &self.truth.after.item(key)?.value))
    }

    /// Whether the action makes several writes, one after the other.
    pub(super) fn has_steps(&self) -> bool {
        self.request_ns.is_none() || self.truth.states.len() > 2
    }

    pub(super) fn changes_data(&self) -> bool {
        let Truth { before, after, .. } = &self.truth;
        self.key.is_some() || before.as_ref().is_some_and(|before| before.hash() != after.hash())
    }
}

/// Brings back all members that can work, and returns the others.
fn recover(world: &mut World) -> Vec<Node> {
    let mut ignored = Vec::new();
    world.stop_checking();
    loop {
        let mut recovery = Recovery::begin(world, &ignored);
        recovery.wait();
        let Some(node) = recovery.failure().map(|(node, _)| node) else { break };
        ignored.push(node);
    }
    world
        .members()
        .into_iter()
        .filter(|node| ignored.contains(node) || !world.is_serving(*node))
        .collect()
}

fn truth(subject: &Subject, survey: &Survey, after: Data) -> Truth {
    let (action, is_request) = (subject.action(), subject.request_ns().is_some());
    let is_load = matches!(action, Action::Load(_));
    let before = best_data(&subject.start).filter(|_| is_request || is_load);
    let has_one_outcome = if is_request {
        before.is_some() && survey.reply.is_some()
    } else {
        !is_load && !matches!(action, Action::Host(_) | Action::Fault(Fault::RestartAlone(_)))
    };
    // Without a request, the data has only one state. A server that lags would show an earlier one.
    let earlier = survey.states.iter().copied().filter(|hash| is_request && *hash != after.hash());
    let states = earlier.chain([after.hash()]);
    let states =
        if has_one_outcome && is_decided(&subject.start) { states.collect() } else { Vec::new() };
    let may_delete = is_load && !matches!(action, Action::Load(LoadCommand::Start(_)));
    Truth { before, after, states, may_delete }
}

/// Prefers the request's own key, which may also be one that expires.
fn changed_key(action: &Action, Truth { before, after, .. }: &Truth) -> Option<Bytes> {
    let is_changed = |key: &&str| {
        let earlier = before.as_ref().and_then(|before| before.item(key.as_bytes()));
        match (earlier, after.item(key.as_bytes())) {
            (Some(earlier), Some(later)) => !earlier.reads_as(later),
            (earlier, later) => earlier.is_some() != later.is_some(),
        }
    };
    let own = if let Action::Client(request) = action {
        request.command.key().filter(|_| !request.command.is_read()).filter(is_changed)
    } else {
        None
    };
    own.map(|key| Bytes::copy_from_slice(key.as_bytes()))
        .or_else(|| difference(before.as_ref()?, after))
}
