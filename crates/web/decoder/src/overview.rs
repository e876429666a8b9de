//! The Overview tab: the main numbers, what fills the database, and the findings.

use kubernetes::store::{Content, Summary};
use phrase::{Phrase, Say as _, say};

use super::findings::findings;
use super::markup::{count, group, text};
use super::snapshot::{Row, Snapshot};
use super::space::space;
use web_protocol::decoder::Overview;
use web_protocol::element::Element;
use web_protocol::quantity;

pub(super) fn overview(snapshot: &Snapshot, summary: &Summary) -> Result<Overview, Phrase> {
    let is_undecodable =
        |row: &&Row| snapshot.content(&row.listed.key) == Some(&Content::Undecodable);
    let undecodable: Vec<&Row> = snapshot.rows.iter().filter(is_undecodable).collect();
    let findings = findings(snapshot, summary, undecodable.len()).map_err(|error| error.say())?;
    let (problem, consequence) = problem(&undecodable);
    Ok(Overview {
        kind: if snapshot.is_file {
            say!("Kubernetes snapshot")
        } else {
            say!("Kubernetes data directory")
        },
        errors: undecodable.len() as u64,
        problem,
        consequence,
        facts: facts(snapshot, summary),
        body: group("div", "census", [space(snapshot, summary), findings]),
    })
}

/// Returns a clause about the objects that cannot be decoded, and a sentence on their effect.
fn problem(undecodable: &[&Row]) -> (Phrase, Phrase) {
    let mut kinds: Vec<&str> = undecodable.iter().map(|row| row.kind.as_str()).collect();
    kinds.dedup();
    let problem = match undecodable {
        [] => return Default::default(),
        [row] => say!("one {} cannot be decoded", row.kind),
        rows => say!("{} objects cannot be decoded", count(rows.len())),
    };
    let consequence = match kinds[..] {
        [kind] => say!("The API server will fail to list {kind} objects."),
        _ => say!("The API server will fail to list {} kinds of objects.", count(kinds.len())),
    };
    (problem, consequence)
}

fn facts(snapshot: &Snapshot, summary: &Summary) -> Element {
    let compacted = Some(snapshot.history.compact_revision()).filter(|revision| *revision > 0);
    let facts = [
        (say!("Revision"), Some(snapshot.history.revision().to_string())),
        (say!("Compacted at"), compacted.map(|revision| revision.to_string())),
        (say!("Objects"), Some(quantity::count(summary.total.objects))),
        (say!("Size"), snapshot.pages.as_ref().map(|pages| quantity::size(pages.bytes))),
    ];
    let fact = |(name, value): (Phrase, Option<String>)| {
        Some(group("div", "", [text("dt", "", name), text("dd", "", value?)]))
    };
    group("dl", "figures", facts.into_iter().filter_map(fact))
}
