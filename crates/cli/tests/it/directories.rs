//! Tests the data directory commands through the CLI: exit codes, one-line errors and JSON.

use std::fs;
use std::io::Write;
use std::path::{Path, PathBuf};
use std::process::{Command, Output, Stdio};

use serde_json::Value;

/// Returns the directory of reference data, or reports that the test is skipped and returns `None`.
pub(crate) fn corpus() -> Option<PathBuf> {
    reference::data("corpus")
}

pub(crate) fn quorarium(arguments: &[&str]) -> Output {
    Command::new(env!("CARGO_BIN_EXE_quorarium")).args(arguments).output().unwrap()
}

fn with_input(arguments: &[&str], input: &[u8]) -> Output {
    let mut child = Command::new(env!("CARGO_BIN_EXE_quorarium"))
        .args(arguments)
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .stderr(Stdio::piped())
        .spawn()
        .unwrap();
    // The child may close its input early.
    let _ = child.stdin.take().unwrap().write_all(input);
    child.wait_with_output().unwrap()
}

pub(crate) fn json(output: &Output) -> Value {
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    assert!(output.stderr.is_empty(), "nothing but the document");
    serde_json::from_slice(&output.stdout).unwrap()
}

/// Returns the report of `repair` or `export`, which exits with 1 only after a repair has lost data.
pub(crate) fn report_of_files(output: &Output) -> Value {
    assert!(output.stderr.is_empty(), "{output:?}");
    let report: Value = serde_json::from_slice(&output.stdout).unwrap();
    let is_lost = report["proof"]["status"] == "lost";
    assert_eq!(output.status.code(), Some(is_lost.into()), "{report}");
    report
}

/// Asserts exit code 2 with one line on standard error, and returns that line.
pub(crate) fn refusal(output: &Output) -> String {
    let error = String::from_utf8(output.stderr.clone()).unwrap();
    assert_eq!(output.status.code(), Some(2), "{error}");
    assert_eq!(error.lines().count(), 1, "{error}");
    assert!(output.stdout.is_empty(), "no output beside an error");
    error
}

pub(crate) fn scratch(name: &str) -> PathBuf {
    let folder = Path::new(env!("CARGO_TARGET_TMPDIR")).join(name);
    let _ = fs::remove_dir_all(&folder);
    fs::create_dir_all(&folder).unwrap();
    folder
}

#[reference::test]
fn a_data_directory_is_the_same_from_any_source() {
    let Some(corpus) = corpus() else { return };
    let archive = corpus.join("etcd/A3_smallseg.tar.gz");
    let path = archive.to_str().unwrap();
    let summary = json(&quorarium(&["inspect", path, "--json"]));
    assert_eq!(summary["kind"], "etcd", "{summary}");
    assert_eq!(summary["wal"]["last_index"], 299, "{summary}");
    assert_eq!(summary["wal"]["segments"], 4, "{summary}");

    let bytes = fs::read(&archive).unwrap();
    assert_eq!(json(&with_input(&["inspect", "-", "--json"], &bytes)), summary, "from stdin");

    let folder = scratch("sources");
    let unzipped = flate2::read::GzDecoder::new(&bytes[..]);
    tar::Archive::new(unzipped).unpack(&folder).unwrap();
    let unpacked = folder.join("A3_smallseg");
    for path in [&folder, &unpacked] {
        let summary_of_folder = json(&quorarium(&["inspect", path.to_str().unwrap(), "--json"]));
        assert_eq!(summary_of_folder, summary, "from {}", path.display());
    }

    let zip = folder.join("directory.zip");
    write_zip(&unpacked, &zip);
    assert_eq!(json(&quorarium(&["inspect", zip.to_str().unwrap(), "--json"])), summary, "zip");
    let bytes = fs::read(&zip).unwrap();
    assert_eq!(json(&with_input(&["inspect", "-", "--json"], &bytes)), summary, "zip, stdin");
}

