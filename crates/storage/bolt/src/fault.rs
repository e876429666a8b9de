//! The kinds of damage in a bbolt file, and their locations.

use std::fmt;

use phrase::{Phrase, Say, Text, say, text};

use super::{MetaFault, PageKind};

/// Damage at one location in the file.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Problem {
    /// The page ID. For an inline bucket, this is the containing page.
    pub page: u64,
    /// File offset of the damaged page or element.
    pub offset: u64,
    /// The kind of damage.
    pub fault: Fault,
}

impl Say for Problem {
    fn say(&self) -> Phrase {
        let Problem { page, offset, fault } = self;
        // A page that does not exist has no offset.
        if matches!(fault, Fault::OutOfBounds { .. }) {
            say!("page {page}: {fault}")
        } else {
            say!("page {page} at offset {offset}: {fault}")
        }
    }
}

impl fmt::Display for Problem {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.say().fmt(f)
    }
}

impl std::error::Error for Problem {}

/// A kind of damage. The messages use bbolt's wording where bbolt has one.
#[derive(Debug, Clone, PartialEq, Eq, Say, thiserror::Error)]
pub enum Fault {
    /// The page ID is not below the high water mark.
    #[say("out of bounds: {high_water}")]
    OutOfBounds {
        /// The number of pages according to the meta page.
        high_water: u64,
    },
    /// An element or the meta page refers to a page that does not exist.
    #[say("refers to page {child}: out of bounds: {high_water}")]
    ChildOutOfBounds {
        /// The ID of the missing page.
        child: u64,
        /// The number of pages according to the meta page.
        high_water: u64,
    },
    /// The page lies beyond the end of the file.
    #[say("beyond the end of the file ({len} bytes)")]
    PastEnd {
        /// Length of the file.
        len: u64,
    },
    /// Reading from the underlying source failed.
    #[say("cannot be read: {detail}")]
    Unreadable {
        /// The error from the source.
        detail: String,
    },
    /// The flags do not specify a page type.
    #[say("invalid type: unknown<{flags:02x}>")]
    InvalidType {
        /// The flags in the page header.
        flags: u16,
    },
    /// The page has the wrong type for its position.
    #[say("expected {expected} page, found a {found} page")]
    WrongType {
        /// The expected page type.
        expected: Text,
        /// The actual page type.
        found: PageKind,
    },
    /// The ID in the page header does not match the page's position.
    #[say("the page header has ID {found}")]
    WrongId {
        /// The ID in the header.
        found: u64,
    },
    /// The elements do not fit in the page.
    #[say("{count} elements do not fit in {bytes} bytes")]
    TooManyElements {
        /// The element count in the header.
        count: u64,
        /// The page size, including overflow.
        bytes: u64,
    },
    /// The count in the header is too low, so bbolt does not see the last elements.
    #[say("the header counts {count} elements, but the page has {stored}")]
    UncountedElements {
        /// The element count in the header.
        count: usize,
        /// The number of elements that were written.
        stored: usize,
    },
    /// An element's key or value extends past the page.
    #[say("element {index} extends past its page")]
    ElementOutOfPage {
        /// Index of the element in its page.
        index: usize,
    },
    /// A page other than a bucket's root has no elements.
    #[say("no elements")]
    Empty,
    /// A key is empty.
    #[say("element {index} has an empty key")]
    EmptyKey {
        /// Index of the element in its page.
        index: usize,
    },
    /// A key is not greater than the previous key.
    #[say("the key of element {index} is out of order")]
    KeyOrder {
        /// Index of the element in its page.
        index: usize,
    },
    /// A key is outside the range that its parent branch sets.
    #[say("the key of element {index} is outside the range of its parent branch")]
    KeyBounds {
        /// Index of the element in its page.
        index: usize,
    },
    /// The value of a bucket is too short.
    #[say("element {index} is a bucket of only {bytes} bytes")]
    ShortBucket {
        /// Index of the element in its page.
        index: usize,
        /// Length of the value.
        bytes: usize,
    },
    /// An inline bucket contains a bucket. Only buckets with their own pages can.
    #[say("element {index} is a bucket inside an inline bucket")]
    BucketInInline {
        /// Index of the element in its page.
        index: usize,
    },
    /// The tree is deeper than any valid tree, which indicates a cycle.
    #[say("the tree is over {limit} pages deep")]
    TooDeep {
        /// The maximum depth.
        limit: usize,
    },
    /// The page is referenced more than once.
    #[say("multiple references")]
    MultipleReferences,
    /// The page is in use and in the freelist.
    #[say("reachable freed")]
    ReachableFreed,
    /// The freelist contains the page twice.
    #[say("already freed")]
    AlreadyFreed,
    /// The page is neither in use nor in the freelist.
    #[say("unreachable unfreed")]
    UnreachableUnfreed,
    /// The file has more elements than can fit, so some overlap.
    #[say("elements overlap")]
    Overlap,
}

impl Fault {
    /// The expected type of a page in a tree.
    pub(super) const OF_TREE: Text = text!("a branch or leaf");

    /// Whether a page has elements that its header does not count.
    pub fn is_uncounted(&self) -> bool {
        matches!(self, Fault::UncountedElements { .. })
    }

    /// Whether the only damage is an unknown flag bit, which does not affect the page's data.
    pub(super) fn is_stray_flag(&self) -> bool {
        matches!(self, Fault::InvalidType { flags } if PageKind::of(*flags).is_some())
    }
}

/// The file cannot be opened because neither meta page is valid.
#[derive(Debug, Clone, PartialEq, Eq, Say, thiserror::Error)]
#[say("meta page 0: {first}; meta page 1: {second}")]
pub struct OpenError {
    /// What is wrong with page 0.
    pub first: MetaFault,
    /// What is wrong with page 1.
    pub second: MetaFault,
}
