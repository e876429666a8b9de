//! The stages of a database commit. Its writes are read from the disk, and the server reports its end.

use std::collections::VecDeque;

use ::etcd::mvcc::Bucket;
use ::etcd::mvcc::backend::Busy;
use ::etcd::server::Decision;
use bolt::Meta;
use phrase::{Phrase, say};
use sim::activity::PowerCut;
use sim::base::Node;
use sim::engine::etcd::sizes::{durable, file_id};
use sim::view::{Claim, Picture, Place, Saved, Scope, StageName, StageView};
use sim::world::World;

use super::{decisions, memory_snapshot, view};
use crate::stages::durability::{Outlook, is_reliable};
use crate::stages::narrator::{Work, reports};
use crate::viewer::etcd::pages::tree::{Tree, live, unfinished};
use crate::viewer::power_cut;

/// The most page IDs that a call lists.
const LISTED_MAX: usize = 6;

/// The commit that saves an entry.
pub(super) struct Commit {
    index: u64,
    phase: Phase,
    /// Whether a stage has shown a log compaction. One can follow the entry before its commit does.
    has_compacted_log: bool,
    /// The stages that were reached and not yet returned. One event can reach two.
    reached: VecDeque<StageView>,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Phase {
    InBatch,
    PagesWritten(Meta),
    MetaWritten,
    Done,
}

impl Work for Commit {
    fn next_stage(&mut self, world: &World, node: Node) -> Option<StageView> {
        if self.phase != Phase::Done {
            self.note_log_compaction(world, node);
            self.phase =
                self.end(world, node).or_else(|| self.write(world, node)).unwrap_or(self.phase);
        }
        self.reached.pop_front()
    }

    fn is_done(&self) -> bool {
        self.phase == Phase::Done
    }
}

impl Commit {
    pub(super) fn of(index: u64) -> Commit {
        Commit { index, phase: Phase::InBatch, has_compacted_log: false, reached: VecDeque::new() }
    }

    fn note_log_compaction(&mut self, world: &World, node: Node) {
        if self.has_compacted_log {
            return;
        }
        let stage = reports(world, node)
            .find_map(|event| memory_snapshot::compacted(event.etcd(), world, node));
        self.has_compacted_log = stage.is_some();
        self.reached.extend(stage);
    }

    fn end(&mut self, world: &World, node: Node) -> Option<Phase> {
        let saved = decisions(world, node).find_map(|decision| {
            let Decision::BatchCommitted { applied, consistent_index } = decision else {
                return None;
            };
            (applied >= self.index).then_some(consistent_index)
        })?;
        self.reached.extend(committed(world, node, saved));
        Some(Phase::Done)
    }

