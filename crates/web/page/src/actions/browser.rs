//! Wrappers for browser APIs: URL, storage, clipboard, files and focus. A failure in these APIs never stops the UI.

use std::cell::Cell;
use std::rc::Rc;

use gloo_file::ObjectUrl;
use js_sys::{Array, Function, Reflect, Uint8Array};
use sim_view::Node;
use wasm_bindgen::{JsCast, JsValue};
use wasm_bindgen_futures::JsFuture;
use web_sys::{Blob, Document, Element, File, HtmlAnchorElement, HtmlElement, Storage, Window};
use yew::prelude::*;

use crate::actions::api::Imported;
use crate::bridge::Bridge;
use crate::model::address::{Address, HIDDEN_LINK};
use crate::model::course::Finished;
use crate::model::following::View;
use crate::model::page::{Page, Theme};
use crate::words;

use super::Actions;

const THEME_KEY: &str = "quorarium-theme";
/// Must match the key in www/start.js.
pub(super) const LANGUAGE_KEY: &str = "quorarium-language";
const WARNED_KEY: &str = "quorarium-deletion-warning";
/// In the storage of this tab only.
const SERVER_KEY: &str = "quorarium-selected-server";
const VIEW_KEY: &str = "quorarium-selected-view";
const ATTEMPT_KEY: &str = "quorarium-selected-attempt";
/// The names of the finished lessons and challenges, separated by spaces.
const FINISHED_KEY: &str = "quorarium-finished";

/// Element ID of the console's input field.
pub(crate) const PROMPT: &str = "prompt";

pub(super) fn window() -> Window {
    web_sys::window().expect("the page runs in a window")
}

pub(crate) fn document() -> Document {
    window().document().expect("the page is a document")
}

/// Returns the wall-clock milliseconds since the page loaded.
pub(crate) fn now_ms() -> f64 {
    window().performance().map_or(0.0, |clock| clock.now())
}

/// Parses the current URL's fragment.
pub(crate) fn address() -> Address {
    let hash = hidden_link().or_else(|| window().location().hash().ok());
    Address::parse(&hash.unwrap_or_default())
}

/// Returns the link that [`set_hidden_link`] has stored in the current entry of the history.
pub(super) fn hidden_link() -> Option<String> {
    window().history().and_then(|history| history.state()).ok()?.as_string()
}

/// Writes an address to the URL, either pushing or replacing a history entry.
pub(super) fn set_address(address: &Address, is_new_entry: bool) {
    set_entry(&address.to_string(), &JsValue::NULL, is_new_entry);
}

/// Makes a link the address of a history entry, but keeps it out of the URL, which browsers list and synchronize.
pub(super) fn set_hidden_link(link: &str, is_new_entry: bool) {
    set_entry(HIDDEN_LINK, &link.into(), is_new_entry);
}

fn set_entry(fragment: &str, state: &JsValue, is_new_entry: bool) {
    let location = window().location();
    let (path, search) =
        (location.pathname().unwrap_or_default(), location.search().unwrap_or_default());
    let url = format!("{path}{search}{fragment}");
    // A sandboxed frame cannot change its history, so its URL stays the same.
    let _ = window().history().and_then(|history| {
        if is_new_entry {
            history.push_state_with_url(state, "", Some(&url))
        } else {
            history.replace_state_with_url(state, "", Some(&url))
        }
    });
}

/// Returns whether the web app is embedded (`?embed=1`). If so, it shows only the run and stores nothing.
pub(crate) fn is_embedded() -> bool {
    has_parameter("embed=1")
}

/// Returns whether the query string contains this parameter.
pub(super) fn has_parameter(wanted: &str) -> bool {
    let search = window().location().search().unwrap_or_default();
    search.trim_start_matches('?').split('&').any(|parameter| parameter == wanted)
}

/// Returns the URL that opens the embedded run in the full web app, with this fragment or else the current one.
pub(crate) fn full_address(hash: Option<String>) -> String {
    let location = window().location();
    let hash = hash.or_else(|| location.hash().ok()).unwrap_or_default();
    format!("{}{hash}", location.pathname().unwrap_or_default())
}

/// Returns this page's URL with a link's fragment.
pub(crate) fn address_of(hash: &str) -> String {
    let address = window().location().href().unwrap_or_default();
    let before = address.split('#').next().unwrap_or_default();
    // A link opens an independent run, not the live cluster that this page may be following.
    let before = before.trim_end_matches("?live=1");
    format!("{}{hash}", before.split('?').next().filter(|_| is_embedded()).unwrap_or(before))
}

/// Copies text to the clipboard, and returns whether that succeeded.
pub(crate) async fn copy(text: &str) -> bool {
    let window = window();
    // The clipboard API exists only in secure contexts.
    if !window.is_secure_context() {
        return false;
    }
    JsFuture::from(window.navigator().clipboard().write_text(text)).await.is_ok()
}

/// Installs `window.quorarium`.
pub(crate) fn offer_api(
    bridge: &Bridge,
    on_call: Rc<dyn Fn()>,
    import: impl Fn(File) -> Imported + 'static,
) {
    if let Err(error) = crate::actions::api::install(bridge, on_call, import) {
        web_sys::console::error_2(&"window.quorarium could not be offered:".into(), &error);
    }
}

