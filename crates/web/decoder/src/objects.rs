//! The Objects tab: the list of objects, and beside it the selected object or the recovery of a namespace.

use kubernetes::store::{Content, Source};
use phrase::say;
use sim_view::Window;

use super::detail::{self, Selection};
use super::facets::Facet;
use super::filter::{Filter, Labelled};
use super::lines::LINES_STEP;
use super::markup::{FIRST_WINDOW, badge, button, choice, count, element, group, long_list, text};
use super::recovery::NamespaceRecovery;
use super::session::Action;
use super::snapshot::{Row, Snapshot};
use super::versions::VERSIONS_STEP;
use web_protocol::decoder::{Reply, Tab};
use web_protocol::element::{Element, OBJECT};

/// The state of the tab.
pub(super) struct Objects {
    filter: Filter,
    labelled: Labelled,
    /// The rows that pass the filter, with deleted objects first and changed objects second.
    matches: Vec<usize>,
    deleted_matches: usize,
    clusters: Facet,
    namespaces: Facet,
    kinds: Facet,
    window: Window,
    selection: Option<Selection>,
    /// Shown in place of the selected object.
    recovery: Option<NamespaceRecovery>,
    /// Whether the user has selected an object. It then has an address, and a phone shows it instead of the list.
    is_open: bool,
    /// The last object that was drawn. Scrolling and searching do not decode it again.
    drawn: Option<(Selection, Element)>,
}

