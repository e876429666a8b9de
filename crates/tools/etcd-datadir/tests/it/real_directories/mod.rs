//! Checks `verify` and `repair` on directories that real etcd 3.4 and 3.5 write from seeded requests.
//!
//! `SEEDS=0..500` selects the directories. A seed determines the requests, but not what a killed server has committed to
//! its database. The files of a failing seed therefore stay in Cargo's temporary directory.

mod host;
mod proofs;
mod workload;
mod writer;

use etcd_datadir::{DataDir, Release, Verdict};
use reference::Etcd;

use self::host::Host;
use self::writer::Written;
use crate::fixtures::{DB, with_old_pages};
use crate::machine::directory;
use crate::real::requests::RequestGenerator;

type Check = fn(&Host, &Written) -> Result<(), String>;

fn require(holds: bool, violation: impl FnOnce() -> String) -> Result<(), String> {
    if holds { Ok(()) } else { Err(violation()) }
}

fn has_no_finding(source: &DataDir, release: Option<Release>) -> Result<(), String> {
    let found = source.verify(release);
    // In a later term, a wrong replay passes for a WAL that was truncated.
    let has_parted = found.not_checked.iter().any(|what| what.contains("different history"));
    let is_suspicious = found.warnings.iter().any(|warning| !is_expected(warning));
    let is_fine = found.verdict == Verdict::Boots && found.is_clean();
    require(is_fine && !has_parted && !is_suspicious, || {
        format!("verify as {release:?}: {found:?}")
    })
}

/// Whether a warning is about an unapplied request whose outcome depends on the patch release, or about
/// the low `--max-wals` of these servers.
fn is_expected(warning: &phrase::Phrase) -> bool {
    ["the WAL grants a permission", "the WAL has unapplied transactions", "--max-wals"]
        .into_iter()
        .any(|start| warning.contains(start))
}

fn check_undamaged(host: &Host, written: &Written) -> Result<(), String> {
    let (source, truth) = (directory(written.files.clone()), &written.truth);
    has_no_finding(&source, None)?;
    has_no_finding(&source, Some(host.release()))?;
    let revision = source.verify(Some(host.release())).revision();
    require(revision == Some(truth.revision), || format!("verify: {revision:?}, etcd: {truth:?}"))?;
    let repaired = source.repair(None, 0, Vec::new()).map_err(|error| error.to_string())?;
    require(repaired.discarded.is_empty(), || format!("discarded {:?}", repaired.discarded))?;
    let served = host.serve(&repaired.files);
    require(served == *truth, || format!("repaired: {served:?}, original: {truth:?}"))?;
    require(!repaired.warnings.concat().contains("these keys"), || {
        format!("{:?}", repaired.warnings)
    })?;
    // A bump rebuilds the database, where the repair above only copies it.
    let rebuilt =
        source.repair(Some(host.release()), 1, Vec::new()).map_err(|error| error.to_string())?;
    let served = host.serve(&rebuilt.files);
    let is_same = served.keys == truth.keys && served.revision == truth.revision + 1;
    require(is_same && rebuilt.discarded.is_empty(), || {
        format!("rebuilt: {:?} {:?}", rebuilt.done, rebuilt.discarded)
    })?;
    let earlier = directory(vec![written.earlier_db.at("db".into())]).verify(None);
    let is_before = earlier.revision().is_some_and(|revision| revision < truth.revision);
    require(earlier.is_clean() && is_before, || format!("the earlier database: {earlier:?}"))
}

/// Loses random subsets of the page writes since the earlier database.
fn check_lost_writes(host: &Host, written: &Written) -> Result<(), String> {
    let mut draw = RequestGenerator::new(written.truth.revision.unsigned_abs());

    for trial in 0..4 {
        let mut files = written.files.clone();
        let db = files.iter_mut().find(|file| file.path == DB).unwrap();
        *db = with_old_pages(db, &written.earlier_db, |page| page >= 2 && draw.chance(2 + trial));

        let repaired = directory(files.clone())
            .repair(Some(host.release()), 0, Vec::new())
            .map_err(|error| error.to_string())?;
        let served = host.serve(&repaired.files);

        let is_reported = !repaired.proof.is_confirmed();
        require(served == written.truth || is_reported, || {
            let kept = host.keep(&format!("damaged-{}", written.truth.hash), &files);
            format!(
                "{}: revision {} of {}: {:?} {:?}",
                kept.display(),
                served.revision,
                written.truth.revision,
                repaired.done,
                repaired.warnings
            )
        })?;
    }
    Ok(())
}

/// Runs a check on the directory of each seed. `name` must be unique among the tests.
fn campaign(etcd: Option<Etcd>, name: &str, check: Check) {
    let Some(etcd) = etcd else { return };
    let host = Host::new(etcd, name);
    let failure = |seed| {
        let written = Written::new(&host, seed, false);
        let violation = check(&host, &written).err()?;
        let kept = host.keep(&format!("seed-{seed}"), &written.files);
        Some(format!("seed {seed}: {violation}\n  {:?}\n  {}", written.plan, kept.display()))
    };
    let failures: Vec<String> = reference::range("SEEDS", 0..12).filter_map(failure).collect();
    assert!(failures.is_empty(), "{} seeds failed:\n{}", failures.len(), failures.join("\n"));
}

#[test]
#[ignore = "long tier: needs a real etcd"]
fn real_3_4_directories_get_no_finding_and_keep_their_hash_in_a_repair() {
    campaign(Etcd::v3_4(), "undamaged", check_undamaged);
}

#[test]
#[ignore = "long tier: needs a real etcd"]
fn real_3_5_directories_get_no_finding_and_keep_their_hash_in_a_repair() {
    campaign(Etcd::v3_5(), "undamaged", check_undamaged);
}

#[test]
#[ignore = "long tier: needs a real etcd"]
fn real_directories_with_lost_page_writes_keep_their_hash_or_are_not_proved() {
    campaign(Etcd::v3_4(), "lost-writes", check_lost_writes);
    campaign(Etcd::v3_5(), "lost-writes", check_lost_writes);
}
