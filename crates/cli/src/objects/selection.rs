//! Selects objects by the arguments of `objects`.

use etcd::datadir::{History, StateError, Version};
use kubernetes::store::{Catalog, Checks, Id, Listed, Selector};

use super::Arguments;
use crate::failure::Failure;

/// The selected objects, and the history that has their values.
pub(super) struct Selection {
    history: History,
    /// Sorted by kind, namespace and name.
    pub(super) objects: Vec<Listed>,
    /// Whether the arguments name the objects.
    pub(super) is_by_name: bool,
}

impl Selection {
    /// Fails if the arguments name an unknown type, or an object that does not exist.
    pub(super) fn read(history: &History, arguments: &Arguments) -> Result<Selection, Failure> {
        let unreadable = |error| arguments.unreadable(&error);
        let (kinds, name) = kinds_and_name(arguments)?;
        let history = history.reaching(arguments.rev).map_err(unreadable)?;
        let catalog = Catalog::read(&history, Checks::Encoding).map_err(unreadable)?;
        if catalog.entries().is_empty() {
            return Err(arguments.fails(&"no Kubernetes objects found; use `get` to list the keys"));
        }
        let mut objects = if arguments.deleted {
            catalog.deleted(&history).map_err(unreadable)?
        } else {
            catalog.live(arguments.rev).collect()
        };
        let ids = || {
            catalog.entries().iter().map(|entry| &entry.id).chain(objects.iter().map(|one| &one.id))
        };
        let is_known = |selector: &Selector| {
            selector.is_built_in() || ids().any(|id| selector.matches(&id.resource))
        };
        if let Some(unknown) = kinds.iter().find(|kind| !is_known(&Selector::new(kind))) {
            return Err(arguments.fails(&format!(
                "no objects of type {unknown:?} found; omit the type to list all objects"
            )));
        }
        let selectors: Vec<Selector> = kinds.iter().map(|kind| Selector::new(kind)).collect();
        objects.retain(|listed| {
            is_selected(&listed.id, &selectors, name, arguments.namespace.as_deref())
        });
        objects.sort_by(|one, other| one.id.cmp(&other.id));
        if let Some(name) = name.filter(|_| objects.is_empty()) {
            return Err(arguments.fails(&not_found(&kinds.join(","), name, arguments)));
        }
        Ok(Selection { history, objects, is_by_name: name.is_some() })
    }

    /// Reads an object's value. A deleted object may have none.
    pub(super) fn version(&self, listed: &Listed) -> Result<Option<Version>, StateError> {
        listed.source.as_ref().map(|source| source.read(&self.history)).transpose()
    }
}

/// Accepts `KIND[,KIND…] [NAME]` and `KIND/NAME`.
fn kinds_and_name(arguments: &Arguments) -> Result<(Vec<&str>, Option<&str>), Failure> {
    let (kind, name) = (arguments.kind.as_deref(), arguments.name.as_deref());
    match (kind.and_then(|kind| kind.split_once('/')), name) {
        (Some(("", _)), _) => Err(Failure::Usage(
            "expected a resource type, not a key; use `get PATH KEY -o yaml`".into(),
        )),
        (Some(_), Some(_)) => {
            Err(Failure::Usage("give the name only once: KIND NAME or KIND/NAME".into()))
        }
        (Some((kind, name)), None) => Ok((vec![kind], Some(name))),
        (None, name) => Ok((kind.into_iter().flat_map(|kinds| kinds.split(',')).collect(), name)),
    }
}

/// As in kubectl, `--namespace` does not apply to a cluster-scoped type that is asked for.
fn is_selected(
    id: &Id,
    selectors: &[Selector],
    name: Option<&str>,
    namespace: Option<&str>,
) -> bool {
    let ignores_namespace = id.namespace.is_empty() && !selectors.is_empty();
    (selectors.is_empty() || selectors.iter().any(|selector| selector.matches(&id.resource)))
        && name.is_none_or(|name| name == id.name)
        && (ignores_namespace || namespace.is_none_or(|namespace| namespace == id.namespace))
}

fn not_found(kind: &str, name: &str, arguments: &Arguments) -> String {
    let place = arguments
        .namespace
        .as_ref()
        .map_or(String::new(), |namespace| format!(" in namespace {namespace:?}"));
    if arguments.deleted {
        format!(
            "no deleted {kind} {name:?} found{place}; if it still exists, omit --deleted, or else try an older backup"
        )
    } else {
        format!("{kind} {name:?} not found{place}; if it was deleted, add --deleted")
    }
}
