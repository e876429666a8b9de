//! The directory viewer's browser glue, which receives messages and posts replies.

use std::cell::RefCell;
use std::io::{self, Write};

use archive::ArchiveError;
use files::DataFile;
use js_sys::{Array, Uint8Array};
use serde::Serialize;
use serde_wasm_bindgen::Serializer;
use wasm_bindgen::prelude::*;
use web_sys::{Blob, DedicatedWorkerGlobalScope, File, MessageEvent};

use super::directory::Directory;
use super::dropped::{self, Dropped};
use super::file::BrowserFile;
use super::opened::OpenError;
use super::rewrite::Rewritten;
use super::session::Session;
use web_protocol::directory::{DirectoryReply, KUBERNETES, Question};
use web_protocol::unpack;

/// Starts the directory viewer.
pub fn start() {
    console_error_panic_hook::set_once();
    let Ok(scope) = js_sys::global().dyn_into::<DedicatedWorkerGlobalScope>() else { return };
    let shell = RefCell::new(Session::default());
    let hear = Closure::<dyn FnMut(MessageEvent)>::new({
        let scope = scope.clone();
        move |event: MessageEvent| hear(&scope, &mut shell.borrow_mut(), &event.data())
    });
    scope.set_onmessage(Some(hear.into_js_value().unchecked_ref()));
    // The page waits for this: module workers lose messages that are posted before they listen.
    let _ = scope.post_message(&"ready".into());
}

/// Moves a new file into a browser `File`, outside WebAssembly memory.
fn written(made: &Rewritten) -> io::Result<(u64, File)> {
    let mut sink = Sink::default();
    made.write(now(), &mut sink)?;
    sink.flush()?;
    let file =
        File::new_with_blob_sequence(&sink.parts, &made.name).map_err(|error| refused(&error))?;
    Ok((sink.bytes, file))
}

fn refused(error: &JsValue) -> io::Error {
    io::Error::other(format!("the browser does not take the file: {error:?}"))
}

#[expect(clippy::cast_possible_truncation, clippy::cast_sign_loss, reason = "seconds since 1970")]
fn now() -> u64 {
    (js_sys::Date::now() / 1000.0) as u64
}

/// Collects output bytes for the browser.
#[derive(Default)]
struct Sink {
    buffer: Vec<u8>,
    parts: Array,
    bytes: u64,
}

impl Sink {
    const PART_BYTES: usize = 4 << 20;
}

impl Write for Sink {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        self.buffer.extend_from_slice(bytes);
        self.bytes += bytes.len() as u64;
        if self.buffer.len() >= Sink::PART_BYTES {
            self.flush()?;
        }
        Ok(bytes.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        let bytes = Array::of1(&Uint8Array::from(&self.buffer[..]));
        let part = Blob::new_with_u8_array_sequence(&bytes).map_err(|error| refused(&error))?;
        self.parts.push(&part);
        self.buffer.clear();
        Ok(())
    }
}

fn hear(scope: &DedicatedWorkerGlobalScope, opened: &mut Session, data: &JsValue) {
    if let Some(message) = data.dyn_ref::<Array>() {
        let (told, inspection) = open(scope, opened, message);
        post(scope, &told, Some(&inspection));
        return;
    }
    let question: Question = unpack(data).expect("page and viewer are of one build");
    let mut file = None;
    let told = opened.answer(&question, &mut |made| {
        let (bytes, written) = written(made)?;
        file = Some(JsValue::from(written));
        Ok(bytes)
    });
    post(scope, &told, file.as_ref());
}

/// Handles `["open", name, [[path, file], …], folder]`.
fn open(
    scope: &DedicatedWorkerGlobalScope,
    opened: &mut Session,
    message: &Array,
) -> (DirectoryReply, JsValue) {
    let name = message.get(1).as_string().unwrap_or_default();
    let on_kubernetes = || _ = scope.post_message(&KUBERNETES.into());
    let read = files_in(message).map_err(OpenError::from);
    let found = read.and_then(|files| opened.open_announcing(&name, files, &on_kubernetes));
    match found {
        Ok(found) => {
            let inspection = match found {
                Directory::Etcd(opened) => plain_object(opened.inspection()),
                Directory::Zookeeper(opened) => plain_object(opened.inspection()),
            };
            (DirectoryReply::Opened(Box::new(found.description())), inspection)
        }
        Err(error) => (error.told(), JsValue::NULL),
    }
}

/// Returns the files of the message `[verb, name, [[path, file], …], folder]` that are below its folder.
pub fn files_in(message: &Array) -> Result<Vec<DataFile>, ArchiveError> {
    let text = |at| message.get(at).as_string().unwrap_or_default();
    let (pairs, folder) = (Array::from(&message.get(2)), text(3));
    let files = pairs.iter().map(|pair| dropped(&Array::from(&pair)));
    let files = dropped::files(&text(1), files.collect())?;
    Ok(dropped::below(files, &folder))
}

fn dropped(pair: &Array) -> Dropped {
    let file = pair.get(1).dyn_into::<File>().expect("bytes come as a file");
    Dropped::new(pair.get(0).as_string().unwrap_or_default(), BrowserFile::new(file))
}

/// Posts an answer, with any attachment that cannot be encoded as bytes.
fn post(scope: &DedicatedWorkerGlobalScope, told: &DirectoryReply, beside: Option<&JsValue>) {
    let bytes = postcard::to_vec(told).expect("plain data");
    let buffer = Uint8Array::from(&bytes[..]).buffer();
    let transferred = Array::of1(&buffer);
    let message: JsValue = match beside {
        Some(beside) => Array::of2(&buffer, beside).into(),
        None => buffer.into(),
    };
    // If this fails, there is no one left to report it to.
    let _ = scope.post_message_with_transfer(&message, &transferred);
}

/// Converts a value to JavaScript, with 64-bit integers as `BigInt` and `None` as `null`.
fn plain_object(value: &impl Serialize) -> JsValue {
    let serializer = Serializer::new()
        .serialize_large_number_types_as_bigints(true)
        .serialize_missing_as_null(true);
    value.serialize(&serializer).expect("plain data becomes plain objects")
}
