//! Verifies several etcd members at once: whether they agree, and which is the best one to restore from.

use std::path::Path;

use etcd_datadir::{Agreement, Conflict, ConflictKind, DataDir, MemberReport};
use files::report::{Verdict, Verification};
use serde::Serialize;

use super::{Arguments, objects, release};
use crate::failure::Failure;
use crate::output::Output;
use crate::source;

#[derive(Debug, Serialize)]
struct Report<'a> {
    members: Vec<Member<'a>>,
    agree: bool,
    conflicts: Vec<Pair<'a>>,
    best: Option<&'a str>,
    lacks_quorum: bool,
}

#[derive(Debug, Serialize)]
struct Member<'a> {
    path: &'a str,
    revision: Option<i64>,
    has_repair_losses: bool,
    #[serde(flatten)]
    verification: &'a Verification,
}

#[derive(Debug, Serialize)]
struct Pair<'a> {
    members: [&'a str; 2],
    detail: String,
    #[serde(skip)]
    kind: ConflictKind,
}

/// Returns whether the members agree and none of them is damaged.
pub(super) fn print(
    members: Vec<(String, DataDir)>,
    arguments: &Arguments,
) -> Result<bool, Failure> {
    let (names, directories): (Vec<String>, Vec<DataDir>) = members.into_iter().unzip();
    let agreement = Agreement::of(&directories, release(arguments.release.as_deref())?);
    let mut agreement =
        agreement.map_err(|error| Failure::keys(arguments.path.display().to_string(), &error))?;
    for (member, directory) in agreement.members.iter_mut().zip(&directories) {
        directory.prove(&mut member.verification, &[]);
        objects::check(directory, &mut member.verification);
        source::check_log(&arguments.path, directory)?;
    }
    let report = Report::new(&agreement, &names);
    let mut output = Output::new();
    if arguments.json {
        output.json(&report)?;
    } else {
        output.table(
            ["MEMBER", "REVISION", "STATE"],
            &report.members.iter().map(Member::row).collect::<Vec<_>>(),
        )?;
        output.line("")?;
        report.conclusions(&arguments.path).iter().try_for_each(|line| output.line(line))?;
    }
    output.finish()?;
    Ok(report.agree && report.members.iter().all(|member| member.verification.is_clean()))
}

impl<'a> Report<'a> {
    fn new(agreement: &'a Agreement, names: &'a [String]) -> Report<'a> {
        let member = |(path, member): (&'a String, &'a MemberReport)| Member {
            path,
            revision: member.history.as_ref().ok().map(etcd_datadir::History::revision),
            has_repair_losses: member.has_repair_losses,
            verification: &member.verification,
        };
        let pair = |conflict: &Conflict| Pair {
            members: conflict.members.map(|position| names[position].as_str()),
            detail: describe(conflict.kind),
            kind: conflict.kind,
        };
        Report {
            members: names.iter().zip(&agreement.members).map(member).collect(),
            agree: agreement.conflicts.is_empty(),
            conflicts: agreement.conflicts.iter().map(pair).collect(),
            best: agreement.best.map(|position| names[position].as_str()),
            lacks_quorum: agreement.lacks_quorum(),
        }
    }

    fn conclusions(&self, path: &Path) -> Vec<String> {
        let within = |member: &str| path.join(member).display().to_string();
        let mut lines = vec![self.verdict()];
        for Pair { members: [one, other], detail, .. } in &self.conflicts {
            lines.push(format!("  {one} and {other}: {detail}"));
        }
        if let Some(Pair { members, kind, .. }) = self.conflicts.first() {
            let [one, other] = members.map(within);
            lines.push(if *kind == ConflictKind::State {
                format!("to name the difference, run: quorarium verify {one} --with {other}")
            } else {
                format!("to compare their current values, run: quorarium diff {one} {other}")
            });
        }
        let newest = self.members.iter().filter_map(|member| member.revision).max();
        let behind = self
            .members
            .iter()
            .filter(|it| self.agree && it.revision.is_some() && it.revision < newest);
        lines.extend(behind.map(|Member { path, .. }| {
            format!("{path} is behind. If it was put back from an old copy, etcd may panic (tocommit is out of range): replace the member")
        }));
        let Some(best) = self.best else {
            lines.push(if self.agree {
                "run `quorarium repair` on each member, and compare the results".into()
            } else {
                "the files do not show which member is right: compare their keys, and choose one"
                    .into()
            });
            return lines;
        };
        lines.push(format!(
            "best member to restore from (by no losses in a repair, fewest conflicts, no damage, highest revision): {best}"
        ));
        if self.lacks_quorum {
            lines.push("the members that start are not a quorum; if the others are lost, create a new cluster from that member:".into());
            lines.push(format!(
                "  quorarium export {} --as etcd-snapshot --out snapshot.db",
                within(best)
            ));
        }
        let has_details = |member: &&Member<'_>| {
            !member.verification.is_clean() || !member.verification.warnings.is_empty()
        };
        let first = self.members.iter().find(has_details);
        lines.extend(first.map(|member| {
            format!("for details, verify one member: quorarium verify {}", within(member.path))
        }));
        lines
    }

    fn verdict(&self) -> String {
        match self.members.iter().filter(|member| member.revision.is_some()).count() {
            0 | 1 => "the members cannot be compared: fewer than two have readable keys".into(),
            _ if !self.agree => "the members do not agree".into(),
            all if all == self.members.len() => {
                "the members agree up to the revisions that they share".into()
            }
            some => format!(
                "the {some} members with readable keys agree up to the revisions that they share"
            ),
        }
    }
}

impl Member<'_> {
    fn row(&self) -> [String; 3] {
        let found = self.verification;
        let state = match found.verdict {
            Verdict::Refuses => format!("does not start: {}", found.reason),
            Verdict::Boots | Verdict::Repairs if found.is_clean() && self.has_repair_losses => {
                "starts, but a repair may have lost keys".into()
            }
            Verdict::Boots | Verdict::Repairs if found.is_clean() => "starts, no damage".into(),
            Verdict::Boots | Verdict::Repairs => "starts, but data is damaged or lost".into(),
        };
        let state =
            if found.warnings.is_empty() { state } else { format!("{state} (with warnings)") };
        [
            self.path.into(),
            self.revision.map_or("unreadable".into(), |revision| revision.to_string()),
            state,
        ]
    }
}

fn describe(kind: ConflictKind) -> String {
    match kind {
        ConflictKind::Cluster => "they belong to different clusters".into(),
        ConflictKind::Keys { revision, count: 1 } => {
            format!("at revision {revision}, 1 key has another value or mod_revision")
        }
        ConflictKind::Keys { revision, count } => {
            format!("at revision {revision}, {count} keys have another value or mod_revision")
        }
        ConflictKind::Revision => {
            "one has a lower revision although it has applied the same log entries".into()
        }
        ConflictKind::State => {
            "they have the same keys, but differ in leases, alarms, authentication, members or history".into()
        }
    }
}
