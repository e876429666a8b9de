//! Replays the transcripts of real etcd 3.5.30 and 3.6.14 in `operations/`.
//!
//! Each stream is compared line by line, after [`VARYING`] and the masks below.

use sim::scenario::parse_command;
use terminal::Stream;

use crate::session::{Session, VARYING, masked};

/// A command of a transcript, or a remark on what its author did.
#[derive(Clone, Debug, Default)]
pub(crate) struct Step {
    pub(crate) line: String,
    out: String,
    error: String,
    status: u8,
}

pub(crate) fn steps(name: &str) -> Option<Vec<Step>> {
    let text = std::fs::read_to_string(reference::data(&format!("operations/{name}.txt"))?)
        .expect("it is text");
    let mut steps: Vec<Step> = Vec::new();
    let mut lines = text.lines().peekable();
    while let Some(line) = lines.next() {
        let is_gap = line.is_empty() && lines.peek().is_some_and(|next| next.starts_with("##"));
        let command = line.strip_prefix("$ ").or(Some(line).filter(|line| line.starts_with("# (")));
        match (command, steps.last_mut()) {
            (Some(line), _) => steps.push(Step { line: line.to_owned(), ..Step::default() }),
            (None, Some(step)) if !line.starts_with('#') && !is_gap => {
                match (line.strip_prefix("! "), line.strip_prefix("[exit ")) {
                    (Some(error), _) => step.error.extend([error, "\n"]),
                    (_, Some(status)) => {
                        step.status = status.trim_end_matches(']').parse().expect("it is a status");
                    }
                    _ => step.out.extend([line, "\n"]),
                }
            }
            _ => {}
        }
    }
    Some(steps)
}

