//! Lists the records of a WAL for the picture of its files.

use std::ops::Range;

use disk::{Disk, FileId};
use sim::view::{Content, Label, TickKind, WalRow};

use super::{Log, mask_row, wal_row};
use crate::viewer::log_files::{Location, Records};
use crate::viewer::runs::runs;

impl Records for Log {
    fn files(&self) -> Vec<(String, u64, FileId, Range<usize>)> {
        let first = |at| self.places.partition_point(|place| place.segment < at);
        let segments = self.segments.iter().enumerate();
        segments
            .map(|(at, one)| {
                (one.name.to_string(), one.name.sequence, one.file, first(at)..first(at + 1))
            })
            .collect()
    }

    fn location(&self, number: usize) -> Location {
        let place = &self.places[number];
        let index = Some(place.index).filter(|index| *index > 0);
        Location { file: place.segment, offset: place.offset, length: place.length, index }
    }

    fn runs(&self, file: usize) -> Vec<(u64, u64)> {
        let start =
            |file| self.entries.partition_point(|number| self.places[*number].segment < file);
        let own = &self.entries[start(file)..start(file + 1)];
        runs(own.len(), &|at| self.places[own[at]].index)
    }

    fn is_synced(&self, disk: &Disk, number: usize) -> bool {
        self.survives(disk, &self.places[number])
    }

    fn read(&self, disk: &Disk, number: usize) -> Option<WalRow> {
        self.row(disk, &self.places[number], wal_row)
    }

    fn mask(&self, disk: &Disk, number: usize, row: &mut WalRow) -> Option<()> {
        mask_row(row, &self.frame(disk, &self.places[number])?);
        Some(())
    }

    fn label(&self, disk: &Disk, number: usize) -> Option<Label> {
        let place = &self.places[number];
        match place.kind {
            TickKind::Entry => {
                if let Content::Command(label) = self.content(disk, place)? {
                    Some(label)
                } else {
                    None
                }
            }
            TickKind::State => Some(Label::Other(format!("commit {}", self.commit(disk, place)?))),
            TickKind::Other => None,
        }
    }

    fn kind(&self, number: usize) -> TickKind {
        self.places[number].kind
    }

    fn overwritten(&self) -> &[usize] {
        &self.overwritten
    }

    fn stops(&self) -> Vec<usize> {
        Vec::from_iter(self.first_damaged)
    }

    fn of_entry(&self, index: u64) -> Option<usize> {
        self.number_of(index)
    }

    fn at_byte(&self, byte: Option<(u64, u64)>) -> Option<usize> {
        self.number(byte)
    }
}
