//! Shows what fills the database: a bar for the whole file, a treemap of the objects, and tables by kind and namespace.

use kubernetes::store::{Share, Summary};
use phrase::{Phrase, say};

use super::markup::{button, count, element, group, namespace_label, text};
use super::session::Action;
use super::snapshot::Snapshot;
use web_protocol::element::Element;
use web_protocol::quantity::{self, size};

/// The most rows in a table, and the most kinds in the treemap. The last row may be the sum of the others.
const ROWS_MAX: usize = 8;
/// The most namespaces into which the treemap divides the largest kind.
const NAMESPACES_MAX: usize = 5;

/// A row of a table, or a tile of the treemap.
struct Part {
    label: Phrase,
    /// Its kind and namespace select the objects that a click lists.
    share: Share,
}

pub(super) fn space(snapshot: &Snapshot, summary: &Summary) -> Element {
    let labelled = |share: &Share| {
        let label =
            |kind: &String| snapshot.kinds.label(kind, share.group.as_deref().unwrap_or(""));
        Share { kind: share.kind.as_ref().map(label), ..share.clone() }
    };
    let by_kind: Vec<Share> = summary.kinds.iter().map(labelled).collect();
    let kind = |share: &Share| share.kind.clone().unwrap_or_default();
    let kinds = largest(&by_kind, &summary.total, ROWS_MAX, &|share| kind(share).into());
    let namespace = |share: &Share| namespace_label(share.namespace.as_deref().unwrap_or(""));
    let namespaces = largest(&summary.namespaces, &summary.total, ROWS_MAX, &namespace);
    let main = &kinds[0].share;
    let spread = summary.kinds_in_namespaces.iter().map(labelled);
    let spread: Vec<Share> = spread.filter(|share| share.kind == main.kind).collect();
    let in_namespace = |share: &Share| match share.namespace.as_deref() {
        None | Some("") => kind(share).into(),
        Some(namespace) => say!("{} in {namespace}", kind(share)),
    };
    let main_parts = largest(&spread, main, NAMESPACES_MAX, &in_namespace);
    let title = if snapshot.is_file {
        say!("What fills the file")
    } else {
        say!("What fills the database")
    };
    let tables = [table(say!("By kind"), &kinds), table(say!("By namespace"), &namespaces)];
    let parts = [
        text("h2", "", title),
        whole_file(snapshot, summary),
        text("h2", "", headline(main, spread.first(), &summary.total)),
        treemap(&main_parts, &kinds),
        group("div", "shares", tables),
    ];
    group("section", "space", parts)
}

/// Returns the largest shares, followed by what remains of the total. The result is never empty.
fn largest(
    shares: &[Share],
    total: &Share,
    most: usize,
    label: &dyn Fn(&Share) -> Phrase,
) -> Vec<Part> {
    let named = if shares.len() > most { &shares[..most - 1] } else { shares };
    let mut parts: Vec<Part> =
        named.iter().map(|share| Part { label: label(share), share: share.clone() }).collect();
    let mut rest = total.clone();
    for share in named {
        rest.objects -= share.objects;
        rest.live_bytes -= share.live_bytes;
        rest.old_bytes -= share.old_bytes;
    }
    if rest.bytes() > 0 || parts.is_empty() {
        let label = match &total.kind {
            Some(kind) => say!("{kind} in other namespaces"),
            None => say!("All others"),
        };
        parts.push(Part { label, share: rest });
    }
    parts
}

fn headline(main: &Share, largest_namespace: Option<&Share>, total: &Share) -> Phrase {
    let kind = main.kind.as_deref().unwrap_or_default();
    let percent = (main.bytes() * 100 + total.bytes() / 2) / total.bytes().max(1);
    let most = largest_namespace.filter(|share| share.bytes() * 2 > main.bytes());
    match most.and_then(|share| share.namespace.as_deref()) {
        None | Some("") => say!("{kind} objects are {percent}% of all object data"),
        Some(namespace) => {
            say!("{kind} objects are {percent}% of all object data, mostly in {namespace}")
        }
    }
}

