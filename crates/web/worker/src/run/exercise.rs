//! Shows an attempt at an exercise. After each change, the run is the world at the attempt's last line.

use phrase::{Phrase, text};
use terminal::exercise::Attempt;
use web_protocol::{Answer, ExerciseAct, Refusal};

use super::Run;

impl Run {
    /// Shows an attempt, paused.
    pub fn of_exercise(attempt: Attempt) -> Run {
        let run = Run::new(attempt.world().clone(), false);
        Run { exercise: Some(Box::new(attempt)), ..run }
    }

    /// Changes the attempt at the open exercise.
    pub fn practice(&mut self, act: &ExerciseAct) -> Result<Answer, Refusal> {
        let refused = |message: Phrase| Refusal::NotPossible { message };
        let mut attempt =
            *self.exercise.take().ok_or_else(|| refused(text!("no exercise is open").into()))?;
        let done = match act {
            ExerciseAct::Enter(text) => {
                let mut lines = terminal::lines(text);
                attempt.enter_all(&lines).map(|count| {
                    let skipped = lines.split_off(count).len();
                    Answer::Pasted(lines, skipped)
                })
            }
            ExerciseAct::GoBack(lines) => {
                attempt.go_back(*lines);
                Ok(Answer::Done)
            }
            ExerciseAct::Replace(lines) => {
                attempt.go_back(0);
                lines
                    .iter()
                    .try_for_each(|line| attempt.enter(line).map(drop))
                    .map(|()| Answer::Done)
            }
            ExerciseAct::Check => {
                attempt.check();
                Ok(Answer::Done)
            }
        };
        *self = Run { query: self.query, frames: self.frames, ..Run::of_exercise(attempt) };
        done.map_err(refused)
    }

    /// Returns the exercise, unless the workbench or a script has acted in its run.
    pub(super) fn exercise(&self) -> Option<&Attempt> {
        self.exercise
            .as_deref()
            .filter(|attempt| attempt.world().action_count() == self.world().action_count())
    }
}
