//! Decides which view and which server the workbench and the reader of a run show. The selection follows the
//! stages until the user chooses a server.

use sim_view::{Node, Picture};

use super::layout::Layout;
use super::page::{Page, PageEvent};

/// What the large panel shows. Each is a tab of the workbench.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum View {
    /// What each server has of the log.
    Cluster,
    /// The selected server.
    Inside,
    /// The selected server's sizes through the whole run.
    OverTime,
    /// The space-time diagram of the messages.
    Messages,
}

impl View {
    pub(crate) const ALL: [View; 4] = [View::Cluster, View::Inside, View::OverTime, View::Messages];

    /// Returns its name in links, and in a scenario's `look`.
    pub(crate) fn id(self) -> &'static str {
        ["cluster", "inside", "over-time", "messages"][self as usize]
    }

    pub(crate) fn named(id: &str) -> Option<View> {
        let id = if matches!(id, "logs" | "servers") { View::Cluster.id() } else { id };
        View::ALL.into_iter().find(|view| view.id() == id)
    }

    /// Returns its key in the source link table, if it has links of its own.
    pub(crate) fn source(self) -> Option<&'static str> {
        match self {
            View::Cluster => Some("@tab-logs"),
            View::Messages => Some("@tab-messages"),
            View::Inside | View::OverTime => None,
        }
    }
}

/// What the user or a note has chosen since the run opened.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Chosen {
    /// `None` if a link leaves the view to the stages.
    pub(super) view: Option<View>,
    pub(super) has_server: bool,
    is_unfolded: bool,
}

impl Chosen {
    /// Begins in a view, or else in the first.
    pub(super) fn in_view(view: Option<View>) -> Chosen {
        let has_server = view == Some(View::OverTime);
        Chosen { view: view.or(Some(View::Cluster)), has_server, is_unfolded: false }
    }
}

impl Page {
    /// A choice in a story or a crash test ends with it.
    #[expect(clippy::wildcard_enum_match_arm, reason = "the others choose neither")]
    pub(super) fn note_choice(&mut self, event: &PageEvent) {
        match event {
            PageEvent::Unfold(is_unfolded) => self.chosen.is_unfolded = *is_unfolded,
            // A lesson's curves stay on the screen when the user takes the run to the workbench.
            PageEvent::Go(Layout::Workbench) => self.chosen.has_server |= self.shows_over_time(),
            _ if self.view().is_none() => {}
            PageEvent::Select(_) => self.chosen.has_server = true,
            // Dropping the message may be the first step, which must not take its picture away.
            PageEvent::Pick(Some(_)) => {
                self.chosen.is_unfolded |= self.view() != Some(View::Messages);
            }
            PageEvent::Follow(node) => self.chosen.has_server &= self.selected == Some(*node),
            PageEvent::View(view) => {
                self.chosen.view = Some(*view);
                // Its curves would change with every stage that is about another server.
                self.chosen.has_server |= *view == View::OverTime;
            }
            PageEvent::OpenDetail(_) => self.chosen.view = Some(View::Inside),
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

    pub(crate) fn has_steps(&self) -> bool {
        self.scene.as_ref().and_then(|scene| scene.steps.as_ref()).is_some_and(|it| it.count > 0)
    }

    /// Returns the view, if the layout has a choice.
    pub(crate) fn view(&self) -> Option<View> {
        self.scene.as_ref().filter(|scene| scene.crash_test.is_none())?;
        let has_choice = self.navigation.layout == Layout::Workbench || self.reads_run();
        has_choice.then(|| self.chosen.view.unwrap_or_else(|| self.view_of_stage()))
    }

    /// Returns the view, also if a story has chosen it.
    pub(crate) fn picture(&self) -> Option<View> {
        let is_story = self.navigation.layout == Layout::Story
            && self.narration().is_some()
            && self.scene.as_ref().is_some_and(|scene| scene.crash_test.is_none());
        self.view().or(self.chosen.view.filter(|_| is_story))
    }

    fn view_of_stage(&self) -> View {
        let action = self.scene.as_ref().map(|scene| &scene.action);
        match action.and_then(|action| action.stage.as_ref()) {
            Some((_, stage)) if stage.picture == Picture::Cluster => View::Cluster,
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
