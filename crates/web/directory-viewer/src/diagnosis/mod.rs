//! Produces a directory's one-sentence verdict and the diagram of its damage.
//!
//! The sentence names the main finding and then the server's behavior: "Entry 5 is damaged, and etcd refuses to start."
//! It states only what `verify` found. In particular, it predicts a lossless repair only if the directory passes
//! `verify` once the flipped bit is restored.

mod bytes;
mod flip;
mod list;
mod log;

use files::report::{DamageAt, DamageKind, Finding, Findings, Note, NoteKind, RemedyKind, Verdict};
use phrase::{Phrase, say};

pub(super) use self::flip::Flip;
use super::directory::Directory;
use web_protocol::directory::{Diagnosis, DirectoryReply, Link, Past, Question};
use web_protocol::element::Element;

/// The facts about a repair that the verdict on its copy needs.
#[derive(Debug)]
pub(super) struct Repair {
    verdict: Note,
    has_warnings: bool,
    flip: Option<Flip>,
}

impl Repair {
    pub(super) fn new(notes: &[Note], flip: Option<Flip>) -> Repair {
        Repair {
            verdict: notes.last().expect("a repair ends with its verdict").clone(),
            has_warnings: notes.iter().any(|note| note.kind == NoteKind::Warning),
            flip,
        }
    }
}

/// The damage that a diagram shows.
#[derive(Clone, Copy)]
struct Subject<'a> {
    directory: &'a Directory,
    damage: &'a DamageAt,
    /// The number of the log record that contains the damage.
    record: Option<u64>,
    flip: Option<&'a Flip>,
    /// Whether a server stops reading the log here; in a copy, whether it did before the repair.
    stops: bool,
    /// Whether the directory is a copy in which the bit is restored.
    is_restored: bool,
}

/// Returns the verdict on a directory, and the flipped bit that it starts with.
pub(super) fn of(directory: &Directory, findings: &Findings) -> (Diagnosis, Option<Flip>) {
    if (findings.damage_total, findings.lost_total) == (0, 1) && directory.has_deltas() {
        let headline =
            say!("No damage was found, but the snapshot lacks the changes in Gardener's deltas.");
        let explanation = say!("The tabs show the full snapshot. An export applies the deltas.");
        return (Diagnosis { headline, explanation, needs_export: true, ..listed(findings) }, None);
    }
    let main = main_finding(findings, &|_| true);
    let flip = main.and_then(|main| Flip::find(directory, findings, main));
    let subject = main.and_then(|main| Subject::new(directory, findings, main, flip.as_ref()));
    let headline = match subject {
        Some(subject) => with_damage(&subject, findings),
        None => without_damage(directory, findings),
    };
    let mut sentences = vec![behaviour(directory, findings)];
    if flip.as_ref().is_some_and(|flip| flip.is_only_damage) {
        sentences.push(say!("The checksum identifies the bit, so a repair loses nothing."));
    }
    if findings.advice.as_ref().is_some_and(|advice| advice.kind == RemedyKind::ReplaceMember) {
        sentences.push(say!(
            "If the cluster still has a quorum, replace this member instead of repairing it."
        ));
    }
    let explanation = Phrase::sentences(sentences.iter().filter(|text| !text.is_empty()));
    // A missing file has no bytes, but the finding after it may.
    let has_bytes = |damage: &DamageAt| bytes::exist(directory, damage);
    let picture = match (subject.filter(|subject| has_bytes(subject.damage)), main) {
        (Some(subject), _) => subject.picture(findings),
        (None, Some(_)) => main_finding(findings, &has_bytes)
            .map_or_else(Vec::new, |other| picture(directory, findings, other)),
        (None, None) => intact_log(directory, findings),
    };
    (Diagnosis { headline, explanation, picture, ..listed(findings) }, flip)
}

