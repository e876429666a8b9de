//! `Replica` with bad input and misuse. `src/api/replica/tests` has the faults.

use quorarium_core::raft::{Entry, HardState};
use quorarium_core::{Change, Disk, Error, Event, Replica, ReplicaConfig, Store, Unsynced, Wal};
#[cfg(target_arch = "wasm32")]
use wasm_bindgen_test::wasm_bindgen_test as test;

type Node = (Disk, Replica<Store>);

fn open(disk: &mut Disk, id: u64, members: &[u64]) -> Result<Replica<Store>, Error> {
    let store = Store::open(disk, "/db")?;
    Replica::open(disk, "/log", &ReplicaConfig::new(id, members), store)
}

fn node(id: u64, members: &[u64]) -> Node {
    node_on(Disk::new(), id, members)
}

/// Starts a replica for the first time. The first initial member founds the cluster.
fn node_on(mut disk: Disk, id: u64, members: &[u64]) -> Node {
    if members.first() == Some(&id) {
        let store = Store::open(&mut disk, "/db").unwrap();
        Replica::found(&mut disk, "/log", &ReplicaConfig::new(id, members), &store).unwrap();
    }
    let replica = open(&mut disk, id, members).unwrap();
    (disk, replica)
}

fn put(key: &str) -> Vec<u8> {
    Store::write_command(&[Change::put(key, "1")])
}

/// Runs a perfect network, and returns its messages. Only the first replica has a clock, so it leads.
fn run(nodes: &mut [Node]) -> Vec<(u64, Vec<u8>)> {
    let mut all = Vec::new();
    for _ in 0..40 {
        nodes[0].1.tick().unwrap();
        let sent =
            nodes.iter_mut().flat_map(|(disk, replica)| replica.work(disk).unwrap().messages);
        for (to, bytes) in sent.collect::<Vec<_>>() {
            let recipient = nodes.iter_mut().find(|(_, replica)| replica.id() == to);
            recipient.map_or(Ok(()), |(_, replica)| replica.receive(&bytes)).unwrap();
            all.push((to, bytes));
        }
    }
    all
}

#[test]
fn bad_requests_have_typed_errors_and_stop_nothing() -> Result<(), Error> {
    let mut nodes = [1, 2].map(|id| node(id, &[1, 2]));
    assert_eq!(nodes[0].1.read(), Err(Error::NotLeader(None)));
    run(&mut nodes);
    assert_eq!(nodes[1].1.propose(put("a")), Err(Error::NotLeader(Some(1))));
    let leader = &mut nodes[0].1;
    assert_eq!(leader.propose(vec![1; (8 << 20) + 1]), Err(Error::TooLarge((8 << 20) + 1)));
    for refused in [
        leader.propose(""),
        leader.add_voter(0),
        leader.add_learner(u64::MAX),
        leader.remove_member(9),
    ] {
        assert!(matches!(refused, Err(Error::Invalid(_))), "{refused:?}");
    }
    leader.add_learner(3)?;
    assert_eq!(leader.add_learner(4), Err(Error::Busy));
    leader.propose(Store::write_command(&[Change::put("large", vec![1; (8 << 20) - 100])]))?;
    run(&mut nodes);
    assert!(nodes[1].1.machine().get("large").is_some());
    assert_eq!(nodes[1].1.members().learners, [3]);
    let accepted = (0..20_000).take_while(|_| nodes[0].1.propose("x").is_ok()).count();
    assert_eq!((accepted, nodes[0].1.read()), (10_000, Err(Error::Busy)));
    Ok(())
}

#[test]
fn bad_settings_are_invalid() {
    for (id, members) in [(0, &[][..]), (1, &[2]), (1, &[1, 1]), (1, &[0, 1]), (1, &[1, u64::MAX])]
    {
        assert!(
            matches!(open(&mut Disk::new(), id, members), Err(Error::Invalid(_))),
            "{members:?}"
        );
    }
    assert!(matches!(node(1, &[1]).1.remove_member(1), Err(Error::Invalid(_))));
}

#[test]
fn store_rejects_a_bad_command_and_goes_on() -> Result<(), Error> {
    let (mut disk, mut replica) = node(1, &[1]);
    let empty_key = Store::write_command(&[Change::put("", "1")]);
    for command in [b"\xff".to_vec(), empty_key, Store::compact_command(9), put("a")] {
        replica.propose(command)?;
    }
    let events = replica.work(&mut disk)?.events;
    assert!(matches!(
        events[..],
        [
            Event::Applied(1, Err(Error::Invalid(_))),
            Event::Applied(2, Err(Error::Invalid(_))),
            Event::Applied(3, Err(Error::FutureRevision)),
            Event::Applied(4, Ok(2)),
        ]
    ));
    Ok(())
}

#[test]
fn damaged_or_misrouted_message_is_malformed() {
    let mut nodes = [1, 2].map(|id| node(id, &[1, 2]));
    let mut messages = run(&mut nodes);
    messages.sort();
    messages.dedup();
    for (to, bytes) in messages {
        let [right, wrong] = nodes.get_disjoint_mut(if to == 1 { [0, 1] } else { [1, 0] }).unwrap();
        assert!(matches!(wrong.1.receive(&bytes), Err(Error::Malformed(_))));
        for at in 0..bytes.len() {
            let mut flipped = bytes.clone();
            flipped[at] ^= 1 << (at % 8);
            for bad in [&flipped[..], &bytes[..at]] {
                assert!(matches!(right.1.receive(bad), Err(Error::Malformed(_))));
            }
        }
    }
    nodes[0].1.propose(put("a")).unwrap();
    run(&mut nodes);
    assert_eq!(nodes[1].1.machine().revision(), 2);
}

