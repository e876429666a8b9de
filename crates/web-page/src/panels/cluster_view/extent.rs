//! Measures the cluster view.
//!
//! On screens larger than a typical desktop, the drawing is scaled up instead of spread out, so one unit is more than
//! one CSS pixel.

use yew::prelude::*;

use crate::panels::size::use_size;

use super::geometry::Extent;

/// Returns an element's size, and renders again whenever it changes.
#[hook]
pub(super) fn use_extent(place: &NodeRef) -> Extent {
    let ((width, height), desk) = (use_size(place), Extent::default());
    if width < 1.0 || height < 1.0 {
        return desk;
    }
    let scale = (width / desk.width).min(height / desk.height).max(1.0);
    Extent { width: width / scale, height: height / scale }
}
