//! The WAL of `quorarium-core`, and the fields of its records down to etcd's requests.

use files::report::Field;
pub use quorarium_core::wal::*;

use crate::proto::layout::{Messages, RECORD};

/// Returns the fields of a frame in byte order. `crc_ok` is the result of the checksum comparison.
pub fn record_fields(frame: &Frame, crc_ok: Option<bool>) -> Vec<Field> {
    let start = frame.offset + FRAME_HEADER_BYTES;
    let length = Some(frame.record.len() as u64);
    let mut fields = vec![Field::new("header", frame.offset..start).number(length)];
    Messages::new(&mut fields).message("", &RECORD, &frame.record, start);
    for crc in fields.iter_mut().filter(|field| field.name == "crc") {
        crc.ok = crc_ok;
    }
    let end = start + frame.record.len() as u64;
    if frame.body.len() > frame.record.len() {
        fields.push(Field::new("padding", end..start + frame.body.len() as u64));
    }
    fields
}
