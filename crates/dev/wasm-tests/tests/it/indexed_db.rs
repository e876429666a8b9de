//! Tests `quorarium-core` on a real IndexedDB. `tests/e2e/library.mjs` has real tabs and a real quota.
#![allow(clippy::missing_assert_message, reason = "a test's name is its claim")]

use std::pin::pin;
use std::task::{Context, Waker};

use quorarium_core::{Disk, Error, IndexedDb, Outcome, Store};
use raftexample::Server;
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
        let mut server = Server::start(1, &[1], db.disk())?;
        server.node.campaign()?;
        server.work(db.disk())?;
        assert_eq!(server.keys.len(), visit * 12);
        for key in 0..12 {
            server.propose(&format!("{visit}/{key}"), &"x".repeat(1000))?;
            server.work(db.disk())?;
            db.flush().await?;
        }
        assert!(server.events.iter().any(|event| event.starts_with("purges")));
    }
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
    let before = database("store").await?.read().await?.pages.len();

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
    assert!(database("store").await?.read().await?.pages.len() < before / 4);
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
    assert!(names("lock").await?.is_empty());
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
    let records = database.read().await?;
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
    assert_eq!(database.read().await?.into_pairs(), records.into_pairs());
    assert_eq!(names("damage").await?, ["a", "b"]);
    Ok(())
}
