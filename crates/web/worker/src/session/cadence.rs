//! Decides how often a playing session takes a turn, sends a frame and saves its clock.
//!
//! An idle cluster does all three rarely. The page needs a frame only to learn of a message, and moves it on its own.

use web_protocol::Playback;

use crate::run::Run;

/// Milliseconds from the start of one turn to the start of the next. A longer turn is followed by the next at once.
pub const TURN_MS: u32 = 12;
const IDLE_TURN_MS: u32 = 40;
/// Milliseconds between frames. The UI interpolates between them.
const FRAME_MS: u32 = 30;
/// The same while an idle cluster sends messages.
const HEARTBEAT_FRAME_MS: u32 = 150;
/// The same while the simulation cannot keep up, and needs the time itself.
const BEHIND_FRAME_MS: u32 = 100;
/// The same for a seek that has gone on for longer than [`ATTENTION_MS`]. Its frames mostly show its progress.
const LONG_SEEK_FRAME_MS: u32 = 400;
/// The same while a crash test fills its grid. Nothing else moves.
const GRID_FRAME_MS: u32 = 200;
/// For how long a session stays responsive after a command.
const ATTENTION_MS: u32 = 1_000;

/// The real times, in nanoseconds, from which the next turn and frame follow.
#[derive(Default)]
pub(super) struct Cadence {
    commanded_ns: u64,
    shown_ns: u64,
    /// The newest message in the last frame.
    shown_message: u64,
}

impl Cadence {
    /// Notes a command.
    pub(super) fn commanded(&mut self, real_ns: u64) {
        self.commanded_ns = real_ns;
    }

    /// Notes a frame.
    pub(super) fn shown(&mut self, run: &Run, real_ns: u64) {
        (self.shown_ns, self.shown_message) = (real_ns, newest_message(run));
    }

    /// Returns whether neither the cluster nor the user does anything.
    pub(super) fn is_idle(&self, run: &Run, real_ns: u64) -> bool {
        has_passed(self.commanded_ns, real_ns, ATTENTION_MS) && run.is_idle()
    }

    /// Returns the milliseconds between two turns.
    pub(super) fn turn_ms(&self, run: &Run, real_ns: u64) -> u32 {
        if self.is_idle(run, real_ns) { IDLE_TURN_MS } else { TURN_MS }
    }

    /// Returns whether a run that moves should send its next frame.
    pub(super) fn is_frame_due(&self, run: &Run, real_ns: u64) -> bool {
        let playback = run.playback(false);
        let every_ms = if run.is_crash_testing() {
            GRID_FRAME_MS
        } else if run.player().is_seeking() && has_passed(self.commanded_ns, real_ns, ATTENTION_MS)
        {
            LONG_SEEK_FRAME_MS
        } else if playback.playing && playback.behind || playback.is_running_ahead {
            BEHIND_FRAME_MS
        } else if !self.is_idle(run, real_ns) {
            FRAME_MS
        } else if newest_message(run) > self.shown_message {
            HEARTBEAT_FRAME_MS
        } else {
            Playback::IDLE_FRAME_MS - IDLE_TURN_MS
        };
        has_passed(self.shown_ns, real_ns, every_ms)
    }
}

fn has_passed(since_ns: u64, real_ns: u64, milliseconds: u32) -> bool {
    real_ns.saturating_sub(since_ns) >= u64::from(milliseconds) * 1_000_000
}

fn newest_message(run: &Run) -> u64 {
    run.shown().network().flights().last().map_or(0, |(id, _)| id)
}
