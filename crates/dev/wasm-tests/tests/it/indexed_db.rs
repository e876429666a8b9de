//! Tests `quorarium-core` on a real IndexedDB. `tests/e2e/library.mjs` has real tabs and a real quota.
#![allow(clippy::missing_assert_message, reason = "a test's name is its claim")]

use std::pin::pin;
use std::task::{Context, Waker};

use quorarium_core::{Disk, Error, Event, IndexedDb, Outcome, Store};
use wasm_bindgen_test::wasm_bindgen_test;
use web_store::database::{Database, Durability};

pub(crate) fn save(disk: &mut Disk, path: &str) -> Result<(), Error> {
    disk.write(path, 0, b"synced")?;
    disk.sync(path)?;
    disk.sync("/")
}

/// Opens a disk, and stores one more file in it.
pub(crate) async fn with_file(name: &str, path: &str) -> Result<IndexedDb, Error> {
    let mut db = IndexedDb::open(name).await?;
    save(db.disk(), path)?;
    db.flush().await?;
    Ok(db)
}

pub(crate) async fn names(name: &str) -> Result<Vec<String>, Error> {
    IndexedDb::open(name).await?.disk().list("/")
}

async fn database(name: &str) -> Result<Database, web_store::StoreError> {
    Database::open(&format!("quorarium-core/{name}"), Durability::Relaxed).await
}

#[wasm_bindgen_test]
async fn indexed_db_keeps_the_keys_of_raftexample_while_it_compacts() -> Outcome {
    for visit in 0..4 {
        let mut db = IndexedDb::open("raft").await?;
        if visit == 0 {
            raftexample::found(&[1], db.disk())?;
        }
        let mut replica = raftexample::start(1, &[1], db.disk())?;
        assert_eq!(replica.machine().0.len(), visit * 12);
        let before = replica.snapshot_index();
        for key in 0..12 {
            replica.propose(raftexample::put(&format!("{visit}/{key}"), &"x".repeat(1000)))?;
            replica.compact();
            assert_eq!(replica.work_and_flush(&mut db).await?.events.len(), 1);
        }
        assert!(replica.snapshot_index() > before);
    }
    Ok(())
}

#[wasm_bindgen_test]
async fn indexed_db_drops_the_segments_that_a_replica_purges() -> Outcome {
    let segments = |disk: &Disk| disk.list(&format!("{}/wal", raftexample::DIRECTORY));
    let mut db = IndexedDb::open("purged").await?;
    raftexample::found(&[1], db.disk())?;
    let mut replica = raftexample::start(1, &[1], db.disk())?;
    let first = "0000000000000000-0000000000000000.wal".to_owned();
    assert!(segments(db.disk())?.contains(&first), "{first} is the first segment");
    for _ in 0..4 {
        replica.propose(raftexample::put("large", &"x".repeat(600_000)))?;
        replica.compact();
        assert_eq!(replica.work_and_flush(&mut db).await?.events.len(), 1);
    }
    drop(db);
    let mut db = IndexedDb::open("purged").await?;
    assert!(!segments(db.disk())?.contains(&first), "{first} is still stored");
    assert_eq!(raftexample::start(1, &[1], db.disk())?.machine().0, replica.machine().0);
    Ok(())
}

#[wasm_bindgen_test]
async fn replica_answers_only_after_a_flush() -> Outcome {
    let mut db = IndexedDb::open("replica").await?;
    raftexample::found(&[1], db.disk())?;
    let mut replica = raftexample::start(1, &[1], db.disk())?;
    let request = replica.propose(raftexample::put("a", "1"))?;
    assert!(matches!(replica.work(db.disk()), Err(Error::Invalid(_))));
    let context = &mut Context::from_waker(Waker::noop());
    assert!(pin!(replica.work_and_flush(&mut db)).poll(context).is_pending());
    let output = replica.work_and_flush(&mut db).await?;
    assert_eq!(output.events, [Event::Applied(request, "a".to_owned())]);
    drop(db);
    let replica = raftexample::start(1, &[1], IndexedDb::open("replica").await?.disk())?;
    assert_eq!(replica.machine().0.len(), 1);
    Ok(())
}

