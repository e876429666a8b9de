//! Reads and writes session files as `Blob`s, a block at a time, so that no file is ever whole in the worker's memory.

use std::io::{self, BufReader, BufWriter};

use js_sys::{Array, Uint8Array};
use wasm_bindgen::prelude::*;
use web_store::file::FileError;
use web_sys::{Blob, File, FileReaderSync};

/// Each block is a request to the browser.
const BLOCK_BYTES: usize = 4 << 20;

/// The blocks of a file that is being written. The browser keeps large blobs on disk.
pub(super) struct Blocks(Array);

pub(super) fn writer() -> BufWriter<Blocks> {
    BufWriter::with_capacity(BLOCK_BYTES, Blocks(Array::new()))
}

/// Returns what was written as one file, which has the name of its cluster.
pub(super) fn finish(writer: BufWriter<Blocks>, name: &str) -> Result<Blob, FileError> {
    let Blocks(blocks) = writer.into_inner().map_err(io::IntoInnerError::into_error)?;
    Ok(File::new_with_blob_sequence(&blocks, name).map_err(failed)?.into())
}

impl io::Write for Blocks {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        let block = Blob::new_with_u8_array_sequence(&Array::of1(&Uint8Array::from(bytes)));
        self.0.push(&block.map_err(failed)?.into());
        Ok(bytes.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

pub(super) fn reader(file: Blob) -> impl io::Read {
    BufReader::with_capacity(BLOCK_BYTES, Reader { file, offset: 0.0 })
}

struct Reader {
    file: Blob,
    offset: f64,
}

impl io::Read for Reader {
    fn read(&mut self, into: &mut [u8]) -> io::Result<usize> {
        let wanted = u32::try_from(into.len()).unwrap_or(u32::MAX);
        let block = self.file.slice_with_f64_and_f64(self.offset, self.offset + f64::from(wanted));
        let buffer = block.and_then(|block| FileReaderSync::new()?.read_as_array_buffer(&block));
        let bytes = Uint8Array::new(&buffer.map_err(failed)?.into());
        let length = bytes.length();
        bytes.copy_to(&mut into[..length as usize]);
        self.offset += f64::from(length);
        Ok(length as usize)
    }
}

#[expect(clippy::needless_pass_by_value, reason = "it is the last stop of an error")]
fn failed(error: JsValue) -> io::Error {
    io::Error::other(format!("{error:?}"))
}
