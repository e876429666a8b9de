//! Compares the results of `verify`, `repair` and `export` with the truth.
//!
//! 1. The output has every transaction that intact files reach without a gap, and no node is rolled back.
//! 2. Every value in the output was written by its transaction, or a warning names its node.
//! 3. What is reported as lost is lost, and what is lost is reported.
//! 4. An undamaged directory gets no finding, and `verify` accepts the output of `repair` and `export`.
//! 5. Advice never loses more than `repair` does ([`super::advice`]).
//! 6. A proved or intact tree is the true tree at its zxid. An undamaged directory is intact, and is proved only if its
//!    log has every transaction.

use std::collections::BTreeSet;

use files::report::{Proof, Served, Status, Through, Verdict, Verification};
use files::{DataFile, NewFiles};
use phrase::Phrase;
use zookeeper::Zxid;
use zookeeper::database::Files;
use zookeeper_datadir::{DataDir, Release, RepairError};

use super::damage::CORRUPT;
use super::evidence::{Evidence, is_log, is_snapshot, zxid};
use super::history::{History, Nodes, nodes};
use super::{Dice, Folder, Violation, advice, data_files};

/// Fails with a message unless a condition holds.
macro_rules! require {
    ($holds:expr, $($message:tt)*) => {
        let holds: bool = $holds;
        if !holds {
            return Err(format!($($message)*));
        }
    };
}
pub(super) use require;

/// What a server has after it starts from some files.
#[derive(Debug, PartialEq)]
pub(super) struct Started {
    pub(super) last: Zxid,
    pub(super) nodes: Nodes,
}

impl Started {
    /// Runs the server's own recovery. Files with the same zxid are read in the given order.
    pub(super) fn from(files: &[DataFile]) -> Option<Started> {
        let restored = Files::of(files).restore().ok()?;
        Some(Started { last: restored.last(), nodes: nodes(&restored.database.tree) })
    }
}

pub(super) fn undamaged(history: &History) -> Result<(), Violation> {
    // A crash can interrupt a snapshot. `verify` cannot tell that file from a snapshot that was cut later.
    let mut files = data_files(&history.folder);
    let snapshots = Files::of(&files).snapshots;
    for interrupted in snapshots.iter().filter(|snapshot| snapshot.read(i32::MAX).is_err()) {
        require!(interrupted.file.path.contains(".tmp"), "{} is complete", interrupted.file.path);
        files.retain(|file| file.path != interrupted.file.path);
    }
    let directory = DataDir::from_files(files).unwrap();
    let found = directory.verify(None);
    // ZooKeeper itself fails on a fuzzy snapshot that lacks an ACL, so this finding is true without any damage.
    let lacks_acl = found.reason.contains("Failed to fetch acls");
    require!(found.is_clean() || lacks_acl, "undamaged: {found:?}");
    require!(found.damage.is_empty() && found.warnings.is_empty(), "undamaged: {found:?}");
    let repaired = directory.repair(None).map_err(|error| format!("undamaged: {error}"))?;
    let exported = directory.export(None).map_err(|error| format!("undamaged: {error}"))?;
    require!(repaired.proof.is_confirmed(), "undamaged: {:?}", repaired.proof);
    let is_complete = has_complete_log(history, &directory);
    require!(repaired.proof.is_proved() == is_complete, "undamaged: {:?}", repaired.proof);
    let done = [&repaired.done[..], &exported.done].concat();
    require!(done.is_empty() || lacks_acl, "undamaged: {done:?}");
    for output in [NewFiles::from(repaired), exported.into()] {
        let started = Started::from(&output.files).map(|started| started.nodes);
        require!(started.as_ref() == history.trees.get(&history.last), "undamaged: another tree");
        let is_quiet = output.discarded.is_empty() && output.warnings.is_empty();
        require!(is_quiet, "undamaged: {:?}", output.notes());
    }
    Ok(())
}

/// Whether the log has each committed transaction, and no other.
fn has_complete_log(history: &History, directory: &DataDir) -> bool {
    let logged = directory.records().map(|record| record.what.unwrap().header.zxid);
    let logged: BTreeSet<Zxid> = logged.collect();
    let observed = history.trees.range(..=history.last).map(|(zxid, _)| zxid);
    let mut committed = observed.filter(|it| it.counter() > 0 && !history.uncommitted.contains(it));
    committed.all(|zxid| logged.contains(zxid)) && logged.is_disjoint(&history.uncommitted)
}

