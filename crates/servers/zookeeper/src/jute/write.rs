//! Encodes Jute fields into a buffer.

use super::text;

/// Appends Jute fields in order.
#[derive(Debug, Default)]
pub struct Writer {
    bytes: Vec<u8>,
}

impl Writer {
    /// Creates a writer with room for this many bytes.
    pub(crate) fn with_capacity(bytes: usize) -> Writer {
        Writer { bytes: Vec::with_capacity(bytes) }
    }

    /// Returns the encoded bytes.
    pub fn into_bytes(self) -> Vec<u8> {
        self.bytes
    }

    /// Returns the bytes encoded so far.
    pub fn as_bytes(&self) -> &[u8] {
        &self.bytes
    }

    /// Appends raw bytes.
    pub fn raw(&mut self, bytes: &[u8]) -> &mut Writer {
        self.bytes.extend_from_slice(bytes);
        self
    }

    /// A byte.
    pub fn byte(&mut self, value: u8) -> &mut Writer {
        self.raw(&[value])
    }

    /// A boolean.
    pub fn bool(&mut self, value: bool) -> &mut Writer {
        self.byte(value.into())
    }

    /// An int.
    pub fn int(&mut self, value: i32) -> &mut Writer {
        self.raw(&value.to_be_bytes())
    }

    /// A long.
    pub fn long(&mut self, value: i64) -> &mut Writer {
        self.raw(&value.to_be_bytes())
    }

    /// A string.
    pub fn string(&mut self, text: &str) -> &mut Writer {
        self.buffer(Some(&text::encode(text)))
    }

    /// A buffer, or null.
    pub fn buffer(&mut self, bytes: Option<&[u8]>) -> &mut Writer {
        let Some(bytes) = bytes else { return self.int(-1) };
        self.count(bytes.len()).raw(bytes)
    }

    /// A vector, or null.
    pub fn vector<T>(
        &mut self,
        elements: Option<&[T]>,
        mut element: impl FnMut(&mut Writer, &T),
    ) -> &mut Writer {
        let Some(elements) = elements else { return self.int(-1) };
        self.count(elements.len());
        for one in elements {
            element(self, one);
        }
        self
    }

    fn count(&mut self, count: usize) -> &mut Writer {
        self.int(i32::try_from(count).expect("no request has more than jute.maxbuffer"))
    }
}
