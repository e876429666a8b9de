//! `quorarium log PATH`: lists the records in etcd's write-ahead log or ZooKeeper's transaction log.

mod zookeeper;

use std::path::PathBuf;
use std::process::ExitCode;

use etcd_datadir::{Kind, LogRecord};
use zookeeper_datadir::DataDir;

use crate::failure::Failure;
use crate::number;
use crate::output::Output;
use crate::source::{self, Source};

#[derive(Debug, clap::Args)]
pub(crate) struct Arguments {
    /// Data directory or archive (- for standard input).
    path: PathBuf,
    /// Start at this log index or zxid.
    #[arg(long, value_name = "I", value_parser = number::parse)]
    from: Option<u64>,
    /// Stop after this log index or zxid.
    #[arg(long, value_name = "J", value_parser = number::parse)]
    to: Option<u64>,
    /// Show Kubernetes Secrets, passwords, password hashes and tokens instead of masking them.
    #[arg(long)]
    show_secrets: bool,
    /// Print one JSON line per record.
    #[arg(long)]
    json: bool,
}

pub(crate) fn run(arguments: &Arguments) -> Result<ExitCode, Failure> {
    let directory = match source::open(&arguments.path)? {
        Source::Etcd(directory) => directory,
        Source::Zookeeper(directory) => return of_zookeeper(&directory, arguments),
    };
    if directory.kind() != Kind::Etcd {
        return Err(Failure::Unsupported {
            source_name: arguments.path.display().to_string(),
            detail: format!("this {} has no log; `log` needs a data directory", directory.kind()),
        });
    }
    let mut output = Output::new();
    let records: &mut dyn Iterator<Item = LogRecord> =
        if arguments.show_secrets { &mut directory.log() } else { &mut directory.masked_log() };
    for record in records.filter(|record| is_wanted(record, arguments)) {
        if arguments.json {
            output.json(&record)?;
        } else {
            output.line(&describe(&record))?;
        }
        if output.is_closed() {
            break;
        }
    }
    output.finish()?;
    source::check_log(&arguments.path, &directory)?;
    Ok(ExitCode::SUCCESS)
}

fn of_zookeeper(directory: &DataDir, arguments: &Arguments) -> Result<ExitCode, Failure> {
    let (from, to) = (arguments.from, arguments.to);
    let is_all = from.is_none() && to.is_none();
    let range = (!is_all).then(|| from.unwrap_or(0)..=to.unwrap_or(u64::MAX));
    let mut output = Output::new();
    zookeeper::print(directory, range.as_ref(), arguments, &mut output)?;
    output.finish()?;
    Ok(ExitCode::SUCCESS)
}

/// Whether to print a record. With `--from` or `--to`, records without an index are skipped.
fn is_wanted(record: &LogRecord, arguments: &Arguments) -> bool {
    let (from, to) = (arguments.from, arguments.to);
    match record.index {
        Some(index) => from.is_none_or(|from| index >= from) && to.is_none_or(|to| index <= to),
        None => from.is_none() && to.is_none(),
    }
}

fn describe(record: &LogRecord) -> String {
    let LogRecord { file, offset, length, kind, .. } = record;
    let mut line = format!("{file}  {offset:>10}  {length:>7}  {kind:<8}");
    let numbers = [("index", record.index), ("term", record.term), ("commit", record.commit)];
    for (name, number) in numbers {
        line.extend(number.map(|number| format!("  {name} {number}")));
    }
    let ids = [("vote", record.vote), ("member", record.member_id), ("cluster", record.cluster_id)];
    for (name, id) in ids {
        line.extend(id.map(|id| format!("  {name} {id:x}")));
    }
    line.extend(record.crc.map(|crc| format!("  crc {crc:08x}")));
    line.extend(record.request.as_ref().map(|request| format!("  {}", request.text)));
    line.extend(record.damage.as_ref().map(|damage| format!("  DAMAGED: {}", damage.reason)));
    line.trim_end().to_string()
}
