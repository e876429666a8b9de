//! Compares a flushed append of 100 bytes with a bare IndexedDB put of that size. `cargo xtask bench core` runs it.
#![cfg(target_arch = "wasm32")]

use quorarium_core::{Error, IndexedDb, Wal};
use wasm_bindgen::prelude::*;
use wasm_bindgen_test::{console_log, wasm_bindgen_test, wasm_bindgen_test_configure};

wasm_bindgen_test_configure!(run_in_browser);

const ROUNDS: usize = 15;
/// More than the slices between two checkpoints, so that each round has its share of them.
const WRITES: u32 = 130;

#[wasm_bindgen(inline_js = "
export const now = () => performance.now();
export async function time_bare_puts(count) {
  const request = indexedDB.open('bare');
  request.onupgradeneeded = () => request.result.createObjectStore('values');
  await new Promise((done) => (request.onsuccess = done));
  const began = now();
  for (let key = 0; key < count; key++) {
    const transaction = request.result.transaction('values', 'readwrite', { durability: 'strict' });
    transaction.objectStore('values').put(new Uint8Array(100).fill(7), [began, key]);
    await new Promise((done) => (transaction.oncomplete = done));
  }
  return now() - began;
}")]
extern "C" {
    fn now() -> f64;
    async fn time_bare_puts(count: u32) -> JsValue;
}

#[wasm_bindgen_test]
async fn flush_of_an_append() -> Result<(), Error> {
    let mut db = IndexedDb::open("bench").await?;
    let (mut wal, _) = Wal::open(db.disk(), "/log")?;
    let mut rounds = Vec::new();
    for _ in 0..ROUNDS {
        let bare = time_bare_puts(WRITES).await.as_f64().unwrap_throw();
        let began = now();
        for _ in 0..WRITES {
            wal.append(db.disk(), [7; 100])?;
            db.flush().await?;
        }
        rounds.push(((now() - began) / bare, bare / f64::from(WRITES)));
    }
    rounds.sort_by(|one, other| one.0.total_cmp(&other.0));
    let [(least, _), (median, bare), (most, _)] = [0, ROUNDS / 2, ROUNDS - 1].map(|at| rounds[at]);
    console_log!(
        "flushed append: {median:.2} times a bare put of {bare:.2} ms ({least:.2} to {most:.2})"
    );
    Ok(())
}
