//! Opens a run of each [kind](RunKind), holds that kind's data, and changes the kind.
//!
//! A change to an attempt replaces its whole run: a challenge plays its moves again from the start, and an exercise
//! shows the world at its last line.

use phrase::{Phrase, Say as _, say, text};
use sim::scenario::{Move, Scenario, Statement};
use sim::world::World;
use sim_tools::challenge;
use sim_tools::steps::{FaultStages, Groups, NoteLine};
use sim_tools::timeline::Branch;
use terminal::exercise;
use web_protocol::{Answer, ExerciseAct, Refusal, RequestId, RunKind, Speed};

use super::Run;
use super::live::Live;
use crate::console::Console;
use crate::playback::Player;
use crate::position::Time;
use crate::reply::{Reply, refusal, syntax};

pub(super) type Kind = RunKind<Box<Game>, Box<exercise::Attempt>, Live>;

pub(super) struct Game {
    /// The challenge, with the player's moves.
    scenario: Scenario,
    pub(super) attempt: challenge::Attempt,
}

impl Run {
    /// Returns the run's kind.
    pub fn kind(&self) -> RunKind {
        self.kind.without_data()
    }

    /// Starts Welcome's cluster.
    pub fn of_welcome(world: World) -> Run {
        Run { kind: RunKind::Welcome, ..Run::new(world, true) }
    }

    /// Opens a scenario: a challenge after its moves, and any other paused at its beginning.
    pub fn open(scenario: &Scenario) -> Result<Run, Phrase> {
        Run::with_groups(scenario, Groups::default())
    }

    /// Like [`Run::open`], where some lines are known to be one step.
    pub(super) fn with_groups(scenario: &Scenario, groups: Groups) -> Result<Run, Phrase> {
        match &scenario.challenge {
            Some(challenge) if challenge.shell.is_some() => {
                let attempt = exercise::Attempt::new(scenario)?;
                Ok(Run::of_terminal(RunKind::Exercise, attempt).titled(scenario))
            }
            Some(challenge) => Run::of_moves(scenario, challenge.moves.clone(), false, false),
            None => {
                let mut silent = scenario.clone();
                let stages = FaultStages::take_all(&mut silent);
                let notes = NoteLine::take_all(&mut silent);
                let mut run = Run::of_scenario(&silent);
                *run.journal.groups_mut(run.branch()) = groups;
                run.journal.commentary_mut(run.branch()).stages = stages;
                run.read_notes(notes);
                Ok(run)
            }
        }
    }

    /// Opens a scenario, paused at its beginning. The console shows its commands as they run.
    pub fn of_scenario(scenario: &Scenario) -> Run {
        let has_end = scenario.lines.iter().any(|line| matches!(line.statement, Statement::End(_)));
        let end = Time(if has_end { scenario.ends_ns() } else { 0 });
        let player = Player::new(World::of_scenario(scenario), end, false);
        let run = Run { console: Console::of_scenario(), ..Run::of(RunKind::Scenario, player) };
        run.titled(scenario).visited()
    }

    fn titled(mut self, scenario: &Scenario) -> Run {
        self.journal.commentary_mut(self.branch()).heading = scenario.title_and_summary();
        self
    }

    /// Opens the terminal with copies of the user's files.
    pub fn of_rehearsal(backup: web_protocol::directory::Backup) -> Result<Run, Phrase> {
        let attempt = exercise::Attempt::rehearsal(backup.files, backup.minor_version)?;
        Ok(Run::of_terminal(RunKind::Rehearsal, attempt))
    }

    /// Gives the run of a scenario or a session file its kind.
    #[must_use]
    pub fn visited(self) -> Run {
        Run { kind: self.real_data().unwrap_or(RunKind::Scenario), ..self }
    }

    /// Gives a run that the store has, or is about to get, its kind. Returns the refusals for a live cluster.
    pub(crate) fn become_saved(&mut self) -> Vec<Reply> {
        let refused = self.unfollow();
        self.kind = self.real_data().unwrap_or(RunKind::Own);
        refused
    }

    /// Disks that no scenario has made may come from real servers. Every branch is saved, so every branch counts.
    fn real_data(&self) -> Option<Kind> {
        let has_disks = self.timeline().branches().iter().any(|it| !it.newest().remembers_all());
        (has_disks || self.has_real_traffic()).then(|| self.kind_of_real_data())
    }

    /// Whether a real client has acted in any branch. A link can have the steps that an edit has left out.
    pub(super) fn has_real_traffic(&self) -> bool {
        self.timeline().branches().iter().map(Branch::newest).any(World::has_real_traffic)
    }

    fn kind_of_real_data(&self) -> Kind {
        if self.world().remembers_all() { RunKind::Recording } else { RunKind::Disks }
    }

    /// Returns the scenario that reproduces the run.
    pub fn scenario(&self) -> Scenario {
        let attempt = self.exercise().map(exercise::Attempt::scenario);
        let moves = || Some(self.game()?.scenario.clone());
        attempt.or_else(moves).unwrap_or_else(|| self.world().recorded())
    }

    /// Whether the run is a story or a challenge, which must not give away what comes next.
    pub(crate) fn is_narrated(&self) -> bool {
        self.game().is_some() || self.world().narration().is_some()
    }

    // ---- attempts ----

    pub(super) fn game(&self) -> Option<&Game> {
        if let RunKind::Challenge(game) = &self.kind { Some(game) } else { None }
    }

    pub(super) fn exercise(&self) -> Option<&exercise::Attempt> {
        let (RunKind::Exercise(it) | RunKind::Rehearsal(it)) = &self.kind else { return None };
        Some(it)
    }

