//! The inside of a server: memory above and disk below, the log on the left and the state on the right.
//!
//! Everything is in the normal flow of its box, so no text covers another. Estimated widths only decide how many tiles
//! are drawn, and how many columns each gets. In the workbench, the boxes have buttons, and a click on a title or a
//! tile [opens](opened) its box.
//!
//! The overview and its opened boxes read one `StorageView`, so they agree at every stage. A tile has its value's color
//! in the run's `Palette`, so a reload does not change it.

#![expect(clippy::ignored_unit_patterns, reason = "`html!` generates one for each dynamic tag")]

pub(crate) mod both;
pub(super) mod buttons;
mod canvas;
mod cells;
mod database;
mod log;
mod log_headings;
mod not_synced;
pub(crate) mod opened;
mod page_file;
mod page_tree;
mod revisions;
mod row;
mod sequence;
mod snapshots;
pub(crate) mod tabs;
mod trees;
mod wal;

use std::rc::Rc;

use phrase::Text;
use sim_view::{Mark, Node, Palette, Place, StateView, StorageView, WriteView};
use web_protocol::StorageStatus;
use yew::prelude::*;

use crate::actions::{Actions, browser, use_actions, use_engine};
use crate::model::inspected::{Detail, Panel, RecordPick};
use crate::model::layout::Layout;
use crate::model::page::{Page, PageEvent};
use crate::model::view_model::Part;
use crate::panels::size::use_size;
use crate::panels::text::{ToHtml as _, around, within};
use crate::words::inside as words;

use canvas::{Canvas, Size};

/// The element that has the picture at each of its depths.
pub(crate) const PANEL_ID: &str = "server-panel";

#[derive(Properties, Clone, PartialEq)]
#[expect(clippy::struct_excessive_bools, reason = "they are independent")]
pub(crate) struct Props {
    view: Rc<StorageView>,
    /// The followed writes.
    writes: Rc<Vec<WriteView>>,
    palette: Palette,
    node: Node,
    part: Part,
    /// The commit index of the running server, or of its last process. A load changes it too often to show.
    commit: Option<u64>,
    setting: Setting,
    /// Whether the user goes through the stages of a step.
    has_stages: bool,
    /// The boxes that the stage or the story's step is about.
    places: Vec<Place>,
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
            commit: (!scene.clients.has_load).then_some(server.commit),
            writes: scene.writes.clone(),
            palette: scene.annotations.palette.clone(),
            setting: match (layout, &scene.crash_test) {
                (Layout::Workbench, None) => Setting::Workbench,
                (Layout::Workbench, Some(_)) => Setting::CrashTest,
                _ => Setting::Guided,
            },
            has_stages: page.view().is_some(),
            places: places(page, server.node),
            pinned: page.inspected.entry.filter(|_| *layout == Layout::Story),
            is_loaded: scene.clients.has_load,
            is_armed: scene.annotations.armed.contains(&server.node),
            is_saved: scene.crash_test.is_none()
                && matches!(page.storage, Some(StorageStatus::Persistent { .. })),
        })
    }

    /// Returns the props of a picture that is not of the open run.
    fn apart(view: Rc<StorageView>, node: Node, part: Part, setting: Setting) -> Props {
        Props {
            view,
            writes: Rc::default(),
            palette: Palette::default(),
            node,
            part,
            commit: None,
            setting,
            has_stages: false,
            places: Vec::new(),
            pinned: None,
            is_loaded: false,
            is_armed: false,
            is_saved: false,
        }
    }
}

/// Returns the boxes of a server that a story's step or the stage on screen is about.
fn places(page: &Page, node: Node) -> Vec<Place> {
    if page.navigation.layout == Layout::Story && !page.reads_run() {
        let focus = page.narration().filter(|_| page.story.has_arrived());
        return focus
            .iter()
            .flat_map(|story| &story.staging.focus)
            .filter_map(|word| in_focus(word))
            .collect();
    }
    let scene = page.scene.as_ref().filter(|scene| scene.crash_test.is_none());
    let stage = scene
        .and_then(|scene| scene.action.stage.as_ref())
        .filter(|(_, stage)| stage.node == Some(node));
    stage.map_or_default(|(_, stage)| stage.places.clone())
}

