//! Replays a link or a stored run before it opens. The page's commands wait, except that one can end the replay.

use std::rc::Rc;

use web_protocol::{Command, Event, MemoryReason, StorageStatus};

use super::{Shell, pause};
use crate::persistence::{Revived, StoredRun};
use crate::playback::Player;
use crate::session::Session;

/// How a replay has ended.
#[derive(PartialEq, Eq)]
pub(super) enum Replay {
    Finished,
    Cancelled,
    /// The next command may open another run.
    Left,
}

pub(super) fn visiting() -> StorageStatus {
    StorageStatus::InMemory { why: MemoryReason::Visiting }
}

impl Shell {
    /// Rebuilds a stored run, unless the user leaves during its replay. No session may be open.
    pub(super) async fn revive(
        self: &Rc<Self>,
        stored: StoredRun,
        status: StorageStatus,
    ) -> Option<Revived> {
        let Some(run) = stored.replay() else { return Some(stored.open(None)) };
        self.put(Session::new(run, MemoryReason::Visiting));
        let end = self.replay(status).await;
        let replay = self.session.take().map(Session::into_run);
        self.owes_run.set(end == Replay::Left);
        (end != Replay::Left).then(|| stored.open(replay.filter(|_| end == Replay::Finished)))
    }

    /// Runs the seek of the open session. `status` is what the page gets if that takes long.
    pub(super) async fn replay(self: &Rc<Self>, status: StorageStatus) -> Replay {
        while self.player_is(Player::is_seeking) {
            if self.player_is(|player| player.replay_percent().is_some()) {
                if self.is_queued(Command::leaves_run) {
                    return Replay::Left;
                }
                // The page draws a run, and so its progress, only once it has the status.
                self.say(&Event::Storage(status.clone()));
            }
            if self.is_queued(|command| *command == Command::CancelReplay) {
                return Replay::Cancelled;
            }
            self.turn();
            pause(0).await;
        }
        Replay::Finished
    }

    fn is_queued(&self, is_wanted: fn(&Command) -> bool) -> bool {
        let queue = self.commands.borrow();
        queue.iter().any(|next| is_wanted(&next.command) && !next.is_stale(Some(self.run.get())))
    }

    fn player_is(&self, is_so: fn(&Player) -> bool) -> bool {
        self.session.borrow().as_ref().is_some_and(|session| is_so(session.run().player()))
    }
}
