//! Turns moves into timed actions, runs them, and checks the goals.

use sim::base::{MILLISECOND_NS, Node, Role, SECOND_NS};
use sim::scenario::{
    Action, Condition, Expected, Fault, Goal, Line, Move, Scenario, Statement, parse_command,
};
use sim::world::World;

use super::{EVENTS_MAX, PlayError};

const MINUTE_NS: u64 = 60 * SECOND_NS;
/// The length of a turn. An ensemble waits 200 ms in each election, and its clients reconnect every 100 ms.
const TURN_NS: u64 = 200 * MILLISECOND_NS;
const ENSEMBLE_TURN_NS: u64 = 2 * SECOND_NS;

/// A world between two turns. No event at or after `now_ns` has run.
pub(super) struct Table {
    pub(super) world: World,
    run: Scenario,
    pub(super) now_ns: u64,
    /// When the last turn began.
    pub(super) turn_ns: u64,
    /// The servers whose disk is stalled.
    pub(super) stalled: Vec<Node>,
    goals: Vec<Goal>,
    /// When the player's first move begins.
    pub(super) begun_ns: u64,
    moves: usize,
    /// When each goal was met, and in which move.
    pub(super) met: Vec<(u64, usize)>,
}

impl Table {
    /// Runs a scenario that has only timed actions.
    pub(super) fn new(run: Scenario) -> Result<Table, PlayError> {
        let last_ns = run.lines.iter().rev().find_map(|line| {
            if let Statement::At(at_ns, _) = line.statement { Some(at_ns) } else { None }
        });
        let mut table = Table {
            world: World::of_scenario(&run),
            run,
            now_ns: 0,
            turn_ns: 0,
            stalled: Vec::new(),
            goals: Vec::new(),
            begun_ns: 0,
            moves: 0,
            met: Vec::new(),
        };
        if let Some(last_ns) = last_ns.filter(|last_ns| *last_ns > 0) {
            table.pass(last_ns)?;
            table.turn()?;
        }
        table.stop_all_votes();
        Ok(table)
    }

    /// Returns the goal that is due next.
    pub(super) fn next_goal(&self) -> Option<&Goal> {
        self.goals.get(self.met.len())
    }

    /// Ends the setup.
    pub(super) fn begin(&mut self, goals: Vec<Goal>) {
        (self.goals, self.begun_ns, self.turn_ns) = (goals, self.now_ns, self.now_ns);
        self.moves = 0;
    }

    /// Returns the actions so far as a scenario.
    pub(super) fn finish(mut self) -> Scenario {
        let end_ns = self.now_ns.saturating_sub(1).max(self.last_action_ns());
        self.run.lines.push(Line { number: 0, statement: Statement::End(end_ns) });
        self.run
    }

    fn last_action_ns(&self) -> u64 {
        if let Some(Line { statement: Statement::At(at_ns, _), .. }) = self.run.lines.last() {
            *at_ns
        } else {
            0
        }
    }

    pub(super) fn play(&mut self, one: &Move) -> Result<(), PlayError> {
        self.moves += 1;
        match one {
            Move::Campaign(node) => return self.campaign(*node),
            Move::Wait => {
                self.pass(MINUTE_NS)?;
                self.turn_ns = self.now_ns;
                return Ok(());
            }
            Move::Stall(node) => {
                self.stalled.push(*node);
                self.command(&format!("disk slow {node} 24h"));
            }
            Move::Compact(node) => {
                let revision = self.world.status(*node).map_or(1, |status| status.revision);
                self.command(&format!("on {node} compact {}", revision.max(1)));
            }
            Move::Act(action) => {
                self.repair_stalled_disks();
                self.act(action.clone());
                if matches!(action, Action::Fault(Fault::Heal(_))) {
                    self.stop_all_votes();
                }
            }
        }
        self.turn()
    }

