//! A terminal on a new host, for tests.

use regex_lite::Regex;
use sim::scenario::{MILLISECOND_NS, SECOND_NS};
use sim::{Scenario, World};
use terminal::{Output, Stream, Terminal};

/// Three members and a spare machine.
const USUAL_CLUSTER: &str = "cluster etcd nodes=4 members=3 seed=1 version=3.5.30";

pub(crate) struct Session {
    pub(crate) world: World,
    pub(crate) terminal: Terminal,
}

impl Session {
    pub(crate) fn of(scenario: &str) -> Session {
        let mut world =
            World::of_scenario(&Scenario::parse(scenario).expect("the scenario is valid"));
        world.keep_logs();
        world.run_until(4 * SECOND_NS);
        Session { terminal: Terminal::new(&world, false).expect("it is an etcd cluster"), world }
    }

    /// Three members are running, and n1 leads.
    pub(crate) fn healthy() -> Session {
        let mut session = Session::of(&format!("{USUAL_CLUSTER}\n3s move-leader n1"));
        session.ok("sleep 5");
        session
    }

    /// No server has run yet.
    pub(crate) fn empty() -> Session {
        Session::empty_of("3.5.30")
    }

    pub(crate) fn empty_of(version: &str) -> Session {
        let cluster = USUAL_CLUSTER.replace("3.5.30", version);
        let mut session = Session::of(&format!("{cluster}\n0s kill all"));
        session.ok("rm -rf n1.etcd n2.etcd n3.etcd n1.log n2.log n3.log");
        session
    }

    pub(crate) fn run(&mut self, line: &str) -> Output {
        let mut output = self.terminal.run(&mut self.world, line);
        output.append(&self.terminal.idle(&mut self.world, 50 * MILLISECOND_NS));
        output
    }

    /// Runs a line that must succeed, and returns its standard output.
    pub(crate) fn ok(&mut self, line: &str) -> String {
        let output = self.run(line);
        assert_eq!(output.status, 0, "{line}: {output:?}");
        output.text(Stream::Out)
    }

    /// Runs a line that must fail, and returns the last line of its standard error.
    pub(crate) fn error(&mut self, line: &str) -> String {
        let output = self.run(line);
        assert_ne!(output.status, 0, "{line}: {output:?}");
        output.text(Stream::Error).lines().last().unwrap_or_default().to_owned()
    }

    /// Checks that the session violated no invariant, and that its scenario replays without the terminal.
    pub(crate) fn finish(mut self, name: &str) {
        let recorded =
            Scenario::parse(&self.world.recorded().to_string()).expect("the recording is valid");
        let mut replay = World::of_scenario(&recorded);
        replay.run_to_event(self.world.event());
        assert_eq!(replay.fingerprint(), self.world.fingerprint(), "{name}");
        self.world.finish_checks();
        let violations = self.world.checks().results().violations().iter();
        let violations: Vec<String> =
            violations.map(|one| format!("{}: {}", one.invariant.id(), one.detail)).collect();
        assert!(violations.is_empty(), "{name}: {violations:#?}");
    }
}

/// Replaces each match of the patterns.
pub(crate) fn masked(text: &str, masks: &[(&str, &str)]) -> String {
    let mask = |text: String, (pattern, mask): &(&str, &str)| {
        Regex::new(pattern).expect("the pattern is valid").replace_all(&text, *mask).into_owned()
    };
    masks.iter().fold(text.to_owned(), mask)
}

/// What differs between any two runs: times, addresses of connections, terms and indexes.
pub(crate) const VARYING: &[(&str, &str)] = &[
    (r#""ts":"[^"]*""#, r#""ts":T"#),
    (r"(?m)^\d{4}-[\d-]+T[\d:]+Z", "T"),
    (r"\b\d+(\.\d+)?(µs|ms)\b|\b\d+\.\d+s\b", "TIME"),
    (r#""stacktrace":"[^"]*""#, "STACK"),
    (r"0x[0-9a-f]+/", "0x/"),
    (r"127\.0\.0\.1:\d{5}", "LOCAL"),
    // gRPC reports one of the two, whichever side times out first.
    ("stream terminated by RST_STREAM with error code: CANCEL", "context deadline exceeded"),
    (r#"(term|index|Term|Index|request-id)("?:? ?)\d+"#, "${1}${2}N"),
    (r"tocommit\(\d+\)", "tocommit(N)"),
    (r"(true|false), \d+, \d+, \d+, ", "${1}, N, N, N, "),
    (r"(true|false) │ +\d+ │ +\d+ │ +\d+ │", "${1} │ N │ N │ N │"),
    // Tables are as wide as their times and IDs.
    (r"─+", "─"),
    (r"│ +", "│ "),
    (r" +│", " │"),
    (r"(Member|cluster) +", "${1} "),
];
