//! Formats and parses the file names `log.<zxid>` and `snapshot.<zxid>`. A snapshot name may end in `.gz` or `.snappy`.

use crate::Zxid;

/// The kinds of file that are named after a zxid.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum FileKind {
    /// A transaction log, named after its first transaction.
    Log,
    /// A snapshot, named after the last transaction applied when the snapshot started.
    Snapshot,
}

impl FileKind {
    /// Returns the file name prefix.
    pub fn prefix(self) -> &'static str {
        match self {
            FileKind::Log => "log",
            FileKind::Snapshot => "snapshot",
        }
    }

    /// The name for a zxid.
    pub fn name(self, zxid: Zxid) -> String {
        format!("{}.{:x}", self.prefix(), zxid.0)
    }

    /// Parses the zxid from a file name of this kind. Like ZooKeeper, ignores everything after the second dot.
    pub fn zxid(self, name: &str) -> Option<Zxid> {
        let mut parts = name.split('.');
        let is_it = parts.next() == Some(self.prefix());
        parts.next().filter(|zxid| is_it && !zxid.starts_with("0x")).and_then(Zxid::from_hex)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_name_contains_its_zxid() {
        assert_eq!(FileKind::Log.name(Zxid(0x2_0000_0006)), "log.200000006");
        assert_eq!(FileKind::Log.zxid("log.00FF"), Some(Zxid(255)));
        assert_eq!(FileKind::Snapshot.zxid("snapshot.e4.gz"), Some(Zxid(0xe4)));
    }

    #[test]
    fn other_names_have_none() {
        for name in ["log", "log.", "log.x", "log.0x1", "logs.1", "snapshot.1", "log-1"] {
            assert_eq!(FileKind::Log.zxid(name), None, "{name}");
        }
    }
}