    pub(super) fn is_attempt(&self) -> bool {
        self.game().is_some() || self.exercise().is_some()
    }

    /// Notes that the user has acted, or has opened or named a branch. That ends an attempt, because its moves or lines
    /// no longer make this run, and only some branches of real data may have a scenario.
    pub(super) fn renew_kind(&mut self) {
        if self.is_attempt() {
            let is_real = self.kind.rules().may_hold_secrets || self.has_real_traffic();
            self.kind = if is_real { self.kind_of_real_data() } else { RunKind::Scenario };
        } else if matches!(self.kind, RunKind::Recording | RunKind::Disks) {
            self.kind = self.kind_of_real_data();
        }
    }

    fn of_moves(
        scenario: &Scenario,
        moves: Vec<Move>,
        is_fixed: bool,
        is_animated: bool,
    ) -> Result<Run, Phrase> {
        let attempt = challenge::Attempt::new(scenario, &moves, is_fixed).map_err(|it| it.say())?;
        let mut run = Run::of_scenario(&attempt.run).titled(scenario);
        run.player.show_turn(Time(attempt.turn_ns), Time(attempt.run.ends_ns()), is_animated);
        let mut scenario = scenario.clone();
        if let Some(challenge) = &mut scenario.challenge {
            challenge.moves = moves;
        }
        run.kind = RunKind::Challenge(Box::new(Game { scenario, attempt }));
        run.forget_what_was_sent();
        Ok(run)
    }

    /// Replaces the moves of the attempt at a challenge.
    pub(crate) fn play_moves(
        &mut self,
        lines: &[String],
        is_fixed: bool,
        is_animated: bool,
    ) -> Result<Answer, Refusal> {
        let scenario = self.game().map(|game| &game.scenario);
        let open = scenario.zip(scenario.and_then(|scenario| scenario.challenge.as_ref()));
        let (scenario, challenge) = open.ok_or_else(|| say!("no challenge is open"))?;
        let moves = challenge.read_moves(lines, scenario.cluster.context())?;
        self.replace(Run::of_moves(scenario, moves, is_fixed, is_animated)?);
        Ok(Answer::Done)
    }

    fn of_terminal(kind: fn(Box<exercise::Attempt>) -> Kind, attempt: exercise::Attempt) -> Run {
        let player = Player::new(attempt.world().clone(), Time(0), false);
        Run::of(kind(Box::new(attempt)), player)
    }

    /// Changes the attempt in the terminal.
    pub(crate) fn practice(&mut self, act: &ExerciseAct) -> Result<Answer, Refusal> {
        let (RunKind::Exercise(attempt) | RunKind::Rehearsal(attempt)) = &mut self.kind else {
            return Err(say!("no exercise is open").into());
        };
        let done = practice(attempt, act);
        let player = Player::new(attempt.world().clone(), Time(0), false);
        let kind = std::mem::take(&mut self.kind);
        self.replace(Run::of(kind, player));
        Ok(done?)
    }

    /// Goes on with another run on the same screen.
    fn replace(&mut self, run: Run) {
        let old = std::mem::replace(self, run);
        self.screen.follow(&old.screen);
        self.journal.commentary_mut(self.branch()).heading = old.commentary().heading.clone();
        self.growth = old.growth;
    }

    // ---- live clusters ----

    pub(super) fn live(&self) -> Option<&Live> {
        if let RunKind::Live(live) = &self.kind { Some(live) } else { None }
    }

    pub(super) fn is_live(&self) -> bool {
        self.live().is_some()
    }

    /// Makes the run the mirror of a live cluster.
    pub(crate) fn begin_to_follow(&mut self) {
        self.kind = RunKind::Live(Live::default());
        // Lines that the user types come back as actions of that cluster, and would be shown twice.
        self.console.hide_scenario();
        self.play(Some(Speed { num: 1, den: 1 }));
    }

    /// Applies the live cluster's next actions. Does nothing if the run is not following a cluster.
    pub(crate) fn follow(&mut self, piece: &str) -> Result<Answer, Refusal> {
        let RunKind::Live(live) = &mut self.kind else { return Ok(Answer::Done) };
        live.take(&mut self.player, Scenario::parse(piece).map_err(|error| syntax(&error))?)
    }

    /// Pauses and stops following. Returns the refusals of the commands that were not sent.
    pub(crate) fn unfollow(&mut self) -> Vec<Reply> {
        let RunKind::Live(live) = &mut self.kind else { return Vec::new() };
        let why = text!("the cluster is not followed any more");
        let refused = live.unsent().map(|id| refusal(id, why)).collect();
        self.kind = RunKind::Recording;
        self.player.pause();
        refused
    }

    /// Queues a command for the live cluster. Returns false if the run is not following one.
    pub(crate) fn forwards(&mut self, id: RequestId, line: &str) -> bool {
        let RunKind::Live(mirror) = &mut self.kind else { return false };
        mirror.send(id, line);
        true
    }
}

fn practice(attempt: &mut exercise::Attempt, act: &ExerciseAct) -> Result<Answer, Phrase> {
    match act {
        ExerciseAct::Enter(text) => {
            let mut lines = terminal::lines(text);
            let count = attempt.enter_all(&lines)?;
            let skipped = lines.split_off(count).len();
            return Ok(Answer::Pasted(lines, skipped));
        }
        ExerciseAct::GoBack(lines) => attempt.go_back(*lines),
        ExerciseAct::Replace(lines) => {
            attempt.go_back(0);
            lines.iter().try_for_each(|line| attempt.enter(line).map(drop))?;
        }
        ExerciseAct::Check => _ = attempt.check(),
    }
    Ok(Answer::Done)
}
