//! Lists the pages of a database with their roles.
//!
//! An unreferenced page is `free`. If any page is unreadable, unreferenced pages are `unreached` instead, because they
//! may belong under the unreadable page.

use bolt::{File, Owner};
use bytes::Buf as _;
use etcd_fields::{Expected, PageKind, describe_page, fill_gaps};
use files::report::{Field, Piece};
use ordered::SharedMap;
use phrase::{Phrase, Say, say};

use super::PageRole;
use crate::DataFile;

/// All pages of a file, in order. References determine a page's role, so an unreferenced page is `free` whatever its
/// header says.
#[derive(Debug, Clone)]
pub(super) struct Pages {
    data: DataFile,
    pub(super) file: File,
    page_bytes: u64,
    /// Length of the file without a trailing digest.
    end: u64,
    /// The high water mark. The file may be longer.
    unused: u64,
    owners: SharedMap<u64, Owner>,
    freelist: Option<u64>,
    /// Damage by page ID.
    damage: SharedMap<u64, Phrase>,
    /// The IDs of all pages except overflow pages.
    ids: Vec<u64>,
}

impl Pages {
    pub(super) fn of(data: &DataFile, file: &File) -> Pages {
        let page_bytes = u64::from(file.meta().page_bytes);
        let (owners, freelist) = (file.owners(), file.meta().freelist);
        let (data, end, ids) = (data.clone(), file.len(), Vec::new());
        let unused = file.size_bytes() / page_bytes;
        let mut damage: SharedMap<u64, Phrase> = SharedMap::new();
        for problem in file.check().problems.iter().rev() {
            damage.insert(problem.page, problem.fault.say());
        }
        let file = file.clone();
        let mut pages =
            Pages { data, file, page_bytes, end, unused, owners, freelist, damage, ids };
        let mut offset = 0;
        while offset < end {
            let id = offset / page_bytes;
            pages.ids.push(id);
            offset += pages.length(id);
        }
        pages
    }

    pub(super) fn len(&self) -> u64 {
        self.ids.len() as u64
    }

    pub(super) fn number_of(&self, page: u64) -> Option<u64> {
        Some(self.ids.partition_point(|id| *id <= page).checked_sub(1)? as u64)
    }

    /// Parses the page at position `number` in `ids`.
    pub(super) fn get(&self, number: u64) -> Option<Piece> {
        self.ids.get(usize::try_from(number).ok()?).map(|id| self.page(*id))
    }

    /// Summarizes a page from its header only.
    pub(super) fn role(&self, number: u64) -> Option<PageRole<'_>> {
        let number = usize::try_from(number).ok()?;
        let id = *self.ids.get(number).filter(|id| **id < self.unused)?;
        let end = self.ids.get(number + 1).copied().unwrap_or(self.end.div_ceil(self.page_bytes));
        let owner = self.owners.get(&id);
        let kind = match owner {
            _ if id < 2 => PageKind::Meta,
            _ if self.freelist == Some(id) => PageKind::Freelist,
            Some(_) => self.tree_kind(id),
            None => self.kind_of_unused(),
        };
        Some(PageRole {
            pages: end - id,
            kind,
            bucket: owner.map(|owner| &*owner.bucket),
            // A meta page must be parsed to verify its checksum.
            is_damaged: kind == PageKind::Damaged
                || self.damage.contains_key(&id)
                || (id < 2 && self.page(id).damage.is_some()),
        })
    }

    fn tree_kind(&self, id: u64) -> PageKind {
        let flags = self.data.range(id * self.page_bytes + 8, 2);
        flags.map_or(PageKind::Damaged, |mut flags| PageKind::of_flags(flags.get_u16_le().into()))
    }

    /// The role of an unreferenced page.
    fn kind_of_unused(&self) -> PageKind {
        if self.is_cut_off() { PageKind::Unreached } else { PageKind::Free }
    }

    /// Whether a referenced page is unreadable.
    fn is_cut_off(&self) -> bool {
        self.damage.keys().any(|id| !self.owners.contains_key(id))
    }

    /// The size of a page with its overflow, limited to the end of the file.
    fn length(&self, id: u64) -> u64 {
        let offset = id * self.page_bytes;
        let is_used = self.owners.contains_key(&id) || self.freelist == Some(id);
        let overflow = if is_used { self.overflow(offset) } else { 0 };
        (1 + overflow).saturating_mul(self.page_bytes).min(self.end - offset)
    }

    fn overflow(&self, offset: u64) -> u64 {
        let bytes = self.data.range(offset + 12, 4).ok();
        let bytes = bytes.and_then(|bytes| bytes.first_chunk().copied());
        bytes.map_or(0, |bytes| u64::from(u32::from_le_bytes(bytes)))
    }

    fn page(&self, id: u64) -> Piece {
        let (offset, length) = (id * self.page_bytes, self.length(id));
        let owner = self.owners.get(&id);
        let mut piece = Piece {
            offset,
            length,
            kind: PageKind::Free.as_str().to_owned(),
            bucket: owner.map(|owner| owner.bucket.to_string()),
            damage: self.damage.get(&id).cloned(),
            ..Piece::default()
        };
        match self.data.range(offset, length) {
            Ok(bytes) => {
                let expected = match owner {
                    _ if id < 2 => Expected::Meta,
                    _ if self.freelist == Some(id) => Expected::Freelist,
                    Some(owner) => Expected::Tree(&owner.bucket),
                    None if piece.damage.is_some() => Expected::Tree(""),
                    None => Expected::Unused(self.kind_of_unused()),
                };
                describe_page(&mut piece, &bytes, expected);
                let is_wrong = |field: &Field| field.ok == Some(false);
                if id < 2 && piece.fields.iter().any(is_wrong) {
                    piece.damage = Some(say!("checksum mismatch: etcd uses the other meta page"));
                }
            }
            Err(error) => piece.damage = Some(error.say()),
        }
        fill_gaps(&mut piece.fields, offset, offset + length);
        piece
    }
}
