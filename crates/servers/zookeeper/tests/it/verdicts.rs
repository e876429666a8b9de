//! Tests that `verify` predicts what the real server did.

use files::report::{Served, Verdict};
use serde_json::Value;
use zookeeper::Zxid;
use zookeeper_datadir::DataDir;

use crate::corpus;

#[reference::test]
fn a_damaged_directory_gets_the_verdict_of_the_real_server_and_the_place() {
    let Some(folder) = corpus::folder() else { return };
    let report = std::fs::read(folder.join("d30-corrupt/report.json")).unwrap();
    let report: Vec<Value> = serde_json::from_slice(&report).unwrap();
    let cases = corpus::cases(&folder.join("d30-corrupt"));
    assert_eq!(cases.len(), report.len(), "each case has a report");
    for (case, theirs) in cases.iter().zip(&report) {
        let name = &case.name;
        let found = DataDir::from_files(case.files.clone()).unwrap().verify(None);
        let (info, theirs) = (&theirs["info"], &theirs["zk"]);
        if theirs["result"] == "ok" {
            let served = theirs["lastProcessedZxid"].as_str().and_then(Zxid::from_hex);
            assert_eq!(found.verdict, Verdict::Boots, "{name}");
            assert!(found.lost.is_empty() || found.advice.is_some(), "{name}");
            assert_eq!(found.served, served.map(Served::Transaction), "{name}");
        } else {
            assert_eq!(found.verdict, Verdict::Refuses, "{name}");
            let message = found.reason.replace("version-2", "corpus-build/tcopy/data/version-2");
            assert_eq!(theirs["error"], message, "{name}");
            assert!(found.advice.is_some(), "{name}");
        }
        if let (Some(log), Some(offset)) = (info["log"].as_str(), info["offset"].as_u64()) {
            // For damage after the last transaction, the report names that transaction.
            let is_after = ["c28", "c29"].iter().any(|one| name.starts_with(one));
            let offset = offset + if is_after { info["len"].as_u64().unwrap() } else { 0 };
            let is_place = |file: &str, at: u64| file.ends_with(log) && at == offset;
            let is_named = found.damage.iter().any(|damage| is_place(&damage.file, damage.offset));
            assert!(is_named, "{name}: {log} {offset}: {found:#?}");
        }
    }
}

#[reference::test]
fn an_undamaged_directory_is_clean() {
    let Some(folder) = corpus::folder() else { return };
    for case in corpus::cases(&folder) {
        let found = DataDir::from_files(case.files.clone()).unwrap().verify(None);
        let name = &case.name;
        assert!(found.is_clean(), "{name}: {found:#?}");
    }
}
