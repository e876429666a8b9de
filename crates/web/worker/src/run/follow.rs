//! Makes a run mirror a live cluster: applies its actions in batches, and forwards console lines to it.

use phrase::say;
use sim::scenario::Scenario;

use super::{Reply, Run, syntax};
use crate::live::Live;
use web_protocol::{Answer, Refusal, RequestId, Speed};

/// The maximum lag of a mirror that plays at the cluster's speed or faster.
const LAG_NS: u64 = 300_000_000;

impl Run {
    /// Applies the live cluster's next actions. Does nothing if the run is not following a cluster.
    pub fn follow(&mut self, piece: &str, begins: bool) -> Result<Answer, Refusal> {
        if begins {
            // Lines that the user types come back as actions of that cluster, and would be shown twice.
            (self.live, self.script) = (Some(Live::default()), None);
            self.play(Some(Speed { num: 1, den: 1 }));
        }
        let Some(live) = &mut self.live else { return Ok(Answer::Done) };
        let answer = live.take(
            self.timeline.newest_mut(),
            Scenario::parse(piece).map_err(|error| syntax(&error))?,
        );
        let (near_ns, Speed { num, den }) =
            (live.until_ns.saturating_sub(LAG_NS), self.playhead.speed());
        if self.mode.is_playing()
            && num >= den
            && !self.timeline.is_earlier()
            && self.playhead.now_ns() < near_ns
        {
            self.playhead.move_to(near_ns);
        }
        answer
    }

    /// Pauses and stops following. Unsent commands are rejected.
    pub fn unfollow(&mut self) -> Vec<Reply> {
        let Some(live) = self.live.take() else { return Vec::new() };
        self.pause();
        let refusal =
            Refusal::NotPossible { message: say!("the cluster is not followed any more") };
        live.outbox.into_iter().map(|(id, _)| (id, Err(refusal.clone()))).collect()
    }

    /// Queues a command for the live cluster. Returns false if the run is not following one.
    pub fn forwards(&mut self, id: RequestId, line: &str) -> bool {
        self.live.as_mut().map(|live| live.outbox.push((id, line.to_owned()))).is_some()
    }
}
