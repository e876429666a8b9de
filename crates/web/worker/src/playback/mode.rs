//! The playback mode of a run: paused, playing or seeking.

use super::seek::Seek;

pub(super) enum Mode {
    Paused,
    /// Events run when the clock reaches them.
    Playing(Play),
    /// Events run as fast as possible, until the target is reached.
    Seeking(Box<Seek>),
}

/// Where playing pauses automatically.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Until {
    /// Only at a question of the story.
    Question,
    /// At the story's next stop.
    Stop,
}

#[derive(Debug, Clone, Copy)]
pub(super) struct Play {
    pub(super) until: Until,
    /// The last turn ran out of time before it reached the clock.
    pub(super) is_behind: bool,
    /// This turn has nothing visible, so time is fast-forwarded.
    pub(super) is_quick: bool,
}

impl Mode {
    /// Playing, or paused for `None`.
    pub(super) fn of(until: Option<Until>) -> Mode {
        until.map_or(Mode::Paused, |until| {
            Mode::Playing(Play { until, is_behind: false, is_quick: false })
        })
    }

    /// Plays, or pauses for `None`. A seek in progress finishes first.
    pub(super) fn set(&mut self, until: Option<Until>) {
        match self {
            Mode::Seeking(seek) => seek.then = until,
            Mode::Paused | Mode::Playing(_) => *self = Mode::of(until),
        }
    }

    /// Returns the playback mode, which for a seek is the mode that follows it.
    pub(super) fn until(&self) -> Option<Until> {
        match self {
            Mode::Paused => None,
            Mode::Playing(play) => Some(play.until),
            Mode::Seeking(seek) => seek.then,
        }
    }

    pub(super) fn seek(&self) -> Option<&Seek> {
        if let Mode::Seeking(seek) = self { Some(seek) } else { None }
    }

    /// Ends a seek where it is, and returns it.
    pub(super) fn take_seek(&mut self) -> Option<Box<Seek>> {
        let then = Mode::of(self.seek()?.then);
        if let Mode::Seeking(seek) = std::mem::replace(self, then) { Some(seek) } else { None }
    }
}
