//! Draws a strip of cells, and the captions below it. [`strip`](crate::model::strip) has their layout.
//!
//! The content security policy allows no `style` attribute, so a cell's width is a `data-span`.

use std::ops::Range;

use yew::prelude::*;

use crate::model::strip::{COLUMNS, Spans, Width, spans};
use crate::model::text_width::ems;

use super::canvas::SMALL;

/// What a cell or a caption takes besides its text, in pixels: its padding, and the gap after it.
pub(super) const INSET: f64 = 10.0;

/// A cell of a strip.
#[derive(Clone)]
pub(super) struct Cell {
    pub(super) width: Width,
    pub(super) contents: Html,
}

/// A line at the right edge of a cell, with a caption on its left.
pub(super) struct Marker {
    /// The number of cells before the line.
    pub(super) cells: usize,
    pub(super) class: &'static str,
    pub(super) text: String,
}

/// Returns the width of a cell with this caption.
pub(super) fn caption_width(text: &str) -> f64 {
    ems(text) * SMALL + INSET
}

/// Lays out cells below their headings, each with its cells and its width, and above their ascending markers.
pub(super) fn layout(
    widths: &[Width],
    mut headings: Vec<(Range<usize>, f64)>,
    markers: &[Marker],
    width: f64,
) -> Spans {
    let mut start = 0;
    for marker in markers {
        headings.push((start..marker.cells, caption_width(&marker.text)));
        start = marker.cells;
    }
    spans(widths, &headings, width)
}

/// Draws cells in their columns.
pub(super) fn strip(
    class: Classes,
    contents: impl IntoIterator<Item = Html>,
    spans: &[u32],
) -> Html {
    let cell = |(contents, span): (Html, &u32)| {
        html! { <div data-span={span.to_string()}>{ contents }</div> }
    };
    html! {
        <div class={classes!("cells", class)}>
            { for contents.into_iter().zip(spans).map(cell) }
        </div>
    }
}

/// Draws the markers of a strip, and a caption at its end if there is room for one.
pub(super) fn captions(markers: &[Marker], end: Option<&str>, spans: &[u32], width: f64) -> Html {
    let mut start = 0;
    let marker = |marker: &Marker| {
        let span: u32 =
            spans[std::mem::replace(&mut start, marker.cells)..marker.cells].iter().sum();
        html! {
            <p class={classes!("marker", marker.class)} data-span={span.to_string()}>
                { &marker.text }
            </p>
        }
    };
    let drawn: Html = markers.iter().map(marker).collect();
    let rest: u32 = spans[start..].iter().sum();
    let end = end
        .filter(|text| caption_width(text) - INSET <= width * f64::from(rest) / f64::from(COLUMNS));
    html! {
        <div class="cells captions">
            { drawn }
            if let Some(text) = end {
                <p class="file-size" data-span={rest.to_string()}>{ text.to_owned() }</p>
            }
        </div>
    }
}
