//! Draws the log files or the database of an opened data directory with a server's pictures.

use std::rc::Rc;

use sim_view::{Node, StateView, StorageView};
use yew::prelude::*;

use crate::actions::use_actions;
use crate::model::inspected::Detail;
use crate::model::view_model::Part;
use crate::panels::size::use_size;
use crate::panels::storage::canvas::{Canvas, Size};
use crate::panels::storage::page_tree::Drawing;
use crate::panels::storage::{self, Setting, page_file};
use crate::panels::text::ToHtml as _;
use crate::words::{self, EngineText};

use super::magnified::Selected;
use super::{database, files, log};

#[derive(Properties, PartialEq)]
pub(crate) struct Props {
    /// The log files, or else a database.
    pub(crate) view: Rc<StorageView>,
    pub(crate) engine: &'static EngineText,
    /// Receives the record or page that the user clicks.
    pub(crate) open: Callback<Detail>,
}

#[component]
pub(crate) fn Files(Props { view, engine, open }: &Props) -> Html {
    let (actions, root) = (use_actions(), use_node_ref());
    let size = Size::of(use_size(&root));
    let props = storage::Props::apart(view.clone(), Node(1), Part::Down, Setting::Guided);
    let canvas = &Canvas { directory: Some(open), ..Canvas::new(&props, size, engine, &actions) };
    let StateView::Revisions(state) = &view.state else { return Html::default() };
    html! {
        <section
            class={classes!("opened-box", "on-disk", "directory", size.class)}
            ref={root}
            aria-label={words::DIRECTORY.spoken()}
        >
            if let Some(tree) = &state.tree {
                { Drawing { canvas, tree, width: size.opened_ems(), is_small: true }.draw() }
                { page_file::draw(canvas, state, tree, true) }
                if let Some(damage) = &tree.damage {
                    <p class="note broken">{ damage.html() }</p>
                }
                { database::legend(state, tree) }
            } else {
                { files::logs(canvas) }
                { Selected::of(canvas).map(|selected| selected.draw()) }
                { log::legend(canvas) }
            }
        </section>
    }
}
