//! Rebuilds a session from its records: verifies them, joins their parts and applies the redo slices.
//!
//! Every record is verified. The effect of corruption depends on the record:
//! - The writer record, the head, disk metadata and slice framing are essential. Corruption returns a [`Damage`] that
//!   names the object store and the key.
//! - A corrupt page affects only its server. Its bytes are passed on with a note, so that the server's startup
//!   encounters them.
//! - Corrupt actions only prevent creating a link.
//! - Corrupt branches or console lines are lost.

use ordered::Map;
use phrase::{Phrase, Text, say, text};

use super::backlog::Changes;
use super::layout::{Address, Key, Note};
use super::record::{Damage, inspect, into_payload, open};
use super::slice::{Checkpoint, Entry, Head, PageList, ReadEntry, read_entry};

/// Every record of the database, in key order.
#[derive(Debug, Clone, Default)]
pub struct Records {
    /// The writer's record, when there is one.
    pub writer: Option<Vec<u8>>,
    /// Parts of the checkpoint.
    pub checkpoint: Vec<(u32, Vec<u8>)>,
    /// Parts of redo slices.
    pub slices: Vec<((u64, u32), Vec<u8>)>,
    /// Pages.
    pub pages: Vec<(Address, Vec<u8>)>,
    /// Pieces of the actions.
    pub actions: Vec<(u32, Vec<u8>)>,
    /// Parts of the notes, in the order of [`Note::ALL`].
    pub notes: [Vec<(u32, Vec<u8>)>; Note::ALL.len()],
    /// The session list's entries, by session number.
    pub sessions: Vec<(u32, Vec<u8>)>,
}

impl Records {
    /// Adds a record to the field for its key.
    pub fn insert(&mut self, key: Key, record: Vec<u8>) {
        match key {
            Key::Writer => self.writer = Some(record),
            Key::Checkpoint(part) => self.checkpoint.push((part, record)),
            Key::Slice(number, part) => self.slices.push(((number, part), record)),
            Key::Page(address) => self.pages.push((address, record)),
            Key::Actions(piece) => self.actions.push((piece, record)),
            Key::Branches(part) => self.notes[Note::Branches as usize].push((part, record)),
            Key::Console(part) => self.notes[Note::Console as usize].push((part, record)),
            Key::Steps(part) => self.notes[Note::Steps as usize].push((part, record)),
            Key::Bookmark(part) => self.notes[Note::Bookmark as usize].push((part, record)),
            Key::Session(number) => self.sessions.push((number, record)),
        }
    }

    /// All records of a session with their keys.
    pub fn into_pairs(self) -> Vec<(Key, Vec<u8>)> {
        let mut pairs = Vec::new();
        pairs.extend(self.writer.map(|record| (Key::Writer, record)));
        let mut add = |key: &dyn Fn(u32) -> Key, parts: Vec<(u32, Vec<u8>)>| {
            pairs.extend(parts.into_iter().map(|(part, record)| (key(part), record)));
        };
        add(&Key::Checkpoint, self.checkpoint);
        add(&Key::Actions, self.actions);
        for (note, parts) in Note::ALL.into_iter().zip(self.notes) {
            add(&|part| note.key(part), parts);
        }
        let slice = |((number, part), record)| (Key::Slice(number, part), record);
        pairs.extend(self.slices.into_iter().map(slice));
        pairs.extend(self.pages.into_iter().map(|(page, record)| (Key::Page(page), record)));
        pairs
    }
}

/// The writer record, which fences off older writers.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Writer {
    /// Starts at a random number, and is incremented each time a writer claims the session.
    pub epoch: u64,
    /// The last slice.
    pub slice: u64,
}

impl Writer {
    /// Encodes the record's payload.
    pub fn encode(self) -> Vec<u8> {
        [self.epoch.to_le_bytes(), self.slice.to_le_bytes()].concat()
    }

    /// Reads a record.
    pub fn decode(record: &[u8]) -> Result<Self, Damage> {
        let payload = open(Key::Writer, record)?;
        let (Some((epoch, rest)), true) = (payload.split_first_chunk(), payload.len() == 16) else {
            return Err(Damage::at(Key::Writer, say!("{} bytes are no writer", payload.len())));
        };
        let slice = rest.try_into().expect("16 bytes less 8");
        Ok(Self { epoch: u64::from_le_bytes(*epoch), slice: u64::from_le_bytes(slice) })
    }
}

/// A session as of its last slice.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Stored {
    /// The last slice.
    pub slice: u64,
    /// All world state except disks and actions.
    pub head: Head,
    /// One disk per server.
    pub disks: Vec<StoredDisk>,
    /// The recorded actions, one per line, or why they are unavailable.
    pub actions: Result<String, String>,
    /// The notes, in the order of [`Note::ALL`], each possibly damaged.
    pub notes: [Result<Vec<u8>, Damage>; Note::ALL.len()],
    /// What the redo slices held, for [`super::Backlog::resumed`].
    pub loose: Changes,
    /// What `pages` holds, for [`super::Backlog::resumed`].
    pub lists: Vec<PageList>,
}

