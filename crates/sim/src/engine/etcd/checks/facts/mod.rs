//! What is known of a cluster, for all checks alike: followed step by step, never judged.
//!
//! ```text
//! shadow          each server's log, durable log and standing; the committed log
//!   ↓
//! configurations  who the members are: on each server, and from each index on
//!   ↓
//! replay          the committed log applied once, to the model: what each entry did
//! ```
//!
//! A step is followed as a whole before any check looks at it. What is new in it stands in its
//! [`News`] and, of its server, in its [`Shadow`](shadow::Shadow).

pub(super) mod configurations;
pub(super) mod durable;
pub(super) mod model;
pub(super) mod replay;
pub(super) mod shadow;
pub(super) mod told;

use configurations::Configurations;
use phrase::Text;
use replay::{Replay, Replayed};
use shadow::Shadows;

use super::Step;
use crate::check::Past;
use crate::machine::Machine;

/// See the module's head.
#[derive(Clone, Debug)]
pub(super) struct Facts {
    /// [`ENTRIES_KEPT`], or fewer in tests.
    pub(super) entries_kept: u64,
    pub(super) shadows: Shadows,
    pub(super) configurations: Configurations,
    pub(super) replay: Replay,
    pub(super) past: Past,
}

/// Committed entries of which everything is remembered, at least. Those before them, which every server
/// has and agrees on, are forgotten from time to time, so that a world can run for days.
const ENTRIES_KEPT: u64 = 50_000;

/// What nobody knew before a step.
#[derive(Debug, Default)]
pub(super) struct News {
    /// The entries that were known to be committed before it.
    pub(super) committed_before: u64,
    /// The entry whose configuration came into force, for the first time anywhere.
    pub(super) entered: Option<u64>,
    /// Committed entries.
    pub(super) replayed: Vec<Replayed>,
    /// Why nothing is replayed from now on.
    pub(super) lost: Option<Text>,
    /// What is known of requests before this one is forgotten.
    pub(super) forgotten: Option<u64>,
}

impl Facts {
    pub(super) fn new(machines: &[Machine]) -> Facts {
        Facts {
            entries_kept: ENTRIES_KEPT,
            shadows: Shadows::new(machines),
            configurations: Configurations::default(),
            replay: Replay::new(),
            past: Past::default(),
        }
    }

    /// The store was empty after this entry. What follows is replayed, unless newer snapshots are all that is left.
    pub(super) fn begin_after(&mut self, index: u64) {
        if self.shadows.unseen == index {
            self.replay.begin_after(index);
        }
    }

    /// Follows one server through one step; `None` while it takes no part in consensus.
    pub(super) fn follow(&mut self, step: &Step<'_>) -> Option<News> {
        self.shadows.follow(step.machine, &step.effects.trace);
        let shadow = self.shadows.of(step.node);
        if !shadow.is_up {
            return None;
        }
        let unseen = self.shadows.unseen;
        let entered = self.configurations.follow(shadow, step.machine, unseen);
        let committed_before = self.shadows.committed.last_index();
        self.shadows.commit(step.node);
        self.replay.proposed(&step.effects.trace);
        let mut news = News { committed_before, entered, ..News::default() };
        self.replay.follow(self.shadows.committed.last_index(), step.machine, &mut news);
        news.forgotten = self.forget();
        Some(news)
    }

    /// Forgets entries once there are many; gives the first request that is still remembered.
    fn forget(&mut self) -> Option<u64> {
        let Shadows { unseen, committed, .. } = &self.shadows;
        let is_much = committed.last_index() > unseen + 2 * self.entries_kept;
        let first_kept = is_much.then(|| self.shadows.everywhere(self.entries_kept))?;
        if first_kept < self.shadows.unseen + self.entries_kept
            || !self.shadows.agree_at(first_kept)
        {
            return None;
        }
        self.shadows.forget_before(first_kept);
        Some(self.replay.forget_before(first_kept))
    }
}
