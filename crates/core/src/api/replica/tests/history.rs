//! Checks that what the clients saw is linearizable.
//!
//! Each write has a value of its own, so the final order of the writes is the only possible linearization. The check
//! gives each operation its position in that order, and compares the positions with real time.

use bytes::Bytes;

/// An operation that has ended. Times are numbers of a counter.
#[derive(Debug)]
pub(super) struct Operation {
    pub(super) began: u64,
    pub(super) ended: u64,
    /// The value that was written or read, and its revision. A read of the empty store has `None`.
    pub(super) seen: Option<(Bytes, i64)>,
    pub(super) is_write: bool,
}

/// `order` has all writes, from revision 2 on. `proposed` tells when a value was proposed.
pub(super) fn check(
    operations: &[Operation],
    order: &[Bytes],
    proposed: impl Fn(&Bytes) -> u64,
) -> Result<(), String> {
    if let Some(at) = (0..order.len()).find(|at| order[..*at].contains(&order[*at])) {
        return Err(format!("{:?} is applied twice", order[at]));
    }
    let position = |operation: &Operation| {
        let Some((value, revision)) = &operation.seen else { return Ok(0) };
        let found = order.iter().zip(2..).find(|(written, _)| *written == value);
        let is_right = found.is_some_and(|(_, at)| at == *revision);
        if is_right { Ok(*revision) } else { Err(format!("{operation:?} is lost or has moved")) }
    };
    let positions = operations.iter().map(position).collect::<Result<Vec<i64>, String>>()?;
    let placed = operations.iter().zip(positions);
    for (earlier, at) in placed.clone() {
        // This covers the writes that have no response.
        let mut before = order.iter().zip(2..=at).map(|(value, _)| value);
        if let Some(value) = before.find(|value| proposed(value) > earlier.ended) {
            return Err(format!("{earlier:?} follows {value:?}, which was proposed later"));
        }
        for (later, later_at) in placed.clone().filter(|(later, _)| later.began > earlier.ended) {
            if later_at < at + i64::from(later.is_write) {
                return Err(format!("{later:?} goes back before {earlier:?}"));
            }
        }
    }
    Ok(())
}
