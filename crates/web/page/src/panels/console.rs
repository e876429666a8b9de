//! The console: a transcript and a prompt.
//!
//! Commands are sent immediately and answered asynchronously. The user can keep typing while a command is pending.

use std::rc::Rc;

use sim_view::exercise::INTERRUPT;
use sim_view::{ClientsView, Node};
use wasm_bindgen::JsCast;
use web_sys::{HtmlInputElement, HtmlSelectElement};
use yew::prelude::*;

use crate::actions::browser::PROMPT;
use crate::actions::language::use_language;
use crate::actions::{Actions, story, use_actions, use_engine};
use crate::model::completion;
use crate::model::console::{Exchange, Transcript};
use crate::model::layout::{Drawer, Layout};
use crate::model::page::PageEvent;
use crate::words;
use web_protocol::quantity::count;
use web_protocol::{ExerciseAct, Request, Source, Usage};

use super::text::{ToHtml as _, option, with_code};
use super::watches::watches;

#[derive(Properties, PartialEq)]
pub(crate) struct Props {
    pub(crate) transcript: Rc<Transcript>,
    pub(crate) clients: Rc<ClientsView>,
    /// Whether the run is playing. Responses arrive only while it plays.
    pub(crate) playing: bool,
    /// A story shows only the commands of clients.
    #[prop_or_default]
    pub(crate) is_story: bool,
}

/// The commands so far with their output, and the watches.
#[component]
pub(crate) fn Console(props: &Props) -> Html {
    let (engine, list) = (use_engine(), use_node_ref());
    let (lines, waiting) = (props.transcript.exchanges.len(), props.transcript.waiting());
    let last = props.transcript.exchanges.back().map(|exchange| exchange.id);
    use_scroll_to_end(&list, (lines, waiting, last));
    let shown = props.transcript.exchanges.iter().filter(|one| !props.is_story || one.at.is_some());
    html! {
        <div class="console">
            <div class="panel-head">
                <h2>{ words::CONSOLE.html() }</h2>
                if !props.is_story {
                    { outcomes(&props.clients) }
                }
            </div>
            <div
                class="transcript"
                ref={list}
                role="log"
                tabindex="0"
                aria-label={words::CONSOLE.spoken()}
            >
                if lines == 0 && !props.is_story {
                    <p class="quiet">{ with_code(engine.console_hello.spoken()) }</p>
                }
                { for shown.map(|exchange| html! {
                    <Said key={exchange.id} exchange={exchange.clone()} is_paused={!props.playing} />
                }) }
            </div>
            { watches(engine, &props.clients) }
        </div>
    }
}

/// Draws the start of the last output, shown in the footer while the console is closed.
pub(crate) fn last_answer(transcript: &Transcript, is_playing: bool) -> Html {
    let last = transcript.exchanges.back().filter(|_| transcript.has_asked);
    html! {
        <output class="last exchange">{ last.map(|exchange| reply(exchange, !is_playing)) }</output>
    }
}

/// Summarizes the outcomes of all client operations.
fn outcomes(clients: &ClientsView) -> Html {
    let kinds = [
        ("agreed", "✓", clients.acknowledged, words::ACKNOWLEDGED),
        ("broken", "✗", clients.failed, words::FAILED),
        ("undecided", "?", clients.unknown, words::UNKNOWN),
    ];
    html! {
        <div class="outcomes">
            { for kinds.into_iter().filter(|kind| kind.2 > 0).map(|(kind, mark, number, word)| html! {
                <span data-kind={kind}><b>{ format!("{mark} {}", count(number)) }</b>{ " " }{ word }</span>
            }) }
        </div>
    }
}

/// Scrolls to the last command. Long output is shown from its beginning.
#[hook]
fn use_scroll_to_end(list: &NodeRef, changed: (usize, usize, Option<u32>)) {
    let list = list.clone();
    use_effect_with(changed, move |_| {
        if let Some(list) = list.cast::<web_sys::Element>() {
            list.set_scroll_top(list.scroll_height());
            let top = |element: &web_sys::Element| element.get_bounding_client_rect().top();
            let hidden = list.last_element_child().map_or(0.0, |last| top(&last) - top(&list));
            list.scroll_by_with_x_and_y(0.0, hidden.min(0.0));
        }
    });
}

#[derive(Properties, PartialEq)]
struct SaidProps {
    exchange: Exchange,
    /// Whether the response waits for the run to play.
    is_paused: bool,
}

#[component]
fn Said(props: &SaidProps) -> Html {
    use_language();
    let Exchange { at, line, answer, .. } = &props.exchange;
    let took = answer.as_ref().filter(|answer| answer.took_ns > 0);
    let told = took.map(|answer| words::answered_by(answer.node, answer.took_ns));
    html! {
        <div class="exchange">
            <div class="asked">
                <span class="prompt">{ words::prompt(*at) }{ ">" }</span>
                <span>{ line }</span>
                if let Some(told) = told {
                    <span class="took">{ told }</span>
                }
            </div>
            { reply(&props.exchange, props.is_paused) }
        </div>
    }
}

