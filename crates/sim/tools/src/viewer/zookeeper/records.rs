//! Lists the records of a transaction log for the picture of its files.

use std::ops::Range;

use disk::{Disk, FileId};
use sim::view::{Content, Label, WalRow};
use zookeeper::masking::mask_record;

use super::{Log, TxnPosition, storage};
use crate::viewer::log_files::{Location, Records};
use crate::viewer::runs::runs;

impl Records for Log {
    fn files(&self) -> Vec<(String, u64, FileId, Range<usize>)> {
        let first = |at| self.places.partition_point(|place| place.part < at);
        let files = self.files.iter().enumerate();
        files
            .map(|(at, one)| {
                (one.name.clone(), super::number(one.first), one.file, first(at)..first(at + 1))
            })
            .collect()
    }

    fn location(&self, number: usize) -> Location {
        let TxnPosition { part, offset, length, zxid } = self.places[number];
        Location { file: part, offset, length, index: zxid.map(super::number) }
    }

    fn runs(&self, file: usize) -> Vec<(u64, u64)> {
        let start = |file| self.transactions.partition_point(|place| place.part < file);
        let own = &self.transactions[start(file)..start(file + 1)];
        runs(own.len(), &|at| own[at].zxid.map_or(0, super::number))
    }

    fn is_synced(&self, disk: &Disk, number: usize) -> bool {
        self.survives(disk, &self.places[number])
    }

    fn read(&self, disk: &Disk, number: usize) -> Option<WalRow> {
        self.row(disk, &self.places[number])
    }

    fn mask(&self, disk: &Disk, number: usize, row: &mut WalRow) -> Option<()> {
        if row.is_header {
            return Some(());
        }
        self.record(disk, &self.places[number], |record| mask_record(&mut row.piece, record))
    }

    fn label(&self, disk: &Disk, number: usize) -> Option<Label> {
        let place = Some(&self.places[number]).filter(|place| place.zxid.is_some())?;
        if let Content::Command(label) = self.record(disk, place, storage::content)? {
            Some(label)
        } else {
            None
        }
    }

    fn stops(&self) -> Vec<usize> {
        let number = |(stop, _): &(TxnPosition, _)| {
            self.places.binary_search_by_key(&stop.start(), TxnPosition::start).ok()
        };
        self.stops.iter().filter_map(number).collect()
    }

    fn of_entry(&self, index: u64) -> Option<usize> {
        // A later file can repeat the zxid of a torn record.
        let intact =
            self.places.iter().rposition(|place| place.zxid.map(super::number) == Some(index));
        intact.or_else(|| self.number_of(index))
    }

    fn at_byte(&self, byte: Option<(u64, u64)>) -> Option<usize> {
        self.number(byte)
    }
}
