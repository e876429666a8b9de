//! The directory that is open. It covers the laboratory, which continues meanwhile.

mod damage;
mod keys;
mod nodes;
mod pages;
mod records;
mod rewrite;

use std::rc::Rc;

use ::files::report::{Overview, Topic};
use phrase::{Phrase, Text};
use wasm_bindgen::JsCast;
use web_sys::{HtmlElement, HtmlInputElement};
use yew::prelude::*;

use crate::page::actions::{Actions, files, site, use_actions};
use crate::page::model::directory::{Directory, Look, Reading, ReadingEvent};
use crate::page::words;
use crate::page::words::quantity::count;
use crate::reader::protocol::Server;

use super::glyph::Icon;
use super::text::{ToHtml as _, button};

/// What is shown.
#[derive(Properties, PartialEq)]
pub(crate) struct Props {
    /// The directory.
    pub(crate) reading: Rc<Reading>,
}

/// The directory over the laboratory; takes the focus while it is there.
#[component]
pub(crate) fn ReadingCard(props: &Props) -> Html {
    let actions = use_actions();
    let screen = use_node_ref();
    let covers = props.reading.covers();
    {
        let screen = screen.clone();
        use_effect_with(covers, move |_| {
            if let Some(screen) = screen.cast::<HtmlElement>() {
                // An element that is on the page can be focused.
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
    html! {
        <div class="reading" ref={screen} role="dialog" aria-modal="true" aria-label={label} tabindex="-1">
            { match &*props.reading {
                Reading::Closed => html! {},
                Reading::Choosing => waiting(&actions, words::OPEN_CARD, &choice(&actions)),
                Reading::Opening(name) => waiting(&actions, words::OPENING_FILE, &html! { <p role="status">{ format!("{name} …") }</p> }),
                Reading::Refused(name, why) => waiting(&actions, words::OPEN_REFUSED, &refused(&actions, name, why)),
                Reading::Several(name, folders) => waiting(&actions, words::OPEN_SEVERAL, &several(&actions, name, folders)),
                Reading::Open(directory) => open(&actions, directory),
            } }
        </div>
    }
}

fn close(actions: &Actions) -> Html {
    let reader = actions.reader().clone();
    html! {
        <button aria-label={words::BACK_TO_LABORATORY.spoken()} onclick={Callback::from(move |_| reader.close())}>
            { Icon::Close.draw() }<span class="word">{ words::BACK_TO_LABORATORY.html() }</span>
        </button>
    }
}

fn another(actions: &Actions) -> Html {
    let reader = actions.reader().clone();
    html! {
        <button aria-label={words::OPEN_ANOTHER.spoken()} onclick={Callback::from(move |_| reader.dispatch(ReadingEvent::Choose))}>
            { Icon::Open.draw() }<span class="word">{ words::OPEN_ANOTHER.html() }</span>
        </button>
    }
}

fn boot(actions: &Actions) -> Html {
    let reader = actions.reader().clone();
    let boot = Callback::from(move |_| reader.boot());
    html! { <button class="choice" title={words::BOOT_TITLE.spoken()} onclick={boot}>{ words::BOOT.html() }</button> }
}

fn waiting(actions: &Actions, title: Text, inside: &Html) -> Html {
    html! {
        <div class="reading-card">
            <h2>{ title.html() }</h2>
            { inside.clone() }
            <div class="foot">{ close(actions) }</div>
        </div>
    }
}

fn refused(actions: &Actions, name: &str, why: &Phrase) -> Html {
    html! {
        <>
            <p class="fatal" role="alert"><b>{ format!("✖ {name}{}", words::COLON) }</b>{ why }</p>
            { choice(actions) }
        </>
    }
}

/// A choice among the directories of a cluster that came together.
fn several(actions: &Actions, name: &str, folders: &[String]) -> Html {
    let choice = |folder: &String| {
        let (reader, chosen) = (actions.reader().clone(), folder.clone());
        let open = Callback::from(move |_| reader.open_folder(&chosen));
        html! { <button class="choice" onclick={open}>{ folder.trim_end_matches('/') }</button> }
    };
    html! {
        <>
            <p>{ words::several(name, folders.len()) }</p>
            <div class="choices">{ for folders.iter().map(choice) }</div>
            <div class="choices">{ boot(actions) }</div>
        </>
    }
}

fn choice(actions: &Actions) -> Html {
    let chosen = |actions: &Actions| {
        let reader = actions.reader().clone();
        Callback::from(move |event: Event| {
            let input =
                event.target().and_then(|target| target.dyn_into::<HtmlInputElement>().ok());
            if let Some(files) = input.and_then(|input| input.files()) {
                files::open_list(&reader, &files);
            }
        })
    };
    html! {
        <>
            <p>{ words::OPEN_TEXT.html() }</p>
            <div class="choices">
                <label class="choice strong">{ words::OPEN_FILE }
                    <input type="file" class="only-heard" onchange={chosen(actions)} />
                </label>
                <label class="choice">{ words::OPEN_FOLDER }
                    <input type="file" class="only-heard" webkitdirectory=true onchange={chosen(actions)} />
                </label>
            </div>
            <p>{ words::SAMPLES_TEXT.html() }</p>
            { for words::SAMPLE_ENGINES.into_iter().map(|engine| samples(actions, engine)) }
        </>
    }
}

/// Draws the ways to the sample directories of an engine.
fn samples(actions: &Actions, (engine, name): (&'static str, &'static str)) -> Html {
    let sample = |(state, word)| {
        button(
            "choice",
            word,
            actions
                .clicking(move |actions| site::open_sample(actions, format!("{engine}-{state}"))),
        )
    };
    html! { <div class="choices samples" role="group" aria-label={name}><b>{ name }</b>{ for words::SAMPLE_STATES.into_iter().map(sample) }</div> }
}

fn open(actions: &Actions, directory: &Directory) -> Html {
    html! {
        <>
            <header class="reading-head">
                <div class="who">
                    <h2>{ &directory.description.name }</h2>
                    <span class="role">{ directory.description.overview.kind.html() }</span>
                </div>
                { looks(actions, directory) }
                { boot(actions) }
                { another(actions) }
                { close(actions) }
            </header>
            if let Some(why) = &directory.refused { <p class="fatal" role="alert">{ why.html() }</p> }
            <div class="reading-body" data-look={look_id(directory.look)} role="tabpanel" tabindex="0" aria-label={look_word(directory.look, directory.description.server).spoken()}>
                { match directory.look {
                    Look::Summary => summary(&directory.description.overview),
                    Look::Damage => damage::draw(actions, directory),
                    Look::Records => html! { <records::RecordList total={directory.description.records} window={directory.records.clone()} record={directory.record.clone()} server={directory.description.server} /> },
                    Look::Keys if directory.description.server == Server::Zookeeper => nodes::draw(actions, directory),
                    Look::Keys => keys::draw(actions, directory),
                    Look::Export => rewrite::export(directory),
                    Look::Pages => html! { <pages::PieceList files={directory.description.files.clone()} window={directory.pieces.clone()} piece={directory.piece.clone()} /> },
                } }
            </div>
        </>
    }
}

const LOOKS: [Look; 6] =
    [Look::Summary, Look::Damage, Look::Records, Look::Keys, Look::Export, Look::Pages];

/// What there is to look at: ZooKeeper has no files of pages.
fn looks_of(server: Server) -> &'static [Look] {
    if server == Server::Zookeeper { &LOOKS[..5] } else { &LOOKS }
}

fn look_id(look: Look) -> &'static str {
    match look {
        Look::Summary => "summary",
        Look::Damage => "damage",
        Look::Records => "records",
        Look::Keys => "keys",
        Look::Export => "export",
        Look::Pages => "records pages",
    }
}

fn look_word(look: Look, server: Server) -> Text {
    match look {
        Look::Keys if server == Server::Zookeeper => words::NODES,
        Look::Summary => words::SUMMARY,
        Look::Damage => words::DAMAGE,
        Look::Records => words::RECORDS,
        Look::Keys => words::KEYS,
        Look::Export => words::EXPORT,
        Look::Pages => words::PAGES,
    }
}

/// The tabs; that of damage says how much there is.
fn looks(actions: &Actions, directory: &Directory) -> Html {
    let found = directory.verdict.as_ref();
    let found = found.map(|found| (found.damage_total + found.lost_total, found.is_fine()));
    let badge = |look| match (look, found) {
        (Look::Damage, Some((0, false))) => html! {},
        (Look::Damage, Some((0, true))) => html! { <span class="badge agreed">{ "✓" }</span> },
        (Look::Damage, Some((found, _))) => {
            html! { <span class="badge broken">{ format!("✗ {}", count(found)) }</span> }
        }
        _ => html! {},
    };
    let tab = |look: Look| {
        let reader = actions.reader().clone();
        let choose = Callback::from(move |_| reader.dispatch(ReadingEvent::Look(look)));
        html! {
            <button role="tab" aria-selected={(directory.look == look).to_string()} onclick={choose}>
                { look_word(look, directory.description.server) }{ badge(look) }
            </button>
        }
    };
    let (reader, look) = (actions.reader().clone(), directory.look);
    let looks = looks_of(directory.description.server);
    let step = Callback::from(move |event: KeyboardEvent| {
        let steps = match event.key().as_str() {
            "ArrowRight" => 1,
            "ArrowLeft" => looks.len() - 1,
            _ => return,
        };
        let now = looks.iter().position(|other| *other == look).unwrap_or(0);
        let next = (now + steps) % looks.len();
        reader.dispatch(ReadingEvent::Look(looks[next]));
        let tab = event.target().and_then(|target| target.dyn_into::<HtmlElement>().ok());
        let tabs = tab.and_then(|tab| tab.parent_element()).map(|tabs| tabs.children());
        let tab = tabs.and_then(|tabs| tabs.item(u32::try_from(next).unwrap_or(0)));
        if let Some(tab) = tab.and_then(|tab| tab.dyn_into::<HtmlElement>().ok()) {
            // An element that is on the page can be focused.
            let _ = tab.focus();
        }
    });
    html! {
        <div class="tabs" role="tablist" aria-label={words::LOOKS.spoken()} onkeydown={step}>
            { for looks.iter().copied().map(tab) }
        </div>
    }
}

fn summary(overview: &Overview) -> Html {
    let topic = |topic: &Topic| {
        html! {
            <section class="topic" data-topic={topic.title.to_ascii_lowercase()}>
                <h3>{ topic.title.html() }</h3>
                <dl>{ for topic.facts.iter().map(|(name, value)| html! { <div><dt>{ name.html() }</dt><dd>{ value.html() }</dd></div> }) }</dl>
            </section>
        }
    };
    html! {
        <div class="topics">
            if !overview.summary.is_empty() {
                <section class="topic">{ for overview.summary.iter().map(|text| html! { <p>{ text.html() }</p> }) }</section>
            }
            { for overview.topics.iter().map(topic) }
        </div>
    }
}
