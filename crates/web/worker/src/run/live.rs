//! Mirrors a cluster that runs in `quorarium lab --clients`.
//!
//! The cluster's actions are replayed here at the same virtual times, so both runs are identical. The mirror must not
//! advance past the time up to which the actions are known. The user's commands are sent to the cluster.

use phrase::say;
use sim::scenario::{Scenario, Statement};
use web_protocol::{Answer, Refusal, RequestId, Speed};

use crate::playback::Player;
use crate::position::{Position as _, Time};

/// The maximum lag of a mirror that plays at the cluster's speed or faster.
const LAG_NS: u64 = 300_000_000;

/// The state of the mirror.
#[derive(Default)]
pub(super) struct Live {
    /// Number of actions received.
    known: usize,
    /// All actions up to this time have been received.
    pub(super) until: Time,
    /// The user's commands that are waiting to be sent.
    outbox: Vec<(RequestId, String)>,
}

impl Live {
    /// Adds the next actions, and answers with the commands to send.
    pub(super) fn take(&mut self, player: &mut Player, piece: Scenario) -> Result<Answer, Refusal> {
        let world = player.timeline_mut().newest_mut();
        for line in piece.lines {
            match line.statement {
                Statement::At(at_ns, action) if Time(at_ns) >= self.until.max(world.time()) => {
                    world.perform_at(at_ns, action);
                    self.known += 1;
                }
                Statement::End(at_ns) if Time(at_ns) >= self.until => self.until = Time(at_ns),
                Statement::At(..)
                | Statement::End(_)
                | Statement::Say(..)
                | Statement::Comment(_)
                | Statement::AtEnd(_) => return Err(say!("this is another run").into()),
            }
        }
        let Speed { num, den } = player.selected_speed();
        if player.is_playing() && num >= den && !player.is_earlier() {
            player.set_clock(player.clock().max(self.until.minus(LAG_NS)));
        }
        Ok(Answer::Followed(self.known, std::mem::take(&mut self.outbox)))
    }

    pub(super) fn send(&mut self, id: RequestId, line: &str) {
        self.outbox.push((id, line.to_owned()));
    }

    pub(super) fn unsent(&self) -> impl Iterator<Item = RequestId> {
        self.outbox.iter().map(|(id, _)| *id)
    }
}