/// A server's disk.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct StoredDisk {
    /// The disk's state, excluding pages.
    pub metadata: Vec<u8>,
    /// By (file, page).
    pub pages: Map<(u32, u32), StoredPage>,
}

/// A page as read from the store.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct StoredPage {
    /// The record's payload, which may be corrupt.
    pub bytes: Vec<u8>,
    /// The corruption, if any.
    pub damage: Option<Damage>,
}

impl Stored {
    /// The session that the records hold, or `None` when there is none. Its pages take the memory of their records.
    pub fn from_records(records: Records) -> Result<Option<Self>, Damage> {
        let Some(writer) = &records.writer else { return no_session(&records).map(|()| None) };
        let writer = Writer::decode(writer)?;
        if records.checkpoint.is_empty() && records.slices.is_empty() && writer.slice == 0 {
            return Ok(None);
        }
        let checkpoint = join_checkpoint(&records.checkpoint)?;
        let mut stored = Self::at_checkpoint(checkpoint, records.pages);
        stored.redo(&records.slices, writer.slice)?;
        stored.notes = Note::ALL.map(|note| join_note(note, &records.notes[note as usize]));
        stored.actions = join_actions(&records.actions, stored.head.actions_bytes);
        Ok(Some(stored))
    }

    fn at_checkpoint(checkpoint: Checkpoint, records: Vec<(Address, Vec<u8>)>) -> Self {
        let mut found: Map<Address, Vec<u8>> = records.into_iter().collect();
        let disk = |(node, disk): (u32, &super::slice::CheckpointDisk)| StoredDisk {
            metadata: disk.metadata.clone(),
            pages: disk
                .pages
                .iter()
                .map(|(file, page)| {
                    let address = Address { node, file: *file, page: *page };
                    ((*file, *page), page_of(address, found.get_mut(&address).map(std::mem::take)))
                })
                .collect(),
        };
        Self {
            slice: checkpoint.number,
            disks: (0..).zip(&checkpoint.disks).map(disk).collect(),
            lists: checkpoint.disks.into_iter().map(|disk| disk.pages).collect(),
            head: checkpoint.head,
            actions: Ok(String::new()),
            notes: Note::ALL.map(|_| Ok(Vec::new())),
            loose: Changes::default(),
        }
    }

    fn redo(&mut self, records: &[((u64, u32), Vec<u8>)], last: u64) -> Result<(), Damage> {
        let mut slices: Map<u64, Vec<&(_, Vec<u8>)>> = Map::new();
        for record in records {
            slices.get_or_default(record.0.0).push(record);
        }
        if let Some(stray) = slices.keys().find(|n| **n <= self.slice || **n > last) {
            return Err(Damage::at(Key::Slice(*stray, 0), text!("is not one of the last slices")));
        }
        while self.slice < last {
            let number = self.slice + 1;
            let missing = || Damage::at(Key::Slice(number, 0), text!("record" => "is missing"));
            let parts = slices.get(&number).ok_or_else(missing)?;
            self.redo_one(number, parts)?;
            self.slice = number;
        }
        Ok(())
    }

    fn redo_one(&mut self, number: u64, parts: &[&((u64, u32), Vec<u8>)]) -> Result<(), Damage> {
        let mut stream = Vec::new();
        let mut ends = Vec::new();
        for (part, ((_, found), record)) in (0..).zip(parts) {
            if *found != part {
                return Err(Damage::at(Key::Slice(number, part), text!("record" => "is missing")));
            }
            stream.extend(inspect(record).0);
            ends.push(stream.len());
        }
        let key_at = |offset: usize| {
            let part = ends.iter().take_while(|end| **end <= offset).count();
            Key::Slice(number, u32::try_from(part).expect("few parts"))
        };
        let (mut offset, mut head) = (0, None);
        while offset < stream.len() {
            let Some((read, next)) = read_entry(&stream, offset) else {
                return Err(Damage::at(key_at(offset), say!("no entry at byte {offset}")));
            };
            let key = key_at(read.offset);
            match read.entry {
                Entry::Head => {
                    head = Some(decode(
                        key,
                        intact(key, text!("checksum mismatch in the head"), &read)?,
                    )?);
                }
                Entry::Metadata(node) => {
                    let metadata =
                        intact(key, text!("checksum mismatch in the disk metadata"), &read)?
                            .to_vec();
                    self.disk(key, node)?.metadata = metadata;
                    self.loose.metadata.insert(node);
                }
                Entry::Page(address) => self.set_page(key, address, &read)?,
                Entry::Hole(address) => {
                    let at = (address.file, address.page);
                    self.disk(key, address.node)?.pages.remove(&at);
                    self.loose.pages.insert(address);
                }
            }
            offset = next;
        }
        let cut = || Damage::at(Key::Slice(number, 0), text!("has no head"));
        self.head = head.ok_or_else(cut)?;
        Ok(())
    }

