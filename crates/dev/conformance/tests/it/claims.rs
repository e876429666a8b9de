//! Checks that each unit test of etcd-io/raft has a test with the same name in `crates/raft`, in snake case.
//!
//! The reference data lists upstream's tests.
//!
//! | Upstream's file | Our tests, in `crates/raft` |
//! |---|---|
//! | `raft_test`, `raft_snap_test`, `raft_flow_control_test` | `tests/it/claims_*.rs`, by topic |
//! | `raft_paper_test` | `claims_paper.rs`, and `claims_replication.rs` for sections 5.3 and 5.4 |
//! | `rawnode_test`, `node_test` | `claims_raw_node.rs`, `claims_membership.rs` |
//! | `storage_test` | `claims_storage.rs` |
//! | `log_test`, `log_unstable_test` | `src/log_tests.rs`, `src/unstable_tests.rs` |

use std::collections::BTreeSet;
use std::fs;
use std::path::Path;

/// The upstream tests that do not apply.
const NOT_APPLICABLE: [&str; 2] = [
    // It cancels a call that blocks on a channel. No call blocks in this crate.
    "TestNodeStepUnblock",
    // It stops a node's goroutine. In this crate, a node stops when it is dropped.
    "TestNodeStop",
];

fn workspace() -> &'static Path {
    Path::new(concat!(env!("CARGO_MANIFEST_DIR"), "/../../.."))
}

/// The names of all tests below a folder.
fn tests_below(folder: &Path) -> BTreeSet<String> {
    let mut names = BTreeSet::new();
    for entry in fs::read_dir(folder).unwrap() {
        let path = entry.unwrap().path();
        if path.is_dir() {
            names.append(&mut tests_below(&path));
        } else if path.extension().is_some_and(|extension| extension == "rs") {
            let text = fs::read_to_string(&path).unwrap();
            let after_mark = text.split("#[test]").skip(1);
            let name = |rest: &str| rest.split_once("fn ")?.1.split('(').next().map(str::to_owned);
            names.extend(after_mark.filter_map(name));
        }
    }
    names
}

/// `TestMsgAppResp` as `msg_app_resp`; a row of capitals is one word.
fn in_snake_case(claim: &str) -> String {
    let letters: Vec<char> = claim.trim_start_matches("Test").chars().collect();
    let mut name = String::new();
    for (at, letter) in letters.iter().enumerate() {
        let follows_lower = at > 0 && !letters[at - 1].is_ascii_uppercase();
        let before_lower = letters.get(at + 1).is_some_and(char::is_ascii_lowercase);
        if at > 0 && letter.is_ascii_uppercase() && (follows_lower || before_lower) {
            name.push('_');
        }
        name.push(letter.to_ascii_lowercase());
    }
    name
}

/// Words of a text that only have these characters.
fn words(text: &str, of: fn(char) -> bool) -> impl Iterator<Item = &str> {
    text.split(move |letter| !of(letter)).filter(|word| !word.is_empty())
}

fn is_of_name(letter: char) -> bool {
    letter.is_ascii_alphanumeric() || letter == '_'
}

#[reference::test]
fn every_claim_that_applies_has_a_test_of_its_name() {
    let Some(file) = reference::data("raft-conformance/unit-claims.md") else { return };
    let text = fs::read_to_string(file).unwrap();
    let tests = tests_below(&workspace().join("crates/raft"));
    let claims: BTreeSet<&str> = words(&text, is_of_name)
        .filter(|word| word.starts_with("Test") && word.len() > "Test".len())
        .collect();
    let unproved: Vec<&str> = claims
        .iter()
        .copied()
        .filter(|claim| !tests.contains(&in_snake_case(claim)))
        .filter(|claim| !NOT_APPLICABLE.contains(claim))
        .collect();
    assert_eq!(unproved, [""; 0], "add a test of this name, or list it in NOT_APPLICABLE");
    assert!(claims.len() > 200, "the list was read: {}", claims.len());
}
