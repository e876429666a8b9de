//! The Directory layout: choosing files, and the tabs of an open directory. It fills the window below the top bar, while
//! the cluster keeps running behind it.

mod element;
mod keys;
mod kubernetes;
mod nodes;
mod overview;
mod pages;
mod records;
mod rewrite;

use std::rc::Rc;

use crate::actions::{Actions, files, navigation, use_actions};
use crate::model::directory::{Directory, Look, Reading, ReadingEvent};
use crate::words;
use phrase::{Phrase, Text};
use wasm_bindgen::JsCast;
use web_protocol::decoder::Tab;
use web_protocol::directory::{Question, Server};
use web_protocol::element::Element;
use web_protocol::quantity::count;
use web_sys::{HtmlElement, HtmlInputElement};
use yew::prelude::*;

use super::glyph::Icon;
use super::text::{ToHtml as _, around, button, with_code, within};

#[derive(Properties, PartialEq)]
pub(crate) struct Props {
    pub(crate) reading: Rc<Reading>,
}

/// Draws the layout, which takes the focus when it appears.
#[component]
pub(crate) fn ReadingCard(props: &Props) -> Html {
    let actions = use_actions();
    let screen = use_node_ref();
    let covers = props.reading.covers();
    {
        let screen = screen.clone();
        use_effect_with(covers, move |_| {
            if let Some(screen) = screen.cast::<HtmlElement>() {
                // Focusing an attached element cannot fail.
                let _ = screen.focus();
            }
        });
    }
    let label = match &*props.reading {
        Reading::Closed => return html! {},
        Reading::Open(directory) => directory.description.name.clone(),
        Reading::Choosing | Reading::Opening(_) | Reading::Refused(..) | Reading::Several(..) => {
            words::OPEN_CARD.to_string()
        }
    };
    let inside = match &*props.reading {
        Reading::Closed => html! {},
        Reading::Choosing => waiting(&actions, words::OPEN_CARD, &choice(&actions)),
        Reading::Opening(name) => waiting(
            &actions,
            words::OPENING_FILE,
            &html! { <p role="status">{ format!("{name} …") }</p> },
        ),
        Reading::Refused(name, why) => {
            waiting(&actions, words::OPEN_REFUSED, &refused(&actions, name, why))
        }
        Reading::Several(name, folders, members) => waiting(
            &actions,
            words::OPEN_SEVERAL,
            &several(&actions, name, folders, members.as_ref()),
        ),
        Reading::Open(directory) => open(&actions, directory),
    };
    html! {
        <section class="reading" ref={screen} aria-label={label} tabindex="-1">
            { inside }
            { around("p", "privacy", vec![within("b", "", words::PRIVATE), within("span", "", words::PRIVATE_TEXT)]) }
        </section>
    }
}

/// Draws a button whose label is hidden on narrow screens.
fn icon_button(icon: Icon, word: Text, onclick: Callback<MouseEvent>) -> Html {
    html! {
        <button class="plain" aria-label={word.spoken()} {onclick}>
            { icon.draw() }
            { within("span", "word", word) }
        </button>
    }
}

fn close(actions: &Actions) -> Html {
    icon_button(
        Icon::Close,
        words::BACK_TO_CLUSTER,
        actions.clicking(|actions| actions.directory_viewer().close()),
    )
}

fn boot(actions: &Actions, class: &'static str) -> Html {
    button(class, words::BOOT, actions.clicking(|actions| actions.directory_viewer().boot(None)))
}

fn rehearse(actions: &Actions, server: Server, class: &'static str) -> Html {
    let open = actions.clicking(|actions| actions.directory_viewer().ask(Question::Backup));
    html! {
        if server == Server::Etcd {
            { button(class, words::REHEARSE, open) }
        }
    }
}

fn error(why: &Phrase) -> Html {
    html! { <p class="fatal" role="alert">{ with_code(&why.spoken()) }</p> }
}

fn waiting(actions: &Actions, title: Text, inside: &Html) -> Html {
    let card = around("div", "reading-card", vec![within("h1", "", title), inside.clone()]);
    html! {
        <>
            { within("div", "reading-head", close(actions)) }
            { within("div", "reading-body", card) }
        </>
    }
}

fn refused(actions: &Actions, name: &str, why: &Phrase) -> Html {
    let why = why.spoken();
    // The directory viewer's own errors begin with the name too.
    let why = why
        .strip_prefix(name)
        .and_then(|rest| rest.strip_prefix(words::COLON.spoken()))
        .unwrap_or(&why);
    html! {
        <>
            <p class="fatal" role="alert">
                <b>{ format!("✗ {name}{}", words::COLON) }</b>
                { with_code(why) }
            </p>
            { choice(actions) }
        </>
    }
}

