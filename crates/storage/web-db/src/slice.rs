//! Defines a slice, the write batch of one transaction, and the encoding of a redo slice.
//!
//! A redo slice is stored in `slices` as one stream of entries, split into records. Each entry is:
//!
//! ```text
//! u8      kind: 1 head, 2 disk metadata, 3 page, 4 page that became a hole
//! u32 LE  node
//! u32 LE  file
//! u32 LE  page
//! u32 LE  length of the body
//! u64 LE  xxh3 of the body
//! u32 LE  low half of xxh3 of the 25 bytes above
//! …       body
//! ```
//!
//! A corrupt byte in a page's body therefore affects only that page. A checkpoint instead writes pages in place, writes
//! the rest to `meta`, and clears `slices`, which keeps the store about as large as the disks.

use std::fmt;
use std::rc::Rc;

use ordered::{Map, Set};
use serde::{Deserialize, Serialize};
use xxhash_rust::xxh3::xxh3_64;

use super::layout::{Address, Key, Note, Store};
use super::record::{PAYLOAD_BYTES_MAX, seal};

/// How a slice is stored.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Kind {
    /// Appended to `slices`.
    Redo,
    /// Merged into `pages` and `meta`. Earlier redo slices are deleted.
    Checkpoint,
    /// The first checkpoint of a new session. It deletes anything that a previous session left.
    Fresh,
}

/// All state of a world except its disks and its actions.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Head {
    /// The event number.
    pub event: u64,
    /// Virtual time, nanoseconds.
    pub now_ns: u64,
    /// The hash chain over the events so far.
    pub fingerprint: u64,
    /// Number of disks: one for each server, and one for the host if the run has used it.
    pub nodes: u32,
    /// Bytes of the recorded actions.
    pub actions_bytes: u64,
    /// The simulator's own head.
    pub world: Vec<u8>,
}

/// Which pages a server's disk has in `pages`: (file, page).
pub type PageList = Set<(u32, u32)>;

/// The `["checkpoint", …]` records, joined.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Checkpoint {
    /// The checkpoint's slice number.
    pub number: u64,
    /// The head at that slice.
    pub head: Head,
    /// One disk per server.
    pub disks: Vec<CheckpointDisk>,
}

/// A server's disk in a [`Checkpoint`].
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct CheckpointDisk {
    /// The disk's state, excluding pages.
    pub metadata: Vec<u8>,
    /// Which records must be found in `pages`.
    pub pages: PageList,
}

/// A page as it was when its slice began. It is encoded only when it is written, because a slice can have whole disks.
#[derive(Clone)]
pub struct Page(Rc<dyn Fn() -> Vec<u8>>);

impl Page {
    /// Creates a page from a function that always returns the same bytes.
    pub fn new(encode: impl Fn() -> Vec<u8> + 'static) -> Page {
        Page(Rc::new(encode))
    }

    fn encode(&self) -> Vec<u8> {
        (self.0)()
    }
}

impl PartialEq for Page {
    fn eq(&self, other: &Page) -> bool {
        self.encode() == other.encode()
    }
}

impl Eq for Page {}

impl fmt::Debug for Page {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.encode().fmt(f)
    }
}

/// What one transaction writes.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Slice {
    /// The previous slice's number plus one.
    pub number: u64,
    /// How the slice is stored.
    pub kind: Kind,
    /// The head when the slice began.
    pub head: Head,
    /// Metadata of disks: those that changed, or all for a checkpoint.
    pub metadata: Map<u32, Vec<u8>>,
    /// Pages that changed; `None` where both images have a hole now.
    pub pages: Vec<(Address, Option<Page>)>,
    /// For a checkpoint: what `pages` will hold.
    pub lists: Vec<PageList>,
    /// Pieces of the actions that changed.
    pub actions: Vec<(u32, Vec<u8>)>,
    /// Notes that changed.
    pub notes: Vec<(Note, Vec<u8>)>,
}

/// One request of a transaction.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Write {
    /// Empties a store.
    Clear(Store),
    /// Deletes the checkpoint's parts.
    ClearCheckpoint,
    /// Deletes one record.
    Delete(Key),
    /// Puts one record.
    Put(Key, Vec<u8>),
}

impl Slice {
    /// Returns the transaction's requests in order, excluding the write of the writer record. The pages of a checkpoint
    /// are encoded one by one.
    pub fn writes(&self) -> impl Iterator<Item = Write> + use<> {
        let pages = if self.kind == Kind::Redo { Vec::new() } else { self.pages.clone() };
        let in_place = |(address, page): (Address, Option<Page>)| match page {
            Some(page) => Write::Put(Key::Page(address), seal(&page.encode())),
            None => Write::Delete(Key::Page(address)),
        };
        self.writes_before_pages().into_iter().chain(pages.into_iter().map(in_place))
    }

    /// Returns the number of [`Write::Put`] among [`Slice::writes`].
    pub fn put_count(&self) -> usize {
        let writes = self.writes_before_pages();
        let puts = writes.iter().filter(|write| matches!(write, Write::Put(..))).count();
        let pages = self.pages.iter().filter(|(_, page)| page.is_some());
        if self.kind == Kind::Redo { puts } else { puts + pages.count() }
    }

