//! Prints ZooKeeper's transaction log, one line per record.

use std::fmt;
use std::ops::RangeInclusive;

use zookeeper::Zxid;
use zookeeper_datadir::{DataDir, LogRecord};

use super::Arguments;
use crate::failure::Failure;
use crate::output::Output;

/// Prints the transactions in `range`. Without a range, damaged records are printed too.
pub(super) fn print(
    directory: &DataDir,
    range: Option<&RangeInclusive<u64>>,
    arguments: &Arguments,
    output: &mut Output,
) -> Result<(), Failure> {
    let is_wanted = |zxid: Option<Zxid>| {
        let zxid = zxid.and_then(|zxid| u64::try_from(zxid.0).ok());
        range.is_none_or(|range| zxid.is_some_and(|zxid| range.contains(&zxid)))
    };
    let listed = if arguments.show_secrets { LogRecord::from } else { LogRecord::masked };
    for record in directory.records().map(listed).filter(|record| is_wanted(record.zxid)) {
        if arguments.json {
            output.json(&record)?;
        } else {
            output.line(&describe(&record))?;
        }
        if output.is_closed() {
            break;
        }
    }
    Ok(())
}

/// Milliseconds since 1970 as `2026-12-23T03:41:18.250Z`.
struct Time(i64);

impl fmt::Display for Time {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        const DAY_MS: i64 = 86_400_000;
        let (year, month, day) = files::report::date(self.0.div_euclid(DAY_MS));
        let ms = self.0.rem_euclid(DAY_MS);
        let (hour, minute, second) = (ms / 3_600_000, ms / 60_000 % 60, ms / 1000 % 60);
        let ms = ms % 1000;
        write!(f, "{year:04}-{month:02}-{day:02}T{hour:02}:{minute:02}:{second:02}.{ms:03}Z")
    }
}

fn describe(record: &LogRecord) -> String {
    let LogRecord { file, offset, length, time, text, is_reached, .. } = record;
    let place = format!("{file}  {offset:>10}  {length:>7}");
    let unread = if *is_reached { "" } else { "  (the server stops reading before this record)" };
    match (record.zxid, &record.session) {
        (Some(zxid), Some(session)) => {
            let time = time.map_or_default(|time| format!("  {}", Time(time)));
            format!("{place}  {zxid}{time}  session {session}  {text}{unread}")
        }
        _ => format!("{place}  DAMAGED: {text}{unread}"),
    }
}
