//! Finds v2 keys and advises on them. They are stored in the `.snap` file instead of the database. etcd up to 3.5
//! serves them with `--enable-v2`, and 3.6 refuses to start with them.

use files::report::{Advice, excerpt};
use ordered::SharedSet;
use phrase::{Phrase, Text, say, text};

use super::{Release, Rule};
use crate::DataDir;
use crate::read::etcd_2;
use crate::read::v2_keys::{keys, may_have_keys};
use etcd::membership::Cluster;

/// For etcd 2 directories.
const OF_ETCD_2: Text = text!(
    "this is an etcd 2 directory with v2 keys: 3.4 and 3.5 serve them with --enable-v2, and 3.6 refuses to start \
     with them"
);
const MIGRATE: Text = text!(
    "Upgrade one minor version at a time, from 2.3 through 3.0 to 3.4. Then stop etcd and run `ETCDCTL_API=3 \
     etcdctl migrate --data-dir DIR` from 3.4 to copy the keys to v3"
);
/// Maximum number of top-level directories in a warning.
const SHOWN: usize = 5;
/// Maximum number of lost keys to list.
const LISTED: usize = 200;

/// Warns about v2 keys that an upgrade would make inaccessible. `cluster` comes from the snapshot and the WAL.
pub(super) fn warning(directory: &DataDir, release: Release, cluster: &Cluster) -> Option<Phrase> {
    let may_have_keys = may_have_keys(cluster);
    if may_have_keys && etcd_2::is_version(cluster) {
        return Some(say!("{OF_ETCD_2}. {MIGRATE}"));
    }
    if !may_have_keys || lacks_them(release) {
        return None;
    }
    let keys = top(&keys(directory))?;
    Some(say!(
        "found v2 keys ({keys}): etcd serves them only with --enable-v2, and 3.6 refuses to start with them. \
         Remove them before you upgrade to 3.6"
    ))
}

/// Whether a release has dropped support for v2 keys.
pub(crate) fn lacks_them(release: Release) -> bool {
    release.has(Rule::CHECKS_STORAGE_VERSION)
}

/// Lists the v2 keys that a repair for such a release discards.
pub(crate) fn lost(directory: &DataDir) -> Option<Phrase> {
    let keys = keys(directory);
    let named = named(&keys, LISTED)?;
    Some(say!("{} v2 keys, which etcd 3.6 and later do not support: {named}", keys.len()))
}

/// Advice for a release that rejects v2 keys or requests.
pub(super) fn advice(directory: &DataDir, release: Release) -> Advice {
    if etcd_2::is_one(directory) {
        return Advice::new(OF_ETCD_2, MIGRATE);
    }
    let last = release.line_before().unwrap_or(release);
    let until = text!("Upgrade when `etcdutl check v2store` finds nothing");
    let (cause, remedy) = match top(&keys(directory)) {
        Some(keys) => (
            say!("found v2 keys ({keys}), which etcd 3.6 and later do not support"),
            say!(
                "start etcd {last} with --enable-v2 --snapshot-count=1. Copy the v2 keys that you need, remove \
                 them all (`ETCDCTL_API=2 etcdctl rm --recursive KEY`), then write a few other keys to trigger a \
                 snapshot. {until}"
            ),
        ),
        None => (
            say!("the WAL has v2 requests, which etcd 3.6 and later do not support"),
            say!(
                "start etcd {last} with --snapshot-count=1 and write a few keys to trigger a snapshot. {until}"
            ),
        ),
    };
    Advice::new(cause, remedy)
}

/// Advice for a release that cannot decode the v2 entries with which a 3.4 or 3.5 member publishes itself.
pub(super) fn advice_on_entry(directory: &DataDir, release: Release) -> Advice {
    let last = Release::newest_of("3.6").expect("a known release");
    if !keys(directory).is_empty() {
        return advice(directory, last);
    }
    Advice::new(
        say!("the WAL has a v2 entry after its last snapshot, which etcd {release} cannot decode"),
        say!(
            "start etcd {last} with --snapshot-count=1 and write a few keys to trigger a snapshot"
        ),
    )
}

/// Lists the top-level directories of the keys, such as `/app, /jobs`.
fn top(keys: &SharedSet<String>) -> Option<Phrase> {
    let first = |path: &str| path[1..].find('/').map_or(path.len(), |at| at + 1);
    let found: SharedSet<String> = keys.iter().map(|path| path[..first(path)].into()).collect();
    named(&found, SHOWN)
}

/// Names the first few paths, and how many more there are.
fn named(paths: &SharedSet<String>, shown: usize) -> Option<Phrase> {
    let more = paths.len().saturating_sub(shown);
    let mut named: Vec<Phrase> =
        paths.iter().take(shown).map(|path| excerpt(path.as_bytes()).into()).collect();
    named.extend((more > 0).then(|| say!("list" => "{more} more")));
    (!named.is_empty()).then(|| Phrase::list(named))
}
