//! Chooses the moves that `run` plays in a challenge, and reports the verdict.
//!
//! A student's link contributes only its moves, which are played in the teacher's file.

use serde::Serialize;
use sim::link::Link;
use sim::scenario::{Challenge, Scenario};
use sim::view::exercise::{ExerciseView, TerminalEntry};
use sim_tools::challenge::{Attempt, is_same};

use crate::failure::Failure;
use crate::scenario_file::scenario_of_link;

/// The `challenge` object of the JSON report.
#[derive(Debug, Serialize)]
pub(crate) struct Verdict {
    pub(crate) solved: bool,
    moves: Vec<MoveRow>,
    goals: Vec<GoalRow>,
    /// For an exercise, the verdict in words.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    debrief: Vec<String>,
}

#[derive(Debug, Serialize)]
struct MoveRow {
    command: String,
    result: String,
}

#[derive(Debug, Serialize)]
struct GoalRow {
    text: String,
    /// The move in which the goal was met, counted from 1.
    met_in_move: Option<usize>,
}

/// Returns the course's challenge or exercise of this name, unless a file has that name.
pub(super) fn built_in(name: &std::path::Path) -> Option<Scenario> {
    let text = crate::course::named(name.to_str()?).filter(|_| !name.is_file())?;
    Some(Scenario::parse(text).expect("the course's scenarios are valid"))
}

/// Returns the file's challenge with the moves of a student's link, or else with its own moves, or else with its solution.
pub(super) fn played(file: &Scenario, link: Option<&str>) -> Result<Option<Challenge>, Failure> {
    let refused = |why: &dyn std::fmt::Display| Failure::Usage(format!("--attempt: {why}"));
    let mut played = match (&file.challenge, link) {
        (None, None) => return Ok(None),
        (None, Some(_)) => return Err(refused(&"the scenario file is not a challenge")),
        (Some(challenge), _) => Challenge::clone(challenge),
    };
    if let Some(link) = link {
        let attempt = scenario_of_link(Link::decode(link).map_err(|error| refused(&error))?);
        let other =
            "the link is not for this challenge: its cluster, setup, goals or allowed moves differ";
        let is_for_file = is_same(file, &attempt);
        let Challenge { moves, shell, .. } =
            *attempt.challenge.filter(|_| is_for_file).ok_or_else(|| refused(&other))?;
        played.moves = moves;
        if let Some((own, linked)) = played.shell.as_mut().zip(shell) {
            own.typed = linked.typed;
        }
        return Ok(Some(played));
    }
    if played.moves.is_empty() {
        played.moves.clone_from(&played.solution);
    }
    if let Some(lines) = played.shell.as_mut().filter(|lines| lines.typed.is_empty()) {
        lines.typed.clone_from(&lines.solution);
    }
    Ok(Some(played))
}

impl Verdict {
    pub(super) fn of(attempt: &Attempt) -> Verdict {
        let moves = attempt.view.moves.iter().zip(&attempt.news);
        let goal = |(at, text): (usize, &String)| GoalRow {
            text: text.clone(),
            met_in_move: attempt.met.get(at).map(|(_, number)| *number),
        };
        Verdict {
            solved: attempt.view.is_solved(),
            moves: moves
                .map(|(one, news)| MoveRow { command: one.line.clone(), result: news.to_string() })
                .collect(),
            goals: attempt.view.goals.iter().enumerate().map(goal).collect(),
            debrief: Vec::new(),
        }
    }

    /// Describes a checked exercise, whose goals are all judged after its last line.
    pub(super) fn of_exercise(attempt: &ExerciseView) -> Verdict {
        let misses = attempt.verdict.iter().flat_map(|verdict| &verdict.misses);
        let goal = |(text, miss): (&String, &Option<_>)| GoalRow {
            text: text.clone(),
            met_in_move: miss.is_none().then_some(attempt.entries.len()),
        };
        let row = |entry: &TerminalEntry| {
            let output: String = entry.output.iter().map(|(_, text)| text.as_str()).collect();
            MoveRow { command: entry.line.clone(), result: output.trim_end().to_owned() }
        };
        Verdict {
            solved: misses.clone().all(Option::is_none),
            moves: attempt.entries.iter().map(row).collect(),
            goals: attempt.goals.iter().zip(misses).map(goal).collect(),
            debrief: super::debrief::lines(attempt),
        }
    }

    pub(super) fn lines(&self) -> Vec<String> {
        let mut lines = Vec::new();
        for (number, MoveRow { command, result }) in (1_usize..).zip(&self.moves) {
            lines.push(format!("  {number:>2}. {command}"));
            lines.extend(result.lines().map(|line| format!("        {line}")));
        }
        if !self.debrief.is_empty() {
            return [lines, self.debrief.clone()].concat();
        }
        lines.extend(self.goals.iter().map(|GoalRow { text, met_in_move }| match met_in_move {
            Some(number) => format!("  ✓ {text} (move {number})"),
            None => format!("  ✗ {text}"),
        }));
        let (verdict, count) =
            (if self.solved { "solved in" } else { "not solved after" }, self.moves.len());
        lines.push(format!("{verdict} {count} move{}", if count == 1 { "" } else { "s" }));
        lines
    }
}
