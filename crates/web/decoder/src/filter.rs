//! Decides which objects the Objects tab lists.

use kubernetes::store::{LabelSelector, Resolved};
use phrase::{Phrase, Say as _};

use super::snapshot::{Row, Snapshot};

/// What the user has chosen and typed. `None` stands for all values.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(super) struct Filter {
    pub(super) cluster: Option<String>,
    pub(super) namespace: Option<String>,
    pub(super) kind: Option<String>,
    pub(super) search: String,
    /// A label selector, as `kubectl get -l` takes it.
    pub(super) labels: String,
    pub(super) hides_deleted: bool,
}

/// For each row, whether it has the labels. `None` without a selector.
pub(super) type Labelled = Result<Option<Vec<bool>>, Phrase>;

impl Filter {
    pub(super) fn shows(&self, row: &Row) -> bool {
        !(self.hides_deleted && row.is_deleted)
    }

    pub(super) fn has_cluster(&self, row: &Row) -> bool {
        self.cluster.as_ref().is_none_or(|cluster| *cluster == row.listed.cluster)
    }

    pub(super) fn has_namespace(&self, row: &Row) -> bool {
        self.namespace.as_ref().is_none_or(|namespace| *namespace == row.listed.id.namespace)
    }

    /// Returns the positions of the rows that pass. A word of the search is a part of a name, or a type such as `svc`.
    pub(super) fn matches(&self, snapshot: &Snapshot, labelled: &Labelled) -> Vec<usize> {
        let Ok(labelled) = labelled else { return Vec::new() };
        let search = self.search.to_lowercase();
        let words: Vec<(&str, Option<Resolved>)> =
            search.split_whitespace().map(|word| (word, snapshot.types.resolve(word))).collect();
        let passes = |at: &usize| {
            let row = &snapshot.rows[*at];
            let has_type = |types: &Resolved| types.matches(&row.listed.id.resource);
            self.shows(row)
                && self.has_cluster(row)
                && self.has_namespace(row)
                && self.kind.as_ref().is_none_or(|kind| *kind == row.kind)
                && labelled.as_ref().is_none_or(|labelled| labelled[*at])
                && words.iter().all(|(word, types)| {
                    row.search_text.contains(word) || types.iter().any(has_type)
                })
        };
        (0..snapshot.rows.len()).filter(passes).collect()
    }

    /// Reads the labels of every object. An object that cannot be decoded does not match.
    pub(super) fn labelled(&self, snapshot: &Snapshot) -> Labelled {
        if self.labels.trim().is_empty() {
            return Ok(None);
        }
        let selector = self.labels.parse::<LabelSelector>().map_err(|error| error.say())?;
        let mut order: Vec<usize> = (0..snapshot.rows.len()).collect();
        ordered::sort_by_key(&mut order, |at| snapshot.rows[*at].listed.file_order());
        let mut labelled = vec![false; order.len()];
        for at in order {
            let version = snapshot.rows[at].listed.version(&snapshot.history);
            let version = version.map_err(|error| error.say())?;
            labelled[at] =
                version.is_some_and(|it| selector.selects(&it, &snapshot.keyring) == Ok(true));
        }
        Ok(Some(labelled))
    }
}
