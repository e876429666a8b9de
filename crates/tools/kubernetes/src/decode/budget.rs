//! Limits the size of a decoded object. Two bytes of input can become a map of several hundred bytes.

use super::{DEPTH_MAX, DecodeError, FIELDS_MAX};

/// What one value has used so far.
#[derive(Debug, Default)]
pub(super) struct Budget {
    fields: usize,
}

impl Budget {
    /// Counts one field or list item at a nesting depth.
    pub(super) fn spend(&mut self, depth: usize) -> Result<(), DecodeError> {
        self.fields += 1;
        if depth > DEPTH_MAX {
            Err(DecodeError::TooDeep)
        } else if self.fields > FIELDS_MAX {
            Err(DecodeError::TooLarge)
        } else {
            Ok(())
        }
    }
}
