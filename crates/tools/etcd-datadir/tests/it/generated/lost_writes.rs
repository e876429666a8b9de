//! Lost page writes: any subset of the pages that the last commits wrote keeps its old contents.

use std::collections::BTreeMap;

use bytes::Bytes;
use etcd::proto::mvccpb;
use etcd::request::KeyValue;
use etcd_datadir::{DataFile, RepairError, Repaired};
use prost::Message as _;

use super::Random;
use super::history::Truth;
use super::proofs::check_alone;
use super::rules::{is_tombstone, main_of};
use crate::fixtures::{DB, listed, transaction, with_old_pages};
use crate::machine::directory;

type Keys = BTreeMap<Bytes, KeyValue>;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Loss {
    /// The meta page was not written either. Every crash can leave this, and it is no damage.
    Interrupted,
    OneCommit,
    SeveralCommits,
}

fn any_loss(random: &mut Random) -> Loss {
    random.pick(&[Loss::Interrupted, Loss::OneCommit, Loss::OneCommit, Loss::SeveralCommits])
}

fn several_commits(_: &mut Random) -> Loss {
    Loss::SeveralCommits
}

pub(super) fn true_keys(truth: &Truth, revision: i64) -> Keys {
    let mut keys = Keys::new();
    for (name, written) in truth.rows.iter().take_while(|(name, _)| main_of(name) <= revision) {
        let mvccpb::KeyValue { key, create_revision, mod_revision, version, value, lease } =
            mvccpb::KeyValue::decode(written.row.clone()).unwrap();
        let row = KeyValue { key, create_revision, mod_revision, version, value, lease };
        _ = if is_tombstone(name) {
            keys.remove(&row.key)
        } else {
            keys.insert(row.key.clone(), row)
        };
    }
    keys
}

/// Returns `None` if the history has no record of the commit before.
pub(super) fn damaged(truth: &Truth, loss: Loss, random: &mut Random) -> Option<Vec<DataFile>> {
    let mut files = truth.files.clone();
    let db = files.iter_mut().find(|file| file.path == DB).unwrap();
    let commits = if loss == Loss::SeveralCommits { random.pick(&[2, 3, 4]) } else { 1 };
    let before =
        truth.databases.iter().rfind(|old| transaction(old) + commits == transaction(db))?;
    *db = with_old_pages(db, before, |page| {
        if page < 2 { loss == Loss::Interrupted } else { random.one_in(2) }
    });
    // A server writes a snapshot only after the commit has returned.
    let is_possible = loss != Loss::Interrupted || directory(files.clone()).state().is_ok();
    is_possible.then_some(files)
}

/// For fixed seeds, and for an interrupted commit: the result is exact, or names its losses.
pub(super) fn check(
    truth: &Truth,
    served: i64,
    loss: Loss,
    files: Vec<DataFile>,
) -> Result<(), String> {
    super::keep(&files);
    let input = directory(files);
    let found = input.verify(None);
    if loss == Loss::Interrupted && !found.is_clean() {
        return Err(format!("a false finding: {found:?}"));
    }
    let repaired = match input.repair(None, 0, Vec::new()) {
        Err(
            RepairError::Empty | RepairError::NothingLeft { .. } | RepairError::RowsAhead { .. },
        ) if loss == Loss::SeveralCommits => {
            return Ok(());
        }
        other => other.map_err(|error| format!("refused: {error}"))?,
    };
    let Repaired { files, keys, done, discarded, warnings, .. } = repaired;
    let output = directory(files);
    let again = output.verify(None);
    // Only the lost pages may have shown a follower that its last entries are committed. Its WAL keeps them.
    let is_behind = again.quorum.is_some_and(|quorum| quorum.uncommitted.is_some());
    let right = true_keys(truth, if is_behind { again.revision().unwrap() } else { served });
    let kept: Keys = listed(&output, 0).into_iter().map(|row| (row.key.clone(), row)).collect();
    let said = [discarded.concat(), warnings.concat()].concat();
    let has_other_value =
        |key: &&Bytes| kept.get(*key).map(|row| &row.value) != Some(&right[*key].value);
    let is_unnamed = |key: &&Bytes| !said.contains(str::from_utf8(key).unwrap());
    let unnamed: Vec<_> = right.keys().filter(has_other_value).filter(is_unnamed).collect();
    let is_exact = kept == right && discarded.is_empty();
    let holds = match loss {
        Loss::Interrupted => is_exact && !said.contains("key/"),
        Loss::OneCommit => is_exact || (unnamed.is_empty() && said.contains("the WAL fits both")),
        Loss::SeveralCommits => {
            let is_named = unnamed.is_empty() && said.contains("check these keys");
            again.revision() <= Some(served) && (is_exact || is_named || !discarded.is_empty())
        }
    };
    if holds && again.is_clean() && keys == kept.len() {
        return Ok(());
    }
    let (revision, damage) = (again.revision(), again.damage);
    Err(format!(
        "{unnamed:?} at {revision:?} of {served}: {done:?} {discarded:?} {warnings:?} {damage:?}"
    ))
}