/// Returns the verdict on a repaired copy from which a server starts.
pub(super) fn of_copy(copy: &mut Directory, findings: &Findings, repair: &Repair) -> Diagnosis {
    let contents = serves(copy, findings);
    let flip = repair.flip.as_ref();
    let damage = flip.and_then(|flip| flip.in_copy(copy));
    let flip = flip.filter(|_| damage.is_some());
    let (server, starts) = (server(copy), starts(copy));
    let Note { kind, text } = &repair.verdict;
    let headline = match flip.and_then(|flip| flip.word.as_ref()) {
        _ if *kind == NoteKind::Lost || findings.lost_total > 0 => {
            say!("Lost: {starts}, but data is missing.")
        }
        _ if *kind == NoteKind::Unproved => {
            say!("Not proved: {starts}, but its data may be wrong.")
        }
        Some(word) if *kind == NoteKind::Confirmed => {
            let (found, written) = (word.found(), word.written());
            say!("Repaired: `{found}` is `{written}` again, and {server} starts.")
        }
        None if *kind == NoteKind::Confirmed => say!("Repaired: {starts}, and its data is intact."),
        Some(word) => {
            let (found, written) = (word.found(), word.written());
            say!("Proved: `{found}` is `{written}` again, and {server} starts.")
        }
        None => say!("Proved: {starts}, and its data is right."),
    };
    // This verdict is a whole sentence, and the others continue their label.
    let reason =
        if *kind == NoteKind::Confirmed { say!("{text}.") } else { say!("Reason: {text}.") };
    let warnings =
        repair.has_warnings.then(|| say!("Read the warnings below before you use the copy."));
    let remains =
        (!findings.is_clean()).then(|| say!("Some findings remain; they are listed below."));
    let explanation =
        Phrase::sentences([Some(reason), warnings, contents, remains].iter().flatten());
    let picture = match &damage {
        Some(damage) => {
            let record = copy.record_at(&damage.file, damage.offset);
            let stops = flip.is_some_and(|flip| flip.stops);
            Subject { directory: copy, damage, record, flip, stops, is_restored: true }
                .picture(findings)
        }
        None => intact_log(copy, findings),
    };
    let command = flip.and_then(Flip::command);
    let is_fine = findings.is_fine() && matches!(kind, NoteKind::Proved | NoteKind::Confirmed);
    Diagnosis {
        headline,
        explanation,
        picture,
        command,
        is_fine,
        needs_repair: false,
        ..listed(findings)
    }
}

/// Returns a verdict without its sentences and its diagram.
fn listed(findings: &Findings) -> Diagnosis {
    Diagnosis {
        release: findings.release.clone(),
        count: findings.damage_total + findings.lost_total,
        needs_repair: !findings.is_clean(),
        is_fine: findings.is_fine(),
        findings: list::findings(findings),
        ..Diagnosis::default()
    }
}

/// Returns the diagram of the damage at an index in `findings.damage`.
pub(super) fn picture(directory: &Directory, findings: &Findings, finding: usize) -> Vec<Element> {
    let flip = Flip::find(directory, findings, finding);
    let subject = Subject::new(directory, findings, finding, flip.as_ref());
    subject.map_or_else(Vec::new, |subject| subject.picture(findings))
}

/// Intact records would mislead next to a verdict of lost data or a failed start, so those verdicts have no diagram.
fn intact_log(directory: &Directory, findings: &Findings) -> Vec<Element> {
    let log = findings.is_clean().then(|| log::figure(directory, findings, None)).flatten();
    Vec::from_iter(log)
}

/// Returns the position of the damage that best explains the verdict, among those that are wanted.
fn main_finding(findings: &Findings, is_wanted: &dyn Fn(&DamageAt) -> bool) -> Option<usize> {
    let rank = |finding: &Finding| {
        let damage = finding.damage.as_ref().filter(|damage| is_wanted(damage))?;
        Some(match (damage.kind, is_log(&damage.file)) {
            (DamageKind::StrayFile, _) => 4,
            (DamageKind::MissingFile, true) => 0,
            _ if is_blamed(findings, damage) => 1,
            (_, true) => 2,
            (_, false) => 3,
        })
    };
    let ranked = findings.damage.iter().enumerate();
    ranked.filter_map(|(at, finding)| Some((rank(finding)?, at))).min().map(|(_, at)| at)
}

/// Whether `verify` names the file as the cause of its verdict.
fn is_blamed(findings: &Findings, damage: &DamageAt) -> bool {
    findings.advice.as_ref().is_some_and(|advice| advice.cause.contains(&damage.file))
}

