//! The UI's connection to the decoder, a worker that shows the Kubernetes objects of the open directory.

use std::cell::RefCell;
use std::rc::Rc;

use js_sys::Array;
use wasm_bindgen::JsValue;
use wasm_bindgen_futures::spawn_local;
use yew::UseReducerDispatcher;

use crate::bridge::{self, Program, WorkerEvent};
use crate::model::directory::ReadingEvent;
use crate::model::page::{Page, PageEvent};
use crate::words;
use web_protocol::decoder::{Reply, Tab};

use super::browser;

type Dispatcher = UseReducerDispatcher<Page>;

/// Owns the worker, which ends when this handle is dropped.
pub(super) struct Decoder(Rc<RefCell<Option<Program>>>);

impl Decoder {
    /// Starts the worker, and posts the message that opens the files once it is ready.
    pub(super) fn start(page: &Dispatcher, opening: Array) -> Decoder {
        let program = Rc::new(RefCell::new(None));
        let (handle, dispatcher) = (Rc::downgrade(&program), page.clone());
        let started = Program::start("decoder", "", move |heard| match heard {
            WorkerEvent::Message(event) => match web_protocol::unpack(&event.data()) {
                Some(reply) => receive(&dispatcher, reply),
                None => handle.upgrade().map(Decoder).iter().for_each(|it| it.post(&opening)),
            },
            WorkerEvent::Error(event) => {
                event.prevent_default();
                receive(&dispatcher, Reply::Failed(bridge::why(&event)));
            }
        });
        match started {
            Ok(started) => drop(program.replace(Some(started))),
            Err(error) => receive(page, Reply::Failed(format!("{error:?}").into())),
        }
        Decoder(program)
    }

    pub(super) fn post(&self, message: &JsValue) {
        if let Some(program) = &*self.0.borrow() {
            program.post(message);
        }
    }

    /// Sends an action of a tab.
    pub(super) fn act(&self, tab: Tab, action: &str, value: &JsValue) {
        self.post(&Array::of3(&(tab as u8).into(), &action.into(), value));
    }
}

#[expect(clippy::wildcard_enum_match_arm, reason = "the other replies change the page state")]
fn receive(page: &Dispatcher, reply: Reply) {
    match reply {
        Reply::Download { name, bytes } => download(page, &name, &bytes),
        Reply::Copy { name, text, mut done } => {
            let page = page.clone();
            spawn_local(async move {
                if !browser::copy(&text).await {
                    download(&page, &name, text.as_bytes());
                    done = words::DOWNLOADED_INSTEAD.into();
                }
                page.dispatch(PageEvent::Reading(ReadingEvent::Copied(done)));
            });
        }
        reply => page.dispatch(PageEvent::Reading(ReadingEvent::Decoded(reply))),
    }
}

fn download(page: &Dispatcher, name: &str, bytes: &[u8]) {
    if let Err(error) = browser::download(name, bytes) {
        page.dispatch(PageEvent::Refused(format!("{error:?}").into()));
    }
}
