//! What a replica stores beside its log, in the file `replica.state`.
//!
//! ```text
//! u64 LE  version, 2
//! u64 LE  checksum of the founders' IDs, or 0
//! u64 LE  cluster ID, or 0
//! u64 LE  1 if the cluster ID is final
//! u64 LE  standing: 0 for `Current`, 2^64 - 1 for `Lost`, or else the index of `CatchingUp`
//! u64 LE  1 if the cluster is being founded; version 1 has a voter's ID here, which is ignored
//! u64 LE  1 if this replica is the only voter of a founded cluster
//! u64 LE  sequence number of the log's last segment
//! u64 LE  end of the records in that segment
//! u32 LE  CRC-32C of all that
//! ```
//!
//! The file fits in a sector, so a power cut cannot tear an update.

use paged::checksum::crc32c;

use super::identity::Identity;
use crate::api::space;
use crate::{Disk, Error};

const VERSION: u64 = 2;
const FILE_BYTES: u64 = 9 * 8 + 4;

/// Whether the log has every entry, term and vote that this replica has ever saved. `rejoin.rs` has the transitions.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(super) enum Standing {
    /// The log is new, or may have lost entries, a term or a vote. The replica neither votes nor acknowledges.
    #[default]
    Lost,
    /// A leader has admitted the replica. It acknowledges, and votes once it has applied this index.
    CatchingUp(u64),
    Current,
}

#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(super) struct State {
    pub(super) identity: Identity,
    pub(super) standing: Standing,
    pub(super) is_only_voter: bool,
    /// Where the log ended before the replica last released a message or an event. A power cut can only tear later
    /// records, so a log that ends earlier is damaged.
    pub(super) log_end: (u64, u64),
}

/// What a start finds in the file.
pub(super) enum Found {
    /// The directory is new, or an earlier release or another program has written its log.
    Nothing,
    Damage,
    State(State),
}

pub(super) fn path(directory: &str) -> String {
    format!("{directory}/replica.state")
}

pub(super) fn read(disk: &Disk, directory: &str) -> Result<Found, Error> {
    let path = path(directory);
    if !disk.exists(&path) {
        return Ok(Found::Nothing);
    }
    Ok(State::decode(&disk.read_range(&path, 0..FILE_BYTES)?).map_or(Found::Damage, Found::State))
}

/// The open file.
pub(super) struct StateFile {
    path: String,
    saved: State,
}

impl StateFile {
    /// Replaces the file atomically, even on a full disk.
    pub(super) fn create(disk: &mut Disk, directory: &str, state: State) -> Result<Self, Error> {
        let path = path(directory);
        let temporary = format!("{path}.tmp");
        space::with_reserve(disk, |disk| disk.write(&temporary, 0, &state.encode()))?;
        disk.sync(&temporary)?;
        disk.rename(&temporary, &path)?;
        disk.sync(directory)?;
        Ok(StateFile { path, saved: state })
    }

    pub(super) fn saved(&self) -> State {
        self.saved
    }

    pub(super) fn save(&mut self, disk: &mut Disk, state: State) -> Result<(), Error> {
        if state == self.saved {
            return Ok(());
        }
        let device = &mut disk.device;
        let file = device.open(&self.path)?;
        device.write(file, 0, &state.encode())?;
        device.sync_file(file)?;
        device.wait(|_, _| Ok::<(), Error>(()))?;
        self.saved = state;
        Ok(())
    }
}

impl State {
    fn encode(&self) -> Vec<u8> {
        let standing = match self.standing {
            Standing::Current => 0,
            Standing::CatchingUp(index) => index,
            Standing::Lost => u64::MAX,
        };
        let words = [
            VERSION,
            self.identity.founders.into(),
            self.identity.cluster,
            self.identity.is_final.into(),
            standing,
            self.identity.is_founding.into(),
            self.is_only_voter.into(),
            self.log_end.0,
            self.log_end.1,
        ];
        let body = words.map(u64::to_le_bytes);
        [body.as_flattened(), &crc32c(body.as_flattened()).to_le_bytes()].concat()
    }

    fn decode(bytes: &[u8]) -> Option<State> {
        let (body, crc) = bytes.split_last_chunk()?;
        let words = <[[u8; 8]; 9]>::try_from(body.as_chunks().0).ok()?.map(u64::from_le_bytes);
        let [version, founders, cluster, is_final, standing, is_founding, is_only_voter, end @ ..] =
            words;
        if crc32c(body).to_le_bytes() != *crc || !(1..=VERSION).contains(&version) {
            return None;
        }
        let founders = founders.try_into().ok()?;
        let is_founding = version > 1 && is_founding == 1;
        Some(State {
            identity: Identity { founders, cluster, is_final: is_final == 1, is_founding },
            standing: match standing {
                0 => Standing::Current,
                u64::MAX => Standing::Lost,
                index => Standing::CatchingUp(index),
            },
            is_only_voter: is_only_voter == 1,
            log_end: end.into(),
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn file_has_the_drawn_format_and_notices_each_flipped_bit() {
        let state = State {
            identity: Identity { founders: 2, cluster: 3, is_final: true, is_founding: true },
            standing: Standing::CatchingUp(4),
            is_only_voter: false,
            log_end: (6, 7),
        };
        let mut bytes = [2_u64, 2, 3, 1, 4, 1, 0, 6, 7].map(u64::to_le_bytes).concat();
        bytes.extend(crc32c(&bytes).to_le_bytes());
        assert_eq!(state.encode(), bytes, "the stored format");
        assert_eq!(State::decode(&bytes), Some(state), "it reads back");
        for bit in 0..bytes.len() * 8 {
            let mut flipped = bytes.clone();
            flipped[bit / 8] ^= 1 << (bit % 8);
            assert_eq!(State::decode(&flipped), None, "bit {bit}");
        }
    }

    #[test]
    fn newest_voter_1_in_version_1_is_not_a_founding() {
        let mut bytes = [1_u64, 2, 3, 1, 0, 1, 0, 6, 7].map(u64::to_le_bytes).concat();
        bytes.extend(crc32c(&bytes).to_le_bytes());
        let identity = Identity { founders: 2, cluster: 3, is_final: true, is_founding: false };
        assert_eq!(State::decode(&bytes).map(|it| it.identity), Some(identity), "it reads");
    }
}
