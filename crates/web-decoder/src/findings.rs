//! Lists the findings on the objects: values that cannot be decoded, deleted objects, the encryption of Secrets, and contested objects.

use etcd_datadir::StateError;
use kubernetes::store::{Content, Contested, Entry, SecretGroup, Summary, Undecodable};
use phrase::{Phrase, Say as _, say};

use super::markup::{badge, button, count, group, text};
use super::session::Action;
use super::snapshot::Snapshot;
use web_protocol::SLOT;
use web_protocol::element::Element;

/// The most findings of one type, and the most names in one finding.
const LISTED_MAX: usize = 5;

#[derive(Clone, Copy)]
enum Severity {
    Error,
    Warning,
    Note,
}

/// `errors` is the number of objects that cannot be decoded.
pub(super) fn findings(
    snapshot: &Snapshot,
    summary: &Summary,
    errors: usize,
) -> Result<Element, StateError> {
    let (catalog, history) = (&snapshot.catalog, &snapshot.history);
    let mut all = Vec::new();
    for found in catalog.undecodable(history).take(LISTED_MAX) {
        let export = all.is_empty().then(|| export_button(snapshot)).flatten();
        all.push(undecodable(snapshot, &found?, export));
    }
    if errors > LISTED_MAX {
        let title = say!("{} objects cannot be decoded in all", count(errors));
        let advice = text("p", "", say!("The Objects tab marks each of them."));
        all.push(finding(Severity::Error, title).with([advice]));
    }
    all.extend(snapshot.without_log.as_ref().map(|why| {
        let title = say!("The objects come only from the database");
        finding(Severity::Warning, title).with([text("pre", "", why)])
    }));
    all.extend(deleted(snapshot));
    all.extend(secrets(snapshot, summary));
    all.extend(
        catalog.contested(history)?.iter().take(LISTED_MAX).map(|it| contested(snapshot, it)),
    );
    let title = match all.len() {
        0 => say!("No findings on the objects"),
        1 => say!("1 finding"),
        total => say!("{total} findings"),
    };
    Ok(group("section", "concerns", [text("h2", "", title)]).with(all))
}

fn finding(severity: Severity, title: Phrase) -> Element {
    let badge = match severity {
        Severity::Error => badge("broken", say!("Error")),
        Severity::Warning => badge("undecided", say!("Warning")),
        Severity::Note => badge("quiet", say!("finding" => "Note")),
    };
    group("article", "", [group("h3", "", [badge, text("span", "", title)])])
}

fn link(snapshot: &Snapshot, class: &str, label: Phrase, key: &str) -> Option<Element> {
    Some(button(class, label, &Action::Open(snapshot.row_of(key)?)))
}

/// Returns the keys of the objects that cannot be decoded, except for keys that are not a valid line of the export form.
pub(super) fn undecodable_keys(snapshot: &Snapshot) -> Vec<&str> {
    let is_line = |key: &&str| !key.ends_with('*') && !key.contains(char::is_whitespace);
    let is_undecodable =
        |entry: &&Entry| entry.current().is_some_and(|stamp| stamp.content == Content::Undecodable);
    let entries = snapshot.catalog.entries().iter().filter(is_undecodable);
    entries.map(|entry| entry.key.as_str()).filter(is_line).collect()
}

fn export_button(snapshot: &Snapshot) -> Option<Element> {
    let label = match undecodable_keys(snapshot).len() {
        0 => return None,
        1 => say!("Export without it"),
        total => say!("Export without all {}", count(total)),
    };
    Some(button("strong", label, &Action::ExportWithout))
}

fn undecodable(snapshot: &Snapshot, found: &Undecodable, export: Option<Element>) -> Element {
    let (id, kind) = (found.id.to_string(), &found.id.resource.kind);
    let effect = say!("The API server cannot list {kind} objects while this key exists.");
    let buttons = group("div", "buttons", export).with(link(
        snapshot,
        "",
        say!("Show the {kind}"),
        &found.key,
    ));
    finding(Severity::Error, say!("{id} cannot be decoded"))
        .with([text("p", "", effect), text("pre", "", found.error.say())])
        .with([buttons])
}

