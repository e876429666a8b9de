//! Starts that are unusual but work. The long tier runs the same lines against real etcd.

use crate::session::Session;

const SETUP: &str = "CLUSTER=n1=http://n1:2380,n2=http://n2:2380,n3=http://n3:2380; export ETCDCTL_ENDPOINTS=n1:2379 ETCDCTL_COMMAND_TIMEOUT=30s
    etcd $N1 --initial-cluster $CLUSTER &>n1.log & P1=$!
    etcd $N2 --initial-cluster $CLUSTER &>n2.log & P2=$!
    etcd $N3 --initial-cluster $CLUSTER &>n3.log & P3=$!
    sleep 5; for n in 1 2 3; do etcdctl put k$n v; done
    I1=$(etcdctl member list | grep ' n1,' | cut -d, -f1) I2=$(etcdctl member list | grep ' n2,' | cut -d, -f1)
    ETCDCTL_ENDPOINTS=n1:2379,n2:2379,n3:2379 etcdctl move-leader $I1; etcdctl put k4 v; sleep 1";

/// A member's directory moves to another machine.
pub(crate) const MOVED: &str = "kill $P3; wait $P3; mv n3.etcd n4.etcd
    etcdctl member update $(etcdctl member list | grep ' n3,' | cut -d, -f1) --peer-urls=http://n4:2380
    etcd $N4 &>n4.log & sleep 5
    etcdctl endpoint health --cluster
    etcdctl member list
    kill $P1; wait $P1; etcd $N1 &>n1.log & sleep 5; kill $P2; wait $P2; sleep 10; ETCDCTL_ENDPOINTS=n4:2379
    etcdctl get k --prefix";

/// A member without its log fails while the leader remembers that log, and rejoins under the next leader.
pub(crate) const NEW_LEADER: &str = "kill -9 $P3; wait $P3; rm -r n3.etcd
    etcd $N3 --initial-cluster $CLUSTER --initial-cluster-state existing &>n3.log & wait $!
    etcdctl move-leader $I2
    etcd $N3 &>n3.log & sleep 10
    etcdctl member list
    ETCDCTL_ENDPOINTS=n3:2379
    etcdctl get k --prefix";

pub(crate) fn lines(script: &str) -> Vec<String> {
    let flags = (1..=4).map(|n| {
        format!(
            "N{n}='--name n{n} --data-dir n{n}.etcd --listen-client-urls http://127.46.0.{n}:2379 --advertise-client-urls http://n{n}:2379 \
             --listen-peer-urls http://127.46.0.{n}:2380 --initial-advertise-peer-urls http://n{n}:2380'"
        )
    });
    flags.chain(SETUP.lines().chain(script.lines()).map(|line| line.trim().to_owned())).collect()
}

fn last_output(session: &mut Session, script: &str) -> String {
    let mut last = String::new();
    for line in lines(script) {
        if line.starts_with("etcdctl") {
            last = session.ok(&line);
        } else {
            session.run(&line);
        }
    }
    last
}

#[test]
fn member_serves_from_another_machine_also_after_a_peer_restarts() {
    let mut session = Session::empty();
    assert_eq!(last_output(&mut session, MOVED), "k1\nv\nk2\nv\nk3\nv\nk4\nv\n");
    session.finish("moved");
}

#[test]
fn member_with_an_empty_log_rejoins_under_a_new_leader() {
    let mut session = Session::empty();
    assert_eq!(last_output(&mut session, NEW_LEADER), "k1\nv\nk2\nv\nk3\nv\nk4\nv\n");
    assert_eq!(session.world.lost_writes(), []);
}
