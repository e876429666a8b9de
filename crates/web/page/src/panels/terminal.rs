//! The terminal of an exercise: its commands with their output, the prompt, and some commands to start with.

use std::rc::Rc;

use sim_view::exercise::{ExerciseView, HELP, INTERRUPT, TerminalEntry};
use web_protocol::{ExerciseAct, Usage};
use yew::prelude::*;

use super::console::Prompt;
use super::text::{button, within};
use crate::actions::browser::{self, PROMPT};
use crate::actions::{story, use_actions};
use crate::model::completion;
use crate::model::console::Transcript;
use crate::words;

/// Commands that change nothing.
const LOOKS: [&str; 5] = ["ps", "ls", "tail n2.log", "curl -s n2:2379/metrics", "help"];

#[derive(Properties, PartialEq)]
pub(crate) struct Props {
    pub(crate) attempt: Rc<ExerciseView>,
    /// The text at the prompt and its history.
    pub(crate) transcript: Rc<Transcript>,
    pub(crate) programs: Rc<Vec<Usage>>,
    pub(crate) version: Option<Rc<str>>,
}

#[component]
pub(crate) fn Terminal(Props { attempt, transcript, programs, version }: &Props) -> Html {
    let (actions, screen) = (use_actions(), use_node_ref());
    browser::use_title(words::story_title(&attempt.title));
    use_effect_with((), |()| {
        // A frame must not take the focus from the page around it.
        if !browser::is_embedded() {
            browser::focus_element(PROMPT);
        }
    });
    let scrolled = screen.clone();
    use_effect_with(attempt.entries.len(), move |_| {
        if let Some(screen) = scrolled.cast::<web_sys::Element>() {
            screen.set_scroll_top(screen.scroll_height());
        }
    });
    let enter = |line: &'static str| {
        actions
            .clicking(move |actions| story::practice(actions, ExerciseAct::Enter(line.to_owned())))
    };
    let look = |line| html! { <button class="mono" onclick={enter(line)}>{ line }</button> };
    html! {
        <div class="terminal">
            <div
                class="scrollback"
                ref={screen}
                onclick={|_| browser::focus_unless_selecting(PROMPT)}
            >
                { within("pre", "", words::banner(version.as_deref().unwrap_or_default(), attempt.pause_ns)) }
                <div role="log" aria-label={words::TERMINAL.spoken()}>
                    { for attempt.entries.iter().enumerate().map(entry) }
                </div>
                <Prompt
                    transcript={transcript.clone()}
                    verbs={Rc::new(completion::with_names(programs))}
                    keys={Rc::new(attempt.names.clone())}
                />
            </div>
            <div class="looks">
                if attempt.is_blocked {
                    { within("span", "quiet", words::STILL_RUNNING) }
                    { button("mono", words::CTRL_C, enter(INTERRUPT)) }
                } else {
                    { within("span", "quiet", words::LOOK_AROUND) }
                    { for LOOKS.map(look) }
                }
            </div>
        </div>
    }
}

/// A table of etcdctl scrolls sideways, because it cannot be read with wrapped lines.
pub(super) fn has_table(text: &str) -> bool {
    text.contains('┌') || text.contains("-+-")
}

fn entry((at, entry): (usize, &TerminalEntry)) -> Html {
    let piece = |(is_error, text): &(bool, String)| {
        let class = match (is_error, has_table(text)) {
            (true, _) => "broken",
            (false, true) => "table",
            (false, false) => "",
        };
        within("span", class, if text == HELP.english() { HELP.spoken() } else { text })
    };
    html! {
        <>
            if entry.line != INTERRUPT {
                <pre class="typed" data-number={(at + 1).to_string()}>{ "$ " }{ &entry.line }</pre>
            }
            <pre>
                { for entry.output.iter().map(piece) }
            </pre>
        </>
    }
}
