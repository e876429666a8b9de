//! `quorarium inspect PATH`: what it is, what it contains, and what takes the space.

use std::ffi::OsString;
use std::path::PathBuf;
use std::process::ExitCode;

use etcd::datadir::DataDir;
use files::report::{Field, Overview, Piece};
use phrase::Text;
use serde::Serialize;

use crate::failure::Failure;
use crate::number;
use crate::output::Output;
use crate::source::{self, Source};

/// Arguments of `inspect`.
#[derive(Debug, clap::Args)]
pub(crate) struct Arguments {
    /// A data directory, an archive of one (.tar.gz, .tar, .zip), a snapshot file, or - for an
    /// archive on standard input.
    path: PathBuf,
    /// Show the byte range of every field of a file instead: of all its pieces, or of the one that
    /// holds a byte.
    #[arg(long, value_name = "FILE[:OFFSET]")]
    fields: Option<String>,
    /// Show only what takes the space: all keys that begin with PREFIX, \"\" for all, the largest first.
    #[arg(long, value_name = "PREFIX", conflicts_with = "fields")]
    space: Option<OsString>,
    /// Print one JSON document; with --fields one JSON line a piece.
    #[arg(long)]
    json: bool,
}

/// Facts of a topic that are printed.
const FACTS_MAX: usize = 50;

pub(crate) fn run(arguments: &Arguments) -> Result<ExitCode, Failure> {
    let unsupported = |detail: &str| Failure::Unsupported {
        source_name: arguments.path.display().to_string(),
        detail: detail.into(),
    };
    match source::open(&arguments.path)? {
        Source::Etcd(directory) => of_etcd(arguments, &directory),
        Source::Zookeeper(_) if arguments.space.is_some() => {
            Err(unsupported("a ZooKeeper data directory: `tree --size` shows what takes the space"))
        }
        Source::Zookeeper(_) if arguments.fields.is_some() => {
            Err(unsupported("--fields reads files of etcd; `log` lists the records of ZooKeeper"))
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
    let inspection = directory.inspect();
    source::check_log(&arguments.path, directory)?;
    print(&inspection, || inspection.overview(), arguments.json)
}

/// Prints a summary: all of it in JSON, or a part of it in words.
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

/// The pieces of a file, or the one at an offset.
fn fields(arguments: &Arguments, directory: &DataDir, wanted: &str) -> Result<ExitCode, Failure> {
    let (file, offset) = match wanted.rsplit_once(':') {
        Some((file, offset)) => {
            let usage = |_| {
                Failure::Usage(format!("{offset:?} is no offset; see quorarium inspect --help"))
            };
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
    for piece in pieces.filter(holds) {
        shown += 1;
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
            let detail = format!("{file}: nothing was written at offset {offset}");
            Err(Failure::State { source_name: source_name(), detail })
        }
        _ => Ok(ExitCode::SUCCESS),
    }
}

/// A piece in JSON, without what is unknown.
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
