//! `quorarium inspect PATH`: summarizes a data directory's contents and space usage.

mod objects;

use std::ffi::OsString;
use std::path::PathBuf;
use std::process::ExitCode;

use etcd_datadir::{DataDir, Inspection, NotRead};
use files::report::{Field, Overview, Piece};
use phrase::Text;
use serde::Serialize;

use self::objects::Objects;
use crate::failure::Failure;
use crate::number;
use crate::output::Output;
use crate::parallel::in_parallel;
use crate::source::{self, Source};

#[derive(Debug, clap::Args)]
pub(crate) struct Arguments {
    /// Data directory, archive or snapshot file (- for standard input).
    path: PathBuf,
    /// Show the byte range of every field in FILE, or only in the record or page at OFFSET (etcd).
    #[arg(long, value_name = "FILE[:OFFSET]")]
    fields: Option<String>,
    /// With --fields, show Kubernetes Secrets, passwords, password hashes and tokens instead of masking them.
    #[arg(long, requires = "fields")]
    show_secrets: bool,
    /// Show only the space used by keys that start with PREFIX, largest first; "" selects all keys (etcd).
    #[arg(long, value_name = "PREFIX", conflicts_with = "fields")]
    space: Option<OsString>,
    /// Print JSON.
    #[arg(long)]
    json: bool,
}

/// Maximum number of rows printed per section.
const FACTS_MAX: usize = 50;

pub(crate) fn run(arguments: &Arguments) -> Result<ExitCode, Failure> {
    let unsupported = |detail: &str| Failure::Unsupported {
        source_name: arguments.path.display().to_string(),
        detail: detail.into(),
    };
    match source::open(&arguments.path)? {
        Source::Etcd(directory) => of_etcd(arguments, &directory),
        Source::Zookeeper(_) if arguments.space.is_some() => {
            Err(unsupported("--space applies only to etcd; use `tree --size` for ZooKeeper"))
        }
        Source::Zookeeper(_) if arguments.fields.is_some() => {
            Err(unsupported("--fields applies only to etcd; use `log` to list ZooKeeper's records"))
        }
        Source::Zookeeper(directory) => {
            let inspection = directory.inspect();
            print(&inspection, || inspection.overview(), arguments.json)
        }
    }
}

fn of_etcd(arguments: &Arguments, directory: &DataDir) -> Result<ExitCode, Failure> {
    if let Some(wanted) = &arguments.fields {
        return fields(arguments, directory, wanted);
    }
    if let Some(prefix) = &arguments.space {
        let space = directory.space(prefix.as_encoded_bytes());
        let space =
            space.map_err(|error| Failure::state(arguments.path.display().to_string(), &error))?;
        return print(&space, || space.overview(), arguments.json);
    }
    let (mut inspection, kubernetes) =
        in_parallel(|| directory.inspect(), || Objects::read(directory));
    let kubernetes = kubernetes.unwrap_or_else(|error| {
        let reason = format!("Kubernetes objects: {error}").into();
        inspection.not_read.push(NotRead { fields: vec!["kubernetes"], reason });
        None
    });
    source::check_log(&arguments.path, directory)?;
    let report = Report { inspection, kubernetes };
    print(&report, || report.overview(), arguments.json)
}

#[derive(Debug, Serialize)]
struct Report {
    #[serde(flatten)]
    inspection: Inspection,
    #[serde(skip_serializing_if = "Option::is_none")]
    kubernetes: Option<Objects>,
}

impl Report {
    fn overview(&self) -> Overview {
        let mut overview = self.inspection.overview();
        overview.topics.extend(self.kubernetes.iter().flat_map(Objects::topics));
        overview
    }
}

/// Prints a summary: complete as JSON, or shortened as text.
fn print(
    summary: &impl Serialize,
    overview: impl FnOnce() -> Overview,
    is_json: bool,
) -> Result<ExitCode, Failure> {
    let mut output = Output::new();
    if is_json {
        output.json(summary)?;
    } else {
        output.overview(overview().shortened(FACTS_MAX, Text::of("see --json")))?;
    }
    output.finish()?;
    Ok(ExitCode::SUCCESS)
}

