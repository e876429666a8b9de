//! Holds back actions while a seek replays the run. A seek passes times that the user has not chosen, and an
//! action there would start a branch without the later writes.
//!
//! A user does not notice a short wait. During a long replay, the user's actions are refused, so that none piles up unseen.

use std::collections::VecDeque;

use phrase::Text;
use web_protocol::{Command, Refusal, Request, StepsAct};

use super::Session;
use crate::reply::refusal;

impl Session {
    pub(super) fn must_defer(&self, command: &Command) -> bool {
        if self.deferred.is_empty() {
            // A move starts from the stage that the move before it reaches, and a note is about that stage.
            let is_early = matches!(
                command,
                Command::Go(_)
                    | Command::Ask(
                        _,
                        Request::EditSteps(_, StepsAct::AddNote(..) | StepsAct::MoveNote(_))
                    )
            ) && self.run.is_entering_step();
            // A note or a title must reach the branch that a change is about to open.
            let follows_change =
                matches!(command, Command::Ask(_, Request::EditSteps(..) | Request::Title(_)))
                    && self.run.is_rerunning();
            return is_early || follows_change || command.acts() && self.run.player().is_seeking();
        }
        // Commands keep their order, except those that end the wait. *Play* makes a failed store try again.
        let overtakes = matches!(
            command,
            Command::CancelReplay | Command::ContinueInMemory | Command::Ask(_, Request::Keep)
        ) || self.persistence.is_halted()
            && matches!(command, Command::Play { .. });
        !overtakes && !command.is_for_tab()
    }

    pub(super) fn defer(&mut self, command: Command) {
        let is_by_user = command.acts()
            && !matches!(command, Command::Ask(_, Request::Console { drive: true, .. }));
        // These name an action of the branch on the screen.
        let is_stale = matches!(
            command,
            Command::Undo | Command::Ask(_, Request::Perform { seen: Some(_), .. })
        ) && self.run.opening_branch().is_some();
        if is_stale || is_by_user && self.run.player().replay_percent().is_some() {
            self.reply(command.id().map(|id| (id, Err(Refusal::Replaying))));
        } else {
            self.deferred.push_back(command);
        }
    }

    pub(super) fn execute_deferred(&mut self) {
        while !self.run.player().is_seeking()
            && let Some(command) = self.deferred.pop_front()
        {
            let unhandled = self.execute(command);
            assert!(unhandled.is_none(), "only commands for this session are deferred");
        }
    }

    /// Cancels a seek, and refuses the commands that were meant for its target. The user's notes stay.
    pub(super) fn cancel_seek(&mut self, why: Text) {
        let mut replies = Vec::from_iter(self.run.cancel_seek(why));
        let is_note = |command: &Command| {
            matches!(
                command,
                Command::Ask(_, Request::EditSteps(_, StepsAct::Note(_)) | Request::Title(_))
            )
        };
        let (notes, others): (_, VecDeque<_>) = self.deferred.drain(..).partition(is_note);
        self.deferred = notes;
        self.execute_deferred();
        let ids = others.iter().filter_map(Command::id);
        replies.extend(ids.map(|id| refusal(id, why)));
        self.reply(replies);
    }
}