/// Whether a server is known to stop reading the log at this damage.
fn stops_at(findings: &Findings, damage: &DamageAt) -> bool {
    let is_behind = |lost: &Finding| lost.file == damage.file && lost.offset > Some(damage.offset);
    findings.damage_total == 1
        && match findings.verdict {
            Verdict::Repairs => true,
            Verdict::Refuses => is_blamed(findings, damage),
            Verdict::Boots => findings.lost.iter().any(is_behind),
        }
}

impl<'a> Subject<'a> {
    fn new(
        directory: &'a Directory,
        findings: &'a Findings,
        finding: usize,
        flip: Option<&'a Flip>,
    ) -> Option<Subject<'a>> {
        let Finding { damage, record, .. } = findings.damage.get(finding)?;
        let damage = damage.as_ref()?;
        let stops = stops_at(findings, damage);
        Some(Subject { directory, damage, record: *record, flip, stops, is_restored: false })
    }

    fn picture(&self, findings: &Findings) -> Vec<Element> {
        let log = self.record.and_then(|_| log::figure(self.directory, findings, Some(self)));
        let mut picture = Vec::from_iter(log);
        picture.push(Element::new("div", "closeup").with(bytes::figures(self)));
        picture
    }

    /// Names the damaged record or file, at the start of a sentence.
    fn name(&self) -> Phrase {
        let (file, mut index, mut zxid) = (&self.damage.file, self.damage.index, self.damage.zxid);
        // The flipped bit may be in the number itself.
        if let Some(restored) = self.flip.and_then(|flip| flip.record.as_ref()) {
            let number = restored.index.filter(|_| log::is_entry(self.directory, restored));
            (index, zxid) = (number.filter(|_| self.directory.is_etcd()), None);
            if let Some(zxid) = number.filter(|_| index.is_none()) {
                return say!("Transaction {}", format!("{zxid:#x}"));
            }
        }
        let name = base_name(file);
        match (self.record, index, zxid) {
            _ if self.directory.is_file() => say!("The file"),
            (Some(_), Some(index), _) => say!("Entry {index}"),
            (Some(_), _, Some(zxid)) => say!("Transaction {}", zxid.to_string()),
            (Some(_), ..) if self.damage.offset > 0 => say!("A log record"),
            _ if is_log(file) && name.is_empty() => say!("The log"),
            _ if is_log(file) => say!("A log file"),
            _ if etcd_datadir::is_database(file) => say!("The database"),
            _ if name.starts_with("snapshot.") || file.contains("snap/") => say!("A snapshot"),
            _ => say!("The file {name}"),
        }
    }

    /// Describes the damage in a clause that starts a sentence.
    #[expect(clippy::wildcard_enum_match_arm, reason = "the finding itself names the other kinds")]
    fn clause(&self) -> Phrase {
        if let Some(word) = self.flip.and_then(|flip| flip.word.as_ref()) {
            return say!("One flipped bit turned `{}` into `{}`", word.written(), word.found());
        }
        let name = self.name();
        let is_last = self.record.is_some_and(|at| at + 1 == self.directory.log_size().0);
        match self.damage.kind {
            _ if self.flip.is_some() => say!("{name} has one flipped bit"),
            DamageKind::Torn if is_last => say!("The last write to the log is incomplete"),
            DamageKind::MissingFile => say!("{name} is missing"),
            DamageKind::EmptyFile => say!("{name} is empty"),
            DamageKind::Truncated => say!("{name} is cut short"),
            DamageKind::Order if self.record.is_some() => say!("{name} is out of order"),
            DamageKind::StrayFile => say!("The directory contains a stray file"),
            DamageKind::StalePage => say!("The database has a page with old contents"),
            DamageKind::OtherStore => say!("The database does not belong to this log"),
            DamageKind::MissingRevision => say!("Revisions are missing from the database"),
            _ => say!("{name} is damaged"),
        }
    }
}

