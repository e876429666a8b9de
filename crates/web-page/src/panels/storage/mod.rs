//! The inside of a server: memory above and disk below, the log on the left and the state on the right.
//!
//! Everything is in the normal flow of its box, so no text covers another. Estimated widths only decide how many tiles
//! are drawn. In the workbench, the boxes have buttons, and a click on a tile is a shortcut to a detailed panel.

mod arrows;
pub(crate) mod both;
mod buttons;
mod canvas;
mod gauge;
mod log;
mod revisions;
mod row;
mod strip;
pub(crate) mod tabs;
mod trees;

use std::rc::Rc;

use phrase::Text;
use sim_view::{Node, StateView, StorageView};
use web_protocol::StorageStatus;
use yew::prelude::*;

use crate::actions::{use_actions, use_engine};
use crate::model::layout::Layout;
use crate::model::page::Page;
use crate::model::view_model::Part;
use crate::panels::size::use_size;
use crate::panels::text::{ToHtml as _, within};
use crate::words::inside as words;

use canvas::{Canvas, Size};

#[derive(Properties, Clone, PartialEq)]
pub(crate) struct Props {
    view: Rc<StorageView>,
    node: Node,
    part: Part,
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
    /// A story, Welcome or a crash test.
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
            setting: if *layout == Layout::Workbench && scene.crash_test.is_none() {
                Setting::Workbench
            } else {
                Setting::Guided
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
    let actions = (props.setting == Setting::Workbench).then_some(&actions);
    let canvas =
        Canvas { props, view: &props.view, size, consensus: engine.facts.consensus, actions };
    let [state, saved] = match &props.view.state {
        StateView::Revisions(state) => revisions::draw(&canvas, state),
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
        actions.map(|_| "linked"),
        props.part.is_gone().then_some("off")
    );
    html! {
        <div class="storage-frame">
            <div {class} ref={root}>
                <div class="band memory">{ legend(memory, armed) }{ log::memory(&canvas) }{ state }</div>
                { strip::draw(&canvas) }
                <div class="band disk">{ legend(disk, None) }{ log::disk(&canvas) }{ saved }</div>
            </div>
        </div>
    }
}

/// Names a band, and says what a crash does to it.
fn legend([name, fate]: [Text; 2], mark: Option<Html>) -> Html {
    html! { <p class="band-name"><b>{ name.html() }</b><span>{ fate.html() }</span>{ mark }</p> }
}
