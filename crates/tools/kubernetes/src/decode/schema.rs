//! The protobuf schemas of the built-in kinds. `cargo xtask kubernetes-schema` generates `schema.txt`.
//!
//! ```text
//! apps/v1.Deployment deployments         a message; a kind also has its resource name
//!  1 metadata meta.k8s.io/v1.ObjectMeta  number, JSON name, type
//!  2 spec DeploymentSpec                 a type of the same API version
//!  3 - VolumeSource                      its fields are merged into the parent
//!  4 names []string null                 a list; JSON has `null` if it is absent
//!  5 labels {}string                     a map with string keys
//!  6 paused bool omit                    JSON omits it if it is empty
//!  7 clusterName string removed          only an older release has it
//! ```

use std::collections::BTreeMap;
use std::sync::LazyLock;

use crate::object::group_and_version;

use super::wire::{DELIMITED, VARINT};

static SCHEMA: LazyLock<Schema> = LazyLock::new(|| Schema::parse(include_str!("schema.txt")));

/// All messages of the table.
pub(super) struct Schema {
    messages: Vec<Message>,
    /// Positions in `messages`, by API version and name.
    names: BTreeMap<(&'static str, &'static str), usize>,
}

pub(crate) struct Message {
    pub(crate) api_version: &'static str,
    pub(crate) name: &'static str,
    /// The resource name of a kind, such as `deployments`. Empty for other messages.
    pub(crate) plural: &'static str,
    pub(super) fields: Vec<Field>,
}

pub(super) struct Field {
    pub(super) number: u32,
    /// `None` if the fields of this message are merged into the parent.
    pub(super) name: Option<&'static str>,
    pub(super) shape: Shape,
    pub(super) of: Type,
    pub(super) if_empty: IfEmpty,
    pub(super) is_removed: bool,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Shape {
    Single,
    List,
    Map,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Type {
    String,
    Bytes,
    Bool,
    Integer,
    Time,
    MicroTime,
    Quantity,
    IntOrString,
    /// A message whose field 1 is JSON text.
    Json,
    /// A message whose field 1 is a list of strings.
    Strings,
    /// A position in [`Schema::messages`].
    Message(usize),
}

/// What the API server's JSON has for an empty field. Protobuf stores most empty fields.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum IfEmpty {
    AsStored,
    Omit,
    Null,
}

impl Type {
    pub(super) fn wire_type(self) -> u8 {
        if matches!(self, Type::Bool | Type::Integer) { VARINT } else { DELIMITED }
    }
}

impl Message {
    /// Returns the API group, which is empty for the core group.
    pub(crate) fn group(&self) -> &'static str {
        group_and_version(self.api_version).0
    }

    /// Returns whether the version is neither alpha nor beta.
    pub(crate) fn is_stable(&self) -> bool {
        let version = group_and_version(self.api_version).1;
        !version.contains("alpha") && !version.contains("beta")
    }

    /// Returns the field with a JSON name, which may be in a merged message.
    pub(super) fn named(&self, name: &str) -> Option<&Field> {
        // A name that moved to another number has a removed field too.
        let own = self.fields.iter().filter(|field| field.name == Some(name));
        own.min_by_key(|field| field.is_removed).or_else(|| {
            self.fields.iter().find_map(|field| match (field.name, field.of) {
                (None, Type::Message(at)) => message(at).named(name),
                _ => None,
            })
        })
    }

    pub(super) fn field(&self, number: u32) -> Option<&Field> {
        self.fields.iter().find(|field| field.number == number)
    }
}

/// Returns the message of a [`Type::Message`].
pub(super) fn message(position: usize) -> &'static Message {
    &SCHEMA.messages[position]
}

/// Returns the schema of a built-in kind.
pub(crate) fn kind(api_version: &str, name: &str) -> Option<&'static Message> {
    let names: &BTreeMap<(&str, &str), usize> = &SCHEMA.names;
    Some(message(*names.get(&(api_version, name))?)).filter(|found| !found.plural.is_empty())
}

/// Yields every version of every built-in kind.
pub(crate) fn kinds() -> impl Iterator<Item = &'static Message> {
    SCHEMA.messages.iter().filter(|one| !one.plural.is_empty())
}

