//! Lists all findings of `verify` below the damage diagram.

use files::report::{Finding, Findings, RemedyKind, Verdict};
use phrase::{Phrase, say};

use super::{cell, element, linked, section};
use web_protocol::directory::Link;
use web_protocol::element::Element;

/// Returns `None` if there is nothing to list.
pub(super) fn findings(found: &Findings) -> Option<Element> {
    let line = |class, label, text: &Phrase| item(class, label, vec![cell("", text.clone())]);
    let mut items = Vec::new();
    if let Some(advice) = &found.advice {
        items.push(line("", say!("Cause"), &advice.cause));
        // The Repair button replaces advice that only names that command.
        if advice.kind != RemedyKind::RepairOnly {
            items.push(line("", say!("What to do"), &advice.remedy));
        }
    }
    if found.verdict != Verdict::Refuses && !found.is_clean() && !found.reason.is_empty() {
        items.push(line("", say!("Server log"), &found.reason));
    }
    for warning in &found.warnings {
        items.push(line("undecided", say!("Warning"), warning));
    }
    for (at, finding) in found.damage.iter().enumerate() {
        let mut parts = parts(finding);
        // A single finding is already in the diagram.
        if found.damage_total > 1 {
            parts.push(Link::Finding(at).attach(element("button", "", say!("Show this finding"))));
        }
        items.push(item("broken", say!("finding" => "Damaged"), parts));
    }
    for lost in &found.lost {
        items.push(item("undecided", say!("Silently lost"), parts(lost)));
    }
    let left =
        found.damage_total + found.lost_total - (found.damage.len() + found.lost.len()) as u64;
    if left > 0 {
        items.push(line("", Phrase::new(), &say!("{left} more, which `quorarium` lists")));
    }
    for why in &found.not_checked {
        items.push(line("quiet", say!("Not checked"), why));
    }
    let list = Element::new("ul", "findings").with(items);
    (!list.children.is_empty()).then(|| section(say!("Findings"), vec![list]))
}

fn item(class: &str, label: Phrase, parts: Vec<Element>) -> Element {
    Element::new("li", "").with([element("b", class, label), Element::new("div", "").with(parts)])
}

fn parts(finding: &Finding) -> Vec<Element> {
    vec![
        element("b", "", finding.title.clone()),
        linked(finding.place.clone(), finding.record),
        element("p", "", finding.detail.clone()),
    ]
}