/// These bytes pass the checksum, so they reach the decoder and Raft.
#[test]
fn forged_message_never_panics() {
    let mut nodes = [node(1, &[1]), node(2, &[])];
    nodes[0].1.add_voter(2).unwrap();
    let mut messages = run(&mut nodes);
    messages.sort();
    messages.dedup();
    let mut malformed = 0;
    for (to, bytes) in messages {
        let body = &bytes[..bytes.len() - 4];
        let ends = (0..body.len()).filter(|at| *at < 40 || at + 40 >= body.len());
        for (at, mask) in ends.flat_map(|at| [(at, 1), (at, 4), (at, 0x80)]) {
            let mut forged = body.to_vec();
            forged[at] ^= mask;
            forged.extend(paged::checksum::crc32c(&forged).to_le_bytes());
            // Only a replica that has caught up passes most messages on to Raft.
            let (member, _) = nodes.iter().find(|(_, replica)| replica.id() == to).unwrap();
            for mut disk in [member.clone(), Disk::new()] {
                let mut replica = open(&mut disk, to, &[]).unwrap();
                let handled = replica.receive(&forged).and_then(|()| replica.work(&mut disk));
                malformed += usize::from(matches!(handled, Err(Error::Malformed(_))));
            }
        }
    }
    assert!(malformed > 100);
}

#[test]
fn replica_stops_when_its_disk_has_crashed_or_is_full() -> Result<(), Error> {
    let (mut disk, mut replica) = node(1, &[1]);
    disk.crash(Unsynced::Kept);
    assert_eq!(replica.work(&mut disk), Err(Error::Closed("/log".into())));
    let mut replica = open(&mut disk, 1, &[1])?;
    disk.set_capacity(disk.used_bytes());
    replica.propose(Store::write_command(&[Change::put("a", [1; 9000])]))?;
    assert_eq!(replica.work(&mut disk), Err(Error::NoSpace));
    assert_eq!(
        [replica.tick(), replica.read().map(drop)],
        [(); 2].map(|()| Err(Error::Closed("/log".into())))
    );
    disk.set_capacity(1 << 20);
    open(&mut disk, 1, &[1])?.propose(put("a")).map(drop)
}

#[test]
fn cluster_starts_from_a_backup() -> Result<(), Error> {
    let (mut disk, mut replica) = node(1, &[1]);
    replica.propose(put("old"))?;
    let _ = replica.work(&mut disk)?;
    let mut nodes = [5, 6].map(|id| {
        let mut disk = Disk::new();
        Store::restore(&mut disk, "/db", &replica.machine().snapshot()).unwrap();
        node_on(disk, id, &[5, 6])
    });
    run(&mut nodes);
    nodes[0].1.propose(put("new"))?;
    run(&mut nodes);
    assert_eq!(nodes[1].1.machine().range(..).map(|it| it.key).collect::<Vec<_>>(), ["new", "old"]);
    Ok(())
}

#[test]
fn log_without_a_snapshot_gets_its_members_from_the_settings() -> Result<(), Error> {
    let mut disk = Disk::new();
    let entry = Entry { index: 1, term: 1, data: put("a").into(), ..Entry::default() };
    let state = HardState { term: 1, vote: 1, commit: 1 };
    Wal::open(&mut disk, "/log")?.0.save(&mut disk, &[entry], Some(state))?;
    let mut replica = open(&mut disk, 1, &[1])?;
    replica.add_voter(2)?;
    let mut nodes = [(disk, replica), node(2, &[])];
    run(&mut nodes);
    assert_eq!((nodes[1].1.members().voters, nodes[1].1.machine().revision()), (vec![1, 2], 2));
    Ok(())
}

#[test]
fn snapshots_keep_the_log_short_and_grow_rarer_with_the_state() -> Result<(), Error> {
    let (mut disk, mut replica) = node(1, &[1]);
    let mut snapshots = vec![];
    for number in 0..200 {
        replica
            .propose(Store::write_command(&[Change::put(number.to_string(), vec![1; 20_000])]))?;
        let _ = replica.work(&mut disk)?;
        snapshots.push(replica.snapshot_index());
    }
    snapshots.dedup();
    assert!((4..=6).contains(&snapshots.len()), "{snapshots:?}");
    assert_eq!(disk.list("/log/snap")?.len(), 1);
    Ok(())
}

#[test]
fn directory_of_another_replica_is_invalid() -> Result<(), Error> {
    let (mut disk, _) = node(2, &[1, 2]);
    disk.crash(Unsynced::Lost);
    assert_eq!(
        open(&mut disk, 1, &[1, 2]).err(),
        Some(Error::Invalid("/log belongs to replica 2".into()))
    );
    open(&mut disk, 2, &[1, 2]).map(drop)
}

#[test]
fn follower_gets_a_snapshot_only_after_a_compaction() -> Result<(), Error> {
    for is_compacted in [false, true] {
        let mut nodes = [1, 2, 3].map(|id| node(id, &[1, 2, 3]));
        run(&mut nodes);
        let founded = nodes[2].1.applied_index();
        let snapshot = nodes[2].1.snapshot_index();
        nodes[0].1.propose(put("a"))?;
        run(&mut nodes[..2]);
        assert_eq!(
            [2, 3, 4].map(|id| nodes[0].1.replicated_index(id)),
            [Some(founded + 1), Some(founded), None]
        );
        if is_compacted {
            nodes[0].1.compact();
        }
        run(&mut nodes);
        assert_eq!(nodes[2].1.snapshot_index(), if is_compacted { founded + 1 } else { snapshot });
        assert_eq!(nodes[2].1.machine().revision(), 2);
    }
    Ok(())
}