/// Names the deleted objects that still have an earlier version.
fn deleted(snapshot: &Snapshot) -> Option<Element> {
    let all: Vec<usize> =
        (0..snapshot.rows.len()).filter(|at| snapshot.is_recoverable(*at)).collect();
    let title = match all.len() {
        0 => return None,
        1 => say!("1 deleted object can be recovered"),
        total => say!("{} deleted objects can be recovered", count(total)),
    };
    let link = |at: &usize| {
        group(
            "p",
            "",
            [button(
                "link",
                say!("{}", snapshot.rows[*at].listed.id.to_string()),
                &Action::Open(*at),
            )],
        )
    };
    Some(finding(Severity::Note, title).with(all.iter().take(LISTED_MAX).map(link)))
}

fn contested(snapshot: &Snapshot, found: &Contested) -> Element {
    let (kind, path) = (&found.id.resource.kind, found.id.path());
    let title = say!("{} managers overwrite one {kind}", found.managers.len());
    let (managers, times) = (Phrase::list(&found.managers), found.overwrites);
    let what = say!("{managers} overwrote each other's changes to {path} at least {times} times.");
    let history = link(snapshot, "link", say!("Show its history"), &found.key);
    finding(Severity::Note, title).with([text("p", "", what)]).with(history)
}

fn secrets(snapshot: &Snapshot, summary: &Summary) -> Option<Element> {
    let is_needed = |group: &&SecretGroup| group.count + group.other_objects > 0;
    let (clear, encrypted): (Vec<&SecretGroup>, Vec<&SecretGroup>) =
        summary.secrets.iter().filter(is_needed).partition(|group| group.encryption.is_none());
    let total: usize = summary.secrets.iter().map(|group| group.count).sum();
    let head = match (clear.first().map_or(0, |group| group.count), summary.exposed_secrets) {
        (0, 0) if encrypted.is_empty() => return None,
        (0, 0) => finding(Severity::Note, say!("No Secret is in clear text")),
        (0, _) => finding(Severity::Warning, say!("Old revisions of Secrets are in clear text")),
        (1, _) if total == 1 => {
            finding(Severity::Warning, say!("The only Secret is in clear text"))
        }
        (1, _) => {
            finding(Severity::Warning, say!("1 of {} Secrets is in clear text", count(total)))
        }
        (clear, _) => {
            let (clear, total) = (count(clear), count(total));
            finding(Severity::Warning, say!("{clear} of {total} Secrets are in clear text"))
        }
    };
    let groups = encrypted.iter().chain(&clear).map(|group| secret_group(snapshot, group));
    let keep = (!encrypted.is_empty()).then(|| {
        text("p", "", say!("Keep each encryption key above: without it, the API server cannot list these objects."))
    });
    let exposed = (summary.exposed_secrets > 0).then(|| {
        let names = secret_links(snapshot, &summary.exposed_secret_names, summary.exposed_secrets);
        text("p", "", say!("Old revisions of {SLOT} are still in clear text.")).with([names])
    });
    Some(head.with([group("ul", "providers", groups)]).with(keep).with(exposed))
}

fn secret_group(snapshot: &Snapshot, secrets: &SecretGroup) -> Element {
    let (class, label) = match &secrets.encryption {
        Some(encryption) => ("", encryption.say()),
        None => ("undecided", say!("Clear text")),
    };
    let others = (secrets.other_objects > 0)
        .then(|| text("span", "", say!("other objects: {}", count(secrets.other_objects))));
    let names = secret_links(snapshot, &secrets.names, secrets.count).with(others);
    group("li", "", [text("span", class, label), text("b", class, count(secrets.count)), names])
}

/// Links to the first of `total` Secrets, which are given as `NAMESPACE/NAME`.
fn secret_links(snapshot: &Snapshot, paths: &[String], total: usize) -> Element {
    let link = |path: &String| {
        let row =
            snapshot.rows.iter().position(|row| row.is_secret() && row.listed.id.path() == *path);
        Some(button("link", path, &Action::Open(row?)))
    };
    let more =
        (total > LISTED_MAX).then(|| text("span", "", say!("{} more", count(total - LISTED_MAX))));
    group("span", "commas", paths.iter().take(LISTED_MAX).filter_map(link).chain(more))
}