#[wasm_bindgen_test]
async fn indexed_db_shrinks_with_a_compacted_store() -> Outcome {
    let mut db = IndexedDb::open("store").await?;
    let mut store = Store::open(db.disk(), "/db")?;
    for byte in 1..=70 {
        store.put(db.disk(), "key", [byte; 4000])?;
        db.flush().await?;
    }
    drop(db);
    let before = database("store").await?.read(&web_store::Store::ALL).await?.pages.len();

    let mut db = IndexedDb::open("store").await?;
    let mut store = Store::open(db.disk(), "/db")?;
    assert_eq!(store.list_at("key", 2)?[0].value, vec![1; 4000]);
    store.compact(db.disk(), store.revision())?;
    store.defragment(db.disk())?;
    db.flush().await?;
    drop(db);

    let store = Store::open(IndexedDb::open("store").await?.disk(), "/db")?;
    assert_eq!(store.list("key")[0].value, vec![70; 4000]);
    assert_eq!(store.get_at("key", 2), Err(Error::Compacted));
    assert!(database("store").await?.read(&web_store::Store::ALL).await?.pages.len() < before / 4);
    Ok(())
}

#[wasm_bindgen_test]
async fn indexed_db_keeps_what_was_synced_before_the_last_flush() -> Outcome {
    for _ in 0..3 {
        let mut db = IndexedDb::open("cut").await?;
        save(db.disk(), "/kept")?;
        db.disk().write("/kept", 6, &[7; 9000])?;
        db.disk().write("/unsynced", 0, &[7; 9000])?;
        db.flush().await?;
        save(db.disk(), "/unflushed")?;
    }
    assert_eq!(names("cut").await?, ["kept"]);
    assert_eq!(IndexedDb::open("cut").await?.disk().read("/kept")?, b"synced");
    Ok(())
}

#[wasm_bindgen_test]
async fn indexed_db_has_one_handle_and_is_not_deleted_under_it() -> Outcome {
    let mut db = IndexedDb::open("lock").await?;
    assert_eq!(names("lock").await, Err(Error::Locked));
    assert_eq!(IndexedDb::delete("lock").await, Err(Error::Locked));
    save(db.disk(), "/file")?;
    db.flush().await?;
    drop(db);
    assert_eq!(names("lock").await?, ["file"]);
    IndexedDb::delete("lock").await?;
    assert_eq!(names("lock").await?, [""; 0]);
    Ok(())
}

#[wasm_bindgen_test]
async fn indexed_db_follows_a_cancelled_flush_and_a_replaced_disk() -> Outcome {
    let mut db = IndexedDb::open("odd").await?;
    save(db.disk(), "/a")?;
    assert!(pin!(db.flush()).poll(&mut Context::from_waker(Waker::noop())).is_pending());
    save(db.disk(), "/b")?;
    db.flush().await?;
    let earlier = db.disk().clone();
    save(db.disk(), "/c")?;
    db.flush().await?;
    *db.disk() = earlier;
    db.flush().await?;
    drop(db);
    assert_eq!(names("odd").await?, ["a", "b"]);
    assert_eq!(IndexedDb::open("odd").await?.disk().read("/a")?, b"synced");
    Ok(())
}

#[wasm_bindgen_test]
async fn indexed_db_names_each_damaged_record_and_changes_nothing() -> Outcome {
    let mut db = IndexedDb::open("damage").await?;
    for path in ["/a", "/b"] {
        save(db.disk(), path)?;
        db.flush().await?;
    }
    drop(db);
    let database = database("damage").await?;
    let records = database.read(&web_store::Store::ALL).await?;
    // The notes are empty.
    let used = web_store::Records { notes: Default::default(), ..records.clone() }.into_pairs();
    assert_eq!(used.len(), 4, "writer, checkpoint, page and slice");
    for (key, record) in used {
        database.change(key, |record| record[..record.len() - 1].to_vec()).await?;
        let error = names("damage").await.expect_err("a record is cut");
        assert!(
            matches!(&error, Error::Damaged(text) if text.contains(&key.to_string())),
            "{error}"
        );
        database.change(key, |_| record).await?;
    }
    assert_eq!(database.read(&web_store::Store::ALL).await?.into_pairs(), records.into_pairs());
    assert_eq!(names("damage").await?, ["a", "b"]);
    Ok(())
}