    fn writes_before_pages(&self) -> Vec<Write> {
        let mut writes = Vec::new();
        match self.kind {
            Kind::Redo => self.redo(&mut writes),
            Kind::Checkpoint => self.checkpoint(&mut writes),
            Kind::Fresh => {
                writes.extend([Store::Pages, Store::Actions].map(Write::Clear));
                self.checkpoint(&mut writes);
            }
        }
        for (piece, text) in &self.actions {
            writes.push(Write::Put(Key::Actions(*piece), seal(text)));
        }
        for (note, bytes) in &self.notes {
            // Store the length, since parts of an older, longer note may remain after these.
            let length = u32::try_from(bytes.len()).expect("far below 4 GiB").to_le_bytes();
            writes.extend(parts(&[&length, &bytes[..]].concat(), |part| note.key(part)));
        }
        writes
    }

    fn redo(&self, writes: &mut Vec<Write>) {
        let mut stream = Vec::new();
        entry(&mut stream, Entry::Head, &encode(&self.head));
        for (node, metadata) in &self.metadata {
            entry(&mut stream, Entry::Metadata(*node), metadata);
        }
        for (address, page) in &self.pages {
            match page {
                Some(page) => entry(&mut stream, Entry::Page(*address), &page.encode()),
                None => entry(&mut stream, Entry::Hole(*address), &[]),
            }
        }
        writes.extend(parts(&stream, |part| Key::Slice(self.number, part)));
    }

    fn checkpoint(&self, writes: &mut Vec<Write>) {
        writes.extend([Write::Clear(Store::Slices), Write::ClearCheckpoint]);
        let disks = self
            .metadata
            .values()
            .zip(&self.lists)
            .map(|(metadata, pages)| CheckpointDisk {
                metadata: metadata.clone(),
                pages: pages.clone(),
            })
            .collect();
        let checkpoint = Checkpoint { number: self.number, head: self.head.clone(), disks };
        writes.extend(parts(&encode(&checkpoint), Key::Checkpoint));
    }
}

fn encode(value: &impl Serialize) -> Vec<u8> {
    postcard::to_vec(value).expect("plain data encodes")
}

fn parts(stream: &[u8], key: impl Fn(u32) -> Key) -> impl Iterator<Item = Write> {
    (0..)
        .zip(stream.chunks(PAYLOAD_BYTES_MAX))
        .map(move |(part, bytes)| Write::Put(key(part), seal(bytes)))
}

/// The type of an entry in a redo slice.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Entry {
    /// The body is a [`Head`].
    Head,
    /// The body is a disk's metadata.
    Metadata(u32),
    /// The body is a page.
    Page(Address),
    /// There is no body: the page is a hole now.
    Hole(Address),
}

const ENTRY_BYTES: usize = 29;
const SUMMED_BYTES: usize = 25;

fn entry(stream: &mut Vec<u8>, entry: Entry, body: &[u8]) {
    let (kind, address) = match entry {
        Entry::Head => (1, Address { node: 0, file: 0, page: 0 }),
        Entry::Metadata(node) => (2, Address { node, file: 0, page: 0 }),
        Entry::Page(address) => (3, address),
        Entry::Hole(address) => (4, address),
    };
    let length = u32::try_from(body.len()).expect("an entry is far below 4 GiB");
    let start = stream.len();
    stream.push(kind);
    for number in [address.node, address.file, address.page, length] {
        stream.extend(number.to_le_bytes());
    }
    stream.extend(xxh3_64(body).to_le_bytes());
    let sum = low_half(xxh3_64(&stream[start..]));
    stream.extend(sum.to_le_bytes());
    stream.extend(body);
}

fn low_half(sum: u64) -> u32 {
    u32::try_from(sum & u64::from(u32::MAX)).expect("masked")
}

/// A decoded entry.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct ReadEntry<'a> {
    /// The entry's type, verified by the header checksum.
    pub entry: Entry,
    /// Where the body begins in the stream.
    pub offset: usize,
    /// The body, which may be corrupt.
    pub body: &'a [u8],
    /// Whether the body's checksum matches.
    pub intact: bool,
}

/// Decodes the entry at `offset`, and returns it with the next entry's offset. Returns `None` for invalid bytes.
pub fn read_entry(stream: &[u8], offset: usize) -> Option<(ReadEntry<'_>, usize)> {
    let (header, rest) = stream.get(offset..)?.split_first_chunk::<ENTRY_BYTES>()?;
    let (summed, sum) = header.split_at(SUMMED_BYTES);
    if low_half(xxh3_64(summed)).to_le_bytes() != sum {
        return None;
    }
    let number = |at: usize| u32::from_le_bytes(std::array::from_fn(|byte| header[at + byte]));
    let address = Address { node: number(1), file: number(5), page: number(9) };
    let entry = match header[0] {
        1 => Entry::Head,
        2 => Entry::Metadata(address.node),
        3 => Entry::Page(address),
        4 => Entry::Hole(address),
        _ => return None,
    };
    let body = rest.get(..usize::try_from(number(13)).ok()?)?;
    let intact = xxh3_64(body).to_le_bytes() == summed[17..];
    let offset = offset + ENTRY_BYTES;
    Some((ReadEntry { entry, offset, body, intact }, offset + body.len()))
}
