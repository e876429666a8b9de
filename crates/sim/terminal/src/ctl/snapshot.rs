//! The commands that work on files: `snapshot save`, `snapshot status`, `snapshot restore` and `defrag --data-dir`.

use etcd::flags::Flags;
use etcd::mvcc::store::STORAGE_VERSION;
use etcd::mvcc::{Backend as _, Bucket, DatabaseStatus, FileBackend, KeyRange, Store};
use etcd::release::{Rule, Version};
use etcd::restore::DATABASE;
use etcd_output::json::{self, Object};
use etcd_output::log::{Level, log_line, timestamp};
use etcd_output::rows::storage_version;
use etcd_output::{readable_size, table};
use sim::engine::etcd::{Command, Maintenance};
use sim::engine::{RestoreOptions, ServerFlags};
use sim::host::{FileInfo, absolute};
use sim::path::parent;
use sim::scenario::HostAction;

use super::{Format, Ran, Run, bad_arguments, error};
use crate::host::Failure;

pub(super) fn save(run: &mut Run<'_, '_>) -> Ran {
    let ([path], endpoints) = (
        run.operands("snapshot save expects one argument")?,
        run.arguments.list("endpoints").join(" "),
    );
    if run.endpoints().len() != 1 {
        return Err(error(
            5,
            &format!("snapshot must be requested to one selected node, not multiple [{endpoints}]"),
        ));
    }
    if run.host.info(parent(&absolute(&path))) != Some(FileInfo::Directory) {
        return Err(error(
            5,
            &format!("could not open {path}.part (open {path}.part: no such file or directory)"),
        ));
    }
    let log = |run: &mut Run<'_, '_>, caller: &str, message: &str, fields: &str| {
        run.output.warn(&log_line(Level::Info, run.host.now_ns(), caller, message, fields));
    };
    let (path_field, endpoint) = (
        |path: &str| format!(r#""path":{}"#, json::string(path)),
        format!(r#""endpoint":{}"#, json::string(&endpoints)),
    );
    log(
        run,
        "snapshot/v3_snapshot.go:65",
        "created temporary db file",
        &path_field(&format!("{path}.part")),
    );
    let answer = run.client().ask(Command::Maintenance(Maintenance::SnapshotSaveAs(path.clone())));
    let ended = answer.map_err(|failure| error(5, &failure.message))?.ended;
    if let Some(why) =
        run.host.world().refusal(sim::Performed { at_ns: 0, action: ended.operation.action })
    {
        return Err(error(
            5,
            &format!("could not rename {path}.part to {path} ({})", why.to_ascii_lowercase()),
        ));
    }
    run.host.session.texts.remove(&absolute(&path));
    let size = if let Some(FileInfo::File(len)) = run.host.info(&path) {
        readable_size(len)
    } else {
        String::new()
    };
    log(run, "client v3/maintenance.go:212", "opened snapshot stream; downloading", "");
    log(run, "snapshot/v3_snapshot.go:73", "fetching snapshot", &endpoint);
    log(run, "client v3/maintenance.go:220", "completed snapshot read; closing", "");
    log(
        run,
        "snapshot/v3_snapshot.go:88",
        "fetched snapshot",
        &format!(r#"{endpoint},"size":"{size}","took":"now""#),
    );
    log(run, "snapshot/v3_snapshot.go:97", "saved", &path_field(&path));
    run.output.line(&format!("Snapshot saved at {path}"));
    if let Some(storage) = storage_version(run.version()) {
        run.output.line(&format!("Server version {storage}"));
    }
    Ok(())
}

fn warn_if_deprecated(run: &mut Run<'_, '_>) {
    if run.call.name == "etcdctl" {
        run.output.warn(&format!("Deprecated: Use `etcdutl {}` instead.\n", run.arguments.name));
    }
}

/// The real programs wait for the lock on a running server's database.
fn check_unlocked(run: &mut Run<'_, '_>, path: &str) -> Ran {
    let Some(node) = run.host.world().files().user(&absolute(path)) else { return Ok(()) };
    run.output.warn(&format!(
        "waiting for etcd to close and release its lock on {path:?}. {node} is running."
    ));
    Err(Failure::Blocked)
}

fn open(run: &Run<'_, '_>, path: &str) -> Ran<(DatabaseStatus, bolt::File)> {
    run.host
        .info(path)
        .ok_or_else(|| error(1, &format!("stat {path}: no such file or directory")))?;
    let bytes = run.host.world().files().read(&absolute(path)).unwrap_or_default();
    let file = bolt::File::open(bytes.clone(), bytes.len() as u64)
        .map_err(|_| error(1, "invalid database"))?;
    let status = DatabaseStatus::of(&file)
        .map_err(|problem| error(1, &format!("snapshot file integrity check failed: {problem}")))?;
    Ok((status, file))
}

pub(super) fn status(run: &mut Run<'_, '_>) -> Ran {
    warn_if_deprecated(run);
    let ([path], format) = (
        run.operands("snapshot status requires exactly one argument")?,
        run.format(&[Format::Json, Format::Table])?,
    );
    let (DatabaseStatus { hash, revision, total_keys }, file) = open(run, &path)?;
    check_unlocked(run, &path)?;
    let size = file.size_bytes();
    let (keys, storage) = if run.version().has(Rule::COUNTS_LIVE_KEYS) {
        let store = read_store(file, run.version()).map_err(|why| error(1, &why))?;
        let storage = store.backend().get(Bucket::Meta, STORAGE_VERSION).unwrap_or_default();
        let keys = store.index().range(&KeyRange::all(), store.revision()).count();
        (keys as u64, Some(String::from_utf8_lossy(&storage).into_owned()))
    } else {
        (total_keys, None)
    };
    if format == Format::Json {
        let object = Object::default()
            .json("hash", &hash.to_string())
            .json("revision", &revision.to_string())
            .json("totalKey", &keys.to_string())
            .json("totalSize", &size.to_string());
        let object =
            storage.iter().fold(object, |object, text| object.json("version", &json::string(text)));
        run.output.line(&object.end());
        return Ok(());
    }
    let mut row = vec![
        ("HASH", format!("{hash:x}")),
        ("REVISION", revision.to_string()),
        ("TOTAL KEYS", keys.to_string()),
        ("TOTAL SIZE", readable_size(size)),
    ];
    row.extend(storage.map(|storage| ("VERSION", storage)));
    run.print_rows(format, &table::titles(&row), &[row]);
    Ok(())
}

/// Opens the keys in a database file.
pub(crate) fn read_store(file: bolt::File, version: Version) -> Result<Store<FileBackend>, String> {
    let backend = FileBackend::new(file).map_err(|problem| problem.to_string())?;
    let store = Store::restore(backend, version.rules()).map_err(|error| error.to_string())?;
    match store.backend().problem() {
        Some(problem) => Err(problem.to_string()),
        None => Ok(store),
    }
}

fn require_data_dir(run: &Run<'_, '_>) -> Ran {
    let is_missing = run.call.name == "etcdutl" && run.arguments.given("data-dir").is_none();
    if is_missing { Err(error(1, r#"required flag(s) "data-dir" not set"#)) } else { Ok(()) }
}

/// Logs a line as etcdutl does. `fields` has the members of a JSON object.
fn log(run: &mut Run<'_, '_>, caller: &str, message: &str, fields: &str) {
    let (time, fields) = (
        timestamp(run.host.now_ns()),
        if fields.is_empty() { String::new() } else { format!("\t{{{fields}}}") },
    );
    run.output.warn(&format!("{}Z\tinfo\t{caller}\t{message}{fields}", &time[..19]));
}

fn restore_options(run: &Run<'_, '_>) -> Ran<RestoreOptions> {
    let bump = run.arguments.number("bump-revision");
    if (bump > 0) != run.arguments.is_set("mark-compacted") || bump < 0 {
        return Err(bad_arguments("--mark-compacted required if --revision-bump > 0"));
    }
    let names = [
        "name",
        "data-dir",
        "initial-cluster",
        "initial-cluster-token",
        "initial-advertise-peer-urls",
    ];
    let given: Vec<String> = names
        .iter()
        .filter_map(|name| Some(format!("--{name}={}", run.arguments.given(name)?)))
        .collect();
    let flags = Flags::parse(&given, &[]).map_err(|_| {
        error(1, "--initial-advertise-peer-urls must be URLs such as http://n1:2380")
    })?;
    Ok(RestoreOptions {
        flags: ServerFlags(flags),
        skips_hash_check: run.arguments.is_set("skip-hash-check"),
        bump,
    })
}

pub(super) fn restore(run: &mut Run<'_, '_>) -> Ran {
    warn_if_deprecated(run);
    require_data_dir(run)?;
    let ([path], options) =
        (run.operands("snapshot restore requires exactly one argument")?, restore_options(run)?);
    let (cluster, data_dir, bump) =
        (options.cluster().map_err(|why| error(1, &why))?, options.data_dir(), options.bump);
    let revision = open(run, &path).map_or(0, |(status, _)| status.revision);
    if run.host.session.texts.has(&path) || run.host.session.texts.has(&data_dir) {
        return Err(error(1, "a text file is neither a snapshot nor a data directory"));
    }
    run.host.act(HostAction::Restore(path.clone(), options)).map_err(|why| error(1, &why))?;

    let [path, wal, data, snap] = [
        path,
        format!("{data_dir}/member/wal"),
        data_dir.clone(),
        format!("{data_dir}/member/snap"),
    ]
    .map(|path| json::string(&path));
    let paths = format!(
        r#""path": {path}, "wal-dir": {wal}, "data-dir": {data}, "snap-dir": {snap}, "initial-memory-map-size": 10737418240"#
    );
    log(run, "snapshot/v3_snapshot.go:265", "restoring snapshot", &paths);
    log(run, "membership/store.go:138", "Trimming membership information from the backend...", "");
    if bump > 0 {
        let raised = revision + bump;
        let fields = format!(
            r#""latest-revision": {revision}, "bump-amount": {bump}, "new-latest-revision": {raised}"#
        );
        log(run, "snapshot/v3_snapshot.go:356", "bumping latest revision", &fields);
        log(
            run,
            "snapshot/v3_snapshot.go:373",
            "marking revision compacted",
            &format!(r#""revision": {raised}"#),
        );
    }
    for member in &cluster.members {
        let (cluster, id, urls) =
            (cluster.cluster_id(), member.id, json::strings(&member.peer_urls));
        let fields = format!(
            r#""cluster-id": "{cluster:x}", "local-member-id": "0", "added-peer-id": "{id:x}", "added-peer-peer-urls": {urls}, "added-peer-is-learner": false"#
        );
        log(run, "membership/cluster.go:421", "added member", &fields);
    }
    log(run, "snapshot/v3_snapshot.go:293", "restored snapshot", &paths);
    Ok(())
}

pub(super) fn defragment_directory(run: &mut Run<'_, '_>) -> Ran {
    require_data_dir(run)?;
    let data_dir = run.arguments.text("data-dir").to_owned();
    let path = format!("{data_dir}/{DATABASE}");
    open(run, &path)?;
    check_unlocked(run, &path)?;
    run.host.act(HostAction::Defragment(data_dir)).map_err(|why| error(1, &why))?;
    let size = open(run, &path)?.1.size_bytes();
    let fields = format!(
        r#""path": {}, "current-db-size-bytes": {size}, "current-db-size": "{}""#,
        json::string(&path),
        readable_size(size)
    );
    log(run, "backend/backend.go:589", "finished defragmenting directory", &fields);
    Ok(())
}
