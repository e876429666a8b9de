//! Stores the entry payloads of one log chunk.
//!
//! While all payloads are small, they are copied into one buffer with four bytes of overhead each. Otherwise each
//! payload is kept as a separate `Bytes` handle.

use std::mem::take;
use std::ops::Range;

use bytes::Bytes;

/// Payloads up to this size in bytes are cheaper to copy than to keep their source buffer alive.
const SMALL: usize = 128;
/// Unshared payloads up to this size in bytes are cheaper to copy than to share, because the first clone of a `Bytes`
/// usually allocates.
const SMALL_WITH_ONE_HANDLE: usize = 256;

/// A sequence of payloads.
#[derive(Clone, Debug)]
pub(crate) enum Payloads {
    /// Small payloads in one buffer, with the end offset of each.
    Copied { bytes: Vec<u8>, ends: Vec<u32> },
    /// Like `Copied`, but closed for appending, so that the buffer can be shared.
    Packed { bytes: Bytes, ends: Vec<u32> },
    /// One handle per payload, for payloads that are not all small.
    Apart(Handles),
}

/// Payloads with their total size. An end offset for each would cost every retained entry eight bytes.
#[derive(Clone, Debug)]
pub(crate) struct Handles {
    all: Vec<Bytes>,
    bytes: u64,
}

impl Handles {
    #[inline]
    fn push(&mut self, payload: Bytes) {
        self.bytes += payload.len() as u64;
        self.all.push(payload);
    }

    fn bytes_before(&self, at: usize) -> u64 {
        if at == self.all.len() {
            return self.bytes;
        }
        self.all[..at].iter().map(|payload| payload.len() as u64).sum()
    }
}

impl Default for Payloads {
    fn default() -> Self {
        Self::Copied { bytes: Vec::new(), ends: Vec::new() }
    }
}

impl Payloads {
    /// Creates an empty sequence with capacity for `count` payloads, using the current buffer size as an estimate.
    pub(crate) fn with_room_like(&self, count: usize) -> Self {
        let size = if let Self::Copied { bytes, .. } = self { bytes.len() } else { 0 };
        Self::Copied { bytes: Vec::with_capacity(size), ends: Vec::with_capacity(count) }
    }

    pub(crate) fn len(&self) -> usize {
        match self {
            Self::Copied { ends, .. } | Self::Packed { ends, .. } => ends.len(),
            Self::Apart(handles) => handles.all.len(),
        }
    }

    /// Calls `take` with each payload in `places`.
    #[inline]
    pub(crate) fn for_each(&self, places: Range<usize>, mut take: impl FnMut(Bytes)) {
        match self {
            Self::Copied { bytes, ends } => {
                places.for_each(|at| take(Bytes::copy_from_slice(&bytes[place(ends, at)])));
            }
            Self::Packed { bytes, ends } => {
                places.for_each(|at| take(bytes.slice(place(ends, at))));
            }
            Self::Apart(handles) => handles.all[places].iter().cloned().for_each(take),
        }
    }

    /// Returns the size in bytes of the payload at position `at`.
    #[inline]
    pub(crate) fn size(&self, at: usize) -> usize {
        match self {
            Self::Copied { ends, .. } | Self::Packed { ends, .. } => place(ends, at).len(),
            Self::Apart(handles) => handles.all[at].len(),
        }
    }

    /// Returns the size in bytes of the payloads before position `at`.
    #[inline]
    pub(crate) fn bytes_before(&self, at: usize) -> u64 {
        match self {
            Self::Copied { ends, .. } | Self::Packed { ends, .. } => {
                ends[..at].last().map_or(0, |end| u64::from(*end))
            }
            Self::Apart(handles) => handles.bytes_before(at),
        }
    }

    #[inline]
    pub(crate) fn push(&mut self, payload: Bytes) {
        match self {
            Self::Copied { bytes, ends } if payload.len() <= SMALL => copy(&payload, bytes, ends),
            Self::Copied { .. } | Self::Packed { .. } | Self::Apart(_) => {
                self.apart().push(payload);
            }
        }
    }

