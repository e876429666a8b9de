//! Tests invariants that must hold for every corpus directory, damaged or not, under each release's startup rules.

use std::fs;

use files::report::{Served, Verdict};
use zookeeper_datadir::{DataDir, diff};

use crate::corpus;

/// Releases that start by different rules.
const RELEASES: [&str; 6] = ["3.8.0", "3.8.4", "3.8.6", "3.9.1", "3.9.3", "3.9.6"];

/// Every recorded directory with its name.
fn directories() -> Vec<(String, DataDir)> {
    let (Some(corpus), Some(reports)) = (corpus::folder(), reference::data("reports-zookeeper"))
    else {
        return Vec::new();
    };
    let mut cases = corpus::cases(&corpus);
    cases.extend(corpus::cases(&corpus.join("d30-corrupt")));
    let cases = cases.into_iter().map(|case| (case.name, DataDir::from_files(case.files).unwrap()));
    let names = fs::read_dir(reports).unwrap().filter_map(|entry| {
        let name = entry.unwrap().file_name().into_string().unwrap();
        name.strip_suffix(".tar.gz").map(str::to_owned)
    });
    let mut reports: Vec<String> = names.collect();
    reports.sort();
    let reports = reports.into_iter().map(|name| {
        let directory = corpus::report(&name).unwrap();
        (name, directory)
    });
    cases.chain(reports).collect()
}

#[test]
#[ignore = "long tier: slow"]
fn repair_keeps_whatever_the_untouched_server_keeps_and_advice_to_repair_can_be_followed() {
    for (name, directory) in directories() {
        for release in RELEASES {
            let release = Some(release.parse().unwrap());
            let found = directory.verify(release);
            let repaired = directory.repair(release);
            let place = format!("{name}, {release:?}: {found:#?}");
            let remedy = found.advice.as_ref().map_or("", |advice| &advice.remedy);
            if found.verdict == Verdict::Boots || remedy.contains("`repair`") {
                let repaired = repaired.unwrap_or_else(|error| panic!("{error}: {place}"));
                let served = Some(Served::Transaction(repaired.served));
                let kept = |served| match served {
                    Some(Served::Transaction(zxid)) => zxid.0,
                    _ => 0,
                };
                assert!(kept(served) >= kept(found.served), "{:?}: {place}", repaired.served);
            }
        }
    }
}

#[reference::test]
fn the_tree_is_the_same_without_the_files_that_may_be_deleted() {
    for (name, directory) in directories() {
        let purgeable = directory.inspect().purgeable;
        let kept = directory.files().iter().filter(|file| !purgeable.contains(&file.path));
        let kept = DataDir::from_files(kept.cloned()).unwrap();
        match (directory.state(), kept.state()) {
            (Ok(before), Ok(after)) => {
                let differences = diff(&before.database.tree, &after.database.tree).count();
                assert_eq!(differences, 0, "{name}: {purgeable:?}");
                assert_eq!(before.database.last_processed, after.database.last_processed);
            }
            (before, _) => assert_eq!(purgeable, Vec::<String>::new(), "{name}: {before:?}"),
        }
    }
}
