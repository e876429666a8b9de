//! Rewrites the `:authority` header of clients that send a URL in it.
//!
//! Go clients send `:authority http://127.0.0.1:2379` when their endpoint has a scheme, as with `etcdctl --cluster`.
//! Real etcd ignores the header, but our HTTP/2 library rejects it. This filter decodes incoming header frames and
//! encodes them again with a valid authority:
//!
//! ```text
//! preface, 24 bytes
//! frame    length u24 · type u8 · flags u8 · stream u32 · payload
//! HEADERS  (type 1)  [padding u8] [priority, 5 bytes] fields [padding]     remaining fields follow in
//! CONTINUATION (9)   fields                                                until the flag END_HEADERS
//! ```
//!
//! Other frames, and connections that are not HTTP/2, pass through unchanged. The rewritten fields do not use HPACK's
//! dynamic table, so only this filter has to track the client's table. A client keeps its authority, so if the first
//! request has a valid one, the whole connection passes through.

use std::io;
use std::mem::MaybeUninit;
use std::pin::Pin;
use std::task::{Context, Poll, ready};

use bytes::{Buf as _, BufMut as _, Bytes, BytesMut};
use hyper::http::uri::Authority;
use loona_hpack::Decoder;
use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};

use crate::etcd::http2::hpack::{put_text, without_huffman};

pub(crate) const PREFACE: &[u8] = b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n";
pub(crate) const FRAME_HEAD_BYTES: usize = 9;
/// HTTP/2's default limits for the frame size and the HPACK table.
const FRAME_BYTES_MAX: usize = 16_384;
const TABLE_BYTES_MAX: usize = 4096;
/// Size limit for a request's header fields, before and after rewriting.
pub(crate) const FIELDS_BYTES_MAX: usize = 64 * 1024;
const READ_BYTES: usize = 16 * 1024;

pub(crate) const HEADERS: u8 = 1;
const CONTINUATION: u8 = 9;
pub(crate) const END_STREAM: u8 = 0x1;
const END_HEADERS: u8 = 0x4;
const PADDED: u8 = 0x8;
const PRIORITY: u8 = 0x20;

/// A connection whose incoming bytes pass through the filter.
pub(crate) struct Lenient<S> {
    stream: S,
    filter: Filter,
}

impl<S> Lenient<S> {
    pub(crate) fn new(stream: S) -> Lenient<S> {
        Lenient { stream, filter: Filter::default() }
    }

    /// Returns the number of HTTP/2 requests so far.
    pub(super) fn requests(&self) -> u64 {
        self.filter.requests
    }
}

impl<S: AsyncRead + Unpin> AsyncRead for Lenient<S> {
    fn poll_read(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        buffer: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        while self.filter.passed.is_empty() {
            let mut read = [MaybeUninit::uninit(); READ_BYTES];
            let mut read = ReadBuf::uninit(&mut read);
            ready!(Pin::new(&mut self.stream).poll_read(context, &mut read))?;
            if read.filled().is_empty() {
                // Pass on the partial frame, so the library detects the broken connection.
                let rest = self.filter.waiting.split();
                self.filter.passed = rest;
                break;
            }
            self.filter.take(read.filled())?;
        }
        let bytes = self.filter.passed.len().min(buffer.remaining());
        buffer.put_slice(&self.filter.passed.split_to(bytes));
        Poll::Ready(Ok(()))
    }
}

impl<S: AsyncWrite + Unpin> AsyncWrite for Lenient<S> {
    fn poll_write(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        bytes: &[u8],
    ) -> Poll<io::Result<usize>> {
        Pin::new(&mut self.stream).poll_write(context, bytes)
    }

    fn poll_flush(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.stream).poll_flush(context)
    }

    fn poll_shutdown(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.stream).poll_shutdown(context)
    }
}

/// The filter's parsing state.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum ParseState {
    Preface,
    Frames,
    /// Number of bytes left in a frame that has no header fields.
    Payload(usize),
    /// The connection does not start with the HTTP/2 preface.
    Other,
}

pub(crate) struct Filter {
    state: ParseState,
    waiting: BytesMut,
    pub(crate) passed: BytesMut,
    decoder: Decoder<'static>,
    /// The flags and fields of a HEADERS frame that still needs CONTINUATION frames.
    begun: Option<(u8, BytesMut)>,
    requests: u64,
    /// False once the first request has shown that the client needs no rewriting.
    rewrites: bool,
}

