//! Mounts components without a layout, and describes the shortcuts, for `crates/dev/wasm-tests/tests/page`.
//!
//! This module is not behind `cfg(test)` or a feature, because either would compile the crate a second time. The web
//! app never calls it, so the linker drops it.

use web_sys::Element;
use yew::AppHandle;
use yew::prelude::*;

use crate::actions::table::{Action, Possible, TABLE, keys};
use crate::actions::use_shown_run;
use crate::app::{use_selection, use_worker, with_contexts};
use crate::model::address::Address;
use crate::model::cluster::motion::SharedMotion;
use crate::model::layout::Layout;
use crate::model::page::{Page, Theme};
pub use crate::panels::fixtures;
use fixtures::Fixture;

/// Mounted components. Dropping this handle unmounts them.
pub struct Mounted(Option<AppHandle<Root>>);

impl Drop for Mounted {
    fn drop(&mut self) {
        if let Some(app) = self.0.take() {
            app.destroy();
        }
    }
}

/// Mounts components with the web app's reducer, contexts and `window.quorarium`. The caller provides the worker
/// through `window.takeWorker`, as www/start.js does.
pub fn mount(root: Element, fixtures: &'static [Fixture]) -> Mounted {
    Mounted(Some(yew::Renderer::with_root_and_props(root, Props { fixtures }).render()))
}

#[derive(Properties)]
struct Props {
    fixtures: &'static [Fixture],
}

impl PartialEq for Props {
    fn eq(&self, other: &Self) -> bool {
        std::ptr::eq(self.fixtures, other.fixtures)
    }
}

/// Replaces `App`. It omits the hooks for the URL and the browser's storage, through which tests would affect each
/// other.
#[component]
fn Root(props: &Props) -> Html {
    let page = use_reducer(|| Page::first(&Address::Workbench, false, Theme::default(), None));
    let motion = use_state(SharedMotion::default);
    let actions = use_worker(&page, &motion);
    actions.see(&page);
    use_shown_run(&actions);
    use_selection(&page, &actions);
    let content = props.fixtures.iter().map(|Fixture(draw)| draw(&page)).collect();
    with_contexts(&actions, &page, content)
}

/// Returns each action's name and keys, in the order of their table.
pub fn shortcuts() -> impl Iterator<Item = (String, &'static [&'static str])> {
    TABLE.iter().map(|row| (format!("{:?}", row.action), row.keys))
}

/// Returns the name of a key's action in the workbench, and in a story.
pub fn actions_of_key(key: &str) -> [Option<String>; 2] {
    [Layout::Workbench, Layout::Story]
        .map(|layout| Action::of_key(key, layout).map(|action| format!("{action:?}")))
}

/// Returns the keys and the description in each line of the help.
pub fn help_lines() -> Vec<(Vec<&'static str>, String)> {
    keys().map(|(caps, help)| (caps, help.to_string())).collect()
}

/// Returns the names of the actions that are enabled before the first frame.
pub fn actions_without_a_run() -> Vec<String> {
    let possible = Possible::on(&Page::default());
    let actions = TABLE.iter().map(|row| row.action).filter(|action| possible.has(*action));
    actions.map(|action| format!("{action:?}")).collect()
}
