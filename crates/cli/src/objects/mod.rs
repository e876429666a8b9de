//! `quorarium objects PATH [KIND [NAME…]]`: lists and prints Kubernetes objects, as `kubectl get` does.

mod contents;
mod requests;
mod rows;
mod selection;

use std::path::PathBuf;
use std::process::ExitCode;

use clap::ValueEnum;
use etcd_datadir::StateError;
use kubernetes::store::LabelSelector;

use self::selection::Selection;
use crate::failure::Failure;
use crate::manifest::Format;
use crate::output::{Output, warn};
use crate::{encryption, source};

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
    /// Select by labels as in kubectl: app=web,tier!=db or 'zone in (a,b)'.
    #[arg(short = 'l', long, value_name = "SELECTOR")]
    selector: Option<LabelSelector>,
    /// Select one of several clusters in one etcd, by its API server's --etcd-prefix.
    #[arg(long, value_name = "PREFIX")]
    etcd_prefix: Option<String>,
    /// Output format; wide adds the stored version and the etcd key to the table.
    #[arg(short, long, value_name = "FORMAT")]
    output: Option<Form>,
    /// List the objects at this revision; 0 means the latest.
    #[arg(long, value_name = "N", default_value_t = 0, value_parser = clap::value_parser!(i64).range(0..))]
    rev: i64,
    /// List deleted objects that the database, its free pages or the WAL still has, each with its last value.
    #[arg(long, conflicts_with = "rev")]
    deleted: bool,
    /// Select only what was deleted after this revision; 0 selects all [default with -n or --for-apply: since the
    /// deletion of the namespace began].
    #[arg(long, value_name = "N", requires = "deleted", value_parser = clap::value_parser!(i64).range(0..))]
    since_rev: Option<i64>,
    /// Print manifests for `kubectl apply`, in the order of their dependencies. Leaves out finished work and what
    /// controllers create, unless you select its type or name.
    #[arg(long)]
    for_apply: bool,
    /// Print the data of Secrets that are not selected by name.
    #[arg(long)]
    show_secrets: bool,
    #[command(flatten)]
    encryption: encryption::Arguments,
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
    let (format, keyring) = (arguments.format()?, arguments.encryption.keyring()?);
    let directory = source::open_etcd(&arguments.path, "use `tree` to list its nodes")?;
    let history = source::history(&arguments.path, &directory)?;
    let (selection, mut notes) = Selection::read(&history, keyring, arguments)?;
    let mut output = Output::new();
    match format {
        None => rows::print(&mut output, &selection, arguments)?,
        Some(format) => contents::print(&mut output, format, &selection, &mut notes, arguments)?,
    }
    output.finish()?;
    notes.iter().for_each(|note| warn(note.line()));
    source::check_log(&arguments.path, &directory)?;
    Ok(if notes.has_failures() { ExitCode::from(1) } else { ExitCode::SUCCESS })
}