/// gloo's storage would write JSON, unlike earlier releases, and would panic if the browser blocks storage.
pub(super) fn storage() -> Option<Storage> {
    window().local_storage().ok().flatten().filter(|_| !is_embedded())
}

pub(super) fn tab_storage() -> Option<Storage> {
    window().session_storage().ok().flatten().filter(|_| !is_embedded())
}

/// Returns the server that was selected before the page was reloaded.
pub(crate) fn stored_server() -> Option<Node> {
    tab_storage()?.get_item(SERVER_KEY).ok()??.parse().ok().map(Node)
}

/// Returns the workbench's tab that was open before the page was reloaded.
pub(crate) fn stored_view() -> Option<View> {
    View::named(&tab_storage()?.get_item(VIEW_KEY).ok()??)
}

/// Saves that tab whenever it changes. If storage is blocked, a reload opens the first tab.
#[hook]
pub(crate) fn use_stored_view(view: Option<View>) {
    use_effect_with(view, |view| {
        _ = view.zip(tab_storage()).map(|(view, storage)| storage.set_item(VIEW_KEY, view.id()));
    });
}

/// Saves the selected server whenever it changes. If storage is blocked, a reload selects the leader.
#[hook]
pub(crate) fn use_stored_server(server: Option<Node>) {
    use_effect_with(server, |server| {
        let _ = server
            .zip(tab_storage())
            .map(|(Node(number), storage)| storage.set_item(SERVER_KEY, &number.to_string()));
    });
}

/// Returns the attempt that this tab has made at an address.
pub(super) fn kept_attempt(address: &str) -> Option<String> {
    attempt_storage()?.get_item(&format!("{ATTEMPT_KEY}{address}")).ok()?
}

/// Saves an attempt. If storage is blocked or full, a reload starts over.
pub(super) fn keep_attempt(address: &str, lines: &str) {
    let _ = attempt_storage().map(|it| it.set_item(&format!("{ATTEMPT_KEY}{address}"), lines));
}

/// A frame keeps its attempts too, since the page around it may be reloaded.
fn attempt_storage() -> Option<Storage> {
    window().session_storage().ok().flatten()
}

/// Returns the theme that www/theme.js has found in the browser's storage or in a frame's address.
pub(crate) fn first_theme() -> Theme {
    let name = document().document_element().and_then(|root| root.get_attribute("data-theme"));
    Theme::named(name.as_deref().unwrap_or_default())
}

/// Adds a lesson or challenge to the saved ones, and returns all of them. Another tab may have saved some meanwhile.
pub(super) fn finish(name: Option<&str>) -> Finished {
    let stored =
        storage().and_then(|it| it.get_item(FINISHED_KEY).ok().flatten()).unwrap_or_default();
    let all: Finished = stored.split_whitespace().chain(name).map(str::to_owned).collect();
    if name.is_some() {
        remember(FINISHED_KEY, &all.iter().cloned().collect::<Vec<_>>().join(" "));
    }
    all
}

/// Whether the user has asked for as little motion as possible.
pub(super) fn prefers_stillness() -> bool {
    let query = window().match_media("(prefers-reduced-motion: reduce)").ok().flatten();
    query.is_some_and(|query| query.matches())
}

/// Writes the theme on the root element and remembers it.
#[hook]
pub(crate) fn use_theme(theme: Theme) {
    use_effect_with(theme, |theme| {
        mark_root("data-theme", theme.name());
        remember(THEME_KEY, theme.name());
    });
}

/// Sets an attribute of the root element.
pub(super) fn mark_root(name: &str, value: &str) {
    // This fails only for an invalid attribute name.
    let _ = document().document_element().map(|root| root.set_attribute(name, value));
}

/// Saves a preference. If storage is blocked, the preference is lost on reload.
pub(super) fn remember(key: &str, choice: &str) {
    let _ = storage().map(|storage| storage.set_item(key, choice));
}

/// Adds a name to the document title while the component is mounted.
#[hook]
pub(crate) fn use_title(name: String) {
    use_effect_with(name, |name| {
        let before = document().title();
        document().set_title(&format!("{} · {}", sim_view::escape_bidi(name), words::NAME));
        move || document().set_title(&before)
    });
}

/// Returns whether to warn that this browser deletes saved clusters, as all browsers with Safari's engine do.
pub(crate) fn warns_of_deletion() -> bool {
    let vendor = Reflect::get(&window().navigator(), &"vendor".into())
        .ok()
        .and_then(|name| name.as_string());
    vendor.is_some_and(|name| name.starts_with("Apple"))
        && storage().is_none_or(|storage| !matches!(storage.get_item(WARNED_KEY), Ok(Some(_))))
}

/// Remembers that the user has read that warning.
pub(crate) fn end_warning() {
    remember(WARNED_KEY, "read");
}

/// Finds the first element that matches a selector.
pub(crate) fn find(selector: &str) -> Option<HtmlElement> {
    document().query_selector(selector).ok()?.map(JsCast::unchecked_into)
}