#[reference::test]
fn a_path_may_lead_into_an_archive_of_several_members() {
    let Some(corpus) = corpus() else { return };
    let folder = scratch("several");
    let archive = folder.join("several.tar");
    let mut builder = tar::Builder::new(fs::File::create(&archive).unwrap());
    for case in ["A3_smallseg", "B3_torn"] {
        let bytes = fs::read(corpus.join(format!("etcd/{case}.tar.gz"))).unwrap();
        tar::Archive::new(flate2::read::GzDecoder::new(&bytes[..])).unpack(&folder).unwrap();
        builder.append_dir_all(case, folder.join(case)).unwrap();
    }
    builder.finish().unwrap();
    let path = archive.to_str().unwrap();
    assert!(refusal(&quorarium(&["inspect", path])).contains("choose one: A3_smallseg/ (cluster "));
    let one = json(&quorarium(&["inspect", &format!("{path}/A3_smallseg"), "--json"]));
    assert_eq!(one["wal"]["last_index"], 299, "{one}");

    let (outer, backup) = (folder.join("A3_smallseg"), folder.join("A3_smallseg/backup"));
    fs::create_dir(&backup).unwrap();
    fs::rename(folder.join("B3_torn"), backup.join("B3_torn")).unwrap();
    let whole = json(&quorarium(&["inspect", outer.to_str().unwrap(), "--json"]));
    assert_eq!(whole["wal"], one["wal"], "a backup inside is none of the server's files");
}

#[reference::test]
fn snapshots_among_other_files_are_named_and_open_one_by_one() {
    let Some(corpus) = corpus() else { return };
    let folder = scratch("backups");
    let snapshot = fs::read(corpus.join("etcd/D_A1_snapshot.db")).unwrap();
    fs::create_dir(folder.join("daily")).unwrap();
    fs::write(folder.join("daily/monday.db"), &snapshot).unwrap();
    // Stray files that macOS and users leave behind.
    fs::write(folder.join("daily/._monday.db"), "\0\u{5}\u{16}\u{7}").unwrap();
    fs::write(folder.join("daily/notes.txt"), "x").unwrap();
    let hash = |path: &Path| json(&quorarium(&["hashkv", path.to_str().unwrap(), "--json"]));
    assert_eq!(hash(&folder.join("daily")), hash(&folder.join("daily/monday.db")), "there is one");
    fs::write(folder.join("daily/tuesday.db"), &snapshot).unwrap();
    let (archive, alone) = (folder.join("daily.tar"), folder.join("daily/monday.db"));
    let mut builder = tar::Builder::new(fs::File::create(&archive).unwrap());
    builder.append_dir_all("daily", folder.join("daily")).unwrap();
    builder.finish().unwrap();
    for source in [&folder.join("daily"), &archive] {
        let error = refusal(&quorarium(&["hashkv", source.to_str().unwrap()]));
        assert!(
            error.contains("several databases and no data directory; choose one: ")
                && error.contains("monday.db"),
            "{error}"
        );
    }
    assert_eq!(hash(&archive.join("daily/monday.db")), hash(&alone), "in the archive");
}

#[reference::test]
fn a_part_of_a_directory_is_read_as_far_as_it_goes() {
    let Some(corpus) = corpus() else { return };
    let folder = scratch("parts");
    let bytes = fs::read(corpus.join("etcd/B1_lowsnap.tar.gz")).unwrap();
    tar::Archive::new(flate2::read::GzDecoder::new(&bytes[..])).unpack(&folder).unwrap();
    let inspect = |part: &str| {
        let path = folder.join("B1_lowsnap").join(part);
        json(&quorarium(&["inspect", path.to_str().unwrap(), "--json"]))
    };
    let whole = inspect("");
    assert_eq!(inspect("member"), whole, "all that a server has lies there");
    for log in ["member/wal", "member/wal/0000000000000000-0000000000000000.wal"] {
        let part = inspect(log);
        assert_eq!(part["member_id"], whole["member_id"], "{log}");
        assert_eq!(part["wal"]["entries"], whole["wal"]["entries"], "{log}");
        assert_eq!(part["files"].as_array().unwrap().len(), 1, "{log}");
    }
    let snapshots = inspect("member/snap");
    assert_eq!(snapshots["hash_kv"], whole["hash_kv"], "the backend, and with it");
    assert_eq!(snapshots["snapshots"], whole["snapshots"], "the `.snap` files");
    let one = inspect("member/snap/0000000000000002-0000000000000132.snap");
    assert_eq!(one["snapshots"][0], whole["snapshots"][4], "{one}");
}

