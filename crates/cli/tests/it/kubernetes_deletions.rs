//! Checks `objects --deleted` against generated histories, in a database without its WAL. After a compaction, only its
//! free pages have the deleted objects.

use std::collections::BTreeMap;
use std::fmt::Write as _;
use std::fs;

use serde_json::{Value, json};

use crate::directories::{quorarium, scratch};

const LAST_REVISION: u64 = 120;
const COMPACTED: u64 = 100;

/// The name that each revision wrote, and whether it was a deletion.
type Truth = BTreeMap<u64, (u64, bool)>;

/// Each value contains its own revision. Some span several pages.
fn generate(seed: u64) -> (String, Truth) {
    let (mut scenario, mut truth) = ("cluster etcd nodes=1\n".to_owned(), Truth::new());
    let mut random = seed;
    for revision in 2..=LAST_REVISION {
        random = random.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1);
        let (name, size) = ((random >> 33) % 24, (random >> 45) as usize % 3000);
        let exists = truth
            .values()
            .rfind(|(other, _)| *other == name)
            .is_some_and(|(_, is_deletion)| !is_deletion);
        let is_deletion = exists && size % 3 != 0;
        let data = json!({ "revision": revision.to_string(), "filler": format!("{revision:03}").repeat(size) });
        let value = json!({ "apiVersion": "v1", "kind": "ConfigMap", "metadata": { "name": format!("c{name}"), "namespace": "a" }, "data": data });
        let key = format!("/registry/configmaps/a/c{name}");
        let request =
            if is_deletion { format!("del \"{key}\"") } else { format!("put \"{key}\" '{value}'") };
        writeln!(scenario, "{revision}s {request}").unwrap();
        truth.insert(revision, (name, is_deletion));
    }
    writeln!(scenario, "{}s compact {COMPACTED}\n{}s end", LAST_REVISION + 1, LAST_REVISION + 5)
        .unwrap();
    (scenario, truth)
}

#[test]
fn deleted_objects_have_true_values_and_none_is_older_than_the_chosen_revision() {
    let mut from_free_pages = 0;
    for seed in 1..=4 {
        let (folder, (scenario, truth)) = (scratch("generated-deletions"), generate(seed));
        let [file, member, database] =
            ["run.scn", "n1", "n1/member/snap/db"].map(|it| folder.join(it).display().to_string());
        fs::write(&file, scenario).unwrap();
        assert!(
            quorarium(&["run", &file, "--export-node", "n1", "--out", &member]).status.success()
        );
        for since in [0, 60, 90, 110] {
            let listed = quorarium(&[
                "objects",
                &database,
                "--deleted",
                "-o",
                "json",
                "--since-rev",
                &since.to_string(),
            ]);
            for object in serde_json::from_slice::<Value>(&listed.stdout).unwrap()["items"]
                .as_array()
                .unwrap()
            {
                let revision: u64 =
                    object["metadata"]["resourceVersion"].as_str().unwrap().parse().unwrap();
                let (name, data) = (truth[&revision].0, &object["data"]);
                assert_eq!(
                    (&object["metadata"]["name"], &data["revision"]),
                    (&json!(format!("c{name}")), &json!(revision.to_string()))
                );
                assert_eq!(
                    data["filler"].as_str().unwrap().replace(&format!("{revision:03}"), ""),
                    ""
                );
                let (deleted_at, (_, is_deletion)) =
                    truth.iter().rfind(|(_, it)| it.0 == name).unwrap();
                assert!(*is_deletion && *deleted_at > since, "seed {seed}: c{name} since {since}");
                from_free_pages += usize::from(*deleted_at <= COMPACTED);
            }
        }
    }
    assert!(from_free_pages >= 10, "{from_free_pages}");
}
