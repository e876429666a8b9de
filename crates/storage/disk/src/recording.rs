//! Records the mutating operations on a disk. They are the operations that [`Disk::arm_crash`] counts.

use std::ops::Range;

use crate::crash::{Operation, OperationTarget};
use crate::{Disk, Purpose};

/// One mutating operation, whether or not it succeeded.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Recorded {
    /// The kind of operation.
    pub operation: Operation,
    /// The affected path, which for a rename is the new path. It is empty for a file without a name.
    pub path: String,
    /// The old path of a rename.
    pub from: Option<String>,
    /// The bytes that a write covers.
    pub bytes: Range<u64>,
    /// What a sync is for.
    pub purpose: Option<Purpose>,
}

impl Disk {
    /// Starts recording operations.
    pub fn start_recording(&mut self) {
        self.recording = Some(Vec::new());
    }

    /// Stops recording, and returns the operations in order.
    pub fn stop_recording(&mut self) -> Vec<Recorded> {
        self.recording.take().unwrap_or_default()
    }

    pub(crate) fn record(&mut self, operation: Operation, target: &OperationTarget) {
        let path = self.path_of_target(target);
        let recorded = Recorded { operation, path, from: None, bytes: 0..0, purpose: None };
        self.recording.get_or_insert_default().push(recorded);
    }

    /// Returns the record of the current operation, so that it can add its details.
    pub(crate) fn last_recorded(&mut self) -> Option<&mut Recorded> {
        self.recording.as_mut()?.last_mut()
    }
}
