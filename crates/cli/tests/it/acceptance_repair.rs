//! Damages directories that real etcd 3.4 wrote, and starts real etcd from their repair.

use std::fs;
use std::path::{Path, PathBuf};

use crate::directories::report_of_files;
use crate::real::{self, Server, compare, ours, quorarium, scratch};

fn only_segment(data: &Path) -> PathBuf {
    let files = fs::read_dir(data.join("member/wal")).unwrap().map(|entry| entry.unwrap().path());
    files.into_iter().find(|path| path.extension().is_some_and(|it| it == "wal")).unwrap()
}

fn change(path: &Path, change: impl FnOnce(&mut [u8])) {
    let mut bytes = fs::read(path).unwrap();
    change(&mut bytes);
    fs::write(path, bytes).unwrap();
}

/// Starts a server on `data`. If it asks for a password, its files are exported without the users, and served again.
fn readable_server(program: &str, data: &Path) -> Server {
    let mut server = Server::launch(program, data, "n1", &[]);
    server.wait();
    if server.try_ctl(&["get", "key"]).status.success() {
        return server;
    }
    server.stop();
    let open = data.with_file_name("open");
    ours(&[
        "export",
        data.to_str().unwrap(),
        "--out",
        open.to_str().unwrap(),
        "--without-auth",
        "--json",
    ]);
    readable_server(program, &open)
}

fn repair(data: &Path, out: &Path) -> serde_json::Value {
    let [data, out] = [data, out].map(|path| path.to_str().unwrap());
    report_of_files(&quorarium(&["repair", data, "--out", out, "--json"]))
}

/// Repairs `data` twice, because a server changes its copy. Returns the copy that stays as it is, and the server.
fn repair_and_start(data: &Path) -> (String, Server) {
    let [kept, booted] = ["kept", "booted"].map(|name| data.with_file_name(name));
    for out in [&kept, &booted] {
        repair(data, out);
    }
    (kept.to_str().unwrap().to_owned(), Server::start(&booted))
}

#[test]
#[ignore = "long tier: needs a real etcd"]
fn repair_of_a_wal_hole_keeps_the_values_of_a_repeated_deployment() {
    if !real::has_programs() {
        return;
    }
    let data = scratch("redeployed").join("data");
    let server = Server::launch("etcd", &data, "n1", &[]);
    for (round, color) in ["blue", "green", "blue"].into_iter().enumerate() {
        for number in 1..=20 {
            server.ctl(&["put", &format!("cfg/{number}"), &format!("{color}-{number}")]);
        }
        if round == 1 {
            server.ctl(&["compact", "41"]);
        }
    }
    server.ctl(&["put", "orders/1", "paid"]);
    let before = server.ctl(&["get", "", "--from-key"]);
    server.stop();
    change(&only_segment(&data), |bytes| bytes[9 * 512..10 * 512].fill(0));
    let (kept, server) = repair_and_start(&data);
    assert_eq!(server.ctl(&["get", "", "--from-key"])["kvs"], before["kvs"]);
    compare("redeployed", &server, &kept);
}

#[test]
#[ignore = "long tier: needs a real etcd"]
fn repair_records_a_gap_that_real_etcd_keeps_and_verify_accepts() {
    if !real::has_programs() {
        return;
    }
    let data = scratch("known-flaws").join("data");
    let value = |number: usize| format!("value-{number:02}{}", ".".repeat(500));
    let server = Server::launch("etcd", &data, "n1", &[]);
    (0..40).for_each(|number| _ = server.ctl(&["put", "hot", &value(number)]));
    server.stop();
    fs::remove_file(only_segment(&data)).unwrap();
    change(&data.join("member/snap/db"), |bytes| {
        let has_it = |page: &&mut [u8]| page.windows(8).any(|at| at == b"value-20");
        bytes.chunks_mut(4096).filter(has_it).for_each(|page| page.fill(0));
    });
    let (kept, server) = repair_and_start(&data);
    compare("known flaws", &server, &kept);
    (40..45).for_each(|number| _ = server.ctl(&["put", "hot", &value(number)]));
    server.stop();
    let found = quorarium(&["verify", data.with_file_name("booted").to_str().unwrap()]);
    let text = String::from_utf8(found.stdout).unwrap();
    assert!(
        found.status.success() && text.contains("could not restore the whole history"),
        "{text}"
    );
}

#[test]
#[ignore = "long tier: needs a real etcd"]
fn repair_after_a_power_failure_gives_real_etcd_its_keys() {
    let (Some(folder), Some(etcd)) = (reference::data("reports5"), reference::Etcd::v3_5()) else {
        return;
    };
    for (name, keys, revision, hash) in [
        ("old-root-page", 96, 635, Some(2_596_361_313_u32)),
        ("old-root-page-restarted", 96, 635, None),
        ("old-branch-page", 309, 495, Some(1_617_605_138)),
        ("old-leaf-page", 309, 475, Some(1_681_174_835)),
        ("old-pages-complete-wal", 86, 418, Some(2_366_649_332)),
        ("old-pages-after-restore", 87, 431, None),
        ("old-root-page-harmless", 309, 485, Some(3_180_692_929)),
        ("zeroed-page", 309, 471, Some(1_166_838_855)),
        ("truncated-database", 95, 616, None),
    ] {
        let (input, data) = (folder.join(format!("{name}.tar.gz")), scratch(name).join("data"));
        let report = repair(&input, &data);
        assert!(report["done"].to_string().contains(&format!("kept {keys} keys")), "{report}");
        let server = readable_server(etcd.program, &data);
        let range = server.ctl(&["get", "", "--from-key"]);
        assert_eq!(range["kvs"].as_array().unwrap().len(), keys, "{name}");
        assert_eq!(range["header"]["revision"], revision, "{name}");
        let theirs = &server.ctl(&["endpoint", "hashkv"])[0]["HashKV"]["hash"];
        assert!(hash.is_none_or(|hash| *theirs == hash), "{name}: {theirs}");
    }
}