/// Returns the built-in kind with a resource name. If several API versions have it, a stable version comes first.
pub(crate) fn kind_of_plural(plural: &str) -> Option<&'static Message> {
    let found = kinds().filter(|one| one.plural == plural);
    found.min_by_key(|one| (!one.is_stable(), !one.group().is_empty()))
}

/// Returns the metadata field, which is field 1 in every kind.
pub(super) fn metadata_field() -> &'static Field {
    kind("v1", "Pod").and_then(|pod| pod.field(1)).expect("the table has Pod")
}

impl Schema {
    /// The table is part of the program, and a test parses it.
    fn parse(table: &'static str) -> Schema {
        let lines = || table.lines().filter(|line| !line.starts_with('#'));
        let messages: Vec<Message> =
            lines().filter(|line| !line.starts_with(' ')).map(parse_head).collect();
        // Unlike `collect`, `extend` does not add a sorting algorithm to the web app's download.
        let mut names = BTreeMap::new();
        names.extend(messages.iter().zip(0..).map(|(one, at)| ((one.api_version, one.name), at)));
        let mut schema = Schema { messages, names };
        let mut heads = 0;
        for line in lines() {
            if line.starts_with(' ') {
                let field = schema.parse_field(schema.messages[heads - 1].api_version, line);
                schema.messages[heads - 1].fields.push(field.expect("a field of the table"));
            } else {
                heads += 1;
            }
        }
        schema
    }

    fn parse_field(&self, api_version: &'static str, line: &'static str) -> Option<Field> {
        let mut words = line.split_ascii_whitespace();
        let (number, name, written) = (words.next()?.parse().ok()?, words.next()?, words.next()?);
        let (shape, written) = match written.split_at_checked(2) {
            Some(("[]", item)) => (Shape::List, item),
            Some(("{}", item)) => (Shape::Map, item),
            _ => (Shape::Single, written),
        };
        let is_removed = line.ends_with(" removed");
        let if_empty = match words.next() {
            Some("omit") => IfEmpty::Omit,
            Some("null") => IfEmpty::Null,
            _ => IfEmpty::AsStored,
        };
        let of = self.parse_type(api_version, written)?;
        let name = Some(name).filter(|name| *name != "-");
        Some(Field { number, name, shape, of, if_empty, is_removed })
    }

    fn parse_type(&self, api_version: &'static str, written: &'static str) -> Option<Type> {
        Some(match written {
            "string" => Type::String,
            "bytes" => Type::Bytes,
            "bool" => Type::Bool,
            "int32" | "int64" => Type::Integer,
            "Time" => Type::Time,
            "MicroTime" => Type::MicroTime,
            "Quantity" => Type::Quantity,
            "IntOrString" => Type::IntOrString,
            "FieldsV1" | "RawExtension" => Type::Json,
            "ExtraValue" => Type::Strings,
            name => Type::Message(
                *self.names.get(&name.rsplit_once('.').unwrap_or((api_version, name)))?,
            ),
        })
    }
}

fn parse_head(line: &'static str) -> Message {
    let (full, plural) = line.split_once(' ').unwrap_or((line, ""));
    let (api_version, name) = full.rsplit_once('.').expect("a message of the table");
    Message { api_version, name, plural, fields: Vec::new() }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_kind_has_its_metadata_in_field_1() {
        let kinds: Vec<_> = kinds().collect();
        assert!(kinds.len() > 100, "{} kinds", kinds.len());
        for kind in kinds {
            assert_eq!(
                kind.field(1).map(|field| field.of),
                Some(metadata_field().of),
                "{}",
                kind.name
            );
        }
    }

    #[test]
    fn a_resource_name_leads_to_the_stable_kind() {
        let found = |plural| kind_of_plural(plural).map(|one| (one.api_version, one.name));
        assert_eq!(found("deployments"), Some(("apps/v1", "Deployment")));
        assert_eq!(found("events"), Some(("v1", "Event")));
        assert_eq!(found("networkpolicies"), Some(("networking.k8s.io/v1", "NetworkPolicy")));
        assert_eq!(found(""), None);
    }
}
