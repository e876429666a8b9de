//! Lays out the comparison of several etcd members: whether they agree, and which is the best one to restore from.
//!
//! The comparison is that of `quorarium verify`.

use etcd_datadir::{Agreement, Conflict, ConflictKind, DataDir, DataDirError, MemberReport};
use files::DataFile;
use files::report::Verdict;
use phrase::{Phrase, Say as _, say};

use super::diagnosis::{cell, element};
use web_protocol::directory::Link;
use web_protocol::element::Element;

/// Each pair of members is compared, so the time grows quadratically.
const MEMBERS_MAX: usize = 16;

/// Returns nothing unless the files contain several etcd directories, and at most [`MEMBERS_MAX`].
pub(super) fn compare(files: &[DataFile]) -> Result<Vec<Element>, Phrase> {
    let folders = match DataDir::from_files(files.to_vec()) {
        Err(DataDirError::Several { roots, .. }) if roots.len() <= MEMBERS_MAX => roots,
        _ => return Ok(Vec::new()),
    };
    let mut directories = Vec::new();
    for folder in &folders {
        let files = super::dropped::below(files.to_vec(), folder);
        directories.push(DataDir::from_files(files).map_err(|error| error.say())?);
    }
    let agreement = Agreement::of(&directories, None).map_err(|error| error.say())?;
    let name = |at: usize| folders[at].trim_end_matches('/');
    let mut cells = vec![verdict(&agreement)];
    for Conflict { members: [one, other], kind } in &agreement.conflicts {
        cells.push(element("p", "", conflict(name(*one), name(*other), *kind)));
    }
    for (at, member) in agreement.members.iter().enumerate() {
        let link = Link::Folder(folders[at].clone());
        let class = if agreement.best == Some(at) { "choice strong" } else { "choice" };
        let button = link.attach(element("button", class, name(at).into()));
        cells.push(Element::new("div", "member").with([button, state(member)]));
    }
    let advice = match agreement.best {
        Some(best) => say!(
            "The best member to restore from is {}, by no losses in a repair, fewest conflicts, no damage and highest revision.",
            name(best)
        ),
        None if !agreement.conflicts.is_empty() => {
            say!("The files do not show which member is right. Compare their keys, and choose one.")
        }
        None => say!("Open each member, repair it, and compare the copies."),
    };
    cells.push(element("p", "", advice));
    if agreement.best.is_some() && agreement.lacks_quorum() {
        let advice = say!(
            "The members that start are not a quorum. If the others are lost, open that member and export a snapshot file."
        );
        cells.push(element("p", "", advice));
    }
    Ok(cells)
}

fn verdict(agreement: &Agreement) -> Element {
    let readable = agreement.members.iter().filter(|member| member.history.is_ok()).count();
    let (class, text) = match readable {
        0 | 1 => (
            "undecided",
            say!("The members cannot be compared: fewer than two have readable keys."),
        ),
        _ if !agreement.conflicts.is_empty() => ("broken", say!("The members do not agree.")),
        _ if readable == agreement.members.len() => {
            ("agreed", say!("The members agree up to the revisions that they share."))
        }
        _ => (
            "undecided",
            say!(
                "The {readable} members with readable keys agree up to the revisions that they share."
            ),
        ),
    };
    element("h2", class, text)
}

fn conflict(one: &str, other: &str, kind: ConflictKind) -> Phrase {
    match kind {
        ConflictKind::Cluster => say!("{one} and {other} belong to different clusters."),
        ConflictKind::Keys { revision, count: 1 } => {
            say!("{one} and {other} differ in 1 key at revision {revision}.")
        }
        ConflictKind::Keys { revision, count } => {
            say!("{one} and {other} differ in {count} keys at revision {revision}.")
        }
        ConflictKind::Revision => {
            say!(
                "{one} and {other} have applied the same log entries, but one has a lower revision."
            )
        }
        ConflictKind::State => say!(
            "{one} and {other} have the same keys, but differ in leases, alarms, authentication, members or history."
        ),
    }
}

fn state(member: &MemberReport) -> Element {
    let found = &member.verification;
    let (class, state) = match found.verdict {
        Verdict::Refuses => ("broken", say!("does not start")),
        _ if !found.is_clean() => ("broken", say!("starts, but data is damaged or lost")),
        _ if member.has_repair_losses => {
            ("undecided", say!("starts, but a repair may have lost keys"))
        }
        _ if !found.warnings.is_empty() => ("undecided", say!("starts, with warnings")),
        Verdict::Boots | Verdict::Repairs => ("", say!("starts, no damage")),
    };
    let text = match &member.history {
        Ok(history) => say!("Revision {}; {state}", history.revision()),
        Err(_) => say!("Unreadable keys; {state}"),
    };
    cell(class, text)
}