pub(super) fn damaged(
    history: &History,
    folder: &Folder,
    evidence: &Evidence,
    dice: &mut Dice,
) -> Result<(), Violation> {
    let Ok(directory) = DataDir::from_files(dice.listing(folder)) else {
        require!(!folder.keys().any(|path| is_log(path) || is_snapshot(path)), "not found");
        return Ok(());
    };
    let release = dice.pick(["3.8.0", "3.8.6", "3.9.6"]).expect("a release").parse().unwrap();
    let case = Case { history, evidence, release };
    let mut found = directory.verify(Some(release));
    directory.prove(&mut found, &[]);
    case.proof_holds(found.proof.as_ref(), &data_files(folder))
        .map_err(|what| format!("verify: {what}"))?;
    case.verification(&found, folder, dice).map_err(|what| format!("verify: {what}: {found:?}"))?;
    if let Ok(exported) = directory.export(None) {
        case.output("export", &exported.into())?;
    }
    match directory.repair(Some(release)) {
        Ok(repaired) => {
            let is_filled = Started::from(&repaired.files).is_some_and(|it| !is_empty(&it.nodes));
            require!(is_filled || repaired.discarded.is_empty(), "repair loses every znode");
            case.output("repair", &repaired.into())?;
        }
        Err(RepairError::Empty { .. })
            if evidence.reach.is_some_and(|reach| is_empty(&history.trees[&reach])) => {}
        Err(error) => {
            let is_hopeless = evidence.reach.is_none() || evidence.has_broken_gzip;
            require!(is_hopeless, "repair refuses: {error}");
        }
    }
    advice::check(folder, release, dice)
}

fn is_empty(nodes: &Nodes) -> bool {
    nodes.keys().all(|path| path.len() <= 1 || path.starts_with("/zookeeper"))
}

struct Case<'a> {
    history: &'a History,
    evidence: &'a Evidence,
    release: Release,
}

