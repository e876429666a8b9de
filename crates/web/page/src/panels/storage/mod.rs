//! The inside of a server: memory above and disk below, the log on the left and the state on the right.
//!
//! Everything is in the normal flow of its box, so no text covers another. Estimated widths only decide how many tiles
//! are drawn. In the workbench, the boxes have buttons, and a click on a title or a tile [opens](opened) its box.

#![expect(clippy::ignored_unit_patterns, reason = "`html!` generates one for each dynamic tag")]

mod arrows;
pub(crate) mod both;
mod buttons;
mod canvas;
mod database;
mod files;
mod gauge;
mod log;
pub(crate) mod opened;
mod page_tree;
mod revisions;
mod row;
mod strip;
pub(crate) mod tabs;
mod trees;

use std::rc::Rc;

use phrase::Text;
use sim_view::{Node, StateView, StorageView, WriteView};
use web_protocol::StorageStatus;
use yew::prelude::*;

use crate::actions::{Actions, browser, use_actions, use_engine};
use crate::model::inspected::Detail;
use crate::model::layout::Layout;
use crate::model::page::{Page, PageEvent};
use crate::model::view_model::Part;
use crate::panels::size::use_size;
use crate::panels::text::{ToHtml as _, within};
use crate::words::inside as words;

use canvas::{Canvas, Size};

/// The element that has the picture at each of its depths.
pub(crate) const PANEL_ID: &str = "server-panel";

#[derive(Properties, Clone, PartialEq)]
pub(crate) struct Props {
    view: Rc<StorageView>,
    /// The followed writes.
    writes: Rc<Vec<WriteView>>,
    node: Node,
    part: Part,
    /// The commit index of the running server, or of its last process. A load changes it too often to show.
    commit: Option<u64>,
    setting: Setting,
    /// The entry that a story's step is about.
    pinned: Option<u64>,
    /// Whether a workload is running.
    is_loaded: bool,
    /// Whether a crash waits for the server.
    is_armed: bool,
    /// Whether the browser stores the disks.
    is_saved: bool,
}

/// Where the picture is shown.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Setting {
    Workbench,
    /// The workbench during a crash test, whose boxes open but have no buttons.
    CrashTest,
    /// A story or Welcome.
    Guided,
    /// A lesson, beside another server.
    Paired,
}

impl Props {
    /// Returns `None` until a frame has the selected server's storage.
    pub(crate) fn of(page: &Page) -> Option<Props> {
        let (scene, server) = (page.scene.as_ref()?, page.in_panel()?);
        let layout = &page.navigation.layout;
        Some(Props {
            view: page.depth()?.storage.clone()?,
            node: server.node,
            part: Part::of(server),
            commit: scene.clients.loads.is_empty().then_some(server.commit),
            writes: scene.writes.clone(),
            setting: match (layout, &scene.crash_test) {
                (Layout::Workbench, None) => Setting::Workbench,
                (Layout::Workbench, Some(_)) => Setting::CrashTest,
                _ => Setting::Guided,
            },
            pinned: page.inspected.entry.filter(|_| *layout == Layout::Story),
            is_loaded: !scene.clients.loads.is_empty(),
            is_armed: scene.annotations.armed.contains(&server.node),
            is_saved: scene.crash_test.is_none()
                && matches!(page.storage, Some(StorageStatus::Persistent { .. })),
        })
    }
}

#[component]
pub(crate) fn Storage(props: &Props) -> Html {
    let (actions, engine, root) = (use_actions(), use_engine(), use_node_ref());
    let size = Size::of(props.setting, use_size(&root));
    let lit = use_state_eq(|| None);
    let canvas = Canvas { lit: (*lit).clone(), ..Canvas::new(props, size, engine, &actions) };
    let point = Callback::from(move |event: Event| {
        let write = event
            .target_dyn_into::<web_sys::Element>()
            .and_then(|under| under.closest("[data-write]").ok()?);
        lit.set(write.and_then(|write| write.get_attribute("data-write")));
    });
    let [state, saved] = match &props.view.state {
        StateView::Revisions(state) => {
            [revisions::index(&canvas, state), database::draw(&canvas, state)]
        }
        StateView::Trees(state) => trees::draw(&canvas, state),
    };
    let memory = if props.part == Part::New {
        [words::MEMORY[0], engine.part(Part::New)]
    } else {
        words::MEMORY
    };
    let armed = props.is_armed.then(|| within("strong", "armed", words::ARMED));
    let disk = if props.is_saved { words::SAVED_DISK } else { words::DISK };
    let class = classes!(
        "inside",
        size.class,
        canvas.links.map(|_| "linked"),
        props.part.is_gone().then_some("off")
    );
    html! {
        <div class="storage-frame">
            <div {class} ref={root} onpointerover={point.reform(Into::into)} onpointerleave={point.reform(Into::into)} onfocusin={point.reform(Into::into)}>
                <div class="band memory">{ legend(memory, armed) }{ log::memory(&canvas) }{ state }</div>
                { strip::draw(&canvas) }
                <div class="band disk">{ legend(disk, buttons::download(&canvas)) }{ log::disk(&canvas) }{ saved }</div>
            </div>
        </div>
    }
}

/// Returns a click handler that goes to another depth. Its button disappears, so the panel takes the focus.
pub(crate) fn going_to(actions: &Actions, detail: Detail) -> Callback<MouseEvent> {
    actions.clicking(move |actions| {
        let is_leaving =
            actions.page().inspected.tab != detail.panel || detail == Detail::of(detail.panel);
        actions.dispatch(PageEvent::OpenDetail(detail.clone()));
        if is_leaving {
            browser::focus_element(PANEL_ID);
            browser::reveal(".server-head");
        }
    })
}

/// Names a band, and says what a crash does to it.
fn legend([name, fate]: [Text; 2], mark: Option<Html>) -> Html {
    html! { <p class="band-name"><b>{ name.html() }</b><span>{ fate.html() }</span>{ mark }</p> }
}
