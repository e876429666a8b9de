//! Runs all available upstream data-driven tests, and this project's additional cases.
use std::path::Path;

#[test]
fn upstream_s_cases_pass_word_for_word() {
    let Some(folder) = reference::data("raft-conformance") else { return };
    let report = conformance::run_dir(&folder).unwrap();
    assert_eq!(report.failed, 0, "{report}");
    assert!(report.passed > 0 && report.skipped.is_empty(), "all kinds of cases: {report}");
}

#[test]
fn our_own_cases_pass_word_for_word() {
    let report =
        conformance::run_interactions(&Path::new(env!("CARGO_MANIFEST_DIR")).join("cases"));
    assert_eq!(report.failed, 0, "{report}");
    assert!(report.passed > 0, "there are cases of our own");
}
