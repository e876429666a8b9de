//! The stages of a write that claim something about the disks. They are the same for both engines.

use disk::Purpose;
use phrase::{Phrase, say};
use sim::base::Node;
use sim::engine::Server;
use sim::view::{Claim, LoggedWrite, Picture, Place, StageName, StageView, Trail};
use sim::world::World;

use super::durability::{Found, after_power_cut, has_synced, is_log_damaged};
use super::narrator::narrator;

/// A write that has a position in the log, just after one of its steps.
pub(crate) struct Write<'a> {
    pub(crate) world: &'a World,
    pub(crate) trail: &'a Trail,
    /// The leader that gave it the position.
    pub(crate) node: Node,
    pub(crate) entry: LoggedWrite,
    /// The revision that it created, once it is applied.
    pub(crate) revision: Option<i64>,
    /// The voters that the leader knows.
    pub(crate) voters: Vec<Node>,
}

impl Write<'_> {
    pub(crate) fn majority(&self) -> usize {
        self.voters.len() / 2 + 1
    }

    pub(super) fn skips_sync(&self) -> bool {
        self.world.disk(self.node).skips(Purpose::Log)
    }

    fn after_power_cut(&self, node: Node) -> Found {
        after_power_cut(self.world, node, self.trail, &self.entry)
    }

    /// Follows a sentence about the write to the log with what a power cut would do.
    pub(super) fn written(&self, sentence: Phrase, will_sync: bool) -> StageView {
        let risk = if will_sync && !self.skips_sync() {
            say!("Until the fsync ends, a power cut can lose it.")
        } else {
            say!("The fsync is switched off, so a power cut can lose it.")
        };
        StageView::inside(self.node, StageName::Written, Phrase::sentences([sentence, risk]))
            .at(&[Place::Wal])
            .claiming([Claim::NotInLog(self.node, self.entry.clone())])
    }

    /// Describes the end of the leader's fsync. `survives` is the sentence for one that has done its job.
    pub(super) fn synced(&self, survives: Phrase) -> StageView {
        let (node, entry) = (self.node, self.entry.clone());
        let label = &self.entry.label;
        let found = self.after_power_cut(node);
        let (sentence, claim) = match found {
            Found::InLog | Found::InSnapshot | Found::InDatabase | Found::InConfiguration => {
                let (majority, voters) = (self.majority(), self.voters.len());
                let sentences = if self.trail.is_committed() {
                    [say!("The fsync ends."), survives]
                } else {
                    [survives, say!("To commit, {majority} of {voters} servers must confirm it.")]
                };
                (Phrase::sentences(sentences), Claim::Survives(node, entry))
            }
            Found::Nowhere if self.skips_sync() => (
                say!(
                    "{node} skips the fsync, and counts {label} as saved. A power cut can lose it."
                ),
                Claim::DoesNotSurvive(node, entry),
            ),
            Found::Nowhere => (
                say!("The fsync on {node} reports success, but a power cut can lose {label}."),
                Claim::DoesNotSurvive(node, entry),
            ),
            Found::NoStart if is_log_damaged(self.world, node) => (
                say!(
                    "{node} counts {label} as saved. But its log is damaged, so it cannot restart."
                ),
                Claim::LogDamaged(node),
            ),
            Found::NoStart => (
                say!(
                    "{node} counts {label} as saved, but might not start from its files after a power cut."
                ),
                Claim::DoesNotStart(node),
            ),
        };
        let name = if found.is_kept() { StageName::Synced } else { StageName::NotDurable };
        StageView::inside(node, name, sentence)
            .at(&[Place::Wal])
            .claiming([claim])
            .showing(Picture::BeforeApply)
    }

    /// Describes the commit on the leader. `name` is what the sentence calls the write.
    pub(super) fn committed(&self, name: &Phrase, server: &Server) -> StageView {
        let (node, entry) = (self.node, &self.entry);
        let (counted, call) = narrator(self.world).acknowledgments(self, server).unzip();
        let counted = counted.unwrap_or_default();
        let keepers = self.keepers(&counted);
        let is_durable = keepers.len() == self.majority();
        let sentence = match keepers[..] {
            _ if !is_durable => {
                say!("{node} commits {name}, but no majority is sure to keep it in a power cut.")
            }
            _ if counted.len() >= keepers.len()
                && keepers.iter().any(|keeper| !counted.contains(keeper)) =>
            {
                say!(
                    "{node} commits {name}, counting a copy that is not durable. A majority has it on disk anyway."
                )
            }
            [only] => say!("{only} is the only voter, so its own fsync commits {name}."),
            [one, other] => say!(
                "{one} and {other} have {name} on disk. That is a majority, so it is committed."
            ),
            _ => say!("A majority has {name} on disk, so it is committed."),
        };
        StageView {
            call,
            ..StageView::inside(node, StageName::Committed, sentence).at(&[Place::Log])
        }
        .claiming([
            Claim::Committed(entry.clone()),
            Claim::OnMajority(node, entry.clone(), is_durable),
        ])
        .claiming(keepers.into_iter().map(|keeper| Claim::Survives(keeper, entry.clone())))
        .showing(Picture::BeforeApply)
    }

    /// Returns up to a majority of the voters that would keep the write, if possible those that the leader has counted.
    fn keepers(&self, counted: &[Node]) -> Vec<Node> {
        let mut voters = self.voters.clone();
        ordered::sort_by_key(&mut voters, |voter| {
            (!counted.contains(voter), !has_synced(self.world.machine(*voter), self.trail))
        });
        let keepers = voters.into_iter().filter(|voter| self.after_power_cut(*voter).is_kept());
        let mut keepers: Vec<Node> = keepers.take(self.majority()).collect();
        ordered::sort_by_key(&mut keepers, |keeper| *keeper);
        keepers
    }
}
