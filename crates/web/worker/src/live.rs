//! Mirrors a cluster that runs in `quorarium lab --clients`.
//!
//! The cluster's actions are replayed here at the same virtual times, so both runs are identical. The mirror must not
//! advance past the time up to which the actions are known. The user's commands are sent to the cluster.

use phrase::say;
use sim::World;
use sim::scenario::{Scenario, Statement};

use web_protocol::{Answer, Refusal, RequestId};

/// The state of the mirror.
#[derive(Debug, Default)]
pub(super) struct Live {
    /// Number of actions received.
    known: usize,
    /// All actions up to this time have been received.
    pub(super) until_ns: u64,
    /// The user's commands that are waiting to be sent.
    pub(super) outbox: Vec<(RequestId, String)>,
}

impl Live {
    /// Adds the next actions.
    pub(super) fn take(&mut self, world: &mut World, piece: Scenario) -> Result<Answer, Refusal> {
        for line in piece.lines {
            match line.statement {
                Statement::At(at_ns, action) if at_ns >= self.until_ns.max(world.now_ns()) => {
                    world.perform_at(at_ns, action);
                    self.known += 1;
                }
                Statement::End(at_ns) if at_ns >= self.until_ns => self.until_ns = at_ns,
                Statement::At(..)
                | Statement::End(_)
                | Statement::Say(..)
                | Statement::Comment(_)
                | Statement::AtEnd(_) => {
                    return Err(Refusal::NotPossible { message: say!("this is another run") });
                }
            }
        }
        Ok(Answer::Followed(self.known, std::mem::take(&mut self.outbox)))
    }
}
