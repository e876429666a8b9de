//! Prints one line per object: a table, names, or JSON. No line has an object's contents.

use etcd_datadir::{Origin, StateError, Version};
use kubernetes::decode::{DecodeError, checked_metadata};
use kubernetes::store::{KindLabels, Listed};
use kubernetes::{Keyring, Object};
use serde::Serialize;

use super::selection::Selection;
use super::{Arguments, Form};
use crate::encryption;
use crate::failure::Failure;
use crate::manifest::{self, UNKNOWN_REVISION};
use crate::output::{Output, warn};

const HEADER: [&str; 12] = [
    "PREFIX",
    "NAMESPACE",
    "KIND",
    "NAME",
    "CREATED",
    "REVISION",
    "DELETED IN REV",
    "SOURCE",
    "BYTES",
    "STORED AS",
    "KEY",
    "NOTE",
];

#[derive(Debug, Serialize)]
struct Row<'a> {
    key: &'a str,
    etcd_prefix: &'a str,
    kind: &'a str,
    group: &'a str,
    plural: &'a str,
    namespace: &'a str,
    name: &'a str,
    revision: Option<i64>,
    bytes: Option<usize>,
    #[serde(skip_serializing_if = "Option::is_none")]
    api_version: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    created: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    wal_index: Option<u64>,
    #[serde(skip_serializing_if = "Option::is_none")]
    free_page: Option<u64>,
    #[serde(skip_serializing_if = "Option::is_none")]
    deleted: Option<Deleted>,
    #[serde(skip_serializing_if = "Option::is_none")]
    note: Option<String>,
    #[serde(skip)]
    origin: Option<Origin>,
}

#[derive(Debug, Serialize)]
struct Deleted {
    revision: Option<i64>,
    wal_index: Option<u64>,
}

pub(super) fn print(
    output: &mut Output,
    selection: &Selection,
    arguments: &Arguments,
) -> Result<(), Failure> {
    if selection.objects.is_empty() {
        warn(if arguments.deleted { "no deleted objects found" } else { "no objects found" });
        return Ok(());
    }
    if arguments.output == Some(Form::Name) {
        return selection.objects.iter().try_for_each(|it| output.line(&it.id.kubectl_name()));
    }
    let rows = rows(selection).map_err(|error| arguments.unreadable(&error))?;
    if arguments.json {
        return rows.iter().try_for_each(|row| output.json(row));
    }
    let ids = || selection.objects.iter().map(|listed| &listed.id);
    let has_one_kind =
        arguments.kind.as_ref().is_some_and(|it| it != "all" && !it.contains([',', '/']))
            && ids().all(|id| id.resource == selection.objects[0].id.resource);
    let kinds = (!has_one_kind).then(|| KindLabels::of(ids()));
    let cells = |row: Row<'_>| row.cells(kinds.as_ref(), selection.is_mixed, arguments);
    let table: Vec<_> = rows.into_iter().map(cells).collect();
    output.table(HEADER, &table)?;
    let unknown = manifest::revision(None);
    if table.iter().any(|cells| cells.contains(&unknown)) {
        warn(UNKNOWN_REVISION);
    }
    Ok(())
}

/// Reads the values in the order of the file, and returns the rows in the order of the list.
fn rows(selection: &Selection) -> Result<Vec<Row<'_>>, StateError> {
    let mut order: Vec<(usize, &Listed)> = selection.objects.iter().enumerate().collect();
    order.sort_by_key(|(_, listed)| listed.file_order());
    let mut rows = Vec::new();
    for (at, listed) in order {
        let version = listed.version(&selection.history)?;
        rows.push((at, Row::new(listed, version.as_ref(), &selection.keyring)));
    }
    rows.sort_by_key(|(at, _)| *at);
    Ok(rows.into_iter().map(|(_, row)| row).collect())
}

/// Checks a whole value, and decodes its metadata.
fn head(version: &Version, keyring: &Keyring) -> Result<Object, DecodeError> {
    let value = keyring.decrypt(&version.key, version.value.as_deref().unwrap_or_default())?;
    checked_metadata(&value)
}

impl<'a> Row<'a> {
    fn new(listed: &'a Listed, version: Option<&Version>, keyring: &Keyring) -> Row<'a> {
        let (head, origin) = (version.map(|it| head(it, keyring)), version.map(|it| it.origin));
        let free_page = if let Some(Origin::FreePage(page)) = origin { Some(page) } else { None };
        let note = match &head {
            None => Some("no value left".into()),
            Some(Err(error)) => Some(encryption::summary(error)),
            Some(Ok(_)) if free_page.is_some() => Some("may not be the last version".into()),
            Some(Ok(object)) => {
                let is_marked = !object.metadata("deletionTimestamp").is_empty();
                (is_marked && listed.deletion.is_none()).then(|| "terminating".into())
            }
        };
        let (head, resource) = (head.and_then(Result::ok), &listed.id.resource);
        Row {
            key: &listed.key,
            etcd_prefix: &listed.cluster,
            kind: &resource.kind,
            group: &resource.group,
            plural: &resource.plural,
            namespace: &listed.id.namespace,
            name: &listed.id.name,
            revision: version.and_then(|version| version.revision),
            bytes: version.and_then(|version| Some(version.value.as_ref()?.len())),
            api_version: head.as_ref().map(|object| object.api_version().into()),
            created: head.map(|object| object.metadata("creationTimestamp").into()),
            wal_index: origin.and_then(manifest::entry_index),
            free_page,
            deleted: listed.deletion.as_ref().map(|deletion| Deleted {
                revision: deletion.revision(),
                wal_index: deletion.origin.and_then(manifest::entry_index),
            }),
            note,
            origin,
        }
    }

    /// A column that the arguments make redundant is empty, so the table leaves it out.
    fn cells(
        self,
        kinds: Option<&KindLabels>,
        is_mixed: bool,
        arguments: &Arguments,
    ) -> [String; 12] {
        let only_if =
            |is_shown: bool, cell: &str| if is_shown { cell.into() } else { String::new() };
        let is_wide = arguments.output == Some(Form::Wide);
        [
            only_if(is_mixed, self.etcd_prefix),
            only_if(arguments.namespace.is_none(), self.namespace),
            kinds.map_or_default(|kinds| kinds.label(self.kind, self.group)),
            self.name.into(),
            self.created.filter(|_| !arguments.deleted).unwrap_or_default(),
            only_if(self.origin.is_some(), &manifest::revision(self.revision)),
            self.deleted.map_or_default(|deleted| manifest::revision(deleted.revision)),
            self.origin.filter(|_| arguments.deleted).map_or_default(manifest::origin),
            self.bytes.map_or_default(|bytes| bytes.to_string()),
            self.api_version.filter(|_| is_wide).unwrap_or_default(),
            only_if(is_wide, self.key),
            self.note.unwrap_or_default(),
        ]
    }
}
