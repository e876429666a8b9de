//! A virtual list: only the rows near the viewport are rendered, under a scroll bar that spans all rows.
//!
//! The rendered rows are positioned absolutely, and more are requested when the user scrolls near their edge. Browsers
//! limit an element's height, so beyond [`LENGTH_MAX`] one pixel of the scroll bar stands for several pixels of rows.
//! All rows are assumed to be as high as the first; a higher row shifts the following rows until the next layout.

use std::cell::Cell;
use std::rc::Rc;

use phrase::Text;
use sim_view::Window;
use wasm_bindgen::JsCast;
use web_sys::HtmlElement;
use yew::prelude::*;

use crate::actions::language::use_language;

use super::size::watch;

/// Browsers limit an element's height to between 17 and 33 million pixels.
const LENGTH_MAX: f64 = 15_000_000.0;
/// The row height assumed until a row can be measured.
const ROW: f64 = 28.0;

/// Extra rows rendered beyond the viewport.
const FEW: f64 = 4.0;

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
    /// Rows per line.
    #[prop_or(1)]
    pub(crate) line: u32,
    /// Whether the list scrolls to new rows. `None` for a list that does not grow.
    #[prop_or_default]
    pub(crate) follows: Option<bool>,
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
    use_scroll(props)
}

/// The hook form of the list. Its rows render with the calling component, so the screen never mixes two frames.
#[hook]
pub(crate) fn use_scroll(props: &Props) -> Html {
    let (list, part) = (use_node_ref(), use_node_ref());
    let laid = (*use_state(Rc::<Cell<LastLayout>>::default)).clone();
    let sight = Viewport {
        list: list.clone(),
        part: part.clone(),
        laid,
        line: f64::from(props.line),
        total: lines(props.total, props.line),
        first: lines(props.first, props.line),
        rows: lines(props.rows as u64, props.line),
        follows: props.follows,
        ask: props.ask.clone(),
    };
    let newest = use_mut_ref(|| sight.clone());
    *newest.borrow_mut() = sight.clone();
    {
        let sight = sight.clone();
        let facts = (props.total, props.first, props.rows, props.follows);
        use_effect_with(facts, move |_| sight.lay());
    }
    use_effect_with(list.clone(), move |list| {
        let lay = move || newest.borrow().lay();
        let watched = list.cast::<HtmlElement>().and_then(|list| watch(&list, lay));
        move || drop(watched)
    });
    {
        let (sight, line) = (sight.clone(), props.line);
        use_effect_with(props.at, move |at| {
            if let Some(row) = at {
                sight.go_to(lines(row + 1, line) - 1.0);
            }
        });
    }
    html! {
        <div class={classes!("scroll", props.class)} ref={list} role="region" aria-label={props.label.spoken()}
            onscroll={move |_| sight.scrolled()} onkeydown={props.onkeydown.clone()}>
            <div class="length" />
            <div class="part" ref={part}>{ props.children.clone() }</div>
        </div>
    }
}

/// Returns the number of lines needed for these rows.
#[expect(clippy::cast_precision_loss, reason = "rows are counted in memory, far below 2^53")]
fn lines(rows: u64, line: u32) -> f64 {
    rows.div_ceil(line.into()) as f64
}

/// The result of the last layout.
#[derive(Debug, Clone, Copy, Default, PartialEq)]
struct LastLayout {
    first: f64,
    rows: f64,
    /// Offset of the rendered rows from the top of the list, in pixels.
    top: f64,
    /// The scroll position at that time.
    scrolled: f64,
    /// The viewport height at that time, or 0 while hidden.
    screen: f64,
}

impl LastLayout {
    /// Whether the user has scrolled up since. The browser also moves a list up: when its height changes, and when
    /// rows are removed so that it can only scroll as far as `end`.
    fn is_left(self, scrolled: f64, end: f64, ruler: Ruler) -> bool {
        (ruler.screen - self.screen).abs() < 1.0
            && scrolled + ruler.row / 2.0 <= self.scrolled.min(end)
    }
}

