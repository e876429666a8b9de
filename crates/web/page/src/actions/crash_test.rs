//! Opens a crash test, and the recovery of one of its cells.

use phrase::Say as _;
use sim_view::CrashOptions;
use web_protocol::{Answer, Command, CrashTestAct, Refusal, Request, Source};

use super::{Actions, browser};
use crate::model::address::{Address, IN_WORKBENCH};
use crate::model::inspected::Panel;
use crate::model::layout::Layout;
use crate::model::page::PageEvent;

/// Tests the last action, or repeats the open test with other options.
pub(crate) fn open(actions: &Actions, options: CrashOptions) {
    actions.dispatch(PageEvent::Show(Panel::Storage));
    actions.send(Command::CrashTest(CrashTestAct::Open(options)));
}

/// Opens a story's test, as the user has left it for a recovery.
pub(crate) fn open_in_story(actions: &Actions) {
    let Some(left) = actions.page().navigation.left_test.clone() else {
        return open(actions, CrashOptions::default());
    };
    open(actions, CrashOptions { only: left.grid.only, skipped: Some(left.grid.skipped.clone()) });
    if let Some(cell) = left.selected.filter(|_| left.is_chosen) {
        actions.send(Command::CrashTest(CrashTestAct::Select(cell)));
    }
}

/// Plays the selected cell's run. The browser's Back button returns to the grid.
pub(crate) fn watch(actions: &Actions) {
    let actions = actions.clone();
    actions.clone().spawn(async move {
        if let Err(refusal) = open_recovery(&actions).await {
            actions.dispatch(PageEvent::Refused(refusal.say()));
        }
    });
}

async fn open_recovery(actions: &Actions) -> Result<(), Refusal> {
    let page = actions.page();
    let screen = page.workbench_screen(None);
    let answer = actions.request(Request::Recovery(screen)).await?;
    let Answer::Shared { link: text, needs_consent, .. } = answer else { return Ok(()) };
    let set_link = |link: String, is_new_entry| {
        if needs_consent {
            browser::set_hidden_link(&link, is_new_entry);
        } else {
            browser::set_address(&Address::Link(link), is_new_entry);
        }
    };
    // A saved cluster waits for the user's return. The way back to an unsaved run is a link in the history.
    if page.in_memory() && (page.navigation.layout == Layout::Workbench || page.reads_run()) {
        let screen = page.screen();
        if let Answer::Shared { link: grid, .. } = actions.request(Request::Share(screen)).await? {
            let grid = if page.reads_run() { grid } else { grid + IN_WORKBENCH };
            actions.send(Command::Relink(grid.clone()));
            set_link(grid, false);
        }
    }
    set_link(text.clone() + IN_WORKBENCH, true);
    actions.dispatch(PageEvent::Watching);
    actions.request(Request::Open(Source::Text(text))).await?;
    actions.send(Command::Play { speed: None });
    Ok(())
}

/// Returns from a recovery to its grid.
pub(crate) fn go_back(_: &Actions) {
    // This fails only in a frame without a history, which never gets to a recovery.
    _ = browser::window().history().and_then(|history| history.back());
}
