//! Implements `verify`, which predicts whether real etcd starts with a directory and looks for damage in it.
//!
//! These are separate questions, because a server can start despite a hole in the WAL or a flipped bit in a page.
//! [`boot`] follows the startup of a given release and produces the verdict and the server's message. The other modules
//! check every record against its checksum, every page, and every revision against its predecessors and the WAL. Their
//! findings are `damage`. Data that startup drops silently is `lost`.
//!
//! A report without findings can still miss a loss. bbolt's data pages have no checksums, so an old page or a changed value
//! can look intact if the WAL is incomplete.
//!
//! The result depends only on the input bytes. Verification terminates without a panic on any input.

mod advice;
mod against_log;
mod against_replay;
pub(super) mod api_2;
mod backend;
mod bit;
mod boot;
mod bucket_pair;
mod buckets;
mod compaction;
mod files;
mod grammar;
mod log_damage;
mod lost;
mod mapped;
mod membership;
mod pages;
mod reading;
mod replaced;
mod revisions;
pub(crate) mod sequence;
pub(crate) mod stale;
mod walk;

use advice::Cause;
use phrase::{Phrase, say, text};

use crate::matching::two_histories;
use crate::read::ignored;
use crate::read::kind::SNAP_DIRECTORY;
use crate::read::whole_history::mix_warning;
use crate::{DamageAt, DamageKind, DataDir, Kind, Served, State, Verification};

use crate::read::release::{Release, newest_among};
pub(super) use advice::{USE_BACKUP, is_harmful};
pub(super) use against_log::Coverage;
pub(super) use bucket_pair::InvalidRow;
use etcd::release::Rule;
pub(super) use files::{cut_off_entries, is_cut_short, is_stray};
pub(super) use log_damage::{Break, Flip, Scan, scan};
use pages::PageCheck;
pub(super) use revisions::alarm_warning;

/// The fatal error with which a server exits.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct FatalExit {
    reason: Phrase,
    file: Option<String>,
    offset: Option<u64>,
    /// The cause, if more is known than the message says.
    cause: Option<Cause>,
}

impl FatalExit {
    fn new(reason: impl Into<Phrase>) -> FatalExit {
        FatalExit { reason: reason.into(), file: None, offset: None, cause: None }
    }

    fn at(reason: impl Into<Phrase>, offset: u64) -> FatalExit {
        FatalExit { offset: Some(offset), ..FatalExit::new(reason) }
    }

    /// A read past the end of the mapped file.
    fn bus_error(offset: u64) -> FatalExit {
        let reason = "fatal error: fault (unexpected fault address, SIGBUS: bus error)";
        FatalExit::at(reason, offset)
    }

    /// Sets the file, unless it is already set.
    fn in_file(mut self, file: &str) -> FatalExit {
        self.file.get_or_insert_with(|| file.into());
        self
    }

    fn placed(self, file: &str, offset: u64) -> FatalExit {
        FatalExit { file: Some(file.into()), offset: Some(offset), ..self }
    }

    /// Sets the location to a WAL entry.
    fn at_entry(self, directory: &DataDir, entry: &raft::Entry) -> FatalExit {
        match directory.place_of_entry(entry.index) {
            Some((file, offset)) => self.placed(&file, offset),
            None => self,
        }
    }

    fn because(self, cause: Cause) -> FatalExit {
        FatalExit { cause: Some(cause), ..self }
    }

    fn place(&self) -> Option<(&str, u64)> {
        Some((self.file.as_deref()?, self.offset?))
    }
}

/// Verifies a directory for `release`, or else for the release line that wrote it. The files do not show the patch
/// release, so unless `is_patch_known`, data that only later patches lose counts as lost.
pub(super) fn verify(
    directory: &DataDir,
    release: Option<Release>,
    is_patch_known: bool,
) -> Verification {
    verify_with_suspect(directory, release, is_patch_known).0
}