fn write_zip(folder: &Path, zip: &Path) {
    let mut writer = zip::ZipWriter::new(fs::File::create(zip).unwrap());
    let options = zip::write::SimpleFileOptions::default();
    for directory in ["member/wal", "member/snap"] {
        for entry in fs::read_dir(folder.join(directory)).unwrap() {
            let entry = entry.unwrap();
            let name = format!("some/where/{directory}/{}", entry.file_name().to_str().unwrap());
            writer.start_file(name, options).unwrap();
            writer.write_all(&fs::read(entry.path()).unwrap()).unwrap();
        }
    }
    writer.finish().unwrap();
}

#[reference::test]
fn log_gives_one_json_line_a_record() {
    let Some(corpus) = corpus() else { return };
    let path = corpus.join("etcd/A1_single.tar.gz");
    let path = path.to_str().unwrap();
    let lines = |arguments: &[&str]| -> Vec<Value> {
        let output = quorarium(arguments);
        let text = String::from_utf8(output.stdout).unwrap();
        text.lines().map(|line| serde_json::from_str(line).unwrap()).collect()
    };
    let all = lines(&["log", path, "--json"]);
    assert_eq!(all.len(), 393, "every record of the case");
    assert_eq!(all[1]["member_id"], 15_232_951_895_697_225_528_u64, "64-bit numbers are exact");
    assert!(all.iter().all(|record| record["crc_ok"] == true), "nothing is damaged");
    let some = lines(&["log", path, "--from", "11", "--to", "12", "--json"]);
    let indices: Vec<u64> = some.iter().map(|record| record["index"].as_u64().unwrap()).collect();
    assert_eq!(indices, [11, 12], "only these entries");
    let key = &some[0]["request"]["value"]["delete_range"]["key"];
    assert_eq!(key, "L2FwcC9oZGJo", "bytes are base64: /app/hdbh");
}

#[reference::test]
fn damage_is_shown_and_named() {
    let Some(corpus) = corpus() else { return };
    let path = corpus.join("etcd/E01_wal_bitflip_mid.tar.gz");
    let summary = json(&quorarium(&["inspect", path.to_str().unwrap(), "--json"]));
    let end = &summary["wal"]["end"];
    assert_eq!(end["reason"], "walpb: crc mismatch", "{summary}");
    assert_eq!(end["offset"], 14568, "{summary}");
    let output = quorarium(&["log", path.to_str().unwrap()]);
    let text = String::from_utf8(output.stdout).unwrap();
    let damaged: Vec<&str> = text.lines().filter(|line| line.contains("DAMAGED")).collect();
    assert_eq!(damaged.len(), 1, "one record, and those behind it are shown");
}

#[reference::test]
fn other_kinds_are_recognised_and_what_is_not_read_is_said() {
    let Some(corpus) = corpus() else { return };
    for (path, kind, reason) in [
        ("etcd/D_A1_snapshot.db", "etcd-snapshot", None),
        ("etcd/I_bbolt_ps16k.tar.gz", "bbolt", Some("not an etcd database")),
    ] {
        let path = corpus.join(path);
        let summary = json(&quorarium(&["inspect", path.to_str().unwrap(), "--json"]));
        assert_eq!(summary["kind"], kind, "{}", path.display());
        let missing = summary["not_read"][0]["reason"].as_str();
        let is_said = reason.is_none_or(|reason| missing.is_some_and(|it| it.ends_with(reason)));
        assert!(is_said && missing.is_some() == reason.is_some(), "{missing:?}");
        let error = refusal(&quorarium(&["log", path.to_str().unwrap()]));
        assert!(error.contains("has no log; `log` needs a data directory"), "{error}");
    }
}

#[reference::test]
fn inspect_hashes_a_backend_as_etcdctl_does_and_says_when_its_log_goes_on() {
    let Some(corpus) = corpus() else { return };
    let path = corpus.join("etcd/C_beta.tar.gz");
    let path = path.to_str().unwrap();
    let summary = json(&quorarium(&["inspect", path, "--json"]));
    // `etcdctl snapshot status member/snap/db` of 3.4.23.
    assert_eq!(summary["snapshot_hash"], 874_404_114, "{summary}");
    let text = String::from_utf8(quorarium(&["inspect", path]).stdout).unwrap();
    assert!(text.contains("consistent index  259\n"), "{text}");
    assert!(text.contains("WAL               committed up to entry 261"), "{text}");
}

