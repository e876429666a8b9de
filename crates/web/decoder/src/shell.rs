//! The decoder's browser glue, which receives messages and posts replies.

use std::cell::RefCell;

use js_sys::{Array, Uint8Array};
use kubernetes::decode::CONFIGURATION_BYTES_MAX;
use phrase::Say as _;
use wasm_bindgen::prelude::*;
use web_sys::{DedicatedWorkerGlobalScope, File, FileReaderSync, MessageEvent};

use super::session::Session;
use web_directory_viewer::files_in;
use web_protocol::decoder::{Reply, Tab};
use web_protocol::pack;

/// Starts the decoder.
pub fn start() {
    console_error_panic_hook::set_once();
    let Ok(scope) = js_sys::global().dyn_into::<DedicatedWorkerGlobalScope>() else { return };
    let session = RefCell::new(None);
    let listener = Closure::<dyn FnMut(MessageEvent)>::new({
        let scope = scope.clone();
        move |event: MessageEvent| {
            // If posting fails, there is no one left to report it to.
            let post = |reply: &Reply| _ = scope.post_message(&pack(reply));
            let mut session = session.borrow_mut();
            answer(&mut session, &Array::from(&event.data()), &post).iter().for_each(post);
            if session.is_none() {
                // Opening failed. Closing the worker frees its memory.
                scope.close();
            }
        }
    });
    scope.set_onmessage(Some(listener.into_js_value().unchecked_ref()));
    // The page waits for this: module workers lose messages that are posted before they listen.
    let _ = scope.post_message(&"ready".into());
}

fn answer(session: &mut Option<Session>, message: &Array, post: &dyn Fn(&Reply)) -> Option<Reply> {
    let text = |at| message.get(at).as_string().unwrap_or_default();
    let progress = |percent| post(&Reply::Progress(percent));
    let files = || {
        progress(0);
        files_in(message).map_err(|error| error.say())
    };
    match text(0).as_str() {
        "open" => {
            let (opened, reply) = match files() {
                Ok(files) => Session::open(&text(1), files, &progress),
                Err(why) => (None, Reply::Failed(why)),
            };
            *session = opened;
            Some(reply)
        }
        "compare" => Some(session.as_mut()?.compare(&text(1), files(), &progress)),
        _ => {
            let mut tabs = [Tab::Overview, Tab::Objects, Tab::Compare].into_iter();
            let tab = tabs.find(|tab| message.get(0) == *tab as u8)?;
            let Ok(file) = message.get(2).dyn_into::<File>() else {
                return session.as_mut()?.act(tab, &text(1), &text(2));
            };
            Some(match configuration(&file) {
                Ok(bytes) => session.as_mut()?.load_keys(tab, &file.name(), &bytes),
                Err(error) => Reply::Refused(format!("{error:?}").into()),
            })
        }
    }
}

/// Reads one byte more than the limit, so that the parser reports a file that is too large.
fn configuration(file: &File) -> Result<Vec<u8>, JsValue> {
    let end = i32::try_from(CONFIGURATION_BYTES_MAX + 1).expect("a small limit");
    let buffer =
        FileReaderSync::new()?.read_as_array_buffer(&file.slice_with_i32_and_i32(0, end)?)?;
    Ok(Uint8Array::new(&buffer).to_vec())
}
