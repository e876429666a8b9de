//! The playback mode of a run: paused, playing or seeking.

use super::seek::Seek;

pub(super) enum Mode {
    Paused,
    /// Events run when the clock reaches them.
    Playing(Play),
    /// Events run as fast as possible, until the target is reached.
    Seeking(Box<Seek>),
}

#[derive(Debug, Clone, Copy, Default)]
pub(super) struct Play {
    /// The last turn ran out of time before it reached the clock.
    pub(super) is_behind: bool,
    /// This turn has nothing visible, so time is fast-forwarded.
    pub(super) is_quick: bool,
}

impl Mode {
    pub(super) fn of(is_playing: bool) -> Mode {
        if is_playing { Mode::Playing(Play::default()) } else { Mode::Paused }
    }

    /// Plays or pauses. A seek in progress finishes first.
    pub(super) fn set(&mut self, is_playing: bool) {
        match self {
            Mode::Seeking(seek) => seek.plays_after = is_playing,
            Mode::Paused | Mode::Playing(_) => *self = Mode::of(is_playing),
        }
    }

    /// For a seek, this is about the mode that follows it.
    pub(super) fn is_playing(&self) -> bool {
        match self {
            Mode::Paused => false,
            Mode::Playing(_) => true,
            Mode::Seeking(seek) => seek.plays_after,
        }
    }

    pub(super) fn seek(&self) -> Option<&Seek> {
        if let Mode::Seeking(seek) = self { Some(seek) } else { None }
    }

    /// Ends a seek where it is, and returns it.
    pub(super) fn take_seek(&mut self) -> Option<Box<Seek>> {
        let then = Mode::of(self.seek()?.plays_after);
        if let Mode::Seeking(seek) = std::mem::replace(self, then) { Some(seek) } else { None }
    }
}
