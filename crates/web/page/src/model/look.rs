//! Converts between what the page shows and the [`Look`] of a note.

use sim_view::{HighlightView, Look, Node, PagePick, Staging, StateView};

use super::engine::Consensus;
use super::following::View;
use super::inspected::{Panel, RecordPick};
use super::layout::Layout;
use super::logs::Cluster;
use super::over_time::Choice;
use super::page::Page;
use super::view_model::ViewModel;

impl Page {
    /// Describes the picture on the screen.
    pub(crate) fn look(&self) -> Look {
        let inspected = &self.inspected;
        let view = self.picture().filter(|view| *view != View::Inside);
        let tab = view.is_none().then_some(inspected.tab);
        let index = match tab {
            Some(tab) if tab == self.engine.snapshots() => inspected.snapshot,
            Some(Panel::Database) => inspected.page.and_then(|_| self.opened_page()),
            Some(Panel::Raft | Panel::Wal) => inspected.entry,
            _ => None,
        };
        let record = inspected.record.filter(|_| tab == Some(Panel::Wal));
        Look {
            panel: view.map_or(inspected.tab.id(), View::id).to_owned(),
            node: self.looked_at().map_or(Node(1), |server| server.node),
            index,
            record: record.map(|record| (record.segment, record.offset)),
            zoom: self.zoom(),
        }
    }

    /// Returns what the picture *Cluster* shows of a frame, with the entry that a story's note is about.
    pub(crate) fn cluster(&self, scene: &ViewModel) -> Option<Cluster> {
        let is_guided = self.navigation.layout == Layout::Story && !self.reads_run();
        let mut cluster = Cluster::of(scene, self.engine.consensus != Consensus::Raft, is_guided)?;
        let look = self.narration().and_then(|story| story.look.as_ref());
        if let Some(look) =
            look.filter(|look| look.index == self.inspected.entry && self.story.has_arrived())
        {
            cluster.focus = look.index;
            cluster.pointed = [&look.holders[..], &[look.node]].concat();
        }
        Some(cluster)
    }

    /// A scenario cannot name a revision, so a note has the page with its row.
    fn opened_page(&self) -> Option<u64> {
        let StateView::Revisions(state) = &self.depth()?.storage.as_ref()?.state else {
            return None;
        };
        Some(state.tree.as_ref()?.opened.as_ref()?.id)
    }

    /// Shows the picture of a note. It stays when the user goes to another stage.
    pub(super) fn show_note(&mut self, look: &HighlightView, staging: &Staging) {
        self.point_at(look, staging);
        self.chosen.has_server = true;
    }

    /// Shows the picture of a story's note.
    pub(super) fn point_at(&mut self, look: &HighlightView, staging: &Staging) {
        self.selected = Some(look.node);
        self.chosen.view = View::named(&look.panel).or(Some(View::Inside));
        let panel = self.engine.panel_named(&look.panel);
        let inspected = &mut self.inspected;
        inspected.show(
            panel.or(View::named(&look.panel).map(|_| Panel::Storage)).unwrap_or(inspected.tab),
        );
        inspected.release();
        inspected.entry = look.index;
        inspected.key.clone_from(&look.key);
        if inspected.tab == self.engine.snapshots() {
            inspected.snapshot = look.index;
        } else if inspected.tab == Panel::Database {
            inspected.page = look.index.map(PagePick::Id);
        }
        inspected.stage = staging.stage;
        inspected.record = staging.record.map(|(segment, offset)| RecordPick { segment, offset });
        self.over_time.choose(Choice::Zoom(staging.zoom.map(|(from_ns, to_ns)| from_ns..to_ns)));
    }
}
