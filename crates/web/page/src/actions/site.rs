//! Downloads the site's files that the first picture does not need.
//!
//! The files of the course are fetched soon after startup and kept, so that the course works without a network, and
//! after the site has been updated.

use std::cell::RefCell;

use gloo_net::http::Request;
use js_sys::{Promise, Uint8Array};
use ordered::Map;
use phrase::Phrase;
use wasm_bindgen::JsValue;
use wasm_bindgen_futures::{JsFuture, future_to_promise, spawn_local};
use yew::prelude::*;

use crate::model::address::Place;
use crate::model::directory::ReadingEvent;
use crate::model::page::{Page, PageEvent, Worker};
use crate::model::sources::{self, Source};
use crate::words;
use web_protocol::directory::SAMPLES;

use super::{Actions, browser};

/// The files that the course needs.
const COURSE: [&str; 2] = ["scenarios", "sources"];
/// The error of a download if the site does not have the file.
const GONE: &str = "gone";

thread_local! {
    /// The downloads that are running or have succeeded.
    static DOWNLOADS: RefCell<Map<String, Promise>> = RefCell::default();
}

/// Returns a file whose URL is given in the document.
pub(super) async fn load(name: &str) -> Result<Vec<u8>, Phrase> {
    let download = DOWNLOADS.with_borrow(|all| all.get(name).cloned());
    let download = download.unwrap_or_else(|| future_to_promise(fetch(name.to_owned())));
    DOWNLOADS.with_borrow_mut(|all| all.insert(name.to_owned(), download.clone()));
    let bytes = JsFuture::from(download).await.map_err(|error| {
        DOWNLOADS.with_borrow_mut(|all| all.remove(name));
        Phrase::from(if error == GONE { words::FILE_GONE } else { words::DOWNLOAD_FAILED })
    })?;
    Ok(Uint8Array::new(&bytes).to_vec())
}

async fn fetch(name: String) -> Result<JsValue, JsValue> {
    let url = browser::meta(&name).ok_or("the document does not name the file")?;
    let response = Request::get(&url).send().await.or(Err("no response"))?;
    // Some hosts answer with the home page in place of a missing file.
    let is_page = response.headers().get("content-type").is_some_and(|it| it.contains("html"));
    match response.status() {
        200 if !is_page => Ok(response.binary().await.or(Err("incomplete response"))?.into()),
        200 | 404 | 410 => Err(GONE.into()),
        status => Err(status.into()),
    }
}

/// Says why the worker has not started. Its error does not tell, so its script is requested again.
pub(crate) async fn why_no_worker() -> Phrase {
    load("worker").await.err().unwrap_or_else(|| words::DOWNLOAD_FAILED.into())
}

/// Reloads the page if the network or the service worker has it. The browser's error page would replace the web app.
pub(crate) fn reload_if_available() {
    spawn_local(async {
        if Request::get("./").send().await.is_ok_and(|response| response.ok()) {
            browser::reload();
        }
    });
}

/// Fetches the files of the course once the worker has been downloaded.
#[hook]
pub(crate) fn use_course_files(page: &Page) {
    use_effect_with(page.worker == Worker::Running && !page.is_embedded, |is_due| {
        for name in COURSE.into_iter().filter(|_| *is_due) {
            // A layout that needs the file tries again, and reports the error.
            spawn_local(async move { drop(load(name).await) });
        }
    });
}

/// Loads the table of upstream functions.
pub(crate) async fn sources() -> Result<Vec<Source>, Phrase> {
    let file = load("sources").await?;
    sources::parse(&String::from_utf8_lossy(&file)).map_err(|_| words::damaged_file("sources"))
}

/// Shows the upstream source links.
pub(super) fn show_sources(actions: &Actions) {
    actions.retry();
    let actions = actions.clone();
    spawn_local(async move {
        let table = sources().await;
        actions.dispatch(
            table.map_or_else(PageEvent::Refused, |table| PageEvent::Sources(Some(table))),
        );
    });
}

/// Opens a sample directory at its verdict. All samples are folders in one archive.
pub(super) fn open_sample(actions: &Actions, folder: String, place: Place) {
    let (actions, viewer) = (actions.clone(), actions.directory_viewer().clone());
    viewer.dispatch(ReadingEvent::Opening(folder.clone()));
    actions.directory_viewer().clone().open_with(async move {
        let name = "samples";
        let file = load(name).await.and_then(|bytes| {
            browser::file(name, 0, &bytes).map_err(|error| format!("{error:?}").into())
        });
        match file {
            Ok(file) => {
                // Without a name for the archive, the directory is named after its folder.
                viewer.hold(String::new(), vec![(SAMPLES.to_owned(), file)]);
                // The UI shows an error.
                if viewer.open_below(&format!("{folder}/")).await.is_ok()
                    && place != Place::default()
                {
                    super::navigation::show_tab(&actions, place);
                }
            }
            Err(why) => viewer.dispatch(ReadingEvent::Failed(why)),
        }
    });
}
