//! Parses log file names.

/// Parses the segment number from a file name such as `0000000000000001-0000000000000a3f.wal` or `log.1f`.
pub(crate) fn segment(file: &str) -> Option<u64> {
    let name = file.rsplit('/').next().unwrap_or(file);
    let number = match name.strip_suffix(".wal") {
        Some(numbers) => numbers.split('-').next()?,
        None => name.strip_prefix("log.")?,
    };
    u64::from_str_radix(number, 16).ok()
}
