//! The Overview tab: the verdict with its main action, the picture of the damage, all findings, and the contents.

use files::report::{NoteKind, Overview, Topic};
use phrase::{Phrase, Text};
use sim_view::Task;
use web_sys::Element;
use yew::prelude::*;

use crate::actions::Actions;
use crate::model::directory::{Directory, Look, ReadingEvent, RewriteProgress};
use crate::panels::text::{ToHtml as _, around, button, with_code, within};
use crate::words;
use web_protocol::directory::{Diagnosis, Link, Question, Rewrite};
use web_protocol::element::LINK;

use super::element::draw_all;
use super::records::{field, jump};
use super::rewrite::{download, notes};
use super::{boot, error, kubernetes, rehearse};

/// `objects` is the decoder's part of the tab, which is empty without Kubernetes data.
pub(super) fn draw(actions: &Actions, directory: &Directory, objects: Html) -> Html {
    let contents = directory.is_inspected().then(|| contents(&directory.description.overview));
    let contents = contents.unwrap_or_default();
    if let Some(overview) = directory.leading_objects() {
        let diagnosis = directory.diagnosis.as_deref();
        let verdict = kubernetes::verdict(actions, overview, diagnosis);
        let mut parts =
            vec![verdict, Html::default(), objects, Html::default(), Html::default(), contents];
        if let Some(diagnosis) = diagnosis {
            // Warnings must be seen before the objects.
            parts[if diagnosis.is_fine { 3 } else { 1 }] = draw_all(diagnosis.findings.as_slice());
            parts[4] = within("section", "", version_field(actions, diagnosis));
        }
        return html! { <div class="overview" onclick={follow_link(actions)}>{ for parts }</div> };
    }
    let Some(diagnosis) = &directory.diagnosis else {
        let verdict = around("div", "hero", vec![within("h1", "quiet", words::VERIFYING)]);
        return around("div", "overview", vec![verdict, objects, contents]);
    };
    let picture = directory.picture.as_deref().unwrap_or(&diagnosis.picture);
    let mut parts =
        vec![draw_all(picture), draw_all(diagnosis.findings.as_slice()), objects, contents];
    if let Some(copy) = &directory.copy {
        // Losses and warnings must be seen before the copy is used.
        let matters = |kind| matches!(kind, NoteKind::NotKept | NoteKind::Warning);
        let at = usize::from(!copy.notes.iter().any(|note| matters(note.kind)));
        parts.insert(at, section(words::REPAIR_NOTES.html(), notes(copy)));
    }
    // Yew matches children by position. With a fixed number of them, the primary button keeps the focus after a repair.
    let parts = vec![verdict(actions, directory, diagnosis), parts.into_iter().collect()];
    let is_clean = !diagnosis.needs_repair && directory.picture.is_none();
    let class = classes!("overview", is_clean.then_some("clean"));
    html! { <div {class} onclick={follow_link(actions)}>{ for parts }</div> }
}

fn spoken(text: &Phrase) -> Html {
    with_code(&text.spoken())
}

fn section(title: Html, inside: Html) -> Html {
    around("section", "", vec![within("h2", "", title), inside])
}

fn version_field(actions: &Actions, diagnosis: &Diagnosis) -> Html {
    let viewer = actions.directory_viewer().clone();
    let verify = move |release: &str| {
        viewer.ask(Question::Verify { release: release.into() });
        true
    };
    field(words::VERDICT_FOR, diagnosis.release.clone(), "text", verify)
}

fn verdict(actions: &Actions, directory: &Directory, diagnosis: &Diagnosis) -> Html {
    let mut buttons = buttons(actions, directory, diagnosis);
    let version = version_field(actions, diagnosis);
    let buttons = vec![buttons.remove(0), buttons.into_iter().collect(), version];
    html! {
        <div class="hero" aria-live="polite">
            { within("h1", "", spoken(&diagnosis.headline)) }
            { within("p", "", spoken(&diagnosis.explanation)) }
            { around("div", "act", buttons) }
            if let RewriteProgress::Refused(why) = &directory.repaired {
                { error(why) }
            }
        </div>
    }
}

/// Returns the primary button, and what goes with it.
fn buttons(actions: &Actions, directory: &Directory, diagnosis: &Diagnosis) -> Vec<Html> {
    const PRIMARY: &str = "strong big";
    let note = |text: Text| within("span", "quiet", text);
    let mut buttons = if diagnosis.needs_export {
        let export = actions.clicking(|actions| {
            actions.directory_viewer().dispatch(ReadingEvent::Look(Look::Export));
        });
        vec![button(PRIMARY, words::EXPORT_WITH_DELTAS, export)]
    } else if diagnosis.needs_repair {
        let (release, is_busy) =
            (diagnosis.release.clone(), directory.repaired == RewriteProgress::Working);
        let repair = actions.clicking(move |actions| {
            if !is_busy {
                actions.directory_viewer().make(Rewrite::Repair { release: release.clone() });
            }
        });
        vec![
            button(PRIMARY, words::REPAIR, repair),
            note(if is_busy { words::REPAIRING } else { words::REPAIR_TEXT }),
        ]
    } else if let Some(node) =
        actions.directory_viewer().server().filter(|_| directory.copy.is_some())
    {
        let repair = actions.clicking(move |actions| {
            actions.directory_viewer().close();
            actions.start(Task::Repair(node));
        });
        vec![button(PRIMARY, words::REPAIR_SERVER, repair)]
    } else if directory.copy.is_some() {
        let command = diagnosis.command.clone();
        vec![button(
            PRIMARY,
            words::BOOT_COPY,
            actions.clicking(move |actions| actions.directory_viewer().boot(command.clone())),
        )]
    } else {
        vec![
            boot(actions, PRIMARY),
            rehearse(actions, directory.description.server, "big"),
            note(words::BOOT_TEXT),
        ]
    };
    if let Some(copy) = &directory.copy {
        let original = actions.clicking(|actions| actions.directory_viewer().open_original());
        buttons.push(download(actions, "big", copy));
        buttons.push(button("plain quiet", words::SHOW_ORIGINAL, original));
    }
    buttons
}

/// Follows the link of a clicked button that the directory viewer has laid out.
pub(super) fn follow_link(actions: &Actions) -> Callback<MouseEvent> {
    let viewer = actions.directory_viewer().clone();
    Callback::from(move |event: MouseEvent| {
        let Ok(Some(button)) = event.target_unchecked_into::<Element>().closest("button") else {
            return;
        };
        match button.get_attribute(LINK).as_deref().and_then(Link::parse) {
            Some(Link::Folder(folder)) => viewer.open_folder(&folder),
            Some(Link::Record(number)) => jump(&viewer, number),
            Some(Link::Finding(finding)) => {
                viewer.ask(Question::Diagram { finding });
                // The picture is at the top of the tab.
                if let Ok(Some(tab)) = button.closest(".reading-body") {
                    tab.set_scroll_top(0);
                }
            }
            None => {}
        }
    })
}

fn contents(overview: &Overview) -> Html {
    let fact = |(name, value): &(Phrase, Phrase)| {
        around("div", "", vec![within("dt", "", name.html()), within("dd", "", spoken(value))])
    };
    let topic = |topic: &Topic| {
        let facts = around("dl", "", topic.facts.iter().map(fact).collect());
        around("div", "topic", vec![within("h3", "", topic.title.html()), facts])
    };
    let summary = overview.summary.iter().map(|text| within("p", "", spoken(text)));
    let topics = around("div", "topics", overview.topics.iter().map(topic).collect());
    section(words::CONTENTS.html(), summary.chain([topics]).collect())
}
