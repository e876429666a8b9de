//! Finds the snapshot that a startup would load, and the oldest snapshot that a purge would keep.
//!
//! Only the newest files are read, and each again only after its contents have changed.

use ::zookeeper::Zxid;
use ::zookeeper::jute::LENGTH_MAX;
use ::zookeeper::snapshot::SnapshotFile;
use disk::{DirEntry, Disk, Stamp};
use files::DataFile;
use sim::engine::Autopurge;
use sim::engine::zookeeper::sizes::snapshots;
use sim::view::TreeSample;

use super::tree_sample::sample;

/// The files of one server that were read last, newest first.
#[derive(Clone, Debug, Default)]
pub(super) struct Cache(Vec<Known>);

#[derive(Clone, Debug)]
struct Known {
    zxid: Zxid,
    name: String,
    stamp: Stamp,
    /// Whether the file ends as a snapshot does. A purge checks no more than that.
    is_candidate: bool,
    tree: Parsed,
}

#[derive(Clone, Debug, PartialEq)]
enum Parsed {
    NotYet,
    Unreadable,
    Tree(TreeSample),
}

impl Cache {
    /// Returns the snapshot that a startup would load.
    pub(super) fn newest(&mut self, disk: &Disk) -> Option<(Zxid, &TreeSample)> {
        self.follow(disk);
        self.0.iter().find_map(|known| {
            let Parsed::Tree(tree) = &known.tree else { return None };
            Some((known.zxid, tree))
        })
    }

    /// Returns the oldest snapshot that a purge keeps, on the disk of the last call of [`Cache::newest`].
    pub(super) fn oldest_kept(&self) -> Option<Zxid> {
        let candidates = self.0.iter().filter(|known| known.is_candidate);
        candidates.take(Autopurge::SNAPSHOTS_MIN as usize).last().map(|known| known.zxid)
    }

    fn follow(&mut self, disk: &Disk) {
        let mut earlier = std::mem::take(&mut self.0);
        let mut has_tree = false;
        let mut candidates = 0;
        for (zxid, entry) in snapshots(disk).into_iter().rev() {
            if has_tree && candidates >= Autopurge::SNAPSHOTS_MIN {
                break;
            }
            let stamp = disk.stamp(entry.file);
            let same = earlier.iter().position(|it| it.name == entry.name && it.stamp == stamp);
            let mut known = same.map_or_else(
                || Known {
                    zxid,
                    name: entry.name.clone(),
                    stamp,
                    is_candidate: open(disk, &entry).is_some(),
                    tree: Parsed::NotYet,
                },
                |at| earlier.remove(at),
            );
            if !has_tree && known.tree == Parsed::NotYet {
                let read = open(disk, &entry).and_then(|file| file.read(LENGTH_MAX).ok());
                known.tree = read.map_or(Parsed::Unreadable, |it| Parsed::Tree(sample(&it.tree)));
            }
            has_tree |= matches!(known.tree, Parsed::Tree(_));
            candidates += u32::from(known.is_candidate);
            self.0.push(known);
        }
    }
}

/// Returns `None` unless the file is a candidate.
fn open(disk: &Disk, entry: &DirEntry) -> Option<SnapshotFile> {
    let bytes = disk.read_range(entry.file, 0..entry.len).ok()?;
    let file = DataFile::new(entry.name.as_str(), bytes, entry.len);
    SnapshotFile::of(&file).filter(SnapshotFile::is_candidate)
}