/// The list's current geometry.
#[derive(Clone)]
struct Viewport {
    list: NodeRef,
    part: NodeRef,
    laid: Rc<Cell<LastLayout>>,
    /// Rows per line. The following fields count lines.
    line: f64,
    total: f64,
    first: f64,
    rows: f64,
    follows: Option<bool>,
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
        let (before, follows) = (self.laid.get(), self.follows == Some(true));
        let was_at = scroll_top(&list);
        if follows && before.is_left(was_at, scroll_end(&list), ruler) {
            // The browser's scroll event arrives slightly later.
            return self.scrolled();
        }
        if let Some(length) = list.first_element_child() {
            set_style(length.unchecked_ref(), "height", &format!("{}px", ruler.length()));
        }
        // Some lists take their height from the line count.
        set_style(&list, "--lines", &self.total.to_string());
        let ruler = Ruler { screen: list.client_height().into(), ..ruler };
        if ruler.screen < 1.0 {
            return self.laid.set(LastLayout { screen: 0.0, ..before });
        }
        let at = ruler.row_on_screen(before, was_at);
        let scrolled = if follows { ruler.way() } else { ruler.scrolled_to(at) };
        let top = scrolled - (ruler.row_at(scrolled) - self.first) * ruler.row;
        set_style(&part, "top", &format!("{}px", top.max(0.0)));
        if follows {
            list.set_scroll_top(list.scroll_height());
        } else if (scrolled - scroll_top(&list)).abs() > 1.0 {
            set_scroll_top(&list, scrolled);
        }
        let (scrolled, screen) = (scroll_top(&list), ruler.screen);
        self.laid.set(LastLayout { first: self.first, rows: self.rows, top, scrolled, screen });
        let on_screen = ruler.screen / ruler.row;
        if self.follows.is_none() {
            // There may be room for more rows than were asked for.
            self.scrolled();
        }
        // A window starts at a multiple of eight rows, so allow for extra rows.
        let enough = on_screen + FEW + 1.0 + 8.0 / self.line;
        if follows && (self.rows > enough || self.rows < on_screen.min(self.total)) {
            self.ask_newest(on_screen);
        }
    }

    fn go_to(&self, row: f64) {
        let Some((list, _, ruler)) = self.measured() else { return };
        let on_screen = ruler.screen / ruler.row;
        let at = ruler.row_on_screen(self.laid.get(), scroll_top(&list));
        if row < at || row + 2.0 > at + on_screen {
            // A table header is as high as one row.
            let at = (row + 1.0 - on_screen / 2.0).min(row).max(0.0);
            // With the old position, this counts as scrolling up, so a list that follows does not jump back to its end.
            let scrolled = self.laid.get().scrolled;
            self.laid.set(LastLayout { screen: ruler.screen, scrolled, ..LastLayout::default() });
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
        let is_at_end = scrolled > scroll_end(&list) - ruler.row / 2.0;
        let on_screen = ruler.screen / ruler.row;
        let at = ruler.row_on_screen(laid, scrolled);
        let margin = on_screen / 3.0;
        let lacks_before = self.first > 0.0 && at - margin < self.first;
        let lacks_behind =
            self.first + self.rows < self.total && at + on_screen + margin > self.first + self.rows;
        match self.follows {
            // The browser moved the list, not the user.
            Some(true) if is_at_end => self.laid.set(LastLayout { scrolled, ..laid }),
            Some(true) if scrolled >= laid.scrolled => {}
            Some(false) if is_at_end => self.ask_newest(on_screen),
            Some(true) => self.ask_around(at, on_screen),
            _ if lacks_before || lacks_behind => self.ask_around(at, on_screen),
            _ => {}
        }
    }

    /// Requests only the visible number of rows, since new rows can arrive quickly.
    fn ask_newest(&self, on_screen: f64) {
        self.ask.emit(Window::newest(self.rows_of(on_screen + FEW)));
    }

    fn ask_around(&self, at: f64, on_screen: f64) {
        let first = self.rows_of((at - on_screen).max(0.0).floor());
        self.ask.emit(Window { first, rows: self.rows_of(3.0 * on_screen) });
    }

    #[expect(clippy::cast_possible_truncation, reason = "a window is far below 2^32")]
    #[expect(clippy::cast_sign_loss, reason = "rows are counted from 0")]
    fn rows_of(&self, lines: f64) -> u32 {
        (lines.ceil() * self.line) as u32
    }
}

/// Converts between rows and pixels.
#[derive(Debug, Clone, Copy, PartialEq)]
struct Ruler {
    total: f64,
    /// Height of a row.
    row: f64,
    /// Height of the viewport.
    screen: f64,
}

impl Ruler {
    /// Returns the scrollable content height.
    fn length(self) -> f64 {
        (self.total * self.row).min(LENGTH_MAX)
    }