#[test]
fn generated_lost_page_writes_give_no_false_proof() {
    super::check_histories(0..reference::by_tier(60, 1000), |truth, served, random| {
        let loss = any_loss(random);
        let files = damaged(truth, loss, random)?;
        Some(if loss == Loss::Interrupted {
            check(truth, served, loss, files).map(|()| true)
        } else {
            check_alone(truth, files)
        })
    })
    .assert_exact(98, 97);
}

#[test]
fn generated_lost_writes_of_several_commits_give_no_false_proof() {
    super::check_histories(0..reference::by_tier(30, 1000), |truth, _, random| {
        Some(check_alone(truth, damaged(truth, Loss::SeveralCommits, random)?))
    })
    .assert_exact(98, 95);
}

/// The history and the damaged files of one seed.
fn case(seed: u64, choose: fn(&mut Random) -> Loss) -> (Truth, Vec<DataFile>) {
    let (truth, random) = (Truth::new(seed / super::CASES_PER_HISTORY), &mut Random::new(!seed));
    let files = damaged(&truth, choose(random), random).unwrap();
    (truth, files)
}

/// Requires a finding, and as good a result as after the loss of one commit.
fn assert_undone(seeds: &[u64], choose: fn(&mut Random) -> Loss) {
    for &seed in seeds {
        let (truth, files) = case(seed, choose);
        let served = directory(truth.files.clone()).verify(None).revision().unwrap();
        assert!(!directory(files.clone()).verify(None).is_clean(), "seed {seed}");
        assert_eq!(check(&truth, served, Loss::OneCommit, files), Ok(()), "seed {seed}");
    }
}

#[test]
fn generated_lost_writes_rows_ahead_of_the_index_are_written_once() {
    assert_undone(&[2220, 911_407], any_loss);
    assert_undone(&[120, 460, 699, 991, 900_171], several_commits);
}

#[test]
fn generated_lost_writes_rows_behind_the_index_are_completed() {
    assert_undone(&[870_052], any_loss);
    assert_undone(&[168, 243, 410, 586, 910_400], several_commits);
}

#[test]
fn generated_lost_writes_a_tree_that_ends_before_its_compaction_is_not_intact() {
    assert_undone(&[900_067, 900_147, 901_481], several_commits);
}

#[test]
fn generated_lost_writes_rows_that_end_before_an_unfinished_compaction_are_completed() {
    assert_undone(&[770_358], several_commits);
}

/// The member had just received a snapshot, so its WAL begins after the index in the old root page.
#[test]
fn generated_lost_writes_a_root_from_before_the_wal_gives_way_to_the_previous_commit() {
    assert_undone(&[744_122, 744_125, 744_126], any_loss);
}

/// Repeated values make a wrong tree fit its last entries. Only a row in a free page, or a compacted row, contradicts it.
#[test]
fn generated_lost_writes_a_tree_that_fits_only_repeated_values_is_not_intact() {
    assert_undone(&[732_150, 732_151, 732_155, 732_158], several_commits);
    assert_reported(731_003);
}

#[test]
fn generated_lost_writes_rows_behind_the_index_are_reported_if_several_entries_fit_them() {
    assert_reported(742_649);
}

/// Requires a finding, and a result that is exact or names its losses.
fn assert_reported(seed: u64) {
    let (truth, files) = case(seed, several_commits);
    let served = directory(truth.files.clone()).verify(None).revision().unwrap();
    assert!(!directory(files.clone()).verify(None).is_clean(), "seed {seed}");
    assert_eq!(check(&truth, served, Loss::SeveralCommits, files), Ok(()), "seed {seed}");
}

#[test]
fn generated_lost_writes_rows_ahead_of_a_gap_are_refused_with_advice() {
    let (_, files) = case(900_310, several_commits);
    let error = directory(files).repair(None, 0, Vec::new()).unwrap_err();
    assert!(matches!(error, RepairError::RowsAhead { .. }), "{error}");
    assert!(error.to_string().contains("pass the newest backup"), "{error}");
}

#[test]
fn generated_lost_writes_compacted_rows_that_leave_no_gap_are_reported() {
    let (_, files) = case(910_587, several_commits);
    let discarded = directory(files).repair(None, 0, Vec::new()).unwrap().discarded;
    assert!(discarded.concat().contains("revisions 2 to 92"), "{discarded:?}");
}