fn with_damage(subject: &Subject<'_>, findings: &Findings) -> Phrase {
    let mut damage = subject.clause();
    if findings.damage_total > 1 {
        damage = say!("{damage} (1 of {} findings)", findings.damage_total + findings.lost_total);
    }
    let (server, directory) = (server(subject.directory), subject.directory);
    match findings.verdict {
        Verdict::Refuses => say!("{damage}, and {}.", refuses(directory)),
        _ if findings.lost_total > 0 => say!("{damage}, and {server} silently loses data."),
        Verdict::Repairs => say!("{damage}, but {server} truncates the log and starts."),
        Verdict::Boots => say!("{damage}, but {}.", starts(directory)),
    }
}

fn without_damage(directory: &Directory, findings: &Findings) -> Phrase {
    let (none, starts) = (say!("No damage was found"), starts(directory));
    // An emptied database has no damaged byte, but its data is gone.
    let needs_repair = findings.advice.as_ref().is_some_and(|it| it.kind != RemedyKind::Other);
    match findings.verdict {
        Verdict::Refuses if needs_repair => say!("{}.", refuses(directory)),
        Verdict::Refuses => say!("{none}, but {}.", refuses(directory)),
        _ if findings.lost_total > 0 => say!("{starts}, but silently loses data."),
        _ if !findings.warnings.is_empty() => say!("{starts}, but read the warnings first."),
        Verdict::Boots | Verdict::Repairs => say!("{none}, and {starts}."),
    }
}

/// Returns the server's error, or what it serves.
fn behaviour(directory: &Directory, findings: &Findings) -> Phrase {
    let reason = &findings.reason;
    match (findings.verdict, &findings.served) {
        // Without damage, a server may also hang instead of exiting.
        (Verdict::Refuses, _) if directory.is_file() || findings.damage_total == 0 => {
            say!("The error is `{reason}`.")
        }
        (Verdict::Refuses, _) => say!("The server exits with `{reason}`."),
        (_, Some(served)) => say!("The server serves {served}."),
        (_, None) => Phrase::new(),
    }
}

fn serves(copy: &mut Directory, findings: &Findings) -> Option<Phrase> {
    let served = findings.served.as_ref()?;
    let (prefix, past) = (String::new(), Past::default());
    let told = copy.answer(&Question::Keys { revision: 0, prefix, first: 0, rows: 0, past });
    let keys = if let DirectoryReply::Keys(keys) = told {
        keys.store.total - keys.store.deleted
    } else {
        0
    };
    // A cluster member's phrase goes on about its quorum, so nothing can follow it.
    Some(if keys > 1 && !served.contains(',') {
        say!("The repaired copy serves {served} with {keys} keys.")
    } else {
        say!("The repaired copy serves {served}.")
    })
}

fn server(directory: &Directory) -> &'static str {
    if directory.is_etcd() { "etcd" } else { "ZooKeeper" }
}

fn starts(directory: &Directory) -> Phrase {
    if directory.is_file() {
        say!("etcd accepts the file")
    } else {
        say!("{} starts", server(directory))
    }
}

fn refuses(directory: &Directory) -> Phrase {
    if directory.is_file() {
        say!("etcd rejects it")
    } else {
        say!("{} refuses to start", server(directory))
    }
}

fn base_name(path: &str) -> &str {
    path.rsplit('/').next().unwrap_or(path)
}

fn is_log(path: &str) -> bool {
    path.contains("wal/") || base_name(path).starts_with("log.")
}

pub(super) fn element(tag: &str, class: &str, text: Phrase) -> Element {
    // A single character is a byte of the file, which may be a backtick.
    Element { has_code: text.len() > 1, text, ..Element::new(tag, class) }
}

pub(super) fn cell(class: &str, text: Phrase) -> Element {
    element("span", class, text)
}

fn group(class: &str, cells: Vec<Element>) -> Element {
    Element::new("span", class).with(cells)
}

fn section(title: Phrase, parts: Vec<Element>) -> Element {
    Element::new("section", "").with([element("h2", "", title)]).with(parts)
}

/// Returns a line of text, which links to a log record if it is about one.
fn linked(text: Phrase, record: Option<u64>) -> Element {
    let Some(record) = record else { return element("p", "quiet", text) };
    Element::new("p", "").with([Link::Record(record).attach(element("button", "link", text))])
}
