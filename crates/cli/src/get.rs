//! `quorarium get PATH`: prints etcd keys at any retained revision, with the options and output formats of
//! `etcdctl get`. For ZooKeeper, it prints one node as zkCli does.

mod answer;
mod value;

use std::ffi::{OsStr, OsString};
use std::fmt::Display;
use std::path::PathBuf;
use std::process::ExitCode;

use clap::ValueEnum;
use etcd::mvcc::{KeyRange, prefix_end};
use etcd::request::{Range, RangeReply, ResponseHeader, SortOrder, SortTarget};
use etcd_datadir::{DataDir, Listing};
use files::report::excerpt;
use zookeeper::Zxid;
use zookeeper_datadir::NodeSummary;

pub(crate) use self::answer::Kv;
use self::answer::{Answer, Footer, Form};
use crate::failure::Failure;
use crate::manifest::Format;
use crate::output::{Output, warn};
use crate::source::{self, Source};
use crate::{encryption, number};

#[derive(Debug, clap::Args)]
#[expect(clippy::struct_excessive_bools, reason = "each is an option of the command line")]
pub(crate) struct Arguments {
    /// Data directory, archive or snapshot file (- for standard input).
    path: PathBuf,
    /// etcd key or ZooKeeper node path [default: all etcd keys].
    key: Option<OsString>,
    /// Get the keys from KEY up to, but not including, this key.
    #[arg(conflicts_with_all = ["prefix", "from_key"])]
    range_end: Option<OsString>,
    /// Get the keys that start with KEY.
    #[arg(long, conflicts_with = "from_key")]
    prefix: bool,
    /// Get the keys that are greater than or equal to KEY.
    #[arg(long)]
    from_key: bool,
    /// Read at this revision; 0 means the latest.
    #[arg(long, value_name = "N", default_value_t = 0, allow_negative_numbers = true)]
    rev: i64,
    /// Print at most N keys; 0 means no limit.
    #[arg(long, value_name = "N", default_value_t = 0, value_parser = clap::value_parser!(i64).range(0..))]
    limit: i64,
    /// Sort by this field. The result must fit in memory.
    #[arg(long, value_name = "TARGET", ignore_case = true)]
    sort_by: Option<SortBy>,
    /// Sort order.
    #[arg(long, value_name = "ORDER", ignore_case = true)]
    order: Option<Order>,
    /// Print an empty line in place of each value, as etcdctl does.
    #[arg(long, conflicts_with = "count_only")]
    keys_only: bool,
    /// Print only the number of keys.
    #[arg(long)]
    count_only: bool,
    /// Print only the values.
    #[arg(long, conflicts_with_all = ["json", "count_only"])]
    print_value_only: bool,
    /// Print bytes as hexadecimal escapes.
    #[arg(long, conflicts_with = "json")]
    hex: bool,
    /// etcdctl output format.
    #[arg(short, long, value_name = "FORM", default_value = "simple", conflicts_with = "json")]
    write_out: WriteOut,
    /// Read the node as of this transaction (ZooKeeper).
    #[arg(long, value_name = "ZXID", value_parser = number::zxid, conflicts_with = "rev")]
    at: Option<Zxid>,
    /// Also print the node's stat (ZooKeeper).
    #[arg(short, long)]
    stat: bool,
    /// Print only the exact bytes of the value or node, with no trailing newline.
    #[arg(long, conflicts_with_all = ["json", "stat", "output", "for_apply"])]
    raw: bool,
    /// Decode the value of KEY as a Kubernetes object.
    #[arg(short, long, value_name = "FORMAT", conflicts_with = "json")]
    output: Option<Format>,
    /// Print the object as YAML that `kubectl apply` accepts, as in `objects`.
    #[arg(long, conflicts_with = "json")]
    for_apply: bool,
    #[command(flatten)]
    encryption: encryption::Arguments,
    /// Print JSON.
    #[arg(long)]
    json: bool,
}

/// The values of etcdctl's `--write-out`.
#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
enum WriteOut {
    Simple,
    Fields,
    Json,
}

/// The values of etcdctl's `--sort-by`.
#[derive(Debug, Clone, Copy, ValueEnum)]
#[value(rename_all = "UPPER")]
enum SortBy {
    Create,
    Key,
    Modify,
    Value,
    Version,
}

#[derive(Debug, Clone, Copy, ValueEnum)]
#[value(rename_all = "UPPER")]
enum Order {
    Ascend,
    Descend,
}