impl Case<'_> {
    fn output(&self, command: &str, output: &NewFiles) -> Result<(), Violation> {
        let checked = || {
            let started = Started::from(&output.files).ok_or("no server starts")?;
            self.is_accepted(output)?;
            self.proof_holds(output.proof.as_ref(), &output.files)?;
            self.keeps_what_is_intact(&started)?;
            self.has_only_written_values(&started, output)?;
            self.reports_every_loss(&started, output)?;
            self.reports_only_losses(&started, output)
        };
        checked().map_err(|what| {
            let notes: Vec<String> = output.notes().iter().map(ToString::to_string).collect();
            format!("{command} for {}: {what}: {notes:?}", self.release)
        })
    }

    fn proof_holds(&self, proof: Option<&Proof>, files: &[DataFile]) -> Result<(), Violation> {
        if let Some(Status::Proved { through: Through::Transaction(zxid), .. }) =
            proof.map(|it| &it.status)
        {
            let nodes = Started::from(files).map(|started| started.nodes);
            require!(
                nodes.is_some() && nodes.as_ref() == self.history.trees.get(zxid),
                "a false proof at {zxid}"
            );
        }
        // The verdict on a snapshot is weaker, but no generated damage may pass it either.
        if proof.is_some_and(Proof::is_confirmed) {
            let started = Started::from(files).ok_or("no server starts from an intact tree")?;
            let is_true = self.history.trees.get(&started.last) == Some(&started.nodes);
            require!(is_true, "a wrong tree at {} is called intact", started.last);
        }
        Ok(())
    }

    fn is_accepted(&self, output: &NewFiles) -> Result<(), Violation> {
        let result = DataDir::from_files(output.files.clone()).unwrap();
        let mut found = result.verify(Some(self.release));
        require!(found.is_clean() && found.served == output.served, "verify rejects it: {found:?}");
        result.prove(&mut found, &[]);
        self.proof_holds(found.proof.as_ref(), &output.files)
    }

    fn keeps_what_is_intact(&self, started: &Started) -> Result<(), Violation> {
        let Some(reach) = self.evidence.reach else { return Ok(()) };
        require!(started.last >= reach, "it ends at {}", started.last);
        let later = || self.history.trees.range(reach..).map(|(_, tree)| tree);
        for (path, (_, stat)) in &self.history.trees[&reach] {
            let is_kept = match started.nodes.get(path) {
                Some((_, kept)) => kept.mzxid >= stat.mzxid,
                None => later().any(|tree| !tree.contains_key(path)),
            };
            require!(is_kept, "{path} is rolled back");
        }
        for path in started.nodes.keys() {
            require!(later().any(|tree| tree.contains_key(path)), "{path} was deleted");
        }
        Ok(())
    }

    fn has_only_written_values(
        &self,
        started: &Started,
        output: &NewFiles,
    ) -> Result<(), Violation> {
        for (path, (data, stat)) in &started.nodes {
            let written = self.history.trees.get(&stat.mzxid).and_then(|tree| tree.get(path));
            let is_named = output.warnings.iter().any(|warning| names(warning, path));
            let is_written = written.is_some_and(|(written, _)| written == data);
            require!(is_written || is_named, "{path} never had {data:?} at {}", stat.mzxid);
        }
        Ok(())
    }

    fn reports_every_loss(&self, started: &Started, output: &NewFiles) -> Result<(), Violation> {
        let is_listed = !output.discarded.is_empty();
        require!(is_listed || !self.is_short(started), "it silently ends at {}", started.last);
        let is_warned = output.warnings.iter().any(|warning| doubts_the_tree(warning));
        let truth = self.history.trees.get(&started.last);
        let is_right = is_listed || is_warned || self.has_existed(started);
        require!(is_right, "it has {started:?} instead of {truth:?}");
        Ok(())
    }

    fn reports_only_losses(&self, started: &Started, output: &NewFiles) -> Result<(), Violation> {
        for loss in &output.discarded {
            let zxids = zxids(loss);
            if loss.contains("intact transactions") {
                require!(zxids[0] > started.last, "it serves what it calls lost");
            }
            // A digest shows that the tree is wrong, but not which transaction is the cause.
            let is_vague = zxids.is_empty() || loss.contains("digest mismatch");
            let is_lost = zxids.iter().max().copied() > self.evidence.reach;
            require!(is_vague || is_lost, "it reports the loss of intact transactions");
            let is_whole = self.evidence.reach == Some(self.history.last);
            let is_certain = !loss.contains("may have") && !has_corrupt_value(started);
            require!(!(is_whole && is_certain), "nothing is lost");
        }
        Ok(())
    }

    /// Compares the verdict with a server that starts from the damaged files.
    fn verification(
        &self,
        found: &Verification,
        folder: &Folder,
        dice: &mut Dice,
    ) -> Result<(), Violation> {
        require!(found.is_clean() || found.advice.is_some(), "there is no advice");
        if found.verdict == Verdict::Refuses {
            return Ok(());
        }
        if !found.lost.is_empty() && self.evidence.reach == Some(self.history.last) {
            let is_explained = !found.damage.is_empty() || has_toolkit_output(folder);
            require!(is_explained, "nothing is lost");
        }
        if !found.is_clean() {
            return Ok(());
        }
        // ZooKeeper deletes an empty newest log first.
        let newest = folder.keys().filter(|path| is_log(path)).max_by_key(|path| zxid(path));
        require!(newest.is_none_or(|path| !folder[path].is_empty()), "an empty log is a finding");
        let started = Started::from(&dice.listing(folder)).ok_or("no server starts")?;
        let is_served = matches!(found.served, Some(Served::Transaction(it)) if it <= started.last);
        require!(is_served, "a server ends at {}", started.last);
        let is_warned = found.warnings.iter().any(|warning| doubts_the_tree(warning));
        let is_right = !self.is_short(&started) && self.has_existed(&started);
        require!(is_warned || is_right, "a server silently loses data");
        Ok(())
    }

    /// Whether the files show a transaction after the last one that the server has.
    fn is_short(&self, started: &Started) -> bool {
        started.last < self.evidence.horizon
    }

    fn has_existed(&self, started: &Started) -> bool {
        self.history.trees.get(&started.last) == Some(&started.nodes)
    }
}

/// Whether a warning says that the tree may be wrong or incomplete.
fn doubts_the_tree(warning: &str) -> bool {
    ["digest", "partial changes", "are missing", "new checksum"]
        .iter()
        .any(|it| warning.contains(it))
}

fn has_corrupt_value(started: &Started) -> bool {
    started.nodes.values().flat_map(|(data, _)| data).any(|it| it.starts_with(CORRUPT.as_bytes()))
}

fn has_toolkit_output(folder: &Folder) -> bool {
    folder.keys().any(|path| path.contains(".corrupt"))
}

/// Splits a message at spaces and punctuation.
pub(super) fn words(text: &str) -> impl Iterator<Item = &str> {
    text.split([' ', ',', ';', ':', '(', ')']).map(|word| word.trim_end_matches('.'))
}

fn names(text: &Phrase, path: &str) -> bool {
    words(text).any(|word| word == path)
}

fn zxids(text: &Phrase) -> Vec<Zxid> {
    words(text).filter(|word| word.starts_with("0x")).filter_map(Zxid::from_hex).collect()
}
