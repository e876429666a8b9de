//! Tests shell lines in the workbench, and exercises.

use web_protocol::ExerciseAct;

use super::*;

const RESTORE: &str = "for n in n1 n2 n3; do rm -r $n.etcd; etcdutl snapshot restore s.db --name $n --data-dir $n.etcd \
    --initial-cluster $CLUSTER --initial-advertise-peer-urls http://$n:2380 2>/dev/null; done";

#[test]
fn shell_lines_restore_a_cluster_that_is_stored_and_shared() {
    let mut tab = Tab::fresh(SCENARIO);
    tab.play(60);
    tab.output("put a 1");
    assert!(tab.output("etcdctl snapshot save s.db 2>/dev/null; ls").contains("s.db"));
    tab.output("put a 2");
    for line in
        ["kill $P1 $P2 $P3; wait $P1 $P2 $P3", RESTORE, "etcd $N1; etcd $N2; etcd $N3; sleep 5"]
    {
        tab.output(line);
    }
    assert_eq!(tab.output("etcdctl --endpoints=n2:2379 get a"), "a\n1");
    let (shared, replayed) = tab.fingerprint_by_replay();
    assert_eq!(shared, replayed);

    let mut tab = Tab::reopened(tab.shelf);
    tab.play(120);
    assert_eq!(tab.output("get a"), "a\n1");
    assert!(tab.output("ls").contains("s.db"));
}

#[test]
fn shell_lines_in_the_past_start_a_branch_with_its_own_files() {
    let mut tab = Tab::fresh(SCENARIO);
    tab.play(60);
    let fork = tab.session.run().shown().event();
    tab.output("mkdir first; sleep 1");
    tab.ask(Request::Seek(fork));
    tab.play(5);
    tab.output("crash n3");
    let mut tab = Tab::reopened(tab.shelf);
    assert!(!tab.output("ls").contains("first"));
    tab.play(5);
    tab.ask(Request::Seek(fork + 40));
    tab.play(5);
    let listed = tab.output("mkdir second; ls");
    assert!(listed.contains("second") && !listed.contains("first"), "{listed}");
    assert!(
        tab.output("etcdctl --endpoints=n1:2379 watch a &").contains("has ended with its line")
    );
    assert!(tab.output("etcdctl lock m").contains("has ended with its line"));
    assert_eq!(tab.output("echo next"), "next\n");
}

fn started() -> Tab {
    let mut tab = Tab::fresh(SCENARIO);
    tab.play(60);
    tab
}

/// Returns each line of the console with what it printed, and how many pasted lines did not run.
fn pasted(tab: &mut Tab, text: &str) -> (Vec<(String, String)>, usize) {
    let before = tab.lines.len();
    let id = tab.ask(Request::Paste { at: None, text: text.to_owned() });
    let Ok(Answer::Pasted(_, skipped)) = tab.answer(id) else { panic!("{text}") };
    tab.play(600);
    let said = |line: &ConsoleLine| {
        let answer = line.answer.clone().expect("it has ended");
        (line.line.clone(), answer.error.unwrap_or(answer.output).into_english())
    };
    (tab.lines[before..].iter().map(said).collect(), skipped)
}

#[test]
fn etcdctl_has_one_meaning_whatever_its_options() {
    let mut tab = started();
    assert_eq!(tab.output("etcdctl put a 1"), "OK");
    assert!(tab.output("etcdctl get a --count-only").contains("only for `--write-out=fields`"));
    assert!(tab.output("etcdctl snapshot restore nope.db --data-dir=r").contains("no such file"));
    tab.output("crash n3");
    tab.output("export ETCDCTL_ENDPOINTS=n3:2379");
    for line in ["etcdctl put b 2", "etcdctl get a", "etcdctl get a -w json"] {
        assert!(tab.output(line).ends_with("context deadline exceeded"), "{line}");
    }
    let (shared, replayed) = tab.fingerprint_by_replay();
    assert_eq!(shared, replayed);
}

#[test]
fn etcdctl_asks_the_chosen_server_unless_the_line_names_one() {
    let mut tab = started();
    for (line, endpoint) in [("", "n3:2379"), ("--endpoints=n2:2379", "n2:2379")] {
        let (at, line) = (Some(sim::Node(3)), format!("etcdctl endpoint status {line}"));
        let id = tab.ask(Request::Console { at, line, drive: true });
        let Ok(Answer::Console(answer)) = tab.answer(id) else { panic!("it is answered") };
        assert!(answer.output.english().starts_with(endpoint), "{answer:?}");
    }
}

#[test]
fn file_command_without_a_prefix_reports_its_error() {
    let (mut tab, line) = (started(), "snapshot restore nope.db --data-dir=r".to_owned());
    let id = tab.ask(Request::Console { at: None, line, drive: true });
    let Ok(Answer::Console(answer)) = tab.answer(id) else { panic!("it is answered") };
    let error = answer.error.map(phrase::Phrase::into_english);
    assert_eq!(error.as_deref(), Some("Error: open nope.db: no such file or directory"));
}

