//! The history of the selected object: each version with its writer, its origin and what it changed.

use etcd_datadir::{Origin, StateError, Version};
use kubernetes::Change;
use kubernetes::decode::DecodeError;
use kubernetes::store::{Source, Step, Steps};
use phrase::{Phrase, say};
use serde_json::Value;

use super::markup::{button, choice, count, group, shortened, text};
use super::session::Action;
use super::snapshot::Snapshot;
use web_protocol::element::Element;

/// The number of versions that are listed at first, and that each click on the button below them adds.
pub(super) const VERSIONS_STEP: usize = 50;
/// A longer value is cut in the summary of a change.
const VALUE_CHARACTERS_MAX: usize = 24;

/// Lists the last `listed` versions, newest first.
pub(super) fn history(
    snapshot: &Snapshot,
    sources: &[Source],
    selected: usize,
    listed: usize,
) -> Result<Element, StateError> {
    let first = sources.len().saturating_sub(listed);
    let (mut steps, mut items) = (Steps::new(false, &snapshot.keyring), Vec::new());
    let mut was_deleted = None;
    // The version before the first is read only to compare with.
    for (at, source) in sources.iter().enumerate().skip(first.saturating_sub(1)) {
        let version = source.read(&snapshot.history)?;
        let step = steps.describe(&version);
        // A compaction keeps the last version of each key, so a first version after it created the key.
        let is_new =
            was_deleted.unwrap_or(version.revision > Some(snapshot.history.compact_revision()));
        was_deleted = Some(version.value.is_none());
        if at >= first {
            let button = choice(&Action::Version(at), at == selected, at == selected.max(first));
            items.push(group("li", "", [button.with(describe(&version, &step, is_new, at == 0))]));
        }
    }
    let total = match sources.len() {
        1 => say!("1 revision"),
        total => say!("{} revisions", count(total)),
    };
    let older =
        (first > 0).then(|| button("fold", say!("Show older revisions"), &Action::MoreVersions));
    let list = group("div", "", [group("ul", "", items.into_iter().rev())]).with(older);
    let source = say!(
        "Times are in UTC. Manager and time come from managedFields, which the YAML omits. A deletion records neither."
    );
    let parts = [
        text("h2", "", say!("History")),
        text("p", "quiet", total),
        list,
        text("small", "quiet", source),
    ];
    Ok(group("div", "versions", parts))
}

fn describe(version: &Version, step: &Step, is_new: bool, is_oldest: bool) -> Vec<Element> {
    let mut parts = vec![text("b", "", revision_label(version))];
    if let Some(writer) = &step.writer {
        parts.push(text("span", "", shortened(&writer.manager, 128)));
        parts.push(text("span", "quiet", time_label(&writer.time)));
    }
    let is_exposed = step.object.iter().flatten().any(|it| it.is_secret() && !it.was_encrypted());
    parts.push(match &step.object {
        None => text("span", "quiet", say!("version" => "Deleted")),
        Some(Err(DecodeError::Encrypted(key) | DecodeError::NotDecrypted(key, _))) => {
            text("span", "quiet", say!("Encrypted with {key}"))
        }
        Some(Err(_)) => text("span", "broken", say!("Cannot be decoded")),
        Some(Ok(_)) => text(
            "span",
            "quiet",
            match &step.changes {
                Some(changes) => summary(changes),
                None if is_new => say!("version" => "Created"),
                None if is_oldest => say!("Oldest remaining revision"),
                None => say!("version" => "Updated"),
            },
        ),
    });
    parts.extend(is_exposed.then(|| text("span", "undecided", say!("Clear text"))));
    parts.extend(match version.origin {
        Origin::Database => None,
        Origin::Log(index) => Some(text("span", "undecided", say!("From WAL entry {index}"))),
        Origin::FreePage(page) => Some(text("span", "undecided", say!("From free page {page}"))),
    });
    parts
}

fn revision_label(version: &Version) -> Phrase {
    match version.revision {
        Some(revision) => say!("Revision {revision}"),
        None => say!("Unconfirmed request"),
    }
}

/// Turns `2026-01-02T03:04:05Z` into `2026-01-02 03:04:05`.
pub(super) fn time_label(time: &str) -> String {
    shortened(&time.trim_end_matches('Z').replacen('T', " ", 1), 40)
}

/// Describes the first change, such as `replicas: 3 → 5`. The values of a Secret are already masked.
fn summary(changes: &[Change]) -> Phrase {
    let mut changes = changes.iter().filter(|change| change.path != "metadata.generation");
    let Some(Change { path, before, after }) = changes.next() else {
        return say!("No field changed");
    };
    let field = if path.ends_with(']') { path } else { path.rsplit('.').next().unwrap_or(path) };
    let field = shortened(field, 2 * VALUE_CHARACTERS_MAX);
    let short = |value: &Value| {
        let text = value.as_str().map_or_else(|| value.to_string(), String::from);
        shortened(&text, VALUE_CHARACTERS_MAX)
    };
    let first = match (before.as_ref().map(short), after.as_ref().map(short)) {
        (None, _) => say!("{field} added"),
        (_, None) => say!("{field} removed"),
        (Some(before), Some(after)) if before != after => {
            format!("{field}: {before} → {after}").into()
        }
        _ => say!("{field} changed"),
    };
    match changes.count() {
        0 => first,
        more => say!("{first}, and {more} more"),
    }
}
