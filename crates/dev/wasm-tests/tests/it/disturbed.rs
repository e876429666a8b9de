//! `IndexedDb` when the browser, or other code in its origin, interferes.
#![allow(clippy::missing_assert_message, reason = "a test's name is its claim")]

use std::pin::pin;

use quorarium_core::{Error, IndexedDb, Outcome};
use wasm_bindgen_test::wasm_bindgen_test;

use crate::browser::{drop_after, in_time, run, run_with};
use crate::indexed_db::{names, save, with_file};

/// Ends a handle's lock, as a browser does when the user leaves a page that Back can restore.
async fn end_lock(name: &str) {
    let script = "await navigator.locks.request(input, { steal: true }, () => {});
        while ((await navigator.locks.query()).held.some(({ name }) => name === input));";
    run_with(script, &format!("quorarium-core/{name}").into()).await;
}

fn assert_unavailable(outcome: &Result<(), Error>, part: &str) {
    assert!(matches!(outcome, Err(Error::Unavailable(text)) if text.contains(part)), "{outcome:?}");
}

#[wasm_bindgen_test]
async fn busy_thread_is_not_taken_for_another_tab() -> Outcome {
    let mut opening = pin!(IndexedDb::open("busy"));
    assert!(drop_after(1, &mut opening).await.is_none());
    run("for (const end = Date.now() + 1100; Date.now() < end; );").await;
    Ok(opening.await.map(drop)?)
}

#[wasm_bindgen_test]
async fn timeout_that_overtakes_the_grant_is_not_taken_for_another_tab() -> Outcome {
    // The lock becomes free when the first wait starts. That wait times out before the thread can take the grant.
    run("const release = await new Promise((held) => {
            navigator.locks.request('quorarium-core/late', () => new Promise(held));
        });
        const [{ timeout }, timer] = [AbortSignal, new AbortController()];
        AbortSignal.timeout = () => {
            AbortSignal.timeout = timeout;
            release();
            queueMicrotask(() => {
                for (const end = Date.now() + 100; Date.now() < end; );
                timer.abort(new DOMException('', 'TimeoutError'));
            });
            return timer.signal;
        }")
    .await;
    Ok(IndexedDb::open("late").await.map(drop)?)
}

#[wasm_bindgen_test]
async fn flush_takes_a_lost_lock_again() -> Outcome {
    let mut db = with_file("restored", "/a").await?;
    end_lock("restored").await;
    db.flush().await?;
    assert_eq!(IndexedDb::delete("restored").await, Err(Error::Locked));
    drop(db);
    assert_eq!(names("restored").await?, ["a"]);
    Ok(())
}

#[wasm_bindgen_test]
async fn overtaken_handle_neither_writes_nor_locks() -> Outcome {
    let mut old = with_file("overtaken", "/a").await?;
    end_lock("overtaken").await;
    with_file("overtaken", "/b").await?;
    save(old.disk(), "/c")?;
    assert_eq!(old.flush().await, Err(Error::Locked));
    assert_eq!(names("overtaken").await?, ["a", "b"]);
    Ok(())
}

#[wasm_bindgen_test]
async fn handle_does_not_write_to_a_new_disk_of_its_name() -> Outcome {
    let mut old = with_file("replaced", "/old").await?;
    end_lock("replaced").await;
    IndexedDb::delete("replaced").await?;
    with_file("replaced", "/new").await?;
    save(old.disk(), "/stale")?;
    for _ in 0..3 {
        assert!(old.flush().await.is_err());
    }
    assert_eq!(names("replaced").await?, ["new"]);
    Ok(())
}

#[wasm_bindgen_test]
async fn flush_without_changes_fails_after_a_deletion() -> Outcome {
    let mut db = with_file("gone", "/a").await?;
    run("await result(indexedDB.deleteDatabase('quorarium-core/gone'))").await;
    for _ in 0..3 {
        assert_unavailable(&db.flush().await, "was deleted");
    }
    Ok(())
}

#[wasm_bindgen_test]
async fn blocked_delete_returns_and_ends_with_the_other_connection() -> Outcome {
    with_file("blocked", "/a").await?;
    let connection = run("return result(indexedDB.open('quorarium-core/blocked'))").await;
    assert_unavailable(&in_time(IndexedDb::delete("blocked")).await, "another connection");
    assert_eq!(in_time(names("blocked")).await, Err(Error::Locked));
    run_with("input.close()", &connection).await;
    assert_eq!(names("blocked").await?, [""; 0]);
    Ok(())
}

#[wasm_bindgen_test]
async fn unknown_error_keeps_the_reason_of_the_browser() -> Outcome {
    let mut db = with_file("unknown", "/a").await?;
    save(db.disk(), "/b")?;
    let put = run("const { put } = IDBObjectStore.prototype;
        IDBObjectStore.prototype.put = () => { throw new DOMException('bad sector', 'UnknownError'); };
        return put")
    .await;
    let flushed = db.flush().await;
    run_with("IDBObjectStore.prototype.put = input", &put).await;
    assert_unavailable(&flushed, "UnknownError: bad sector");
    db.flush().await?;
    drop(db);
    assert_eq!(names("unknown").await?, ["a", "b"]);
    Ok(())
}