#[reference::test]
fn get_and_hashkv_answer_as_etcdctl_does() {
    let Some(corpus) = corpus() else { return };
    let path = corpus.join("etcd/A1_single.tar.gz");
    let path = path.to_str().unwrap();
    let truth = fs::read(corpus.join("etcd/A1_single.truth.json")).unwrap();
    let truth: Value = serde_json::from_slice(&truth).unwrap();

    let all = json(&quorarium(&["get", path, "--json"]));
    assert_eq!(all["header"]["revision"], truth["revision"], "the revision");
    // etcdctl leaves empty values out.
    let mut theirs = truth["get_all"]["kvs"].clone();
    for kv in theirs.as_array_mut().unwrap() {
        kv.as_object_mut().unwrap().entry("value").or_insert_with(|| "".into());
    }
    assert!(all["kvs"] == theirs, "every key, field by field");
    assert_eq!(all["count"], truth["get_all"]["count"], "and how many");
    let pods = json(&quorarium(&["get", path, "/registry/pods/", "--prefix", "--json"]));
    let range = ["get", path, "/registry/pods/", "/registry/pods0", "--json"];
    assert_eq!(json(&quorarium(&range)), pods, "a prefix is a range");
    let binary = quorarium(&["get", path, "cfg.hjgd"]).stdout;
    assert_eq!(binary, b"cfg.hjgd\n\x08\x1e\x63\xbb\xe7\xab\xad\xc1\n", "bytes as they are");
    let past = json(&quorarium(&["get", path, "--rev", "107", "--json"]));
    let then = truth["range_at_rev"]["107"].as_array().unwrap();
    assert_eq!(past["count"], then.len(), "as it was");

    let hash = json(&quorarium(&["hashkv", path, "--json"]));
    let theirs = &truth["hashkv"][0]["HashKV"];
    assert_eq!(hash["hash"], theirs["hash"], "{hash}");
    assert_eq!(hash["revision"], 164, "{hash}");
    assert_eq!(hash["compact_revision"], theirs["compact_revision"], "{hash}");
    let hash = json(&quorarium(&["hashkv", path, "--rev", "120", "--json"]));
    assert_ne!(hash["hash"], theirs["hash"], "of a part of the history");

    let snapshot = corpus.join("etcd/D_A1_snapshot.db");
    let answer = quorarium(&["get", snapshot.to_str().unwrap(), "--json"]);
    assert!(json(&answer)["count"].as_i64() > Some(0), "a snapshot file holds keys too");
}

#[reference::test]
fn verify_exits_with_1_when_anything_is_wrong() {
    let Some(corpus) = corpus() else { return };
    let verify = |name: &str, more: &[&str]| {
        let path = corpus.join("etcd").join(name);
        let mut arguments = vec!["verify", path.to_str().unwrap(), "--json"];
        arguments.extend(more);
        quorarium(&arguments)
    };
    let clean = json(&verify("A1_single.tar.gz", &[]));
    assert_eq!(clean["verdict"], "boots", "{clean}");
    assert_eq!(clean["served"], 164, "{clean}");
    let output = verify("E01_wal_bitflip_mid.tar.gz", &["--as", "3.4.23"]);
    assert_eq!(output.status.code(), Some(1), "damage is an exit code");
    let found: Value = serde_json::from_slice(&output.stdout).unwrap();
    assert_eq!(found["verdict"], "refuses", "{found}");
    assert_eq!(found["damage"][0]["offset"], 14568, "{found}");
    let error = refusal(&verify("A1_single.tar.gz", &["--as", "2.3.8"]));
    assert!(error.contains("3.4.0 to 3.4.45"), "the known versions are listed: {error}");
}

#[test]
fn entries_that_a_cluster_may_have_committed_are_named_where_they_are_left_out() {
    let folder = scratch("uncommitted");
    let scenario = folder.join("cut-off.scn");
    let lines =
        "cluster etcd nodes=3 seed=1\n1s put a 1\n2s isolate leader\n2100ms put b 2\n3s end\n";
    fs::write(&scenario, lines).unwrap();
    let mut left_out = Vec::new();
    for node in ["n1", "n2", "n3"] {
        let out = folder.join(node);
        let (scenario, out) = (scenario.to_str().unwrap(), out.to_str().unwrap());
        let export = ["--export-node", node, "--export-as", "raw", "--out", out];
        quorarium(&[&["run", scenario][..], &export].concat());
        let said = ["get", "hashkv"].map(|command| quorarium(&[command, out]).stderr);
        let quorum = json(&quorarium(&["verify", out, "--json"]))["quorum"].clone();
        assert_eq!(quorum["voters"], 3);
        if quorum["uncommitted"].is_null() {
            assert_eq!(said, [b"", b""], "{node} knows all of its log to be committed");
        } else {
            assert_eq!(quorum["uncommitted"]["first"], 10);
            let words = said.map(|said| String::from_utf8(said).unwrap());
            assert!(words.iter().all(|words| words.contains("WAL entry 10 is not included")));
            left_out.push(node);
        }
    }
    assert_eq!(left_out.len(), 1, "the leader that was cut off alone: {left_out:?}");
}

