//! The finding on Secrets: which key encrypts them, and where their clear text remains.

use etcd_datadir::StateError;
use kubernetes::store::{Exposure, SecretGroup, Summary};
use phrase::{Phrase, Say as _, say};

use super::findings::{LISTED_MAX, Severity, finding};
use super::markup::{button, count, group, text};
use super::session::Action;
use super::snapshot::Snapshot;
use web_protocol::SLOT;
use web_protocol::element::Element;

pub(super) fn secrets(
    snapshot: &Snapshot,
    summary: &Summary,
) -> Result<Option<Element>, StateError> {
    let free = snapshot.pages.as_ref().map(|pages| &pages.free);
    let exposed = exposed(snapshot, summary, &snapshot.catalog.exposure(&snapshot.history, free)?);
    let is_needed = |group: &&SecretGroup| group.count + group.other_objects > 0;
    let (clear, encrypted): (Vec<&SecretGroup>, Vec<&SecretGroup>) =
        summary.secrets.iter().filter(is_needed).partition(|group| group.encryption.is_none());
    let total: usize = summary.secrets.iter().map(|group| group.count).sum();
    let head = match (clear.first().map_or(0, |group| group.count), exposed.len()) {
        (0, 0) if encrypted.is_empty() => return Ok(None),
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
    Ok(Some(head.with([group("ul", "providers", groups)]).with(keep).with(exposed)))
}

/// Returns a paragraph for each place that has the clear text of Secrets which are now encrypted or deleted.
fn exposed(snapshot: &Snapshot, summary: &Summary, exposure: &Exposure) -> Vec<Element> {
    let Exposure { secrets_in_free_pages: free, secrets_in_wal: wal } = exposure;
    let paragraph = |total: usize, names: &[String], words: Phrase| {
        let paragraph = Element { has_code: true, ..text("p", "", words) };
        (total > 0).then(|| paragraph.with([secret_links(snapshot, names, total)]))
    };
    let in_revisions = say!(
        "Old revisions of {SLOT} are still in clear text. Run `etcdctl compact`, then `etcdctl defrag`."
    );
    let in_free_pages = say!(
        "Free pages have the clear text of {SLOT}. Run `etcdctl defrag`, or share only an export."
    );
    let in_wal = say!(
        "The WAL has the clear text of {SLOT}. Replace the member, or wait until etcd purges these segments."
    );
    let paragraphs = [
        paragraph(summary.exposed_secrets, &summary.exposed_secret_names, in_revisions),
        paragraph(free.count, &free.names, in_free_pages),
        paragraph(wal.count, &wal.names, in_wal),
    ];
    paragraphs.into_iter().flatten().collect()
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
        row.map_or_else(|| text("span", "", path), |row| button("link", path, &Action::Open(row)))
    };
    let more =
        (total > LISTED_MAX).then(|| text("span", "", say!("{} more", count(total - LISTED_MAX))));
    group("span", "commas", paths.iter().take(LISTED_MAX).map(link).chain(more))
}
