//! Loads site files on demand, so that a first visit does not download them.

use js_sys::Uint8Array;
use phrase::Phrase;
use wasm_bindgen::{JsCast, JsValue};
use wasm_bindgen_futures::{JsFuture, spawn_local};
use web_sys::Response;

use crate::model::address::Place;
use crate::model::directory::ReadingEvent;
use crate::model::page::PageEvent;
use crate::model::sources::{self, Source};
use crate::words;
use web_protocol::reader::SAMPLES;

use super::{Actions, browser};

/// Fetches a file whose URL is given in the document.
pub(super) async fn load(name: &str) -> Result<Vec<u8>, Phrase> {
    let loaded = async {
        let response: Response = JsFuture::from(browser::fetch(name)?).await?.dyn_into()?;
        if !response.ok() {
            return Err(JsValue::from(format!("HTTP {}", response.status())));
        }
        JsFuture::from(response.array_buffer()?).await
    };
    let why = |error: JsValue| String::from(error.unchecked_into::<js_sys::Object>().to_string());
    let bytes = loaded.await.map_err(|error| words::not_loaded(name, &why(error)))?;
    Ok(Uint8Array::new(&bytes).to_vec())
}

/// Loads the table of upstream functions.
pub(crate) async fn sources() -> Result<Vec<Source>, Phrase> {
    let file = load("sources").await?;
    sources::parse(&String::from_utf8_lossy(&file))
        .map_err(|line| words::not_loaded("sources", line))
}

/// Shows the upstream source links.
pub(super) fn show_sources(actions: &Actions) {
    let actions = actions.clone();
    spawn_local(async move {
        let table = sources().await;
        actions.dispatch(
            table.map_or_else(PageEvent::Refused, |table| PageEvent::Sources(Some(table))),
        );
    });
}

/// Opens a sample directory at its verdict. All samples are folders in one archive.
pub(crate) fn open_sample(actions: &Actions, folder: String, place: Place) {
    let (actions, reader) = (actions.clone(), actions.reader().clone());
    reader.dispatch(ReadingEvent::Opening(folder.clone()));
    spawn_local(async move {
        let name = "samples";
        let file = load(name).await.and_then(|bytes| {
            browser::file(name, 0, &bytes).map_err(|error| format!("{error:?}").into())
        });
        match file {
            Ok(file) => {
                // Without a name for the archive, the directory is named after its folder.
                reader.hold(String::new(), vec![(SAMPLES.to_owned(), file)]);
                // The UI shows an error.
                if reader.open_below(&format!("{folder}/")).await.is_ok()
                    && place != Place::default()
                {
                    super::navigation::show_tab(&actions, place);
                }
            }
            Err(why) => reader.dispatch(ReadingEvent::Failed(why)),
        }
    });
}