impl Default for Filter {
    fn default() -> Filter {
        let mut decoder = Decoder::new();
        decoder.set_max_allowed_table_size(TABLE_BYTES_MAX);
        let (waiting, passed) = (BytesMut::new(), BytesMut::new());
        Filter {
            state: ParseState::Preface,
            waiting,
            passed,
            decoder,
            begun: None,
            requests: 0,
            rewrites: true,
        }
    }
}

impl Filter {
    pub(crate) fn take(&mut self, bytes: &[u8]) -> io::Result<()> {
        self.waiting.extend_from_slice(bytes);
        while self.step()? {}
        Ok(())
    }

    /// Processes buffered bytes. Returns false if more input is needed.
    fn step(&mut self) -> io::Result<bool> {
        match self.state {
            ParseState::Preface => {
                let known = self.waiting.len().min(PREFACE.len());
                if self.waiting[..known] != PREFACE[..known] {
                    self.state = ParseState::Other;
                } else if known == PREFACE.len() {
                    self.pass(known);
                    self.state = ParseState::Frames;
                } else {
                    return Ok(false);
                }
            }
            ParseState::Frames => return self.frame(),
            ParseState::Payload(left) => {
                let bytes = self.waiting.len().min(left);
                self.pass(bytes);
                self.state = if bytes == left {
                    ParseState::Frames
                } else {
                    ParseState::Payload(left - bytes)
                };
                return Ok(bytes == left);
            }
            ParseState::Other => {
                self.pass(self.waiting.len());
                return Ok(false);
            }
        }
        Ok(true)
    }

    fn pass(&mut self, bytes: usize) {
        let bytes = self.waiting.split_to(bytes);
        self.passed.unsplit(bytes);
    }

    fn frame(&mut self) -> io::Result<bool> {
        let Some((&[a, b, c, kind, flags, ..], _)) =
            self.waiting.split_first_chunk::<FRAME_HEAD_BYTES>()
        else {
            return Ok(false);
        };
        let bytes = u32::from_be_bytes([0, a, b, c]) as usize;
        let has_fields = kind == HEADERS || kind == CONTINUATION && self.begun.is_some();
        if !has_fields || !self.rewrites || bytes > FRAME_BYTES_MAX {
            self.requests += u64::from(kind == HEADERS);
            self.state = ParseState::Payload(FRAME_HEAD_BYTES + bytes);
            return Ok(true);
        }
        if self.waiting.len() < FRAME_HEAD_BYTES + bytes {
            return Ok(false);
        }
        let head = self.waiting.split_to(FRAME_HEAD_BYTES).freeze();
        let payload = self.waiting.split_to(bytes).freeze();
        let (first_flags, mut fields) =
            self.begun.take().unwrap_or_else(|| (flags, BytesMut::new()));
        let own = if kind == HEADERS { without_padding(flags, payload)? } else { payload };
        fields.extend_from_slice(&own);
        if fields.len() > FIELDS_BYTES_MAX {
            return Err(io::Error::other("too many header fields"));
        }
        if flags & END_HEADERS == 0 {
            self.begun = Some((first_flags, fields));
            return Ok(true);
        }
        self.requests += 1;
        let (rewritten, is_changed) = self.rewritten(&fields)?;
        self.rewrites = is_changed || self.requests > 1;
        let fields = if self.rewrites { rewritten } else { fields.freeze() };
        self.write(&head[5..], first_flags & END_STREAM, fields);
        Ok(true)
    }

    /// Encodes the header fields again, replacing an invalid authority. Also returns whether there was one.
    fn rewritten(&mut self, fields: &[u8]) -> io::Result<(Bytes, bool)> {
        let (mut written, mut is_changed) = (BytesMut::new(), false);
        let fields =
            without_huffman(fields).ok_or_else(|| io::Error::other("malformed header fields"))?;
        let decoded = self.decoder.decode_with_cb(&fields, |name, value| {
            if written.len() <= FIELDS_BYTES_MAX {
                let is_invalid = *name == *b":authority" && Authority::try_from(&*value).is_err();
                let value = if is_invalid { &b"localhost"[..] } else { &value };
                is_changed |= is_invalid;
                // A literal that is not indexed, with a new name.
                written.put_u8(0);
                put_text(&mut written, &name);
                put_text(&mut written, value);
            }
        });
        decoded.map_err(io::Error::other)?;
        if written.len() > FIELDS_BYTES_MAX {
            return Err(io::Error::other("too many header fields"));
        }
        Ok((written.freeze(), is_changed))
    }

