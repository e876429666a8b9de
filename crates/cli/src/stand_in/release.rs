//! Chooses the release to simulate.
//!
//! A server raises the cluster version of its directory, and older releases then refuse that directory. The stand-in
//! therefore keeps a directory's minor version unless the user names another release.

use etcd::release::{FIRST_MINOR, LAST_PATCHES, Version};

/// The release to simulate, and a warning if it changes the directory's release.
#[derive(Debug, PartialEq, Eq)]
pub(super) struct Choice {
    pub(super) version: Version,
    pub(super) warning: Option<String>,
}

/// `named` is the user's choice. `versions` are those in the directory's files, or `None` for a new directory.
pub(super) fn choose(
    named: Option<Version>,
    versions: Option<&[String]>,
) -> Result<Choice, String> {
    let choice = |version, warning| Ok(Choice { version, warning });
    let Some(versions) = versions else { return choice(named.unwrap_or(Version::CURRENT), None) };
    let Some(stored) = versions.iter().filter_map(|version| parse(version)).max() else {
        // Every later release can start from a directory of the oldest one.
        let version = named.unwrap_or(Version::new(FIRST_MINOR, LAST_PATCHES[0]));
        return choice(
            version,
            Some(format!("the data directory does not show its release; it becomes {version}")),
        );
    };
    let from = format!("{}.{}", stored.major, stored.minor);
    if stored > Version::NEWEST {
        return Err(format!(
            "the data directory is from etcd {from}, but the newest simulated release is {}",
            Version::NEWEST
        ));
    }
    let version = named.or_else(|| Version::last_of(stored.minor)).ok_or_else(|| {
        format!("the data directory is from etcd {from}, which is not simulated; set QUORARIUM_ETCD_VERSION to upgrade it")
    })?;
    if version < stored {
        return Err(format!(
            "invalid downgrade; server version is lower than determined cluster version \
             (current-server-version: {version}, determined-cluster-version: {from})"
        ));
    }
    let upgrade = format!(
        "upgrading the data directory from etcd {from} to {version}; etcd {from} will refuse it"
    );
    choice(version, (version.of_cluster() > stored).then_some(upgrade))
}

/// Parses a cluster version. Every cluster has version 3.0 until its members agree on one, so 3.0 shows no release.
fn parse(text: &str) -> Option<Version> {
    let mut numbers = text.split('.').map(|number| number.parse().ok());
    let version = Version { major: numbers.next()??, minor: numbers.next()??, patch: 0 };
    (version != Version::new(0, 0)).then_some(version)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_directory_keeps_its_release_unless_another_is_named() {
        for (named, stored, expected) in [
            ("", "3.4.0", "3.4.45 None"),
            ("", "3.0.0 3.5.0", "3.5.37 None"),
            ("", "3.5.0 3.6.0", "3.6.18 None"),
            ("3.5.0", "3.5.0", "3.5.0 None"),
            ("3.6.1", "3.5.0", "3.6.1 Some(\"upgrading the data directory from etcd 3.5 to 3.6.1;"),
            ("3.4.23", "3.3.0", "3.4.23 Some(\"upgrading the data directory from etcd 3.3"),
            ("", "3.0.0", "3.4.45 Some(\"the data directory does not show its release"),
            ("", "3.3.0", "the data directory is from etcd 3.3, which is not simulated"),
            ("", "3.7.0", "3.7.5 None"),
            ("", "3.8.0", "the data directory is from etcd 3.8, but"),
            ("3.6.18", "3.6.0 3.7.0", "invalid downgrade"),
            ("3.4.45", "3.5.0", "invalid downgrade"),
        ] {
            let versions: Vec<String> = stored.split(' ').map(String::from).collect();
            let chosen = choose(named.parse().ok(), Some(&versions));
            let text =
                chosen.map_or_else(|error| error, |it| format!("{} {:?}", it.version, it.warning));
            assert!(text.starts_with(expected), "{named} on {stored}: {text}");
        }
        assert_eq!(choose(None, None), Ok(Choice { version: Version::CURRENT, warning: None }));
    }
}
