//! Iterates over a bucket with borrowed keys and values, without building element structs.
//!
//! It is meant for checked trees (see [`super::Db`]), but terminates on any input: the depth is limited to
//! [`DEPTH_MAX`], and keys must ascend.

use std::ops::ControlFlow;

use super::cursor::DEPTH_MAX;
use super::page::Page;
use super::{Fault, File, PageKind, Problem};

/// A callback for each key and value. Returning `Break` stops the walk.
pub type Visit<'v> = dyn FnMut(&[u8], &[u8]) -> ControlFlow<()> + 'v;

/// Visits the keys in order, starting at `from`. Nested buckets are skipped.
pub(super) fn walk(
    file: &File,
    root: Page,
    from: &[u8],
    visit: &mut Visit<'_>,
) -> Result<(), Problem> {
    // The branches on the current path, each with its next child.
    let mut path: Vec<(Page, usize)> = Vec::new();
    let mut before = Vec::new();
    let (mut page, mut from) = (root, Some(from));
    loop {
        while page.kind == PageKind::Branch {
            if path.len() == DEPTH_MAX {
                return Err(page.problem(Fault::TooDeep { limit: DEPTH_MAX }));
            }
            if page.len() == 0 {
                return Err(page.problem(Fault::Empty));
            }
            let position = match from {
                Some(from) => page.partition(|key| key <= from)?.saturating_sub(1),
                None => 0,
            };
            let child = file.page(page.child(position))?;
            path.push((page, position + 1));
            page = child;
        }
        if page.kind != PageKind::Leaf {
            let (expected, found) = (Fault::OF_TREE, page.kind);
            return Err(page.problem(Fault::WrongType { expected, found }));
        }
        let first = match from.take() {
            Some(from) => page.partition(|key| key < from)?,
            None => 0,
        };
        if leaf(&page, first, &mut before, visit)?.is_break() {
            return Ok(());
        }
        page = loop {
            let Some((branch, next)) = path.last_mut() else { return Ok(()) };
            if *next < branch.len() {
                *next += 1;
                break file.page(branch.child(*next - 1))?;
            }
            path.pop();
        };
    }
}

/// Visits a leaf's elements. `before` holds the previous leaf's last key and is updated.
fn leaf(
    page: &Page,
    first: usize,
    before: &mut Vec<u8>,
    visit: &mut Visit<'_>,
) -> Result<ControlFlow<()>, Problem> {
    let mut last: &[u8] = before;
    for index in first..page.len() {
        let (key, value, is_bucket) = page.lent(index)?;
        if key <= last {
            return Err(page.element_problem(index, Fault::KeyOrder { index }));
        }
        if !is_bucket && visit(key, value).is_break() {
            return Ok(ControlFlow::Break(()));
        }
        last = key;
    }
    let last = last.to_vec();
    *before = last;
    Ok(ControlFlow::Continue(()))
}
