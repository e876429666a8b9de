//! Shows an attempt at a challenge. Each change to the moves plays them again from the start, in a new run.

use phrase::{Phrase, Say as _, text};
use sim::scenario::{Move, Scenario};
use sim_tools::challenge::Attempt;
use sim_tools::timeline::Wanted;

use super::Run;
use super::animation::Destination;
use web_protocol::{Answer, Refusal};

pub(super) struct Game {
    /// The challenge, with the player's moves.
    scenario: Scenario,
    pub(super) attempt: Attempt,
}

impl Run {
    /// Opens a scenario: a challenge after its moves, and any other paused at its beginning.
    pub fn open(scenario: &Scenario) -> Result<Run, Phrase> {
        match &scenario.challenge {
            Some(challenge) if challenge.shell.is_some() => {
                terminal::exercise::Attempt::new(scenario).map(Run::of_exercise)
            }
            Some(challenge) => Run::of_attempt(scenario, challenge.moves.clone(), false, false),
            None => Ok(Run::of_scenario(scenario)),
        }
    }

    fn of_attempt(
        scenario: &Scenario,
        moves: Vec<Move>,
        is_fixed: bool,
        is_animated: bool,
    ) -> Result<Run, Phrase> {
        let attempt = Attempt::new(scenario, &moves, is_fixed).map_err(|error| error.say())?;
        let (mut run, mut scenario) = (Run::of_scenario(&attempt.run), scenario.clone());
        if let Some(challenge) = &mut scenario.challenge {
            challenge.moves = moves;
        }
        run.viewer.follow(attempt.key.as_deref());
        let (turn_ns, end_ns) = (attempt.turn_ns, attempt.run.ends_ns());
        run.catch_up(turn_ns.saturating_sub(1));
        if !(is_animated && run.animate_to(Destination::Time(end_ns), run.clock_ns())) {
            run.catch_up(end_ns);
        }
        run.game = Some(Box::new(Game { scenario, attempt }));
        Ok(run)
    }

    /// Replaces the moves of the attempt.
    pub fn play_moves(
        &mut self,
        lines: &[String],
        is_fixed: bool,
        is_animated: bool,
    ) -> Result<Answer, Refusal> {
        let replayed = || {
            let open = self
                .game()
                .and_then(|game| Some((&game.scenario, game.scenario.challenge.as_ref()?)));
            let (scenario, challenge) = open.ok_or(text!("no challenge is open"))?;
            let moves = challenge.read_moves(lines, scenario.cluster.context())?;
            Run::of_attempt(scenario, moves, is_fixed, is_animated)
        };
        let run = replayed().map_err(|message| Refusal::NotPossible { message })?;
        *self = Run { query: self.query, frames: self.frames, ..run };
        Ok(Answer::Done)
    }

    /// Runs up to a time at once, so that no frame shows the setup or an earlier move.
    fn catch_up(&mut self, at_ns: u64) {
        while Wanted::Time(at_ns).is_ahead_of(self.shown()) {
            self.timeline.step();
        }
        self.playhead.move_to(at_ns);
    }

    /// Returns the challenge, unless a script has acted in its run.
    pub(super) fn game(&self) -> Option<&Game> {
        self.game.as_deref().filter(|_| self.world().is_scripted())
    }

    /// Returns the scenario that reproduces the run.
    pub fn scenario(&self) -> Scenario {
        let attempt = self.exercise().map(terminal::exercise::Attempt::scenario);
        attempt
            .or_else(|| Some(self.game()?.scenario.clone()))
            .unwrap_or_else(|| self.world().recorded())
    }
}
