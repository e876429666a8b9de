//! One server of `raftexample` in a page. Its disk is in IndexedDB, so its keys survive a reload.
//!
//! Run `trunk serve` in this folder.
#![cfg(target_arch = "wasm32")]

use futures_channel::mpsc::{UnboundedReceiver, unbounded};
use futures_util::StreamExt as _;
use quorarium_core::{Disk, IndexedDb};
use raftexample::{DIRECTORY, Failure, Server};
use wasm_bindgen::prelude::*;
use web_sys::{Element, Event, HtmlInputElement};

#[wasm_bindgen(start)]
fn start() {
    wasm_bindgen_futures::spawn_local(async {
        if let Err(error) = serve().await {
            show("status", &format!("Stopped: {error}. Reload to try again."));
            element("fields").set_attribute("disabled", "").unwrap_throw();
        }
    });
}

/// Recovers the server, and then handles one put at a time.
async fn serve() -> Result<(), Failure> {
    let mut db = IndexedDb::open("raftexample").await?;
    let mut server = Server::start(1, &[1], db.disk())?;
    // The only member need not wait for an election timeout.
    server.node.campaign()?;
    server.work(db.disk())?;
    draw(&server, db.disk())?;
    show("status", "Ready.");

    let mut puts = listen();
    while let Some((key, value)) = puts.next().await {
        show("status", "Saving…");
        server.propose(&key, &value)?;
        server.work(db.disk())?;
        // The write is on the virtual disk now. Only the flush makes it survive a reload.
        match db.flush().await {
            Ok(()) => {
                draw(&server, db.disk())?;
                show("status", &format!("Saved {key}."));
            }
            Err(error) => show("status", &format!("Not saved yet: {error}.")),
        }
    }
    Ok(())
}

/// Enables the form, and returns the keys and values that it submits.
fn listen() -> UnboundedReceiver<(String, String)> {
    let (sender, receiver) = unbounded();
    let input = |id| element(id).unchecked_into::<HtmlInputElement>().value();
    let submit = Closure::<dyn FnMut(Event)>::new(move |event: Event| {
        event.prevent_default();
        sender.unbounded_send((input("key"), input("value"))).unwrap_throw();
    });
    let submit = submit.into_js_value();
    element("form")
        .add_event_listener_with_callback("submit", submit.unchecked_ref())
        .unwrap_throw();
    element("fields").remove_attribute("disabled").unwrap_throw();
    receiver
}

fn draw(server: &Server, disk: &Disk) -> Result<(), Failure> {
    let keys: Vec<_> = server.keys.iter().map(|(key, value)| format!("{key} = {value}")).collect();
    let mut files = Vec::new();
    for folder in disk.list(DIRECTORY)? {
        let names = disk.list(&format!("{DIRECTORY}/{folder}"))?;
        files.extend(names.iter().map(|name| format!("{folder}/{name}")));
    }
    show("keys", &keys.join("\n"));
    show("files", &files.join("\n"));
    show("events", &server.events.join("\n"));
    Ok(())
}

fn show(id: &str, text: &str) {
    element(id).set_text_content(Some(text));
}

fn element(id: &str) -> Element {
    let document = web_sys::window().and_then(|window| window.document());
    document.and_then(|document| document.get_element_by_id(id)).expect_throw("index.html has it")
}
