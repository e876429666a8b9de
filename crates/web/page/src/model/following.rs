//! Decides which view and which server the workbench and the reader of a run show. Both follow the stages until the user chooses.

use sim_view::{Node, Picture};

use super::inspected::Panel;
use super::layout::Layout;
use super::page::{Page, PageEvent};
use super::view_model::ViewModel;

/// What the large panel shows.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum View {
    /// The selected server.
    Inside,
    /// All servers, and the messages between them.
    Cluster,
    /// What each server has of the log.
    Servers,
    /// The selected server's sizes through the whole run.
    OverTime,
}

impl View {
    pub(super) const ALL: [View; 4] = [View::Inside, View::Cluster, View::Servers, View::OverTime];

    /// Returns its name in links, and in a scenario's `look`.
    pub(crate) fn id(self) -> &'static str {
        ["inside", "cluster", "servers", "over-time"][self as usize]
    }

    pub(crate) fn named(id: &str) -> Option<View> {
        View::ALL.into_iter().find(|view| view.id() == id)
    }
}

/// What the user has chosen since the run opened.
#[derive(Debug, Clone, Copy, Default)]
pub(crate) struct Chosen {
    pub(super) view: Option<View>,
    pub(super) has_server: bool,
    is_unfolded: bool,
}

impl Page {
    /// A choice in a story or a crash test ends with it.
    #[expect(clippy::wildcard_enum_match_arm, reason = "the others choose neither")]
    pub(super) fn note_choice(&mut self, event: &PageEvent) {
        match event {
            PageEvent::Unfold(is_unfolded) => self.chosen.is_unfolded = *is_unfolded,
            // A lesson's picture stays on the screen when the user takes the run to the workbench.
            PageEvent::Go(Layout::Workbench)
                if self.view().is_none() && self.picture().is_some() =>
            {
                self.chosen.view = self.picture();
                self.chosen.has_server = true;
            }
            _ if self.view().is_none() => {}
            PageEvent::Select(_) => self.chosen.has_server = true,
            // Dropping the message may be the first step, which must not take its picture away.
            PageEvent::Pick(Some(_)) => {
                self.chosen.is_unfolded |= self.view() == Some(View::Inside);
            }
            PageEvent::Follow(node) => self.chosen.has_server &= self.selected == Some(*node),
            PageEvent::View(view) => {
                self.chosen.view = Some(*view);
                // Its curves would change with every stage that is about another server.
                self.chosen.has_server |= *view == View::OverTime;
            }
            PageEvent::Show(_) | PageEvent::OpenDetail(_) => self.chosen.view = Some(View::Inside),
            _ => {}
        }
    }

    /// Whether a phone shows only the current step, in place of the list, the cluster picture and the time track.
    pub(crate) fn is_folded(&self) -> bool {
        !self.chosen.is_unfolded
            && self.scene.as_ref().is_none_or(|scene| {
                // The first frames have neither a server nor a list.
                let has_list = scene.steps.is_some() || scene.server.is_none();
                has_list && scene.crash_test.is_none()
            })
    }

    /// Returns the view, if the layout has a choice.
    pub(crate) fn view(&self) -> Option<View> {
        self.scene.as_ref().filter(|scene| scene.crash_test.is_none())?;
        let has_choice = self.navigation.layout == Layout::Workbench || self.reads_run();
        has_choice.then(|| self.chosen.view.unwrap_or_else(|| self.view_of_stage()))
    }

    /// Returns the view, also if a story has chosen it.
    pub(crate) fn picture(&self) -> Option<View> {
        let story = self.narration().filter(|_| self.navigation.layout == Layout::Story);
        self.view().or_else(|| View::named(&story?.look.as_ref()?.panel))
    }

    /// Stories and released links name the grid of logs, which the workbench shows as the comparison of servers.
    pub(super) fn leave_grid(&mut self) {
        let is_known = self.scene.as_ref().is_some_and(|scene| !scene.is_outdated);
        let has_view = is_known && self.view().is_some() && !self.navigation.is_loading;
        if has_view && self.inspected.tab == Panel::Logs && !self.navigation.may_be_story {
            self.inspected.show(Panel::Storage);
            self.chosen.view = Some(View::Servers);
        }
    }

    /// Returns the view for a link, unless the link's stage opens it anyway.
    pub(super) fn linked_view(&self) -> Option<View> {
        self.view().filter(|view| *view != self.view_of_stage())
    }

    /// An election ends with its step. A partition lasts, so its picture stays until the next step.
    fn view_of_stage(&self) -> View {
        let is_followed = |scene: &&ViewModel| {
            self.inspected.tab == Panel::Storage
                && (!scene.action.is_over || scene.groups.len() > 1)
                && (scene.playback.is_auto || !scene.playback.playing)
        };
        match self.scene.as_ref().filter(is_followed).and_then(|it| it.action.stage.as_ref()) {
            Some((_, stage)) if stage.needs_comparison => View::Servers,
            Some((_, stage)) if stage.needs_cluster => View::Cluster,
            _ => View::Inside,
        }
    }

    /// Returns the server in which the stage happens, if the user has chosen another one. The last stage's sentence
    /// stays after its action, and must not seem to describe the chosen server.
    pub(crate) fn unseen_server(&self) -> Option<Node> {
        let action = &self.scene.as_ref().filter(|scene| scene.crash_test.is_none())?.action;
        let (_, stage) = action.stage.as_ref().filter(|_| self.chosen.has_server)?;
        stage.node.filter(|node| stage.picture != Picture::Cluster && Some(*node) != self.selected)
    }
}
