//! Playback controls: play, pause, step, speed and search.

use yew::prelude::*;

use crate::model::layout::Layout;
use crate::model::page::Page;
use crate::words;
use web_protocol::{Command, Request};

use super::Actions;

pub(crate) fn play_or_pause(actions: &Actions, playing: bool) {
    actions.send(if playing { Command::Pause } else { Command::Play { speed: None } });
}

/// Pauses the workbench at the first violation of a run that plays. A script decides for itself when to pause. An
/// action by hand and the recovery of a crash test are meant to show what follows a violation.
#[hook]
pub(crate) fn use_pause_at_violation(page: &Page, actions: &Actions) {
    let (actions, scene) = (actions.clone(), page.scene.as_ref());
    let is_watched = page.navigation.layout == Layout::Workbench
        && !page.navigation.is_scripted
        && !page.navigation.is_recovery();
    let pauses = is_watched
        && scene.is_some_and(|scene| {
            scene.playback.playing && scene.narration.is_none() && !scene.is_following_step()
        });
    use_effect_with(
        scene.and_then(|scene| scene.violations.first()).map(|first| first.event),
        move |first| {
            first.iter().filter(|_| pauses).for_each(|event| actions.go_to(*event));
        },
    );
}

/// Executes one event.
pub(crate) fn step(actions: &Actions) {
    actions.ask(Request::RunEvents(1));
}

/// Seeks to the point in time that the user typed. Event text is matched here because the simulator only parses
/// English.
pub(crate) fn find(actions: &Actions, text: &str) {
    let (page, wanted) = (actions.page(), text.trim().to_ascii_lowercase());
    let by_number = words::FIND_BY.iter().find_map(|(word, english)| {
        let number: u64 = wanted.strip_prefix(word.spoken())?.trim().parse().ok()?;
        (word.spoken() != word.english()).then(|| format!("{english} {number}"))
    });
    let by_words = || {
        let is_time = wanted.starts_with(|sign: char| sign.is_ascii_digit());
        let scene = page.scene.as_ref().filter(|_| !is_time && !super::language::is_english())?;
        Some(format!("event {}", page.timeline.event_with(&wanted, &scene.log, scene.event)?))
    };
    let text = by_number.or_else(by_words).unwrap_or_else(|| text.to_owned());
    actions.try_to(Request::Find(text));
}