/// Lets the user pick one of several data directories in the selection.
fn several(
    actions: &Actions,
    name: &str,
    folders: &[String],
    members: Option<&Result<Vec<Element>, Phrase>>,
) -> Html {
    let choice = |folder: &String| {
        let (viewer, chosen) = (actions.directory_viewer().clone(), folder.clone());
        let open = Callback::from(move |_| viewer.open_folder(&chosen));
        html! { <button class="choice" onclick={open}>{ folder.trim_end_matches('/') }</button> }
    };
    let choices = around("div", "choices", folders.iter().map(choice).collect());
    let choices = match members {
        None => vec![choices, within("p", "", words::COMPARING_MEMBERS)],
        Some(Err(why)) => vec![choices, error(why)],
        Some(Ok(members)) if members.is_empty() => vec![choices],
        Some(Ok(members)) => vec![element::draw_all(members)],
    };
    html! {
        <>
            { within("p", "", words::several(name, folders.len())) }
            <div class="member-list" onclick={overview::follow_link(actions)} aria-live="polite">
                { Html::from_iter(choices) }
            </div>
            { within("div", "choices", boot(actions, "choice")) }
        </>
    }
}

/// Draws the switch for Secrets and passwords, above the tabs that show stored bytes.
fn secrets(actions: &Actions, directory: &Directory) -> Html {
    let has_records = directory.description.records.is_some_and(|total| total > 0);
    let shows_bytes = matches!(directory.look, Look::Keys | Look::Pages)
        || directory.look == Look::Records && has_records;
    if !shows_bytes {
        return Html::default();
    }
    let (class, (state, label)) = if directory.is_revealed {
        ("secrets revealed", words::SECRETS_REVEALED)
    } else {
        ("secrets", words::SECRETS_MASKED)
    };
    let questions = directory.toggle_secrets();
    let toggle = actions.clicking(move |actions| {
        for question in &questions {
            actions.directory_viewer().ask(question.clone());
        }
    });
    around("p", class, vec![within("span", "", state), button("", label, toggle)])
}

fn choice(actions: &Actions) -> Html {
    let chosen = |actions: &Actions| {
        let viewer = actions.directory_viewer().clone();
        Callback::from(move |event: Event| {
            let input =
                event.target().and_then(|target| target.dyn_into::<HtmlInputElement>().ok());
            if let Some(files) = input.and_then(|input| input.files()) {
                files::open_list(&viewer, &files);
            }
        })
    };
    html! {
        <>
            <p>{ words::OPEN_TEXT.html() }</p>
            <div class="choices">
                <label class="choice strong">
                    { words::OPEN_FILE }
                    <input type="file" class="only-heard" onchange={chosen(actions)} />
                </label>
                <label class="choice">
                    { words::OPEN_FOLDER }
                    <input
                        type="file"
                        class="only-heard"
                        webkitdirectory=true
                        onchange={chosen(actions)}
                    />
                </label>
            </div>
            <p>{ words::SAMPLES_TEXT.html() }</p>
            { for words::SAMPLE_ENGINES.into_iter().map(|engine| samples(actions, engine, &words::SAMPLE_STATES)) }
            { samples(actions, ("kubernetes", "Kubernetes"), &[("snapshot", words::KUBERNETES_SAMPLE)]) }
        </>
    }
}

