//! Measures elements.

use wasm_bindgen::closure::Closure;
use wasm_bindgen::{JsCast, JsValue};
use web_sys::{Element, ResizeObserver};
use yew::prelude::*;

/// Stops watching when dropped.
pub(crate) struct Watch {
    observer: ResizeObserver,
    _callback: Closure<dyn FnMut(JsValue)>,
}

impl Drop for Watch {
    fn drop(&mut self) {
        self.observer.disconnect();
    }
}

/// Calls back once, and again whenever the size of the element changes.
pub(crate) fn watch(element: &Element, changed: impl Fn() + 'static) -> Option<Watch> {
    let callback = Closure::<dyn FnMut(JsValue)>::new(move |_| changed());
    let observer = ResizeObserver::new(callback.as_ref().unchecked_ref()).ok()?;
    observer.observe(element);
    // www/picture.js gives such an element the size that it has in a picture.
    element.set_attribute("data-measured", "").ok()?;
    Some(Watch { observer, _callback: callback })
}

/// Returns an element's width and height in pixels, and renders again whenever they change. Both are 0 at first.
#[hook]
pub(crate) fn use_size(place: &NodeRef) -> (f64, f64) {
    let size = use_state_eq(|| (0, 0));
    let set = size.setter();
    use_effect_with(place.clone(), move |place| {
        let watched = place.cast::<Element>().and_then(|element| {
            let measured = element.clone();
            let measure = move || set.set((measured.client_width(), measured.client_height()));
            measure();
            watch(&element, measure)
        });
        move || drop(watched)
    });
    (size.0.into(), size.1.into())
}

/// Returns how much of `whole` is left of the pointer, in the element around it that matches a selector.
#[expect(clippy::cast_precision_loss, reason = "a pixel is coarser")]
#[expect(clippy::cast_possible_truncation, reason = "at most the whole")]
#[expect(clippy::cast_sign_loss, reason = "clamped")]
pub(crate) fn pointed_part(event: &MouseEvent, selector: &str, whole: u64) -> Option<u64> {
    // Yew handles all events at the root, so the current target is not this element.
    let area =
        event.target_dyn_into::<Element>()?.closest(selector).ok()??.get_bounding_client_rect();
    let share = (f64::from(event.client_x()) - area.left()) / area.width().max(1.0);
    Some((whole as f64 * share.clamp(0.0, 1.0)) as u64)
}
