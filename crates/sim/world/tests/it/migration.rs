//! Tests the migration of an edit that release 0.9.0 has stored, whose original outcomes are words.

use phrase::Phrase;
use serde_json::{Value, json};
use sim::base::SECOND_NS;
use sim_tools::steps::{Commentary, Migration};

/// Migrates an edit of some step and a write, and returns their original outcomes in their stored form.
fn migrated(cluster: &str, other_step: &str) -> Vec<Value> {
    let step = |command: &str, was: Value| {
        let version = json!({"commands": [[0, command]], "is_left_out": false});
        json!({
            "now": version, "original": version, "gap_ns": 2 * SECOND_NS, "was": was, "is_stage_gone": false,
        })
    };
    let words = json!({"Words": Phrase::from("OK".to_owned())});
    let mut stored = json!(Commentary::default());
    stored["templates"] = json!([step(other_step, json!("Open")), step("put a 1", words)]);
    stored["original_cluster"] = json!(cluster);
    let mut commentary: Commentary = serde_json::from_value(stored).unwrap();
    assert!(commentary.needs_migration(), "it has words");
    let mut migration = Migration::new(&commentary);
    while !migration.advance() {}
    migration.finish(&mut commentary);
    assert!(!commentary.needs_migration(), "it must not be replayed at every opening");
    let templates = json!(commentary)["templates"].take();
    templates.as_array().unwrap().iter().map(|template| template["was"].clone()).collect()
}

#[test]
fn only_the_words_of_an_original_that_cannot_be_replayed_are_lost() {
    let replayed = migrated("cluster etcd nodes=1", "get a");
    let [open, write] = &replayed[..] else { panic!("{replayed:?}") };
    assert!(open == "Open" && write.get("Outcome").is_some(), "{replayed:?}");
    assert_eq!(migrated("cluster etcd nodes=0", "get a"), ["Open", "Lost"]);
    assert_eq!(migrated("cluster etcd nodes=1", "crash n2"), ["Open", "Lost"]);
}

#[test]
fn the_words_of_an_original_that_outgrows_a_copy_are_lost() {
    let load = "load put key=k/{0..999} value=1MB rate=200/s count=300";
    assert_eq!(migrated("cluster etcd nodes=1", load), ["Open", "Lost"]);
}
