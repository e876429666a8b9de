//! The result of `verify` as text, which the CLI prints and the web app displays.

use std::fmt;

use phrase::{Phrase, Say, say};
use serde::{Deserialize, Serialize};

use super::{Advice, DamageAt, Lost, Note, NoteKind, Proof, Served, Verdict, Verification};

/// The verdict and findings for a directory, as text.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Findings {
    /// The server name and release, such as `etcd 3.4.23`.
    pub server: String,
    /// The release without the server name.
    pub release: String,
    /// Whether the server starts.
    pub verdict: Verdict,
    /// The message that the server logs.
    pub reason: Phrase,
    /// What the server serves after startup, and the quorum that it needs.
    pub served: Option<Phrase>,
    /// The cause and the remedy.
    pub advice: Option<Advice>,
    /// The first damage findings, sorted by file and offset.
    pub damage: Vec<Finding>,
    /// The total number of damage findings.
    pub damage_total: u64,
    /// The first findings of data that startup would drop silently.
    pub lost: Vec<Finding>,
    /// The total number of loss findings.
    pub lost_total: u64,
    /// Conditions that are not damage but need attention.
    pub warnings: Vec<Phrase>,
    /// Checks that were not possible, and why.
    pub not_checked: Vec<Phrase>,
    /// See [`Verification::is_disputed`].
    pub is_disputed: bool,
    /// The verdict on the data, if it was asked for.
    pub proof: Option<Note>,
}

/// Something that is damaged or would be lost.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Finding {
    /// A short title, such as `crc: #199 entry, index 98, term 2` or `entries 5 to 9`.
    pub title: Phrase,
    /// Path of the file that contains the data or refers to it.
    pub file: String,
    /// The file, with offset and length if they are known.
    pub place: Phrase,
    /// The file offset. It is not serialized, because `place` includes it.
    #[serde(skip)]
    pub offset: Option<u64>,
    /// The structured form of a damage finding. It is not serialized.
    #[serde(skip)]
    pub damage: Option<DamageAt>,
    /// The number of the log record at this offset. The caller sets it if needed.
    pub record: Option<u64>,
    /// A description of the damage or the lost data, and of any intact records after it.
    pub detail: Phrase,
}

impl Verification {
    /// Formats the result for `server`, with at most `max` damage findings and `max` loss findings.
    pub fn findings(&self, server: &str, max: usize) -> Findings {
        let with_quorum = |served: Served| match self.quorum {
            Some(quorum) => say!("served" => "{served}, {quorum}"),
            None => served.say(),
        };
        Findings {
            server: format!("{server} {}", self.release),
            release: self.release.clone(),
            verdict: self.verdict,
            reason: self.reason.clone(),
            served: self.served.map(with_quorum),
            advice: self.advice.clone(),
            damage: self.damage.iter().take(max).map(Finding::of_damage).collect(),
            damage_total: self.damage.len() as u64,
            lost: self.lost.iter().take(max).map(Finding::of_loss).collect(),
            lost_total: self.lost.len() as u64,
            warnings: self
                .warnings
                .iter()
                .chain(self.proof.iter().flat_map(Proof::warnings))
                .cloned()
                .collect(),
            is_disputed: self.is_disputed,
            not_checked: self.not_checked.clone(),
            proof: self.proof.as_ref().map(Proof::line),
        }
    }
}

impl Finding {
    fn of_damage(damage: &DamageAt) -> Finding {
        let DamageAt { file, offset, length, kind, record, detail, .. } = damage;
        let with = |follows| say!("{detail}; {follows}");
        Finding {
            title: say!("{}: {record}", kind.label()),
            file: file.clone(),
            place: say!("{file} at offset {offset} ({length} bytes)"),
            offset: Some(*offset),
            damage: Some(damage.clone()),
            record: None,
            detail: damage.follows.as_ref().map_or_else(|| detail.clone(), with),
        }
    }

    fn of_loss(lost: &Lost) -> Finding {
        let Lost { file, offset, detail, .. } = lost;
        let at = |offset: u64| say!("{file} at offset {offset}");
        Finding {
            title: lost.title(),
            file: file.clone(),
            place: offset.map_or_else(|| file.into(), at),
            offset: *offset,
            damage: None,
            record: None,
            detail: detail.clone(),
        }
    }
}

impl Findings {
    /// Whether a server starts and nothing is damaged, lost or disputed.
    pub fn is_clean(&self) -> bool {
        self.verdict != Verdict::Refuses
            && self.damage_total + self.lost_total == 0
            && !self.is_disputed
    }

    /// Whether the directory is clean, needs no repair at startup and has no warnings.
    pub fn is_fine(&self) -> bool {
        self.verdict == Verdict::Boots && self.is_clean() && self.warnings.is_empty()
    }
}

impl fmt::Display for Findings {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} {}", self.server, self.verdict)?;
        if !self.reason.is_empty() {
            write!(f, ": {}", self.reason)?;
        }
        if let Some(served) = &self.served {
            write!(f, "\nthen serves {served}")?;
        }
        if let Some(Advice { cause, remedy, .. }) = &self.advice {
            write!(f, "\nwhy: {cause}\nnext: {remedy}")?;
        }
        self.damage.iter().try_for_each(|damage| write!(f, "\nDAMAGED {damage}"))?;
        self.lost.iter().try_for_each(|lost| write!(f, "\nLOST {lost}"))?;
        self.warnings.iter().try_for_each(|what| write!(f, "\nWARNING: {what}"))?;
        self.not_checked.iter().try_for_each(|why| write!(f, "\nnot checked: {why}"))?;
        match &self.proof {
            _ if !self.is_clean() => Ok(()),
            Some(Note { kind: NoteKind::Proved, .. }) => {
                f.write_str("\nnothing is damaged, nothing would be lost")
            }
            Some(_) | None => f.write_str("\nno damage was found"),
        }
    }
}

impl fmt::Display for Finding {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}: {}\n    {}", self.place, self.title, self.detail)
    }
}