pub(crate) fn run(arguments: &Arguments) -> Result<ExitCode, Failure> {
    let form = form(arguments)?;
    if arguments.encryption.is_given() && !arguments.raw && !arguments.is_decoded() {
        return Err(Failure::Usage("--encryption-config needs --raw, -o or --for-apply".into()));
    }
    let directory = match source::open(&arguments.path)? {
        Source::Etcd(directory) => directory,
        Source::Zookeeper(directory) => return node(&directory, arguments),
    };
    if arguments.at.is_some() || arguments.stat {
        return Err(Failure::Usage("--at and --stat apply only to ZooKeeper".to_owned()));
    }
    source::warn_of_log(&directory);
    if arguments.raw || arguments.is_decoded() {
        value::print(&directory, &one_key(arguments, form)?, arguments)?;
    } else {
        keys(&directory, arguments, form)?;
    }
    source::check_log(&arguments.path, &directory)?;
    Ok(ExitCode::SUCCESS)
}

impl Arguments {
    fn is_decoded(&self) -> bool {
        self.output.is_some() || self.for_apply
    }
}

/// Returns the range for options that print one whole value.
fn one_key(arguments: &Arguments, form: Form) -> Result<Range, Failure> {
    let range = range(arguments);
    if !range.range_end.is_empty() {
        return Err(Failure::Usage(
            "--raw, -o and --for-apply need exactly one KEY; use `objects` to print many".into(),
        ));
    }
    if range.keys_only || range.count_only || !matches!(form, Form::Simple { is_hex: false, .. }) {
        return Err(Failure::Usage(
            "--raw, -o and --for-apply cannot be combined with another output format".into(),
        ));
    }
    Ok(range)
}

fn form(arguments: &Arguments) -> Result<Form, Failure> {
    let (values_only, is_hex) = (arguments.print_value_only, arguments.hex);
    match arguments.write_out {
        WriteOut::Simple if arguments.json => Ok(Form::Json),
        WriteOut::Simple => Ok(Form::Simple { values_only, is_hex }),
        WriteOut::Fields | WriteOut::Json if values_only => {
            let message = "--print-value-only is only for `--write-out=simple`";
            Err(Failure::Usage(message.to_owned()))
        }
        // etcdctl also ignores `--hex` with these formats.
        WriteOut::Fields => Ok(Form::Fields),
        WriteOut::Json => Ok(Form::EtcdctlJson),
    }
}

/// Prints the keys page by page. A sorted result is read in one piece.
fn keys(directory: &DataDir, arguments: &Arguments, form: Form) -> Result<(), Failure> {
    let range = range(arguments);
    let fails = |error| value::failure(directory, &range, arguments, &error);
    let mut listing = directory.list(&range).map_err(fails)?;
    source::warn_of_uncommitted(listing.uncommitted());
    source::warn(listing.permission_warnings());
    let is_sorted = arguments.sort_by.is_some() || arguments.order.is_some();
    let limit = if arguments.limit == 0 { i64::MAX } else { arguments.limit };
    let next = |listing: &mut Listing, printed: i64| match is_sorted {
        true if printed > 0 => Ok(None),
        true => listing.next_page(arguments.limit),
        false if printed >= limit => Ok(None),
        false => listing.next_page(PAGE_KEYS.min(limit - printed)),
    };
    let first = match next(&mut listing, 0) {
        Err(error) if value::is_compacted_key(&error, &range) => {
            return value::print_logged(
                value::from_log(directory, &range).map_err(fails)?,
                form,
                arguments,
            );
        }
        page => page.map_err(fails)?.unwrap_or_default(),
    };
    let (revision, count) = (first.header.revision, first.count);
    if count == 0 {
        warn_of_v2_keys(directory, &range);
    }
    let header = match form {
        Form::Simple { .. } | Form::Json => ResponseHeader::default(),
        Form::Fields | Form::EtcdctlJson => directory.response_header(),
    };
    let mut answer = Answer::begin(form, ResponseHeader { revision, ..header })?;
    let (mut printed, mut page) = (0, Some(first));
    while let Some(RangeReply { kvs, .. }) = page {
        kvs.iter().try_for_each(|kv| answer.key(kv))?;
        printed += i64::try_from(kvs.len()).unwrap_or(i64::MAX);
        let is_done = kvs.is_empty() || answer.is_closed();
        page = if is_done { None } else { next(&mut listing, printed).map_err(fails)? };
    }
    let is_count_only = arguments.count_only;
    answer.end(Footer { more: !is_count_only && printed < count, count, is_count_only })
}