/// Finds all elements that match a selector.
pub(crate) fn find_all(selector: &str) -> impl Iterator<Item = Element> + use<> {
    let all = document().query_selector_all(selector).ok();
    (0..).map_while(move |at| all.as_ref()?.item(at)?.dyn_into().ok())
}

/// Closes the open menu; returns whether there was one.
pub(crate) fn close_menu() -> bool {
    find(":popover-open").is_some_and(|menu| menu.hide_popover().is_ok())
}

/// Sets a property of an element's style. The page's security policy forbids the `style` attribute.
pub(crate) fn set_style(element: &HtmlElement, name: &str, value: &str) {
    // It fails only for a read-only style.
    let _ = element.style().set_property(name, value);
}

/// Copies a link to the clipboard as soon as the worker has created it.
#[hook]
pub(crate) fn use_clipboard(page: &Page, actions: &Actions) {
    let actions = actions.clone();
    use_effect_with(page.new_link().map(address_of), move |link| {
        if let Some(link) = link {
            actions.copy(link.clone());
        }
    });
}

pub(crate) fn reload() {
    // Reloading is always permitted for a page that can run scripts.
    let _ = window().location().reload();
}

/// Downloads these bytes as a file.
pub(crate) fn download(name: &str, bytes: &[u8]) -> Result<(), JsValue> {
    save(name, &blob(bytes)?)
}

pub(crate) fn blob(bytes: &[u8]) -> Result<Blob, JsValue> {
    Blob::new_with_u8_array_sequence(&Array::of1(&Uint8Array::from(bytes)))
}

/// Downloads an existing blob as a file.
pub(crate) fn save(name: &str, content: &Blob) -> Result<(), JsValue> {
    let address = ObjectUrl::from(content.clone());
    let link: HtmlAnchorElement = document().create_element("a")?.unchecked_into();
    link.set_href(&address);
    link.set_download(name);
    link.click();
    Ok(())
}

/// Creates a file from these bytes, zero-padded to its length.
pub(crate) fn file(path: &str, length: u64, bytes: &[u8]) -> Result<File, JsValue> {
    let rest = u32::try_from(length.saturating_sub(bytes.len() as u64));
    let rest = rest.map_err(|_| JsValue::from(format!("{path} is too large for a browser")))?;
    let parts = Array::of2(&Uint8Array::from(bytes), &Uint8Array::new_with_length(rest));
    File::new_with_u8_array_sequence(&parts, path)
}

/// Returns the content of a `<meta>` element, unless it is empty.
pub(crate) fn meta(name: &str) -> Option<String> {
    let entry = document().query_selector(&format!("meta[name={name}]")).ok()??;
    entry.get_attribute("content").filter(|content| !content.is_empty())
}

/// Requests persistent storage, once. Some browsers prompt the user, so call this only after the user's first action.
pub(crate) fn ask_to_keep() {
    thread_local!(static ASKED: Cell<bool> = const { Cell::new(false) });
    if !ASKED.replace(true) && !is_embedded() {
        // The storage manager exists only in secure contexts.
        let manager = Reflect::get(&window().navigator(), &"storage".into()).ok();
        let persist = manager.as_ref().and_then(|it| Reflect::get(it, &"persist".into()).ok());
        let persist = persist.and_then(|it| it.dyn_into::<Function>().ok());
        if let (Some(manager), Some(persist)) = (manager, persist) {
            // The UI behaves the same whether or not the request is granted.
            let _ = persist.call0(&manager);
        }
    }
}

/// Focuses an element by its id, if it is on the page.
pub(crate) fn focus_element(id: &str) {
    document().get_element_by_id(id).iter().for_each(focus);
}

/// Focuses the first element that matches a selector, if there is one.
pub(crate) fn focus_first(selector: &str) {
    if let Some(element) = find(selector) {
        focus(&element);
    }
}

/// Focuses an element by its id, unless the user has selected text to copy.
pub(crate) fn focus_unless_selecting(id: &str) {
    if window().get_selection().ok().flatten().is_none_or(|selection| selection.is_collapsed()) {
        focus_element(id);
    }
}

/// Focuses a server if the focus is on another server or nowhere.
pub(crate) fn take_focus_along(id: &str) {
    let is_free = document().active_element().is_none_or(|active| {
        active.tag_name() == "BODY"
            || active.get_attribute("role").is_some_and(|role| role == "option")
    });
    if let Some(server) = document().get_element_by_id(id).filter(|_| is_free) {
        focus(&server);
    }
}

pub(crate) fn focus(element: &Element) {
    // SVG elements also have `focus`, but web-sys binds it only for HTML. It cannot fail for an attached element.
    let _ = element.unchecked_ref::<HtmlElement>().focus();
}

/// Scrolls as little as it takes to show an element. In a frame, that would also scroll the page around it.
pub(crate) fn reveal(selector: &str) {
    if let Some(element) = find(selector).filter(|_| !is_embedded()) {
        let nearest = web_sys::ScrollIntoViewOptions::new();
        nearest.set_block(web_sys::ScrollLogicalPosition::Nearest);
        element.scroll_into_view_with_scroll_into_view_options(&nearest);
    }
}
