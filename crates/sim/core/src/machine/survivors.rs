//! Crash modes, which determine the unsynced writes that survive a power cut.

use disk::Unsynced;
use serde::{Deserialize, Serialize};

use crate::rng::Stream;

const SECTORS_PER_PAGE: u64 = (disk::PAGE_BYTES / disk::SECTOR_BYTES) as u64;

/// Which unsynced writes survive a power cut.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub enum Survivors {
    /// No unsynced write survives.
    #[default]
    Nothing,
    /// Torn writes: each sector, file length and directory entry survives with probability 1/2.
    Torn,
    /// Reordered writes: directory entries and file lengths survive, and each page with probability 1/2.
    Reordered,
    /// Unsynced directories: all data survives, but no change to a directory entry.
    Nameless,
    /// Everything survives, as if the page cache had just been flushed.
    Everything,
    /// Exactly the writes whose bits are set survive, in the order of [`disk::Disk::crash`]. The first is bit 0.
    Only(u32),
}

impl Survivors {
    /// Returns a function that decides whether each unsynced write survives. A page's sectors are passed consecutively.
    pub(super) fn draw(self, stream: &mut Stream) -> impl FnMut(Unsynced) -> bool {
        let (mut page, mut position) = ((None, false), 0);
        move |thing| match self {
            Survivors::Nothing => false,
            Survivors::Everything => true,
            Survivors::Only(bits) => {
                position += 1;
                bits.checked_shr(position - 1).is_some_and(|rest| rest & 1 == 1)
            }
            Survivors::Torn => stream.below(2) == 1,
            Survivors::Nameless => {
                !matches!(thing, Unsynced::Name { .. } | Unsynced::Removal { .. })
            }
            Survivors::Reordered => match thing {
                Unsynced::Sector { file, sector } => {
                    let its = Some((file, sector / SECTORS_PER_PAGE));
                    if page.0 != its {
                        page = (its, stream.below(2) == 1);
                    }
                    page.1
                }
                Unsynced::Name { .. } | Unsynced::Removal { .. } | Unsynced::Length { .. } => true,
            },
        }
    }
}
