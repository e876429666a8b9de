//! The selected object of the Objects tab: one version as YAML, and the ways to get it back.

use etcd_datadir::{History, Origin, StateError, Version};
use kubernetes::decode::DecodeError;
use kubernetes::recovery::Manifest;
use kubernetes::store::{Id, Source};
use kubernetes::{Keyring, Object, to_yaml};
use phrase::{Phrase, Say as _, say};

use super::lines::{Document, LINES_STEP, align, more_lines, split_field};
use super::markup::{back, button, file_button, group, note, shortened, text};
use super::session::Action;
use super::snapshot::{Row, Snapshot};
use super::versions::{VERSIONS_STEP, history};
use web_protocol::decoder::Reply;
use web_protocol::element::Element;

/// The selected object, and how much of it is shown.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Selection {
    pub(super) row: usize,
    /// Counted from the oldest. `None` selects the last value.
    pub(super) version: Option<usize>,
    pub(super) is_revealed: bool,
    pub(super) lines: usize,
    pub(super) versions: usize,
}

impl Selection {
    pub(super) fn of(row: usize) -> Selection {
        Selection {
            row,
            version: None,
            is_revealed: false,
            lines: LINES_STEP,
            versions: VERSIONS_STEP,
        }
    }
}

/// A version with its decoded value.
pub(super) struct Decoded {
    pub(super) version: Version,
    /// `None` for a deletion.
    pub(super) value: Option<Result<Object, DecodeError>>,
}

impl Decoded {
    pub(super) fn read(
        history: &History,
        keyring: &Keyring,
        source: &Source,
    ) -> Result<Decoded, StateError> {
        let version = source.read(history)?;
        Ok(Decoded {
            value: version.value.is_some().then(|| Object::of_version(&version, keyring)),
            version,
        })
    }

    pub(super) fn object(&self) -> Option<&Object> {
        self.value.as_ref()?.as_ref().ok()
    }

    pub(super) fn is_secret(&self) -> bool {
        self.object().is_some_and(Object::is_secret)
    }

    /// Returns the YAML for `kubectl apply`. A Secret must be revealed first.
    pub(super) fn manifest(&self, id: &Id, is_revealed: bool) -> Option<Reply> {
        let object = self.object().filter(|object| is_revealed || !object.is_secret())?;
        let Manifest { object, notes } = Manifest::of(object).ok()?;
        let done = if notes.is_empty() {
            say!("Copied without uid, resourceVersion, status and other server-set fields.")
        } else {
            say!("Copied. Read the comments at its top before you apply it.")
        };
        let comments = notes.iter().map(|(topic, message)| comment(&say!("{topic}: {message}")));
        let text = comments.chain([to_yaml(&object)]).collect();
        Some(Reply::Copy { name: format!("{}.yaml", id.name), text, done })
    }

    /// Explains why there is no YAML for a value.
    pub(super) fn error_note(&self) -> Option<Element> {
        let error = self.value.as_ref()?.as_ref().err()?;
        let Some(key) = error.encryption() else {
            return Some(note("alarming", say!("This value cannot be decoded:"), error.say()));
        };
        let why = if let DecodeError::NotDecrypted(_, problem) = error {
            say!("It was not decrypted: {problem}.")
        } else if key.is_kms() {
            say!("Only the KMS can decrypt it.")
        } else {
            say!(
                "To decrypt it, load the API server's EncryptionConfiguration. The keys are not saved."
            )
        };
        Some(note("", say!("Encrypted with {key}."), why).with((!key.is_kms()).then(keys_button)))
    }

    /// Returns whether [`Decoded::manifest`] has a result.
    pub(super) fn can_be_copied(&self, is_revealed: bool) -> bool {
        let object = self.object().filter(|object| is_revealed || !object.is_secret());
        object.is_some_and(Manifest::is_possible)
    }
}

/// The selected version among the versions of its key.
struct SelectedVersion<'a> {
    row: &'a Row,
    sources: Vec<Source>,
    at: usize,
    decoded: Decoded,
}