    /// Appends payloads that the caller continues to hold.
    #[inline]
    pub(crate) fn extend<'a>(&mut self, mut payloads: impl Iterator<Item = &'a Bytes>) {
        if let Self::Copied { bytes, ends } = self {
            let large = loop {
                let Some(payload) = payloads.next() else { return };
                if !is_cheaply_copied(payload) {
                    break payload;
                }
                copy(payload, bytes, ends);
            };
            self.apart().push(large.clone());
        }
        let Handles { all, bytes } = self.apart();
        all.extend(payloads.inspect(|payload| *bytes += payload.len() as u64).cloned());
    }

    /// Switches to one handle per payload and returns the handles.
    #[inline]
    fn apart(&mut self) -> &mut Handles {
        if !matches!(self, Self::Apart(_)) {
            self.take_apart();
        }
        let Self::Apart(handles) = self else { unreachable!("they were taken apart") };
        handles
    }

    #[cold]
    fn take_apart(&mut self) {
        let room = if let Self::Copied { ends, .. } = self { ends.capacity() } else { 0 };
        self.close();
        let mut handles = Handles { all: Vec::with_capacity(room), bytes: 0 };
        self.for_each(0..self.len(), |payload| handles.push(payload));
        *self = Self::Apart(handles);
    }

    /// Freezes the buffer so that it can be shared. `truncate` reopens it.
    pub(crate) fn close(&mut self) {
        if let Self::Copied { bytes, ends } = self {
            let bytes = Bytes::from(take(bytes).into_boxed_slice());
            *self = Self::Packed { bytes, ends: take(ends) };
        }
    }

    /// Keeps only the first `len` payloads.
    pub(crate) fn truncate(&mut self, len: usize) {
        if let Self::Packed { bytes, ends } = self {
            *self = Self::Copied { bytes: bytes.to_vec(), ends: take(ends) };
        }
        match self {
            Self::Copied { bytes, ends } => {
                bytes.truncate(if len < ends.len() { place(ends, len).start } else { bytes.len() });
                ends.truncate(len);
            }
            Self::Apart(handles) => {
                handles.bytes = handles.bytes_before(len.min(handles.all.len()));
                handles.all.truncate(len);
            }
            Self::Packed { .. } => unreachable!("they were opened"),
        }
    }
}

/// Appends a payload to the buffer of [`Payloads::Copied`].
#[inline]
fn copy(payload: &[u8], bytes: &mut Vec<u8>, ends: &mut Vec<u32>) {
    bytes.extend_from_slice(payload);
    ends.push(u32::try_from(bytes.len()).expect("small payloads of a chunk"));
}

/// Whether copying a borrowed payload is cheaper than cloning its handle.
#[inline]
fn is_cheaply_copied(payload: &Bytes) -> bool {
    payload.len() <= SMALL || payload.len() <= SMALL_WITH_ONE_HANDLE && payload.is_unique()
}

/// Returns the byte range of payload `at` in the buffer.
fn place(ends: &[u32], at: usize) -> Range<usize> {
    let start = at.checked_sub(1).map_or(0, |before| ends[before]);
    start as usize..ends[at] as usize
}

#[cfg(test)]
mod tests {
    use super::*;

    fn all(payloads: &Payloads) -> Vec<Bytes> {
        let mut all = Vec::new();
        payloads.for_each(0..payloads.len(), |payload| all.push(payload));
        let sizes: Vec<_> = (0..payloads.len()).map(|at| payloads.size(at)).collect();
        for at in 0..=sizes.len() {
            let sum: usize = sizes[..at].iter().sum();
            assert_eq!(payloads.bytes_before(at), sum as u64, "before {at} of {sizes:?}");
        }
        assert!(all.iter().map(Bytes::len).eq(sizes), "each has its size");
        all
    }

    #[test]
    fn payloads_of_any_size_are_what_was_put_in() {
        for sizes in [&[][..], &[0, 3, 128], &[129], &[1, 129, 0], &[4096, 4096], &[128, 0, 500]] {
            let row: Vec<Bytes> = sizes.iter().map(|size| Bytes::from(vec![7; *size])).collect();
            let (mut one_by_one, mut together) = (Payloads::default(), Payloads::default());
            for payload in &row {
                one_by_one.push(payload.clone());
            }
            together.extend(row.iter());
            assert_eq!((all(&one_by_one), all(&together)), (row.clone(), row.clone()), "{sizes:?}");
            together.close();
            assert_eq!(all(&together), row, "{sizes:?}, closed");
            for len in 0..=row.len() {
                for mut cut in [one_by_one.clone(), together.clone()] {
                    cut.truncate(len);
                    assert_eq!(all(&cut), row[..len], "the first {len} of {sizes:?}");
                    cut.push(Bytes::from_static(b"more"));
                    assert_eq!(all(&cut)[len], "more", "behind the first {len} of {sizes:?}");
                }
            }
        }
    }

    #[test]
    fn memory_of_small_payloads_is_let_go() {
        let whole = Bytes::from(vec![7; 1000]);
        for (size, is_let_go) in [(128, true), (129, false)] {
            let mut payloads = Payloads::default();
            payloads.push(whole.slice(..size));
            payloads.extend([whole.slice(..size)].iter());
            assert_eq!(whole.is_unique(), is_let_go, "payloads of {size} bytes");
        }
    }

    #[test]
    fn a_payload_of_one_handle_gets_no_second_one_if_it_is_small() {
        for (size, stays_alone) in [(256, true), (257, false)] {
            let payload = Bytes::from(vec![7; size]);
            let mut payloads = Payloads::default();
            payloads.extend([&payload].into_iter());
            assert_eq!(payload.is_unique(), stays_alone, "{size} bytes");
            assert_eq!(all(&payloads), [payload], "{size} bytes");
        }
    }

    #[test]
    fn payloads_that_are_closed_are_read_without_copying() {
        let mut payloads = Payloads::default();
        payloads.extend([Bytes::from_static(b"one"), Bytes::from_static(b"two")].iter());
        payloads.close();
        let addresses =
            || all(&payloads).iter().map(|payload| payload.as_ptr()).collect::<Vec<_>>();
        assert_eq!(addresses(), addresses(), "the same bytes each time");
    }
}