fn whole_file(snapshot: &Snapshot, summary: &Summary) -> Element {
    let records = summary.total.bytes() + summary.other_bytes;
    let (bytes, free) =
        snapshot.pages.as_ref().map_or((0, 0), |pages| (pages.bytes, pages.free.bytes()));
    let mut parts = vec![
        ("live", say!("Live objects"), summary.total.live_bytes),
        ("old", say!("Old revisions"), summary.total.old_bytes),
        ("foreign", say!("Other keys"), summary.other_bytes),
        ("overhead", say!("Page overhead"), bytes.saturating_sub(free + records)),
        ("vacant", say!("Free pages"), free),
    ];
    parts.retain(|(.., bytes)| *bytes > 0);
    let bar = parts.iter().map(|(class, _, bytes)| element("span", class).growing(*bytes));
    let legend = parts.iter().map(|(class, label, bytes)| {
        let words = [element("i", class), text("span", "", label), text("b", "", size(*bytes))];
        group("span", "", words)
    });
    group("div", "", [group("div", "stack", bar), group("p", "swatches", legend)])
}

/// Divides the area into nested pairs. The style sheet splits each pair along its longer side.
fn treemap(main_parts: &[Part], kinds: &[Part]) -> Element {
    let tiles = |parts: &[Part], class: &str| -> Vec<(u64, Element)> {
        parts.iter().map(|part| (part.share.bytes(), tile(part, class))).collect()
    };
    let mut areas = vec![paired(tiles(main_parts, "largest"))];
    areas.extend((kinds.len() > 1).then(|| paired(tiles(&kinds[1..], ""))));
    group("div", "treemap", [paired(areas).1])
}

fn paired(mut areas: Vec<(u64, Element)>) -> (u64, Element) {
    if areas.len() == 1 {
        return areas.remove(0);
    }
    let total: u64 = areas.iter().map(|(bytes, _)| bytes).sum();
    let first_bytes = |count: usize| areas[..count].iter().map(|(bytes, _)| bytes).sum::<u64>();
    let middle = (1..areas.len()).min_by_key(|count| first_bytes(*count).abs_diff(total / 2));
    let second = areas.split_off(middle.expect("there are two areas or more"));
    let half = |(bytes, area): (u64, Element)| group("div", "area", [area]).growing(bytes);
    (total, group("div", "halves", [areas, second].map(paired).map(half)))
}

fn tile(Part { label, share }: &Part, class: &str) -> Element {
    let (live, old) = (size(share.live_bytes), size(share.old_bytes));
    let amount = match usize::try_from(share.objects).unwrap_or(usize::MAX) {
        1 => say!("1 object, {}", size(share.bytes())),
        objects => say!("{} objects, {}", count(objects), size(share.bytes())),
    };
    let parts = [
        element("i", "").growing(share.live_bytes),
        element("i", "old").growing(share.old_bytes),
        group("span", "", [text("b", "", label), text("span", "", amount)]),
    ];
    button(class, "", &browse(share))
        .set("title", say!("{label}: {live} live, {old} old"))
        .with(parts)
}

fn table(title: Phrase, parts: &[Part]) -> Element {
    let widest = parts.iter().map(|part| part.share.bytes()).max().unwrap_or(0);
    let row = |Part { label, share }: &Part| {
        let bar =
            [("live", share.live_bytes), ("old", share.old_bytes), ("", widest - share.bytes())];
        let cells = [
            text("span", "", label),
            group("span", "stack", bar.map(|(class, bytes)| element("span", class).growing(bytes))),
            text("span", "quiet", quantity::count(share.objects)),
            text("span", "", size(share.live_bytes)),
            match share.old_bytes {
                0 => text("span", "quiet", "–"),
                bytes => text("span", "undecided", size(bytes)),
            },
        ];
        button("", "", &browse(share)).set("title", label).with(cells)
    };
    let columns = [Phrase::new(), say!("Objects"), say!("bytes" => "Live"), say!("bytes" => "Old")];
    let head =
        group("p", "", [text("b", "cap", title)]).with(columns.map(|it| text("span", "", it)));
    group("div", "", [head]).with(parts.iter().map(row))
}

fn browse(share: &Share) -> Action {
    Action::Browse { kind: share.kind.clone(), namespace: share.namespace.clone() }
}
