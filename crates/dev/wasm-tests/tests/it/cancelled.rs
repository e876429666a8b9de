//! Drops each future of `IndexedDb` after each of its polls.
#![allow(clippy::missing_assert_message, reason = "a test's name is its claim")]

use quorarium_core::{Error, IndexedDb, Outcome};
use wasm_bindgen_test::wasm_bindgen_test;

use crate::browser::{assert_clean, drop_after, in_time, run, watch};
use crate::indexed_db::{names, save, with_file};

/// Runs `case` with more and more steps, until it returns that its future has ended. Each run has its own disk.
async fn at_each_step(test: &str, case: impl AsyncFn(&str, u32) -> Result<bool, Error>) -> Outcome {
    watch().await;
    for steps in 0..100 {
        let name = format!("{test}-{steps}");
        let has_ended = in_time(case(&name, steps)).await?;
        assert_clean(&name).await;
        in_time(IndexedDb::delete(&name)).await?;
        assert_clean(&name).await;
        if has_ended {
            assert!(steps > 2, "{test} has waited for the browser");
            return Ok(());
        }
    }
    Err("the future never ends".into())
}

#[wasm_bindgen_test]
async fn dropped_open_of_a_new_disk_leaves_it_usable() -> Outcome {
    at_each_step("open-new", async |name, steps| {
        let has_ended = drop_after(steps, IndexedDb::open(name)).await.transpose()?.is_some();
        with_file(name, "/a").await?;
        assert_eq!(names(name).await?, ["a"]);
        Ok(has_ended)
    })
    .await
}

#[wasm_bindgen_test]
async fn dropped_open_of_a_stored_disk_keeps_it() -> Outcome {
    at_each_step("open-stored", async |name, steps| {
        with_file(name, "/a").await?;
        let has_ended = drop_after(steps, IndexedDb::open(name)).await.transpose()?.is_some();
        assert_eq!(names(name).await?, ["a"]);
        Ok(has_ended)
    })
    .await
}

#[wasm_bindgen_test]
async fn dropped_delete_of_an_open_disk_keeps_it() -> Outcome {
    at_each_step("delete-open", async |name, steps| {
        let db = with_file(name, "/a").await?;
        let deleted = drop_after(steps, IndexedDb::delete(name)).await;
        assert!(matches!(deleted, None | Some(Err(Error::Locked))));
        drop(db);
        assert_eq!(names(name).await?, ["a"]);
        Ok(deleted.is_some())
    })
    .await
}

#[wasm_bindgen_test]
async fn dropped_delete_never_takes_a_later_write() -> Outcome {
    at_each_step("delete", async |name, steps| {
        with_file(name, "/a").await?;
        let has_ended = drop_after(steps, IndexedDb::delete(name)).await.transpose()?.is_some();
        with_file(name, "/b").await?;
        let found = names(name).await?;
        assert!(found == ["b"] || !has_ended && found == ["a", "b"], "{found:?}");
        Ok(has_ended)
    })
    .await
}

/// Stores `/a`, and then drops a flush of `paths`. Returns the handle, and whether the flush has ended.
async fn drop_flush(
    name: &str,
    steps: u32,
    (paths, disconnects): (&[&str], bool),
) -> Result<(IndexedDb, bool), Error> {
    let mut db = with_file(name, "/a").await?;
    paths.iter().try_for_each(|path| save(db.disk(), path))?;
    if disconnects {
        run("connections.forEach((connection) => connection.close())").await;
    }
    let has_ended = drop_after(steps, db.flush()).await.transpose()?.is_some();
    Ok((db, has_ended))
}

const FLUSHES: [(&[&str], bool); 4] =
    [(&["/b", "/c"], false), (&["/b", "/c"], true), (&[], false), (&[], true)];

#[wasm_bindgen_test]
async fn dropped_flush_and_handle_store_all_or_nothing() -> Outcome {
    for flush in FLUSHES {
        at_each_step("flush-and-handle", async |name, steps| {
            let (mut db, has_ended) = drop_flush(name, steps, flush).await?;
            let all = db.disk().list("/")?;
            drop(db);
            let found = names(name).await?;
            assert!(found == all || !has_ended && found == ["a"], "{found:?}");
            Ok(has_ended)
        })
        .await?;
    }
    Ok(())
}

#[wasm_bindgen_test]
async fn dropped_flushes_are_part_of_the_next_flush() -> Outcome {
    for flush in FLUSHES {
        at_each_step("flush", async |name, steps| {
            let (mut db, has_ended) = drop_flush(name, steps, flush).await?;
            save(db.disk(), "/d")?;
            drop_after(steps, db.flush()).await.transpose()?;
            db.flush().await?;
            let all = db.disk().list("/")?;
            drop(db);
            let mut db = IndexedDb::open(name).await?;
            for file in all {
                assert_eq!(db.disk().read(&format!("/{file}"))?, b"synced");
            }
            Ok(has_ended)
        })
        .await?;
    }
    Ok(())
}