#[test]
fn etcdctl_request_has_stages_and_its_output_follows_a_crash() {
    let mut tab = started();
    let selection = web_protocol::Selection { has_stages: true, ..Default::default() };
    tab.command(Command::Select(selection));
    tab.command(Command::Pause);
    let line = "etcdctl put a 1 -w json && echo done".to_owned();
    let id = tab.ask(Request::Console { at: None, line, drive: false });
    let frame = Frame::<View>::decode(&tab.session.run_mut().frame(false)).expect("it is a frame");
    assert!(frame.action.names.len() > 4, "{:?}", frame.action);
    tab.console("crash all");
    tab.command(Command::Play { speed: Some(Speed { num: 1, den: 1 }) });
    let Ok(Answer::Console(answer)) = tab.answer(id) else { panic!("it is answered") };
    assert!(!answer.ok && !answer.output.english().contains("done"), "{answer:?}");
}

#[test]
fn etcdctl_watch_and_keep_alive_last_in_the_workbench() {
    let mut tab = started();
    let lease = tab.output("etcdctl lease grant 2 | cut -d' ' -f2");
    let renewed = tab.output(&format!("etcdctl lease keep-alive {lease}"));
    assert_eq!(renewed, format!("lease {lease} keepalived with TTL(2)"));
    assert_eq!(tab.output("etcdctl watch a"), "Showing changes until `unwatch`.\n");
    tab.output("sleep 6");
    assert_eq!(tab.output(&format!("etcdctl put a 1 --lease {lease}")), "OK");
}

#[test]
fn etcdctl_watch_waits_for_the_startup_and_no_longer() {
    let mut tab = Tab::fresh(SCENARIO);
    assert_eq!(tab.output("etcdctl watch a"), "Showing changes until `unwatch`.\n");
    assert!(tab.session.run().world().now_ns() < 2_000_000_000);
}

#[test]
fn typed_line_gets_its_answer_after_the_user_has_been_elsewhere() {
    for line in ["put a 1", "etcdctl put a 1"] {
        let mut tab = started();
        let id = tab.ask(Request::Console { at: None, line: line.to_owned(), drive: false });
        tab.session.run_mut().steer(Player::pause);
        tab.session.leave();
        tab.session.resume(true);
        assert!(matches!(tab.answer(id), Ok(Answer::Console(answer)) if answer.ok), "{line}");
    }
}

#[test]
fn paste_runs_one_line_after_the_other() {
    for program in ["etcdctl ", ""] {
        let mut tab = started();
        let script: Vec<String> =
            (0..10).map(|n| format!("$ {program}put color {n}\r\n{program}get color")).collect();
        let (said, _) = pasted(&mut tab, &script.join("\n# next\n"));
        let reads: Vec<&str> =
            said.iter().skip(1).step_by(2).map(|(_, text)| text.as_str()).collect();
        assert_eq!(reads, (0..10).map(|n| format!("color\n{n}")).collect::<Vec<_>>());
    }
}

#[test]
fn paste_keeps_a_construct_whole_and_stops_at_missing_syntax() {
    let mut tab = started();
    let script = "put a 1\netcdctl txn <<EOF\nvalue(\"a\") = \"1\"\n\nput a yes\n\nput a no\n\nEOF\nfor i in {1..2}\ndo etcdctl put k$i v\ndone\n\
        etcdctl snapshot save s.db 2>/dev/null\netcdutl snapshot status s.db\nif false; then\netcdctl del a\nfi\ndel a\ndel k1";
    let (said, skipped) = pasted(&mut tab, script);
    assert_eq!((said.len(), skipped), (6, 2), "{said:?}");
    assert_eq!((&*said[1].1, &*said[2].1), ("SUCCESS\n\nOK", "OK\nOK\n"));
    assert!(said[4].1.contains("kB") && said[5].1.starts_with("if: not available"), "{said:?}");
    assert_eq!(pasted(&mut tab, "crahs n1\ndel a").1, 1);
    assert_eq!(tab.output("get a"), "a\nyes");
}

#[test]
fn prompt_of_zookeeper_has_the_quoting_of_zkcli() {
    let mut tab = Tab::fresh("cluster zookeeper nodes=1 seed=1\n");
    tab.play(200);
    for (typed, stored) in [
        (r#"{"a":1}"#, r#"{"a":1}"#),
        (r"C:\dir", r"C:\dir"),
        ("it's", "it's"),
        (r#""a 'b' c""#, "a 'b' c"),
    ] {
        let (said, _) = pasted(&mut tab, &format!("create /j {typed}\nget /j\ndelete /j"));
        assert_eq!(said[1].1, stored);
    }
}

#[test]
fn exercises_are_shared_with_their_lines() {
    let scenario =
        Scenario::parse(include_str!("../../../../../www/scenarios/exercise/slow-writes.scn"))
            .expect("it is valid");
    let mut run = Run::open(&scenario).expect("it opens");
    for act in
        [ExerciseAct::Enter("$ ps\nkill $P1\netcd \\\n $N1\nls".into()), ExerciseAct::GoBack(3)]
    {
        run.practice(&act).expect("the exercise is open");
    }
    let link = Link::decode(&run.link().expect("it has a link")).expect("it is valid");
    let mut opened = Run::open(&link.scenario).expect("it opens");
    assert_eq!(opened.fingerprint(), run.fingerprint());
    opened.practice(&ExerciseAct::Check).expect("the exercise is open");
    let attempt = Frame::<View>::decode(&opened.frame(false))
        .expect("it is a frame")
        .view
        .exercise
        .expect("it is an exercise");
    assert_eq!(attempt.entries.len(), 3);
    assert!(attempt.verdict.is_some_and(|verdict| verdict.is_passed()));
}
