//! Tests what a session stores, and what happens when the store fails or is damaged.

use super::*;

#[test]
fn nothing_is_shown_as_acknowledged_before_its_slice_completed() {
    let mut tab = Tab::fresh(SCENARIO);
    tab.play(60);
    let id = tab.console("put greeting hello");
    for _ in 0..60 {
        tab.turn();
    }
    assert_eq!(tab.session.run().world().operations().acknowledged, 1, "the cluster did it");
    assert!(!tab.replies.contains_key(&id), "but nobody may know");
    assert_eq!(tab.acknowledged_shown, 0, "and no picture shows it");
    tab.play(4);
    assert!(tab.replies.contains_key(&id), "its slice completed");
    assert_eq!(tab.acknowledged_shown, 1, "and the picture shows it");
}

#[test]
fn slice_waits_for_the_one_in_flight() {
    let mut tab = Tab::fresh(SCENARIO);
    tab.play(60);
    let puts = ["put a 1", "put b 2"].map(|line| {
        let id = tab.console(line);
        (0..60).for_each(|_| tab.turn());
        id
    });
    assert_eq!(tab.session.run().world().operations().acknowledged, 2);
    assert_eq!(tab.pending.len(), 1);
    tab.play(4);
    assert!(puts.iter().all(|id| tab.replies.contains_key(id)), "both are stored in the end");
}

/// Repeatedly kills the tab under load, while slices complete at random times.
fn survive(seed: u64, lose_actions: bool) {
    let mut dice = seed;
    let mut roll = |sides: u64| {
        dice = dice.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1_442_695_040_888_963_407);
        (dice >> 33) % sides
    };
    let mut tab = Tab::fresh(SCENARIO);
    tab.command(Command::Play { speed: Some(Speed { num: 1, den: 2 }) });
    tab.play(60);
    tab.console("load put key=load/{0..9} value=64B rate=100/s");
    let mut acknowledged = Vec::new();
    for life in 0..reference::by_tier(3, 6) {
        let mut asked = Vec::new();
        for put in 0..40 {
            let line = format!("put key/{life}/{put} value-{life}-{put}");
            asked.push((tab.console(&line), life, put));
            for _ in 0..roll(12) {
                tab.turn();
                if roll(3) == 0 {
                    tab.complete_one();
                }
            }
        }
        let is_known = |id| matches!(tab.replies.get(id), Some(Ok(Answer::Console(a))) if a.ok);
        acknowledged.extend(asked.iter().filter(|(id, ..)| is_known(id)).map(|(_, a, b)| (*a, *b)));
        // The tab dies here. Slices in flight may or may not have been stored.
        for _ in 0..roll(3) {
            if let Some((slice, _)) = tab.pending.pop_front() {
                tab.shelf.commit(&slice);
            }
        }
        if lose_actions {
            tab.shelf.records.retain(|key, _| key.store() != Store::Actions);
        }
        tab = Tab::reopened(tab.shelf);
        tab.play(100);
    }
    assert!(acknowledged.len() > 50, "seed {seed}: only {} puts came through", acknowledged.len());
    for (life, put) in acknowledged {
        let found = tab.output(&format!("get key/{life}/{put}"));
        let expected = format!("key/{life}/{put}\nvalue-{life}-{put}");
        assert_eq!(found, expected, "seed {seed}: an acknowledged put");
    }
    if lose_actions {
        let id = tab.ask(Request::Link);
        assert!(matches!(tab.answer(id), Err(Refusal::NotPossible { .. })), "there is no link");
    } else {
        let (shared, replayed) = tab.fingerprint_by_replay();
        assert_eq!(shared, replayed, "seed {seed}: replay from the start is the same run");
    }
}

#[test]
fn every_acknowledged_put_survives_a_killed_tab() {
    (1..=reference::by_tier(1, 3)).for_each(|seed| survive(seed, false));
}

#[test]
fn every_acknowledged_put_survives_a_killed_tab_without_its_actions() {
    survive(5, true);
}

#[test]
fn a_damaged_wal_page_stops_its_server_and_no_other() {
    let mut tab = Tab::fresh(SCENARIO);
    tab.play(60);
    for put in 0..40 {
        tab.output(&format!("put key/{put} {}", "x".repeat(500)));
    }
    tab.play(400);
    // A checkpoint has put every page in place by now or at the next opening.
    let mut tab = Tab::reopened(tab.shelf);
    tab.play(100);
    let mut shelf = tab.shelf;
    let largest = shelf
        .records
        .iter()
        .filter(|(key, _)| matches!(key, Key::Page(at) if at.node == 1 && at.page == 1))
        .max_by_key(|(_, record)| record.len())
        .map(|(key, _)| *key)
        .expect("n2 has a second page of its log");
    shelf.records.get_mut(&largest).expect("there")[1_000] ^= 0x40;

    let revived = revive(shelf.read()).expect("the session goes on");
    assert_eq!(revived.recovery.damaged.len(), 1, "{:?}", revived.recovery.damaged);
    assert!(revived.recovery.damaged[0].starts_with("n2: pages [1, "), "{:?}", revived.recovery);
    let mut tab = Tab::reopened(shelf);
    tab.play(150);
    let state = tab.session.run().state();
    let fatal = state.nodes[1].fatal.clone().expect("n2 says so");
    assert!(fatal.contains("crc") || fatal.contains("wal"), "{fatal}");
    assert!(state.nodes[0].up && state.nodes[2].up, "the others go on: {state:?}");
    assert_eq!(tab.output("get key/7"), format!("key/7\n{}", "x".repeat(500)));
}