/// Returns the box of a word in a story's `focus` clause.
fn in_focus(word: &str) -> Option<Place> {
    Some(match word {
        "raft-log" | "sentinel" => Place::Log,
        "index" | "batch" => Place::State,
        "WAL" => Place::Wal,
        "snapshot" | "limit" => Place::Snapshots,
        "database" => Place::Database,
        _ => return None,
    })
}

#[component]
pub(crate) fn Storage(props: &Props) -> Html {
    let (actions, engine, root) = (use_actions(), use_engine(), use_node_ref());
    let size = Size::of(use_size(&root));
    let lit = use_state_eq(|| None);
    let canvas = Canvas { lit: (*lit).clone(), ..Canvas::new(props, size, engine, &actions) };
    let point = Callback::from(move |event: Event| {
        let write = event
            .target_dyn_into::<web_sys::Element>()
            .and_then(|under| under.closest("[data-write]").ok()?);
        lit.set(write.and_then(|write| write.get_attribute("data-write")));
    });
    let [log, state, files, saved] = boxes(&canvas);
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
        (!canvas.is_raft()).then_some("of-tree"),
        (size.spare_lines > 0).then_some("tall"),
        matches!(props.setting, Setting::Guided | Setting::Paired).then_some("guided"),
        canvas.links.map(|_| "linked"),
        props.part.is_gone().then_some("off")
    );
    html! {
        <div class="storage-frame" ref={root}>
            <div
                {class}
                onpointerover={point.reform(Into::into)}
                onpointerleave={point.reform(Into::into)}
                onfocusin={point.reform(Into::into)}
            >
                <div class="band memory">{ legend(memory, armed) }{ log }{ state }</div>
                { not_synced::draw(&canvas) }
                <div class="band disk">{ legend(disk, None) }{ files }{ saved }</div>
            </div>
        </div>
    }
}

/// Draws the left and the right side of the memory, and then of the disk.
fn boxes(canvas: &Canvas<'_>) -> [Html; 4] {
    let stack = |upper, lower| around("div", "boxes", vec![upper, lower]);
    let (log, wal, snapshots) = (log::memory(canvas), wal::draw(canvas), snapshots::draw(canvas));
    match &canvas.view.state {
        StateView::Revisions(state) => [
            log,
            revisions::index(canvas, state),
            stack(wal, snapshots),
            database::draw(canvas, state),
        ],
        StateView::Trees(state) => {
            // Only a stage shows anything in the buffer.
            let log = if canvas.props.has_stages { stack(log, log::buffer(canvas)) } else { log };
            [log, trees::draw(canvas, state), wal, snapshots]
        }
    }
}

/// Returns the class of a mark.
fn look(mark: Mark) -> &'static str {
    match mark {
        Mark::Free => "is-free",
        Mark::Removed => "is-removed",
        Mark::Durable => "is-durable",
        Mark::Changed => "is-changed",
        Mark::Unsynced => "is-unsynced",
        Mark::Lost => "is-lost",
        Mark::Damaged => "is-damaged",
    }
}

/// Selects the record at a byte of a log file.
fn record_at(segment: u64, offset: u64) -> Detail {
    Detail { record: Some(RecordPick { segment, offset }), ..Detail::of(Panel::Wal) }
}

/// Returns a click handler that goes to another depth.
pub(crate) fn going_to(actions: &Actions, detail: Detail) -> Callback<MouseEvent> {
    opener(actions).reform(move |_| detail.clone())
}

/// Returns what goes to another depth. The clicked button disappears, so the panel takes the focus.
fn opener(actions: &Actions) -> Callback<Detail> {
    let actions = actions.clone();
    Callback::from(move |detail: Detail| {
        let is_leaving =
            actions.page().inspected.tab != detail.panel || detail == Detail::of(detail.panel);
        actions.dispatch(PageEvent::OpenDetail(detail));
        if is_leaving {
            browser::focus_element(PANEL_ID);
            browser::reveal(".server-head");
        }
    })
}

/// Names a band, and says what a crash does to it.
fn legend([name, fate]: [Text; 2], mark: Option<Html>) -> Html {
    html! {
        <p class="band-name">
            <b>{ name.html() }</b>
            <span>{ fate.html() }</span>
            { mark }
        </p>
    }
}
