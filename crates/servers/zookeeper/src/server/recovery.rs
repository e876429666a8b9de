//! Records the steps of startup. A copy of the server boots from a copy of the disk, so the steps come from the real
//! startup code.

use disk::Disk;

use super::{Effects, Fatal, Server, ServerEvent, State};
use crate::Zxid;
use crate::database::Restored;

/// A step of startup.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum BootStep {
    /// A trace event.
    Event(ServerEvent),
    /// A snapshot was read.
    Loaded(Progress),
    /// A transaction of the log was applied.
    Replayed(Progress),
    /// The startup snapshot was written, which must happen before the server accepts clients.
    Saved,
    /// The server exits.
    Refused(Fatal),
}

/// The database after a step.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Progress {
    /// The last transaction that was applied.
    pub zxid: Zxid,
    /// Number of nodes.
    pub nodes: usize,
    /// Number of sessions.
    pub sessions: usize,
}

impl Server {
    /// Returns the steps of a startup from this disk, without modifying the disk.
    pub fn recovery(&self, disk: &Disk) -> Vec<BootStep> {
        let (mut disk, mut effects, mut read) = (disk.clone(), Effects::default(), Vec::new());
        disk.disarm_crash();
        let mut observer = |restored: &Restored| read.extend(step(restored));
        let booted = self.boot(0, &mut disk, &mut effects, &mut observer);
        // Files are removed before anything is read. The other events summarize what was read.
        let (before, after): (Vec<_>, Vec<_>) = effects.trace.into_iter().partition(|event| {
            matches!(
                event,
                ServerEvent::EmptyLogRemoved { .. } | ServerEvent::SnapshotUnreadable { .. }
            )
        });
        let mut steps: Vec<BootStep> = before.into_iter().map(BootStep::Event).collect();
        steps.extend(read);
        steps.extend(after.into_iter().map(BootStep::Event));
        steps.extend(match booted {
            // A member takes no snapshot before its first election.
            Ok(state) => matches!(state, State::Booting(_)).then_some(BootStep::Saved),
            Err(fatal) => Some(BootStep::Refused(fatal)),
        });
        steps
    }
}

fn step(Restored { database, snapshot, replayed, .. }: &Restored) -> Option<BootStep> {
    let (nodes, sessions) = (database.tree.len(), database.sessions.len());
    let progress = Progress { zxid: database.last_processed, nodes, sessions };
    snapshot.map(|_| {
        if *replayed == 0 { BootStep::Loaded(progress) } else { BootStep::Replayed(progress) }
    })
}
