//! The Objects tab: filters by namespace, kind and name, and the list of objects.

use std::collections::BTreeMap;

use kubernetes::store::{Content, Source};
use phrase::{Phrase, say};
use sim_view::Window;

use super::detail::{self, Selection};
use super::lines::LINES_STEP;
use super::markup::{
    FIRST_WINDOW, badge, choice, count, element, group, long_list, namespace_label, select, text,
};
use super::session::Action;
use super::snapshot::{Row, Snapshot};
use super::versions::VERSIONS_STEP;
use web_protocol::decoder::{Reply, Tab};
use web_protocol::element::Element;

/// The most namespaces or kinds that are offered. The search finds the objects of the others.
const FACETS_MAX: usize = 200;

#[derive(Debug, Clone, Default, PartialEq, Eq)]
struct Filter {
    namespace: Option<String>,
    kind: Option<String>,
    search: String,
    hides_deleted: bool,
}

/// The values of one filter, each with its number of live objects.
#[derive(Default)]
struct Facet {
    values: Vec<(String, usize)>,
    live: usize,
    /// The number of values beyond [`FACETS_MAX`].
    omitted: usize,
}

/// The state of the tab.
pub(super) struct Objects {
    filter: Filter,
    /// The rows that pass the filter, with deleted objects first and changed objects second.
    matches: Vec<usize>,
    deleted_matches: usize,
    namespaces: Facet,
    kinds: Facet,
    window: Window,
    selection: Option<Selection>,
    /// Whether a phone shows the selected object instead of the list.
    is_open: bool,
    /// The last object that was drawn. Scrolling and searching do not decode it again.
    drawn: Option<(Selection, Element)>,
}

impl Objects {
    pub(super) fn new(snapshot: &Snapshot) -> Objects {
        let mut objects = Objects {
            filter: Filter::default(),
            matches: Vec::new(),
            deleted_matches: 0,
            namespaces: Facet::default(),
            kinds: Facet::default(),
            window: FIRST_WINDOW,
            // Most people come for a deleted object.
            selection: (0..snapshot.rows.len())
                .find(|at| snapshot.is_recoverable(*at))
                .map(Selection::of),
            is_open: false,
            drawn: None,
        };
        objects.count_facets(snapshot);
        objects.find_matches(snapshot);
        objects
    }

    pub(super) fn act(&mut self, snapshot: &Snapshot, action: &Action, value: &str) -> Reply {
        self.change(snapshot, action, value);
        let export =
            self.selection.and_then(|selection| detail::export(snapshot, selection, action));
        export.unwrap_or_else(|| Reply::Screen(Tab::Objects, Box::new(self.draw(snapshot))))
    }

    #[expect(clippy::wildcard_enum_match_arm, reason = "the other actions concern the selection")]
    pub(super) fn change(&mut self, snapshot: &Snapshot, action: &Action, value: &str) {
        let before = self.filter.clone();
        self.window = action.window().unwrap_or(self.window);
        match action.clone() {
            Action::Browse { kind, namespace } => {
                (self.filter, self.is_open) =
                    (Filter { namespace, kind, ..Filter::default() }, false);
            }
            Action::Open(at) | Action::Select(at) if at < snapshot.rows.len() => {
                (self.selection, self.is_open) = (Some(Selection::of(at)), true);
                if matches!(action, Action::Open(_)) {
                    let namespace = Some(snapshot.rows[at].listed.id.namespace.clone());
                    self.filter = Filter { namespace, ..Filter::default() };
                }
            }
            Action::Namespace(namespace) => {
                (self.filter.namespace, self.filter.kind) = (namespace, None);
            }
            Action::Kind(kind) => self.filter.kind = kind,
            Action::Search => value.clone_into(&mut self.filter.search),
            Action::ShowDeleted(is_shown) => self.filter.hides_deleted = !is_shown,
            Action::Back => self.is_open = false,
            _ => {}
        }
        self.selection = self.selection.map(|selection| changed(selection, action));
        if self.filter != before {
            if *action != Action::Search {
                self.count_facets(snapshot);
            }
            self.find_matches(snapshot);
        }
    }

    fn count_facets(&mut self, snapshot: &Snapshot) {
        let filter = &self.filter;
        let rows = snapshot.rows.iter().filter(|row| !(filter.hides_deleted && row.is_deleted));
        let namespaces = rows.clone().map(|row| (row.listed.id.namespace.as_str(), row));
        self.namespaces = Facet::of(namespaces, filter.namespace.as_deref());
        let kinds =
            rows.filter(|row| filter.has_namespace(row)).map(|row| (row.kind.as_str(), row));
        self.kinds = Facet::of(kinds, filter.kind.as_deref());
    }

