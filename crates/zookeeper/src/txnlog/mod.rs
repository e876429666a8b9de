//! The transaction log, in ZooKeeper's exact bytes.
//!
//! A log is a row of files `log.<zxid of the first transaction>`:
//!
//! ```text
//! off 0   int    0x5a4b4c47, "ZKLG"
//! off 4   int    2, the version
//! off 8   long   0, the database's number; neither of the two is checked
//! off 16  …      entries, then zeros to the preallocated length
//!
//! entry:  long   Adler-32 of the transaction
//!         int    bytes of the transaction
//!         …      the transaction, see [`txn`](crate::txn)
//!         byte   0x42, 'B'
//! ```
//!
//! Files that end early are how a server notices a crash, and it cannot tell that from damage. [`Entries`] reads one
//! file and says where and why it ends ([`End`]); [`Replay`] goes from file to file as a server does; [`TxnLog`] writes.

mod append;
mod end;
mod entries;
mod replay;

pub use append::{Appended, PREALLOCATION_BYTES, TruncateError, TxnLog, contains, last_logged};
pub use end::{End, EndKind};
pub use entries::{Entries, Entry};
pub use replay::Replay;

use files::DataFile;

use crate::Zxid;
use crate::file_name::FileKind;

/// The first four bytes of a file.
pub const MAGIC: i32 = 0x5a4b_4c47;
/// Bytes before the first entry.
pub const HEADER_BYTES: u64 = 16;
/// Bytes of an entry besides its transaction.
pub const FRAME_BYTES: u64 = 8 + 4 + 1;
/// What an entry that was written completely ends with.
pub(crate) const COMPLETE: u8 = b'B';

/// What a file begins with.
pub fn header() -> Vec<u8> {
    let mut writer = crate::jute::Writer::default();
    writer.int(MAGIC).int(2).long(0);
    writer.into_bytes()
}

/// The entry of a transaction.
pub fn frame(txn: &[u8]) -> Vec<u8> {
    let mut writer = crate::jute::Writer::default();
    writer.long(simd_adler32::adler32(&txn).into()).buffer(Some(txn)).byte(COMPLETE);
    writer.into_bytes()
}

/// One file of the log.
#[derive(Debug, Clone)]
pub struct LogFile {
    /// The zxid in its name.
    pub zxid: Zxid,
    /// Its bytes.
    pub file: DataFile,
}

impl LogFile {
    /// The file, if its name is that of a log.
    pub fn of(file: &DataFile) -> Option<LogFile> {
        let name = file.path.rsplit('/').next()?;
        Some(LogFile { zxid: FileKind::Log.zxid(name)?, file: file.clone() })
    }

    /// Its entries.
    pub fn entries(&self) -> Entries<'_> {
        Entries::new(&self.file)
    }
}
