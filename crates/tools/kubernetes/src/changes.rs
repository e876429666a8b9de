//! Compares two versions of an object, field by field.

use std::collections::BTreeMap;

use serde::Serialize;
use serde_json::Value;

use crate::masking::{mask_name, mask_secret};
use crate::{HIDDEN, Object};

/// One field that differs.
#[derive(Debug, Clone, PartialEq, Serialize)]
pub struct Change {
    /// Such as `spec.replicas`, `spec.containers[web].image` or `data["app.conf"]`.
    pub path: String,
    /// `None` if the field was added.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub before: Option<Value>,
    /// `None` if the field was removed.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub after: Option<Value>,
}

/// Returns the fields that differ, apart from `managedFields` and `resourceVersion`.
///
/// List items are matched by `name` if they all have a different name, and otherwise by position. Unless
/// `shows_secrets`, a changed value of a Secret is reported as [`HIDDEN`].
pub fn changes(before: &Object, after: &Object, shows_secrets: bool) -> Vec<Change> {
    let mut found = Vec::new();
    compare("", Some(before.json()), Some(after.json()), &mut found);
    if !shows_secrets && (before.is_secret() || after.is_secret()) {
        let public = public_changes(before, after);
        found
            .iter_mut()
            .filter(|change| public.get(&change.path) != Some(&**change))
            .for_each(mask);
    }
    found
}

/// Returns the changes that are still visible between the masked objects, by path.
fn public_changes(before: &Object, after: &Object) -> BTreeMap<String, Change> {
    let [mut before, mut after] = [before, after].map(|object| object.json().clone());
    mask_secret(&mut before);
    mask_secret(&mut after);
    let mut found = Vec::new();
    compare("", Some(&before), Some(&after), &mut found);
    found.into_iter().map(|change| (change.path.clone(), change)).collect()
}

fn mask(change: &mut Change) {
    mask_name(&mut change.path);
    for value in [&mut change.before, &mut change.after].into_iter().flatten() {
        *value = HIDDEN.into();
    }
}

fn compare(path: &str, before: Option<&Value>, after: Option<&Value>, found: &mut Vec<Change>) {
    if before == after || matches!(path, "metadata.managedFields" | "metadata.resourceVersion") {
        return;
    }
    let pairs = match (before, after) {
        (Some(Value::Array(before)), Some(Value::Array(after))) => items(path, before, after),
        _ if [before, after].into_iter().flatten().all(Value::is_object) => {
            fields(path, before, after)
        }
        _ => Vec::new(),
    };
    let count = found.len();
    for (path, before, after) in &pairs {
        compare(path, *before, *after, found);
    }
    // Named items that only changed their order are reported as a whole.
    if pairs.is_empty() || (found.len() == count && before.is_some_and(Value::is_array)) {
        found.push(Change { path: path.into(), before: before.cloned(), after: after.cloned() });
    }
}

type Pair<'a> = (String, Option<&'a Value>, Option<&'a Value>);

fn fields<'a>(path: &str, before: Option<&'a Value>, after: Option<&'a Value>) -> Vec<Pair<'a>> {
    let maps = [before, after].into_iter().flatten().filter_map(Value::as_object);
    let mut names: Vec<&String> = maps.flat_map(|map| map.keys()).collect();
    ordered::sort_by(&mut names, Ord::cmp);
    names.dedup();
    let field = |side: Option<&'a Value>, name: &str| side.and_then(|side| side.get(name));
    names
        .into_iter()
        .map(|name| (child(path, name), field(before, name), field(after, name)))
        .collect()
}

fn child(path: &str, name: &str) -> String {
    if name.is_empty() || !name.chars().all(|one| one.is_alphanumeric() || "-_#".contains(one)) {
        format!("{path}[{}]", Value::from(name))
    } else if path.is_empty() {
        name.into()
    } else {
        format!("{path}.{name}")
    }
}

fn items<'a>(path: &str, before: &'a [Value], after: &'a [Value]) -> Vec<Pair<'a>> {
    let (Some(old), Some(new)) = (by_name(before), by_name(after)) else {
        let positions = 0..before.len().max(after.len());
        return positions
            .map(|at| (format!("{path}[{at}]"), before.get(at), after.get(at)))
            .collect();
    };
    let names = old.keys().chain(new.keys().filter(|name| !old.contains_key(*name)));
    names
        .map(|name| (format!("{path}[{name}]"), old.get(name).copied(), new.get(name).copied()))
        .collect()
}

fn by_name(items: &[Value]) -> Option<BTreeMap<&str, &Value>> {
    let mut named = BTreeMap::new();
    for item in items {
        named.insert(item["name"].as_str()?, item);
    }
    (named.len() == items.len()).then_some(named)
}
