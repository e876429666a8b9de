//! `quorarium objects PATH [KIND [NAME…]]`: lists and prints Kubernetes objects, as `kubectl get` does.

mod rows;
mod selection;

use std::path::PathBuf;
use std::process::ExitCode;

use clap::ValueEnum;
use etcd_datadir::{Origin, StateError};
use kubernetes::Object;
use kubernetes::store::Listed;

use self::selection::Selection;
use crate::failure::Failure;
use crate::manifest::{self, Format};
use crate::output::{Output, warn};
use crate::source;

#[derive(Debug, clap::Args)]
#[expect(clippy::struct_excessive_bools, reason = "each is an option of the command line")]
pub(crate) struct Arguments {
    /// Data directory, archive or snapshot file (- for standard input).
    path: PathBuf,
    /// Resource types as in kubectl: pods, deploy,svc or deployment/web [default: all types].
    kind: Option<String>,
    /// Names of the objects.
    #[arg(value_name = "NAME")]
    names: Vec<String>,
    /// Select one namespace [default: all namespaces].
    #[arg(short, long)]
    namespace: Option<String>,
    /// Select all namespaces, which is the default.
    #[arg(short = 'A', long, conflicts_with = "namespace", hide = true)]
    all_namespaces: bool,
    /// Output format; wide adds the etcd key to the table.
    #[arg(short, long, value_name = "FORMAT")]
    output: Option<Form>,
    /// List the objects at this revision; 0 means the latest.
    #[arg(long, value_name = "N", default_value_t = 0, value_parser = clap::value_parser!(i64).range(0..))]
    rev: i64,
    /// List deleted objects that the database or the WAL still has, each with its last value.
    #[arg(long, conflicts_with = "rev")]
    deleted: bool,
    /// Print YAML that `kubectl apply` accepts: without status, owner references and server-set fields.
    #[arg(long)]
    for_apply: bool,
    /// Keep managedFields in YAML and JSON.
    #[arg(long, conflicts_with = "for_apply")]
    show_managed_fields: bool,
    /// Print one JSON line per object, without its contents.
    #[arg(long, conflicts_with_all = ["output", "for_apply"])]
    json: bool,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
enum Form {
    Yaml,
    Json,
    Name,
    Wide,
}

impl Arguments {
    /// Returns the format, if the objects' contents are printed.
    fn format(&self) -> Result<Option<Format>, Failure> {
        match self.output {
            Some(Form::Yaml) => Ok(Some(Format::Yaml)),
            Some(Form::Json) => Ok(Some(Format::Json)),
            Some(Form::Name | Form::Wide) if self.for_apply => Err(Failure::Usage(
                "--for-apply prints objects; use it with -o yaml or -o json".into(),
            )),
            Some(Form::Name | Form::Wide) | None => Ok(self.for_apply.then_some(Format::Yaml)),
        }
    }

    fn fails(&self, detail: &dyn std::fmt::Display) -> Failure {
        Failure::state(self.path.display().to_string(), detail)
    }

    fn unreadable(&self, error: &StateError) -> Failure {
        Failure::keys(self.path.display().to_string(), error)
    }
}

/// Exits with 1 if some of the selected objects cannot be printed.
pub(crate) fn run(arguments: &Arguments) -> Result<ExitCode, Failure> {
    let format = arguments.format()?;
    let directory = source::open_etcd(&arguments.path, "use `tree` to list its nodes")?;
    let selection = Selection::read(&source::history(&arguments.path, &directory)?, arguments)?;
    let (mut output, mut left_out) = (Output::new(), 0);
    match (format, &selection.objects[..]) {
        (None, _) => rows::print(&mut output, &selection, arguments)?,
        (Some(format), [only]) if selection.is_by_name => {
            let object = printable(only, &selection, arguments)?;
            format.print(
                &mut output,
                &object.map_err(|why| arguments.fails(&format!("{}: {why}", only.key)))?,
            )?;
        }
        (Some(format), all) => {
            let item = |listed: &Listed| {
                let object = printable(listed, &selection, arguments).map(|object| {
                    object.inspect_err(|why| warn(format_args!("{}: {why}", listed.key))).ok()
                });
                left_out += usize::from(matches!(object, Ok(None)));
                object.transpose()
            };
            format.print_list(&mut output, all.iter().filter_map(item))?;
        }
    }
    output.finish()?;
    source::check_log(&arguments.path, &directory)?;
    Ok(if left_out == 0 { ExitCode::SUCCESS } else { ExitCode::from(1) })
}

/// Returns the object as it is printed, or why it cannot be printed. A Secret is masked unless it was selected by name.
fn printable(
    listed: &Listed,
    selection: &Selection,
    arguments: &Arguments,
) -> Result<Result<Object, String>, Failure> {
    let Some(version) = selection.version(listed).map_err(|error| arguments.unreadable(&error))?
    else {
        return Ok(Err("its last value was compacted, and the WAL does not have it".into()));
    };
    let object = match Object::of_version(&version) {
        Ok(object) => object,
        Err(error) => return Ok(Err(error.to_string())),
    };
    if version.revision.is_none() {
        warn(format_args!(
            "{}: this value is from {}, which may not have taken effect",
            listed.key,
            manifest::origin(version.origin)
        ));
    } else if version.origin != Origin::Database && arguments.deleted {
        warn(format_args!("{}: recovered from {}", listed.key, manifest::origin(version.origin)));
    }
    let is_masked = object.is_secret() && !selection.is_by_name;
    let object = if is_masked { object.masked() } else { object };
    Ok(match (arguments.for_apply, arguments.show_managed_fields) {
        (true, _) if is_masked => Err("left out; select a Secret by name to print its data".into()),
        (true, _) => Ok(manifest::for_apply(object, &listed.key)),
        (false, true) => Ok(object),
        (false, false) => Ok(object.without_managed_fields()),
    })
}