/// Also returns the warning that names the keys whose values may be damaged.
pub(super) fn verify_with_suspect(
    directory: &DataDir,
    release: Option<Release>,
    is_patch_known: bool,
) -> (Verification, Option<Phrase>) {
    let versions = crate::read::wal::versions(directory);
    let release = release.unwrap_or_else(|| newest_among(&versions));
    let loses_replaced_keys = !is_patch_known || release.has(Rule::LOSES_REPLACED_KEYS);
    let (mut found, suspect) = match directory.kind() {
        Kind::Etcd => {
            let (mut found, suspect) = member(directory, release, loses_replaced_keys);
            found.warnings.extend(release.skipped_since(&versions));
            (found, suspect)
        }
        Kind::EtcdSnapshot | Kind::Bbolt => {
            (pages::file(directory, release, loses_replaced_keys), None)
        }
    };
    if let Some(deltas) = ignored::deltas(directory) {
        found.lost.push(deltas);
        found.advice.get_or_insert_with(advice::on_deltas);
    }
    found.not_checked.extend(ignored::others(directory));
    (found, suspect)
}

fn member(
    directory: &DataDir,
    release: Release,
    loses_replaced_keys: bool,
) -> (Verification, Option<Phrase>) {
    let (mut found, boot, facts) = findings(directory, release);
    found.advice = advice::on_member(directory, release, &boot, &found);
    if boot.state.is_some()
        && found.damage.iter().all(|damage| damage.kind != DamageKind::OtherStore)
    {
        let (state, from) = (boot.state.as_ref(), facts.first_replacing);
        replaced::check(directory, state, from, loses_replaced_keys, &mut found);
    }
    (found, facts.suspect)
}

/// What the checks of a member's database found besides damage.
struct DatabaseFacts {
    /// No earlier transaction deletes a key and puts it again.
    first_replacing: i64,
    suspect: Option<Phrase>,
}

/// Checks a member's directory, without giving advice.
fn findings(directory: &DataDir, release: Release) -> (Verification, boot::Boot, DatabaseFacts) {
    let path = format!("{SNAP_DIRECTORY}db");
    let walked = PageCheck::over(directory, &path);
    let mut boot = boot::boot(directory, release, walked.as_ref().map(PageCheck::is_whole));
    let scan = log_damage::scan(directory.segments());
    let mut found = Verification {
        verdict: boot.verdict(),
        reason: boot.reason(),
        damage: files::check(directory, &scan),
        served: boot.served.map(Served::Revision),
        quorum: boot.quorum,
        ..Verification::new(release.to_string())
    };
    found.damage.extend(scan.damage.iter().cloned());
    let opened = boot.opened.take();
    let backend =
        walked.and_then(|walked| pages::check(directory, &walked, opened, &mut found.damage));
    let mut first_replacing = 0;
    let covered = backend.map(|contents| {
        first_replacing = revisions::check(&path, &contents, &mut found);
        against_log::check(directory, &path, &contents, release, &mut found)
    });
    stale::check(directory, &path, &mut found);
    let Coverage { ranges, suspect } = covered.unwrap_or_default();
    let suspect = suspect.warning();
    found.lost = lost::lost(directory, &boot, &scan, &ranges, &mut found.not_checked);
    found.warnings.extend(suspect.clone());
    found.warnings.extend(membership::warnings(directory, release));
    found.warnings.extend(log_warning(directory));
    found.warnings.extend(cut_off_entries(directory));
    found.warnings.extend(files::warnings(directory));
    found.warnings.extend(two_histories::doubt(directory));
    found.warnings.extend(boot.state.as_ref().into_iter().flat_map(State::permission_warnings));
    found.warnings.extend(learner_warning(&boot));
    found.warnings.extend(forced_start_warning(&boot, release));
    if let Some(exit) = boot.died.as_ref().filter(|exit| exit.cause.is_none()) {
        name_death(exit, &mut found.damage);
    }
    ordered::sort_by(&mut found.damage, |a, b| (&a.file, a.offset).cmp(&(&b.file, b.offset)));
    found.not_checked.extend(newer(release));
    (found, boot, DatabaseFacts { first_replacing, suspect })
}

