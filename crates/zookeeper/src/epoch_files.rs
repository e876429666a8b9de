//! The files `acceptedEpoch` and `currentEpoch`, and when they stop a member of an ensemble.
//! Source: release-3.8, `QuorumPeer.loadDataBase`.

use files::DataFile;

use crate::Zxid;

/// The file with the epoch in which a member last took part.
pub(crate) const CURRENT: &str = "currentEpoch";
/// The file with the epoch that it last accepted.
pub(crate) const ACCEPTED: &str = "acceptedEpoch";
/// The former, before it is renamed.
pub(crate) const CURRENT_TMP: &str = "currentEpoch.tmp";
/// All that a start reads.
pub(crate) const NAMES: [&str; 3] = [ACCEPTED, CURRENT, CURRENT_TMP];

/// The accepted and the current epoch of a member that has restored its tree up to `last`, or the message with which it
/// exits. `file` finds a file by its name; a missing one counts as the epoch of `last`.
pub(crate) fn read(
    file: &dyn Fn(&str) -> Option<DataFile>,
    last: Zxid,
) -> Result<(i64, i64), String> {
    let epoch = |name: &str| number(file(name).as_ref());
    let mut current = epoch(CURRENT)?.unwrap_or(last.epoch());
    if last.epoch() > current {
        // It was about to be renamed.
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

/// The number in a file; nothing if there is no such file.
pub(crate) fn number(file: Option<&DataFile>) -> Result<Option<i64>, String> {
    let Some(file) = file else { return Ok(None) };
    number_or_line(file).map(Some).map_err(|line| format!("Found {line} in {}", file.path))
}

/// The number in a file, or what a server finds instead. Like a server, this takes the first line as it is.
pub(crate) fn number_or_line(file: &DataFile) -> Result<i64, String> {
    const SHOWN_BYTES_MAX: u64 = 40;
    let bytes = file.range(0, file.len().min(SHOWN_BYTES_MAX)).unwrap_or_default();
    let text = String::from_utf8_lossy(&bytes);
    let line = text.lines().next().unwrap_or("null");
    line.parse().ok().ok_or_else(|| line.to_owned())
}
