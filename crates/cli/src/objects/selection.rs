//! Selects objects by the arguments of `objects`.

use std::collections::BTreeSet;

use etcd_datadir::{History, StateError};
use kubernetes::Keyring;
use kubernetes::recovery::{Notes, Since, Topic, keep_accident};
use kubernetes::store::{
    Catalog, Checks, Deleted, Id, LabelSelector, Listed, Types, cluster_prefix,
};

use super::Arguments;
use super::requests::{self, Request};
use crate::failure::Failure;
use crate::output::warn;

/// The selected objects, and the file that has their values.
pub(super) struct Selection {
    pub(super) history: History,
    pub(super) catalog: Catalog,
    pub(super) keyring: Keyring,
    /// With `--deleted`.
    pub(super) deleted: Option<Deleted>,
    /// Sorted by kind, namespace and name.
    pub(super) objects: Vec<Listed>,
    /// Whether they belong to several clusters.
    pub(super) is_mixed: bool,
    requests: Vec<Request>,
}

impl Selection {
    /// Fails if the arguments name an unknown type, or an object that does not exist.
    pub(super) fn read(
        history: &History,
        keyring: Keyring,
        arguments: &Arguments,
    ) -> Result<(Selection, Notes), Failure> {
        let unreadable = |error| arguments.unreadable(&error);
        let written = requests::written(arguments)?;
        let history = history.reaching(arguments.rev).map_err(unreadable)?;
        let mut catalog = Catalog::read(&history, Checks::Encoding).map_err(unreadable)?;
        catalog.decrypt_kinds(&history, &keyring).map_err(unreadable)?;
        if catalog.entries().is_empty() {
            return Err(arguments.fails(&"no Kubernetes objects found; use `get` to list the keys"));
        }
        let deleted = arguments.deleted.then(|| catalog.deleted(&history, &keyring));
        let deleted = deleted.transpose().map_err(unreadable)?;
        let (objects, requests) = Default::default();
        let mut selection =
            Selection { history, catalog, keyring, deleted, objects, is_mixed: false, requests };
        selection.objects = selection.candidates(arguments);
        selection.keep_cluster(arguments)?;
        if !written.is_empty() {
            let file = (&selection.catalog, &selection.history, &selection.keyring);
            let types = Types::read(file, &selection.objects).map_err(unreadable)?;
            selection.requests = requests::resolve(&written, &types, arguments)?;
        }
        selection.keep_requested(arguments)?;
        let mut notes = Notes::default();
        if let Some(labels) = &arguments.selector {
            selection.keep_labelled(labels, &mut notes).map_err(unreadable)?;
        }
        if let Some((deleted, since)) = selection.deleted.as_ref().zip(selection.since(arguments)) {
            keep_accident(&mut selection.objects, deleted, since, &mut notes);
        }
        selection.check_clusters(arguments)?;
        selection.objects.sort_by(|one, other| one.id.cmp(&other.id));
        Ok((selection, notes))
    }

    /// Returns whether the arguments name the objects.
    pub(super) fn is_by_name(&self) -> bool {
        self.requests.iter().any(|request| request.name.is_some())
    }

    /// Returns whether the arguments name an object or its type.
    pub(super) fn is_demanded(&self, id: &Id) -> bool {
        let is_specific = |it: &&Request| it.name.is_some() || !it.types.is_category;
        self.requests.iter().filter(is_specific).any(|request| request.matches(id, None))
    }

    fn candidates(&self, arguments: &Arguments) -> Vec<Listed> {
        let live = self.catalog.live(arguments.rev);
        let Some(deleted) = &self.deleted else { return live.collect() };
        let affected = live.filter(|listed| arguments.for_apply && deleted.affects(listed));
        deleted.objects.iter().cloned().chain(affected).collect()
    }

    fn keep_cluster(&mut self, arguments: &Arguments) -> Result<(), Failure> {
        let Some(written) = &arguments.etcd_prefix else { return Ok(()) };
        let (prefix, known) = (cluster_prefix(written), self.catalog.clusters());
        if !known.contains(&prefix) {
            let known = known.join(", ");
            return Err(arguments
                .fails(&format!("no cluster has the prefix {written:?}; the file has {known}")));
        }
        self.objects.retain(|listed| listed.cluster == prefix);
        Ok(())
    }

    fn keep_requested(&mut self, arguments: &Arguments) -> Result<(), Failure> {
        let namespace = arguments.namespace.as_deref();
        self.objects.retain(|Listed { id, .. }| match &self.requests[..] {
            // The manifests of a whole namespace start with the Namespace.
            [] if arguments.for_apply => namespace.is_none_or(|name| name == id.home()),
            [] => namespace.is_none_or(|name| name == id.namespace),
            some => some.iter().any(|request| request.matches(id, namespace)),
        });
        let is_found =
            |request: &Request| self.objects.iter().any(|it| request.matches(&it.id, None));
        let mut missing = self.requests.iter().filter(|request| !is_found(request));
        let Some((kind, name)) = missing.find_map(|it| Some((&it.kind, it.name.as_ref()?))) else {
            return Ok(());
        };
        let place =
            namespace.map_or(String::new(), |namespace| format!(" in namespace {namespace:?}"));
        Err(arguments.fails(&if arguments.deleted {
            format!("no deleted {kind} {name:?} found{place}; omit --deleted if it exists, use `history` if it was created again, or try an older backup")
        } else {
            format!("{kind} {name:?} not found{place}; if it was deleted, add --deleted")
        }))
    }

    fn keep_labelled(
        &mut self,
        labels: &LabelSelector,
        notes: &mut Notes,
    ) -> Result<(), StateError> {
        self.objects.sort_by_key(Listed::file_order);
        for listed in std::mem::take(&mut self.objects) {
            let version = listed.version(&self.history)?;
            match version.and_then(|version| labels.selects(&version, &self.keyring).ok()) {
                Some(true) => self.objects.push(listed),
                Some(false) => {}
                None => notes.add(Topic::LeftOut, &listed.id, "the labels cannot be read".into()),
            }
        }
        Ok(())
    }

    fn since(&self, arguments: &Arguments) -> Option<Since> {
        let has_default =
            (arguments.namespace.is_some() || arguments.for_apply) && !self.is_by_name();
        arguments.since_rev.map(Since::Revision).or(has_default.then_some(Since::NamespaceDeletion))
    }

    /// One cluster's manifest would overwrite that of another.
    fn check_clusters(&mut self, arguments: &Arguments) -> Result<(), Failure> {
        let clusters: BTreeSet<&str> = self.objects.iter().map(|it| it.cluster.as_str()).collect();
        let is_mixed = clusters.len() > 1;
        let message = format!(
            "the objects belong to {} clusters; select one with --etcd-prefix: {}",
            clusters.len(),
            Vec::from_iter(clusters).join(", ")
        );
        if is_mixed && arguments.for_apply {
            return Err(arguments.fails(&message));
        } else if is_mixed {
            warn(message);
        }
        self.is_mixed = is_mixed;
        Ok(())
    }
}