fn reply(exchange: &Exchange, is_paused: bool) -> Html {
    let Some(answer) = &exchange.answer else {
        let said = if is_paused { words::WAITING_PAUSED } else { words::WAITING };
        return html! { <div class="waiting">{ said.html() }</div> };
    };
    // Some commands only echo themselves as output.
    let output = answer.output.to_string();
    let said = output.trim_end();
    let said = if said == exchange.line.trim() { words::DONE.spoken() } else { said };
    html! {
        <>
            if !answer.output.is_empty() {
                <pre class={classes!("said", super::terminal::has_table(said).then_some("table"))}>
                    { said }
                </pre>
            }
            if let Some(error) = &answer.error {
                <pre class="said error">{ with_code(&error.spoken()) }</pre>
            }
        </>
    }
}

#[derive(Properties, PartialEq)]
pub(crate) struct PromptProps {
    pub(crate) transcript: Rc<Transcript>,
    /// The syntax of the available commands.
    pub(crate) verbs: Rc<Vec<Usage>>,
    /// The servers that a command can go to.
    #[prop_or_default]
    pub(crate) servers: Rc<Vec<Node>>,
    /// Keys that completion can offer.
    pub(crate) keys: Rc<Vec<String>>,
    /// The line of the last action, which the empty prompt shows.
    #[prop_or_default]
    pub(crate) last_line: Option<String>,
    /// Whether no run is shown yet. A line then stays at the prompt.
    #[prop_or_default]
    pub(crate) is_starting: bool,
}

#[component]
pub(crate) fn Prompt(props: &PromptProps) -> Html {
    let actions = use_actions();
    let Transcript { draft, at, .. } = &*props.transcript;
    let is_terminal = is_in_terminal(&actions);
    let hint = if is_terminal { words::TERMINAL_HINT } else { words::PROMPT_HINT };
    let typed = {
        let actions = actions.clone();
        Callback::from(move |event: InputEvent| {
            let input =
                event.target().and_then(|target| target.dyn_into::<HtmlInputElement>().ok());
            if let Some(input) = input {
                actions.dispatch(PageEvent::Type(input.value()));
            }
        })
    };
    html! {
        <div class="ask">
            if !is_terminal {
                { spoken_to(&actions, *at, &props.servers) }
            }
            <input
                id={PROMPT}
                aria-label={words::PROMPT_INPUT.spoken()}
                placeholder={props.last_line.clone().unwrap_or_else(|| hint.to_string())}
                aria-disabled={props.is_starting.then_some("true")}
                value={draft.clone()}
                oninput={typed}
                onkeydown={pressed(&actions, props)}
                onpaste={pasted(&actions, *at)}
                autocomplete="off"
                autocapitalize="off"
                autocorrect="off"
                spellcheck="false"
                enterkeyhint="send"
            />
            { offers(&actions, props) }
        </div>
    }
}

/// Handles a key press. Reads the text from the field, because on a slow machine the page state can lag by a keystroke.
fn pressed(actions: &Actions, props: &PromptProps) -> Callback<KeyboardEvent> {
    let (actions, transcript) = (actions.clone(), Rc::clone(&props.transcript));
    let verbs = Rc::clone(&props.verbs);
    let (servers, keys) = (Rc::clone(&props.servers), Rc::clone(&props.keys));
    Callback::from(move |event: KeyboardEvent| {
        let field = event.target().and_then(|target| target.dyn_into::<HtmlInputElement>().ok());
        let Some(field) = field else { return };
        let typed = field.value();
        let act = match event.key().as_str() {
            "Enter" if actions.page().is_starting() => true,
            // The command continues on the same line.
            "Enter" if typed.ends_with(" \\") => {
                fill(&actions, &field, typed.trim_end_matches('\\').to_owned())
            }
            "c" if event.ctrl_key() && is_in_terminal(&actions) && !is_selecting(&field) => {
                if actions.page().exercise().is_some_and(|attempt| attempt.is_blocked) {
                    story::practice(&actions, ExerciseAct::Enter(INTERRUPT.to_owned()));
                }
                fill(&actions, &field, String::new())
            }
            "Enter" => {
                field.set_value("");
                run(&actions, transcript.at, &typed)
            }
            "ArrowUp" => {
                field.set_value(&recalled(&transcript, Transcript::older));
                dispatch(&actions, PageEvent::Older)
            }
            "ArrowDown" => {
                field.set_value(&recalled(&transcript, Transcript::newer));
                dispatch(&actions, PageEvent::Newer)
            }
            // Without completions, Tab moves the focus as usual.
            "Tab" if !event.shift_key() && !typed.is_empty() => {
                if let Some(completed) = completion::tab(&typed, &verbs, &servers, &keys) {
                    fill(&actions, &field, completed)
                } else {
                    !completion::offers(&typed, &verbs, &servers, &keys).is_empty()
                }
            }
            "Escape" => field.blur().is_ok() && dispatch(&actions, PageEvent::Drawer(None)),
            _ => false,
        };
        if act {
            event.prevent_default();
        }
        event.stop_propagation();
    })
}

