//! An attempt at a challenge: the goals, the moves so far, and the moves that are possible next.

use phrase::Phrase;
use serde::{Deserialize, Serialize};

use crate::base::Node;

/// The most moves in an attempt.
pub const MOVES_MAX: usize = 20;

/// A challenge after the player's last move.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ChallengeView {
    /// The scenario's title.
    pub title: String,
    /// What the player must achieve.
    pub task: String,
    /// The starting position in words.
    pub position: String,
    /// The goals, in the order in which they must be met.
    pub goals: Vec<String>,
    /// How many of them are met.
    pub met: usize,
    /// The player's moves.
    pub moves: Vec<MoveView>,
    /// The allowed moves, each with whether it is possible now.
    pub choices: Vec<(MoveView, bool)>,
    /// What the last move did, or else who leads.
    pub news: Phrase,
    /// Once the goals cannot be met any more: the move that decided it, counted from 1, and why.
    pub dead_end: Option<(usize, String)>,
    /// The time since the starting position.
    pub elapsed_ns: u64,
    /// ZooKeeper's sessions, as its leader or else its most advanced server knows them.
    pub sessions: Option<crate::SessionsView>,
    /// The hints, from the smallest to the largest.
    pub hints: Vec<String>,
    /// The number of moves in the author's solution.
    pub best: Option<usize>,
    /// What the solution teaches.
    pub debrief: String,
    /// Whether the challenge injects a bug.
    pub has_bug: bool,
    /// Whether this attempt runs without that bug.
    pub is_fixed: bool,
}

impl ChallengeView {
    /// Whether every goal is met.
    pub fn is_solved(&self) -> bool {
        self.met == self.goals.len()
    }
}

/// A move in words.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct MoveView {
    /// The move in the scenario language.
    pub line: String,
    /// The server that it concerns, unless it concerns the whole cluster.
    pub server: Option<Node>,
    /// The text of its button, which does not name the server.
    pub label: Phrase,
    /// Its name in the list of moves.
    pub name: Phrase,
    /// What it does.
    pub help: Phrase,
}
