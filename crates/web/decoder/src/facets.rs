//! The lists of clusters, namespaces and kinds that narrow the Objects tab. A phone has drop-down lists instead.

use std::collections::BTreeMap;

use phrase::{Phrase, say};

use super::markup::{choice, count, group, namespace_label, select, text};
use super::session::Action;
use super::snapshot::Row;
use web_protocol::element::Element;

/// The most namespaces or kinds that are offered. The search finds the objects of the others.
const FACETS_MAX: usize = 200;

/// The values of one filter, each with its number of live objects.
#[derive(Default)]
pub(super) struct Facet {
    values: Vec<(String, usize)>,
    live: usize,
    /// The number of values beyond [`FACETS_MAX`].
    omitted: usize,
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
    pub(super) fn of<'a>(
        rows: impl Iterator<Item = (&'a str, &'a Row)>,
        selected: Option<&'a str>,
    ) -> Facet {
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

    /// Returns the list for a desktop and the drop-down list for a phone.
    pub(super) fn draw(
        &self,
        [title, all]: [Phrase; 2],
        selected: Option<&str>,
        action: fn(Option<String>) -> Action,
    ) -> (Element, Element) {
        let options = self.options(selected, action);
        (facet_list(title.clone(), &options, self.omitted), facet_select(title, &all, options))
    }

    pub(super) fn has_choice(&self) -> bool {
        self.values.len() > 1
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