/// Draws the links to an engine's sample directories.
fn samples(
    actions: &Actions,
    (engine, name): (&'static str, &'static str),
    states: &[(&'static str, Text)],
) -> Html {
    let sample = |(state, word)| {
        button(
            "choice",
            word,
            actions.clicking(move |actions| {
                navigation::open_sample(actions, format!("{engine}-{state}"));
            }),
        )
    };
    html! {
        <div class="choices samples" role="group" aria-label={name}>
            <b>{ name }</b>
            { for states.iter().copied().map(sample) }
        </div>
    }
}

fn open(actions: &Actions, directory: &Directory) -> Html {
    let description = &directory.description;
    let kind = directory.objects().map_or(&description.overview.kind, |objects| &objects.kind);
    let name = vec![within("h2", "", &description.name), within("span", "quiet", kind.html())];
    let offers_boot = directory.diagnosis.as_ref().is_some_and(|it| !it.needs_repair)
        && directory.leading_objects().is_none();
    let decoded = |tab| {
        directory
            .kubernetes
            .as_ref()
            .map_or_default(|it| kubernetes::tab(it, tab, &directory.object))
    };
    let choose =
        actions.clicking(|actions| actions.directory_viewer().dispatch(ReadingEvent::Choose));
    let all = actions.directory_viewer().has_choice().then(|| {
        let all = actions.clicking(|actions| actions.directory_viewer().open_folder(""));
        button("plain", words::ALL_DIRECTORIES, all)
    });
    let head = vec![
        all.unwrap_or_default(),
        around("div", "who", name),
        looks(actions, directory),
        if offers_boot && directory.look == Look::Overview {
            Html::default()
        } else {
            boot(actions, "plain boot")
        },
        icon_button(Icon::Open, words::OPEN_ANOTHER, choose),
        close(actions),
    ];
    let tab = match directory.look {
        Look::Overview => overview::draw(actions, directory, decoded(Tab::Overview)),
        Look::Objects => decoded(Tab::Objects),
        Look::Compare => decoded(Tab::Compare),
        Look::Records => {
            html! {
                <records::RecordList
                    total={directory.description.records}
                    window={directory.records.clone()}
                    record={directory.record.clone()}
                    server={directory.description.server}
                />
            }
        }
        Look::Keys if directory.description.server == Server::Zookeeper => {
            nodes::draw(actions, directory)
        }
        Look::Keys => keys::draw(actions, directory),
        Look::Export => rewrite::export(directory),
        Look::Pages => {
            html! {
                <pages::PieceList
                    files={directory.description.files.clone()}
                    window={directory.pieces.clone()}
                    piece={directory.piece.clone()}
                />
            }
        }
    };
    html! {
        <>
            { around("div", "reading-head", head) }
            { secrets(actions, directory) }
            if let Some(why) = &directory.refused {
                { error(why) }
            }
            <div
                class="reading-body"
                data-look={look_id(directory.look)}
                role="tabpanel"
                tabindex="0"
                aria-label={look_word(directory.look, directory.description.server).spoken()}
            >
                { tab }
            </div>
        </>
    }
}

fn look_id(look: Look) -> &'static str {
    match look {
        Look::Overview => "overview",
        Look::Objects | Look::Compare => "objects",
        Look::Records => "records",
        Look::Keys => "keys",
        Look::Export => "export",
        Look::Pages => "records pages",
    }
}

fn look_word(look: Look, server: Server) -> Text {
    match look {
        Look::Keys if server == Server::Zookeeper => words::NODES,
        Look::Overview => words::OVERVIEW,
        Look::Objects => words::OBJECTS,
        Look::Compare => words::COMPARE_FILES,
        Look::Records => words::RECORDS,
        Look::Keys => words::KEYS,
        Look::Export => words::EXPORT,
        Look::Pages => words::PAGES,
    }
}

/// Draws the tabs. The first shows the number of findings.
fn looks(actions: &Actions, directory: &Directory) -> Html {
    let errors = directory.objects().map_or(0, |objects| objects.errors);
    let badge = |look| match directory.diagnosis.as_ref() {
        Some(found) if look == Look::Overview => match found.count + errors {
            0 if found.is_fine => within("span", "badge agreed", "✓"),
            0 => within("span", "badge undecided", "!"),
            total => within("span", "badge broken", count(total)),
        },
        _ => Html::default(),
    };
    let tab = |look: Look| {
        let viewer = actions.directory_viewer().clone();
        let choose = Callback::from(move |_| viewer.dispatch(ReadingEvent::Look(look)));
        html! {
            <button
                role="tab"
                aria-selected={(directory.look == look).to_string()}
                onclick={choose}
            >
                { look_word(look, directory.description.server) }
                { badge(look) }
            </button>
        }
    };
    let (viewer, look) = (actions.directory_viewer().clone(), directory.look);
    let looks = directory.looks();
    let step = Callback::from(move |event: KeyboardEvent| {
        let steps = match event.key().as_str() {
            "ArrowRight" => 1,
            "ArrowLeft" => looks.len() - 1,
            _ => return,
        };
        let now = looks.iter().position(|other| *other == look).unwrap_or(0);
        let next = (now + steps) % looks.len();
        viewer.dispatch(ReadingEvent::Look(looks[next]));
        let tab = event.target().and_then(|target| target.dyn_into::<HtmlElement>().ok());
        let tabs = tab.and_then(|tab| tab.parent_element()).map(|tabs| tabs.children());
        let tab = tabs.and_then(|tabs| tabs.item(u32::try_from(next).unwrap_or(0)));
        if let Some(tab) = tab.and_then(|tab| tab.dyn_into::<HtmlElement>().ok()) {
            // Focusing an attached element cannot fail.
            let _ = tab.focus();
        }
    });
    html! {
        <div class="tabs" role="tablist" aria-label={words::LOOKS.spoken()} onkeydown={step}>
            { for looks.iter().copied().map(tab) }
        </div>
    }
}
