//! Handles the results of a session's writes to the store: releases the replies that have waited, retries, or halts.

use web_protocol::{MemoryReason, StorageStatus};
use web_store::StoreError;

use super::{Output, Persistence, Session};
use crate::keeper::{Keeper, Released};

/// Number of retries for a slice that the browser aborts.
const TRIES: u32 = 3;

impl Session {
    /// Returns whether the session is only in memory.
    pub fn is_in_memory(&self) -> bool {
        self.memory_reason().is_some()
    }

    /// Returns why the session is only in memory.
    pub fn memory_reason(&self) -> Option<MemoryReason> {
        if let Persistence::Memory(why) = self.keeping { Some(why) } else { None }
    }

    /// Starts persisting an in-memory session.
    pub fn keep_from_now_on(&mut self, keeper: Keeper) {
        self.unfollow();
        self.attempt += 1;
        self.failures = 0;
        self.keeping = Persistence::Store(Box::new(keeper));
        self.keep_branches();
        self.is_stale = true;
        self.tell_status();
    }

    /// Handles the result of a slice's transaction.
    pub fn slice_ended(&mut self, number: u64, attempt: u32, outcome: Result<(), StoreError>) {
        match (outcome, &mut self.keeping) {
            (_, Persistence::Store(keeper) | Persistence::Halted(keeper, _))
                if attempt != self.attempt =>
            {
                keeper.old_slice_ended();
            }
            (Ok(()), Persistence::Store(keeper)) => {
                self.failures = 0;
                let released = keeper.completed(number);
                self.release(released);
                self.tell_status_in_time();
            }
            (Err(error), Persistence::Store(keeper)) => {
                keeper.failed();
                if let StoreError::OutOfOrder { found, .. } = &error {
                    keeper.begin_again(*found, self.run.world());
                }
                self.attempt += 1;
                self.failures += 1;
                self.refused(error);
            }
            (_, Persistence::Memory(_) | Persistence::Halted(..)) => {}
        }
    }

    pub(super) fn release(&mut self, released: Released) {
        self.outputs.extend(released.frame.map(Output::Show));
        self.reply_all(released.replies);
    }

    fn refused(&mut self, error: StoreError) {
        match error {
            StoreError::Lost { .. } => return self.go_on_in_memory(MemoryReason::TakenOver),
            StoreError::Deleted => return self.go_on_in_memory(MemoryReason::Deleted),
            StoreError::Closed { .. }
            | StoreError::Aborted { .. }
            | StoreError::OutOfOrder { .. }
                if self.failures < TRIES =>
            {
                return;
            }
            StoreError::Closed { .. }
            | StoreError::Aborted { .. }
            | StoreError::OutOfOrder { .. }
            | StoreError::Missing { .. }
            | StoreError::Newer { .. }
            | StoreError::Blocked
            | StoreError::Full { .. }
            | StoreError::Damaged(_) => {}
        }
        let status = StorageStatus::from(error);
        let keeping =
            std::mem::replace(&mut self.keeping, Persistence::Memory(MemoryReason::Chosen));
        self.keeping = match keeping {
            Persistence::Store(keeper) | Persistence::Halted(keeper, _) => {
                Persistence::Halted(keeper, status)
            }
            memory @ Persistence::Memory(_) => memory,
        };
        self.is_stale = true;
        self.tell_status();
    }
}
