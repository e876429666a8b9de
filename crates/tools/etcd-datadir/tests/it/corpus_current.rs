//! Compares `verify`, `get` and `repair` with what real etcd 3.6.14 and 3.7.1 did with their directories.

use etcd_datadir::Verdict;

use crate::corpus::{self, number};
use crate::fixtures::listed;
use crate::machine::directory;
use crate::releases::verify;

#[reference::test]
fn current_releases_start_and_serve_as_predicted() {
    let Some(root) = reference::data("corpus/current") else { return };
    let common = ["clean", "compacted", "killed", "upgraded"];
    let cases = common.iter().flat_map(|case| [("3.6.14", *case), ("3.7.1", *case)]);
    for (release, case) in cases.chain([("3.6.14", "upgraded-without-snapshot")]) {
        let folder = root.join(release).join("data");
        let (source, truth) = (corpus::open(&folder, case), corpus::truth(&folder, case));
        let found = verify(&source, release);
        assert!(found.is_clean(), "{release} {case}: {found:?}");
        assert_eq!(found.revision(), Some(number(&truth["revision"])), "{release} {case}");
        // A bump makes `repair` write a new database. It leaves a row without a key.
        let rebuilt = directory(source.repair(None, 1, Vec::new()).unwrap().files);
        for read in [&source, &rebuilt] {
            let count = truth["get_all"]["kvs"].as_array().unwrap().len();
            assert_eq!(
                listed(read, 0).iter().filter(|kv| !kv.key.is_empty()).count(),
                count,
                "{release} {case}"
            );
        }
        for (other, real) in truth["other_releases"].as_object().unwrap() {
            let found = verify(&source, other);
            let place = format!("{release} {case} as {other}: {found:?}");
            assert_eq!(found.verdict != Verdict::Refuses, real["boots"] == true, "{place}");
            assert_eq!(found.revision(), real["revision"].as_i64(), "{place}");
            let reason = found.reason.trim_start_matches("discovery failed: ").replace('"', "\\\"");
            assert!(
                real["boots"] == true || real["errors"].to_string().contains(&reason),
                "{place}"
            );
        }
    }
}
