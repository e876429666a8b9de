//! The handle that resizes the drawer, by dragging or with the arrow keys. The height lasts until the next reload.

use wasm_bindgen::JsCast as _;
use web_sys::{Element, HtmlElement};
use yew::prelude::*;

use crate::words;

/// The pixels that one key press adds or removes.
const STEP: f64 = 40.0;

pub(super) fn grip() -> Html {
    let onpointerdown = |event: PointerEvent| {
        // Without the capture, dragging only ends early.
        let _ = event.target_unchecked_into::<Element>().set_pointer_capture(event.pointer_id());
    };
    let onpointermove = |event: PointerEvent| {
        let grip: Element = event.target_unchecked_into();
        if grip.has_pointer_capture(event.pointer_id()) {
            resize(&grip, |_| event.client_y().into());
        }
    };
    let onkeydown = |event: KeyboardEvent| {
        let step = match event.key().as_str() {
            "ArrowUp" => -STEP,
            "ArrowDown" => STEP,
            _ => return,
        };
        event.prevent_default();
        event.stop_propagation();
        resize(&event.target_unchecked_into(), |top| top + step);
    };
    html! {
        <button
            class="grip"
            aria-label={words::RESIZE.spoken()}
            title={words::RESIZE.spoken()}
            {onpointerdown}
            {onpointermove}
            {onkeydown}
        />
    }
}

/// Moves the drawer's top edge. The style sheet limits the height.
fn resize(grip: &Element, top: impl Fn(f64) -> f64) -> Option<()> {
    let area = grip.parent_element()?.get_bounding_client_rect();
    let root: HtmlElement = grip.owner_document()?.document_element()?.unchecked_into();
    root.style().set_property("--drawer", &format!("{}px", area.bottom() - top(area.top()))).ok()
}
