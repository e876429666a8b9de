//! Says where a run stands that has later steps, and brings the run back there.
//!
//! The store has a run's disks, but not its servers' memory. A restart from those disks would change the later steps,
//! so such a run is replayed from its lines instead.

use serde::{Deserialize, Serialize};
use sim::scenario::{Action, Line, Scenario, Statement, TIME_MAX_NS, as_line};
use sim::world::World;
use sim_tools::steps::is_unfinished;
use web_protocol::RunKind;

use super::Run;
use super::link::insert_line;
use crate::console::Console;
use crate::playback::{Goal, Player};
use crate::position::{EventId, Moment, Position as _, Time};

/// What a replay needs beside a stored world's lines. Saved clusters store it with postcard.
#[derive(Serialize, Deserialize)]
pub(crate) struct Bookmark {
    moment: Moment,
    /// The lines that a task has yet to enter, and the untimed expectations.
    lines: Vec<LaterLine>,
    /// The time of the scenario's `end` line, or 0.
    end_ns: u64,
    /// Whether a scenario has made all lines, and not the user.
    is_replay: bool,
}

#[derive(Serialize, Deserialize)]
struct LaterLine {
    at_ns: Option<u64>,
    #[serde(with = "as_line")]
    action: Action,
}

impl Bookmark {
    /// Returns the bookmark of a world that has later lines, and was stored without one.
    pub(crate) fn of_world(world: &World) -> Option<Bookmark> {
        world.has_action_due(u64::MAX).then(|| Bookmark {
            moment: Moment { event: world.event(), clock_ns: world.now_ns(), stage: None },
            lines: Vec::new(),
            end_ns: 0,
            is_replay: false,
        })
    }

    /// Starts the replay up to the stored world, unless the lines are no valid scenario.
    pub(crate) fn replay(&self, stored: &World) -> Option<Run> {
        let mut scenario = stored.recorded();
        self.lines.iter().for_each(|line| line.add_to(&mut scenario));
        // A file can have any lines. Parsing also gives them the numbers that the console and the timeline look for.
        let scenario = Scenario::parse(&scenario.to_string()).ok()?;
        let end = Time(self.end_ns.min(TIME_MAX_NS));
        let mut player = Player::new(World::of_scenario(&scenario), end, false);
        player.seek(None, stored.event_id().into(), Goal::Stored);
        Some(Run::of(RunKind::Own, player))
    }

    /// Takes a replay that has arrived at the stored world, and goes on to the moment that the user saw.
    pub(crate) fn reopen(&self, replay: Run) -> Run {
        let mut run = Run::of(replay.kind, replay.player);
        if !self.is_replay {
            run.timeline_mut().count_as_resumed();
        }
        run.console = Console::of_scenario();
        run.console.enter_branch(run.player.timeline().newest());
        let event = EventId(self.moment.event).min(run.player.event());
        run.player.seek(None, event.into(), Goal::Moment(self.moment));
        run
    }
}

impl LaterLine {
    fn add_to(&self, scenario: &mut Scenario) {
        if let Some(at_ns) = self.at_ns {
            insert_line(scenario, at_ns, &self.action);
        } else if let Action::Expect(expectation) = &self.action {
            scenario
                .lines
                .push(Line { number: 0, statement: Statement::AtEnd(expectation.clone()) });
        }
    }
}

impl Run {
    /// Returns where the run stands, unless the user is at the end of its actions.
    pub(crate) fn bookmark(&self) -> Option<Bookmark> {
        let world = self.world();
        let (seen, clock) = self.player.position_before_seek();
        let mut moment = Moment { event: seen.event(), clock_ns: clock.0, stage: None };
        if let Some(Goal::Moment(ahead)) = self.player.goal() {
            moment = *ahead;
        } else if !self.has_later_steps(seen) {
            return None;
        } else if !self.player.is_seeking() {
            moment.stage = self.list.shown_place(&self.player);
        }
        let planned = self.list.planned().iter();
        let planned =
            planned.map(|it| LaterLine { at_ns: Some(it.at_ns), action: it.action.clone() });
        let expected = world.final_expectations().cloned();
        let expected = expected.map(|it| LaterLine { at_ns: None, action: Action::Expect(it) });
        Some(Bookmark {
            moment,
            lines: planned.chain(expected).collect(),
            end_ns: self.player.end().0,
            is_replay: self.timeline().is_replay(),
        })
    }

    /// The list also has the outcome of a scenario's last step, and what follows from it, before the run gets there.
    fn has_later_steps(&self, seen: &World) -> bool {
        let world = self.world();
        seen.recorded_count() < world.recorded_count()
            || world.has_action_due(u64::MAX)
            || !self.list.planned().is_empty()
            || self.journal.unfinished_edit().is_some()
            || self.timeline().is_replay() && is_unfinished(world, self.player.end().0)
    }

    /// Shows a moment whose event a seek has reached.
    pub(super) fn show_moment(&mut self, moment: Moment) {
        let next_ns = self.timeline().next_event_ns().unwrap_or(TIME_MAX_NS);
        self.player.set_clock(Time(moment.clock_ns.min(next_ns)));
        if moment.stage.is_some() {
            self.update_steps();
            self.list.open_linked(&self.player, moment.stage);
        }
    }
}
