//! Addresses each command to a run, and classifies the commands.
//!
//! Opening a run takes time, and the page shows the previous run meanwhile. A click in that time must not reach the next
//! run. The page's bridge therefore names the run on the screen in every command, and the worker checks it.

use serde::{Deserialize, Serialize};

use crate::{Command, RequestId, StepsAct};

/// Identifies one opening of a run. A run that is left and opened again gets a new ID.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct RunId(pub u32);

/// The run that a command is for.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum Target {
    /// The run that the user saw, if the page showed one.
    Seen(Option<RunId>),
    /// The run that is open after all earlier commands. A script relies on that order, and not on the screen.
    Open,
}

/// A command and its run.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Envelope {
    /// The run.
    pub target: Target,
    /// The command.
    pub command: Command,
}

impl Envelope {
    /// Whether the worker must drop the command while this run is open.
    pub fn is_stale(&self, open: Option<RunId>) -> bool {
        matches!(self.target, Target::Seen(seen) if seen != open) && !self.command.is_for_tab()
    }
}

impl Command {
    /// Whether the command means the same whichever run is open. A command that is not listed here needs its run.
    pub fn is_for_tab(&self) -> bool {
        self.leaves_run()
            || matches!(
                self,
                Command::Tab { .. }
                    | Command::Hello
                    | Command::Enter
                    | Command::Rest(_)
                    | Command::Select(_)
                    | Command::Sessions { .. }
                    | Command::Discard(_)
                    | Command::Caption { .. }
                    | Command::LinkText { .. }
                    | Command::StoryStop { .. }
            )
    }

    /// Whether the command may close the open run.
    pub fn leaves_run(&self) -> bool {
        matches!(
            self,
            Command::Leave
                | Command::Welcome
                | Command::Visit { .. }
                | Command::Open { .. }
                | Command::Return { .. }
                | Command::Reopen(_)
                | Command::Stored { .. }
                | Command::Begin { .. }
                | Command::Reset { .. }
                | Command::TakeOver
        )
    }

    /// Whether the command adds, changes or removes an action.
    pub fn acts(&self) -> bool {
        matches!(
            self,
            Command::Console { .. }
                | Command::Paste { .. }
                | Command::Perform { .. }
                | Command::Task { .. }
                | Command::Undo
                | Command::EditSteps { act: StepsAct::Change(_), .. }
        )
    }

    /// Whether the command acts on the open run, or shows another point in its time.
    pub fn moves_run(&self) -> bool {
        self.acts()
            || matches!(
                self,
                Command::Go(_)
                    | Command::Play { .. }
                    | Command::PlayToStop
                    | Command::GoToStop { .. }
                    | Command::Predict { .. }
                    | Command::RunEvents { .. }
                    | Command::Seek { .. }
                    | Command::SeekTime { .. }
                    | Command::Find { .. }
                    | Command::NextMark
                    | Command::NextTurn(_)
                    | Command::Newest
                    | Command::Branch { .. }
                    | Command::RunToEnd
            )
    }

    /// Returns the ID of the command's reply, if it gets one.
    pub fn id(&self) -> Option<RequestId> {
        match self {
            Command::Console { id, .. }
            | Command::Paste { id, .. }
            | Command::Perform { id, .. }
            | Command::Task { id, .. }
            | Command::Recovery { id, .. }
            | Command::RunEvents { id, .. }
            | Command::Seek { id, .. }
            | Command::Find { id, .. }
            | Command::Branch { id, .. }
            | Command::Marks { id }
            | Command::Steps { id }
            | Command::EditSteps { id, .. }
            | Command::Requests { id, .. }
            | Command::Link { id }
            | Command::Share { id, .. }
            | Command::Caption { id, .. }
            | Command::LinkText { id, .. }
            | Command::Follow { id, .. }
            | Command::Metrics { id }
            | Command::Open { id, .. }
            | Command::Reset { id }
            | Command::Begin { id, .. }
            | Command::Text { id }
            | Command::Flushed { id }
            | Command::StopAtLine { id, .. }
            | Command::Moves { id, .. }
            | Command::Exercise { id, .. }
            | Command::StoryStop { id, .. }
            | Command::Disk { id, .. }
            | Command::Archive { id, .. }
            | Command::State { id }
            | Command::Trail { id }
            | Command::Fingerprint { id }
            | Command::Sessions { id }
            | Command::Stored { id, .. }
            | Command::Return { id }
            | Command::Save { id }
            | Command::Keep { id } => Some(*id),
            Command::Tab { .. }
            | Command::Hello
            | Command::Welcome
            | Command::Visit { .. }
            | Command::Enter
            | Command::Leave
            | Command::Rest(..)
            | Command::Go(..)
            | Command::ListSteps(..)
            | Command::CrashTest(..)
            | Command::Undo
            | Command::DeclineOffer
            | Command::AutoSpeed
            | Command::FixedSpeed(_)
            | Command::Play { .. }
            | Command::PlayToStop
            | Command::GoToStop { .. }
            | Command::Predict { .. }
            | Command::Pause
            | Command::SeekTime { .. }
            | Command::NextMark
            | Command::RunToEnd
            | Command::Beside(_)
            | Command::Newest
            | Command::CancelReplay
            | Command::Relink(_)
            | Command::Select(..)
            | Command::Unfollow
            | Command::Forwarded(..)
            | Command::NextTurn(..)
            | Command::Reopen(..)
            | Command::Discard(..)
            | Command::ContinueInMemory
            | Command::TakeOver => None,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn envelope_for_another_run_is_stale_unless_it_navigates_or_comes_from_a_script() {
        let open = Some(RunId(2));
        let is_stale = |target, command| Envelope { target, command }.is_stale(open);
        for command in [Command::Undo, Command::SeekTime { at_ns: 0 }, Command::ContinueInMemory] {
            assert!(is_stale(Target::Seen(Some(RunId(1))), command.clone()));
            assert!(is_stale(Target::Seen(None), command.clone()));
            assert!(!is_stale(Target::Seen(open), command.clone()));
            assert!(!is_stale(Target::Open, command));
        }
        assert!(!is_stale(Target::Seen(None), Command::Return { id: 1 }));
    }
}
