//! Counts the exact repairs of a test, so that a `repair` that refuses or gets worse cannot pass it.

/// Whether the repair of a case is exact, or the rule that the case violates.
pub(super) type Outcome = Result<bool, String>;

/// The outcomes of cases that violate no rule.
pub(super) struct Tally {
    pub(super) cases: usize,
    exact: usize,
}

impl Tally {
    /// Fails if a case violates a rule.
    #[track_caller]
    pub(super) fn of(outcomes: impl IntoIterator<Item = Outcome>) -> Tally {
        let outcomes = Vec::from_iter(outcomes);
        let (cases, exact) =
            (outcomes.len(), outcomes.iter().filter(|it| **it == Ok(true)).count());
        let failures: Vec<String> = outcomes.into_iter().filter_map(Result::err).collect();
        assert!(
            failures.is_empty(),
            "{} of {cases} cases failed:\n{}",
            failures.len(),
            failures.join("\n")
        );
        Tally { cases, exact }
    }

    /// Requires a percentage of exact repairs for the seeds of each tier. Each is two points below the measured share.
    /// Other `SEEDS` have other shares, which `--nocapture` prints.
    #[track_caller]
    pub(super) fn assert_exact(&self, short: usize, long: usize) {
        let (percent, least) =
            (100 * self.exact / self.cases.max(1), reference::by_tier(short, long));
        println!("{percent}% of {} repairs are exact", self.cases);
        assert!(percent >= least || std::env::var_os("SEEDS").is_some(), "expected {least}%");
    }
}
