//! Chooses the moves that `run` plays in a challenge, and reports the verdict.
//!
//! A student's link contributes only its moves, which are played in the teacher's file.

use serde::Serialize;
use sim::challenge::{Attempt, is_same};
use sim::link::Link;
use sim::scenario::{Move, Scenario};

use crate::failure::Failure;

/// The `challenge` object of the JSON report.
#[derive(Debug, Serialize)]
pub(crate) struct Verdict {
    pub(crate) solved: bool,
    moves: Vec<MoveRow>,
    goals: Vec<GoalRow>,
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

/// Returns the moves of a student's link, or else the file's own moves, or else its solution.
pub(super) fn moves(file: &Scenario, link: Option<&str>) -> Result<Vec<Move>, Failure> {
    let refused = |why: &dyn std::fmt::Display| Failure::Usage(format!("--attempt: {why}"));
    let (challenge, link) = match (&file.challenge, link) {
        (None, None) => return Ok(Vec::new()),
        (None, Some(_)) => return Err(refused(&"the scenario file is not a challenge")),
        (Some(challenge), link) => (challenge, link),
    };
    let Some(link) = link else {
        let own = if challenge.moves.is_empty() { &challenge.solution } else { &challenge.moves };
        return Ok(own.clone());
    };
    let attempt = Link::decode(link.trim()).map_err(|error| refused(&error))?.scenario;
    let moves = attempt.challenge.as_ref().filter(|_| is_same(file, &attempt));
    let other =
        "the link is not for this challenge: its cluster, setup, goals or allowed moves differ";
    moves.map(|challenge| challenge.moves.clone()).ok_or_else(|| refused(&other))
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
        }
    }

    pub(super) fn lines(&self) -> Vec<String> {
        let mut lines = Vec::new();
        for (number, MoveRow { command, result }) in (1_usize..).zip(&self.moves) {
            lines.extend([format!("  {number:>2}. {command}"), format!("        {result}")]);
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
