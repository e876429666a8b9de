//! Reads the records of a transaction in batches, so that the browser never holds a second copy of a large session.

use js_sys::Array;
use wasm_bindgen::prelude::*;
use web_sys::{IdbKeyRange, IdbTransaction};

use super::error::StoreError;
use super::keys::{bytes, key_of, store};
use super::layout::{Key, Store};
use super::request::{answer, refused};
use super::stored::Records;

/// The number of records in one request. That is about 4 MB of pages.
const BATCH_RECORDS: u32 = 1024;

/// Reads all records of some object stores.
pub(super) async fn read(
    transaction: &IdbTransaction,
    stores: &[Store],
) -> Result<Records, StoreError> {
    let mut records = Records::default();
    read_each(transaction, stores, &mut |key, record| records.insert(key, record)).await?;
    Ok(records)
}

/// Passes each record with a known key to `take`, in key order.
pub(super) async fn read_each(
    transaction: &IdbTransaction,
    stores: &[Store],
    take: &mut dyn FnMut(Key, Vec<u8>),
) -> Result<(), StoreError> {
    for name in stores {
        let store = store(transaction, *name)?;
        let mut range = JsValue::UNDEFINED;
        loop {
            let keys = store.get_all_keys_with_key_and_limit(&range, BATCH_RECORDS);
            let keys = Array::from(&answer(&keys.map_err(refused)?).await?);
            let values = store.get_all_with_key_and_limit(&range, BATCH_RECORDS);
            let values = Array::from(&answer(&values.map_err(refused)?).await?);
            for (key, value) in keys.iter().zip(values.iter()) {
                if let Some(key) = key_of(*name, &Array::from(&key)) {
                    take(key, bytes(&value));
                }
            }
            if keys.length() < BATCH_RECORDS {
                break;
            }
            range = IdbKeyRange::lower_bound_with_open(&keys.pop(), true).map_err(refused)?.into();
        }
    }
    Ok(())
}

/// Returns the number of records in some object stores.
#[expect(clippy::cast_possible_truncation, clippy::cast_sign_loss, reason = "a count is a u32")]
pub(super) async fn count(
    transaction: &IdbTransaction,
    stores: &[Store],
) -> Result<usize, StoreError> {
    let mut all = 0;
    for name in stores {
        let count = answer(&store(transaction, *name)?.count().map_err(refused)?).await?;
        all += count.unchecked_into_f64() as usize;
    }
    Ok(all)
}
