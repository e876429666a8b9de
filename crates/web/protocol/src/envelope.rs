//! Addresses each command to a run, and classifies the commands.
//!
//! Opening a run takes time, and the page shows the previous run meanwhile. A click in that time must not reach the next
//! run. The page's bridge therefore names the run on the screen in every command, and the worker checks it.

use serde::{Deserialize, Serialize};

use crate::{Command, Request, RequestId, StepsAct};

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
        use Command::{Ask, Discard, Enter, Hello, Rest, Select, Tab};
        use Request::{Caption, LinkText, Sessions, StoryNote};
        self.leaves_run()
            || matches!(self, Tab { .. } | Hello | Enter | Rest(_) | Select(_) | Discard(_))
            || matches!(self, Ask(_, Sessions | Caption(..) | LinkText(_) | StoryNote(..)))
    }

    /// Whether the command may close the open run.
    pub fn leaves_run(&self) -> bool {
        use Command::{Ask, Leave, Reopen, TakeOver, Visit, Welcome};
        use Request::{Begin, Open, Reset, Return, Stored};
        matches!(self, Leave | Welcome | Visit { .. } | Reopen(_) | TakeOver)
            || matches!(self, Ask(_, Open(_) | Return | Stored(..) | Begin(_) | Reset))
    }

    /// Whether the command adds, changes or removes an action.
    pub fn acts(&self) -> bool {
        use Command::{Ask, Undo};
        use Request::{Console, EditSteps, Paste, Perform, Task};
        matches!(self, Undo | Ask(_, Console { .. } | Paste { .. } | Perform { .. } | Task(..)))
            || matches!(self, Ask(_, EditSteps(_, StepsAct::Change(_))))
    }

    /// Whether the command acts on the open run, or shows another point in its time.
    pub fn moves_run(&self) -> bool {
        use Command::{Ask, Go, GoToNote, Newest, NextMark, NextTurn};
        use Command::{Play, RunToEnd, SeekTime};
        use Request::{Branch, Find, RunEvents, Seek};
        self.acts()
            || matches!(self, Play { .. } | RunToEnd | Go(_))
            || matches!(self, GoToNote { .. } | SeekTime { .. } | NextMark | NextTurn(_) | Newest)
            || matches!(self, Ask(_, RunEvents(_) | Seek(_) | Find(_) | Branch(..)))
    }

    /// Returns the ID of the command's reply, if it gets one.
    pub fn id(&self) -> Option<RequestId> {
        if let Command::Ask(id, _) = self { Some(*id) } else { None }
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
        assert!(!is_stale(Target::Seen(None), Command::Ask(1, Request::Return)));
    }
}
