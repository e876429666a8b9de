//! The commands for Kubernetes data, on files that a real API server wrote. The expected values are in the index of the
//! reference data.

use std::fs;
use std::path::Path;

use serde_json::Value;

use crate::directories::{json, quorarium, refusal, scratch};

/// Returns the path of a sample, which may continue inside an archive.
fn sample(name: &str) -> Option<String> {
    Some(format!("{}/{name}", reference::data("reports3")?.display()))
}

/// Runs a command on a path. Returns the exit code and standard output, with single spaces between columns.
fn run(command: &str, path: &str, more: &str) -> (i32, String) {
    let output =
        quorarium(&[command, path].into_iter().chain(more.split_whitespace()).collect::<Vec<_>>());
    let printed = String::from_utf8_lossy(&output.stdout);
    let lines =
        printed.lines().map(|line| line.split_whitespace().collect::<Vec<_>>().join(" ") + "\n");
    (output.status.code().unwrap(), lines.collect())
}

fn text(command: &str, path: &str, more: &str) -> String {
    let (code, printed) = run(command, path, more);
    assert_eq!(code, 0, "{command} {more}: {printed}");
    printed
}

#[reference::test]
fn get_decodes_one_value_or_writes_its_exact_bytes() {
    let (Some(monday), Some(answer)) = (sample("monday.db.gz"), sample("monday.deployment.json"))
    else {
        return;
    };
    let key = "/registry/deployments/shop/web";
    let answer: Value = serde_json::from_slice(&fs::read(answer).unwrap()).unwrap();
    assert_eq!(json(&quorarium(&["get", &monday, key, "-o", "json"])), answer);
    let raw = quorarium(&["get", &monday, key, "--raw"]).stdout;
    assert_eq!(
        [&raw[..], b"\n"].concat(),
        quorarium(&["get", &monday, key, "--print-value-only"]).stdout
    );
    assert!(
        refusal(&quorarium(&["get", &monday, "/registry/", "--prefix", "--raw"]))
            .contains("exactly one KEY")
    );
    assert!(
        refusal(&quorarium(&["get", &monday, "/none", "-o", "yaml"]))
            .contains("key /none not found")
    );
}

#[reference::test]
fn objects_are_selected_and_listed_as_by_kubectl() {
    let Some(tuesday) = sample("tuesday.db.gz") else { return };
    assert_eq!(
        text("objects", &tuesday, "deploy,svc -n shop -o name"),
        "deployment.apps/web\nservice/web\n"
    );
    for same in ["deploy/web svc/web", "deploy,svc web", "all -n shop"] {
        let names = text("objects", &tuesday, &format!("{same} -o name"))
            .replace("pod/web-0\npod/web-1\npod/web-2\n", "");
        assert_eq!(names, "deployment.apps/web\nservice/web\n", "{same}");
    }
    assert!(
        refusal(&quorarium(&["objects", &tuesday, "deploy", "web", "shop"]))
            .contains("deploy \"shop\" not found")
    );
    assert_eq!(text("objects", &tuesday, "nodes -n shop -o name").lines().count(), 1);
    assert!(text("objects", &tuesday, "deployment/web -o yaml").contains("\nreplicas: 5\n"));
    assert!(
        text("objects", &tuesday, "deployment web -o yaml --rev 428").contains("\nreplicas: 3\n")
    );
    let list = json(&quorarium(&["objects", &tuesday, "pods", "-o", "json"]));
    assert_eq!((&list["kind"], list["items"].as_array().unwrap().len()), (&"List".into(), 5));
    assert_eq!(list["items"][0]["metadata"].get("managedFields"), None);
    assert_eq!(
        json(&quorarium(&["objects", &tuesday, "cronjobs", "-o", "json"]))["items"],
        Value::Array(Vec::new())
    );
    assert!(
        refusal(&quorarium(&["objects", &tuesday, "podz"])).contains("no objects of type \"podz\"")
    );
    assert!(
        refusal(&quorarium(&["objects", &tuesday, "cm", "price-list"])).contains("add --deleted")
    );
    assert!(
        refusal(&quorarium(&["objects", &tuesday, "--rev", "5"])).contains("has been compacted")
    );
}

