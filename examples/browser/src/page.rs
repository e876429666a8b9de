//! Turns clicks and timers into inputs, and draws the replicas.

use futures_channel::mpsc::{UnboundedReceiver, UnboundedSender, unbounded};
use quorarium_core::Error;
use raftexample::DIRECTORY;
use wasm_bindgen::prelude::*;
use web_sys::{Element, Event, HtmlInputElement};

use crate::{Cluster, Machine};

const TICK_MS: i32 = 50;

pub(crate) enum Input {
    Tick,
    Put(String, String),
    /// Crashes a replica, or restarts it.
    Power(u64),
    Compact(u64),
}

/// Enables the controls, and returns the channel of their inputs.
pub(crate) fn listen(ids: &[u64]) -> (UnboundedSender<Input>, UnboundedReceiver<Input>) {
    let (sender, receiver) = unbounded();
    let on = |id: &str, kind, input: Box<dyn Fn() -> Input>| {
        let sender = sender.clone();
        let listener = Closure::<dyn Fn(Event)>::new(move |event: Event| {
            event.prevent_default();
            sender.unbounded_send(input()).unwrap_throw();
        });
        element(id)
            .add_event_listener_with_callback(kind, listener.into_js_value().unchecked_ref())
            .unwrap_throw();
    };
    let value = |id| element(id).unchecked_into::<HtmlInputElement>().value();
    on("form", "submit", Box::new(move || Input::Put(value("key"), value("value"))));
    for &id in ids {
        on(&format!("power-{id}"), "click", Box::new(move || Input::Power(id)));
        on(&format!("compact-{id}"), "click", Box::new(move || Input::Compact(id)));
    }
    element("controls").remove_attribute("disabled").unwrap_throw();
    (sender, receiver)
}

pub(crate) fn tick_soon(sender: &UnboundedSender<Input>) {
    let sender = sender.clone();
    // The channel is closed after the page has stopped.
    let tick = Closure::once_into_js(move || drop(sender.unbounded_send(Input::Tick)));
    let window = web_sys::window().unwrap_throw();
    window
        .set_timeout_with_callback_and_timeout_and_arguments_0(tick.unchecked_ref(), TICK_MS)
        .unwrap_throw();
}

pub(crate) fn draw(id: u64, cluster: &mut Cluster) -> Result<(), Error> {
    let machine = cluster.machine(id);
    let part = |name: &str, text: &str| show(&format!("{name}-{id}"), text);
    part("power", if machine.is_some() { "Crash" } else { "Restart" });
    element(&format!("compact-{id}"))
        .toggle_attribute_with_force("disabled", machine.is_none())
        .unwrap_throw();
    let Some(Machine { db, replica }) = machine else {
        part("role", "down");
        part("log", "Its memory is gone, and its files remain.");
        part("keys", "");
        return Ok(());
    };
    let (applied, snapshot) = (replica.applied_index(), replica.snapshot_index());
    let role = if replica.leader() == Some(id) { "leader" } else { "follower" };
    part("role", if replica.is_catching_up() { "catching up" } else { role });
    part("log", &format!("Applied up to entry {applied}, snapshot at {snapshot}"));
    let keys = replica.machine().0.iter().map(|(key, value)| format!("{key} = {value}"));
    part("keys", &keys.collect::<Vec<_>>().join("\n"));
    let mut files = Vec::new();
    for folder in ["snap", "wal"] {
        let names = db.disk().list(&format!("{DIRECTORY}/{folder}"))?;
        files.extend(names.iter().map(|name| format!("{folder}/{name}")));
    }
    part("files", &files.join("\n"));
    Ok(())
}

pub(crate) fn stop(reason: &str) {
    show("status", reason);
    element("controls").set_attribute("disabled", "").unwrap_throw();
}

/// Unchanged text stays, so that a selection lasts and a screen reader does not repeat the status.
pub(crate) fn show(id: &str, text: &str) {
    let element = element(id);
    if element.text_content().as_deref() != Some(text) {
        element.set_text_content(Some(text));
    }
}

fn element(id: &str) -> Element {
    let document = web_sys::window().and_then(|window| window.document());
    document.and_then(|document| document.get_element_by_id(id)).expect_throw("index.html has it")
}
