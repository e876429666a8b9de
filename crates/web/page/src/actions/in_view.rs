//! Scrolls the picture beside a sentence to what the sentence is about.
//!
//! It reads only the document, so it serves every layout that has a `.worlds`. It scrolls only inside that element:
//! `scrollIntoView` would also move the page around a frame.

use gloo_events::EventListener;
use wasm_bindgen::JsCast as _;
use wasm_bindgen::closure::Closure;
use web_sys::{Element, MutationObserver, MutationObserverInit};

use super::browser;

/// The elements that a sentence can be about. A later selector is more exact, so it wins if not everything fits.
const SUBJECTS: [&str; 5] = [
    ".raised",
    ".entry-detail, .console .exchange:last-child",
    ".watches li",
    // The parts that story.css outlines.
    "[data-focus~=checksum] .chain, [data-focus~=checksum] [data-field=crc], [data-focus~=version] [data-field=version], \
     [data-focus~=padding] .zeros, [data-focus~=consistent-index] .consistent-index, [data-focus~=queue] .jobs, \
     [data-focus~=files] .opened-box > :is(.log-files, .page-file), [data-focus~=sentinel] .sentinel",
    ".pointed",
];
/// The room around a subject for its outline, in pixels.
const MARGIN: f64 = 6.0;

/// Keeps the subjects in view until it is dropped, or the user touches the picture. A picture is drawn over several
/// frames, so scrolling once would be too early.
pub(crate) struct InView {
    observer: MutationObserver,
    _on_change: Closure<dyn Fn()>,
    _on_touch: EventListener,
}

impl InView {
    /// Returns `None` if the layout has no picture.
    pub(crate) fn keep() -> Option<InView> {
        let picture = browser::find(".worlds")?;
        reveal();
        let on_change = Closure::<dyn Fn()>::new(reveal);
        let observer = MutationObserver::new(on_change.as_ref().unchecked_ref()).ok()?;
        let changes = MutationObserverInit::new();
        changes.set_child_list(true);
        changes.set_subtree(true);
        observer.observe_with_options(&picture, &changes).ok()?;
        let stopped = observer.clone();
        let on_touch = EventListener::new(&picture, "pointerdown", move |_| stopped.disconnect());
        Some(InView { observer, _on_change: on_change, _on_touch: on_touch })
    }
}

impl Drop for InView {
    fn drop(&mut self) {
        self.observer.disconnect();
    }
}

fn reveal() {
    // A name such as `n1` may be drawn in several places, and one is enough.
    for name in
        browser::find_all(".say h2 [data-ref]").filter_map(|it| it.get_attribute("data-ref"))
    {
        let is_named = |one: &Element| {
            one.get_attribute("data-name").is_some_and(|all| all.split(' ').any(|own| own == name))
        };
        let places = browser::find_all(".worlds [data-name]").filter(is_named).filter(is_drawn);
        let nearest = places.min_by(|one, other| distance(one).total_cmp(&distance(other)));
        nearest.iter().for_each(scroll_to);
    }
    for selector in SUBJECTS {
        let all: Vec<Element> = browser::find_all(&format!(".worlds :is({selector})")).collect();
        // The first one comes last, so that it wins.
        all.iter().rev().filter(|one| is_drawn(one)).for_each(scroll_to);
    }
}

fn is_drawn(element: &Element) -> bool {
    element.get_bounding_client_rect().height() > 0.0
}

fn scroll_to(subject: &Element) {
    for outer in scrolling_around(subject) {
        outer.scroll_by_with_x_and_y(0.0, offset(subject, &outer));
    }
}

/// Returns how far an element is from being in view.
fn distance(subject: &Element) -> f64 {
    scrolling_around(subject).map(|outer| offset(subject, &outer).abs()).sum()
}

/// Returns the least that a box must scroll to show an element. An element that is too high shows its top.
fn offset(subject: &Element, outer: &Element) -> f64 {
    let own = subject.get_bounding_client_rect();
    let room = outer.get_bounding_client_rect();
    let to_bottom = (own.bottom() + MARGIN - room.bottom()).max(0.0);
    to_bottom.min(own.top() - MARGIN - room.top())
}

/// Lists the boxes of the picture that scroll an element, from the inside out.
fn scrolling_around(subject: &Element) -> impl Iterator<Item = Element> {
    let around = std::iter::successors(subject.parent_element(), |inner| inner.parent_element());
    around.take_while(|outer| outer.tag_name() != "MAIN").filter(is_scrollable)
}

/// A script can also scroll a box that only clips, and the user could not scroll it back.
fn is_scrollable(element: &Element) -> bool {
    let style = browser::window().get_computed_style(element).ok().flatten();
    style.is_some_and(|style| style.get_property_value("overflow-y").is_ok_and(|it| it == "auto"))
}
