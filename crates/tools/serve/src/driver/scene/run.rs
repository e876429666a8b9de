//! Runs one scene: waits for its delay and its trigger, starts its steps, and observes the client.

use sim::World;
use sim::scenario::{MILLISECOND_NS, Node, SECOND_NS};

use super::action::{ActionKind, CONNECT, ClientAction};
use super::hits::{HitOutcome, Hits};
use super::holdings::Holdings;
use super::recovery::Recovery;
use super::report::{Findings, Observations};
use super::script::Cue;
use super::steps::{End, Step, Steps};
use super::verdict::{SceneResult, Verdict};
use super::{Play, REACTION_NS, SceneSpec, servers};
use crate::terminal::log;

/// Memory limit for the client actions stored since the trigger.
const ACTION_BYTES_MAX: usize = 64 << 20;
/// How often a waiting scene checks whether it can start. It is also the shortest pause between two faults.
const CHECK_NS: u64 = SECOND_NS;
/// The shortest time between the write that a scene waits for and its fault. The write's response is sent meanwhile.
const RESPONSE_NS: u64 = 20 * MILLISECOND_NS;

/// The state of a scene.
pub(super) struct SceneRun {
    spec: SceneSpec,
    /// The end of the delay.
    starts_ns: u64,
    /// The time of the next check whether the scene can start.
    checks_ns: u64,
    /// Whether the delay of a scene without a trigger begins at the next write under its prefix.
    awaits_write: bool,
    /// Whether the scene starts no further fault.
    is_stopped: bool,
    steps: Steps,
    finished_ns: Option<u64>,
    /// The trigger and all later client actions. A scene without a trigger uses `recovery` instead.
    actions: Vec<ClientAction>,
    action_bytes: usize,
    recovery: Recovery,
    pub(super) hits: Hits,
    failure: Option<String>,
    /// The first `Decline` message, if any.
    declined: Option<String>,
}

impl SceneRun {
    pub(super) fn new(spec: SceneSpec, now_ns: u64, holdings: &Holdings) -> SceneRun {
        let starts_ns = now_ns + spec.after_ns;
        let is_aimed = spec.key.is_some() && matches!(spec.scene.play, Play::Timed { .. });
        SceneRun {
            awaits_write: is_aimed && !is_watching(holdings, &spec),
            hits: Hits::default(),
            spec,
            starts_ns,
            checks_ns: starts_ns,
            is_stopped: false,
            steps: Steps::default(),
            finished_ns: None,
            actions: Vec::new(),
            action_bytes: 0,
            recovery: Recovery::default(),
            failure: None,
            declined: None,
        }
    }

    /// Lets a fault that is in effect finish, and starts no other.
    pub(super) fn stop(&mut self) {
        self.is_stopped = true;
    }

    /// Whether the scene has yet to start its first or next fault.
    pub(super) fn is_waiting(&self) -> bool {
        !self.is_stopped && self.steps.is_empty()
    }

    /// Whether a report must wait, because a fault is in effect or the client needs time to react to the last fault.
    pub(super) fn is_busy(&self, now_ns: u64) -> bool {
        !self.steps.is_empty() || self.reaction_ends_ns().is_some_and(|ends_ns| now_ns < ends_ns)
    }

    fn reaction_ends_ns(&self) -> Option<u64> {
        self.finished_ns.filter(|_| self.is_stopped).map(|at_ns| at_ns + REACTION_NS)
    }

    pub(super) fn draining(&self) -> Option<Node> {
        self.steps.draining
    }

    /// Returns the next time at which the scene acts without an event.
    pub(super) fn due_ns(&self, now_ns: u64) -> Option<u64> {
        let check = (self.is_waiting() && !self.awaits_write).then_some(self.checks_ns);
        let times = [check, Some(self.steps.resumes_ns), self.reaction_ends_ns()];
        times.into_iter().flatten().filter(|at_ns| *at_ns > now_ns).min()
    }

    /// Records a client action. Returns whether its response must be dropped.
    pub(super) fn observe(&mut self, mut action: ClientAction, world: &World) -> bool {
        action.at_ns = world.now_ns();
        if self.is_hit(&action, action.at_ns) {
            self.hits.add_if_hit(&action, self.spec.prefix());
        }
        if let Play::Timed { .. } = self.spec.scene.play {
            // The keys that an abandoned connection was for are unknown.
            if action.touches(self.spec.prefix()) || action.operation == CONNECT {
                if self.awaits_write && action.kind == ActionKind::Write {
                    self.awaits_write = false;
                    self.checks_ns = action.at_ns + self.spec.after_ns.max(RESPONSE_NS);
                }
                self.recovery.observe(&action);
            }
        } else if self.actions.is_empty() {
            return self.is_waiting()
                && action.at_ns >= self.starts_ns
                && self.start(action, world);
        } else if self.action_bytes < ACTION_BYTES_MAX {
            self.action_bytes += size_of::<ClientAction>() + action.key.len() + action.end.len();
            if let ActionKind::Resumed(session) = action.kind {
                action.node = servers::connected_at(world, session);
            }
            self.actions.push(action);
        }
        false
    }

    /// Records that the client left before it got the response to an action.
    pub(super) fn observe_lost(&mut self, action: ClientAction, now_ns: u64) {
        if self.is_hit(&action, now_ns) {
            let failure = Some((HitOutcome::ResponseLost, None));
            self.hits
                .add_if_hit(&ClientAction { at_ns: now_ns, failure, ..action }, self.spec.prefix());
        }
    }

