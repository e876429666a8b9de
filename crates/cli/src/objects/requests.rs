//! The types and names on the command line of `objects`: `TYPE[,TYPE…] [NAME…]` or `TYPE/NAME…`.

use kubernetes::store::{Id, Resolved, Types};

use super::Arguments;
use crate::failure::Failure;
use crate::output::warn;

/// One type, and perhaps a name. Either all requests have a name, or none has.
pub(super) struct Request {
    /// The type as it was written.
    pub(super) kind: String,
    pub(super) types: Resolved,
    pub(super) name: Option<String>,
}

impl Request {
    /// As in kubectl, a namespace does not apply to a cluster-scoped type.
    pub(super) fn matches(&self, id: &Id, namespace: Option<&str>) -> bool {
        self.types.matches(&id.resource)
            && self.name.as_ref().is_none_or(|name| *name == id.name)
            && (id.namespace.is_empty()
                || namespace.is_none_or(|namespace| namespace == id.namespace))
    }
}

/// Returns each type with its name, as they are written.
pub(super) fn written(arguments: &Arguments) -> Result<Vec<(&str, Option<&str>)>, Failure> {
    let Some(first) = arguments.kind.as_deref() else { return Ok(Vec::new()) };
    let names = arguments.names.iter().map(String::as_str);
    if first.starts_with('/') {
        return Err(Failure::Usage(
            "expected a resource type, not a key; use `get PATH KEY -o yaml`".into(),
        ));
    }
    if first.contains('/') {
        let pairs = std::iter::once(first).chain(names).map(|pair| pair.split_once('/'));
        let pairs = pairs.map(|pair| pair.map(|(kind, name)| (kind, Some(name))));
        let mixed = || Failure::Usage("use either KIND NAME… or KIND/NAME…, not both".into());
        return pairs.collect::<Option<_>>().ok_or_else(mixed);
    }
    let names: Vec<Option<&str>> =
        if arguments.names.is_empty() { vec![None] } else { names.map(Some).collect() };
    Ok(first.split(',').flat_map(|kind| names.iter().map(move |name| (kind, *name))).collect())
}

/// Fails if a type is unknown. Names the other types that have the same name.
pub(super) fn resolve(
    written: &[(&str, Option<&str>)],
    known: &Types,
    arguments: &Arguments,
) -> Result<Vec<Request>, Failure> {
    let mut requests: Vec<Request> = Vec::new();
    for (kind, name) in written {
        let unknown =
            || format!("no objects of type {kind:?} found; omit the type to list all objects");
        let types = known.resolve(kind).ok_or_else(|| arguments.fails(&unknown()))?;
        if !types.others.is_empty() && requests.iter().all(|earlier| earlier.kind != *kind) {
            warn(format_args!(
                "{kind:?} does not select {}; use that name for it",
                types.others.join(" or ")
            ));
        }
        requests.push(Request { kind: (*kind).into(), types, name: name.map(String::from) });
    }
    Ok(requests)
}
