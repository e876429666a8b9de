//! Runs storage code once for each of its disk operations, with a power cut after that operation.

use std::fmt;
use std::panic::{AssertUnwindSafe, catch_unwind};

use disk::{Operation, Recorded};

use crate::{Disk, Unsynced};

/// Up to this many unsynced changes, every subset is tried.
const EXHAUSTIVE_CHANGES: usize = 5;

/// The result of your code in a [`crash_test`] or a [`cluster_test`](crate::cluster_test).
pub type Outcome = Result<(), Box<dyn std::error::Error>>;

/// One crash of a [`crash_test`]. A failure prints it as code.
///
/// ```
/// use quorarium_core::{CrashPoint, Disk, Unsynced};
///
/// // The first operation creates the file, and the second writes it.
/// let point = CrashPoint { after: 1, unsynced: Unsynced::Kept };
/// let (disk, ()) = point.replay(&Disk::new(), |disk, _| Ok(disk.write("/file", 0, b"data")?))?;
/// assert_eq!(disk.read("/file")?, b"");
/// # Ok::<(), Box<dyn std::error::Error>>(())
/// ```
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct CrashPoint {
    /// The number of disk operations before the power cut.
    pub after: u32,
    /// What happens to the unsynced changes.
    pub unsynced: Unsynced,
}

/// The first crash that a check did not survive, or a failure of the work while it had power.
///
/// ```
/// use quorarium_core::{Disk, crash_test};
///
/// let failure = crash_test(
///     &Disk::new(),
///     |disk, is_saved| {
///         disk.write("/file", 0, b"data")?;
///         disk.sync("/file")?; // The name is still unsynced.
///         *is_saved = true;
///         Ok(())
///     },
///     |disk, is_saved| if *is_saved { Ok(disk.read("/file").map(drop)?) } else { Ok(()) },
/// );
/// assert_eq!(
///     failure.unwrap_err().to_string(),
///     "after `sync /file`: /file: no such file or directory\n\
///      replay it with CrashPoint { after: 3, unsynced: Unsynced::Lost }"
/// );
/// ```
#[derive(Clone, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub struct CrashFailure {
    /// The crash to [replay](CrashPoint::replay).
    pub point: CrashPoint,
    /// The last disk operation before the power cut, or `start`.
    pub operation: String,
    /// The text of the error or panic.
    pub message: String,
    /// The second crash of a [`crash_test_recovery`], with the last operation of the recovery before it. Replay it on the
    /// disk that the first crash leaves.
    pub in_recovery: Option<(CrashPoint, String)>,
}

impl fmt::Display for CrashFailure {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let code = |CrashPoint { after, unsynced }| {
            format!("CrashPoint {{ after: {after}, unsynced: Unsynced::{unsynced:?} }}")
        };
        let (mut place, mut replay) = (format!("`{}`", self.operation), code(self.point));
        if let Some((point, operation)) = &self.in_recovery {
            place = format!("{place}, and in the recovery after `{operation}`");
            replay = format!("{replay}, and the recovery with {}", code(*point));
        }
        write!(f, "after {place}: {}\nreplay it with {replay}", self.message)
    }
}

/// Same as `Display`, because `unwrap` and a test's `?` print this.
impl fmt::Debug for CrashFailure {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Display::fmt(self, f)
    }
}

