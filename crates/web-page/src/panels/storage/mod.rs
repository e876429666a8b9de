//! The inside of a server: memory above and disk below, the log on the left and the state on the right.
//!
//! The picture is one CSS grid, whose columns come from [`Picture`]. Each part is a subgrid, so a write's tiles line up.
//! In the workbench, a click on a part or tile is a shortcut to a panel that the tabs also open.

mod arrows;
pub(crate) mod both;
mod log;
mod parts;
mod revisions;
mod startup;
pub(crate) mod tabs;
mod trees;

use std::rc::Rc;

use phrase::Text;
use sim_view::{StateView, StorageView, WriteView};
use wasm_bindgen::JsCast;
use web_sys::HtmlElement;
use yew::prelude::*;

use crate::actions::{browser, use_actions, use_engine};
use crate::model::layout::Layout;
use crate::model::page::Page;
use crate::model::storage::{Columns, Picture};
use crate::model::view_model::Part;
use crate::panels::size::use_size;
use crate::panels::text::ToHtml as _;
use crate::words::inside as words;

use parts::Canvas;
use startup::Startup;

#[derive(Properties, Clone, PartialEq)]
pub(crate) struct Props {
    view: Rc<StorageView>,
    writes: Rc<Vec<WriteView>>,
    /// The server's number and role.
    server: (u32, Part),
    /// Whether a workload is running.
    is_loaded: bool,
    /// Whether a click opens a detailed panel.
    has_links: bool,
    /// Whether a lesson shows it beside another server.
    is_paired: bool,
}

impl Props {
    /// Returns `None` until a frame has the selected server's storage.
    pub(crate) fn of(page: &Page) -> Option<Props> {
        let (scene, server) = (page.scene.as_ref()?, page.looked_at()?);
        Some(Props {
            view: page.depth()?.storage.clone()?,
            writes: scene.writes.clone(),
            server: (server.node.0, Part::of(server)),
            is_loaded: !scene.clients.loads.is_empty(),
            has_links: page.navigation.layout == Layout::Workbench,
            is_paired: false,
        })
    }
}

/// A size of the picture, as in `storage.css`.
struct Size {
    class: &'static str,
    /// The least width in pixels.
    from: f64,
    font: f64,
    /// The ems that the margins, the labels and the key names take.
    fixed: f64,
}

const SIZES: [Size; 3] = [
    Size { class: "large", from: 900.0, font: 16.0, fixed: 18.5 },
    Size { class: "medium", from: 460.0, font: 13.0, fixed: 7.4 },
    Size { class: "tight", from: 0.0, font: 11.0, fixed: 6.4 },
];

/// Two servers share a projector's width, and keep the text of the large size.
const PAIRED: Size = Size { class: "paired", from: 500.0, font: 16.0, fixed: 5.4 };

#[component]
pub(crate) fn Storage(props: &Props) -> Html {
    let (actions, engine, root) = (use_actions(), use_engine(), use_node_ref());
    let (width, _) = use_size(&root);
    let mut sizes = props.is_paired.then_some(&PAIRED).into_iter().chain(&SIZES);
    let size = sizes.find(|size| width >= size.from).unwrap_or(&SIZES[2]);
    let ems = (width / size.font - size.fixed).max(1.0);
    let picture = Picture::new(&props.view, &props.writes, ems, props.is_loaded);
    let (placed, template) = (root.clone(), template(&picture));
    use_effect(move || placed.cast::<HtmlElement>().iter().for_each(|root| place(root, &template)));

    let actions = props.has_links.then_some(&actions);
    let canvas = Canvas {
        picture: &picture,
        writes: &props.writes,
        consensus: engine.facts.consensus,
        actions,
    };
    let state = match &picture.view.state {
        StateView::Revisions(state) => revisions::draw(&canvas, state),
        StateView::Trees { memory, snapshot } => {
            trees::draw(&canvas, memory.as_ref(), snapshot.as_ref())
        }
    };
    let (node, part) = props.server;
    let class = classes!(
        "inside",
        size.class,
        props.has_links.then_some("linked"),
        (!part.is_up()).then_some("off"),
        canvas.wraps().then_some("wraps")
    );
    html! {
        <div class="storage-frame">
            if props.has_links {
                <Startup key={node} view={props.view.clone()} is_up={part.is_up()} write={props.writes.last().map(|write| write.request)} />
            }
            <div {class} ref={root}>
                { band("memory", words::MEMORY) }
                { band("cache", words::NOT_SYNCED) }
                { band("disk", words::DISK) }
                { log::draw(&canvas) }
                { state }
                <div class="arrows">{ arrows::draw(&canvas) }</div>
            </div>
        </div>
    }
}

fn band(class: &'static str, [name, fate]: [Text; 2]) -> Html {
    html! { <p class={classes!("band", class)}><b>{ name.html() }</b><span>{ fate.html() }</span></p> }
}

/// Writes the grid's columns. Each line of a side has the side's name.
fn template(picture: &Picture) -> String {
    let side = |name: &str, columns: &Columns| {
        let tracks: Vec<String> =
            columns.widths.iter().map(|ems| format!("minmax(0, {ems:.2}fr)")).collect();
        format!("[{name}] {} [{name} {name}-last]", tracks.join(&format!(" [{name}] ")))
    };
    let (log, state) = (side("log", &picture.log), side("state", &picture.state));
    format!(
        "var(--gutter) [left-start] var(--pad) {log} var(--pad) [left-end] var(--between) \
         [right-start] var(--pad) [names] var(--names) {state} var(--pad) [right-end] var(--rim)"
    )
}

/// Applies the columns. The page's security policy forbids the `style` attribute.
fn place(root: &HtmlElement, template: &str) {
    browser::set_style(root, "grid-template-columns", template);
    let Ok(placed) = root.query_selector_all("[data-at]") else { return };
    for node in (0..placed.length()).filter_map(|at| placed.item(at)) {
        let element: HtmlElement = node.unchecked_into();
        browser::set_style(
            &element,
            "grid-column",
            &element.get_attribute("data-at").unwrap_or_default(),
        );
    }
}
