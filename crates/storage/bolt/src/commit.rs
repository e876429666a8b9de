//! The state machine of a commit, which orders its writes and syncs.
//!
//! ```text
//! begin ─ file too short ─→ longer → sync ─┐
//!       └────────────────────────────────→ data pages → sync → meta page → sync → done
//! ```
//!
//! Data pages never overwrite the previous state, and the meta page fits in one sector. A power failure therefore
//! leaves the old state until that sector is durable, and the new state afterwards. Source: bbolt 1.3.6 `tx.go`
//! (`Commit`), `db.go` (`grow`).

use std::sync::Arc;

use disk::{Disk, Purpose, Ticket};

use super::db::{Db, DbError};
use super::spill::Plan;

/// A commit that is waiting for a sync.
#[derive(Debug, Clone)]
pub struct Commit {
    plan: Arc<Plan>,
    ticket: Ticket,
    phase: Phase,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Phase {
    Grow,
    Data,
    Meta,
}

/// The state of a commit after a sync completes.
#[derive(Debug, Clone)]
pub enum Progress {
    /// The commit is still waiting for a sync.
    Waiting(Commit),
    /// The transaction is durable.
    Done,
}

impl Commit {
    pub(super) fn begin(db: &mut Db, plan: Plan, disk: &mut Disk) -> Result<Commit, DbError> {
        let plan = Arc::new(plan);
        if let Some(len) = wanted_bytes(db, &plan) {
            disk.set_len(db.id, len)?;
            db.grown_bytes = len;
            let ticket = disk.sync_file_for(db.id, Purpose::Pages)?;
            return Ok(Commit { plan, ticket, phase: Phase::Grow });
        }
        Commit::write_data(db, plan, disk)
    }

    /// The sync that the commit is waiting for.
    pub fn ticket(&self) -> Ticket {
        self.ticket
    }

    /// Handles a completed sync. Unrelated tickets are ignored.
    pub fn on_synced(
        self,
        ticket: Ticket,
        db: &mut Db,
        disk: &mut Disk,
    ) -> Result<Progress, DbError> {
        if ticket != self.ticket {
            return Ok(Progress::Waiting(self));
        }
        match self.phase {
            Phase::Grow => Commit::write_data(db, self.plan, disk).map(Progress::Waiting),
            Phase::Data => self.write_meta(db, disk).map(Progress::Waiting),
            Phase::Meta => Ok(Progress::Done),
        }
    }

    /// Blocks until the transaction is durable. See [`Disk::wait`].
    pub fn wait(self, db: &mut Db, disk: &mut Disk) -> Result<(), DbError> {
        let mut progress = Progress::Waiting(self);
        disk.wait(|disk, ticket| {
            if let Progress::Waiting(commit) = std::mem::replace(&mut progress, Progress::Done) {
                progress = commit.on_synced(ticket, db, disk)?;
            }
            Ok(())
        })
    }

    fn write_data(db: &mut Db, plan: Arc<Plan>, disk: &mut Disk) -> Result<Commit, DbError> {
        let page_bytes = u64::from(plan.meta.page_bytes);
        let mut ranges = Vec::new();
        for (id, bytes) in &plan.pages {
            let offset = id.saturating_mul(page_bytes);
            disk.write(db.id, offset, bytes)?;
            ranges.push(offset..offset + bytes.len() as u64);
        }
        let ticket = disk.sync_file_for(db.id, Purpose::Pages)?;
        db.file.refresh(disk, db.id, ranges, plan.meta)?;
        db.free = plan.free.clone();
        Ok(Commit { plan, ticket, phase: Phase::Data })
    }

    fn write_meta(self, db: &Db, disk: &mut Disk) -> Result<Commit, DbError> {
        let meta = self.plan.meta;
        let size = usize::try_from(meta.page_bytes).expect("a page has at most 64 KiB");
        let mut page = vec![0; size];
        let head = meta.to_bytes(meta.number());
        page[..head.len()].copy_from_slice(&head);
        disk.write(db.id, meta.number() * u64::from(meta.page_bytes), &page)?;
        let ticket = disk.sync_file_for(db.id, Purpose::Meta)?;
        Ok(Commit { ticket, phase: Phase::Meta, ..self })
    }
}

/// Returns the new file length if the file must grow for a higher high water mark.
fn wanted_bytes(db: &Db, plan: &Plan) -> Option<u64> {
    let grows = db.options.grows_ahead || db.options.has_freelist;
    if !grows || plan.meta.high_water <= db.file.meta().high_water {
        return None;
    }
    let page_bytes = u64::from(plan.meta.page_bytes);
    let needed = plan.meta.high_water.saturating_add(1).saturating_mul(page_bytes);
    // A small file grows to the size of its map, which doubles from 32 KiB.
    let map_bytes = needed.checked_next_power_of_two().map(|bytes| bytes.max(32 << 10));
    let map_bytes = map_bytes.filter(|bytes| db.has_small_map && *bytes <= db.options.grow_bytes);
    (needed > db.grown_bytes)
        .then(|| map_bytes.unwrap_or(needed.saturating_add(db.options.grow_bytes)))
}
