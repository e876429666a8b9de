//! Decides what introduces a run that has just opened: its title above the steps, or a notice.
//!
//! A link's first frame has no steps, because the page selects its data only once it has a frame. The decision
//! therefore ignores the steps. Otherwise a notice would appear for one frame, until the title replaces it.

use web_protocol::Opening;

use super::page::Page;
use super::view_model::ViewModel;

impl Page {
    /// Returns the frame, if the layout has room for its run's title and steps.
    pub(crate) fn scene_with_title(&self) -> Option<&ViewModel> {
        self.scene.as_ref().filter(|_| self.view().is_some())
    }

    /// Returns how the run was opened, if a notice must say that.
    pub(crate) fn announced_opening(&self) -> Option<&Opening> {
        let lists_steps = |scene: &ViewModel| {
            scene.narration.is_none() && scene.challenge.is_none() && scene.exercise.is_none()
        };
        let needs_no_notice = self.scene.as_ref().is_none_or(|scene| scene.is_outdated)
            || self.scene_with_title().is_some_and(lists_steps);
        let is_plain_link = matches!(self.opening, Some(Opening::Link { differs: false, .. }));
        self.opening.as_ref().filter(|_| !(is_plain_link && needs_no_notice))
    }
}

#[cfg(test)]
mod tests {
    use sim_view::NarrationView;
    use web_protocol::{Caption, Event};

    use super::*;
    use crate::model::address::Address;
    use crate::model::page::tests::draw;
    use crate::model::page::{PageEvent, Theme};

    fn start() -> Page {
        Page::first(&Address::parse("#s1=x"), false, Theme::Auto, None)
    }

    fn open_link(page: Page, differs: bool) -> Page {
        let caption = Caption { screen: "workbench n1 storage".into(), ..Caption::default() };
        page.after(PageEvent::Worker(Event::Opened(Opening::Link { differs, caption })))
    }

    fn draw_story(page: Page) -> Page {
        draw(page, |frame| frame.view.cluster.narration = Some(NarrationView::default()))
    }

    #[test]
    fn link_has_no_notice_before_its_steps_arrive() {
        for before in [start(), draw_story(start())] {
            let opened = open_link(before, false);
            assert_eq!(opened.announced_opening(), None, "before the first frame");
            let drawn = draw(opened, |frame| frame.steps = None);
            assert_eq!(drawn.announced_opening(), None, "with the first frame");
        }
    }

    #[test]
    fn link_has_a_notice_if_it_differs_or_has_no_title() {
        let differing = draw(open_link(start(), true), |_| {});
        let story = draw_story(open_link(start(), false));
        let mut embedded = draw(open_link(start(), false), |_| {});
        embedded.is_embedded = true;
        for page in [differing, story, embedded] {
            assert!(matches!(page.announced_opening(), Some(Opening::Link { .. })));
        }
    }
}
