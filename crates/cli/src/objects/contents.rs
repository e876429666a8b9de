//! Prints the selected objects as YAML or JSON: as they are stored, or as manifests.

use etcd_datadir::{Origin, StateError};
use kubernetes::Object;
use kubernetes::decode::DecodeError;
use kubernetes::recovery::{Notes, Recovery, Topic, Unrecoverable};
use kubernetes::store::Listed;

use super::Arguments;
use super::selection::Selection;
use crate::encryption;
use crate::failure::Failure;
use crate::manifest::{self, Format};
use crate::output::{Output, warn};

/// An object, or why it cannot be printed.
type Printable = Result<Result<Object, String>, StateError>;

/// A Secret is masked, or has no manifest, unless it is selected by name or with `--show-secrets`.
pub(super) fn print(
    output: &mut Output,
    format: Format,
    selection: &Selection,
    notes: &mut Notes,
    arguments: &Arguments,
) -> Result<(), Failure> {
    let shows_secrets = selection.is_by_name() || arguments.show_secrets;
    let printer = Printer { format, selection, arguments };
    if !arguments.for_apply {
        let mut stored = |listed: &Listed, _: &mut Notes| printer.stored(listed, shows_secrets);
        return printer.print(output, &selection.objects, notes, &mut stored);
    }
    let file = (&selection.catalog, &selection.history, &selection.keyring);
    let is_demanded = |id: &_| selection.is_demanded(id);
    let recovery = Recovery::plan(
        file,
        selection.deleted.as_ref(),
        selection.objects.clone(),
        &is_demanded,
        notes,
    );
    let recovery = recovery.map_err(|error| arguments.unreadable(&error))?;
    if recovery.objects().is_empty() {
        let compacted = selection.history.compact_revision();
        warn(match compacted {
            1.. if arguments.deleted => format!(
                "nothing to recover; what was deleted up to revision {compacted} may be only in an older backup"
            ),
            _ => "nothing to recover".into(),
        });
    }
    printer.print(output, recovery.objects(), notes, &mut |listed, notes| {
        if listed.id.is_secret() && listed.source.is_some() && !shows_secrets {
            return Ok(Err("select a Secret by name, or pass --show-secrets".into()));
        }
        Ok(match recovery.manifest(listed, notes)? {
            Ok(object) if object.is_secret() && !shows_secrets => {
                Err("the value is a Secret".into())
            }
            manifest => manifest.map_err(|why| explain(&why)),
        })
    })
}

fn explain(why: &Unrecoverable) -> String {
    match why {
        Unrecoverable::Decode(error) => encryption::explain(error),
        Unrecoverable::NoValue | Unrecoverable::Kind(_) => why.to_string(),
    }
}

struct Printer<'a> {
    format: Format,
    selection: &'a Selection,
    arguments: &'a Arguments,
}

impl Printer<'_> {
    /// Prints one object that was selected by name, and otherwise a `List`.
    fn print(
        &self,
        output: &mut Output,
        objects: &[Listed],
        notes: &mut Notes,
        read: &mut dyn FnMut(&Listed, &mut Notes) -> Printable,
    ) -> Result<(), Failure> {
        let unreadable = |error| self.arguments.unreadable(&error);
        if let ([only], true) = (objects, self.selection.is_by_name()) {
            let object = read(only, notes).map_err(unreadable)?;
            let fails = |why| self.arguments.fails(&format!("{}: {why}", only.key));
            return self.format.print(output, &object.map_err(fails)?);
        }
        let items = objects.iter().filter_map(|listed| match read(listed, notes) {
            Ok(Ok(object)) => Some(Ok(object)),
            Ok(Err(why)) => {
                notes.add(Topic::Failed, &listed.id, why.into());
                None
            }
            Err(error) => Some(Err(unreadable(error))),
        });
        self.format.print_list(output, items)
    }

    fn stored(&self, listed: &Listed, shows_secrets: bool) -> Printable {
        let Some(version) = listed.version(&self.selection.history)? else {
            return Ok(Err(Unrecoverable::NoValue.to_string()));
        };
        let object = Object::of_version(&version, &self.selection.keyring);
        let (key, origin) = (&listed.key, manifest::origin(version.origin));
        match version.origin {
            _ if object.is_err() => {}
            _ if version.revision.is_none() => {
                warn(format_args!(
                    "{key}: this value is from {origin}, which may not have taken effect"
                ));
            }
            Origin::FreePage(_) => {
                warn(format_args!(
                    "{key}: this value is from {origin}, and may not be the last version"
                ));
            }
            Origin::Log(_) if self.arguments.deleted => {
                warn(format_args!("{key}: recovered from {origin}"));
            }
            Origin::Log(_) | Origin::Database => {}
        }
        let shown = |object: Object| {
            let object = if shows_secrets { object } else { object.masked() };
            if self.arguments.show_managed_fields {
                object
            } else {
                object.without_managed_fields()
            }
        };
        Ok(object.map(shown).map_err(|error: DecodeError| encryption::explain(&error)))
    }
}
