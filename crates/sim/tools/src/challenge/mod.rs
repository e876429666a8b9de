//! Plays a challenge turn by turn, and judges it by its outcome.
//!
//! After a move, messages arrive and disks sync. Only `campaign` and `wait` take long enough for a timeout, and vote
//! requests are lost except during a `campaign`. These rules are ordinary actions, so an [`Attempt`] contains an
//! ordinary scenario, which every tool can replay. Undo is an attempt with fewer moves.
//!
//! Goals are checked after every event from the end of the setup. They are met in order, and stay met. Dead ends are
//! checked after every move.
//!
//! The author states the dead ends, because a search over all moves would take too long for a turn.

mod election;
mod losses;
mod news;
mod turns;
mod words;

use phrase::{Phrase, Say};
use sim::scenario::{Action, Challenge, Expected, Line, Move, Scenario, Statement, parse_command};
use sim::view::{ChallengeView, MoveView, Role, View};
use thiserror::Error;

use self::news::Snapshot;
use self::turns::Table;

/// The most events in an attempt. Twenty elections of seven servers take a quarter of that.
const EVENTS_MAX: u64 = 3_000_000;

/// Why a challenge cannot be played.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Error, Say)]
pub enum PlayError {
    /// The scenario has no `play turns` line.
    #[say("the scenario is not a challenge: it has no `play turns` line")]
    NoChallenge,
    /// A workload keeps the servers too busy.
    #[say(
        "the challenge takes more than {EVENTS_MAX} events: use a shorter setup or a lighter load"
    )]
    TooLong,
}

/// A challenge after some moves.
#[derive(Clone, Debug)]
pub struct Attempt {
    /// The setup and the moves as timed actions. It ends with the last turn.
    pub run: Scenario,
    /// When the last move's effects begin, after any minute of waiting.
    pub turn_ns: u64,
    /// For each goal that is met: when, and in which move, counted from 1.
    pub met: Vec<(u64, usize)>,
    /// What each move did.
    pub news: Vec<Phrase>,
    /// The state after the last move.
    pub view: ChallengeView,
    /// The key that the goals are about.
    pub key: Option<String>,
    /// What holds for each server besides its role.
    remarks: Vec<Phrase>,
    /// The server whose election was the last move.
    candidate: Option<sim::base::Node>,
}

impl Attempt {
    /// Plays moves from the starting position. With `is_fixed`, no bug is injected.
    pub fn new(scenario: &Scenario, moves: &[Move], is_fixed: bool) -> Result<Attempt, PlayError> {
        let challenge = scenario
            .challenge
            .as_deref()
            .filter(|one| one.shell.is_none())
            .ok_or(PlayError::NoChallenge)?;
        let mut table = Table::new(timed_lines(scenario, is_fixed))?;
        challenge.setup.iter().try_for_each(|one| table.play(one))?;
        table.begin(challenge.goals.clone());
        let (at_start, mut news) = (Snapshot::of(&table).leader(), Vec::new());
        let mut dead_end = None;
        for one in moves {
            let before = Snapshot::of(&table);
            table.play(one)?;
            news.push(before.changes(one, &table));
            let reached = challenge
                .dead_ends
                .iter()
                .find(|end| end.when.iter().all(|it| table.world.meets(it)));
            dead_end = dead_end.or(reached.map(|end| (news.len(), end.text.clone())));
        }
        let described = |one: &Move| words::describe(one, scenario.cluster.context());
        let choice = |one: &Move| {
            let view = described(one);
            match election::obstacle(&table, one) {
                Some(help) => (MoveView { help, ..view }, false),
                None => (view, table.can(one)),
            }
        };
        let mut heading =
            scenario.heading.iter().filter(|line| !sim::scenario::is_translation(line));
        let view = ChallengeView {
            title: heading.next().cloned().unwrap_or_default(),
            task: heading.cloned().collect::<Vec<_>>().join(" "),
            position: challenge.position.clone(),
            goals: challenge.goals.iter().map(|goal| goal.text.clone()).collect(),
            met: table.met.len(),
            moves: moves.iter().map(described).collect(),
            choices: challenge.allowed.iter().map(choice).collect(),
            news: news.last().cloned().unwrap_or(at_start),
            dead_end: dead_end.filter(|_| table.met.len() < challenge.goals.len()),
            elapsed_ns: table.now_ns - table.begun_ns,
            sessions: losses::sessions(&table.world),
            hints: challenge.hints.clone(),
            best: Some(challenge.solution.len()).filter(|best| *best > 0),
            debrief: challenge.debrief.clone(),
            has_bug: scenario.lines.iter().any(Line::is_bug),
            is_fixed,
        };
        let (key, remarks) = (key_of(scenario, challenge), news::remarks(&table));
        Ok(Attempt {
            turn_ns: table.turn_ns,
            met: table.met.clone(),
            run: table.finish(),
            news,
            view,
            key,
            remarks,
            candidate: moves
                .last()
                .filter(|one| matches!(one, Move::Campaign(_)))
                .and_then(Move::server),
        })
    }

    /// Adds the attempt to a view of its run, and removes the vote requests that only the rules have stopped.
    pub fn show(&self, view: &mut View) {
        let met = self.met.iter().filter(|(at_ns, _)| *at_ns <= view.cluster.now_ns).count();
        view.challenge = Some(ChallengeView { met, ..self.view.clone() });
        view.annotations.remarks.clone_from(&self.remarks);
        // Older votes would look like acknowledgments.
        view.annotations
            .tallies
            .retain(|tally| Some(tally.candidate) == self.candidate && !tally.is_pre_vote);
        view.cluster.losses.clear();
        for node in view.cluster.nodes.iter_mut().filter(|node| node.role == Role::PreCandidate) {
            node.role = Role::Follower;
        }
    }
}

/// Returns the scenario with only its timed actions.
fn timed_lines(scenario: &Scenario, is_fixed: bool) -> Scenario {
    let mut timed = Scenario { challenge: None, ..scenario.clone() };
    timed
        .lines
        .retain(|line| matches!(line.statement, Statement::At(..)) && !(is_fixed && line.is_bug()));
    timed
}

fn key_of(scenario: &Scenario, challenge: &Challenge) -> Option<String> {
    challenge.goals.iter().flat_map(|goal| &goal.when).find_map(|condition| {
        let Expected::Answer { command, .. } = &condition.what else { return None };
        let Ok(Action::Client(request)) = parse_command(command, scenario.cluster.context()) else {
            return None;
        };
        request.command.key().map(str::to_owned)
    })
}

/// Whether two scenarios are the same challenge: the same cluster, setup, goals and allowed moves. Their texts and
/// attempts may differ.
pub fn is_same(one: &Scenario, other: &Scenario) -> bool {
    let rules = |scenario: &Scenario| {
        let Challenge { setup, goals, allowed, shell, .. } = scenario.challenge.as_deref()?.clone();
        let timed = timed_lines(scenario, false).lines.into_iter().map(|line| line.statement);
        let goals: Vec<_> = goals.into_iter().map(|goal| goal.when).collect();
        Some((
            scenario.cluster.clone(),
            timed.collect::<Vec<_>>(),
            setup,
            goals,
            allowed,
            shell.is_some(),
        ))
    };
    rules(one).is_some_and(|own| Some(own) == rules(other))
}
