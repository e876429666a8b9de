//! Handles files that the user drops on the page or picks in a dialog. Dropped folders are read recursively.

use files::FILES_MAX;
use gloo_events::{EventListener, EventListenerOptions};
use js_sys::{Array, Promise, Reflect};
use phrase::Phrase;
use wasm_bindgen::prelude::*;
use wasm_bindgen_futures::{JsFuture, spawn_local};
use web_sys::{
    DataTransfer, DragEvent, File, FileList, FileSystemDirectoryEntry, FileSystemEntry,
    FileSystemFileEntry,
};
use yew::prelude::*;

use crate::model::directory::ReadingEvent;
use crate::words;

use super::directory_viewer::{DirectoryViewer, PathAndFile};

/// Opens files that are dropped anywhere on the page.
#[hook]
pub(crate) fn use_drop(viewer: &DirectoryViewer) {
    let viewer = viewer.clone();
    use_effect_with((), move |()| {
        let document = web_sys::window().and_then(|window| window.document());
        let document = document.expect("the page is a document");
        let may_prevent = EventListenerOptions::enable_prevent_default();
        // If the element under the pointer changes just before the drop, `dragenter` decides whether the drop is allowed.
        let over = ["dragenter", "dragover"].map(|name| {
            EventListener::new_with_options(&document, name, may_prevent, |event| {
                // Ignore text that is dragged into the console.
                if transfer(event).is_some_and(|dragged| has_files(&dragged)) {
                    event.prevent_default();
                    show_target(true);
                }
            })
        });
        let away = EventListener::new(&document, "dragleave", |event| {
            let event = event.dyn_ref::<DragEvent>();
            // The event also fires between elements. It has no related target only when the drag leaves the page.
            if event.is_some_and(|event| event.related_target().is_none()) {
                show_target(false);
            }
        });
        let drop_it =
            EventListener::new_with_options(&document, "drop", may_prevent, move |event| {
                if let Some(dropped) = transfer(event).filter(has_files) {
                    event.prevent_default();
                    show_target(false);
                    take(&viewer, &dropped);
                }
            });
        move || drop((over, away, drop_it))
    });
}

/// Shows or hides the full-page drop target.
fn show_target(is_shown: bool) {
    let body = web_sys::window().and_then(|window| window.document()?.body());
    let Some(body) = body else { return };
    // The attribute name is valid, so this cannot fail.
    let _ = if is_shown {
        body.set_attribute("data-drop", words::DROP_HERE.spoken())
    } else {
        body.remove_attribute("data-drop")
    };
}

fn transfer(event: &web_sys::Event) -> Option<DataTransfer> {
    event.dyn_ref::<DragEvent>().and_then(DragEvent::data_transfer)
}

fn has_files(dragged: &DataTransfer) -> bool {
    dragged.types().includes(&"Files".into(), 0)
}

/// Entries are available only during the event, so collect them now and read them later.
fn take(viewer: &DirectoryViewer, dropped: &DataTransfer) {
    let items = dropped.items();
    let entry = |n| items.get(n).and_then(|item| item.webkit_get_as_entry().ok().flatten());
    let entries: Vec<FileSystemEntry> = (0..items.length()).filter_map(entry).collect();
    let viewer = viewer.clone();
    spawn_local(async move {
        let name = match &entries[..] {
            [one] => one.name(),
            several => words::files(several.len()),
        };
        match walk(entries).await {
            Ok(files) => viewer.open_and_forget(name, files),
            Err(why) => {
                viewer.dispatch(ReadingEvent::Opening(name));
                viewer.dispatch(ReadingEvent::Failed(why));
            }
        }
    });
}

/// Lists all files under these entries, recursively.
async fn walk(mut left: Vec<FileSystemEntry>) -> Result<Vec<PathAndFile>, Phrase> {
    let mut files = Vec::new();
    let mut seen = 0;
    while let Some(entry) = left.pop() {
        seen += 1;
        if seen > FILES_MAX {
            return Err(words::too_many_files(FILES_MAX));
        }
        let path = entry.full_path();
        let said = |error: JsValue| words::unreadable(&path, &format!("{error:?}"));
        // Avoid `instanceof` checks: not every browser exposes the entry types by name.
        if entry.is_directory() {
            left.extend(inside(entry.unchecked_ref()).await.map_err(said)?);
            continue;
        }
        let entry: FileSystemFileEntry = entry.unchecked_into();
        let file = Promise::new(&mut |done, failed| {
            entry.file_with_callback_and_callback(&done, &failed);
        });
        let file: File = JsFuture::from(file).await.map_err(said)?.unchecked_into();
        files.push((path.trim_start_matches('/').to_owned(), file));
    }
    Ok(files)
}

/// Lists a folder. The browser returns entries in batches, ending with an empty batch.
async fn inside(folder: &FileSystemDirectoryEntry) -> Result<Vec<FileSystemEntry>, JsValue> {
    let reader = folder.create_reader();
    let mut entries = Vec::new();
    loop {
        let batch = Promise::new(&mut |done, failed| {
            // An exception here is ignored. At the end of the folder, the reader returns an empty batch.
            let _ = reader.read_entries_with_callback_and_callback(&done, &failed);
        });
        let batch = Array::from(&JsFuture::from(batch).await?);
        if batch.length() == 0 {
            return Ok(entries);
        }
        entries.extend(batch.iter().map(JsCast::unchecked_into::<FileSystemEntry>));
    }
}

/// Opens the files selected in a file input.
pub(crate) fn open_list(viewer: &DirectoryViewer, list: &FileList) {
    if let Some((name, files)) = selection(list) {
        viewer.open_and_forget(name, files);
    }
}

/// Returns the name and the files of a file input's selection, unless it is empty.
pub(crate) fn selection(list: &FileList) -> Option<(String, Vec<PathAndFile>)> {
    let files: Vec<PathAndFile> =
        (0..list.length()).filter_map(|n| list.get(n)).map(|file| (path(&file), file)).collect();
    let name = match &files[..] {
        [] => return None,
        [(_, file)] => file.name(),
        [(path, _), ..] => path.split('/').next().unwrap_or_default().to_owned(),
    };
    Some((name, files))
}

/// Returns the file's name, or its relative path if the user selected a folder.
fn path(file: &File) -> String {
    let relative = Reflect::get(file, &"webkitRelativePath".into()).ok();
    let relative = relative.and_then(|path| path.as_string()).filter(|path| !path.is_empty());
    relative.unwrap_or_else(|| file.name())
}
