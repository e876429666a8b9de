//! Converts the cause of a server's exit to the simulator's terms.

use ::zookeeper::FileKind;
use ::zookeeper::database::RestoreError;
use ::zookeeper::server::Cause;
use ::zookeeper::txnlog::EndKind;
use disk::{Disk, DiskError};
use phrase::{Phrase, say};

use super::layout::LOG_DIR;
use crate::machine::Blame;

/// The file position at which a server stopped reading.
pub(super) fn place(cause: &Cause) -> Option<Phrase> {
    let Cause::Files(RestoreError::Log { file, end }) = cause else { return None };
    let file = file.rsplit('/').next()?;
    Some(say!("{file} at offset {offset}", offset = end.offset))
}

/// Whether a newer log file exists. The newest file may lack its header after a power loss, and the server then removes
/// it.
fn is_followed(file: &str, disk: &Disk) -> bool {
    let zxid = |path: &str| FileKind::Log.zxid(path.rsplit('/').next().unwrap_or(path));
    let logs = disk.list(LOG_DIR).unwrap_or_default();
    logs.iter().filter_map(|entry| zxid(&entry.name)).max() > zxid(file)
}

/// Classifies the disk problem that made a server exit.
pub(super) fn blames(cause: &Cause, disk: &Disk) -> Blame {
    match cause {
        Cause::Disk(DiskError::NoSpace) => Blame::NoSpace,
        Cause::Disk(DiskError::Io { .. }) => Blame::Call,
        Cause::Files(RestoreError::NoValidSnapshot(_)) => Blame::Snapshots,
        Cause::Files(RestoreError::Log { file, end }) => match end.kind {
            EndKind::Checksum { .. } => Blame::Checksum,
            EndKind::Header | EndKind::Magic(_) if is_followed(file, disk) => Blame::Header,
            EndKind::Header
            | EndKind::Magic(_)
            | EndKind::File
            | EndKind::Zeros
            | EndKind::Cut { .. }
            | EndKind::Partial { .. }
            | EndKind::Length(_)
            | EndKind::Undecodable { .. }
            | EndKind::Unreadable(_) => Blame::Nothing,
        },
        Cause::Removed => Blame::Removed,
        Cause::Epochs => Blame::Epochs,
        Cause::Disk(_)
        | Cause::Files(RestoreError::NoSnapshot)
        | Cause::Settings
        | Cause::Protocol => Blame::Nothing,
    }
}

#[cfg(test)]
mod tests {
    use ::zookeeper::txnlog::End;

    use super::*;

    /// A power loss can leave a file without its header. The server removes such a file if it is the newest, so that
    /// file never causes an exit.
    #[test]
    fn only_an_older_log_without_a_header_is_blamed_on_the_disk() {
        let mut disk = Disk::new(1 << 20);
        disk.create_dir_all(LOG_DIR).expect("there is room");
        for name in ["log.1", "log.a"] {
            disk.create(&format!("{LOG_DIR}/{name}")).expect("there is room");
        }
        let died = |name: &str| {
            let end = End { offset: 0, kind: EndKind::Header };
            let cause = Cause::Files(RestoreError::Log { file: format!("{LOG_DIR}/{name}"), end });
            (blames(&cause, &disk), place(&cause))
        };
        assert_eq!(died("log.1").0, Blame::Header);
        assert_eq!(died("log.a").0, Blame::Nothing, "that is the newest one");
        assert_eq!(died("log.a").1, Some("log.a at offset 0".to_owned().into()));
    }
}