#[reference::test]
fn a_secret_is_printed_only_when_it_is_selected_by_name() {
    let (Some(monday), Some(later)) =
        (sample("monday.db.gz"), sample("secrets-under-two-keys.db.gz"))
    else {
        return;
    };
    let named = json(&quorarium(&["objects", &monday, "secret", "db-login", "-o", "json"]));
    let word = named["data"]["word"].as_str().unwrap();
    assert_ne!(word, kubernetes::HIDDEN);
    for (command, more) in
        [("objects", "-o yaml"), ("objects", "secrets -o json"), ("objects", "secrets --for-apply")]
    {
        assert!(!run(command, &monday, more).1.contains(word), "{more}");
    }
    assert_eq!(run("objects", &monday, "secrets --for-apply").0, 1);
    let diff = run("diff", &monday, &later).1;
    assert!(
        diff.contains("(Secret in clear text) -> (encrypted with secretbox, key2)")
            && !diff.contains(word)
    );
    let summary = text("inspect", &later, "");
    assert!(
        summary.contains("\naescbc, key1 1 Secret (shop/mail-login); 1 old revision\n"),
        "{summary}"
    );
    assert!(
        summary
            .contains("\nclear text in old revisions 2 Secrets (shop/db-login, shop/mail-login)\n"),
        "{summary}"
    );
}

#[reference::test]
fn a_deleted_object_is_recovered_from_a_purged_log() {
    let Some(member) = sample("deleted-object-only-in-the-log.tar.gz") else { return };
    let key = "/registry/configmaps/shop/price-list";
    assert!(
        text("objects", &member, "cm --deleted")
            .contains("\nshop price-list 431 459 WAL entry 445 ")
    );
    let manifest = text("objects", &member, "cm price-list --deleted --for-apply");
    assert!(manifest.contains("second-price-0.55") && !manifest.contains("uid"), "{manifest}");
    assert!(text("get", &member, &format!("{key} --rev 458")).contains("second-price-0.55"));
    assert_eq!(text("get", &member, &format!("{key} --rev 459")), "");
    assert!(
        refusal(&quorarium(&["get", &member, key, "--rev", "429"])).contains("has been compacted")
    );
    let history = text("history", &member, key);
    assert!(history.contains("\n431 put WAL entry 445 kubectl-edit 2026-12-26T02:46:29Z data.apple\n459 delete WAL entry 473\n"));
}

#[reference::test]
fn diff_lists_keys_and_the_fields_of_objects() {
    let (Some(monday), Some(tuesday)) = (sample("monday.db.gz"), sample("tuesday.db.gz")) else {
        return;
    };
    let (code, printed) = run("diff", &monday, &tuesday);
    assert_eq!(code, 1);
    assert!(
        printed.contains("\n- /registry/services/specs/blog/press\n")
            && printed.contains("\nspec.replicas: 3 -> 5\n")
    );
    assert!(
        printed.ends_with("(revision 467): 0 added, 5 removed, 4 changed, 218 unchanged\n"),
        "{printed}"
    );
    assert!(
        run("diff", &tuesday, "--rev 428 --other-rev 429")
            .1
            .contains("0 added, 0 removed, 1 changed")
    );
    assert_eq!(run("diff", &monday, &monday).0, 0);
}

