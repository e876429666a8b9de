//! ZooKeeper releases and the differences in their startup behavior.

use std::fmt;
use std::str::FromStr;

use phrase::Say;

/// A release of 3.8 or 3.9.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct Release {
    minor: u32,
    patch: u32,
}

/// A version that is not a supported release.
#[derive(Debug, Clone, PartialEq, Eq, Say, thiserror::Error)]
#[say("unsupported ZooKeeper release {0:?}: expected 3.8, 3.9 or a version such as 3.8.4")]
pub struct UnknownRelease(String);

impl Release {
    /// The newest known release of 3.8.
    pub const NEWEST_3_8: Release = Release { minor: 8, patch: 6 };
    /// The newest known release of 3.9.
    pub const NEWEST_3_9: Release = Release { minor: 9, patch: 6 };

    /// Whether an empty newest log file is deleted at startup (ZOOKEEPER-2332).
    pub(super) fn deletes_an_empty_log(self) -> bool {
        self >= Release { minor: 9, patch: 3 }
    }

    /// Whether the server exits if transactions are missing in an epoch (ZOOKEEPER-4925).
    pub(super) fn notices_gaps(self) -> bool {
        self >= Release { minor: 9, patch: 4 }
    }

    /// Whether applying a transaction requires the node's ACL, which the release checks before it notifies watchers.
    pub(super) fn needs_acls(self) -> bool {
        self >= Release { minor: 9, patch: 2 } || (self.minor == 8 && self.patch >= 4)
    }

    /// Whether replay fails to restore an ACL that is missing from a fuzzy snapshot (ZOOKEEPER-4846).
    pub(super) fn forgets_acls(self) -> bool {
        self.patch < if self.minor == 8 { 5 } else { 4 }
    }

    /// Whether the release is newer than the newest known release of its line.
    pub(super) fn is_unknown(self) -> bool {
        self.patch > self.newest().patch
    }

    fn newest(self) -> Release {
        if self.minor == 8 { Release::NEWEST_3_8 } else { Release::NEWEST_3_9 }
    }
}

impl fmt::Display for Release {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "3.{}.{}", self.minor, self.patch)
    }
}

/// `3.8.4`, `v3.8.4`, or a line (`3.9`, `3.9.x`) for its newest release.
impl FromStr for Release {
    type Err = UnknownRelease;

    fn from_str(text: &str) -> Result<Release, UnknownRelease> {
        let unknown = || UnknownRelease(text.to_string());
        let version = text.strip_prefix('v').unwrap_or(text);
        let line = match version.get(..3) {
            Some("3.8") => Release::NEWEST_3_8,
            Some("3.9") => Release::NEWEST_3_9,
            _ => return Err(unknown()),
        };
        match &version[3..] {
            "" | ".x" => Ok(line),
            patch => {
                let patch = patch.strip_prefix('.').ok_or_else(unknown)?;
                let is_number = patch.bytes().all(|byte| byte.is_ascii_digit());
                let patch = patch.parse().ok().filter(|_| is_number).ok_or_else(unknown)?;
                Ok(Release { patch, ..line })
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_line_stands_for_its_newest_release() {
        let release = |text: &str| text.parse::<Release>().map(|release| release.to_string());
        assert_eq!(release("3.8"), Ok("3.8.6".into()));
        assert_eq!(release("3.9.x"), Ok("3.9.6".into()));
        assert_eq!(release("v3.9.4"), Ok("3.9.4".into()));
        for text in ["3.7.1", "3.10", "3.80", "4", "3.9.", "3.9.+1", "3.9.4-1", ""] {
            assert!(release(text).is_err(), "{text}");
        }
    }
}
