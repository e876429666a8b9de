//! Maps page numbers to pages, in shared chunks. The first write after a clone copies only one chunk and the chunk
//! list, instead of one reference per page.

use ordered::Map;
use std::sync::Arc;

use crate::page::{Page, Slot, is_shared};

const CHUNK_PAGES: u32 = 64;

#[derive(Clone)]
struct Chunk {
    slots: [Slot; CHUNK_PAGES as usize],
    used: u32,
}

impl Chunk {
    fn new() -> Chunk {
        Chunk { slots: [const { None }; CHUNK_PAGES as usize], used: 0 }
    }
}

/// The pages of one image of a file. Invariants: no chunk is empty, and `pages` is the number of allocated slots.
#[derive(Clone, Default)]
pub(crate) struct PageTable {
    chunks: Map<u32, Arc<Chunk>>,
    pages: u32,
}

impl PageTable {
    /// Returns the number of allocated pages.
    pub(crate) fn count(&self) -> u32 {
        self.pages
    }

    pub(crate) fn get(&self, page: u32) -> Option<&Arc<Page>> {
        let number = page / CHUNK_PAGES;
        // Fast path: unless an earlier hole spans a whole chunk, a chunk's position equals its number.
        let chunk = match self.chunks.at(number as usize) {
            Some((at, chunk)) if *at == number => chunk,
            Some(_) | None => self.chunks.get(&number)?,
        };
        chunk.slots[slot_of(page)].as_ref()
    }

    /// Returns a page for writing. Allocates a zero page for a hole, and copies a shared page.
    pub(crate) fn get_mut(&mut self, page: u32) -> &mut Page {
        if self.get(page).is_none() {
            self.set(page, Some(Arc::new(Page::starting_with(&[]))));
        }
        let chunk = self.chunks.get_mut(&(page / CHUNK_PAGES));
        let chunk = Arc::make_mut(chunk.expect("a page that is there has its chunk"));
        let slot = chunk.slots[slot_of(page)].as_mut();
        Arc::make_mut(slot.expect("the page was just put there"))
    }

    /// Stores a page, or makes a hole if `slot` is `None`.
    pub(crate) fn set(&mut self, page: u32, slot: Slot) {
        let number = page / CHUNK_PAGES;
        if slot.is_none() && !self.chunks.contains_key(&number) {
            return;
        }
        let chunk = self.chunks.get_or_insert_with(number, || Arc::new(Chunk::new()));
        let chunk = Arc::make_mut(chunk);
        let (before, after) = (chunk.slots[slot_of(page)].is_some(), slot.is_some());
        chunk.slots[slot_of(page)] = slot;
        chunk.used = chunk.used + u32::from(after) - u32::from(before);
        self.pages = self.pages + u32::from(after) - u32::from(before);
        if chunk.used == 0 {
            self.chunks.remove(&number);
        }
    }

    /// Returns the numbers of the allocated pages from `first` on, in ascending order.
    pub(crate) fn numbers_from(&self, first: u32) -> impl Iterator<Item = u32> + '_ {
        self.chunks.range(first / CHUNK_PAGES..).flat_map(move |(number, chunk)| {
            (0..CHUNK_PAGES)
                .filter(|slot| chunk.slots[*slot as usize].is_some())
                .map(move |slot| number * CHUNK_PAGES + slot)
                .filter(move |page| *page >= first)
        })
    }

    /// Returns the numbers of the pages that both tables do not share, in no order.
    pub(crate) fn unshared<'a>(&'a self, other: &'a PageTable) -> impl Iterator<Item = u32> + 'a {
        let own = self.chunks.iter().filter(|(number, chunk)| {
            other.chunks.get(*number).is_none_or(|same| !Arc::ptr_eq(chunk, same))
        });
        let missing = other.chunks.iter().filter(|(number, _)| !self.chunks.contains_key(*number));
        own.chain(missing)
            .flat_map(|(number, _)| (0..CHUNK_PAGES).map(move |slot| number * CHUNK_PAGES + slot))
            .filter(|page| !is_shared(self.get(*page), other.get(*page)))
    }

    /// Returns the number of the last allocated page.
    pub(crate) fn last(&self) -> Option<u32> {
        let (number, chunk) = self.chunks.last_key_value()?;
        let slot = (0..CHUNK_PAGES).rev().find(|slot| chunk.slots[*slot as usize].is_some());
        slot.map(|slot| number * CHUNK_PAGES + slot)
    }
}

fn slot_of(page: u32) -> usize {
    (page % CHUNK_PAGES) as usize
}