    /// Applies the filter. If the selected object does not pass it, the first object that does is selected.
    fn find_matches(&mut self, snapshot: &Snapshot) {
        let (filter, search) = (&self.filter, self.filter.search.to_lowercase());
        let passes = |row: &Row| {
            !(filter.hides_deleted && row.is_deleted)
                && filter.has_namespace(row)
                && filter.kind.as_ref().is_none_or(|kind| *kind == row.kind)
                && search.split_whitespace().all(|word| row.search_text.contains(word))
        };
        self.matches = (0..snapshot.rows.len()).filter(|at| passes(&snapshot.rows[*at])).collect();
        self.matches.sort_by_cached_key(|at| {
            let row = &snapshot.rows[*at];
            (!row.is_deleted, snapshot.versions(&row.listed.key).len() < 2)
        });
        self.deleted_matches =
            self.matches.iter().filter(|at| snapshot.rows[**at].is_deleted).count();
        if self.position().is_none() {
            self.selection = self.matches.first().copied().map(Selection::of);
        }
        let first = self.position().unwrap_or(0).saturating_sub(FIRST_WINDOW.rows as usize / 2);
        self.window = Window { first: u32::try_from(first).unwrap_or(0), ..FIRST_WINDOW };
    }

    /// Returns the position of the selected object in the list.
    fn position(&self) -> Option<usize> {
        let selected = self.selection?.row;
        self.matches.iter().position(|at| *at == selected)
    }

    fn draw(&mut self, snapshot: &Snapshot) -> Element {
        let drawn = self.drawn.take().filter(|(drawn, _)| Some(*drawn) == self.selection);
        self.drawn = drawn.or_else(|| self.selection.map(|it| (it, detail::draw(snapshot, it))));
        let namespaces =
            self.namespaces.options(self.filter.namespace.as_deref(), Action::Namespace);
        let kinds = self.kinds.options(self.filter.kind.as_deref(), Action::Kind);
        let facets = [
            facet_list(say!("Namespace"), &namespaces, self.namespaces.omitted),
            facet_list(say!("object" => "Kind"), &kinds, self.kinds.omitted),
        ];
        let selects = [
            facet_select(say!("Namespace"), &say!("All namespaces"), namespaces),
            facet_select(say!("object" => "Kind"), &say!("All kinds"), kinds),
        ];
        let list = group("div", "listing", [self.finder(selects), self.list(snapshot)]);
        let class = if self.is_open { "browser opened" } else { "browser" };
        group("div", class, [group("div", "facets", facets), list])
            .with(self.drawn.as_ref().map(|(_, drawn)| drawn.clone()))
    }

    fn finder(&self, selects: [Element; 2]) -> Element {
        let hint = say!("Search by name or kind");
        let search = element("input", "").set("type", "search").set("aria-label", &hint);
        let search = search.set("placeholder", hint).set("value", &self.filter.search);
        let live = count(self.matches.len() - self.deleted_matches);
        let found = match self.deleted_matches {
            0 => say!("{live} live"),
            deleted => say!("{live} live, {} deleted", count(deleted)),
        };
        let hides = self.filter.hides_deleted;
        let toggle = element("input", "").set("type", "checkbox").set_if(!hides, "checked", "");
        let toggle = [
            toggle.acting(Action::ShowDeleted(hides).encoded()),
            text("span", "", say!("Show deleted")),
        ];
        let status =
            [text("span", "quiet", found).set("role", "status"), group("label", "", toggle)];
        let parts = [
            search.acting(Action::Search.encoded()),
            group("div", "phone", selects),
            group("div", "", status),
        ];
        group("div", "finder", parts)
    }

    fn list(&self, snapshot: &Snapshot) -> Element {
        if self.matches.is_empty() {
            let advice =
                say!("No objects match. Clear the search, or choose all namespaces and kinds.");
            return text("p", "remark", advice);
        }
        let selected = self.position();
        let item = |position: usize, is_stop: bool| {
            let at = self.matches[position];
            let row = &snapshot.rows[at];
            let id = &row.listed.id;
            let name = if self.filter.namespace.is_some() { id.name.clone() } else { id.path() };
            choice(&Action::Select(at), selected == Some(position), is_stop)
                .set("title", id.to_string())
                .with([text(if row.is_deleted { "s" } else { "span" }, "", name)])
                .with(mark(snapshot, row))
                .with([text("small", "", &row.kind)])
        };
        long_list(self.matches.len(), self.window, selected, item)
            .keyed(format!("{:?}", self.filter))
    }
}

