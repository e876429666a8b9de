//! Runs all available upstream data-driven tests, and this project's additional cases.
use std::fs;
use std::path::Path;

/// The reference data has only a part of upstream's cases.
const REFERENCE_CASES: usize = 506;

#[reference::test]
fn upstream_s_cases_pass_word_for_word() {
    let Some(folder) = reference::data("raft-conformance") else { return };
    let report = conformance::run_dir(&folder).unwrap();
    assert_eq!(report.failed, 0, "{report}");
    assert!(report.skipped.is_empty(), "all kinds of cases: {report}");
    assert_eq!(report.passed, REFERENCE_CASES, "every case ran");
}

#[test]
fn a_checkout_has_its_cases_in_testdata_folders() {
    let checkout = Path::new(env!("CARGO_TARGET_TMPDIR")).join("raft-checkout");
    for (folder, case) in [
        ("testdata", "log-level none\n----\nok\n"),
        ("quorum/testdata", "vote cfg=(1) votes=(y)\n----\nVoteWon\n"),
        ("confchange/testdata", "leave-joint\n----\ncan't leave a non-joint config\n"),
    ] {
        fs::create_dir_all(checkout.join(folder)).unwrap();
        fs::write(checkout.join(folder).join("case.txt"), case).unwrap();
    }
    assert_eq!(conformance::run_dir(&checkout).unwrap().to_string(), "3 passed, 0 failed");
}

#[test]
fn our_own_cases_pass_word_for_word() {
    let report =
        conformance::run_interactions(&Path::new(env!("CARGO_MANIFEST_DIR")).join("cases"));
    assert_eq!(report.failed, 0, "{report}");
    assert!(report.passed > 0, "there are cases of our own");
}
