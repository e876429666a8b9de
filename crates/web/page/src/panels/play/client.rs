//! The client bar: a key, a value, and the buttons that send them to the cluster.

use sim_view::{Node, Task};
use web_sys::{Element, HtmlInputElement};
use yew::prelude::*;

use crate::actions::{Actions, browser, use_actions, use_engine};
use crate::model::following::View;
use crate::model::over_time::Choice;
use crate::model::page::{Page, PageEvent};
use crate::panels::menu::{item, menu};
use crate::panels::text::ToHtml as _;
use crate::words::{disk, inside, over_time, play};

/// The values that *Write* fills in, in turn. Each has its own color.
const VALUES: [&str; 6] = ["cat", "dog", "fox", "owl", "cow", "elk"];

#[derive(Properties, PartialEq)]
pub(crate) struct Props {
    /// The value that the servers show.
    stored: Option<String>,
    /// The server that the client talks to, instead of the leader.
    server: Option<Node>,
    /// The servers that it could talk to.
    choices: Vec<Node>,
}

impl Props {
    pub(crate) fn of(page: &Page) -> Props {
        let mut values =
            page.scene.iter().flat_map(|scene| scene.annotations.values.iter().flatten());
        Props {
            stored: values.next().map(|value| value.text.clone()),
            server: page.client_server(),
            choices: if page.servers.len() > 1 { super::servers::listed(page) } else { Vec::new() },
        }
    }
}

#[component]
pub(crate) fn Client(Props { stored, server, choices }: &Props) -> Html {
    let (actions, engine, key, value) =
        (use_actions(), use_engine(), use_node_ref(), use_node_ref());
    // The fields own their text, so that a frame never overwrites what the user types.
    use_effect_with((key.clone(), value.clone(), engine.first_key), |(key, value, first_key)| {
        fill(key, first_key);
        fill(value, VALUES[0]);
    });
    // After a reload or Undo, a second write of the stored value could not be told from the first.
    use_effect_with((value.clone(), stored.clone()), |(field, stored)| {
        let is_typing = field.cast::<Element>() == browser::document().active_element();
        let is_offered = |value: &&str| VALUES.contains(value) && *value == text(field);
        if let Some(value) = stored.as_deref().filter(is_offered).filter(|_| !is_typing) {
            fill(field, after(value));
        }
    });
    let of_key = |task: fn(String) -> Task| {
        let key = key.clone();
        actions.clicking(move |actions| actions.start(task(text(&key))))
    };
    let write = {
        let (actions, key, field) = (actions.clone(), key.clone(), value.clone());
        move |event: SubmitEvent| {
            event.prevent_default();
            let value = text(&field);
            // The next click may come before the reply, and must write another value.
            fill(&field, after(&value));
            let (task, field) =
                (Task::Write { key: text(&key), value: value.clone() }, field.clone());
            actions.start_or_else(task, move || {
                if VALUES.contains(&text(&field).as_str()) {
                    fill(&field, &value);
                }
            });
        }
    };
    let field = |place: &NodeRef, label: phrase::Text| {
        html! {
            <input
                ref={place}
                aria-label={label.spoken()}
                autocomplete="off"
                autocapitalize="off"
                autocorrect="off"
                spellcheck="false"
            />
        }
    };
    let [key_name, value_name] = play::fields(engine.facts.consensus);
    let of_both = |task: fn(String, String) -> Task| {
        let (key, value) = (key.clone(), value.clone());
        actions.clicking(move |actions| actions.start(task(text(&key), text(&value))))
    };
    let [watch, write_owned, write_two] = play::requests(engine.facts.consensus);
    let mut more = vec![
        item("", play::DELETE, Some(of_key(Task::Delete))),
        item("", disk::WRITE_DISTINCT, Some(of_key(Task::WriteDistinct))),
        item("", watch, Some(of_key(Task::Watch))),
        item("", write_owned, Some(of_both(|key, value| Task::WriteOwned { key, value }))),
        item("", write_two, Some(of_both(|key, value| Task::WriteTwo { key, value }))),
        item("", over_time::STEADY_LOAD, Some(actions.clicking(open_load_form))),
    ];
    more.extend(choices.iter().map(|&node| {
        let choose = actions.dispatching(move |_| PageEvent::Prompt(Some(node)));
        item("", play::talk_to(node), (*server != Some(node)).then_some(choose))
    }));
    html! {
        <div class="play-client" role="group" aria-label={inside::CLIENT.spoken()}>
            <form onsubmit={write}>
                { field(&key, key_name) }
                { "=" }
                { field(&value, value_name) }
                <button class="strong">{ play::WRITE.html() }</button>
            </form>
            <button onclick={of_key(Task::Read)}>{ play::READ.html() }</button>
            <button title={play::WRITE_MANY_TITLE.spoken()} onclick={of_key(Task::WriteMany)}>
                { play::WRITE_MANY.html() }
            </button>
            { menu("client-menu", "", Some(play::MORE_CLIENT), "•••".into(), more) }
            if let Some(node) = server {
                <p class="pinned">
                    { play::talks_to(*node) }
                    <button onclick={actions.dispatching(|_| PageEvent::Prompt(None))}>
                        { play::TALK_TO_LEADER.html() }
                    </button>
                </p>
            }
        </div>
    }
}

fn text(field: &NodeRef) -> String {
    field.cast::<HtmlInputElement>().map_or_default(|field| field.value())
}

fn fill(field: &NodeRef, text: &str) {
    field.cast::<HtmlInputElement>().iter().for_each(|field| field.set_value(text));
}

fn after(value: &str) -> &'static str {
    VALUES[VALUES.iter().position(|own| *own == value).map_or(0, |at| (at + 1) % VALUES.len())]
}

fn open_load_form(actions: &Actions) {
    actions.dispatch(PageEvent::View(View::OverTime));
    actions.dispatch(PageEvent::OverTime(Choice::Form(true)));
}