    fn disk(&mut self, key: Key, node: u32) -> Result<&mut StoredDisk, Damage> {
        usize::try_from(node)
            .ok()
            .and_then(|node| self.disks.get_mut(node))
            .ok_or_else(|| Damage::at(key, say!("names server {node}, which is not there")))
    }

    fn set_page(&mut self, key: Key, address: Address, read: &ReadEntry<'_>) -> Result<(), Damage> {
        let damage = (!read.intact).then(|| Damage::at(key, about_page(address)));
        let page = StoredPage { bytes: read.body.to_vec(), damage };
        self.disk(key, address.node)?.pages.insert((address.file, address.page), page);
        self.loose.pages.insert(address);
        Ok(())
    }

    /// Every damaged page, with its address.
    pub fn damaged_pages(&self) -> impl Iterator<Item = (Address, &Damage)> {
        (0..).zip(&self.disks).flat_map(|(node, disk)| {
            disk.pages.iter().filter_map(move |((file, page), found)| {
                let address = Address { node, file: *file, page: *page };
                found.damage.as_ref().map(|damage| (address, damage))
            })
        })
    }
}

fn about_page(Address { node, file, page }: Address) -> Phrase {
    say!("checksum mismatch in page {page} of file {file} of server {node}")
}

fn no_session(records: &Records) -> Result<(), Damage> {
    if records.checkpoint.is_empty() && records.slices.is_empty() {
        Ok(())
    } else {
        Err(Damage::at(Key::Writer, text!("record" => "is missing")))
    }
}

fn page_of(address: Address, record: Option<Vec<u8>>) -> StoredPage {
    let key = Key::Page(address);
    let Some(record) = record else {
        return StoredPage {
            bytes: Vec::new(),
            damage: Some(Damage::at(key, text!("record" => "is missing"))),
        };
    };
    let (bytes, what) = into_payload(record);
    StoredPage { bytes, damage: what.map(|what| Damage::at(key, what)) }
}

fn join_checkpoint(parts: &[(u32, Vec<u8>)]) -> Result<Checkpoint, Damage> {
    let mut stream = Vec::new();
    for (expected, (part, record)) in (0..).zip(parts) {
        if *part != expected {
            return Err(Damage::at(Key::Checkpoint(expected), text!("record" => "is missing")));
        }
        stream.extend(open(Key::Checkpoint(*part), record)?);
    }
    if stream.is_empty() {
        return Err(Damage::at(Key::Checkpoint(0), text!("record" => "is missing")));
    }
    decode(Key::Checkpoint(0), &stream)
}

/// Joins a note's parts. A session from an earlier release may have none.
fn join_note(note: Note, parts: &[(u32, Vec<u8>)]) -> Result<Vec<u8>, Damage> {
    let mut stream = Vec::new();
    for (expected, (part, record)) in (0..).zip(parts) {
        let length = stream.split_first_chunk().map(|(length, _)| u32::from_le_bytes(*length));
        if length.is_some_and(|length| stream.len() >= 4 + length as usize) {
            break;
        }
        if *part != expected {
            return Err(Damage::at(note.key(expected), text!("record" => "is missing")));
        }
        stream.extend(open(note.key(*part), record)?);
    }
    let Some((length, rest)) = stream.split_first_chunk() else { return Ok(Vec::new()) };
    let whole = rest.get(..u32::from_le_bytes(*length) as usize);
    whole.map(<[u8]>::to_vec).ok_or_else(|| Damage::at(note.key(0), text!("record" => "is cut")))
}

fn join_actions(pieces: &[(u32, Vec<u8>)], bytes: u64) -> Result<String, String> {
    let mut text = Vec::new();
    for (expected, (piece, record)) in (0..).zip(pieces) {
        if *piece != expected {
            return Err(
                Damage::at(Key::Actions(expected), text!("record" => "is missing")).to_string()
            );
        }
        text.extend(open(Key::Actions(*piece), record).map_err(|damage| damage.to_string())?);
    }
    if text.len() as u64 != bytes {
        let next = u32::try_from(pieces.len()).unwrap_or(u32::MAX);
        let what = say!("{} of {bytes} bytes of the recorded actions are there", text.len());
        return Err(Damage::at(Key::Actions(next), what).to_string());
    }
    String::from_utf8(text)
        .map_err(|error| Damage::at(Key::Actions(0), error.to_string()).to_string())
}

fn intact<'a>(key: Key, mismatch: Text, read: &ReadEntry<'a>) -> Result<&'a [u8], Damage> {
    if read.intact { Ok(read.body) } else { Err(Damage::at(key, mismatch)) }
}

fn decode<T: for<'a> serde::Deserialize<'a>>(key: Key, bytes: &[u8]) -> Result<T, Damage> {
    postcard::from_bytes(bytes).map_err(|error| Damage::at(key, error.to_string()))
}