/// Returns the command line for a remark, or for a line that needs a program which the shell lacks.
pub(crate) fn playable(line: &str) -> Option<String> {
    const BIG: &str = r"head -c 262144 /dev/zero | tr '\0' x";
    let fill = format!(
        "for i in $(seq 40); do {BIG} | etcdctl --endpoints=n1:2379 put big &>/dev/null; sleep 0.15; done"
    );
    let replacements = [
        ("big | ", &*format!("{BIG} | ")),
        ("$(awk '/^Member/ {print $2}' added)", "$(grep -Eo -m1 '[0-9a-f]{12,}' added | head -1)"),
        ("jq '.[0].Status.header.revision'", r#"grep -Eo '"revision":[0-9]*' | cut -d: -f2"#),
        // Either side may dial first.
        ("'cluster ID mismatch' n3.log", "'request cluster ID mismatch' n3.log"),
        ("-d *.etcd", "| grep etcd"),
        (
            "grep -m1 'removed member' <(grep '\"warn\"' n1.log)",
            "grep '\"warn\"' n1.log | grep -m1 'removed member'",
        ),
        (
            "grep -m1 -A3 'is starting a new election' <(sed -n '/stepped down/,$p' n1.log)",
            "grep -A99 'stepped down' n1.log | grep -m1 -A3 'is starting a new election'",
        ),
    ];
    Some(match line {
        _ if line.contains("while ") => fill,
        _ if line.contains("() {") || line.contains("| xargs") || line.contains("| jq -c") => return None,
        "# (made n1 the leader with move-leader)" => {
            "etcdctl --endpoints=$ALL move-leader $(etcdctl --endpoints=$ALL member list | grep n1 | cut -d, -f1) >/dev/null".to_owned()
        }
        _ => match line.strip_prefix("# (waited until healthy: ") {
            Some(names) => format!(
                "for n in {}; do C=\"etcdctl --endpoints=$n:2379 --command-timeout=30s get health\"; $C 2>/dev/null || $C; done",
                names.trim_end_matches(')')
            ),
            None => replacements.iter().fold(line.to_owned(), |line, (from, to)| line.replace(from, to)),
        },
    })
}

/// The IDs that follow from URLs and tokens. Those of added members depend on the time.
const KNOWN_IDS: &str = "5440ff22fe632778 5aa594b5d9b66c42 9b116f88cab4dc9 1242b29c6b6a43aa 30583f5d75746b75 225f151775a15fed \
    2eba5476e9d399ed dcf4b470a09a181f 8e9e05c52164694d cdf818194e3a8c32";

/// What depends on which server won an election, on how often something was retried, and on when pages were freed.
const MASKS: &[(&str, &str)] = &[
    (r"(kB|MB)(, | │ )(true|false)", "${1}${2}LEADS"),
    (r"(sent_failures_total\S*|leader_changes_seen_total) \d+", "${1} N"),
    (r"[\d.]+ (kB|MB)", "SIZE"),
    (r#"(size_in_\w*bytes |db-size[a-z-]*":|dbSize\w*":)-?[\d.e+]+"#, "${1}SIZE"),
    (r#"(compacted revision |"compact-revision":|"hash":)\d+"#, "${1}N"),
    (r#"(id-from|removed-member-id)":"\w+""#, "${1}"),
    // The hash covers the consistent index.
    (r"│ [0-9a-f]{6,8} │", "│ HASH │"),
];

/// Returns the lines of a stream, sorted because members and endpoints come in the order of IDs and responses.
pub(crate) fn comparable(text: &str, keeps_id: &dyn Fn(u64) -> bool) -> Vec<String> {
    let mut text = masked(&masked(text, VARYING), MASKS);
    let pattern =
        regex_lite::Regex::new(r"\b(\d{17,20}|[0-9a-f]{14,16})\b").expect("the pattern is valid");
    for id in pattern.find_iter(&text.clone()).map(|found| found.as_str()) {
        if !keeps_id(u64::from_str_radix(id, if id.len() > 16 { 10 } else { 16 }).unwrap_or(0)) {
            text = text.replace(id, "ID");
        }
    }
    let sorted = |line: &str| match line.strip_prefix("ETCD_INITIAL_CLUSTER=\"") {
        Some(members) => format!(
            "{:?}",
            members.trim_end_matches('"').split(',').collect::<std::collections::BTreeSet<_>>()
        ),
        None => line.to_owned(),
    };
    let mut lines: Vec<String> = text.lines().map(sorted).collect();
    lines.sort();
    lines
}

/// Compares a transcript with the terminal. `varies` has parts of the lines whose result is a race in real etcd.
fn replay(name: &str, varies: &[&str]) {
    let Some(steps) = steps(name) else { return };
    let (mut session, mut differences) = (Session::empty(), Vec::new());
    let is_known = |id: u64| KNOWN_IDS.contains(&format!("{id:x}")) && id > 0;
    for step in &steps {
        let Some(line) = playable(&step.line) else { continue };
        let output = session.run(&line);
        if step.line.contains("while ") || varies.iter().any(|part| step.line.contains(part)) {
            continue;
        }
        let found =
            [Stream::Out, Stream::Error].map(|stream| comparable(&output.text(stream), &is_known));
        let expected = [&step.out, &step.error].map(|text| comparable(text, &is_known));
        if (&found, output.status) != (&expected, step.status) {
            differences.push(format!(
                "$ {line}\nreal {}: {expected:#?}\nsimulated {}: {found:#?}",
                step.status, output.status
            ));
        }
    }
    assert!(differences.is_empty(), "{name}:\n{}", differences.join("\n"));
    session.finish(name);
}

#[reference::test]
fn transcripts_of_member_replacement_match() {
    replay("replace-member", &[]);
    replay("replace-member-wrong", &[]);
    replay("wiped-disk", &[]);
}

#[reference::test]
fn transcripts_of_a_lost_quorum_match() {
    replay("lost-quorum", &[]);
    replay("lost-quorum-stale-member", &[]);
    // A removed member exits with 0 or 1: the transcript has both.
    replay("lost-quorum-old-members", &["wait $P3"]);
}

#[reference::test]
fn transcripts_of_restores_match() {
    // Any of the three endpoints may answer.
    replay("restore", &["--endpoints=$ALL del"]);
    replay("restore-no-bump", &[]);
    replay("restore-one-member", &[]);
}

#[test]
#[ignore = "long tier: slow"]
fn transcripts_of_a_full_database_match() {
    // The number of writes that fit depends on when pages are freed.
    replay("nospace", &["rev=$("]);
    replay("nospace-wrong", &[]);
}

/// The log lines of 3.6 name other source lines, and are left out.
#[reference::test]
fn transcript_of_3_6_matches() {
    let Some(steps) = steps("output-3.6") else { return };
    let mut session = Session::empty_of("3.6.14");
    let results = |text: &str| {
        let text = masked(
            text,
            &[
                (r"127\.44\.1\.(\d):44(3\d\d)", "n${1}:2${2}"),
                (r#"(?m)^(\{"level"|\d{4}-\S+\tinfo).*\n"#, ""),
                // Members and endpoints come in the order of their IDs and responses.
                (r"\[\{|\},\{|\}\]", "\n"),
                ("took 5s", "took 5.0s"),
                (r"-{3,}", "-"),
                (r" *\| *", "|"),
                (r"(kB|MB|GB)(, |\|)(true|false)", "${1}${2}LEADS"),
                (r"\d+%", "N%"),
                (r"false\|\d+\|\d+\|\d+\|", "false|N|N|N|"),
                (r"(?m)^(\|?)[0-9a-f]{6,8}([,|])", "${1}HASH${2}"),
            ],
        );
        comparable(&text, &|_| false)
    };
    // These need IDs of the recorded run, or print what the terminal lacks or what 3.6 has removed.
    let skipped = [
        "-w fields",
        "--hex",
        "etcdutl hashkv",
        "| head",
        "member add",
        "member remove",
        "member promote",
    ];
    let (mut differences, mut has_other_members) = (Vec::new(), false);
    for step in steps.iter().filter(|step| !step.line.starts_with('N')) {
        has_other_members =
            step.line.contains("member add") || has_other_members && step.line.contains("member ");
        let line = masked(&step.line, &[(r"127\.44\.1\.(\d):44(3\d\d)", "n${1}:2${2}")]);
        let line = masked(&line, &[(r"^# \(waited (\d) s\)", "sleep ${1}")]);
        let is_skipped = has_other_members || skipped.iter().any(|part| line.contains(part));
        let Some(line) = playable(&line).filter(|_| !is_skipped) else { continue };
        let output = session.run(&line);
        let found = [Stream::Out, Stream::Error].map(|stream| results(&output.text(stream)));
        let expected = [&step.out, &step.error].map(|text| results(text));
        if (&found, output.status) != (&expected, step.status) {
            differences.push(format!("$ {line}\nreal: {expected:#?}\nsimulated: {found:#?}"));
        }
    }
    assert!(differences.is_empty(), "{}", differences.join("\n"));
}

/// That transcript injects its fault with strace, and its other lines are functions. These are their equivalents.
#[reference::test]
fn transcripts_of_a_slow_disk_have_the_same_lines_and_metrics() {
    let Some(steps) = steps("slow-disk") else { return };
    let mut session = Session::healthy();
    let slow = |session: &mut Session, fault| {
        session
            .world
            .perform(parse_command(fault, session.world.spec().context()).expect("it is a fault"));
        session.ok("for i in $(seq 6); do etcdctl --endpoints=n1:2379 put k$i v; done; true");
    };
    let without_numbers = |text: &str| {
        masked(&masked(text, VARYING), &[(r"\b[0-9a-f]{15,16}\b", "ID"), (r"(?m) [\d.]+$", "")])
    };
    let check = |session: &mut Session, line: &str, part: &str| {
        let step =
            steps.iter().find(|step| step.line.contains(part)).expect("the transcript has it");
        let output = session.run(if line.is_empty() { &step.line } else { line });
        assert_eq!(
            without_numbers(&output.text(Stream::Out)),
            without_numbers(&step.out),
            "{part}"
        );
    };
    slow(&mut session, "disk slow n1 400ms");
    let figures = steps
        .iter()
        .find_map(|step| step.line.strip_prefix("figures() { ")?.strip_suffix("; }"))
        .expect("it is defined");
    let mut printed = steps.iter().filter(|step| step.line == "figures");
    assert_eq!(
        Some(without_numbers(&session.ok(figures))),
        printed.next().map(|step| without_numbers(&step.out))
    );
    for part in ["heartbeat on time", "seconds_bucket", "--election-timeout 2000"] {
        check(&mut session, "", part);
    }
    let buckets =
        session.ok("curl -s n1:2379/metrics | grep -E 'wal_fsync.*(0.256|0.512)' | cut -d' ' -f2");
    let counts: Vec<u64> =
        buckets.lines().map(|count| count.parse().expect("it is a count")).collect();
    assert!(counts[1] - counts[0] >= 6, "{buckets}");
    slow(&mut session, "disk slow n1 2500ms");
    check(&mut session, "", "slow fdatasync");
    check(&mut session, "", "became leader");
    assert_eq!(
        session.ok("curl -s n1:2379/metrics | grep ^etcd_server_is_leader"),
        "etcd_server_is_leader 0\n"
    );

    session.ok("kill -9 $P1 $P2 $P3");
    session.ok(r#"for N in "$N1" "$N2" "$N3"; do etcd $N --heartbeat-interval 1000 --election-timeout 10000; done; sleep 60"#);
    session.ok(&playable("# (made n1 the leader with move-leader)")
        .expect("it is playable")
        .replace("etcdctl", "etcdctl --command-timeout=30s"));
    session.ok("for i in 1 2 3 4; do etcdctl --command-timeout=30s put k$i v; done; sleep 10");
    assert_eq!(
        session.ok("curl -s n1:2379/metrics | grep ^etcd_server_is_leader"),
        "etcd_server_is_leader 1\n"
    );
    session.finish("slow-disk");
}