/// Explains an empty result if the requested key exists in the v2 store, as a key or a directory.
fn warn_of_v2_keys(directory: &DataDir, range: &Range) {
    let asked = KeyRange::new(&range.key, &range.range_end);
    let is_selected = |path: &[u8]| {
        let rest = path.strip_prefix(&range.key[..]);
        asked.contains(path) || rest.is_some_and(|rest| rest.starts_with(b"/"))
    };
    if let Some(path) = directory.v2_keys().iter().find(|path| is_selected(path.as_bytes())) {
        warn(format_args!(
            "{} is a v2 key, and `get` reads only v3 keys. `inspect` lists the v2 keys; etcd 3.5 and earlier \
             serve them with --enable-v2",
            excerpt(path.as_bytes())
        ));
    }
}

/// Prints one ZooKeeper node.
fn node(
    directory: &zookeeper_datadir::DataDir,
    arguments: &Arguments,
) -> Result<ExitCode, Failure> {
    let fails = |error: &dyn Display| Failure::state(arguments.path.display().to_string(), error);
    let is_for_etcd = arguments.prefix
        || arguments.from_key
        || arguments.range_end.is_some()
        || arguments.rev != 0
        || arguments.limit != 0
        || arguments.sort_by.is_some()
        || arguments.order.is_some()
        || arguments.keys_only
        || arguments.count_only
        || arguments.hex
        || arguments.is_decoded()
        || arguments.encryption.is_given()
        || arguments.write_out != WriteOut::Simple;
    if is_for_etcd {
        return Err(fails(
            &"etcd options do not apply to ZooKeeper; use `get PATH NODE [--at ZXID]`",
        ));
    }
    let path = arguments.key.as_deref().and_then(OsStr::to_str);
    let path = path
        .ok_or_else(|| fails(&"missing node path, such as /app; use `tree` to list the nodes"))?;
    let restored = directory.state_after(arguments.at).map_err(|error| fails(&error))?;
    directory.caveats(&restored).into_iter().for_each(warn);
    let tree = &restored.database.tree;
    let node = tree.node(path).ok_or_else(|| fails(&format!("Node does not exist: {path}")))?;
    let mut output = Output::new();
    if arguments.json {
        output.json(&NodeSummary::of(tree, path.trim_end_matches('/'), node))?;
    } else if arguments.raw {
        output.raw(node.data.as_deref().unwrap_or_default())?;
    } else if arguments.stat {
        output.bytes(node.data.as_deref().unwrap_or(b"null"))?;
        output.lines(&tree.client_stat(node).to_string())?;
    } else {
        output.raw_line(node.data.as_deref().unwrap_or(b"null"))?;
    }
    output.finish()?;
    Ok(ExitCode::SUCCESS)
}

/// Number of keys held in memory at a time.
const PAGE_KEYS: i64 = 256;

fn range(arguments: &Arguments) -> Range {
    let key = arguments.key.clone().unwrap_or_default().into_encoded_bytes();
    let is_open = arguments.prefix || arguments.from_key;
    let is_all = arguments.key.is_none() || (key.is_empty() && is_open);
    let range_end = match &arguments.range_end {
        Some(end) => end.clone().into_encoded_bytes(),
        None if is_all || arguments.from_key => vec![0],
        None if arguments.prefix => prefix_end(&key).into(),
        None => Vec::new(),
    };
    let sort_target = match arguments.sort_by {
        None | Some(SortBy::Key) => SortTarget::Key,
        Some(SortBy::Create) => SortTarget::Create,
        Some(SortBy::Modify) => SortTarget::Mod,
        Some(SortBy::Value) => SortTarget::Value,
        Some(SortBy::Version) => SortTarget::Version,
    };
    let sort_order = match arguments.order {
        None => SortOrder::None,
        Some(Order::Ascend) => SortOrder::Ascend,
        Some(Order::Descend) => SortOrder::Descend,
    };
    Range {
        key: key.into(),
        range_end: range_end.into(),
        revision: arguments.rev,
        sort_order,
        sort_target,
        keys_only: arguments.keys_only,
        count_only: arguments.count_only,
        ..Range::default()
    }
}
