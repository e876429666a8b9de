//! The work of a startup. Reading takes no simulated time, so a restart is reported as this work.

use etcd_output::readable_size;
use phrase::{Phrase, Say, say};

/// The log records that a startup has replayed after its snapshot.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Replayed {
    /// Their number.
    pub count: u64,
    /// The size of the entries' data, or of the transactions' records.
    pub bytes: u64,
    are_transactions: bool,
}

impl Replayed {
    /// Counts etcd's entries.
    pub fn entries(count: u64, bytes: u64) -> Replayed {
        Replayed { count, bytes, are_transactions: false }
    }

    /// Counts ZooKeeper's transactions.
    pub fn transactions(count: u64, bytes: u64) -> Replayed {
        Replayed { count, bytes, are_transactions: true }
    }
}

/// `9,997 entries, 3.5 MB`
impl Say for Replayed {
    fn say(&self) -> Phrase {
        let count = grouped(self.count);
        let size = readable_size(self.bytes);
        match (self.are_transactions, self.count) {
            (false, 1) => say!("1 entry, {size}"),
            (false, _) => say!("{count} entries, {size}"),
            (true, 1) => say!("1 transaction, {size}"),
            (true, _) => say!("{count} transactions, {size}"),
        }
    }
}

fn grouped(number: u64) -> String {
    match number {
        0..1_000 => number.to_string(),
        1_000.. => format!("{},{:03}", grouped(number / 1_000), number % 1_000),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_replay_has_a_grouped_count_and_a_rounded_size() {
        let said = |replayed: Replayed| replayed.say().into_english();
        assert_eq!(said(Replayed::entries(9_997, 3_498_950)), "9,997 entries, 3.5 MB");
        assert_eq!(said(Replayed::entries(1, 0)), "1 entry, 0 B");
        assert_eq!(said(Replayed::transactions(1_002_003, 999)), "1,002,003 transactions, 999 B");
    }
}
