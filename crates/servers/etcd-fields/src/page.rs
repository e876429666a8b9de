//! Splits a database page and its rows into fields.

use etcd::proto::layout::{ALARM_MEMBER, KEY_VALUE, LEASE, Messages};
use files::report::{Field, Piece};
use phrase::{Phrase, say};

const HEADER_BYTES: usize = 16;
const ELEMENT_BYTES: usize = 16;
const META_END: usize = 80;

/// The role of a database page.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum PageKind {
    /// One of the two meta pages.
    Meta,
    /// The list of free pages.
    Freelist,
    /// A branch page, which refers to child pages.
    Branch,
    /// A leaf page, which holds keys and values.
    Leaf,
    /// An unreferenced page.
    Free,
    /// An unreferenced page that may belong under an unreadable page.
    Unreached,
    /// A referenced page with an invalid type.
    Damaged,
}

impl PageKind {
    /// The kind of a page in a tree, by the flags in its header.
    pub fn of_flags(flags: u64) -> PageKind {
        match flags {
            1 => PageKind::Branch,
            2 => PageKind::Leaf,
            _ => PageKind::Damaged,
        }
    }

    fn is_parsed(self) -> bool {
        match self {
            PageKind::Meta | PageKind::Freelist | PageKind::Branch | PageKind::Leaf => true,
            PageKind::Free | PageKind::Unreached | PageKind::Damaged => false,
        }
    }

    /// The name used in [`Piece::kind`].
    pub fn as_str(self) -> &'static str {
        match self {
            PageKind::Meta => "meta",
            PageKind::Freelist => "freelist",
            PageKind::Branch => "branch",
            PageKind::Leaf => "leaf",
            PageKind::Free => "free",
            PageKind::Unreached => "unreached",
            PageKind::Damaged => "damaged",
        }
    }
}

/// What the rest of the file says about a page. Its own header may be left over, or damaged.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Expected<'a> {
    /// One of the two meta pages.
    Meta,
    /// The list of free pages.
    Freelist,
    /// A branch or a leaf of this bucket.
    Tree(&'a str),
    /// A page whose bytes have no meaning.
    Unused(PageKind),
}

/// Gives a piece the fields, the kind and the summary of the page at its offset.
pub fn describe_page(piece: &mut Piece, bytes: &[u8], expected: Expected<'_>) {
    let mut page = Page { bytes, start: piece.offset, prefix: "", out: &mut piece.fields };
    let kind = match expected {
        Expected::Meta => page.meta(),
        Expected::Freelist => page.freelist(),
        Expected::Tree(bucket) => page.tree(bucket),
        Expected::Unused(kind) => kind,
    };
    piece.kind = kind.as_str().into();
    piece.is_parsed_page = kind.is_parsed();
    piece.summary = summary(kind, piece);
}

/// Names the fields of a branch or leaf of `bucket`, or of a meta page if there is no bucket. `bytes` start at `offset`.
pub fn page_piece(bytes: &[u8], offset: u64, bucket: Option<&str>) -> Piece {
    let mut piece = Piece {
        offset,
        length: bytes.len() as u64,
        bucket: bucket.map(str::to_owned),
        ..Piece::default()
    };
    describe_page(&mut piece, bytes, bucket.map_or(Expected::Meta, Expected::Tree));
    piece
}

/// A page, or the page of an inline bucket.
struct Page<'a> {
    bytes: &'a [u8],
    /// File offset of the page.
    start: u64,
    /// A prefix for field names.
    prefix: &'a str,
    out: &'a mut Vec<Field>,
}

