//! A virtual list: only the rows near the viewport are rendered, under a scroll bar that spans all rows.
//!
//! The rendered rows are positioned absolutely, and more are requested when the user scrolls near their edge.
//! All rows are assumed to be as high as the first; a higher row shifts the following rows until the next layout.

use std::cell::Cell;
use std::rc::Rc;

use phrase::Text;
use sim_view::Window;
use wasm_bindgen::JsCast;
use web_sys::HtmlElement;
use yew::prelude::*;

use crate::actions::language::use_language;
use crate::model::ruler::{LastLayout, Ruler};

use super::size::watch;

/// The row height assumed until a row can be measured.
const ROW: f64 = 28.0;

#[derive(Properties, PartialEq)]
pub(crate) struct Props {
    pub(crate) class: &'static str,
    pub(crate) label: Text,
    /// The total number of rows.
    pub(crate) total: u64,
    /// The index of the first loaded row.
    pub(crate) first: u64,
    /// The number of loaded rows.
    pub(crate) rows: usize,
    /// A row to scroll into view whenever this value changes.
    #[prop_or_default]
    pub(crate) at: Option<u64>,
    /// Called with the window of rows to load.
    pub(crate) ask: Callback<Window>,
    #[prop_or_default]
    pub(crate) onkeydown: Callback<KeyboardEvent>,
    /// The rows and their header, if any.
    pub(crate) children: Html,
}

#[component]
pub(crate) fn Scroll(props: &Props) -> Html {
    use_language();
    let (list, part) = (use_node_ref(), use_node_ref());
    let laid = (*use_state(Rc::<Cell<LastLayout>>::default)).clone();
    let sight = Viewport {
        list: list.clone(),
        part: part.clone(),
        laid,
        total: real(props.total),
        first: real(props.first),
        rows: real(props.rows as u64),
        ask: props.ask.clone(),
    };
    let newest = use_mut_ref(|| sight.clone());
    *newest.borrow_mut() = sight.clone();
    {
        let sight = sight.clone();
        let facts = (props.total, props.first, props.rows);
        use_effect_with(facts, move |_| sight.lay());
    }
    use_effect_with(list.clone(), move |list| {
        let lay = move || newest.borrow().lay();
        let watched = list.cast::<HtmlElement>().and_then(|list| watch(&list, lay));
        move || drop(watched)
    });
    {
        let sight = sight.clone();
        use_effect_with(props.at, move |at| {
            if let Some(row) = at {
                sight.go_to(real(*row));
            }
        });
    }
    html! {
        <div
            class={classes!("scroll", props.class)}
            ref={list}
            role="region"
            aria-label={props.label.spoken()}
            onscroll={move |_| sight.scrolled()}
            onkeydown={props.onkeydown.clone()}
        >
            <div class="length" />
            <div class="part" ref={part}>{ props.children.clone() }</div>
        </div>
    }
}

#[expect(clippy::cast_precision_loss, reason = "rows are counted in memory, far below 2^53")]
fn real(rows: u64) -> f64 {
    rows as f64
}

/// The list's current geometry.
#[derive(Clone)]
struct Viewport {
    list: NodeRef,
    part: NodeRef,
    laid: Rc<Cell<LastLayout>>,
    total: f64,
    first: f64,
    rows: f64,
    ask: Callback<Window>,
}

impl Viewport {
    fn measured(&self) -> Option<(HtmlElement, HtmlElement, Ruler)> {
        let (list, part) = (self.list.cast::<HtmlElement>()?, self.part.cast::<HtmlElement>()?);
        let first = part.query_selector("tbody tr:not(.segment), li").ok().flatten();
        let first = first.map(|row| row.unchecked_into::<HtmlElement>().offset_height());
        let row = first.filter(|height| *height > 0).map_or(ROW, f64::from);
        let ruler = Ruler { total: self.total, row, screen: list.client_height().into() };
        Some((list, part, ruler))
    }

    /// Positions the rows without moving those that are already visible.
    fn lay(&self) {
        let Some((list, part, ruler)) = self.measured() else { return };
        let (before, was_at) = (self.laid.get(), scroll_top(&list));
        if let Some(length) = list.first_element_child() {
            set_style(length.unchecked_ref(), "height", &format!("{}px", ruler.length()));
        }
        let ruler = Ruler { screen: list.client_height().into(), ..ruler };
        if ruler.screen < 1.0 {
            return self.laid.set(LastLayout { screen: 0.0, ..before });
        }
        let at = ruler.row_on_screen(before, was_at);
        let scrolled = ruler.scrolled_to(at);
        let top = scrolled - (ruler.row_at(scrolled) - self.first) * ruler.row;
        set_style(&part, "top", &format!("{}px", top.max(0.0)));
        if (scrolled - scroll_top(&list)).abs() > 1.0 {
            set_scroll_top(&list, scrolled);
        }
        self.laid.set(LastLayout { first: self.first, rows: self.rows, top, screen: ruler.screen });
        // There may be room for more rows than were asked for.
        self.scrolled();
    }

    fn go_to(&self, row: f64) {
        let Some((list, _, ruler)) = self.measured() else { return };
        let on_screen = ruler.screen / ruler.row;
        let at = ruler.row_on_screen(self.laid.get(), scroll_top(&list));
        if row < at || row + 2.0 > at + on_screen {
            // A table header is as high as one row.
            let at = (row + 1.0 - on_screen / 2.0).min(row).max(0.0);
            self.laid.set(LastLayout { screen: ruler.screen, ..LastLayout::default() });
            set_scroll_top(&list, ruler.scrolled_to(at));
            self.ask_around(at, on_screen);
        }
    }

    fn scrolled(&self) {
        let Some((list, _, ruler)) = self.measured() else { return };
        let (scrolled, laid) = (scroll_top(&list), self.laid.get());
        if (ruler.screen - laid.screen).abs() >= 1.0 {
            // Layout runs again once the size is known.
            return;
        }
        let on_screen = ruler.screen / ruler.row;
        let at = ruler.row_on_screen(laid, scrolled);
        let margin = on_screen / 3.0;
        let lacks_before = self.first > 0.0 && at - margin < self.first;
        let lacks_behind =
            self.first + self.rows < self.total && at + on_screen + margin > self.first + self.rows;
        if lacks_before || lacks_behind {
            self.ask_around(at, on_screen);
        }
    }

    fn ask_around(&self, at: f64, on_screen: f64) {
        let first = whole((at - on_screen).max(0.0).floor());
        self.ask.emit(Window { first, rows: whole(3.0 * on_screen) });
    }
}

#[expect(clippy::cast_possible_truncation, reason = "a window is far below 2^32")]
#[expect(clippy::cast_sign_loss, reason = "rows are counted from 0")]
fn whole(rows: f64) -> u32 {
    rows.ceil() as u32
}

fn scroll_top(list: &HtmlElement) -> f64 {
    list.scroll_top().into()
}

#[expect(clippy::cast_possible_truncation, reason = "the ruler limits the length")]
fn set_scroll_top(list: &HtmlElement, scrolled: f64) {
    list.set_scroll_top(scrolled.round() as i32);
}

/// Sets a style property. The Content-Security-Policy forbids the `style` attribute.
fn set_style(element: &HtmlElement, property: &str, value: &str) {
    // These properties are all writable.
    let _ = element.style().set_property(property, value);
}
