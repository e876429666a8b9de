//! UI text for the course map and for challenges. Lessons and challenges have their own sentences in their scenarios.

use phrase::{Text, text};

use super::SLOT;

pub(crate) const COURSE: Text = text!("Course");
pub(crate) const TO_COURSE: Text = text!("‹ Course");
pub(crate) const CHALLENGES: Text = text!("Challenges");
pub(crate) const FINISHED: Text = text!("a lesson" => "finished");
pub(crate) const ALL_FINISHED: Text = text!("You have finished the course.");
pub(crate) const START_COURSE: Text = text!("Start →");
pub(crate) const CONTINUE_COURSE: Text = text!("Continue →");
pub(crate) const NEXT_LESSON: Text = text!("Next lesson");

/// The [`SLOT`] is for the link that [`library_of`] names.
pub(crate) fn course_text(lessons: usize) -> String {
    said!("{lessons} short lessons on a simulated cluster. Or search the {SLOT}.")
}

pub(crate) fn library_of(stories: usize) -> String {
    said!("library of all {stories} stories")
}

pub(crate) fn chapter(number: usize) -> String {
    said!("Chapter {number}")
}

/// Describes what *Continue* opens. A challenge has no number.
pub(crate) fn up_next(number: Option<&str>, is_exercise: bool, minutes: u32) -> String {
    match number {
        None if is_exercise => said!("Exercise · {minutes} min"),
        Some(number) => said!("Lesson {number} · {minutes} min"),
        None => said!("Challenge · {minutes} min"),
    }
}

pub(crate) const GOALS: Text = text!("Goals");
pub(crate) const IN_THIS_ORDER: Text = text!("in this order");
pub(crate) const GOAL_MET: Text = text!("a goal" => "met");
pub(crate) const MOVES: Text = text!("in a challenge" => "Moves");
pub(crate) const FIRST_POSITION: Text = text!("in a challenge" => "Start");
pub(crate) const BACK_TO_MOVE: Text = text!("Go back to this point");
pub(crate) const UNDO: Text = text!("Undo");
pub(crate) const START_OVER: Text = text!("Start over");
pub(crate) const HINT: Text = text!("Hint");
pub(crate) const LAST_MOVE: Text = text!("That was move 20. Undo or start over.");
pub(crate) const TRY_FIXED: Text = text!("Try the same moves without the bug");
pub(crate) const BACK_TO_BUG: Text = text!("Back to the run with the bug");
pub(crate) const COPY_SOLUTION: Text = text!("Copy link to my solution");
pub(crate) const WITHOUT_THE_BUG: Text = text!("badge" => "Without the bug");

/// Explains how to move, and which move lets time pass.
pub(crate) fn rule(has_election: bool, has_wait: bool) -> Text {
    match (has_election, has_wait) {
        (true, false) => text!("Click a server, then a move. Only an election lets time pass."),
        (true, true) => {
            text!("Click a server, then a move. Only an election or Wait lets time pass.")
        }
        (false, true) => text!("Click a server, then a move. Only Wait lets time pass."),
        (false, false) => text!("Click a server, then a move. No timeout expires."),
    }
}

pub(crate) fn move_count(moves: usize) -> String {
    if moves == 1 { said!("1 move") } else { said!("{moves} moves") }
}

pub(crate) fn best(moves: usize) -> String {
    said!("best {moves}")
}

pub(crate) fn solved_in(moves: usize) -> String {
    said!("Solved in {}.", move_count(moves))
}

/// Compares a solution with the author's.
pub(crate) fn compared_with_best(moves: usize, best: usize) -> String {
    match moves.cmp(&best) {
        std::cmp::Ordering::Greater => said!("It can be done in {best}."),
        std::cmp::Ordering::Equal => said!("No shorter solution is known."),
        std::cmp::Ordering::Less => said!("That beats the best known solution."),
    }
}

pub(crate) fn without_the_bug(is_solved: bool) -> Text {
    if is_solved {
        text!("The same moves also work without the bug.")
    } else {
        text!("Without the bug, the same moves fail.")
    }
}

/// Heads the note about the last move.
pub(crate) fn after_move(moves: usize) -> String {
    if moves == 0 { said!("At the start") } else { said!("After move {moves}") }
}

pub(crate) fn hint(number: usize, of: usize) -> String {
    said!("Hint {number} of {of}")
}

pub(crate) const DEAD_END: Text = text!("Dead end.");
pub(crate) const SESSIONS_NOW: Text = text!("in a challenge" => "Sessions");

pub(crate) fn undo_move(number: usize) -> String {
    said!("Undo move {number}")
}

/// Explains a move that the selected server does not have.
pub(crate) fn only_on(servers: &[sim_view::Node]) -> phrase::Phrase {
    phrase::say!(
        "This move is allowed only for {}. Select that server first.",
        super::list(servers)
    )
}

/// Gives the time since the starting position in minutes and seconds.
pub(crate) fn since_start(elapsed_ns: u64) -> String {
    let seconds = elapsed_ns / 1_000_000_000;
    said!("{} since the start", format!("{}:{:02}", seconds / 60, seconds % 60))
}

pub(crate) fn attempt_not_restored(why: &phrase::Phrase) -> phrase::Phrase {
    phrase::say!("Your earlier moves cannot be played again: {why}")
}
