//! The commands of etcd's tutorials that keep running, and what the shell expands for them.

use terminal::Stream;

use crate::session::Session;

#[test]
fn keep_alive_renews_a_lease_until_it_is_ended() {
    let mut session = Session::healthy();
    session.ok("L=$(etcdctl lease grant 3 | cut -d' ' -f2); etcdctl put a 1 --lease $L");
    session.ok("etcdctl lease keep-alive $L > renewals & sleep 10");
    assert_eq!(session.ok("etcdctl get a"), "a\n1\n");
    let renewals: u32 =
        session.ok("grep -c 'keepalived with TTL(3)' renewals").trim().parse().unwrap();
    assert!((9..=11).contains(&renewals), "{renewals}");
    assert_eq!(session.ok("kill $!; sleep 5; etcdctl get a"), "");
    assert!(session.ok("etcdctl lease keep-alive $L").ends_with("expired or revoked.\n"));
    session.finish("keep-alive");
}

#[test]
fn lock_passes_on_at_once_after_a_signal_and_with_the_lease_after_a_kill() {
    let mut session = Session::healthy();
    session
        .ok("etcdctl lock m > a & A=$!; etcdctl lock m > b & B=$!; etcdctl lock m > c & sleep 30");
    let holders = |session: &mut Session| session.ok("cat a b c | grep -c ^m/");
    assert_eq!(holders(&mut session), "1\n");
    session.ok("kill $A");
    assert_eq!(holders(&mut session), "2\n");
    session.ok("kill -9 $B; sleep 5");
    assert_eq!(holders(&mut session), "2\n");
    session.ok("sleep 7");
    assert_eq!(holders(&mut session), "3\n");
    let waiting = session.run("etcdctl lock m");
    assert!(waiting.is_blocked && waiting.text(Stream::Out).is_empty());
    assert!(session.run("etcdctl elect one p1").text(Stream::Out).ends_with("\np1\n"));
    session.finish("lock");
}

#[test]
fn shell_expands_the_home_directory_and_file_names() {
    let mut session = Session::healthy();
    assert_eq!(
        session.ok("mkdir -p ~/bk; cp -a n[12].etcd $HOME/bk; echo bk/*/m*/"),
        "bk/n1.etcd/member/ bk/n2.etcd/member/\n"
    );
    assert_eq!(session.ok("rm -rf bk/n{1,2}.etcd/*; find bk -type f"), "");
    assert_eq!(session.ok("date +%F; date | cut -d' ' -f1,2"), "2026-01-01\nThu Jan\n");
    assert!(session.ok("curl -s n1:2380/version").contains("etcdserver"));
    assert!(session.ok("help etcdctl").contains("snapshot save"));
    assert!(session.error("etcdctl watch w | grep PUT &").contains("not simulated"));
}

#[test]
fn missing_program_in_a_substitution_deletes_nothing() {
    let mut session = Session::healthy();
    session.ok("etcdctl put a 1");
    for inner in
        ["echo /x | awk '{print $1}'", "ls -t", "etcdctl user list 2>/dev/null", "date -d now"]
    {
        session.error(&format!("etcdctl del --prefix \"$({inner})\""));
    }
    assert_eq!(session.ok("etcdctl get a"), "a\n1\n");
}