/// Warns that `--force-new-cluster`, the usual recovery from quorum loss, does not work for a learner.
fn learner_warning(boot: &boot::Boot) -> Option<Phrase> {
    let message = text!(
        "this member is a learner, so --force-new-cluster panics (removed all voters). If all voters are lost, use \
         `quorarium export` to make it the only voter of a new directory"
    );
    boot.quorum.filter(|quorum| quorum.is_learner).map(|_| message.into())
}

/// Warns that `--force-new-cluster` can destroy a WAL that ends before the database. The files do not show the patch
/// release, so the warning names the releases.
fn forced_start_warning(boot: &boot::Boot, release: Release) -> Option<Phrase> {
    let (applied, _) = boot.backend.as_ref()?;
    let last = boot.read.as_ref()?.entries.last().map_or(boot.snapshot.index, |entry| entry.index);
    let message = text!(
        "the database is ahead of the WAL, so do not start etcd with --force-new-cluster. 3.5.22 to 3.5.35, 3.6.1 to \
         3.6.16 and 3.7.0 to 3.7.3 can panic and leave an unreadable WAL, and later releases refuse to start. Run \
         `quorarium repair` first"
    );
    let raises_commit = release.last_patch().has(Rule::FORCED_CLUSTER_KEEPS_APPLIED);
    (*applied > last && raises_commit).then(|| message.into())
}

/// Warns about a WAL that is in a separate directory or belongs to an earlier store.
fn log_warning(directory: &DataDir) -> Option<Phrase> {
    if let Some(folder) = directory.log_folder() {
        return Some(say!("the WAL is in {folder}: start etcd with --wal-dir"));
    }
    mix_warning(directory).map(Phrase::from)
}

/// What stays unchecked if a member's data is proved or confirmed.
pub(super) fn beyond_proof(directory: &DataDir, release: &str) -> Vec<Phrase> {
    release.parse().ok().and_then(newer).into_iter().chain(ignored::others(directory)).collect()
}

/// Notes that a release is newer than the known rules.
fn newer(release: Release) -> Option<Phrase> {
    let judged_as = release.judged_as()?;
    Some(say!("changes in etcd {release}: the rules of {judged_as} were used"))
}

/// The state that `release` serves from a member's directory, if it starts and can read all its keys.
pub(super) fn served_state(directory: &DataDir, release: Release) -> Option<State> {
    let boot = (directory.kind() == Kind::Etcd).then(|| boot::boot(directory, release, None))?;
    boot.state.filter(|_| boot.died.is_none() && boot.deadly.count == 0)
}

/// Returns the findings for one backend, and what the WAL covers.
pub(super) fn backend_damage(
    directory: &DataDir,
    path: &str,
    release: Release,
) -> (Verification, Coverage) {
    let mut found = Verification::new(release.to_string());
    let walked = PageCheck::over(directory, path);
    let contents =
        walked.and_then(|walked| pages::check(directory, &walked, None, &mut found.damage));
    let covered = contents.map(|contents| {
        revisions::check(path, &contents, &mut found);
        against_log::check(directory, path, &contents, release, &mut found)
    });
    stale::check(directory, path, &mut found);
    if covered.is_none() {
        let reason = text!("its pages are damaged");
        found.not_checked.push(say!("whether the database matches the WAL: {reason}"));
    }
    (found, covered.unwrap_or_default())
}

/// Reports the location at which the server exits as damage, unless another finding covers it.
fn name_death(exit: &FatalExit, damage: &mut Vec<DamageAt>) {
    let Some((file, offset)) = exit.place() else { return };
    let is_named = |known: &DamageAt| {
        known.file == file
            && (known.offset..=known.offset.saturating_add(known.length)).contains(&offset)
    };
    if !damage.iter().any(is_named) {
        let record = text!("where etcd exits");
        damage.push(DamageAt::new(file, (offset, 0), DamageKind::Fatal, record, &exit.reason));
    }
}
