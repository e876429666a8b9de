//! A replicated `Store` commits the commands of one `work` together.

use quorarium_core::{
    Bytes, Change, Condition, Disk, Error, Event, Outcome, Replica, ReplicaConfig, StateMachine,
    Store, crash_test, crash_test_recovery,
};
#[cfg(target_arch = "wasm32")]
use wasm_bindgen_test::wasm_bindgen_test as test;

use crate::network::{Network, put};

fn commits(disk: &Disk) -> u64 {
    let file = disk.read("/db").unwrap();
    bolt::File::open(file.into(), 0).unwrap().meta().transaction
}

#[test]
fn each_replica_commits_once_for_a_batch() {
    let mut network = Network::led_by_first(&[1, 2, 3]);
    let before = [1, 2, 3].map(|id| commits(network.disk(id)));
    for number in 0..64 {
        network.replica(1).propose(put(&number.to_string())).unwrap();
    }
    network.replica(1).propose("not a command").unwrap();
    network.replica(1).propose(put("last")).unwrap();
    network.settle();
    assert_eq!([1, 2, 3].map(|id| commits(network.disk(id))), before.map(|it| it + 1));
    assert_eq!([1, 2, 3].map(|id| network.replica(id).machine().revision()), [66; 3]);
}

/// Later commands depend on earlier ones of their batch.
fn commands() -> Vec<Vec<u8>> {
    let round = |number: u8| {
        let value = [number; 1500];
        let take =
            Store::write_if_command(&[Condition::absent("lock")], &[Change::put("lock", value)]);
        let guarded = [Change::put([b'k', number], value), Change::delete("lock")];
        [
            take.clone(),
            take,
            Store::write_if_command(&[Condition::value("lock", value)], &guarded),
            Store::compact_command(i64::from(number) * 2),
            Store::write_command(&[Change::put("", "rejected")]),
            Store::write_command(&[Change::put("count", [number])]),
        ]
    };
    (1..=3).flat_map(round).collect()
}

type Responses = Vec<Result<i64, Error>>;

/// Applies the first commands one at a time. Index 1 is the initial snapshot, and index 2 the leader's empty entry.
fn singly(count: usize) -> (Store, Responses) {
    let disk = &mut Disk::new();
    let mut store = Store::open(disk, "/db").unwrap();
    let entries = (3..).zip(commands()).take(count);
    let responses = entries.map(|(index, it)| StateMachine::apply(&mut store, disk, index, &it));
    let responses = responses.map(Result::unwrap).collect();
    (store, responses)
}

fn start(disk: &mut Disk) -> Result<Replica<Store>, Error> {
    let mut config = ReplicaConfig::new(1, &[1]);
    config.snapshot_bytes = 12_000;
    let store = Store::open(disk, "/db")?;
    // A power cut may have interrupted the founding.
    match Replica::found(disk, "/log", &config, &store) {
        Ok(()) | Err(Error::Invalid(_)) => Replica::open(disk, "/log", &config, store),
        Err(error) => Err(error),
    }
}

fn work(disk: &mut Disk, responses: &mut Responses) -> Outcome {
    let mut replica = start(disk)?;
    for batch in commands().chunks(9) {
        batch.iter().try_for_each(|command| replica.propose(command).map(drop))?;
        for event in replica.work(disk)?.events {
            let Event::Applied(_, response) = event else { panic!("{event:?}") };
            responses.push(response);
        }
    }
    assert!(replica.snapshot_index() > 1 && responses.len() == commands().len());
    Ok(())
}

/// The responses must be those of single commands, and the store must have had them all.
fn check() -> impl Fn(&mut Disk, &Responses) -> Outcome {
    let states: Vec<_> = (0..=commands().len()).map(|count| singly(count).0.snapshot()).collect();
    let (_, expected) = singly(commands().len());
    assert!(matches!(expected[..3], [Ok(2), Err(Error::ConditionFailed { .. }), Ok(3)]));
    move |disk, responses| {
        assert_eq!(responses[..], expected[..responses.len()]);
        assert!(states[responses.len()..].contains(&start(disk)?.machine().snapshot()));
        Ok(())
    }
}

#[test]
fn batches_equal_single_commands_through_a_power_cut_at_any_operation() {
    assert!(crash_test(&Disk::new(), work, check()).unwrap() > 1000);
}

#[test]
#[ignore = "long tier: each crash is followed by each crash of its recovery"]
fn batches_equal_single_commands_through_a_power_cut_at_any_operation_of_a_recovery() {
    let recover = |disk: &mut Disk| Ok(start(disk).map(drop)?);
    assert!(crash_test_recovery(&Disk::new(), work, recover, check()).unwrap() > 10_000);
}

#[test]
fn batch_that_does_not_fit_leaves_no_trace_in_reads() -> Result<(), Error> {
    let disk = &mut Disk::with_capacity(64 << 10);
    let mut store = Store::open(disk, "/db")?;
    store.write(disk, &[Change::put("a", "old"), Change::put("b", "old")])?;
    let before = store.list("");
    let snapshot = store.snapshot();
    let changes =
        [Change::put("a", "new"), Change::delete("b"), Change::put("c", vec![7; 100_000])];
    let commands = changes.map(|change| Bytes::from(Store::write_command(&[change])));
    assert_eq!(
        store.apply_batch(disk, &(1..).zip(commands).collect::<Vec<_>>()),
        Err(Error::NoSpace)
    );
    assert_eq!((store.list(""), store.snapshot(), store.applied_index()), (before, snapshot, 0));
    assert_eq!(store.keys(..).collect::<Vec<_>>(), [b"a", b"b"]);
    assert_eq!(["a", "b", "c"].map(|key| store.history(key).count()), [1, 1, 0]);
    assert_eq!(store.changes_since(2)?.count(), 0);
    Ok(())
}
