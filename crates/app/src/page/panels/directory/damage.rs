//! What a server would make of the directory, what is wrong with it and where.

use files::report::{Advice, Field, Finding, Findings, Verdict};
use phrase::Text;
use yew::prelude::*;

use crate::page::actions::Actions;
use crate::page::model::directory::Directory;
use crate::page::panels::server::hex::Bytes;
use crate::page::panels::text::{ToHtml as _, slotted, with_code, within};
use crate::page::words;
use crate::reader::protocol::{FileBytes, Question};

use super::records::{field, jump};
use super::rewrite::repair;

pub(super) fn draw(actions: &Actions, directory: &Directory) -> Html {
    let Some(found) = &directory.verdict else {
        return html! { <div class="empty"><p role="status">{ words::VERIFYING.html() }</p></div> };
    };
    let bytes = directory.bytes.as_deref();
    let reader = actions.reader().clone();
    let as_release = move |release: &str| {
        reader.ask(Question::Verify { release: release.into() });
        true
    };
    html! {
        <div class="found">
            { field(words::AS_RELEASE, found.release.clone(), "text", as_release) }
            { verdict(found) }
            if is_repairable(found) { { repair(actions, directory, &found.release) } }
            { for found.warnings.iter().map(|what| html! { <p><b class="undecided">{ words::WARNING.html() }</b>{ " " }{ what }</p> }) }
            if found.damage_total + found.lost_total == 0 { { clean(found) } }
            <ul>
                { for found.damage.iter().map(|row| finding(actions, row, ("broken", Text::of("✗")), bytes)) }
                { for found.lost.iter().map(|row| finding(actions, row, ("undecided", words::SILENTLY_LOST), bytes)) }
            </ul>
            { left_out(found.damage.len(), found.damage_total) }
            { left_out(found.lost.len(), found.lost_total) }
            { for found.not_checked.iter().map(|why| html! { <p class="tag">{ words::not_checked(why) }</p> }) }
        </div>
    }
}

/// Whether new files could be better than these: warnings alone are no damage.
pub(super) fn is_repairable(found: &Findings) -> bool {
    !found.is_clean()
}

/// What it means that no damage was found.
fn clean(found: &Findings) -> Html {
    if found.verdict != Verdict::Refuses && found.not_checked.is_empty() {
        html! { <p class="clean agreed">{ "✓ " }{ words::NOTHING_WRONG }</p> }
    } else {
        html! { <p>{ words::NOTHING_FOUND.html() }</p> }
    }
}

fn verdict(found: &Findings) -> Html {
    let kind = match found.verdict {
        _ if found.is_fine() => "agreed",
        Verdict::Refuses => "broken",
        Verdict::Boots | Verdict::Repairs => "undecided",
    };
    let (sentence, verdict) = words::verdict(found);
    html! {
        <div class="verdict" data-kind={kind}>
            <p>{ slotted(&sentence, within("b", "", verdict)) }</p>
            if !found.reason.is_empty() { <pre>{ found.reason.html() }</pre> }
            if let Some(Advice { cause, cure }) = &found.advice {
                <p><b>{ words::WHY.html() }</b>{ " " }{ cause }</p>
                <p><b>{ words::WHAT_NEXT.html() }</b>{ " " }{ with_code(&cure.spoken()) }</p>
            }
        </div>
    }
}

/// Something that is damaged or would be lost, with the class and the words for which of the two.
fn finding(
    actions: &Actions,
    row: &Finding,
    (class, what): (&'static str, Text),
    bytes: Option<&FileBytes>,
) -> Html {
    html! {
        <li data-kind={class}>
            <p><b {class}>{ what.html() }</b>{ " " }{ &row.title }</p>
            { place(actions, row) }
            <p>{ row.detail.html() }</p>
            { show(actions, &row.file, row.byte, bytes) }
        </li>
    }
}

/// Where something is: a link where the list of records has it.
fn place(actions: &Actions, row: &Finding) -> Html {
    let place = row.place.clone();
    let Some(number) = row.record else {
        return html! { <p class="place mono">{ place.html() }</p> };
    };
    let reader = actions.reader().clone();
    let go = Callback::from(move |_| jump(&reader, number));
    html! { <p class="place mono"><button class="link" title={words::SHOW_RECORD.spoken()} onclick={go}>{ place.html() }</button></p> }
}

/// Bytes that are shown in front of the one that matters.
const BEFORE: u64 = 32;
/// Bytes that are shown in all.
const SHOWN: usize = 512;

/// The bytes around one of a file, once they are asked for.
fn show(actions: &Actions, file: &str, byte: Option<u64>, bytes: Option<&FileBytes>) -> Html {
    let Some(byte) = byte else { return html! {} };
    let from = byte.saturating_sub(BEFORE) / 8 * 8;
    let bytes = bytes.filter(|bytes| bytes.file == file && bytes.offset == from);
    let (reader, path) = (actions.reader().clone(), file.to_owned());
    let look = Callback::from(move |_| {
        reader.ask(Question::Bytes { file: path.clone(), offset: from });
    });
    html! {
        <>
            <p class="ways">
                <button class="show" onclick={look}>{ words::SHOW_BYTES.html() }</button>
            </p>
            if let Some(bytes) = bytes { { around(bytes, byte) } }
        </>
    }
}

/// A part of a file with one byte lit.
fn around(shown: &FileBytes, byte: u64) -> Html {
    let wrong = Field::new("", byte..byte + 1);
    let bytes = shown.bytes[..SHOWN.min(shown.bytes.len())].to_vec();
    html! { <Bytes from={shown.offset} {bytes} fields={vec![wrong]} lit={0} /> }
}

fn left_out(shown: usize, total: u64) -> Html {
    let left = total.saturating_sub(shown as u64);
    if left == 0 {
        return html! {};
    }
    html! { <p class="tag">{ words::more(left) }</p> }
}
