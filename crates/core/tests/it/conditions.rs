//! Conditional writes, alone and as commands.

use quorarium_core::{Change, Condition, Disk, Error, StateMachine, Store};
#[cfg(target_arch = "wasm32")]
use wasm_bindgen_test::wasm_bindgen_test as test;

#[test]
fn each_condition_holds_only_for_its_state_of_the_key() -> Result<(), Error> {
    let disk = &mut Disk::new();
    let mut store = Store::open(disk, "/db")?;
    store.write(disk, &[Change::put("empty", ""), Change::put("deleted", "1")])?;
    store.write(disk, &[Change::put("one", "1"), Change::delete("deleted")])?;
    for (index, (key, holding)) in (1..).step_by(10).zip([
        ("empty", [false, true, true, false, false, true]),
        ("one", [false, true, false, true, false, false]),
        ("deleted", [true, false, false, false, true, false]),
        ("missing", [true, false, false, false, true, false]),
    ]) {
        let conditions = [
            Condition::absent(key),
            Condition::exists(key),
            Condition::value(key, ""),
            Condition::value(key, "1"),
            Condition::mod_revision(key, 0),
            Condition::mod_revision(key, 2),
        ];
        for ((condition, holds), index) in conditions.into_iter().zip(holding).zip(index..) {
            let conditions = [Condition::exists("one"), condition];
            let failed =
                Error::ConditionFailed { position: 1, found: store.get(key).map(Box::new) };
            let next =
                |store: &Store| if holds { Ok(store.revision() + 1) } else { Err(failed.clone()) };
            let changes = [Change::put("written", "")];
            assert_eq!(next(&store), store.write_if(disk, &conditions, &changes), "{conditions:?}");
            let command = Store::write_if_command(&conditions, &changes);
            let expected = next(&store);
            let response = StateMachine::apply(&mut store, disk, index, &command)?;
            assert_eq!(response, expected, "{conditions:?} as a command");
        }
    }
    assert_eq!(store.history("written").count(), 2 * 9);
    Ok(())
}

/// Logs have these bytes. Never change them.
#[test]
fn conditional_command_keeps_its_stored_format() {
    let conditions = [
        Condition::absent("a"),
        Condition::exists("b"),
        Condition::value("c", ""),
        Condition::mod_revision("d", 7),
    ];
    let stored: [&[u8]; 5] = [
        b"\x0a\x06\x0a\x01k\x12\x01v",
        b"\x1a\x05\x0a\x01a\x10\x00",
        b"\x1a\x05\x0a\x01b\x10\x01",
        b"\x1a\x05\x0a\x01c\x1a\x00",
        b"\x1a\x05\x0a\x01d\x20\x07",
    ];
    assert_eq!(Store::write_if_command(&conditions, &[Change::put("k", "v")]), stored.concat());
    assert_eq!(Store::write_command(&[Change::put("k", "v")]), stored[0]);
}

#[test]
fn command_with_an_unknown_condition_writes_nothing() -> Result<(), Error> {
    let disk = &mut Disk::new();
    let mut store = Store::open(disk, "/db")?;
    let command = b"\x0a\x06\x0a\x01k\x12\x01v\x1a\x05\x0a\x01d\x28\x07";
    assert!(matches!(StateMachine::apply(&mut store, disk, 1, command)?, Err(Error::Invalid(_))));
    assert_eq!(store.revision(), 1);
    Ok(())
}