#[reference::test]
fn what_get_cannot_read_is_one_line_with_the_place() {
    let Some(corpus) = corpus() else { return };
    for (case, words) in [
        ("etcd/A6_purged.tar.gz", "required revision has been compacted"),
        ("etcd/E15_db_leaf_flag.tar.gz", "member/snap/db: page 2 at offset 8192: invalid type"),
        ("etcd/E01_wal_bitflip_mid.tar.gz", "0000000000000000-0000000000000000.wal: offset "),
        (
            "zookeeper/d01-basic-3.8/data.tar.gz",
            "do not apply to ZooKeeper; use `get PATH NODE [--at ZXID]`",
        ),
    ] {
        let path = corpus.join(case);
        let error = refusal(&quorarium(&["get", path.to_str().unwrap(), "--rev", "5"]));
        assert!(error.contains(words), "{case}: {error}");
    }
}

#[test]
fn unreadable_input_is_one_line_that_names_it() {
    let error = refusal(&quorarium(&["inspect", "/no/such/path"]));
    assert!(error.contains("/no/such/path"), "{error}");
    let folder = scratch("unreadable");
    let error = refusal(&quorarium(&["inspect", folder.to_str().unwrap()]));
    assert!(error.contains("no data directory"), "{error}");
    for (name, bytes) in [
        ("damaged.tar.gz", &b"\x1f\x8b\x08 damaged, and not a little of it"[..]),
        ("damaged.zip", &b"PK\x03\x04 damaged"[..]),
        ("empty", &b""[..]),
    ] {
        let path = folder.join(name);
        fs::write(&path, bytes).unwrap();
        let error = refusal(&quorarium(&["log", path.to_str().unwrap(), "--json"]));
        assert!(error.contains(name), "{error}");
    }
    let error = refusal(&with_input(&["inspect", "-"], b"no archive"));
    assert!(error.contains("standard input"), "{error}");
    refusal(&quorarium(&["inspect"]));
    refusal(&quorarium(&["log", "x", "--from", "many"]));
}

#[test]
fn an_archive_that_swells_is_refused() {
    let folder = scratch("swelling");
    let path = folder.join("swelling.tar.gz");
    let gzip = flate2::write::GzEncoder::new(
        fs::File::create(&path).unwrap(),
        flate2::Compression::fast(),
    );
    let mut tar = tar::Builder::new(gzip);
    let mut header = tar::Header::new_gnu();
    header.set_size(0);
    header.set_mode(0o600);
    for number in 0..20_001 {
        tar.append_data(&mut header, format!("member/wal/{number}"), &b""[..]).unwrap();
    }
    tar.into_inner().unwrap().finish().unwrap();
    let error = refusal(&quorarium(&["inspect", path.to_str().unwrap()]));
    assert!(error.contains("the limit is 20000 files"), "{error}");
}

#[reference::test]
fn inspect_shows_the_fields_of_the_piece_that_holds_a_byte() {
    let Some(corpus) = corpus() else { return };
    let path = corpus.join("etcd/A1_single.tar.gz");
    let wal = "member/wal/0000000000000000-0000000000000000.wal";
    let call = |place: &str, more: &[&str]| {
        let arguments = ["inspect", path.to_str().unwrap(), "--fields", place];
        quorarium(&[&arguments[..], more].concat())
    };
    let piece = json(&call(&format!("{wal}:0x57"), &["--json"]));
    assert_eq!((&piece["offset"], &piece["kind"]), (&80.into(), &"entry".into()), "{piece}");
    let fields = piece["fields"].as_array().unwrap();
    let crc = fields.iter().find(|field| field["name"] == "crc").unwrap();
    assert_eq!(crc["ok"], true, "{crc}");
    let text = call("member/snap/db:72", &[]);
    let text = String::from_utf8(text.stdout).unwrap();
    assert!(text.contains("member/snap/db at 0 (4096 bytes): meta"), "{text}");
    assert!(text.contains("checksum = 13153402184293306086  ok"), "{text}");
    for (place, words) in [
        ("member/snap/none", "not found"),
        ("member/snap/db:99999999", "no record or page at offset"),
        ("member/snap/db:x", "invalid offset"),
    ] {
        let error = refusal(&call(place, &[]));
        assert!(error.contains(words), "{error}");
    }
}