    /// Returns the maximum scroll position.
    fn way(self) -> f64 {
        (self.length() - self.screen).max(0.0)
    }

    /// Rows above the screen when the list is scrolled to its end.
    fn rows_above(self) -> f64 {
        (self.total - self.screen / self.row).max(0.0)
    }

    fn row_at(self, scrolled: f64) -> f64 {
        if self.way() > 0.0 { scrolled / self.way() * self.rows_above() } else { 0.0 }
    }

    fn scrolled_to(self, row: f64) -> f64 {
        let rows = self.rows_above();
        if rows > 0.0 { (row / rows).min(1.0) * self.way() } else { 0.0 }
    }

    /// Returns the first visible row, from the last layout or else from the scroll position.
    fn row_on_screen(self, laid: LastLayout, scrolled: f64) -> f64 {
        let below = scrolled - laid.top;
        if below > -self.screen && below < laid.rows * self.row {
            (laid.first + below / self.row).max(0.0)
        } else {
            self.row_at(scrolled)
        }
    }
}

fn scroll_top(list: &HtmlElement) -> f64 {
    list.scroll_top().into()
}

fn scroll_end(list: &HtmlElement) -> f64 {
    (list.scroll_height() - list.client_height()).into()
}

#[expect(clippy::cast_possible_truncation, reason = "at most LENGTH_MAX")]
fn set_scroll_top(list: &HtmlElement, scrolled: f64) {
    list.set_scroll_top(scrolled.round() as i32);
}

/// Sets a style property. The Content-Security-Policy forbids the `style` attribute.
fn set_style(element: &HtmlElement, property: &str, value: &str) {
    // These properties are all writable.
    let _ = element.style().set_property(property, value);
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_short_list_is_measured_pixel_by_pixel() {
        let ruler = Ruler { total: 5_000.0, row: 28.0, screen: 560.0 };
        assert_eq!((ruler.length(), ruler.way()), (140_000.0, 139_440.0));
        assert!((ruler.row_at(2_800.0) - 100.0).abs() < 1e-6);
        assert!((ruler.scrolled_to(100.0) - 2_800.0).abs() < 1e-6);
        assert!((ruler.row_at(ruler.way()) - 4_980.0).abs() < 1e-6, "the last row ends the list");
    }

    #[test]
    fn a_list_higher_than_browsers_draw_is_scaled_and_its_last_row_in_reach() {
        let ruler = Ruler { total: 3_000_000.0, row: 28.0, screen: 560.0 };
        assert!(ruler.length() <= LENGTH_MAX && ruler.length() > LENGTH_MAX - 1.0, "it is cut");
        assert!((ruler.row_at(ruler.way()) - 2_999_980.0).abs() < 1e-3);
        // A short scroll must load adjacent rows, not distant rows.
        let at = ruler.scrolled_to(1_000_000.0);
        let laid = LastLayout {
            first: 999_980.0,
            rows: 60.0,
            top: at - 560.0,
            scrolled: at,
            screen: 560.0,
        };
        assert!((ruler.row_on_screen(laid, at + 56.0) - 1_000_002.0).abs() < 1e-3);
    }

    #[test]
    fn only_the_user_leaves_the_end() {
        let ruler = Ruler { total: 30.0, row: 52.0, screen: 156.0 };
        let laid = LastLayout { scrolled: 1_404.0, screen: 156.0, ..LastLayout::default() };
        assert!(!laid.is_left(1_404.0, 1_404.0, ruler), "many rows came at once");
        assert!(laid.is_left(1_300.0, 1_404.0, ruler), "two lines up");
        assert!(!laid.is_left(1_300.0, 1_300.0, ruler), "rows were removed");
        assert!(laid.is_left(1_200.0, 1_300.0, ruler), "and the user scrolled up too");
        let higher = Ruler { screen: 260.0, ..ruler };
        assert!(!laid.is_left(1_300.0, 1_404.0, higher), "there is room for two lines more");
        let hidden = LastLayout { screen: 0.0, ..laid };
        assert!(!hidden.is_left(0.0, 1_404.0, ruler), "it is shown again");
    }

    #[test]
    fn what_fits_the_screen_does_not_scroll() {
        let ruler = Ruler { total: 3.0, row: 28.0, screen: 560.0 };
        assert_eq!((ruler.way(), ruler.row_at(0.0), ruler.scrolled_to(2.0)), (0.0, 0.0, 0.0));
    }
}
