//! The tabs of a directory with Kubernetes data. The decoder lays them out; this module draws its elements and sends the
//! user's actions back.

use std::rc::Rc;

use sim_view::Window;
use wasm_bindgen::JsCast;
use web_sys::{HtmlElement, HtmlInputElement};
use yew::prelude::*;

use crate::actions::{Actions, browser, files, use_actions};
use crate::model::directory::Kubernetes;
use crate::panels::tabs::go_along;
use crate::panels::text::{ToHtml as _, around, slotted, with_code, within};
use crate::words;
use web_protocol::decoder::{OPEN, Overview, SCROLL, Tab};
use web_protocol::directory::Diagnosis;
use web_protocol::element::{ACTION, Element, GROW, OBJECT};

/// Draws the Objects or Compare tab, or the decoder's part of the Overview tab.
pub(super) fn tab(kubernetes: &Rc<Kubernetes>, tab: Tab, object: &str) -> Html {
    html! {
        <Screen key={tab as u8} {tab} object={object.to_owned()} kubernetes={kubernetes.clone()} />
    }
}

/// Draws the verdict on files that are intact for etcd, or still being checked.
pub(super) fn verdict(
    actions: &Actions,
    overview: &Overview,
    diagnosis: Option<&Diagnosis>,
) -> Html {
    let problem = within("span", "broken", overview.problem.html());
    let headline = match (diagnosis, overview.errors) {
        (None, 0) => within("span", "quiet", words::VERIFYING),
        (None, _) => slotted(&words::verifying_with_problem(), problem),
        (Some(diagnosis), 0) => diagnosis.headline.html(),
        (Some(_), _) => slotted(&words::intact_with_problem(), problem),
    };
    let served = diagnosis.map(|diagnosis| with_code(&diagnosis.explanation.spoken()));
    let explanation =
        vec![within("span", "", served.unwrap_or_default()), overview.consequence.html()];
    let sentences = vec![within("h1", "", headline), around("p", "", explanation)];
    let facts = draw(actions, Tab::Overview, &overview.facts);
    html! { <div class="verdict" aria-live="polite">{ around("div", "", sentences) }{ facts }</div> }
}

#[derive(Properties, PartialEq)]
struct Props {
    tab: Tab,
    /// The key of the object that the address names, or nothing.
    object: String,
    kubernetes: Rc<Kubernetes>,
}

#[component]
fn Screen(props: &Props) -> Html {
    let (actions, root) = (use_actions(), use_node_ref());
    let (tab, kubernetes) = (props.tab, &props.kubernetes);
    let is_new = use_mut_ref(|| true).replace(false);
    if is_new {
        actions.directory_viewer().decode(tab, "", &"".into());
    }
    {
        let (viewer, screen) = (actions.directory_viewer().clone(), kubernetes.screen.clone());
        use_effect_with(props.object.clone(), move |key| {
            let shown = screen.as_ref().and_then(|it| it.attribute(OBJECT));
            if !key.is_empty() && shown.is_none_or(|shown| shown.english() != key) {
                viewer.decode(tab, OPEN, &key.into());
            }
        });
    }
    {
        let root = root.clone();
        use_effect(move || root.cast::<HtmlElement>().iter().for_each(finish));
    }
    let shown = match tab {
        Tab::Overview => kubernetes.overview.as_ref().map(|overview| &overview.body),
        Tab::Objects | Tab::Compare => kubernetes.screen.as_deref(),
    };
    let content = match (&kubernetes.failure, shown) {
        (Some(why), _) => super::error(&words::objects_unreadable(why)),
        (None, Some(element)) => draw(&actions, tab, element),
        (None, None) => progress(kubernetes.progress),
    };
    let (typing, changing) = (actions.clone(), actions.clone());
    let oninput =
        Callback::from(move |event: InputEvent| send(&typing, tab, &event, "[type=search]"));
    let onchange = Callback::from(move |event: Event| {
        send(&changing, tab, &event, "input:not([type=search]), select");
    });
    let onclick = Callback::from(move |event: MouseEvent| send(&actions, tab, &event, "button"));
    html! {
        <div
            class="kubernetes"
            ref={root}
            {onclick}
            {oninput}
            {onchange}
            onkeydown={|event| go_along(&event)}
        >
            { content }
            <p class="toast" role="status">{ kubernetes.copied.html() }</p>
        </div>
    }
}

fn progress(percent: Option<u32>) -> Html {
    let Some(percent) = percent else { return Html::default() };
    let bar = html! { <progress max="100" value={percent.to_string()} /> };
    around("label", "decoding", vec![words::READING_OBJECTS.html(), bar])
}

/// Applies the sizes of bars and tiles. Also keeps the focus in the tab when the focused button has disappeared.
fn finish(root: &HtmlElement) {
    let Ok(growing) = root.query_selector_all("[data-grow]") else { return };
    for node in (0..growing.length()).filter_map(|at| growing.item(at)) {
        let element: HtmlElement = node.unchecked_into();
        browser::set_style(&element, "flex-grow", &element.get_attribute(GROW).unwrap_or_default());
    }
    if browser::find(".reading:focus-within, .top:focus-within, [inert].screen").is_none() {
        // Focusing an attached element cannot fail.
        let _ = browser::find(".reading-body").map(|tab| tab.focus());
    }
}

/// Sends the action of the control in which an event occurred.
fn send(actions: &Actions, tab: Tab, event: &Event, controls: &str) {
    let Ok(Some(control)) = event.target_unchecked_into::<HtmlElement>().closest(controls) else {
        return;
    };
    // Buttons and drop-down lists have a `value` too.
    let control: HtmlInputElement = control.unchecked_into();
    match (control.get_attribute(ACTION), control.files().as_ref().and_then(files::selection)) {
        (Some(action), None) => {
            actions.directory_viewer().decode(tab, &action, &control.value().into());
        }
        (Some(action), Some((_, files))) => {
            actions.directory_viewer().decode(tab, &action, &files[0].1);
            // The user may correct the file, and choose it again.
            control.set_value("");
        }
        (None, Some((name, files))) => actions.directory_viewer().compare(&name, &files),
        (None, None) => {}
    }
}

fn draw(actions: &Actions, tab: Tab, element: &Element) -> Html {
    let viewer = actions.directory_viewer().clone();
    let scroll = Callback::from(move |Window { first, rows }| {
        viewer.decode(tab, SCROLL, &format!("{first} {rows}").into());
    });
    super::element::draw(element, &scroll)
}
