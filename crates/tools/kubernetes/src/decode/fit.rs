//! Compares an object's fields with the schema of a built-in kind.

use serde_json::Value;

use super::protobuf::is_empty;
use super::schema::{self, Message, Shape, Type};

/// The paths of fields with a value that the newest release of a schema lacks.
#[derive(Debug, Default)]
pub(crate) struct Misfits {
    /// Fields that only older releases have, or that are known only by number. They were removed from the object.
    pub(crate) removed: Vec<String>,
    /// Named fields that no release in the table has. They are kept, since a newer release may have them.
    pub(crate) foreign: Vec<String>,
}

/// Removes the fields that the API server would reject, and writes an empty list as `[]`.
pub(crate) fn fit(object: &mut Value, kind: &Message) -> Misfits {
    let mut found = Misfits::default();
    found.visit(object, kind, "");
    found.foreign.retain(|path| !matches!(path.as_str(), "apiVersion" | "kind"));
    for paths in [&mut found.removed, &mut found.foreign] {
        ordered::sort_by(paths, Ord::cmp);
        paths.dedup();
    }
    found
}

impl Misfits {
    fn visit(&mut self, value: &mut Value, message: &Message, parent: &str) {
        let Some(fields) = value.as_object_mut() else { return };
        fields.retain(|name, value| {
            let (field, path) = (message.named(name), format!("{parent}{name}"));
            if name.starts_with('#') || field.is_some_and(|field| field.is_removed) {
                self.removed.extend((!is_empty(value)).then_some(path));
                return false;
            }
            // kubectl takes `null` for a missing field, and rejects the whole file if the field is required.
            if value.is_null() && field.is_some_and(|field| field.shape == Shape::List) {
                *value = Value::Array(Vec::new());
            }
            match field.map(|field| (field.of, field.shape)) {
                None => self.foreign.push(path),
                Some((Type::Message(at), shape)) => {
                    let parent = path + ".";
                    for item in items(value, shape) {
                        self.visit(item, schema::message(at), &parent);
                    }
                }
                Some(_) => {}
            }
            true
        });
    }
}

fn items(value: &mut Value, shape: Shape) -> Vec<&mut Value> {
    match shape {
        Shape::Single => vec![value],
        Shape::List => value.as_array_mut().into_iter().flatten().collect(),
        Shape::Map => value.as_object_mut().into_iter().flat_map(|map| map.values_mut()).collect(),
    }
}
