//! The Share dialog, which offers the run as a link, Markdown, issue text, an iframe, a picture or a file.

use std::rc::Rc;

use phrase::Say as _;
use phrase::Text;
use sim_view::{Heading, NoteText};
use wasm_bindgen::JsCast;
use web_sys::{Element, HtmlInputElement};
use yew::prelude::*;

use crate::actions::scenarios::fetch_text;
use crate::actions::{Actions, browser, language, use_actions};
use crate::model::address::Address;
use crate::model::card::{Share, SharedRun};
use crate::model::page::{PageEvent, Theme};
use crate::panels::field::Field;
use crate::panels::glyph::drawn;
use crate::panels::text::{ToHtml as _, around, within};
use crate::words::{self, RunReport};
use web_protocol::{Answer, Caption, Request};

use super::picture::Picture;

/// Draws the link and its formats, or the error.
pub(super) fn share(actions: &Actions, share: &Share) -> Html {
    if let Share::Made { hash, copied, run, .. } = share
        && !is_link(hash)
    {
        return html! { <Shared hash={hash.clone()} copied={*copied} report={RunReport::of(run)} /> };
    }
    let inside = match share {
        Share::Asked(_) => html! { <p role="status">{ words::SHARE_WAIT.html() }</p> },
        Share::Refused(why) => {
            html! {
                <>
                    <p>{ words::SHARE_REFUSED.html() }</p>
                    <pre>{ why }</pre>
                    <Picture
                        file={words::picture_file(&RunReport::of(&SharedRun::of(&actions.page())))}
                    />
                </>
            }
        }
        Share::Made { needs_consent: true, run, .. } => html! {
            <>
                <p role="alert">{ words::REAL_TRAFFIC.html() }</p>
                <div class="choices">
                    <button onclick={actions.dispatching(|_| PageEvent::AgreeToLink)}>
                        { words::LINK_ANYWAY.html() }
                    </button>
                </div>
                <Picture file={words::picture_file(&RunReport::of(run))} />
            </>
        },
        Share::Made { hash, with_original, copied, run, .. } => html! {
            <>
                <p>{ words::SHARE_TEXT.html() }</p>
                <Shared
                    hash={hash.clone()}
                    with_original={with_original.clone()}
                    copied={*copied}
                    report={RunReport::of(run)}
                />
            </>
        },
    };
    let save = {
        let actions = actions.clone();
        Callback::from(move |_| actions.save())
    };
    html! {
        <>
            { inside }
            <p>{ words::SAVE_TEXT.html() }</p>
            <div class="choices">
                <button onclick={save}>{ words::SAVE.html() }</button>
            </div>
        </>
    }
}

/// Whether a fragment carries a run. The address of a story has no caption, and there is no run to save.
fn is_link(hash: &str) -> bool {
    matches!(Address::parse(hash), Address::Link(_))
}

/// A format for sharing.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Form {
    Link,
    Markdown,
    Issue,
    Frame,
}

impl Form {
    const ALL: [(Form, Text); 4] = [
        (Form::Link, words::LINK),
        (Form::Markdown, words::MARKDOWN),
        (Form::Issue, words::ISSUE),
        (Form::Frame, words::FRAME),
    ];

    fn text(
        self,
        run: &RunReport,
        address: &str,
        scenario: Option<&str>,
        theme: Theme,
    ) -> Option<String> {
        match self {
            Form::Link => Some(address.to_owned()),
            Form::Markdown => Some(words::linked_picture(run, address)),
            Form::Issue => scenario.map(|scenario| words::issue(run, address, scenario)),
            Form::Frame => Some(words::frame(run, address, &language::current(), theme)),
        }
    }
}

#[derive(Properties, PartialEq)]
struct Props {
    /// `#s1=…`
    hash: AttrValue,
    /// The link that *Include the original* selects, if it differs.
    #[prop_or_default]
    with_original: Option<AttrValue>,
    /// Whether what was copied last is in the clipboard, once that is known.
    copied: Option<bool>,
    /// The description of the linked run.
    report: RunReport,
}

