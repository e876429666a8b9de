//! Mounts components without a layout, for `crates/dev/wasm-tests/tests/page`.
//!
//! This module is not behind `cfg(test)` or a feature, because either would compile the crate a second time. The web
//! app never calls it, so the linker drops it.

use web_sys::Element;
use yew::AppHandle;
use yew::prelude::*;

use crate::actions::use_shown_run;
use crate::app::{use_selection, use_worker, with_contexts};
use crate::model::address::Address;
use crate::model::page::{Page, Theme};
use crate::panels::cluster_view::motion::SharedMotion;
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