/// The file of a server's first log segment.
fn log_file(session: &Session, node: usize) -> u32 {
    let disk = &session.run().world().machines()[node].disk;
    let path = "/var/lib/etcd/member/wal/0000000000000000-0000000000000000.wal";
    disk.open(path).expect("there is a log").0
}

#[test]
fn a_lost_page_of_the_log_stops_its_server_too() {
    let mut tab = Tab::fresh(SCENARIO);
    tab.play(60);
    for put in 0..40 {
        tab.output(&format!("put key/{put} {}", "x".repeat(500)));
    }
    let mut tab = Tab::reopened(tab.shelf);
    tab.play(100);
    let log = log_file(&tab.session, 2);
    let is_second =
        |key: &Key| matches!(key, Key::Page(at) if at.node == 2 && at.file == log && at.page == 1);
    let mut shelf = tab.shelf;
    let lost = *shelf.records.keys().find(|key| is_second(key)).expect("there");
    shelf.records.remove(&lost);
    let mut tab = Tab::reopened(shelf);
    tab.play(150);
    let state = tab.session.run().state();
    assert!(state.nodes[2].fatal.is_some(), "{state:?}");
    assert!(state.nodes[0].up && state.nodes[1].up, "the others go on: {state:?}");
}

#[test]
fn a_session_of_an_earlier_format_keeps_its_data() {
    let mut tab = Tab::fresh(SCENARIO);
    tab.play(60);
    for put in 0..40 {
        tab.output(&format!("put key/{put} {put}"));
    }
    let mut stored = tab.shelf.read();
    stored.head.world[0] -= 1;
    let revived = revive(stored).expect("it is taken over");
    assert!(revived.recovery.is_taken_over);
    let mut tab = Tab::of(Session::new(revived.run, revived.keeper), tab.shelf);
    tab.play(150);
    assert_eq!(tab.output("get key/7"), "key/7\n7");
    let id = tab.ask(Request::Link);
    assert!(matches!(tab.answer(id), Err(Refusal::NotPossible { .. })), "there is no link");
    // The session now has the current format, but still cannot be replayed.
    tab.output("put key/7 again");
    let mut tab = Tab::reopened(tab.shelf);
    tab.play(150);
    assert_eq!(tab.output("get key/7"), "key/7\nagain");
    let id = tab.ask(Request::Link);
    assert!(matches!(tab.answer(id), Err(Refusal::NotPossible { .. })), "there is no link");
}

#[test]
fn a_session_of_a_later_format_is_named_as_such() {
    let mut tab = Tab::fresh(SCENARIO);
    tab.play(60);
    let mut stored = tab.shelf.read();
    stored.head.world[0] += 1;
    let status = revive(stored).map(|_| ()).map_err(StorageStatus::from);
    assert!(matches!(status, Err(StorageStatus::Newer { .. })), "{status:?}");
}

#[test]
fn a_saved_session_goes_on_elsewhere_with_its_link() {
    let mut tab = Tab::fresh(SCENARIO);
    tab.play(60);
    tab.output("put greeting hello");
    let id = tab.ask(Request::Save);
    let Ok(Answer::File(file)) = tab.answer(id) else { panic!("there is a file") };

    let (records, _) = file::unpack(&file[..], u64::MAX).expect("our own file");
    let stored = Stored::from_records(records).expect("undamaged").expect("a session");
    let revived = revive(stored).expect("it goes on");
    let visit = Session::new(revived.run, MemoryReason::Visiting);
    let mut tab = Tab::of(visit, MemoryStore::default());
    tab.play(150);
    assert_eq!(tab.output("get greeting"), "greeting\nhello");

    // Once stored, the session is complete on the next visit.
    tab.session.save_as_copy();
    tab.output("put greeting again");
    let mut tab = Tab::reopened(tab.shelf);
    tab.play(150);
    assert_eq!(tab.output("get greeting"), "greeting\nagain");
    let (shared, replayed) = tab.fingerprint_by_replay();
    assert_eq!(shared, replayed, "replay from the start is the same run");
}

