//! Measures the cluster view.
//!
//! On screens larger than a typical desktop, the drawing is scaled up instead of spread out, so one unit is more than
//! one CSS pixel.

use yew::prelude::*;

use crate::panels::size::use_size;

use crate::model::cluster::geometry::Extent;

/// A lecture room needs larger text: this makes 13 px into 16 px.
const LECTURE: f64 = 1.24;

/// Returns an element's size in units and the pixels of a unit, and renders again whenever they change. With
/// `is_large`, a stage that has room is scaled up.
#[hook]
pub(super) fn use_extent(place: &NodeRef, is_large: bool) -> (Extent, f64) {
    let ((width, height), desk) = (use_size(place), Extent::default());
    if width < 1.0 || height < 1.0 {
        return (desk, 1.0);
    }
    let scale = (width / desk.width).min(height / desk.height).max(1.0);
    let scale =
        if is_large && width >= 600.0 && height >= 440.0 { scale.max(LECTURE) } else { scale };
    (Extent { width: width / scale, height: height / scale }, scale)
}