impl Page<'_> {
    /// Adds a little-endian number of up to eight bytes.
    fn number(&mut self, name: &str, at: usize, size: usize) -> Option<u64> {
        let value = little_endian(self.bytes.get(at..at + size)?);
        self.run(name, at, size, Some(value));
        Some(value)
    }

    fn run(&mut self, name: &str, at: usize, size: usize, value: Option<u64>) {
        let start = self.start + at as u64;
        let name = format!("{}{name}", self.prefix);
        self.out.push(Field::new(name, start..start + size as u64).number(value));
    }

    /// Adds a key, value or bucket name, with its text if it is printable.
    fn content(&mut self, name: &str, at: &std::ops::Range<usize>) {
        self.run(name, at.start, at.len(), None);
        let named = self.out.pop().expect("it was just pushed");
        self.out.push(named.text_of(&self.bytes[at.clone()]));
    }

    fn header(&mut self) -> Option<(u64, usize)> {
        self.number("id", 0, 8)?;
        let flags = self.number("flags", 8, 2)?;
        let count = self.number("count", 10, 2)?;
        self.number("overflow", 12, 4)?;
        Some((flags, usize::try_from(count).ok()?))
    }

    fn meta(&mut self) -> PageKind {
        let numbers = [
            ("magic", 16, 4),
            ("version", 20, 4),
            ("page_size", 24, 4),
            ("meta_flags", 28, 4),
            ("root", 32, 8),
            ("root_sequence", 40, 8),
            ("freelist", 48, 8),
            ("high_water_mark", 56, 8),
            ("transaction", 64, 8),
        ];
        let _ = self.header();
        for (name, at, size) in numbers {
            self.number(name, at, size);
        }
        if let Some(meta) = self.bytes.get(..META_END) {
            let is_right = bolt::meta_checksum(meta) == little_endian(&meta[72..]);
            self.number("checksum", 72, 8);
            let last = self.out.last_mut().expect("it was just pushed");
            last.ok = Some(is_right);
        }
        PageKind::Meta
    }

    fn freelist(&mut self) -> PageKind {
        let Some((_, mut count)) = self.header() else { return PageKind::Damaged };
        let mut at = HEADER_BYTES;
        if count == 0xFFFF {
            let stated = self.number("long_count", at, 8);
            count = stated.and_then(|stated| usize::try_from(stated).ok()).unwrap_or(0);
            at += 8;
        }
        let capacity = self.bytes.len().saturating_sub(at) / 8;
        for index in 0..count.min(capacity) {
            self.number(&format!("page {index}"), at + 8 * index, 8);
        }
        PageKind::Freelist
    }

    /// Adds the fields of a branch or leaf.
    fn tree(&mut self, bucket: &str) -> PageKind {
        let Some((flags, count)) = self.header() else { return PageKind::Damaged };
        let capacity = (self.bytes.len() - HEADER_BYTES) / ELEMENT_BYTES;
        let kind = PageKind::of_flags(flags);
        if kind == PageKind::Damaged {
            return kind;
        }
        for index in 0..count.min(capacity) {
            let at = HEADER_BYTES + ELEMENT_BYTES * index;
            self.run(&format!("element {index}"), at, ELEMENT_BYTES, None);
            if kind == PageKind::Branch {
                self.branch(index, at);
            } else {
                self.leaf(index, at, bucket);
            }
        }
        kind
    }

    fn branch(&mut self, index: usize, at: usize) {
        let part = |name: &str| format!("element {index}.{name}");
        let pos = self.number(&part("pos"), at, 4);
        let size = self.number(&part("key_size"), at + 4, 4);
        self.number(&part("page"), at + 8, 8);
        if let Some(key) = self.within(at, pos, Some(0), size) {
            self.content(&format!("key {index}"), &key);
        }
    }

    fn leaf(&mut self, index: usize, at: usize, bucket: &str) {
        let part = |name: &str| format!("element {index}.{name}");
        let flags = self.number(&part("flags"), at, 4);
        let pos = self.number(&part("pos"), at + 4, 4);
        let key_size = self.number(&part("key_size"), at + 8, 4);
        let value_size = self.number(&part("value_size"), at + 12, 4);
        let Some(key) = self.within(at, pos, Some(0), key_size) else { return };
        self.content(&format!("key {index}"), &key);
        let Some(value) = self.within(at, pos, key_size, value_size) else { return };
        self.content(&format!("value {index}"), &value);
        if flags == Some(1) {
            let name = String::from_utf8_lossy(&self.bytes[key]).into_owned();
            let name = if bucket.is_empty() { name } else { format!("{bucket}/{name}") };
            self.bucket(index, value, &name);
        } else {
            self.row(index, key, value, bucket);
        }
    }

    /// The range of `size` bytes at offset `pos + skip` from an element, if it is within the page.
    fn within(
        &self,
        at: usize,
        pos: Option<u64>,
        skip: Option<u64>,
        size: Option<u64>,
    ) -> Option<std::ops::Range<usize>> {
        let number = |number: Option<u64>| usize::try_from(number?).ok();
        let start = at.checked_add(number(pos)?)?.checked_add(number(skip)?)?;
        let end = start.checked_add(number(size)?)?;
        (end <= self.bytes.len()).then_some(start..end)
    }

    /// Adds a bucket header and, for an inline bucket, its page.
    fn bucket(&mut self, index: usize, value: std::ops::Range<usize>, name: &str) {
        let start = value.start;
        let root = self.number(&format!("value {index}.root"), start, 8);
        self.number(&format!("value {index}.sequence"), start + 8, 8);
        let inline = start + 16;
        if root != Some(0) || value.end < inline + HEADER_BYTES {
            return;
        }
        let prefix = format!("{}value {index}.", self.prefix);
        // An inline bucket cannot contain another bucket. See `bolt::Fault::BucketInInline`.
        if self.prefix.is_empty() {
            let (bytes, start) = (&self.bytes[inline..value.end], self.start + inline as u64);
            Page { bytes, start, prefix: &prefix, out: self.out }.tree(name);
        }
    }

    /// Adds the fields of a row in one of etcd's buckets.
    fn row(
        &mut self,
        index: usize,
        key: std::ops::Range<usize>,
        value: std::ops::Range<usize>,
        bucket: &str,
    ) {
        let value_name = format!("{}value {index}.", self.prefix);
        let value_start = self.start + value.start as u64;
        match bucket {
            "key" => {
                self.revision(&format!("key {index}"), key);
                let shape = &KEY_VALUE;
                let value = &self.bytes[value];
                Messages::new(self.out).message(&value_name, shape, value, value_start);
            }
            "lease" => {
                self.big_endian(&format!("key {index}.ID"), key.start, key.len());
                let value = &self.bytes[value];
                Messages::new(self.out).message(&value_name, &LEASE, value, value_start);
            }
            "alarm" => {
                let name = format!("{}key {index}.", self.prefix);
                let (start, key) = (self.start + key.start as u64, &self.bytes[key]);
                Messages::new(self.out).message(&name, &ALARM_MEMBER, key, start);
            }
            "meta" if value.len() == 8 => {
                self.big_endian(&format!("value {index}.number"), value.start, 8);
            }
            "meta" if value.len() == 17 => self.revision(&format!("value {index}"), value),
            _ => {}
        }
    }

    /// Adds the parts of a revision key: `main_sub` and the tombstone marker.
    fn revision(&mut self, name: &str, at: std::ops::Range<usize>) {
        if at.len() < 17 {
            return;
        }
        self.big_endian(&format!("{name}.main"), at.start, 8);
        self.run(&format!("{name}.separator"), at.start + 8, 1, None);
        self.big_endian(&format!("{name}.sub"), at.start + 9, 8);
        if at.len() > 17 {
            self.run(&format!("{name}.tombstone"), at.start + 17, at.len() - 17, None);
        }
    }

    fn big_endian(&mut self, name: &str, at: usize, size: usize) {
        let bytes: Option<[u8; 8]> = self.bytes[at..at + size].try_into().ok();
        self.run(name, at, size, bytes.map(u64::from_be_bytes));
    }
}

/// Describes a page in one line.
fn summary(kind: PageKind, piece: &Piece) -> Phrase {
    let bucket = match piece.bucket.as_deref() {
        Some("") => say!("all buckets"),
        Some(bucket) => format!("bucket {bucket}").into(),
        None => Phrase::new(),
    };
    let value = |name| piece.fields.iter().find(|field| field.name == name)?.value;
    match (kind, value("count")) {
        (PageKind::Leaf, Some(count)) => say!("of a database" => "{bucket}, {count} keys"),
        (PageKind::Branch, Some(count)) => say!("of a database" => "{bucket}, {count} pages"),
        (PageKind::Meta, _) => {
            say!("of a database" => "transaction {}", value("transaction").unwrap_or(0))
        }
        _ => bucket,
    }
}

fn little_endian(bytes: &[u8]) -> u64 {
    bytes.iter().rev().fold(0, |number, byte| number << 8 | u64::from(*byte))
}
