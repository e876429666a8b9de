//! What a server makes of a directory, and what is wrong with it.
//!
//! Two questions that have different answers. [`boot`] follows a real server of a given release
//! step by step and comes to its verdict and its message: servers believe much, and a hole in the
//! log or a bit in a page does not keep them from starting. The other modules read everything and
//! believe nothing: each record with its checksum, each page, each revision beside the ones before
//! it and, where the log goes back to the beginning, beside what the log says. What they find is
//! `damage`; what a boot drops without a word is `lost`.
//!
//! Everything is a function of bytes. It ends on any bytes, and panics on none.

mod advice;
mod against_log;
pub(super) mod api_2;
mod backend;
mod bit;
mod boot;
mod bucket_pair;
mod buckets;
mod compaction;
mod divergence;
mod files;
mod grammar;
mod log_damage;
mod lost;
mod mapped;
mod membership;
mod pages;
mod reading;
mod release;
mod replaced;
mod revisions;
mod walk;

use advice::Cause;
use phrase::{Phrase, say, text};

use super::kind::SNAP_DIRECTORY;
use super::request::v2_request;
use super::whole_history::mix_warning;
use super::{
    DamageAt, DamageKind, DataDir, Kind, Served, State, Verification, ignored, two_histories,
};

pub(super) use advice::is_harmful;
pub(super) use against_log::{Told, made};
pub(super) use bucket_pair::Flaw;
pub(super) use divergence::{Beside, Parting, is_a_bit_away, last_told};
pub(super) use files::{is_cut_short, is_stray};
pub(super) use log_damage::{Flip, Scan, resync, resync_budget, scan};
use pages::Walked;
pub(super) use release::Rule;
pub use release::{Release, UnknownRelease};
pub(super) use revisions::{alarm_warning, excerpt};

/// A server's last words.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Dies {
    reason: Phrase,
    file: Option<String>,
    offset: Option<u64>,
    /// Why, where more is known than the words say.
    cause: Option<Cause>,
}

impl Dies {
    fn new(reason: impl Into<Phrase>) -> Dies {
        Dies { reason: reason.into(), file: None, offset: None, cause: None }
    }

    fn at(reason: impl Into<Phrase>, offset: u64) -> Dies {
        Dies { offset: Some(offset), ..Dies::new(reason) }
    }

    /// What is read lies behind the end of the file.
    fn bus_error(offset: u64) -> Dies {
        let reason = "fatal error: fault (unexpected fault address, SIGBUS: bus error)";
        Dies::at(reason, offset)
    }

    /// Names the file, unless it is known.
    fn in_file(mut self, file: &str) -> Dies {
        self.file.get_or_insert_with(|| file.into());
        self
    }

    fn placed(self, file: &str, offset: u64) -> Dies {
        Dies { file: Some(file.into()), offset: Some(offset), ..self }
    }

    /// Says at which entry of the log it happens.
    fn at_entry(self, directory: &DataDir, entry: &raft::Entry) -> Dies {
        match directory.place_of_entry(entry.index) {
            Some((file, offset)) => self.placed(&file, offset),
            None => self,
        }
    }

    fn because(self, cause: Cause) -> Dies {
        Dies { cause: Some(cause), ..self }
    }

    fn place(&self) -> Option<(&str, u64)> {
        Some((self.file.as_deref()?, self.offset?))
    }
}

/// Verifies a directory as a server of a release would meet it; without one, of the release that
/// wrote it as far as the files tell. They do not show the patch: unless that is known, what only later patches lose
/// counts as lost.
pub(super) fn verify(
    directory: &DataDir,
    release: Option<Release>,
    is_patch_known: bool,
) -> Verification {
    let versions = super::inspect::versions(directory);
    let release = release.unwrap_or_else(|| newest_among(&versions));
    let loses_replaced_keys = !is_patch_known || release.has(Rule::LosesReplacedKeys);
    let mut found = match directory.kind() {
        Kind::Etcd => {
            let mut found = member(directory, release, loses_replaced_keys);
            found.warnings.extend(release.skipped_since(&versions));
            found
        }
        Kind::EtcdSnapshot | Kind::Bbolt => pages::file(directory, release, loses_replaced_keys),
    };
    found.lost.extend(ignored::deltas(directory));
    found.not_checked.extend(ignored::others(directory));
    found
}

