//! A minimal in-memory IndexedDB for native tests.

use ordered::Map;

use super::layout::{Key, RECORD_BYTES_MAX};
use super::record::seal;
use super::{Records, Slice, Stored, Write, Writer};

/// The records of all completed transactions.
#[derive(Default, Clone)]
pub struct MemoryStore {
    /// The records, by key.
    pub records: Map<Key, Vec<u8>>,
}

impl MemoryStore {
    /// Applies a slice's transaction.
    pub fn commit(&mut self, slice: &Slice) {
        for write in slice.writes() {
            match write {
                Write::Clear(store) => self.records.retain(|key, _| key.store() != store),
                Write::ClearCheckpoint => {
                    self.records.retain(|key, _| !matches!(key, Key::Checkpoint(_)));
                }
                Write::Delete(key) => drop(self.records.remove(&key)),
                Write::Put(key, record) => {
                    assert!(record.len() <= RECORD_BYTES_MAX, "{key} has {} bytes", record.len());
                    self.records.insert(key, record);
                }
            }
        }
        let writer = Writer { epoch: 1, slice: slice.number };
        self.records.insert(Key::Writer, seal(&writer.encode()));
    }

    /// Returns the stored records.
    pub fn records(&self) -> Records {
        let mut records = Records::default();
        for (key, record) in &self.records {
            records.insert(*key, record.clone());
        }
        records
    }

    /// Reads the session, which must be undamaged.
    pub fn read(&self) -> Stored {
        Stored::from_records(self.records()).expect("undamaged").expect("a session")
    }
}
