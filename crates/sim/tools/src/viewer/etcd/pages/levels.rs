//! Chooses the pages of each level that a picture can show, and reads only those.

use std::cmp::Reverse;

use bolt::{PageKind, Reached};
use sim::view::{Mark, PagePick, TreeLevel, TreePage};

use super::tree::{Tree, revision, row};

/// The most pages of one level.
const PAGES: usize = 10;
/// Only a damaged file has more levels.
const DEPTH_MAX: usize = 8;

#[derive(Clone, Copy)]
pub(super) struct Levels<'a> {
    pub(super) tree: &'a Tree,
    /// Returns a page's mark, or `None` for a page that is only counted as shared.
    pub(super) mark: &'a dyn Fn(u64) -> Option<Mark>,
    pub(super) is_replaced: &'a dyn Fn(u64) -> bool,
    /// The revisions that stand out.
    pub(super) revisions: &'a [u64],
    pub(super) pick: Option<PagePick>,
}

/// Why a page is shown, from the weakest reason to the strongest.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Interest {
    None,
    First,
    Changed,
    HasWrite,
    Last,
    Selected,
}

impl Levels<'_> {
    pub(super) fn build(&self) -> Vec<TreeLevel> {
        let written: Vec<u64> =
            self.revisions.iter().flat_map(|one| self.path(PagePick::Revision(*one, 0))).collect();
        let selected: Vec<u64> = self.pick.into_iter().flat_map(|pick| self.path(pick)).collect();
        let (mut levels, mut above) = (Vec::new(), Vec::new());
        for all in self.tree.pages.chunk_by(|one, next| one.depth == next.depth).take(DEPTH_MAX) {
            let own: Vec<&Reached> =
                all.iter().filter(|page| (self.mark)(page.id).is_some()).collect();
            let interest = |(at, page): (usize, &&Reached)| match page.id {
                id if selected.contains(&id) || page.kind.is_err() => Interest::Selected,
                _ if at + 1 == own.len() => Interest::Last,
                id if written.contains(&id) => Interest::HasWrite,
                id if (self.is_replaced)(id) || (self.mark)(id) != Some(Mark::Durable) => {
                    Interest::Changed
                }
                _ if at == 0 => Interest::First,
                _ => Interest::None,
            };
            let mut order: Vec<_> =
                own.iter().enumerate().map(interest).zip(0..).map(Reverse).collect();
            order.sort_unstable();
            let chosen = order.iter().take(PAGES).enumerate();
            let mut pages: Vec<_> = chosen
                .map(|(rank, &Reverse((_, at)))| self.page(own[at], at, rank, &above))
                .collect();
            ordered::sort_by_key(&mut pages, |page| page.position);
            levels.push(TreeLevel { pages, total: own.len(), shared: all.len() - own.len() });
            above = own;
        }
        levels
    }

    /// Returns the IDs of a page and of the pages above it.
    fn path(&self, pick: PagePick) -> impl Iterator<Item = u64> {
        std::iter::successors(self.tree.find(pick), |page| self.tree.pages.get(page.parent?))
            .map(|page| page.id)
    }

    fn page(&self, page: &Reached, position: usize, rank: usize, above: &[&Reached]) -> TreePage {
        let contents = self.tree.contents(page);
        let mark = contents.as_ref().and((self.mark)(page.id)).unwrap_or(Mark::Damaged);
        let contents = contents.unwrap_or_default();
        let (pairs, parent) = (&contents.pairs, page.parent.map(|at| self.tree.pages[at].id));
        let writes = (0..)
            .zip(pairs)
            .filter(|(_, pair)| revision(pair).is_some_and(|one| self.revisions.contains(&one)));
        TreePage {
            id: page.id,
            position,
            parent: above.iter().position(|other| Some(other.id) == parent).unwrap_or(0),
            rank,
            bucket: files::report::excerpt(page.bucket.as_bytes()),
            is_branch: page.kind == Ok(PageKind::Branch),
            count: contents.count,
            fill: (contents.used_bytes * 100
                / (page.pages * u64::from(self.tree.file.meta().page_bytes)))
            .min(100),
            rows: pairs.len() as u64,
            revisions: pairs.first().and_then(revision).zip(pairs.last().and_then(revision)),
            writes: writes.filter_map(row).take(PAGES).collect(),
            mark,
            is_replaced: (self.is_replaced)(page.id),
        }
    }
}
