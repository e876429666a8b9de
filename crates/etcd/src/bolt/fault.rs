//! What can be wrong with a file, and where.

use std::fmt;

use phrase::{Phrase, Say, Text, say, text};

use super::{MetaFault, PageKind};

/// Damage at one place.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Problem {
    /// The page; for an inline bucket the one that holds it.
    pub page: u64,
    /// Byte of the file: of the page, or of the element that it is about.
    pub offset: u64,
    /// What.
    pub fault: Fault,
}

impl Say for Problem {
    fn say(&self) -> Phrase {
        let Problem { page, offset, fault } = self;
        // A page that there is not is nowhere.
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

/// A kind of damage, in bbolt's words where it has some.
#[derive(Debug, Clone, PartialEq, Eq, Say, thiserror::Error)]
pub enum Fault {
    /// The page's number is not below the high water mark.
    #[say("out of bounds: {high_water}")]
    OutOfBounds {
        /// Pages in the file, by the meta page.
        high_water: u64,
    },
    /// An element, or the meta page, refers to a page that there is not.
    #[say("refers to page {child}: out of bounds: {high_water}")]
    ChildOutOfBounds {
        /// The page's number.
        child: u64,
        /// Pages in the file, by the meta page.
        high_water: u64,
    },
    /// The page lies beyond the end of the file.
    #[say("beyond the end of the file ({len} bytes)")]
    PastEnd {
        /// Length of the file.
        len: u64,
    },
    /// The bytes cannot be had from where the file is.
    #[say("cannot be read: {detail}")]
    Unreadable {
        /// Why.
        detail: String,
    },
    /// The flags name no type of page.
    #[say("invalid type: unknown<{flags:02x}>")]
    InvalidType {
        /// The flags.
        flags: u16,
    },
    /// A page of another type belongs here.
    #[say("expected {expected} page, found a {found} page")]
    WrongType {
        /// What belongs here.
        expected: Text,
        /// What is there.
        found: PageKind,
    },
    /// The number in the page is another one.
    #[say("the page header has ID {found}")]
    WrongId {
        /// Its number.
        found: u64,
    },
    /// The elements do not fit in the page.
    #[say("{count} elements do not fit in {bytes} bytes")]
    TooManyElements {
        /// How many.
        count: u64,
        /// Bytes of the page.
        bytes: u64,
    },
    /// Key or value of an element reaches out of the page.
    #[say("element {index} extends past its page")]
    ElementOutOfPage {
        /// Which one.
        index: usize,
    },
    /// A page other than a bucket's root has no elements.
    #[say("no elements")]
    Empty,
    /// A key has no bytes.
    #[say("element {index} has an empty key")]
    EmptyKey {
        /// Which one.
        index: usize,
    },
    /// A key is not above the one before it.
    #[say("the key of element {index} is out of order")]
    KeyOrder {
        /// Which one.
        index: usize,
    },
    /// A key does not lie between the keys of the branch that led here.
    #[say("the key of element {index} is outside the range of its parent branch")]
    KeyBounds {
        /// Which one.
        index: usize,
    },
    /// The value of a bucket is too short.
    #[say("element {index} is a bucket of only {bytes} bytes")]
    ShortBucket {
        /// Which one.
        index: usize,
        /// Bytes of its value.
        bytes: usize,
    },
    /// A bucket inside an inline bucket: only buckets with pages of their own can hold some.
    #[say("element {index} is a bucket inside an inline bucket")]
    BucketInInline {
        /// Which one.
        index: usize,
    },
    /// The tree is deeper than any writer makes it: it leads back into itself.
    #[say("the tree is over {limit} pages deep")]
    TooDeep {
        /// The limit.
        limit: usize,
    },
    /// Two places lead to the page.
    #[say("multiple references")]
    MultipleReferences,
    /// The page is in use and in the freelist.
    #[say("reachable freed")]
    ReachableFreed,
    /// The freelist has the page twice.
    #[say("already freed")]
    AlreadyFreed,
    /// The page is neither in use nor in the freelist.
    #[say("unreachable unfreed")]
    UnreachableUnfreed,
    /// There are more elements than the file has bytes for: some lie over each other.
    #[say("elements overlap")]
    Overlap,
}

impl Fault {
    /// What a page of a tree is expected to be.
    pub(super) const OF_TREE: Text = text!("a branch or leaf");

    /// Whether it is a bit of the flags that stands for nothing: what is read is what was written.
    pub(super) fn is_stray_flag(&self) -> bool {
        matches!(self, Fault::InvalidType { flags } if PageKind::of(*flags).is_some())
    }
}

/// A file that cannot be opened: neither meta page is whole.
#[derive(Debug, Clone, PartialEq, Eq, Say, thiserror::Error)]
#[say("meta page 0: {first}; meta page 1: {second}")]
pub struct OpenError {
    /// What is wrong with page 0.
    pub first: MetaFault,
    /// What is wrong with page 1.
    pub second: MetaFault,
}