impl Objects {
    pub(super) fn new(snapshot: &Snapshot) -> Objects {
        let mut objects = Objects {
            filter: Filter::default(),
            labelled: Ok(None),
            recovery: None,
            clusters: Facet::default(),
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
        let export = match &self.recovery {
            Some(recovery) => recovery.export(action),
            None => {
                self.selection.and_then(|selection| detail::export(snapshot, selection, action))
            }
        };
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
                self.recovery = None;
                if matches!(action, Action::Open(_)) {
                    self.filter = within(&snapshot.rows[at].listed.id.namespace);
                }
            }
            Action::Recover { cluster, namespace } => {
                let cluster = self.clusters.has_choice().then_some(cluster);
                self.filter = Filter { cluster, ..within(&namespace) };
            }
            Action::Cluster(cluster) => self.filter.cluster = cluster,
            Action::Labels => value.clone_into(&mut self.filter.labels),
            Action::Namespace(namespace) => {
                (self.filter.namespace, self.filter.kind) = (namespace, None);
            }
            Action::Kind(kind) => self.filter.kind = kind,
            Action::Search => value.clone_into(&mut self.filter.search),
            Action::ShowDeleted(is_shown) => self.filter.hides_deleted = !is_shown,
            Action::Back => (self.is_open, self.recovery) = (false, None),
            Action::LoadKeys => self.drawn = None,
            _ => {}
        }
        self.filter.kind = self.filter.kind.take().map(|kind| snapshot.current_kind(kind));
        self.selection = self.selection.map(|selection| changed(selection, action));
        let has_new_labels = self.filter.labels != before.labels || *action == Action::LoadKeys;
        if has_new_labels {
            self.labelled = self.filter.labelled(snapshot);
        }
        if self.filter != before || has_new_labels {
            if *action != Action::Search {
                self.count_facets(snapshot);
            }
            self.find_matches(snapshot);
        }
        self.change_recovery(snapshot, action, value, self.filter != before);
    }

    fn change_recovery(
        &mut self,
        snapshot: &Snapshot,
        action: &Action,
        value: &str,
        has_new_filter: bool,
    ) {
        if let Action::Recover { cluster, namespace } = action {
            self.recovery = Some(NamespaceRecovery::new(snapshot, cluster, namespace));
        } else if has_new_filter {
            self.recovery = None;
        } else if let Some(recovery) = &mut self.recovery {
            recovery.change(snapshot, action, value);
        }
    }

    fn count_facets(&mut self, snapshot: &Snapshot) {
        let filter = &self.filter;
        let rows = snapshot.rows.iter().filter(|row| filter.shows(row));
        let clusters = rows.clone().map(|row| (row.listed.cluster.as_str(), row));
        self.clusters = Facet::of(clusters, filter.cluster.as_deref());
        let rows = rows.filter(|row| filter.has_cluster(row));
        let namespaces = rows.clone().map(|row| (row.listed.id.namespace.as_str(), row));
        self.namespaces = Facet::of(namespaces, filter.namespace.as_deref());
        let kinds =
            rows.filter(|row| filter.has_namespace(row)).map(|row| (row.kind.as_str(), row));
        self.kinds = Facet::of(kinds, filter.kind.as_deref());
    }

    /// Applies the filter. If the selected object does not pass it, the first object that does is selected.
    fn find_matches(&mut self, snapshot: &Snapshot) {
        self.matches = self.filter.matches(snapshot, &self.labelled);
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
        let Filter { cluster, namespace, kind, .. } = &self.filter;
        let clusters = self.clusters.has_choice().then(|| {
            self.clusters.draw(
                [say!("Cluster"), say!("All clusters")],
                cluster.as_deref(),
                Action::Cluster,
            )
        });
        let titles = [say!("Namespace"), say!("All namespaces")];
        let namespaces = self.namespaces.draw(titles, namespace.as_deref(), Action::Namespace);
        let titles = [say!("object" => "Kind"), say!("All kinds")];
        let kinds = self.kinds.draw(titles, kind.as_deref(), Action::Kind);
        let (facets, selects): (Vec<_>, Vec<_>) =
            clusters.into_iter().chain([namespaces, kinds]).unzip();
        let finder = self.finder(selects, self.recover_button(snapshot));
        let list = group("div", "listing", [finder, self.list(snapshot)]);
        let recovery = self.recovery.as_ref().map(NamespaceRecovery::draw);
        let class = if self.is_open || recovery.is_some() { "browser opened" } else { "browser" };
        let open = self.selection.filter(|_| self.is_open && recovery.is_none());
        group("div", class, [group("div", "facets", facets), list])
            .set(OBJECT, open.map_or("", |it| &snapshot.rows[it.row].listed.key))
            .with(recovery.or_else(|| self.drawn.as_ref().map(|(_, drawn)| drawn.clone())))
    }

    /// One cluster's manifest would overwrite that of another, so the button needs one cluster.
    fn recover_button(&self, snapshot: &Snapshot) -> Option<Element> {
        let namespace = self.filter.namespace.clone().filter(|name| !name.is_empty())?;
        let rows = snapshot
            .rows
            .iter()
            .filter(|row| self.filter.has_cluster(row) && self.filter.has_namespace(row));
        let mut clusters = rows.map(|row| &row.listed.cluster);
        let cluster = clusters.next()?.clone();
        Some(if clusters.all(|other| *other == cluster) {
            button("", say!("Recover this namespace"), &Action::Recover { cluster, namespace })
        } else {
            text("p", "quiet", say!("To recover this namespace, choose a cluster."))
        })
    }

    fn finder(&self, selects: Vec<Element>, recover: Option<Element>) -> Element {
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
        let labels = element("input", "").set("type", "text").set("value", &self.filter.labels);
        let labels = labels
            .set("aria-label", say!("Label selector"))
            .set("placeholder", say!("Labels, such as app=web"));
        let inputs =
            [search.acting(Action::Search.encoded()), labels.acting(Action::Labels.encoded())];
        group("div", "finder", inputs)
            .with([group("div", "phone", selects)])
            .with(recover)
            .with([group("div", "", status)])
    }

    fn list(&self, snapshot: &Snapshot) -> Element {
        if self.matches.is_empty() {
            let advice =
                say!("No objects match. Clear the search, or choose all namespaces and kinds.");
            return text("p", "remark", self.labelled.as_ref().err().cloned().unwrap_or(advice));
        }
        let selected = self.position().filter(|_| self.recovery.is_none());
        let is_mixed = self.clusters.has_choice() && self.filter.cluster.is_none();
        let item = |position: usize, is_stop: bool| {
            let at = self.matches[position];
            let row = &snapshot.rows[at];
            let id = &row.listed.id;
            let name = if self.filter.namespace.is_some() { id.name.clone() } else { id.path() };
            choice(&Action::Select(at), selected == Some(position), is_stop)
                .set("title", id.to_string())
                .with([text(if row.is_deleted { "s" } else { "span" }, "", name)])
                .with(is_mixed.then(|| text("i", "", &row.listed.cluster)))
                .with(mark(snapshot, row))
                .with([text("small", "", &row.kind)])
        };
        long_list(self.matches.len(), self.window, selected, item)
            .keyed(format!("{:?}", self.filter))
    }
}

fn within(namespace: &str) -> Filter {
    Filter { namespace: Some(namespace.into()), ..Filter::default() }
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
        None if matches!(row.listed.source, Some(Source::Free(_))) => {
            badge("quiet", say!("in a free page"))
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
