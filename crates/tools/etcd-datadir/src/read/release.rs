//! The etcd release that will read a data directory. [`Rule`] has the differences between releases.

use std::fmt;
use std::str::FromStr;

use phrase::{Phrase, Say, say};

use crate::DataDir;
use etcd::auth::Checks;
use etcd::mvcc::Rules;
use etcd::release::{FIRST_MINOR, LAST_PATCHES, Rule, Version};
use etcd::wal::RecordLimit;

/// An etcd release.
///
/// A release that is newer than the known releases follows the newest rules of its minor version.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct Release(Version);

/// The text is not a supported version.
#[derive(Debug, Clone, PartialEq, Eq, Say, thiserror::Error)]
#[say(
    "unknown version {text:?}: expected 3.4.0 to 3.4.45, 3.5.0 to 3.5.37, 3.6.0 to 3.6.18 or 3.7.0 to 3.7.5; newer \
     versions use the newest known rules"
)]
pub struct UnknownRelease {
    /// The rejected text.
    pub text: String,
}

impl Release {
    /// 3.4.34, which is assumed if the files do not show which release wrote them.
    pub const DEFAULT: Release = Release(Version::DEFAULT);

    const fn new(minor: u16, patch: u16) -> Release {
        Release(Version::new(minor, patch))
    }

    /// The release to assume for a cluster version, which has no patch number. It is the release whose rules were
    /// checked against real servers or read from the source. Returns `None` for unknown versions.
    pub fn of_cluster_version(version: &str) -> Option<Release> {
        match major_and_minor(version)? {
            (3, 4) => Some(Release::new(4, 23)),
            (3, 5) => Some(Release::new(5, 12)),
            (3, 6) => Some(Release::new(6, 4)),
            (3, 7) => Some(Release::new(7, 1)),
            _ => None,
        }
    }

    /// The newest known release of a minor version.
    fn newest(minor: u16) -> Option<Release> {
        let patch = LAST_PATCHES.get(usize::from(minor.checked_sub(FIRST_MINOR)?))?;
        Some(Release::new(minor, *patch))
    }

    /// The first release of this minor version.
    pub(crate) fn first_patch(self) -> Release {
        Release::new(self.0.minor, 0)
    }

    /// The newest known release of this minor version.
    pub(crate) fn last_patch(self) -> Release {
        Release::newest(self.0.minor).unwrap_or(self)
    }

    /// The newest known release of the previous minor version, or `None` for 3.4.
    pub(crate) fn line_before(self) -> Option<Release> {
        Release::newest(self.0.minor.min(last_minor() + 1) - 1)
    }

    /// The releases that can take over a directory of this release: the newest patch of the same and of the next minor
    /// version. 3.7 is not offered as an upgrade, because it requires 3.6.11 or later and the files do not show the
    /// patch.
    pub(crate) fn accepting(self) -> impl Iterator<Item = Release> {
        let own = self.0.minor;
        let is_known_to_follow =
            move |next: &Release| next.0.minor == own || !next.has(Rule::STARTS_WITHOUT_SNAP_FILES);
        (own..=own + 1).filter_map(Release::newest).filter(is_known_to_follow)
    }

    /// Warns if this release is more than one minor version after the newest of a directory's versions.
    pub(crate) fn skipped_since(self, versions: &[String]) -> Option<Phrase> {
        let newest = versions.iter().filter_map(|version| major_and_minor(version)).max()?;
        // Every cluster has version 3.0 until its members agree on a version, so 3.0 proves nothing.
        let (3, minor @ 1..) = newest else { return None };
        let next = minor.saturating_add(1);
        (next < u64::from(self.0.minor)).then(|| {
            say!(
                "the data is from etcd 3.{minor}, and {self} skips 3.{next}: etcd upgrades one minor version at a \
                 time. Upgrade to the newest 3.{next} first"
            )
        })
    }

    /// The newest known release for a cluster version.
    pub(crate) fn newest_of(version: &str) -> Option<Release> {
        let (major, minor) = major_and_minor(version)?;
        Release::newest(u16::try_from(minor).ok().filter(|_| major == 3)?)
    }

    /// The release whose rules apply, if this release is newer than the known releases.
    pub(crate) fn judged_as(self) -> Option<Release> {
        Release::newest(self.0.minor.min(last_minor())).filter(|newest| self > *newest)
    }

    /// Whether a rule applies to this release.
    pub(crate) fn has(self, rule: Rule) -> bool {
        self.0.has(rule)
    }

    /// Whether a cluster of this version is too new for the release.
    pub(crate) fn is_below_cluster(self, version: &str) -> bool {
        let own = (u64::from(self.0.major), u64::from(self.0.minor));
        major_and_minor(version).is_some_and(|cluster| cluster > own)
    }

    /// The size limit for WAL records.
    pub(crate) fn record_limit(self) -> RecordLimit {
        match (self.has(Rule::LONG_RECORDS), self.has(Rule::LONG_RECORD_IS_TORN)) {
            (_, true) => RecordLimit::RestOfFileOrTorn,
            (true, false) => RecordLimit::RestOfFile,
            (false, false) => RecordLimit::TenMebibytes,
        }
    }