/// Cuts the power at every disk operation of `work`, and runs `check` on what is left. Returns the number of crashes.
///
/// Each run has a clone of `disk`, so `work` must open its own logs and databases. It must be deterministic, and stop at
/// [`Error::PowerLost`](crate::Error::PowerLost). It notes what it has acknowledged in its second argument, which `check` then
/// reads. A check fails by an error or, except in WebAssembly, by a panic.
///
/// The power stays on during `check`. To cut it in your recovery too, use [`crash_test_recovery`].
///
/// The unsynced changes are lost, kept and torn. Up to five changes are torn in every way, and more in some ways: each change
/// lost alone, each prefix kept, and eight scattered subsets. A pattern repeats after 64 changes. Later releases may add ways.
///
/// ```
/// use quorarium_core::{Disk, Wal, crash_test};
///
/// crash_test(
///     &Disk::new(),
///     |disk, acknowledged: &mut u64| {
///         let (mut wal, _) = Wal::open(disk, "/log")?;
///         *acknowledged = wal.append(disk, "first")?;
///         *acknowledged = wal.append(disk, "second")?;
///         Ok(())
///     },
///     |disk, acknowledged| {
///         assert!(Wal::open(disk, "/log")?.0.last_index() >= *acknowledged);
///         Ok(())
///     },
/// )?;
/// # Ok::<(), quorarium_core::CrashFailure>(())
/// ```
pub fn crash_test<Acknowledged: Default>(
    disk: &Disk,
    work: impl FnMut(&mut Disk, &mut Acknowledged) -> Outcome,
    mut check: impl FnMut(&mut Disk, &Acknowledged) -> Outcome,
) -> Result<usize, CrashFailure> {
    each_crash(disk, work, |mut left, acknowledged, failure| {
        attempt(|| check(&mut left, acknowledged)).map(|()| 1).map_err(failure)
    })
}

/// Like [`crash_test`], but after each crash it also cuts the power at every disk operation of `recover`. It then runs
/// `recover` to its end, and `check`. Returns the number of checks.
///
/// This recovery finishes an update, but it removes the journal too early:
///
/// ```
/// use quorarium_core::{Disk, Outcome, crash_test, crash_test_recovery};
///
/// fn save(disk: &mut Disk, is_saved: &mut bool) -> Outcome {
///     disk.write("/journal", 0, b"new")?;
///     disk.sync("/journal")?;
///     disk.sync("/")?;
///     Ok(*is_saved = true)
/// }
///
/// fn recover(disk: &mut Disk) -> Outcome {
///     let Ok(data) = disk.read("/journal") else { return Ok(()) };
///     disk.remove("/journal")?;
///     Ok(disk.write("/data", 0, &data)?)
/// }
///
/// fn check(disk: &mut Disk, is_saved: &bool) -> Outcome {
///     if !is_saved || disk.read("/data")? == b"new" { Ok(()) } else { Err("the update is lost".into()) }
/// }
///
/// crash_test(&Disk::new(), save, |disk, is_saved| recover(disk).and_then(|()| check(disk, is_saved)))?;
/// let failure = crash_test_recovery(&Disk::new(), save, recover, check).unwrap_err();
/// assert_eq!(failure.in_recovery.unwrap().1, "remove /journal");
/// # Ok::<(), quorarium_core::CrashFailure>(())
/// ```
pub fn crash_test_recovery<Acknowledged: Default>(
    disk: &Disk,
    work: impl FnMut(&mut Disk, &mut Acknowledged) -> Outcome,
    recover: impl Fn(&mut Disk) -> Outcome,
    mut check: impl FnMut(&mut Disk, &Acknowledged) -> Outcome,
) -> Result<usize, CrashFailure> {
    each_crash(disk, work, |left, acknowledged, failure| {
        let recover_and_check = |disk: &mut Disk, (): &()| {
            recover(disk)?;
            check(disk, acknowledged)
        };
        crash_test(&left, |disk, ()| recover(disk), recover_and_check).map_err(|second| {
            CrashFailure {
                in_recovery: Some((second.point, second.operation)),
                ..failure(second.message)
            }
        })
    })
}

/// Passes each crashed disk to `visit`, with a function that describes its failure. Returns the sum of the results.
fn each_crash<Acknowledged: Default>(
    disk: &Disk,
    mut work: impl FnMut(&mut Disk, &mut Acknowledged) -> Outcome,
    mut visit: impl FnMut(
        Disk,
        &Acknowledged,
        &dyn Fn(String) -> CrashFailure,
    ) -> Result<usize, CrashFailure>,
) -> Result<usize, CrashFailure> {
    let mut checks = 0;
    for after in 0..u32::MAX {
        let mut acknowledged = Acknowledged::default();
        let (stopped, operation) = run(disk, after, |disk| work(disk, &mut acknowledged))?;
        for unsynced in outcomes(stopped.device.clone().crash(&mut |_| true).survived.len()) {
            let mut left = stopped.clone();
            left.crash(unsynced);
            let point = CrashPoint { after, unsynced };
            checks += visit(left, &acknowledged, &|message| point.failure(&operation, message))?;
        }
        if !stopped.device.tripped() {
            break;
        }
    }
    Ok(checks)
}

