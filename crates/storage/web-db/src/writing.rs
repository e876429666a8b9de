//! Writes one slice in one transaction, a batch of requests at a time.
//!
//! The first request reads the writer record, and its result arrives while the first batch is in flight. The
//! transaction aborts unless the epoch and the last slice are as expected. Each later batch starts when the one before
//! it has succeeded, so the browser never holds a second copy of a large session.
//!
//! A browser commits a transaction that has no more requests. A partial slice is never committed, because the next
//! batch starts inside an event handler: if that handler throws, as when memory runs out, the transaction aborts.

use std::cell::RefCell;
use std::iter::Peekable;
use std::rc::Rc;

use js_sys::{Array, Function, Uint8Array};
use wasm_bindgen::prelude::*;
use web_sys::{IdbKeyRange, IdbRequest, IdbTransaction};

use super::error::StoreError;
use super::keys::{bytes, js_key, store};
use super::layout::{Key, Store};
use super::record::seal;
use super::request::refused;
use super::slice::{Slice, Write};
use super::stored::Writer;

/// The number of requests in a batch. That is about 4 MB of pages.
const BATCH_REQUESTS: usize = 1024;

/// A slice that is being written. Dropping it aborts the transaction, unless that is already committing.
pub(super) struct Writing {
    progress: Rc<RefCell<Progress>>,
    _succeeded: Closure<dyn FnMut()>,
}

struct Progress {
    transaction: IdbTransaction,
    writes: Peekable<Box<dyn Iterator<Item = Write>>>,
    /// What the writer record must be, until it has been read.
    expected: Option<Writer>,
    /// The request whose success starts the next batch.
    awaited: IdbRequest,
    /// `None` until the transaction commits, or this module aborts it.
    outcome: Option<Result<(), StoreError>>,
}

impl Writing {
    /// Issues the first batch, which is all of a small slice.
    pub(super) fn start(
        transaction: &IdbTransaction,
        epoch: u64,
        slice: &Slice,
    ) -> Result<Writing, StoreError> {
        let last = Write::Put(Key::Writer, seal(&Writer { epoch, slice: slice.number }.encode()));
        let writes: Box<dyn Iterator<Item = Write>> = Box::new(slice.writes().chain([last]));
        let progress = Rc::new(RefCell::new(Progress {
            transaction: transaction.clone(),
            writes: writes.peekable(),
            expected: Some(Writer { epoch, slice: slice.number - 1 }),
            awaited: request_writer(transaction)?,
            outcome: None,
        }));
        let succeeded = Closure::<dyn FnMut()>::new({
            let progress = Rc::clone(&progress);
            move || progress.borrow_mut().go_on()
        });
        progress.borrow().awaited.set_onsuccess(Some(succeeded.as_ref().unchecked_ref()));
        let writing = Writing { progress, _succeeded: succeeded };
        writing.progress.borrow_mut().issue_batch()?;
        Ok(writing)
    }

    /// Returns the reason if this module has aborted the transaction.
    pub(super) fn outcome(&self) -> Result<(), StoreError> {
        self.progress.borrow().outcome.clone().unwrap_or(Ok(()))
    }
}

impl Drop for Writing {
    fn drop(&mut self) {
        let progress = self.progress.borrow();
        progress.awaited.set_onsuccess(None);
        if progress.outcome.is_none() {
            // The call fails only if the transaction has already aborted.
            let _ = progress.transaction.abort();
        }
    }
}

impl Progress {
    fn go_on(&mut self) {
        let handler = self.awaited.onsuccess();
        match self.next_batch(handler.as_ref()) {
            Ok(()) if self.writes.peek().is_some() => {}
            Ok(()) => {
                self.outcome = Some(Ok(()));
                self.awaited.set_onsuccess(None);
                commit(&self.transaction);
            }
            Err(error) => {
                self.outcome = Some(Err(error));
                drop(self.transaction.abort());
            }
        }
    }

    fn next_batch(&mut self, handler: Option<&Function>) -> Result<(), StoreError> {
        if let Some(expected) = self.expected.take() {
            judge(&self.awaited, expected)?;
        }
        if let Some(last) = self.issue_batch()? {
            last.set_onsuccess(handler);
            self.awaited = last;
        }
        Ok(())
    }

    /// Returns the batch's last request.
    fn issue_batch(&mut self) -> Result<Option<IdbRequest>, StoreError> {
        let mut last = None;
        for write in self.writes.by_ref().take(BATCH_REQUESTS) {
            last = Some(issue(&self.transaction, &write)?);
        }
        Ok(last)
    }
}

pub(super) fn request_writer(transaction: &IdbTransaction) -> Result<IdbRequest, StoreError> {
    store(transaction, Store::Meta)?.get(&js_key(Key::Writer)).map_err(refused)
}

/// Checks the result of [`request_writer`].
pub(super) fn judge(request: &IdbRequest, expected: Writer) -> Result<(), StoreError> {
    let record = request.result().map_err(refused)?;
    if record.is_undefined() {
        return Err(StoreError::Deleted);
    }
    let found = Writer::decode(&bytes(&record))?;
    if found.epoch != expected.epoch {
        Err(StoreError::Lost { ours: expected.epoch, theirs: found.epoch })
    } else if found.slice != expected.slice {
        Err(StoreError::OutOfOrder { expected: expected.slice, found: found.slice })
    } else {
        Ok(())
    }
}

#[expect(deprecated, reason = "web-sys marks it so because of its age; the standard does not")]
fn commit(transaction: &IdbTransaction) {
    // If `commit` fails, the transaction auto-commits slightly later.
    let _ = transaction.commit();
}

pub(super) fn issue(transaction: &IdbTransaction, write: &Write) -> Result<IdbRequest, StoreError> {
    let request = match write {
        Write::Clear(name) => store(transaction, *name)?.clear(),
        Write::ClearCheckpoint => {
            let from: Array = std::iter::once(JsValue::from("checkpoint")).collect();
            // An array sorts after every number.
            let to = Array::of2(&"checkpoint".into(), &Array::new());
            let range = IdbKeyRange::bound(&from, &to).map_err(refused)?;
            store(transaction, Store::Meta)?.delete(&range)
        }
        Write::Delete(key) => store(transaction, key.store())?.delete(&js_key(*key)),
        Write::Put(key, record) => {
            // A view of the record would make the browser clone all of WebAssembly memory.
            let copy = Uint8Array::from(&record[..]);
            store(transaction, key.store())?.put_with_key(&copy, &js_key(*key))
        }
    };
    request.map_err(refused)
}