    /// Writes the fields as a HEADERS frame plus any CONTINUATION frames.
    fn write(&mut self, stream: &[u8], flags: u8, mut fields: Bytes) {
        let mut kind = HEADERS;
        loop {
            let part = fields.split_to(fields.len().min(FRAME_BYTES_MAX));
            let end = if fields.has_remaining() { 0 } else { END_HEADERS };
            let flags = if kind == HEADERS { flags | end } else { end };
            self.passed.put_uint(part.len() as u64, 3);
            self.passed.put_slice(&[kind, flags]);
            self.passed.put_slice(stream);
            self.passed.put_slice(&part);
            if end == END_HEADERS {
                return;
            }
            kind = CONTINUATION;
        }
    }
}

fn without_padding(flags: u8, mut payload: Bytes) -> io::Result<Bytes> {
    let short = || io::Error::other("HEADERS frame is too short for its padding and priority");
    let padding =
        if flags & PADDED == 0 { 0 } else { payload.try_get_u8().map_err(|_| short())? };
    let before = if flags & PRIORITY == 0 { 0 } else { 5 };
    let end = payload.len().checked_sub(padding.into()).filter(|end| *end >= before);
    Ok(payload.slice(before..end.ok_or_else(short)?))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn frame(kind: u8, flags: u8, payload: &[u8]) -> Vec<u8> {
        let length = u8::try_from(payload.len()).expect("a short frame");
        [&[0, 0, length, kind, flags, 0, 0, 0, 1][..], payload].concat()
    }

    /// Returns the filter's output for input that arrives in chunks of `piece` bytes.
    fn passed(connection: &[u8], piece: usize) -> Vec<u8> {
        let mut filter = Filter::default();
        connection.chunks(piece).for_each(|piece| filter.take(piece).expect("sound frames"));
        filter.passed.to_vec()
    }

    /// `:method: POST` by the static table, then an authority that is to be indexed.
    fn fields(authority: &str) -> Vec<u8> {
        let length = u8::try_from(authority.len()).expect("a short one");
        [&[0x83, 0x41, length][..], authority.as_bytes()].concat()
    }

    fn expected(authority: &[u8]) -> Vec<u8> {
        let mut written = BytesMut::new();
        let pairs: [(&[u8], &[u8]); 2] = [(b":method", b"POST"), (b":authority", authority)];
        for (name, value) in pairs {
            written.put_u8(0);
            put_text(&mut written, name);
            put_text(&mut written, value);
        }
        written.to_vec()
    }

    #[test]
    fn only_an_authority_that_is_none_is_replaced_wherever_it_is_cut() {
        let data = frame(0, 0, &[1, 2, 3]);
        let of = |authority: &str| frame(HEADERS, END_HEADERS, &fields(authority));
        // The second request refers to the authority by its table index.
        let again = frame(HEADERS, END_HEADERS | END_STREAM, &[0x83, 0xbe]);
        let connection = |authority| [PREFACE, &of(authority), &data, &again].concat();
        let fields = expected(b"localhost");
        let first = frame(HEADERS, END_HEADERS, &fields);
        let second = frame(HEADERS, END_HEADERS | END_STREAM, &fields);
        for piece in [1, 7, 1000] {
            let wanted = [PREFACE, &first, &data, &second].concat();
            assert_eq!(passed(&connection("http://a:1"), piece), wanted, "pieces of {piece}");
            assert_eq!(passed(&connection("a:1"), piece), connection("a:1"), "pieces of {piece}");
        }
    }

    #[test]
    fn fields_in_several_frames_and_with_padding_are_put_together() {
        let fields = fields("http://a:1");
        let (first, rest) = fields.split_at(4);
        let first = [&[2, 0, 0, 0, 0, 16][..], first, &[0, 0]].concat();
        let first = frame(HEADERS, PADDED | PRIORITY, &first);
        let connection = [PREFACE, &first, &frame(CONTINUATION, END_HEADERS, rest)].concat();
        let wanted = frame(HEADERS, END_HEADERS, &expected(b"localhost"));
        assert_eq!(passed(&connection, 5), [PREFACE, &wanted].concat());
    }

    #[test]
    fn what_is_no_http_2_passes() {
        let request = b"GET /health HTTP/1.1\r\nHost: localhost\r\n\r\n";
        assert_eq!(passed(request, 3), request);
    }

    #[test]
    fn a_small_frame_cannot_become_a_large_one() {
        let mut filter = Filter::default();
        let value = [b'a'; 100];
        let mut fields = [&[0x40, 1, b'a', 100][..], &value].concat();
        // Repeat the field 1,000 times by its table index.
        fields.extend([0xbe; 1000]);
        let head = [0, 4, 80, HEADERS, END_HEADERS, 0, 0, 0, 1];
        assert_eq!(fields.len(), 4 * 256 + 80);
        assert!(filter.take(&[PREFACE, &head, &fields].concat()).is_err(), "refused");
    }
}
