//! etcd's releases, and the [`Rule`]s in which they differ.

mod rules;

use std::fmt;
use std::str::FromStr;

use serde::{Deserialize, Serialize};

pub use rules::Rule;

use crate::mvcc::Rules;

/// The first known minor version.
pub const FIRST_MINOR: u16 = 4;
/// The last known patch of each minor version from [`FIRST_MINOR`] on.
pub const LAST_PATCHES: [u16; 4] = [45, 37, 18, 5];

/// A release of etcd.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Version {
    /// The major version, always 3.
    pub major: u16,
    /// The minor version.
    pub minor: u16,
    /// The patch version.
    pub patch: u16,
}

impl Version {
    /// The release that is simulated unless another is chosen.
    pub const DEFAULT: Version = Version::new(4, 34);
    /// The release of the stand-in and of new clusters in the web app: the newest 3.6.
    pub const CURRENT: Version = Version::new(6, LAST_PATCHES[2]);

    /// The newest simulated release.
    pub const NEWEST: Version = Version::new(7, LAST_PATCHES[3]);

    /// The last known patch of 3.`minor`, if that minor version is simulated.
    pub fn last_of(minor: u16) -> Option<Self> {
        let patch = LAST_PATCHES.get(usize::from(minor.checked_sub(FIRST_MINOR)?))?;
        Some(Self::new(minor, *patch))
    }

    /// The release 3.`minor`.`patch`.
    pub const fn new(minor: u16, patch: u16) -> Self {
        Self { major: 3, minor, patch }
    }

    /// Whether the release has a rule.
    pub fn has(self, rule: Rule) -> bool {
        rule.holds_in(self.minor, self.patch)
    }

    /// Whether a simulated server has a rule that is simulated only from 3.5 on. Recorded runs of 3.4 servers exist
    /// without these rules, and must keep their fingerprints.
    pub fn follows(self, rule: Rule) -> bool {
        self.minor > Version::DEFAULT.minor && self.has(rule)
    }

    /// The cluster version for this release, which has patch 0.
    #[must_use]
    pub fn of_cluster(self) -> Self {
        Self { patch: 0, ..self }
    }

    /// The storage rules of the release.
    pub fn rules(self) -> Rules {
        Rules {
            tombstone_survives_compaction: self.has(Rule::KEEPS_TOMBSTONE),
            scheduled_revision_is_floor: self.has(Rule::SCHEDULED_IS_FLOOR),
            ..Rules::CURRENT
        }
    }

    /// The default of `--snapshot-count`.
    pub fn snapshot_count(self) -> u64 {
        if self.has(Rule::FEWER_ENTRIES_PER_SNAPSHOT) { 10_000 } else { 100_000 }
    }
}

impl Default for Version {
    fn default() -> Self {
        Self::DEFAULT
    }
}

impl fmt::Display for Version {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}.{}.{}", self.major, self.minor, self.patch)
    }
}

/// The text does not name a simulated release.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error, phrase::Say)]
#[say(
    "unknown version {text:?}: 3.4.0 to 3.4.45, 3.5.0 to 3.5.37, 3.6.0 to 3.6.18 and 3.7.0 to 3.7.5 are known"
)]
pub struct UnknownVersion {
    /// The text.
    pub text: String,
}

/// Parses a simulated release: `3.5.30`, `v3.5.30`, or `3.5` for its newest patch.
impl FromStr for Version {
    type Err = UnknownVersion;

    fn from_str(text: &str) -> Result<Self, UnknownVersion> {
        let simulated = || {
            let rest = text.strip_prefix('v').unwrap_or(text).strip_prefix("3.")?;
            let Some((minor, patch)) = rest.split_once('.') else {
                return Version::last_of(rest.parse().ok()?);
            };
            let version = Version::new(minor.parse().ok()?, patch.parse().ok()?);
            (version <= Version::last_of(version.minor)?).then_some(version)
        };
        simulated().ok_or_else(|| UnknownVersion { text: text.to_owned() })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_rule_starts_at_a_different_patch_in_each_minor_version() {
        let keeps =
            |text: &str| text.parse::<Version>().unwrap().rules().tombstone_survives_compaction;
        assert_eq!(["3.4.34", "3.5.16", "3.6.0"].map(keeps), [true; 3]);
        assert_eq!(["3.4.33", "3.5.0", "3.5.15"].map(keeps), [false; 3]);
    }

    #[test]
    fn versions_without_a_patch_mean_the_newest_patch() {
        for text in ["3.6", "v3.6", "v3.6.18"] {
            assert_eq!(text.parse(), Ok(Version::new(6, 18)), "{text}");
        }
    }

    #[test]
    fn an_unknown_version_is_an_error_that_lists_the_known_versions() {
        for text in [
            "3.3.27", "3.4.46", "3.5.38", "3.6.19", "3.7.6", "3.8.0", "3.8", "4.5.0", "3.5.1.1", "",
        ] {
            let error = text.parse::<Version>().unwrap_err().to_string();
            for (minor, last) in (FIRST_MINOR..=Version::NEWEST.minor).zip(LAST_PATCHES) {
                assert!(error.contains(&format!("3.{minor}.0 to 3.{minor}.{last}")), "{error}");
            }
        }
        assert_eq!("3.7.5".parse(), Ok(Version::NEWEST));
    }
}
