//! Reads `acceptedEpoch` and `currentEpoch`, and detects values that prevent an ensemble member from starting.
//!
//! Source: release-3.8, `QuorumPeer.loadDataBase`.

use files::DataFile;

use crate::Zxid;

/// The file that stores the epoch of the last leader that the member synchronized with.
pub const CURRENT: &str = "currentEpoch";
/// The file that stores the last epoch that the member accepted.
pub const ACCEPTED: &str = "acceptedEpoch";
/// The temporary file that is renamed to `currentEpoch`.
pub(crate) const CURRENT_TMP: &str = "currentEpoch.tmp";
/// The epoch files that startup reads.
pub(crate) const NAMES: [&str; 3] = [ACCEPTED, CURRENT, CURRENT_TMP];

/// Returns the accepted and current epochs of a member restored up to `last`, or the error with which it exits. `file`
/// looks up a file by name. A missing file defaults to the epoch of `last`.
pub fn read(file: &dyn Fn(&str) -> Option<DataFile>, last: Zxid) -> Result<(i64, i64), String> {
    let epoch = |name: &str| number(file(name).as_ref());
    let mut current = epoch(CURRENT)?.unwrap_or(last.epoch());
    if last.epoch() > current {
        // The server stopped before it renamed the temporary file.
        current = epoch(CURRENT_TMP)?.ok_or_else(|| {
            format!("The current epoch, {current:x}, is older than the last zxid, {}", last.0)
        })?;
    }
    let accepted = epoch(ACCEPTED)?.unwrap_or(last.epoch());
    if accepted >= current {
        return Ok((accepted, current));
    }
    Err(format!("The accepted epoch, {accepted:x} is less than the current epoch, {current:x}"))
}

/// Parses an epoch file. Returns `None` if the file does not exist.
pub fn number(file: Option<&DataFile>) -> Result<Option<i64>, String> {
    let Some(file) = file else { return Ok(None) };
    number_or_line(file).map(Some).map_err(|line| format!("Found {line} in {}", file.path))
}

/// Parses the first line without trimming it, as ZooKeeper does. The error is the unparsable line.
pub fn number_or_line(file: &DataFile) -> Result<i64, String> {
    const SHOWN_BYTES_MAX: u64 = 40;
    let bytes = file.range(0, file.len().min(SHOWN_BYTES_MAX)).unwrap_or_default();
    let text = String::from_utf8_lossy(&bytes);
    let line = text.lines().next().unwrap_or("null");
    line.parse().ok().ok_or_else(|| line.to_owned())
}
