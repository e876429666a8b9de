//! A frame: one view of the world, with the playback state.

use serde::{Deserialize, Serialize};
use thiserror::Error;

use crate::{Limit, Speed};

/// The playback state at the time of a frame.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[expect(clippy::struct_excessive_bools, reason = "each is shown independently")]
pub struct Playback {
    /// Whether the run is playing.
    pub playing: bool,
    /// The current speed. At *Auto* it varies, and is 0 during a stage.
    pub speed: Speed,
    /// Whether the speed is *Auto*.
    pub is_auto: bool,
    /// Whether there is an action to undo.
    pub can_undo: bool,
    /// Playing, but waiting for the store to catch up.
    pub stalled: bool,
    /// Playing, but the simulation cannot keep up with this speed.
    pub behind: bool,
    /// Playing in real time, which is faster than this speed, because only timers are running.
    pub is_skipping: bool,
    /// Playing, but only heartbeats travel. Frames are then up to [`Playback::IDLE_FRAME_MS`] apart.
    pub is_idle: bool,
    /// The progress of a seek that takes long enough to notice.
    pub replay_percent: Option<u8>,
    /// Whether that seek runs a load or a scenario to its end.
    pub is_running_ahead: bool,
    /// The limit at which the run has paused, until it moves again.
    pub limit: Option<Limit>,
    /// The run's range.
    pub span: Span,
}

impl Playback {
    /// The longest real time between two frames of an idle run.
    pub const IDLE_FRAME_MS: u32 = 450;
}

/// The range of a run that the user can seek in.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Span {
    /// The earliest reachable virtual time.
    pub first_ns: u64,
    /// The virtual time of the latest event.
    pub newest_ns: u64,
    /// The time of the scenario's `end` line, or 0.
    pub end_ns: u64,
    /// Whether the frame was taken during a seek.
    pub is_passing: bool,
    /// Whether the frame shows a point before the latest event.
    pub is_earlier: bool,
}

/// One view of the world. `View` is the simulator's plain-data view of the cluster.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Frame<View> {
    /// The playback state.
    pub playback: Playback,
    /// The stages of the step at the displayed time.
    pub action: sim_view::ActionView,
    /// The list of steps, if the layout has one.
    pub steps: Option<sim_view::StepsView>,
    /// The run's title and summary.
    pub heading: sim_view::Heading,
    /// The notes on its steps, if it has any, like a story's notes.
    pub notes: Option<sim_view::NarrationView>,
    /// The open crash test. The servers in `view` then belong to its selected cell.
    pub crash_test: Option<Box<sim_view::CrashTestView>>,
    /// Everything that panels draw.
    pub view: View,
}

/// A frame that cannot be decoded, which means that the UI and the worker come from different builds.
#[derive(Debug, Clone, PartialEq, Eq, Error)]
#[error("the worker's frame is not of this build: {0}")]
pub struct FrameError(String);

impl<View: Serialize> Frame<View> {
    /// Encodes the frame with postcard.
    pub fn encode(&self) -> Result<Vec<u8>, FrameError> {
        postcard::to_vec(self).map_err(|error| FrameError(error.to_string()))
    }
}

impl<View: for<'a> Deserialize<'a>> Frame<View> {
    /// Reads what [`Frame::encode`] wrote.
    pub fn decode(bytes: &[u8]) -> Result<Self, FrameError> {
        postcard::from_bytes(bytes).map_err(|error| FrameError(error.to_string()))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_frame_reads_back_as_it_was_written() {
        let frame = Frame {
            playback: Playback::default(),
            action: sim_view::ActionView::default(),
            steps: None,
            heading: sim_view::Heading::default(),
            notes: None,
            crash_test: None,
            view: vec![1_u64, u64::MAX],
        };
        let bytes = frame.encode().expect("plain data encodes");
        assert_eq!(Frame::decode(&bytes), Ok(frame));
    }

    #[test]
    fn a_frame_of_another_build_is_an_error() {
        assert!(Frame::<Vec<u64>>::decode(&[7, 9]).is_err());
    }
}
