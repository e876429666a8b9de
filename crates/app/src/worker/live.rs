//! Following a cluster that runs elsewhere (`quorarium lab --clients`). Its actions are done here at the same virtual
//! times, so this run is that one; it must not pass the time up to which they are known. What the visitor does goes there.

use phrase::say;
use sim::World;
use sim::scenario::{Scenario, Statement};

use crate::protocol::{Answer, Refusal, RequestId};

/// See the module.
#[derive(Debug, Default)]
pub(super) struct Live {
    /// Number of actions that are known.
    known: usize,
    /// No others take place up to this time.
    pub(super) until_ns: u64,
    /// Lines of the visitor that wait to be sent.
    pub(super) outbox: Vec<(RequestId, String)>,
}

impl Live {
    /// Takes the next actions.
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