fn member(directory: &DataDir, release: Release, loses_replaced_keys: bool) -> Verification {
    let path = format!("{SNAP_DIRECTORY}db");
    let walked = Walked::over(directory, &path);
    let mut boot = boot::boot(directory, release, walked.as_ref().map(Walked::is_whole));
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
    let told = backend.map(|contents| {
        first_replacing = revisions::check(&path, &contents, &mut found.damage);
        found.warnings.extend(revisions::warnings(&contents));
        let Verification { damage, not_checked, .. } = &mut found;
        against_log::check(directory, &path, &contents, release, damage, not_checked)
    });
    found.lost =
        lost::lost(directory, &boot, &scan, &told.unwrap_or_default(), &mut found.not_checked);
    found.warnings.extend(membership::warnings(directory, release));
    found.warnings.extend(log_warning(directory));
    found.warnings.extend(two_histories::doubt(directory));
    found.warnings.extend(boot.state.as_ref().and_then(State::permission_warning));
    found.warnings.extend(learner_warning(&boot));
    if let Some(dies) = boot.died.as_ref().filter(|dies| dies.cause.is_none()) {
        name_death(dies, &mut found.damage);
    }
    ordered::sort_by(&mut found.damage, |a, b| (&a.file, a.offset).cmp(&(&b.file, b.offset)));
    found.not_checked.extend(newer(release));
    found.not_checked.extend(api_2_in_log(&boot, release));
    found.advice = advice::on_member(directory, release, &boot, &found);
    if boot.state.is_some()
        && found.damage.iter().all(|damage| damage.kind != DamageKind::OtherStore)
    {
        replaced::check(
            directory,
            boot.state.as_ref(),
            first_replacing,
            loses_replaced_keys,
            &mut found,
        );
    }
    found
}

/// Warns that etcd's usual way back from a lost majority does not work for a learner.
fn learner_warning(boot: &boot::Boot) -> Option<Phrase> {
    let words = text!(
        "this member is a learner, so --force-new-cluster panics (removed all voters). If all voters are lost, use \
         `quorarium export` to make it the only voter of a new directory"
    );
    boot.quorum.filter(|quorum| quorum.is_learner).map(|_| words.into())
}

/// Warns of a log that is not where a server looks for it, or not that of the store.
fn log_warning(directory: &DataDir) -> Option<Phrase> {
    if let Some(folder) = directory.log_folder() {
        return Some(say!("the WAL is in {folder}: start etcd with --wal-dir"));
    }
    mix_warning(directory).map(Phrase::from)
}

/// Says that the first patches of 3.7 may panic on what 3.6 still translates. No such server was tried.
fn api_2_in_log(boot: &boot::Boot, release: Release) -> Option<Phrase> {
    let entries = &boot.read.as_ref()?.entries;
    let is_there = release.has(Rule::StartsWithoutSnapFiles)
        && entries.iter().any(|entry| v2_request(entry).is_some_and(|it| !it.path.is_empty()));
    let words = text!(
        "v2 entries in the WAL, which may make 3.7.0 and 3.7.1 panic: let 3.6 take a snapshot first"
    );
    is_there.then(|| words.into())
}

/// Says that a release is newer than the rules that are known.
fn newer(release: Release) -> Option<Phrase> {
    let judged_as = release.judged_as()?;
    Some(say!("changes in etcd {release}: the rules of {judged_as} were used"))
}

/// What is wrong with a backend, beside the log too, and what the log tells of it; adds what could not be
/// checked.
pub(super) fn backend_damage(
    directory: &DataDir,
    path: &str,
    release: Release,
    not_checked: &mut Vec<Phrase>,
) -> (Vec<DamageAt>, Vec<Told>) {
    let mut damage = Vec::new();
    let walked = Walked::over(directory, path);
    let contents = walked.and_then(|walked| pages::check(directory, &walked, None, &mut damage));
    let told = contents.map(|contents| {
        revisions::check(path, &contents, &mut damage);
        against_log::check(directory, path, &contents, release, &mut damage, not_checked)
    });
    (damage, told.unwrap_or_default())
}

/// The place at which a server exits is damaged, even if nothing else found it.
fn name_death(dies: &Dies, damage: &mut Vec<DamageAt>) {
    let Some((file, offset)) = dies.place() else { return };
    let is_named = |known: &DamageAt| {
        known.file == file
            && (known.offset..=known.offset.saturating_add(known.length)).contains(&offset)
    };
    if !damage.iter().any(is_named) {
        let record = text!("where etcd exits");
        damage.push(DamageAt::new(file, (offset, 0), DamageKind::Fatal, record, &dies.reason));
    }
}

/// The release that wrote a directory, by its cluster's version.
pub(super) fn release_of(directory: &DataDir) -> Release {
    newest_among(&super::inspect::versions(directory))
}

fn newest_among(versions: &[String]) -> Release {
    let known = versions.iter().filter_map(|version| Release::of_cluster_version(version));
    known.max().unwrap_or(Release::DEFAULT)
}