/// Draws the format selector and the selected format's text.
#[component]
fn Shared(props: &Props) -> Html {
    let actions = use_actions();
    let (form, copied) =
        (use_state(|| Form::Link), use_state(|| Some(browser::address_of(&props.hash))));
    let link = use_state(|| (props.hash.to_string(), String::new()));
    let scenario = use_state(|| None::<Rc<str>>);
    let theme = use_state(|| Theme::Auto);
    let (hash, title) = &*link;
    // The text comes from the link, so it has nothing that the link omits.
    use_effect_with((*form == Form::Issue).then(|| hash.clone()), {
        let (actions, scenario) = (actions.clone(), scenario.clone());
        move |link| {
            if let Some(link) = link.clone() {
                fetch_text(actions, Request::LinkText(link), scenario);
            }
        }
    });
    let title = if title.is_empty() { &props.report.title } else { title }.clone();
    let report = RunReport { title, ..props.report.clone() };
    let address = browser::address_of(hash);
    let text = form.text(&report, &address, scenario.as_deref(), *theme);
    let is_copied = props.copied == Some(true) && *copied == text;
    let copy = {
        let (actions, text) = (actions.clone(), text.clone());
        Callback::from(move |()| {
            copied.set(text.clone());
            if let Some(text) = &text {
                actions.copy(text.clone());
            }
        })
    };
    // The link was copied when the dialog opened. A caption changes it.
    let again = copy.clone();
    let is_first = use_mut_ref(|| true);
    // The text of an issue is still that of the previous link.
    let is_current = *form != Form::Issue;
    use_effect_with(hash.clone(), move |_| {
        if !is_first.replace(false) && is_current {
            again.emit(());
        }
    });
    let choice = |(one, word): (Form, Text)| {
        let chosen = form.clone();
        let choose = Callback::from(move |_| chosen.set(one));
        html! {
            <button class="plain" aria-pressed={(*form == one).to_string()} onclick={choose}>
                { word.html() }
            </button>
        }
    };
    html! {
        <>
            if is_link(&props.hash) {
                { caption(&actions, props, &link) }
            }
            <div
                class="sides"
                role="group"
                aria-label={words::SHARE_TITLE.spoken()}
            >
                { for Form::ALL.into_iter().filter(|(one, _)| *one != Form::Issue || is_link(&props.hash)).map(choice) }
            </div>
            <div class="link-box">
                { shown(*form, text) }
                <button class="strong" onclick={copy.reform(drop)}>
                    { if is_copied { words::COPIED.html() } else { words::COPY.html() } }
                </button>
            </div>
            if props.copied == Some(false) {
                <p role="status">{ words::SHARE_BY_HAND.html() }</p>
            }
            if is_link(&props.hash) {
                { length(&address) }
            }
            if *form == Form::Frame {
                <div class="choices">
                    <button onclick={let theme = theme.clone(); move |_| theme.set(theme.next())}>
                        { words::theme(*theme).html() }
                    </button>
                </div>
            }
            if *form == Form::Markdown {
                { within("p", "", words::MARKDOWN_TEXT) }
            }
            <Picture file={words::picture_file(&report)} />
        </>
    }
}

/// Draws a link's length, and suggests the file in place of a long link.
fn length(address: &str) -> Html {
    let advice = (address.len() > words::CHAT_LINK_MAX).then(words::long_link);
    let parts = vec![
        words::link_length(address.len()).into(),
        within("b", "undecided", advice.unwrap_or_default()),
    ];
    around("p", "link-length", parts)
}

/// Draws the fields for the sender's words. `link` has the link and its title, and follows what is typed.
fn caption(actions: &Actions, props: &Props, link: &UseStateHandle<(String, String)>) -> Html {
    let page = actions.page();
    let heading = page.scene.as_ref().map_or_default(|scene| scene.heading.clone());
    let start =
        if page.narration().is_some() { words::FROM_FIRST_NOTE } else { words::FROM_BEGINNING };
    let (actions, made) = (actions.clone(), link.clone());
    let plain = props.hash.clone();
    let with_original = props.with_original.clone();
    let oninput = Callback::from(move |event: InputEvent| {
        let Some((caption, has_original)) = typed(&event.target_unchecked_into()) else { return };
        let link = with_original.as_ref().filter(|_| has_original).unwrap_or(&plain).to_string();
        let heading = caption.heading.clone().unwrap_or_default();
        let actions = actions.clone();
        let made = made.clone();
        let title = heading.title.clone();
        if event.target_unchecked_into::<HtmlInputElement>().type_() == "text" {
            actions.try_to(Request::Title(heading));
        }
        wasm_bindgen_futures::spawn_local(async move {
            match actions.request(Request::Caption(link, caption)).await {
                Ok(Answer::Link(hash)) => made.set((hash, title)),
                Ok(_) => {}
                Err(refusal) => actions.dispatch(PageEvent::Refused(refusal.say())),
            }
        });
    });
    let field = |label: Text, text: &String, prose_max: usize| {
        html! {
            <label>
                { label.html() }
                <Field {label} text={text.clone()} {prose_max} />
            </label>
        }
    };
    html! {
        <div class="caption" {oninput}>
            { field(words::CAPTION_TITLE, &heading.title, Heading::TITLE_MAX) }
            { field(words::CAPTION_SENTENCE, &heading.summary, NoteText::CHARS_MAX) }
            { drawn(format!("<label><input type=\"checkbox\"> {start}</label>")) }
            if props.with_original.is_some() {
                { drawn(format!("<label><input type=\"checkbox\"> {}</label>", words::INCLUDE_ORIGINAL)) }
                <small>{ words::ORIGINAL_TEXT.html() }</small>
            }
        </div>
    }
}

/// Returns the caption, and whether the link is to include the original.
fn typed(field: &Element) -> Option<(Caption, bool)> {
    let fields = field.closest(".caption").ok()??.query_selector_all("input").ok()?;
    let field = |at| fields.get(at).map(JsCast::unchecked_into::<HtmlInputElement>);
    let caption = Caption {
        heading: Some(Heading::new(&field(0)?.value(), &field(1)?.value())),
        plays: field(2)?.checked(),
        ..Caption::default()
    };
    Some((caption, field(3).is_some_and(|tick| tick.checked())))
}

fn shown(form: Form, text: Option<String>) -> Html {
    let text = text.unwrap_or_default();
    if form == Form::Issue {
        html! {
            <textarea
                class="mono"
                rows="12"
                readonly=true
                aria-label={words::ISSUE.spoken()}
                value={text}
            />
        }
    } else {
        html! { <input readonly=true aria-label={words::LINK.spoken()} value={text} /> }
    }
}