/// A directory is read in place and an archive in memory. Both must give the same result.
#[reference::test]
fn a_folder_and_its_archive_say_the_same() {
    let Some(corpus) = corpus() else { return };
    let archive = corpus.join("etcd/B1_lowsnap.tar.gz");
    let folder = scratch("folder-and-archive");
    let file = fs::File::open(&archive).unwrap();
    tar::Archive::new(flate2::read::GzDecoder::new(file)).unpack(&folder).unwrap();
    let call =
        |command: &str, path: &Path| quorarium(&[command, path.to_str().unwrap(), "--json"]).stdout;
    let above = String::from_utf8(call("verify", &folder)).unwrap();
    assert!(above.contains("would start with no data"), "it is not the directory itself: {above}");
    let folder = fs::read_dir(&folder).unwrap().next().unwrap().unwrap().path();
    for command in ["inspect", "get", "hashkv", "verify"] {
        let (ours, theirs) = (call(command, &folder), call(command, &archive));
        assert!(!ours.is_empty() && ours == theirs, "{command}");
    }
}

/// Operators link the log directory to use `--wal-dir` or a separate disk.
#[cfg(unix)]
#[reference::test]
fn a_linked_log_is_read_and_never_written_to() {
    use std::os::unix::fs::symlink;
    let Some(corpus) = corpus() else { return };
    let folder = scratch("linked");
    let file = fs::File::open(corpus.join("etcd/A3_smallseg.tar.gz")).unwrap();
    tar::Archive::new(flate2::read::GzDecoder::new(file)).unpack(&folder).unwrap();
    let (source, fast) = (folder.join("A3_smallseg"), folder.join("fast"));
    let verify = || quorarium(&["verify", source.to_str().unwrap(), "--json"]);
    let before = json(&verify());
    fs::rename(source.join("member/wal"), &fast).unwrap();
    symlink(&fast, source.join("member/wal")).unwrap();
    assert_eq!(json(&verify()), before, "the same as without the link");
    let out = fast.join("new");
    let export = ["export", source.to_str().unwrap(), "--out", out.to_str().unwrap()];
    let error = refusal(&quorarium(&export));
    assert!(error.contains("cannot write inside the input directory"), "{error}");
    fs::remove_file(source.join("member/wal")).unwrap();
    symlink(&source, source.join("member/wal")).unwrap();
    let error = refusal(&verify());
    assert!(
        error.contains("member/wal: symbolic link to one of its parent directories"),
        "{error}"
    );
}

#[cfg(unix)]
#[reference::test]
fn what_no_server_reads_stops_no_command() {
    use std::os::unix::fs::symlink;
    let Some(corpus) = corpus() else { return };
    let folder = scratch("unneeded");
    let file = fs::File::open(corpus.join("etcd/A3_smallseg.tar.gz")).unwrap();
    tar::Archive::new(flate2::read::GzDecoder::new(file)).unpack(&folder).unwrap();
    let source = folder.join("A3_smallseg");
    let hash = || quorarium(&["hashkv", source.to_str().unwrap(), "--json"]);
    let before = json(&hash());
    // Add a server log that exceeds the read limit, a dangling link and a link cycle.
    let log = fs::File::create(source.join("etcd.log")).unwrap();
    log.set_len(archive::TOTAL_BYTES_MAX + 1).unwrap();
    symlink("/nowhere", source.join("old")).unwrap();
    symlink(&source, source.join("member/snap/around")).unwrap();
    let after = hash();
    assert_eq!(serde_json::from_slice::<Value>(&after.stdout).unwrap(), before);
    let told = String::from_utf8(after.stderr).unwrap();
    assert!(told.lines().count() == 2 && told.contains("old: No such file"), "{told}");
    assert!(told.lines().all(|line| line.ends_with(": skipped")), "{told}");
}