impl SelectedVersion<'_> {
    /// Returns `None` if the files have no version.
    fn read(
        snapshot: &Snapshot,
        selection: Selection,
    ) -> Result<Option<SelectedVersion<'_>>, StateError> {
        let row = &snapshot.rows[selection.row];
        let sources = snapshot.versions(&row.listed.key);
        let chosen = selection.version.filter(|at| *at < sources.len());
        let last_value = || sources.iter().rposition(|it| Some(it) == row.listed.source.as_ref());
        let Some(at) = chosen.or_else(last_value).or(sources.len().checked_sub(1)) else {
            return Ok(None);
        };
        let decoded = Decoded::read(&snapshot.history, &snapshot.keyring, &sources[at])?;
        Ok(Some(SelectedVersion { row, sources, at, decoded }))
    }

    /// Returns the command that deletes the key, if its current value stops the API server.
    fn delete_command(&self) -> Option<String> {
        let error = self.decoded.value.as_ref()?.as_ref().err()?;
        let is_current = !self.row.is_deleted && self.at + 1 == self.sources.len();
        (is_current && error.stops_api_server()).then(|| delete_command(&self.row.listed.key))?
    }

    fn download(&self, is_revealed: bool) -> Option<Reply> {
        let version = &self.decoded.version;
        let value = version.value.as_ref().filter(|_| is_revealed || !self.decoded.is_secret())?;
        let revision = version.revision.map_or_default(|it| format!("-{it}"));
        let name = format!("{}{revision}.bin", self.row.listed.id.name);
        Some(Reply::Download { name, bytes: value.to_vec() })
    }

    fn buttons(&self, is_revealed: bool) -> [Element; 2] {
        let is_masked = self.decoded.is_secret() && !is_revealed;
        let has_bytes = self.decoded.value.is_some() && !is_masked;
        let download = button("", say!("Download bytes"), &Action::Download);
        let copy = if self.delete_command().is_some() {
            button("strong", say!("Copy the delete command"), &Action::CopyDeleteCommand)
        } else {
            copy_button(say!("Copy for kubectl apply"), self.decoded.can_be_copied(is_revealed))
        };
        [download.set_if(!has_bytes, "disabled", ""), copy]
    }

    fn notes(&self, is_revealed: bool) -> Vec<Element> {
        let mut notes = Vec::from_iter(self.deletion_note());
        if let Origin::Log(index) = self.decoded.version.origin {
            let title = say!("Only the WAL has this version, in entry {index}.");
            let doubt = say!("The files do not show whether the request took effect.");
            let is_certain = self.decoded.version.revision.is_some();
            notes.push(note("", title, if is_certain { Phrase::new() } else { doubt }));
        }
        if let Origin::FreePage(page) = self.decoded.version.origin {
            let title = say!("Only free page {page} has this value.");
            notes.push(note("cautious", title, say!("It may not be the last version.")));
        }
        notes.extend(self.decoded.error_note());
        if let Some(command) = self.delete_command() {
            let advice = say!(
                "After a restore, delete the key so that the API server can list this kind again:"
            );
            notes.extend([note("", Phrase::new(), advice), text("pre", "remark", command)]);
        }
        if let Some(object) = self.decoded.object().filter(|object| object.has_unknown_fields()) {
            let why = if Manifest::is_possible(object) {
                say!("They are not in the table of built-in kinds.")
            } else {
                say!("The schema of this kind is not known, so the object has no manifest.")
            };
            notes.push(note("", say!("Some fields are shown by number."), why));
        }
        notes.extend(secret_note([&self.decoded], is_revealed));
        notes
    }

    fn deletion_note(&self) -> Option<Element> {
        if self.decoded.value.is_none() {
            let advice = if self.row.listed.source.is_some() {
                say!("Select another revision to recover it.")
            } else {
                say!("The files no longer have any of its values.")
            };
            return Some(note("", say!("This revision deleted the object."), advice));
        }
        let title = match self.row.deleted_at() {
            _ if !self.row.is_deleted => return None,
            Some(revision) => say!("Deleted at revision {revision}."),
            None => say!("This object no longer exists."),
        };
        let viewed = self.decoded.version.revision;
        Some(note(
            "",
            title,
            viewed.map_or_default(|revision| say!("You are viewing revision {revision}.")),
        ))
    }
}

/// Returns the download or the copied text that an action asks for.
#[expect(clippy::wildcard_enum_match_arm, reason = "the other actions export nothing")]
pub(super) fn export(snapshot: &Snapshot, selection: Selection, action: &Action) -> Option<Reply> {
    let shown = || SelectedVersion::read(snapshot, selection).ok()?;
    let id = &snapshot.rows[selection.row].listed.id;
    match action {
        Action::Download => shown()?.download(selection.is_revealed),
        Action::CopyManifest => shown()?.decoded.manifest(id, selection.is_revealed),
        Action::CopyDeleteCommand => {
            let text = shown()?.delete_command()?;
            Some(Reply::Copy { name: "delete.txt".into(), done: say!("Copied: {text}"), text })
        }
        _ => None,
    }
}

