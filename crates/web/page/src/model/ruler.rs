//! Converts between the rows of a virtual list and the pixels of its scroll bar.
//!
//! Beyond [`LENGTH_MAX`], one pixel of the scroll bar stands for several pixels of rows.

/// Browsers limit an element's height to between 17 and 33 million pixels.
const LENGTH_MAX: f64 = 15_000_000.0;

/// The result of the last layout.
#[derive(Debug, Clone, Copy, Default, PartialEq)]
pub(crate) struct LastLayout {
    pub(crate) first: f64,
    pub(crate) rows: f64,
    /// Offset of the rendered rows from the top of the list, in pixels.
    pub(crate) top: f64,
    /// The viewport height at that time, or 0 while hidden.
    pub(crate) screen: f64,
}

/// The sizes of a list.
#[derive(Debug, Clone, Copy, PartialEq)]
pub(crate) struct Ruler {
    pub(crate) total: f64,
    /// Height of a row.
    pub(crate) row: f64,
    /// Height of the viewport.
    pub(crate) screen: f64,
}

impl Ruler {
    /// Returns the scrollable content height.
    pub(crate) fn length(self) -> f64 {
        (self.total * self.row).min(LENGTH_MAX)
    }

    /// Returns the maximum scroll position.
    pub(crate) fn way(self) -> f64 {
        (self.length() - self.screen).max(0.0)
    }

    /// Rows above the screen when the list is scrolled to its end.
    fn rows_above(self) -> f64 {
        (self.total - self.screen / self.row).max(0.0)
    }

    pub(crate) fn row_at(self, scrolled: f64) -> f64 {
        if self.way() > 0.0 { scrolled / self.way() * self.rows_above() } else { 0.0 }
    }

    pub(crate) fn scrolled_to(self, row: f64) -> f64 {
        let rows = self.rows_above();
        if rows > 0.0 { (row / rows).min(1.0) * self.way() } else { 0.0 }
    }

    /// Returns the first visible row, from the last layout or else from the scroll position.
    pub(crate) fn row_on_screen(self, laid: LastLayout, scrolled: f64) -> f64 {
        let below = scrolled - laid.top;
        if below > -self.screen && below < laid.rows * self.row {
            (laid.first + below / self.row).max(0.0)
        } else {
            self.row_at(scrolled)
        }
    }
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
        let laid = LastLayout { first: 999_980.0, rows: 60.0, top: at - 560.0, screen: 560.0 };
        assert!((ruler.row_on_screen(laid, at + 56.0) - 1_000_002.0).abs() < 1e-3);
    }

    #[test]
    fn what_fits_the_screen_does_not_scroll() {
        let ruler = Ruler { total: 3.0, row: 28.0, screen: 560.0 };
        assert_eq!((ruler.way(), ruler.row_at(0.0), ruler.scrolled_to(2.0)), (0.0, 0.0, 0.0));
    }
}