#[reference::test]
fn verify_finds_the_member_that_was_restored_from_an_older_backup() {
    let Some(members) = sample("members-differ.tar.gz") else { return };
    let (code, printed) = run("verify", &members, "--json");
    let report: Value = serde_json::from_str(&printed).unwrap();
    let pairs: Vec<String> = report["conflicts"]
        .as_array()
        .unwrap()
        .iter()
        .map(|one| one["members"].to_string())
        .collect();
    assert_eq!((code, &report["best"]), (1, &"cp1".into()));
    assert_eq!(pairs, [r#"["cp1","cp3"]"#, r#"["cp2","cp3"]"#]);
    let keys = run("diff", &format!("{members}/cp2"), &format!("{members}/cp3")).1;
    let marked = keys
        .lines()
        .filter(|line| line.contains("/registry/"))
        .map(|line| line.replace("/registry/deployments/shop/", ""));
    assert_eq!(
        marked.collect::<Vec<_>>(),
        ["+ item-3", "~ item-4", "- only-in-the-later-backup", "~ web"]
    );
}

#[test]
fn members_that_are_only_behind_agree_and_a_lost_quorum_leads_to_export() {
    let folder = scratch("members-behind");
    let (scenario, out) = (folder.join("behind.scn"), folder.join("members"));
    fs::write(&scenario, "cluster etcd nodes=3\n1s put a 1\n2s stop n1\n5s put a 2\n6s end\n")
        .unwrap();
    let members = out.to_str().unwrap();
    text("run", scenario.to_str().unwrap(), &format!("--export-node all --out {members}"));
    let healthy = text("verify", members, "");
    assert!(
        healthy.contains("\nn1 2 starts")
            && healthy.contains("the members agree")
            && healthy.contains("revision): n2\n"),
        "{healthy}"
    );
    assert!(!healthy.contains("quorarium export"));
    for member in ["n2", "n3"] {
        let segment = out.join(member).join("member/wal/0000000000000000-0000000000000000.wal");
        let mut file = fs::OpenOptions::new().write(true).open(segment).unwrap();
        std::io::Write::write_all(&mut file, &[0x55; 200]).unwrap();
    }
    let (code, damaged) = run("verify", members, "");
    assert!(code == 1 && damaged.contains(&format!("quorarium export {members}/n1 ")), "{damaged}");
}

#[reference::test]
fn an_undecodable_object_is_named_and_can_be_left_out_of_an_export() {
    let Some(damaged) = sample("pod-that-cannot-be-decoded.db.gz") else { return };
    let key = "/registry/pods/shop/web-1";
    assert!(text("verify", &damaged, "").contains("WARNING: Pod shop/web-1 cannot be decoded"));
    let (code, others) = run("objects", &damaged, "pods -n shop -o yaml");
    assert_eq!((code, others.matches("\nkind: Pod\n").count()), (1, 2));
    let out = scratch("without-keys").join("fixed.db");
    let out = out.to_str().unwrap();
    let typo = quorarium(&[
        "export",
        &damaged,
        "--as",
        "etcd-snapshot",
        "--out",
        out,
        "--without",
        "/registry/pod",
    ]);
    assert!(refusal(&typo).contains("no key matches /registry/pod") && !Path::new(out).exists());
    text(
        "export",
        &damaged,
        &format!(
            "--as etcd-snapshot --out {out} --without {key} --without-prefix /registry/events/"
        ),
    );
    assert!(!text("verify", out, "").contains("WARNING"));
    assert!(run("diff", &damaged, out).1.contains(": 0 added, 13 removed, 0 changed"));
    assert!(!text("history", out, key).contains("put"));
}

#[reference::test]
fn export_applies_gardeners_deltas_up_to_the_first_that_is_missing_or_damaged() {
    let Some(archive) = sample("gardener-deltas-ignored.tar.gz") else { return };
    let folder = scratch("gardener");
    let export = |source: &str, name: &str| {
        let out = folder.join(name).display().to_string();
        let report =
            json(&quorarium(&["export", source, "--as", "etcd-snapshot", "--out", &out, "--json"]));
        (
            report["revision"].as_i64().unwrap(),
            text("get", &out, "--count-only"),
            report["given_up"].to_string(),
        )
    };
    let (backup, complete) = (folder.join("backup/v2"), (23, "22\n".to_owned(), "[]".to_owned()));
    tar::Archive::new(flate2::read::GzDecoder::new(fs::File::open(&archive).unwrap()))
        .unpack(&folder)
        .unwrap();
    let full = "backup/v2/Full-00000000-00000011-1790000000.gz";
    let sources = [
        archive.clone(),
        format!("{archive}/{full}"),
        backup.display().to_string(),
        folder.join(full).display().to_string(),
    ];
    for (number, source) in sources.iter().enumerate() {
        assert_eq!(export(source, &format!("{number}.db")), complete, "{source}");
    }
    let middle = backup.join("Incr-00000016-00000019-1790000120.gz");
    fs::copy(
        backup.join("Incr-00000012-00000015-1790000060.gz"),
        backup.join("Incr-00000012-00000016-1790000061.gz"),
    )
    .unwrap();
    assert_eq!(export(&sources[2], "overlap.db"), complete);
    fs::write(&middle, [b' '; 40]).unwrap();
    let (revision, _, lost) = export(&sources[2], "damaged.db");
    assert!(
        revision == 15 && lost.contains("revisions 16 to 23") && lost.contains("SHA-256"),
        "{lost}"
    );
    fs::remove_file(&middle).unwrap();
    assert!(export(&sources[2], "missing.db").2.contains("it continues at revision 20"));
}

#[test]
fn kinds_managers_and_fields_cannot_control_the_terminal() {
    let folder = scratch("hostile-objects");
    let (scenario, out) = (folder.join("names.scn"), folder.join("n1").display().to_string());
    let put = |size: u8| {
        let metadata = r#"{"name":"ab","managedFields":[{"manager":"\u001b]0;\nb"}]}"#;
        let value = format!(
            r#"{{"apiVersion":"a.test/v1","kind":"J\u009b","metadata":{metadata},"\u001b":{size}}}"#
        );
        format!("{size}s put \"/r/a.test/js/ab\" '{value}'\n")
    };
    fs::write(&scenario, format!("cluster etcd nodes=1\n{}{}3s end\n", put(1), put(2))).unwrap();
    text("run", scenario.to_str().unwrap(), &format!("--export-node n1 --out {out}"));
    let key = "/r/a.test/js/ab";
    let commands: [&[&str]; 6] = [
        &["objects", "-o", "wide"],
        &["objects", "-o", "name"],
        &["objects", "-o", "yaml"],
        &["history", key],
        &["diff", "--rev", "2"],
        &["inspect"],
    ];
    for command in commands {
        let printed =
            String::from_utf8(quorarium(&[&command[..1], &[&out], &command[1..]].concat()).stdout)
                .unwrap();
        assert!(
            printed.contains('\\')
                && !printed.contains(['\x1b', '\u{9b}'])
                && !printed.contains("\nb"),
            "{printed}"
        );
    }
}

#[test]
fn a_changed_secret_is_shown_only_with_show_secrets_or_by_its_key() {
    let folder = scratch("changed-secret");
    let (scenario, out) = (folder.join("secret.scn"), folder.join("n1").display().to_string());
    let key = "/registry/secrets/shop/login";
    let put = |time: u8, word: &str| {
        let head =
            r#""apiVersion":"v1","kind":"Secret","metadata":{"name":"login","namespace":"shop"}"#;
        format!("{time}s put {key} '{{{head},\"data\":{{\"word\":\"{word}\"}}}}'\n")
    };
    fs::write(
        &scenario,
        format!("cluster etcd nodes=1\n{}{}3s end\n", put(1, "b2xk"), put(2, "bmV3")),
    )
    .unwrap();
    text("run", scenario.to_str().unwrap(), &format!("--export-node n1 --out {out}"));
    assert!(run("diff", &out, "--rev 2").1.contains("\ndata.word: (hidden) -> (hidden)\n"));
    assert!(!run("diff", &out, "--rev 2 --json").1.contains("bmV3"));
    assert!(
        run("diff", &out, "--rev 2 --show-secrets")
            .1
            .contains("\ndata.word: \"b2xk\" -> \"bmV3\"\n")
    );
    assert!(!text("history", &out, key).contains("bmV3"));
    let documents = text("history", &out, &format!("{key} -o yaml"));
    for (revision, word) in [(2, "b2xk"), (3, "bmV3")] {
        let start = format!(
            "---\n# revision {revision}: put, from database\napiVersion: v1\ndata:\nword: {word}\n"
        );
        assert!(documents.contains(&start), "{documents}");
    }
}