/// Returns the history entry to put at the prompt.
fn recalled(transcript: &Transcript, recall: fn(&mut Transcript)) -> String {
    let mut next = transcript.clone();
    recall(&mut next);
    next.draft
}

fn is_in_terminal(actions: &Actions) -> bool {
    let page = actions.page();
    page.navigation.layout == Layout::Story && page.exercise().is_some()
}

/// Whether Ctrl-C would copy text from the field.
fn is_selecting(field: &HtmlInputElement) -> bool {
    field.selection_start() != field.selection_end()
}

/// Puts a text at the prompt.
fn fill(actions: &Actions, field: &HtmlInputElement, text: String) -> bool {
    field.set_value(&text);
    dispatch(actions, PageEvent::Type(text))
}

fn dispatch(actions: &Actions, event: PageEvent) -> bool {
    actions.dispatch(event);
    true
}

fn run(actions: &Actions, at: Option<Node>, text: &str) -> bool {
    let mut commands =
        text.lines().map(str::trim).filter(|line| !line.is_empty() && !line.starts_with('#'));
    let Some(first) = commands.next() else {
        return dispatch(actions, PageEvent::Type(String::new()));
    };
    let is_one_line = !text.trim().contains(['\n', '\r']);
    let (asked, text) = (PageEvent::Asked(first.to_owned()), text.to_owned());
    if is_in_terminal(actions) && is_one_line {
        story::practice(actions, ExerciseAct::Enter(text));
        actions.dispatch(asked);
    } else if is_in_terminal(actions) {
        actions.paste(Request::Exercise(ExerciseAct::Enter(text)));
    } else if first.split_whitespace().next() == Some("cluster") {
        actions.ask(Request::Open(Source::Text(text)));
        actions.dispatch(asked);
    } else if is_one_line {
        actions.console(at, first);
    } else {
        actions.dispatch(PageEvent::Drawer(Some(Drawer::Console)));
        actions.paste(Request::Paste { at, text });
    }
    true
}

/// Runs a multi-line paste line by line. A single command stays at the prompt, where it can be edited.
fn pasted(actions: &Actions, at: Option<Node>) -> Callback<Event> {
    let actions = actions.clone();
    Callback::from(move |event: Event| {
        let clipboard = event
            .dyn_ref::<web_sys::ClipboardEvent>()
            .and_then(web_sys::ClipboardEvent::clipboard_data);
        let text = clipboard.and_then(|data| data.get_data("text/plain").ok()).unwrap_or_default();
        let field: HtmlInputElement = event.target_unchecked_into();
        let joined = text.trim().replace("\\\r\n", "").replace("\\\n", "");
        if joined.contains(['\n', '\r']) {
            run(&actions, at, &text);
        } else if joined != text.trim() {
            fill(&actions, &field, field.value() + &joined);
        } else {
            return;
        }
        event.prevent_default();
    })
}

/// Draws the selector for the prompt's target server.
fn spoken_to(actions: &Actions, at: Option<Node>, servers: &Rc<Vec<Node>>) -> Html {
    let (actions, named) = (actions.clone(), Rc::clone(servers));
    let change = Callback::from(move |event: Event| {
        let select = event.target().and_then(|target| target.dyn_into::<HtmlSelectElement>().ok());
        let chosen = select.and_then(|select| usize::try_from(select.selected_index()).ok());
        let node = chosen.and_then(|chosen| chosen.checked_sub(1)).and_then(|n| named.get(n));
        actions.dispatch(PageEvent::Prompt(node.copied()));
    });
    let one = |node: Option<Node>| {
        let label = format!("{}>", words::prompt(node));
        option(&label, &label, node == at)
    };
    html! {
        <select
            class="at"
            aria-label={words::PROMPT_TITLE.spoken()}
            title={words::PROMPT_TITLE.spoken()}
            onchange={change}
        >
            { one(None) }
            { for servers.iter().map(|node| one(Some(*node))) }
        </select>
    }
}

/// Draws the completions.
fn offers(actions: &Actions, props: &PromptProps) -> Html {
    let draft = &props.transcript.draft;
    if draft.is_empty() {
        return html! {};
    }
    let offers = completion::offers(draft, &props.verbs, &props.servers, &props.keys);
    let offers = offers.into_iter().map(|offer| {
        let completed = completion::complete(draft, &offer);
        let onclick = actions.dispatching(move |_| PageEvent::Type(completed.clone()));
        html! { <button class="plain" tabindex="-1" {onclick}>{ offer }</button> }
    });
    html! { <div class="offers">{ for offers }</div> }
}