    /// The MVCC store rules of this release.
    pub fn rules(self) -> Rules {
        self.0.rules()
    }

    /// How much of a transaction this release checks against the user's permissions.
    pub(crate) fn checks(self) -> Checks {
        Checks::of(self.0)
    }
}

/// The release that wrote a directory, judging by its cluster version.
pub(crate) fn release_of(directory: &DataDir) -> Release {
    newest_among(&super::wal::versions(directory))
}

pub(crate) fn newest_among(versions: &[String]) -> Release {
    let known = versions.iter().filter_map(|version| Release::of_cluster_version(version));
    known.max().unwrap_or(Release::DEFAULT)
}

fn last_minor() -> u16 {
    FIRST_MINOR + u16::try_from(LAST_PATCHES.len()).expect("a few lines") - 1
}

fn major_and_minor(version: &str) -> Option<(u64, u64)> {
    let mut numbers = version.split('.').map(|number| number.parse::<u64>().ok());
    Some((numbers.next()??, numbers.next()??))
}

/// Parses `3.6.4`, `v3.6.4`, or `3.6` for its newest known patch.
impl FromStr for Release {
    type Err = UnknownRelease;

    fn from_str(text: &str) -> Result<Release, UnknownRelease> {
        let unknown = || UnknownRelease { text: text.to_owned() };
        let plain = text.trim();
        let plain = plain.strip_prefix('v').unwrap_or(plain);
        let is_number = |part: &str| !part.is_empty() && part.bytes().all(|b| b.is_ascii_digit());
        let numbers: Option<Vec<u16>> =
            plain.split('.').map(|part| part.parse().ok().filter(|_| is_number(part))).collect();
        match numbers.as_deref() {
            Some(&[3, minor, patch]) if minor >= FIRST_MINOR => Ok(Release::new(minor, patch)),
            Some(&[3, minor]) if minor >= FIRST_MINOR => {
                Ok(Release::newest(minor).unwrap_or(Release::new(minor, 0)))
            }
            _ => Err(unknown()),
        }
    }
}

impl fmt::Display for Release {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(f)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn release(text: &str) -> Release {
        text.parse().expect(text)
    }

    #[test]
    fn releases_are_read_as_people_write_them() {
        for (text, read) in [
            ("3.4.0", "3.4.0"),
            ("3.5.12", "3.5.12"),
            ("v3.6.4", "3.6.4"),
            ("3.6", "3.6.18"),
            ("v3.7", "3.7.5"),
            ("3.6.20", "3.6.20"),
            ("3.8.1", "3.8.1"),
            ("3.8", "3.8.0"),
        ] {
            assert_eq!(release(text).to_string(), read, "{text}");
        }
        for text in ["3.3.1", "4.0.0", "3.4.+1", "3.4.", "", "v", "latest", "3.5.1.1"] {
            let error = text.parse::<Release>().unwrap_err().to_string();
            assert!(error.contains("3.4.0 to 3.4.45, 3.5.0 to 3.5.37"), "{text}: {error}");
        }
    }

    #[test]
    fn a_newer_release_follows_the_newest_rules_of_its_line() {
        assert_eq!(release("3.6.18").judged_as(), None, "it is known");
        assert_eq!(release("3.6.20").judged_as(), Some(release("3.6.18")));
        assert_eq!(release("3.9.0").judged_as(), Some(release("3.7.5")), "of the last line");
        assert!(release("3.9.0").has(Rule::STARTS_WITHOUT_SNAP_FILES), "as 3.7 does");
        assert!(release("3.4.99").has(Rule::KEEPS_TOMBSTONE), "as 3.4.45 does");
    }

    #[test]
    fn a_directory_is_given_to_its_own_line_or_the_next() {
        for (wrote, accepting) in [
            ("3.4.23", &["3.4.45", "3.5.37"][..]),
            ("3.5.12", &["3.5.37", "3.6.18"]),
            ("3.6.4", &["3.6.18"]),
            ("3.7.5", &["3.7.5"]),
        ] {
            let found: Vec<String> = release(wrote).accepting().map(|it| it.to_string()).collect();
            assert_eq!(found, accepting, "{wrote}");
        }
    }

    #[test]
    fn rules_change_with_the_release() {
        assert!(release("3.4.34").rules().tombstone_survives_compaction, "fixed in 3.4.34");
        assert!(!release("3.5.1").rules().tombstone_survives_compaction, "and later in 3.5");
        assert_eq!(release("3.5.4").record_limit(), RecordLimit::TenMebibytes, "as in 3.4");
        assert_eq!(release("3.6.0").record_limit(), RecordLimit::RestOfFileOrTorn, "as in 3.5.7");
        assert!(release("3.5.0").has(Rule::MEMBERS_IN_DATABASE), "tried, and taken back in 3.5.1");
        assert!(
            !release("3.5.37").has(Rule::MEMBERS_IN_DATABASE)
                && release("3.6.0").has(Rule::MEMBERS_IN_DATABASE)
        );
        assert!(release("3.4.23").is_below_cluster("3.5.0"), "an upgrade cannot be taken back");
        assert!(!release("3.5.1").is_below_cluster("3.5.0"), "the same minor");
    }
}