/// Returns the selection after an action. A Secret is masked again unless the same version stays in view.
#[expect(
    clippy::wildcard_enum_match_arm,
    reason = "the other actions leave the selection as it is"
)]
fn changed(selection: Selection, action: &Action) -> Selection {
    match *action {
        Action::Show | Action::Back => Selection { is_revealed: false, ..selection },
        Action::Reveal(is_revealed) => Selection { is_revealed, ..selection },
        Action::Version(at) => Selection {
            version: Some(at),
            versions: selection.versions,
            ..Selection::of(selection.row)
        },
        Action::MoreLines => Selection { lines: selection.lines + LINES_STEP, ..selection },
        Action::MoreVersions => {
            Selection { versions: selection.versions + VERSIONS_STEP, ..selection }
        }
        _ => selection,
    }
}

/// Returns the label after an object's name.
fn mark(snapshot: &Snapshot, row: &Row) -> Option<Element> {
    Some(match snapshot.content(&row.listed.key) {
        None if matches!(row.listed.source, Some(Source::Logged(_))) => {
            badge("quiet", say!("deleted, in the WAL"))
        }
        None | Some(Content::Deleted) => badge("quiet", say!("object" => "deleted")),
        Some(Content::Undecodable) => badge("broken", say!("cannot be decoded")),
        Some(Content::Encrypted(_)) => badge("quiet", say!("encrypted")),
        Some(Content::Plain) if row.is_secret() => badge("undecided", say!("clear text")),
        Some(Content::Plain) => {
            let versions = Some(snapshot.versions(&row.listed.key).len()).filter(|it| *it > 1)?;
            text("i", "", say!("{} revisions", count(versions)))
        }
    })
}

impl Filter {
    fn has_namespace(&self, row: &Row) -> bool {
        self.namespace.as_ref().is_none_or(|namespace| *namespace == row.listed.id.namespace)
    }
}

/// One value of a facet. The label of "all" is `None`.
struct FacetOption {
    label: Option<Phrase>,
    live: usize,
    action: Action,
    is_selected: bool,
}

impl Facet {
    /// Keeps the selected value, and the values with the most objects.
    fn of<'a>(rows: impl Iterator<Item = (&'a str, &'a Row)>, selected: Option<&'a str>) -> Facet {
        let mut counts: BTreeMap<&str, usize> = BTreeMap::new();
        counts.extend(selected.map(|it| (it, 0)));
        for (value, row) in rows {
            *counts.entry(value).or_default() += usize::from(!row.is_deleted);
        }
        let (live, omitted) = (counts.values().sum(), counts.len().saturating_sub(FACETS_MAX));
        let mut values: Vec<(&str, usize)> = counts.into_iter().collect();
        ordered::sort_by_key(&mut values, |(value, live)| {
            (Some(*value) != selected, std::cmp::Reverse(*live))
        });
        values.truncate(FACETS_MAX);
        ordered::sort_by(&mut values, Ord::cmp);
        let values = values.into_iter().map(|(value, live)| (value.to_owned(), live)).collect();
        Facet { values, live, omitted }
    }

    fn options(
        &self,
        selected: Option<&str>,
        action: fn(Option<String>) -> Action,
    ) -> Vec<FacetOption> {
        let values = self.values.iter().map(|(value, live)| (Some(value.as_str()), *live));
        let option = |(value, live): (Option<&str>, usize)| FacetOption {
            label: value.map(namespace_label),
            live,
            action: action(value.map(String::from)),
            is_selected: value == selected,
        };
        [(None, self.live)].into_iter().chain(values).map(option).collect()
    }
}

fn facet_list(title: Phrase, options: &[FacetOption], omitted: usize) -> Element {
    let item = |option: &FacetOption| {
        let label = option.label.clone().unwrap_or_else(|| say!("filter" => "All"));
        let parts = [text("span", "", &label), text("small", "", count(option.live))];
        let button = choice(&option.action, option.is_selected, option.is_selected);
        group("li", "", [button.set("title", label).with(parts)])
    };
    let more = (omitted > 0)
        .then(|| text("p", "quiet", say!("Use the search for {} more.", count(omitted))));
    let list = group("ul", "", options.iter().map(item)).set("aria-label", &title);
    group("div", "", [text("p", "cap", title), list]).with(more)
}

fn facet_select(title: Phrase, all: &Phrase, options: Vec<FacetOption>) -> Element {
    let option =
        |it: FacetOption| (it.label.unwrap_or_else(|| all.clone()), it.action, it.is_selected);
    select(options.into_iter().map(option)).set("aria-label", title)
}