    /// Returns the next phase if the disk shows it. The server reads its new tree once those pages are written.
    fn write(&mut self, world: &World, node: Node) -> Option<Phase> {
        let backend = view(world.machine(node).server()?).store()?.backend();
        let on_disk = (backend.busy() == Some(Busy::Commit)).then(|| live(world.disk(node)))??;
        let next = backend.db().file();
        match self.phase {
            Phase::InBatch if next.meta().transaction > on_disk.meta().transaction => {
                let (old, new) = (Tree::of(on_disk), Tree::of(next.clone()));
                self.reached.push_back(pages_copied(world, node, &old, &new));
                Some(Phase::PagesWritten(*next.meta()))
            }
            Phase::PagesWritten(meta) if *on_disk.meta() == meta => {
                self.reached.extend(meta_written(world, node, meta));
                Some(Phase::MetaWritten)
            }
            Phase::InBatch | Phase::PagesWritten(_) | Phase::MetaWritten | Phase::Done => None,
        }
    }
}

fn pages_copied(world: &World, node: Node, old: &Tree, new: &Tree) -> StageView {
    let mut ids: Vec<u64> =
        new.pages.iter().map(|page| page.id).filter(|id| !old.has(*id)).collect();
    ids.sort_unstable();
    let [before, after] = [old, new].map(|tree| tree.leaves(Bucket::Key.name()).len());
    let (count, is_safe) = (ids.len(), is_reliable(world, node));
    let sentence = match count {
        // After a lost fsync, the durable tree can be older than the server thinks, and use these pages.
        _ if !is_safe => say!("{node} writes the changed pages to places that it considers free."),
        _ if before > 0 && after > before => say!(
            "A full leaf splits. {node} writes {count} new pages, and overwrites no page in use."
        ),
        1 => say!(
            "{node} overwrites no page in use. The whole tree is one page, so it writes one copy."
        ),
        _ => say!(
            "{node} overwrites no page in use. It writes {count} pages: the changed leaves and the path above them."
        ),
    };
    let reused = ids.iter().filter(|id| **id < old.meta().high_water).count();
    let listed: Vec<String> = ids.iter().take(LISTED_MAX).map(u64::to_string).collect();
    let arguments =
        format!("pages {}{}", listed.join(", "), if count > LISTED_MAX { ", …" } else { "" });
    StageView::inside(node, StageName::PagesCopied, sentence)
        .at(&[Place::Database])
        .calling(
            "Tx.Commit",
            arguments,
            say!("{reused} from the free pages, {} at the end of the file", count - reused),
        )
        .claiming(is_safe.then_some(Claim::DatabaseAt(node, old.meta().transaction)))
        .only_in(Scope::Database)
}

fn meta_written(
    world: &World,
    node: Node,
    Meta { transaction, root, page_bytes, .. }: Meta,
) -> [StageView; 2] {
    let (disk, is_safe, page) = (world.disk(node), is_reliable(world, node), transaction % 2);
    let stage =
        |name, sentence: Phrase| StageView::inside(node, name, sentence).only_in(Scope::Database);
    // The root is always among the copies, and one fsync covers them all.
    let offset = root * u64::from(page_bytes);
    let synced = if file_id(disk).is_some_and(|id| !disk.unsynced_pages(id).contains(&offset)) {
        stage(
            StageName::PagesSynced,
            say!("The copies are on the disk, but no meta page points to them yet."),
        )
    } else {
        stage(
            StageName::PagesNotSynced,
            say!("{node} goes on, although the copies have not reached the disk."),
        )
    };
    let sentence = if is_safe {
        say!(
            "{node} points the older meta page to the copies. Until that is synced, the old tree can remain."
        )
    } else {
        say!("{node} points meta page {page} to the copies.")
    };
    let written = stage(StageName::MetaWritten, sentence)
        .calling(
            "meta.write",
            format!("txid {transaction}, root {root}"),
            say!("{transaction} modulo 2: page {page}"),
        )
        .claiming(is_safe.then_some(Claim::DatabaseAt(node, transaction - 1)));
    [synced.showing(Picture::BeforeMeta), written]
}

/// Returns the last stage for the overview, and for the opened database.
fn committed(world: &World, node: Node, index: u64) -> [StageView; 2] {
    let saved = Saved::Database(index);
    let outlook = Outlook::of(world, node, saved);
    let stage = |name, kept, scope| {
        let sentence = match outlook {
            Outlook::Kept => kept,
            Outlook::AtRisk => say!(
                "{node} commits its recent writes to the database, but might not recover that commit after a power cut."
            ),
            Outlook::LogDamaged => say!(
                "{node} commits its recent writes to the database. But its WAL is damaged, so it cannot restart."
            ),
        };
        StageView::inside(node, name, sentence)
            .at(&[Place::Database])
            .calling(
                "batchTx.commit",
                "",
                say!("the rows and consistent index {index} are one transaction"),
            )
            .claiming(outlook.claims(node, saved))
            .only_in(scope)
    };
    let name =
        if outlook == Outlook::Kept { StageName::MetaSynced } else { StageName::CommitEnded };
    [
        stage(
            StageName::InTheDatabase,
            say!(
                "{node} saves its batch, the recently applied writes, in the database. A restart does not apply this write again."
            ),
            Scope::Overview,
        ),
        stage(
            name,
            say!(
                "The meta page is on the disk, so the new tree is the database. The replaced pages are free."
            ),
            Scope::Database,
        ),
    ]
}

/// Says what is left of a commit that the last power cut has interrupted.
pub(super) fn interrupted(world: &World, node: Node) -> Option<StageView> {
    let machine = world.machine(node);
    let cut = power_cut(world, machine).filter(|_| !machine.has_power())?;
    let transaction = before_lost_commit(cut)?;
    let sentence = say!(
        "A commit was not fully synced. The newest meta page still points to the old tree, which is whole."
    );
    let stage = StageView::inside(node, StageName::CommitLost, sentence).at(&[Place::Database]);
    Some(stage.claiming([Claim::DatabaseAt(node, transaction)]))
}

/// Returns the transaction of the undamaged tree that a power cut has left, if it has interrupted the next commit.
pub(super) fn before_lost_commit(cut: &PowerCut) -> Option<u64> {
    let left = durable(&cut.after).filter(|_| file_id(&cut.before) == file_id(&cut.after))?;
    unfinished(&cut.before, left.meta())?;
    left.check().problems.is_empty().then(|| left.meta().transaction)
}