    /// Whether a fault is in effect, or was while the action's request was open.
    fn is_hit(&self, action: &ClientAction, now_ns: u64) -> bool {
        let sent_ns = action.sent_ns.unwrap_or(now_ns);
        !self.steps.is_empty() || self.finished_ns.is_some_and(|at_ns| sent_ns < at_ns)
    }

    /// Starts the steps if the action is the trigger. Returns whether its response must be dropped.
    fn start(&mut self, trigger: ClientAction, world: &World) -> bool {
        let Play::Triggered { script, .. } = self.spec.scene.play else { return false };
        let prefix = self.spec.prefix();
        let cue = trigger.touches(prefix).then_some(Cue { trigger: &trigger, prefix, world });
        let Some(steps) = cue.and_then(script) else { return false };
        if let [Step::Decline(why)] = &steps[..] {
            if self.declined.is_none() {
                log(format_args!("scene: {why}"));
                self.declined = Some(why.clone());
            }
            return false;
        }
        let drops_response = matches!(steps[..], [Step::DropResponse, ..]);
        self.hits.begin_fault();
        if drops_response {
            self.hits.add(&trigger, HitOutcome::ResponseLost, None);
        }
        (self.steps, self.actions) = (Steps::new(steps), vec![trigger]);
        drops_response
    }

    /// Starts the steps if they need no trigger, or if an earlier trigger still holds.
    fn check(&mut self, world: &World, holdings: &Holdings) {
        let now_ns = world.now_ns();
        self.checks_ns = now_ns + CHECK_NS;
        if let Play::Timed { script, .. } = self.spec.scene.play {
            let Some(steps) = script(world, self.spec.for_ns) else { return };
            self.steps = Steps::new(steps);
            self.checks_ns = now_ns + self.spec.every_ns.unwrap_or(0);
            self.hits.begin_fault();
            return self.recovery.begin_fault(now_ns, is_watching(holdings, &self.spec));
        }
        for trigger in holdings.triggers(world, self.spec.prefix()) {
            if self.is_waiting() {
                self.start(ClientAction { at_ns: now_ns, ..trigger }, world);
            }
        }
    }

    /// Does what is due. A call that ends a fault does not start the next fault.
    pub(super) fn advance(&mut self, world: &mut World, holdings: &Holdings) {
        if self.is_waiting() && !self.awaits_write && world.now_ns() >= self.checks_ns {
            self.check(world, holdings);
        }
        let Some(end) = self.steps.advance(world, holdings) else { return };
        let now_ns = world.now_ns();
        self.checks_ns = self.checks_ns.max(now_ns + CHECK_NS);
        self.hits.end_fault();
        match end {
            End::Finished => {
                self.recovery.end_fault(now_ns, is_watching(holdings, &self.spec));
                self.finished_ns = Some(now_ns);
                self.is_stopped |= self.spec.every_ns.is_none();
                if self.is_stopped {
                    log(
                        "scene: finished; enter `report` or end the run to see how the client reacted",
                    );
                }
            }
            End::Withdrawn => {
                (self.actions, self.action_bytes, self.hits) = (Vec::new(), 0, Hits::default());
            }
            End::Aborted(why) => {
                log(format_args!("scene: aborted: {why}"));
                (self.failure, self.is_stopped) = (Some(why), true);
            }
        }
    }

    /// Returns the result so far.
    pub(super) fn result(&self, now_ns: u64) -> SceneResult {
        let (verdict, findings, reason) = match self.findings(now_ns) {
            Ok((verdict, findings)) => (verdict, findings, None),
            Err(reason) => (Verdict::NeverExercised, Vec::new(), Some(reason)),
        };
        let faults = self.recovery.faults + u64::from(!self.actions.is_empty());
        let (name, key) = (self.spec.scene.name.to_owned(), self.spec.key.clone());
        SceneResult { name, key, verdict, faults, findings, reason, hits: self.hits.clone() }
    }

    /// Returns the findings so far, or the reason why there are none.
    fn findings(&self, now_ns: u64) -> Result<Findings, String> {
        if let Some(failure) = &self.failure {
            return Err(format!("was aborted: {failure}"));
        }
        let declined = self.declined.as_ref().map_or_else(String::new, |why| format!("\n  {why}"));
        let waits = || format!("has not started: {}{declined}", self.spec.waiting());
        let report = match self.spec.scene.play {
            Play::Timed { .. } if self.recovery.faults == 0 => return Err(waits()),
            Play::Timed { noun, .. } => return Ok(self.recovery.findings(now_ns, noun)),
            Play::Triggered { report, .. } => report,
        };
        let (trigger, actions) = self.actions.split_first().ok_or_else(waits)?;
        let (verdict, mut lines) = report(&Observations {
            trigger,
            prefix: self.spec.prefix(),
            changed_key: &self.steps.changed_key,
            mark: self
                .steps
                .mark
                .ok_or("has no report: the run ended before the scene finished")?,
            finished_ns: self.finished_ns,
            actions,
        });
        if self.action_bytes >= ACTION_BYTES_MAX {
            lines.push(format!(
                "(the report covers only the first {} requests and events)",
                actions.len()
            ));
        }
        Ok((verdict, lines))
    }
}

fn is_watching(holdings: &Holdings, spec: &SceneSpec) -> bool {
    holdings.watches().any(|watch| watch.touches(spec.prefix()))
}