#[test]
fn a_saved_session_that_was_cut_or_changed_is_refused() {
    let mut tab = Tab::fresh(SCENARIO);
    tab.play(60);
    let id = tab.ask(Request::Save);
    let Ok(Answer::File(file)) = tab.answer(id) else { panic!("there is a file") };
    for length in (0..file.len()).step_by(97) {
        assert!(file::unpack(&file[..length], u64::MAX).is_err(), "cut at {length}");
    }
    let (mut records, _) = file::unpack(&file[..], u64::MAX).expect("our own file");
    *records.checkpoint[0].1.last_mut().expect("it has content") ^= 1;
    assert_eq!(file::stored(records).err(), Some(FileError::Malformed));
    assert_eq!(file::unpack(&b"PK"[..], u64::MAX).err(), Some(FileError::NotASession));
    assert_eq!(file::unpack(&b"quorarium session 3\n"[..], u64::MAX).err(), Some(FileError::Newer));
}

#[test]
fn a_full_store_stops_the_world_until_the_visitor_chooses() {
    let mut tab = Tab::fresh(SCENARIO);
    tab.play(60);
    let id = tab.console("put greeting hello");
    while tab.pending.is_empty() {
        tab.turn();
    }
    tab.refuse_one(StoreError::Full { message: "no room".into() });
    assert!(matches!(tab.statuses.last(), Some(StorageStatus::Full { .. })), "it says so");
    let event = tab.session.run().world().event();
    tab.play(100);
    assert_eq!(tab.session.run().world().event(), event, "time stands still");
    assert!(!tab.replies.contains_key(&id), "and nothing is acknowledged");

    tab.command(Command::Play { speed: None });
    assert!(
        matches!(tab.statuses.last(), Some(StorageStatus::Persistent { .. })),
        "it tries again"
    );
    assert!(tab.answer(id).is_ok(), "with room, all is well");
}

#[test]
fn a_full_store_can_be_left_behind() {
    let mut tab = Tab::fresh(SCENARIO);
    tab.play(60);
    let id = tab.console("put greeting hello");
    while tab.pending.is_empty() {
        tab.turn();
    }
    tab.refuse_one(StoreError::Full { message: "no room".into() });
    tab.command(Command::ContinueInMemory);
    let why = MemoryReason::Chosen;
    assert_eq!(tab.statuses.last(), Some(&StorageStatus::InMemory { why }));
    assert!(tab.answer(id).is_ok(), "in memory nothing waits");
    let id = tab.ask(Request::Flushed);
    assert!(tab.answer(id).is_err(), "and nothing is ever flushed");
}

#[test]
fn a_writer_that_lost_goes_on_in_memory_and_says_so() {
    let mut tab = Tab::fresh(SCENARIO);
    tab.play(60);
    tab.console("put greeting hello");
    while tab.pending.is_empty() {
        tab.turn();
    }
    tab.refuse_one(StoreError::Lost { ours: 1, theirs: 2 });
    let why = MemoryReason::TakenOver;
    assert_eq!(tab.statuses.last(), Some(&StorageStatus::InMemory { why }));
    tab.pending.clear();
    tab.play(200);
    assert!(tab.pending.is_empty(), "it writes no more");
}

#[test]
fn a_slice_that_the_browser_aborts_is_tried_again() {
    let mut tab = Tab::fresh(SCENARIO);
    tab.play(60);
    let id = tab.console("put greeting hello");
    (0..60).for_each(|_| tab.turn());
    tab.refuse_one(StoreError::Aborted { message: "a whim".into() });
    assert!(!tab.replies.contains_key(&id), "the put is not stored yet");
    assert!(tab.answer(id).is_ok(), "the next one holds it all");
    let mut tab = Tab::reopened(tab.shelf);
    tab.play(100);
    assert_eq!(tab.output("get greeting"), "greeting\nhello");
}

#[test]
fn a_store_that_does_not_answer_makes_the_world_wait() {
    let mut tab = Tab::fresh(SCENARIO);
    tab.play(60);
    for _ in 0..300 {
        tab.turn();
    }
    let event = tab.session.run().world().event();
    for _ in 0..100 {
        tab.turn();
    }
    assert_eq!(tab.session.run().world().event(), event, "it waits");
    let stalled =
        matches!(tab.statuses.last(), Some(StorageStatus::Persistent { stalled: true, .. }));
    assert!(stalled, "and says so: {:?}", tab.statuses.last());
    tab.play(20);
    assert!(tab.session.run().world().event() > event, "until the store is back");
}

#[test]
fn flushed_means_that_the_store_has_it_all() {
    let mut tab = Tab::fresh(SCENARIO);
    tab.play(100);
    let id = tab.ask(Request::Flushed);
    let event = tab.session.run().world().event();
    assert_eq!(tab.answer(id), Ok(Answer::Done));
    assert!(tab.shelf.read().head.event >= event, "the store knows this moment");
}