/// Every file below a folder, with its bytes.
fn contents(folder: &Path, found: &mut Vec<(PathBuf, Vec<u8>)>) {
    for entry in fs::read_dir(folder).unwrap() {
        let path = entry.unwrap().path();
        if path.is_dir() {
            contents(&path, found);
        } else {
            let bytes = fs::read(&path).unwrap();
            found.push((path, bytes));
        }
    }
    found.sort();
}

#[reference::test]
fn repair_and_export_write_to_a_new_place_and_never_to_the_source() {
    let Some(corpus) = corpus() else { return };
    let folder = scratch("never-to-the-source");
    let file = fs::File::open(corpus.join("etcd/B1_lowsnap.tar.gz"));
    tar::Archive::new(flate2::read::GzDecoder::new(file.unwrap())).unpack(&folder).unwrap();
    let source = fs::read_dir(&folder).unwrap().next().unwrap().unwrap().path();
    let before = {
        let mut before = Vec::new();
        contents(&source, &mut before);
        before
    };
    let call = |command: &str, out: &Path| {
        quorarium(&[command, source.to_str().unwrap(), "--out", out.to_str().unwrap()])
    };
    for command in ["repair", "export"] {
        for inside in [source.join("new"), source.join("member/new"), source.clone()] {
            let error = refusal(&call(command, &inside));
            assert!(error.contains("cannot write inside the input directory"), "{error}");
        }
        let around = folder.join("none/..").join(source.file_name().unwrap()).join("new");
        let error = refusal(&call(command, &around));
        assert!(error.contains("follows a directory that does not exist"), "{error}");
        let out = folder.join(command);
        let output = call(command, &out);
        assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
        let error = refusal(&call(command, &out));
        assert!(error.contains("not empty"), "a place that is taken: {error}");
    }
    let mut after = Vec::new();
    contents(&source, &mut after);
    assert!(after == before, "the source is as it was");
}

#[reference::test]
fn a_database_by_itself_is_repaired_as_a_snapshot_file() {
    let Some(corpus) = corpus() else { return };
    let folder = scratch("alone");
    let mut bytes = fs::read(corpus.join("etcd/D_A1_snapshot.db")).unwrap();
    bytes.truncate(bytes.len() - 32);
    let (source, out) = (folder.join("copied"), folder.join("new.db"));
    fs::write(&source, &bytes).unwrap();
    let hash = |path: &Path| json(&quorarium(&["hashkv", path.to_str().unwrap(), "--json"]));
    let repair = ["repair", source.to_str().unwrap(), "--out", out.to_str().unwrap(), "--json"];
    let report = json(&quorarium(&repair));
    assert_eq!(report["given_up"], serde_json::json!([]), "{report}");
    assert_eq!(hash(&out), hash(&source), "the same keys");
    let found = json(&quorarium(&["inspect", out.to_str().unwrap(), "--json"]));
    assert_eq!(found["kind"], "etcd-snapshot", "with a correct digest");
}

#[test]
fn a_database_of_another_program_is_not_repaired() {
    let folder = scratch("another-program");
    let (source, out) = (folder.join("meta.db"), folder.join("new.db"));
    let mut bytes = Vec::new();
    let mut build = bolt::Build::begin(&mut bytes);
    build.bucket(b"containers").unwrap();
    build.put(b"name", b"value").unwrap();
    build.finish().unwrap();
    fs::write(&source, &bytes).unwrap();
    let repair = ["repair", source.to_str().unwrap(), "--out", out.to_str().unwrap()];
    let error = refusal(&quorarium(&repair));
    assert!(error.contains("only etcd data directories") && !out.exists(), "{error}");
}

#[reference::test]
fn users_and_roles_are_shown_as_not_enforced() {
    let Some(corpus) = corpus() else { return };
    let path = corpus.join("etcd/A1_single.tar.gz");
    let text = String::from_utf8(quorarium(&["inspect", path.to_str().unwrap()]).stdout).unwrap();
    let head = text.lines().find(|line| line.contains("authentication")).unwrap();
    assert!(head.contains("(shown, not enforced)"), "{head}");
    assert!(text.contains("  user ") && text.contains("  role "), "{text}");
}