    /// Whether a move would do anything now.
    #[expect(clippy::wildcard_enum_match_arm, reason = "other faults are always possible")]
    pub(super) fn can(&self, one: &Move) -> bool {
        let is = |what| self.world.find(&what).is_ok();
        let Some(node) = one.server() else {
            return !matches!(one, Move::Act(Action::Fault(Fault::Heal(_))))
                || !is(Expected::Together);
        };
        let machine = self.world.machine(node);
        match one {
            Move::Campaign(_) => machine.is_up() && !machine.is_paused(),
            Move::Stall(_) => machine.is_up() && !self.stalled.contains(&node),
            Move::Act(Action::Fault(fault)) => match fault {
                Fault::Restart(_) => !machine.is_up(),
                Fault::Crash(_) | Fault::Kill(_) | Fault::Stop(_) => machine.is_up(),
                Fault::CrashDuring(_) => machine.is_up() && !machine.is_armed(),
                Fault::Pause(_) => machine.is_up() && !machine.is_paused(),
                Fault::Resume(_) => machine.is_paused(),
                Fault::Isolate(_) => !self.is_isolated(node),
                _ => true,
            },
            Move::Wait | Move::Compact(_) | Move::Act(_) => machine.is_up(),
        }
    }

    pub(super) fn servers(&self) -> impl Iterator<Item = Node> + use<> {
        (1..=self.world.spec().nodes).map(Node)
    }

    pub(super) fn is_isolated(&self, node: Node) -> bool {
        let mut others = self.servers().filter(|other| *other != node);
        others.all(|other| !self.world.network().connected(node, other))
    }

    /// Holds back the candidate's vote requests for a minute, so that every lease on a leader has expired when they
    /// arrive. A first try may only teach the candidate the current term.
    fn campaign(&mut self, candidate: Node) -> Result<(), PlayError> {
        self.set_vote_loss(candidate, 0);
        for _ in 0..2 {
            self.command("clog kinds=vote");
            self.pass(MINUTE_NS)?;
            self.command("unclog");
            self.turn()?;
            let status = self.world.status(candidate);
            if status.is_none_or(|status| status.role == Role::Leader || status.leader.is_some()) {
                break;
            }
        }
        self.set_vote_loss(candidate, 100);
        Ok(())
    }

    fn stop_all_votes(&mut self) {
        if !self.world.has_connections() {
            self.servers().for_each(|node| self.set_vote_loss(node, 100));
        }
    }

    fn set_vote_loss(&mut self, from: Node, percent: u8) {
        for to in self.servers().filter(|to| *to != from) {
            self.command(&format!("loss {percent}% {from}->{to} kinds=vote"));
        }
    }

    /// A stall ends with its server's process.
    fn repair_stalled_disks(&mut self) {
        for node in std::mem::take(&mut self.stalled) {
            if self.world.machine(node).is_up() {
                self.stalled.push(node);
            } else {
                self.command(&format!("disk repair {node}"));
            }
        }
    }

    fn command(&mut self, line: &str) {
        let action = parse_command(line, self.world.spec().context());
        self.act(action.expect("the rules use only valid commands"));
    }

    fn act(&mut self, action: Action) {
        self.world.schedule(self.now_ns, action.clone(), 0);
        self.run.lines.push(Line { number: 0, statement: Statement::At(self.now_ns, action) });
    }

    fn turn(&mut self) -> Result<(), PlayError> {
        self.turn_ns = self.now_ns;
        let is_slow = self.world.has_connections();
        self.pass(if is_slow { ENSEMBLE_TURN_NS } else { TURN_NS })
    }

    fn pass(&mut self, time_ns: u64) -> Result<(), PlayError> {
        self.now_ns += time_ns;
        while self.world.next_event_ns().is_some_and(|next_ns| next_ns < self.now_ns) {
            if self.world.step() > Some(EVENTS_MAX) {
                return Err(PlayError::TooLong);
            }
            self.judge(self.world.now_ns());
        }
        // Time passes even if no server runs.
        self.judge(self.now_ns - 1);
        Ok(())
    }

    fn judge(&mut self, at_ns: u64) {
        while let Some(goal) = self.goals.get(self.met.len())
            && goal.when.iter().all(|condition| self.meets(condition, at_ns))
        {
            self.met.push((at_ns, self.moves));
        }
    }

    /// Only requests that were sent after the previous goal count, and only the time since the setup.
    #[expect(
        clippy::wildcard_enum_match_arm,
        reason = "the other conditions are about the present"
    )]
    fn meets(&self, condition: &Condition, at_ns: u64) -> bool {
        let since_ns = self.met.last().map_or(self.begun_ns, |(met_ns, _)| met_ns + 1);
        let is_true = match &condition.what {
            Expected::Answer { command, text } => {
                self.world.find_answer(command, text, since_ns).is_ok()
            }
            Expected::Elapsed(time_ns) => at_ns + 1 - self.begun_ns >= *time_ns,
            other => self.world.find(other).is_ok(),
        };
        is_true == condition.is_true
    }
}