pub(super) fn draw(snapshot: &Snapshot, selection: Selection) -> Element {
    let row = &snapshot.rows[selection.row];
    let head = heading(&row.listed.id, text("code", "", &row.listed.key));
    let parts = || -> Result<Vec<Element>, StateError> {
        let Some(shown) = SelectedVersion::read(snapshot, selection)? else {
            let why = say!("The files no longer have any of its values.");
            let remark = note("", say!("This object no longer exists."), why);
            return Ok(vec![head.clone(), group("div", "yaml", [remark])]);
        };
        let earlier = shown
            .at
            .checked_sub(1)
            .map(|at| Decoded::read(&snapshot.history, &snapshot.keyring, &shown.sources[at]));
        let earlier = earlier.transpose()?;
        let earlier = earlier.as_ref().and_then(Decoded::object);
        let lines = shown.decoded.object().map(|object| annotated(object, earlier, selection));
        let yaml = group("div", "yaml", shown.notes(selection.is_revealed))
            .with(lines.into_iter().flatten())
            .scrolling("YAML".into())
            .keyed(shown.at.to_string());
        let history = history(snapshot, &shown.sources, shown.at, selection.versions)?;
        Ok(vec![head.clone().with(shown.buttons(selection.is_revealed)), yaml, history])
    };
    let parts = parts().unwrap_or_else(|error| vec![head.clone(), read_error(&error)]);
    group("div", "object", parts).keyed(selection.row.to_string())
}

/// Returns the name of an object, with its kind and a detail below it.
pub(super) fn heading(id: &Id, detail: Element) -> Element {
    let namespace = (!id.namespace.is_empty()).then(|| text("i", "", format!("{}/", id.namespace)));
    let name = group("h2", "", namespace).with([text("span", "", &id.name)]);
    let kind = text("span", "", format!("{} · ", id.resource.kind));
    group(
        "div",
        "object-head",
        [back(), group("div", "", [name, group("p", "quiet", [kind, detail])])],
    )
}

pub(super) fn copy_button(label: Phrase, is_enabled: bool) -> Element {
    let class = if is_enabled { "strong" } else { "" };
    button(class, label, &Action::CopyManifest).set_if(!is_enabled, "disabled", "")
}

/// Returns the input for an `EncryptionConfiguration`.
pub(super) fn keys_button() -> Element {
    file_button("choice", say!("Load keys"), Some(&Action::LoadKeys))
}

/// Returns a line of YAML that is a comment, whatever names the text has.
pub(super) fn comment(text: &Phrase) -> String {
    let is_break = |one: char| one.is_control() || matches!(one, '\u{2028}' | '\u{2029}');
    format!("# {}\n", text.english().replace(is_break, " "))
}

/// Returns `None` if none of the shown versions is a Secret.
pub(super) fn secret_note<'a>(
    shown: impl IntoIterator<Item = &'a Decoded>,
    is_revealed: bool,
) -> Option<Element> {
    let secrets = shown.into_iter().filter_map(Decoded::object).filter(|object| object.is_secret());
    let is_encrypted = secrets.map(Object::was_encrypted).min()?;
    let toggle = if is_revealed {
        button("", say!("secret" => "Hide"), &Action::Reveal(false))
    } else {
        button("strong", say!("Reveal"), &Action::Reveal(true))
    };
    let remark = if is_encrypted {
        note("", say!("Decrypted with your keys."), Phrase::new())
    } else {
        note("cautious", say!("Stored in clear text."), say!("Anyone with this file can read it."))
    };
    Some(remark.with([toggle]))
}

pub(super) fn read_error(error: &StateError) -> Element {
    note("alarming", say!("The file cannot be read:"), error.say()).set("role", "alert")
}

/// Draws an object, and marks the lines that differ from the earlier version.
fn annotated(object: &Object, earlier: Option<&Object>, selection: Selection) -> Vec<Element> {
    let after = Document::new(object, earlier, selection.is_revealed);
    // Revealing one version does not reveal the version before it.
    let earlier = earlier.filter(|earlier| !(earlier.is_secret() && selection.is_revealed));
    let before = earlier.map(|earlier| Document::new(earlier, None, false));
    let old_lines = before.as_ref().map_or(&after.lines, |before| &before.lines);
    let pairs = align(old_lines, &after.lines);
    let lines = pairs.iter().filter_map(|pair| {
        let (name, _) = split_field(&after.lines[pair.after?]);
        if pair.is_same || matches!(name, "  resourceVersion:" | "  generation:") {
            return Some(after.line(pair.after, ""));
        }
        let old = pair.before.map(|at| split_field(&old_lines[at])).filter(|old| old.0 == name);
        let remark = match old {
            Some(_) if after.is_masked => say!("line" => "changed"),
            Some((_, value)) => say!("was {}", shortened(value.trim(), 60)),
            None => say!("line" => "new"),
        };
        Some(after.line(pair.after, "edited").with([text("em", "", remark)]))
    });
    lines.take(selection.lines).chain(more_lines(after.lines.len(), selection.lines)).collect()
}

/// Returns `None` for a key that is unsafe to paste into a terminal, even in quotes.
pub(super) fn delete_command(key: &str) -> Option<String> {
    let is_plain = |one: char| one.is_ascii_alphanumeric() || "/.-_:".contains(one);
    if key.starts_with('-') || key.contains(char::is_control) {
        None
    } else if key.chars().all(is_plain) {
        Some(format!("etcdctl del {key}"))
    } else {
        Some(format!("etcdctl del '{}'", key.replace('\'', r"'\''")))
    }
}
