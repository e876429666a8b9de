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
    assert_eq!(tab.output("etcdctl --endpoints=n2:2379 get a"), "a\n1\n");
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
    tab.ask(|id| Command::Seek { id, event: fork });
    tab.play(5);
    tab.output("crash n3");
    let mut tab = Tab::reopened(tab.shelf);
    assert!(!tab.output("ls").contains("first"));
    tab.play(5);
    tab.ask(|id| Command::Seek { id, event: fork + 40 });
    tab.play(5);
    let listed = tab.output("mkdir second; ls");
    assert!(listed.contains("second") && !listed.contains("first"), "{listed}");
    assert!(tab.output("etcdctl --endpoints=n1:2379 watch a").contains("The watch has ended"));
}

#[test]
fn exercises_are_shared_with_their_lines() {
    let scenario =
        Scenario::parse(include_str!("../../../../www/scenarios/exercise/slow-writes.scn"))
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
