//! Lists the findings on the objects: values that the API server cannot read, deletions, and contested objects.

use etcd_datadir::StateError;
use kubernetes::store::{Content, Contested, Entry, Stranded, Summary, Undecodable};
use phrase::{Phrase, Say as _, say};

use super::markup::{badge, button, count, group, text};
use super::secrets::secrets;
use super::session::Action;
use super::snapshot::Snapshot;
use web_protocol::element::Element;

/// The most findings of one type, and the most names in one finding.
pub(super) const LISTED_MAX: usize = 5;

#[derive(Clone, Copy)]
pub(super) enum Severity {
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
    all.extend(stranded(snapshot, &catalog.stranded(history)?));
    all.extend(deleted_namespaces(snapshot));
    all.extend(deleted(snapshot));
    all.extend(secrets(snapshot, summary)?);
    all.extend(clusters(snapshot));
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

pub(super) fn finding(severity: Severity, title: Phrase) -> Element {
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

fn stranded(snapshot: &Snapshot, all: &[Stranded]) -> Option<Element> {
    let title = match all.len() {
        0 => return None,
        1 => say!("1 object is stored in a version that its CRD no longer has"),
        total => {
            say!("{} objects are stored in a version that their CRD no longer has", count(total))
        }
    };
    let advice = say!(
        "The API server cannot list their kind. Add the version to the CRD again, and write each object once."
    );
    let named = |Stranded { key, id, version }: &Stranded| {
        group("p", "", link(snapshot, "link", format!("{id} ({version})").into(), key))
    };
    Some(
        finding(Severity::Warning, title)
            .with([text("p", "", advice)])
            .with(all.iter().take(LISTED_MAX).map(named)),
    )
}

fn deleted_namespaces(snapshot: &Snapshot) -> impl Iterator<Item = Element> {
    snapshot.deleted.namespaces().take(LISTED_MAX).map(|(cluster, name)| {
        let start =
            snapshot.deleted.of_namespace(cluster, name).and_then(|deletion| deletion.start);
        let start =
            start.map(|start| text("p", "", say!("Its deletion began at revision {start}.")));
        let action = Action::Recover { cluster: cluster.into(), namespace: name.into() };
        finding(Severity::Warning, say!("The namespace {name} was deleted"))
            .with(start)
            .with([button("strong", say!("Recover this namespace"), &action)])
    })
}

fn clusters(snapshot: &Snapshot) -> Option<Element> {
    let all = Some(snapshot.catalog.clusters()).filter(|all| all.len() > 1)?;
    let advice =
        say!("The numbers on this page include all of them. Choose one in the Objects tab.");
    let title = say!("{} clusters share this etcd", count(all.len()));
    Some(finding(Severity::Note, title).with([text("p", "", advice)]))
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