/// Prints a file's records or pages, or only the one at an offset.
fn fields(arguments: &Arguments, directory: &DataDir, wanted: &str) -> Result<ExitCode, Failure> {
    let (file, offset) = match wanted.rsplit_once(':') {
        Some((file, offset)) => {
            let usage = |why| Failure::Usage(format!("--fields: invalid offset {offset:?}: {why}"));
            (file, Some(number::parse(offset).map_err(usage)?))
        }
        None => (wanted, None),
    };
    let source_name = || arguments.path.display().to_string();
    let pieces = directory.pieces(file).map_err(|error| Failure::state(source_name(), &error))?;
    let holds = |piece: &Piece| {
        offset.is_none_or(|at| piece.offset <= at && at - piece.offset < piece.length)
    };
    let mut output = Output::new();
    let mut shown = 0_u64;
    for mut piece in pieces.filter(holds) {
        shown += 1;
        if !arguments.show_secrets {
            directory.mask(file, &mut piece);
        }
        if arguments.json {
            output.json(&PieceJson::of(file, &piece))?;
        } else {
            piece_lines(file, &piece).iter().try_for_each(|line| output.line(line))?;
        }
    }
    output.finish()?;
    source::check_log(&arguments.path, directory)?;
    match offset {
        Some(offset) if shown == 0 => {
            let detail = format!("{file}: no record or page at offset {offset}");
            Err(Failure::State { source_name: source_name(), detail })
        }
        _ => Ok(ExitCode::SUCCESS),
    }
}

/// A record or page in JSON. Unknown values are omitted.
#[derive(Debug, Serialize)]
struct PieceJson<'a> {
    file: &'a str,
    offset: u64,
    length: u64,
    kind: &'a str,
    #[serde(skip_serializing_if = "Option::is_none")]
    bucket: Option<&'a str>,
    #[serde(skip_serializing_if = "Option::is_none")]
    damage: Option<&'a str>,
    fields: Vec<FieldJson<'a>>,
}

#[derive(Debug, Serialize)]
struct FieldJson<'a> {
    name: &'a str,
    start: u64,
    end: u64,
    #[serde(skip_serializing_if = "Option::is_none")]
    value: Option<u64>,
    #[serde(skip_serializing_if = "Option::is_none")]
    text: Option<&'a str>,
    #[serde(skip_serializing_if = "Option::is_none")]
    ok: Option<bool>,
}

impl PieceJson<'_> {
    fn of<'a>(file: &'a str, piece: &'a Piece) -> PieceJson<'a> {
        let field = |field: &'a Field| {
            let Field { name, start, end, value, text, ok } = field;
            let (start, end, value, ok) = (*start, *end, *value, *ok);
            FieldJson { name, start, end, value, text: text.as_deref(), ok }
        };
        PieceJson {
            file,
            offset: piece.offset,
            length: piece.length,
            kind: &piece.kind,
            bucket: piece.bucket.as_deref(),
            damage: piece.damage.as_deref(),
            fields: piece.fields.iter().map(field).collect(),
        }
    }
}

fn piece_lines(file: &str, piece: &Piece) -> Vec<String> {
    let Piece { offset, length, kind, summary, damage, fields, .. } = piece;
    let mut head = format!("{file} at {offset} ({length} bytes): {kind}");
    if !summary.is_empty() {
        head = format!("{head}, {summary}");
    }
    if let Some(damage) = damage {
        head = format!("{head}  DAMAGED: {damage}");
    }
    std::iter::once(head).chain(fields.iter().map(field_line)).collect()
}

fn field_line(field: &Field) -> String {
    let depth = 2 + 2 * field.name.matches('.').count();
    let content = field.content().map_or_else(String::new, |content| format!(" = {content}"));
    let ok = match field.ok {
        Some(true) => "  ok",
        Some(false) => "  WRONG",
        None => "",
    };
    let Field { name, start, end, .. } = field;
    format!("{start:>10}..{end:<10}{:depth$}{name}{content}{ok}", "")
}