impl CrashPoint {
    /// Runs `work` up to this crash, and returns what the check would get.
    pub fn replay<Acknowledged: Default>(
        self,
        disk: &Disk,
        work: impl FnOnce(&mut Disk, &mut Acknowledged) -> Outcome,
    ) -> Result<(Disk, Acknowledged), CrashFailure> {
        let mut acknowledged = Acknowledged::default();
        let (mut disk, _) = run(disk, self.after, |disk| work(disk, &mut acknowledged))?;
        disk.crash(self.unsynced);
        Ok((disk, acknowledged))
    }

    fn failure(self, operation: &str, message: String) -> CrashFailure {
        CrashFailure { point: self, operation: operation.to_owned(), message, in_recovery: None }
    }
}

/// Returns the disk after this many operations, and the last of them.
fn run(
    disk: &Disk,
    after: u32,
    work: impl FnOnce(&mut Disk) -> Outcome,
) -> Result<(Disk, String), CrashFailure> {
    let mut disk = disk.clone();
    disk.device.disarm_crash();
    disk.lose_power_after(after);
    disk.device.start_recording();
    let ended = attempt(|| work(&mut disk));
    let operation =
        disk.device.stop_recording().last().map_or_else(|| "start".to_owned(), describe);
    let message = match ended {
        _ if disk.device.tripped() => return Ok((disk, operation)),
        Err(message) => format!("the work failed before the power cut: {message}"),
        // The test would end here, and pass without its later crashes.
        Ok(()) if !disk.device.is_counting_down() => {
            "the work must not crash or replace the disk".to_owned()
        }
        Ok(()) => return Ok((disk, operation)),
    };
    Err(CrashPoint { after, unsynced: Unsynced::Kept }.failure(&operation, message))
}

/// Turns an error or a panic into its text.
pub(super) fn attempt(code: impl FnOnce() -> Outcome) -> Result<(), String> {
    let outcome = catch_unwind(AssertUnwindSafe(code)).map_err(|panic| {
        let text = panic.downcast_ref::<String>().map(String::as_str);
        text.or_else(|| panic.downcast_ref().copied()).unwrap_or("panic").to_owned()
    })?;
    outcome.map_err(|error| error.to_string())
}

/// The crashes to try for this many unsynced changes.
fn outcomes(changes: usize) -> impl Iterator<Item = Unsynced> {
    let mut torn = Vec::new();
    if changes <= EXHAUSTIVE_CHANGES {
        torn.extend(1..(1 << changes) - 1);
    } else {
        let bits = (0..changes.min(64)).map(|change| 1_u64 << change);
        torn.extend(bits.clone().map(|bit| !bit));
        torn.extend(bits.skip(1).map(|bit| bit - 1));
        torn.extend((1..=8_u64).map(|number| number.wrapping_mul(0x9e37_79b9_7f4a_7c15)));
    }
    [Unsynced::Lost, Unsynced::Kept]
        .into_iter()
        .take(changes + 1)
        .chain(torn.into_iter().map(Unsynced::Torn))
}

fn describe(Recorded { operation, path, from, bytes, .. }: &Recorded) -> String {
    match operation {
        Operation::Create => format!("create {path}"),
        Operation::Write => format!("write bytes {bytes:?} of {path}"),
        Operation::SetLen => format!("set the length of {path}"),
        Operation::Rename => format!("rename {} to {path}", from.as_deref().unwrap_or_default()),
        Operation::Remove => format!("remove {path}"),
        Operation::SyncFile | Operation::SyncDir => format!("sync {path}"),
    }
}
