//! The selected object of the Objects tab: one version as YAML, and the ways to get it back.

use etcd_datadir::{History, Origin, StateError, Version};
use kubernetes::decode::DecodeError;
use kubernetes::recovery::Manifest;
use kubernetes::store::{Id, Source};
use kubernetes::{Keyring, Object, to_yaml};
use phrase::{Phrase, Say as _, say};

use super::lines::{Document, LINES_STEP, align, more_lines, split_field};
use super::markup::{back, button, group, note, shortened, text};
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
        let done = if object.has_unknown_fields() {
            say!(
                "Copied without status, server-set fields and the fields that are only known by number."
            )
        } else {
            say!("Copied without uid, resourceVersion, status and other server-set fields.")
        };
        let text = to_yaml(&Manifest::of(object).ok()?.object);
        Some(Reply::Copy { name: format!("{}.yaml", id.name), text, done })
    }

    /// Explains why there is no YAML for a value.
    pub(super) fn error_note(&self) -> Option<Element> {
        let error = self.value.as_ref()?.as_ref().err()?;
        let DecodeError::Encrypted(key) = error else {
            return Some(note("alarming", say!("This value cannot be decoded:"), error.say()));
        };
        let why = say!("etcd does not store the encryption key, so the object cannot be shown.");
        Some(note("", say!("Encrypted with {key}."), why))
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
    fn read(snapshot: &Snapshot, selection: Selection) -> Result<SelectedVersion<'_>, StateError> {
        let row = &snapshot.rows[selection.row];
        let sources = snapshot.versions(&row.listed.key);
        let is_last_value = |source: &Source| match (source, &row.listed.source) {
            (Source::Stored(one), Some(Source::Stored(other))) => one == other,
            (Source::Logged(one), Some(Source::Logged(other))) => one == other,
            _ => false,
        };
        let chosen = selection.version.filter(|at| *at < sources.len());
        let at = chosen.or_else(|| sources.iter().rposition(is_last_value));
        // Every row has a version: the database or the log had one when the rows were listed.
        let at = at.unwrap_or(sources.len() - 1);
        Ok(SelectedVersion {
            row,
            decoded: Decoded::read(&snapshot.history, &snapshot.keyring, &sources[at])?,
            sources,
            at,
        })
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
        let revision = version.revision.map(|it| format!("-{it}")).unwrap_or_default();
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
            copy_button(
                say!("Copy for kubectl apply"),
                has_bytes && self.decoded.object().is_some(),
            )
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
        notes.extend(self.decoded.error_note());
        if let Some(command) = self.delete_command() {
            let advice = say!(
                "After a restore, delete the key so that the API server can list this kind again:"
            );
            notes.extend([note("", Phrase::new(), advice), text("pre", "remark", command)]);
        }
        if self.decoded.object().is_some_and(Object::has_unknown_fields) {
            let why = say!("They are not in the table of built-in kinds.");
            notes.push(note("", say!("Some fields are shown by number."), why));
        }
        notes.extend(self.decoded.is_secret().then(|| secret_note(is_revealed)));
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
            viewed.map(|revision| say!("You are viewing revision {revision}.")).unwrap_or_default(),
        ))
    }
}

/// Returns the download or the copied text that an action asks for.
#[expect(clippy::wildcard_enum_match_arm, reason = "the other actions export nothing")]
pub(super) fn export(snapshot: &Snapshot, selection: Selection, action: &Action) -> Option<Reply> {
    let shown = || SelectedVersion::read(snapshot, selection).ok();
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
        let shown = SelectedVersion::read(snapshot, selection)?;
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

pub(super) fn secret_note(is_revealed: bool) -> Element {
    let toggle = if is_revealed {
        button("", say!("secret" => "Hide"), &Action::Reveal(false))
    } else {
        button("strong", say!("Reveal"), &Action::Reveal(true))
    };
    let risk = say!("Anyone with this file can read it.");
    note("cautious", say!("Stored in clear text."), risk).with([toggle])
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
