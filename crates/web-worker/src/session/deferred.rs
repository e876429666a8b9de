//! Holds back actions while a seek replays the run. On its way, a seek passes times that the user has not chosen, and an
//! action there would start a branch without the later writes.

use phrase::{Say as _, Text};
use web_protocol::{Command, Refusal};

use super::Session;

impl Session {
    pub(super) fn must_defer(&self, command: &Command) -> bool {
        if self.deferred.is_empty() {
            return command.acts() && self.run.is_travelling();
        }
        // Another seek must not overtake the action. *Play* must, because it makes a failed store try again.
        let is_play = matches!(command, Command::Play { .. });
        command.moves_run() && !is_play || matches!(command, Command::Flushed { .. })
    }

    pub(super) fn execute_deferred(&mut self) {
        while !self.run.is_travelling()
            && let Some(command) = self.deferred.pop_front()
        {
            let unhandled = self.execute(command);
            assert!(unhandled.is_none(), "only commands for this session are deferred");
        }
    }

    /// Cancels a seek, and refuses the commands that were meant for its target.
    pub(super) fn cancel_replay(&mut self, why: Text) {
        let mut replies = Vec::from_iter(self.run.cancel_replay(why));
        let ids = self.deferred.drain(..).filter_map(|command| command.id());
        replies.extend(ids.map(|id| (id, Err(Refusal::NotPossible { message: why.say() }))));
        self.reply_all(replies);
    }
}
