//! Packs several files into one fuzz input. Each file is a little-endian 16-bit length followed by its contents. A
//! truncated input yields a shorter last file.

/// Maximum number of files per input.
const FILES_MAX: usize = 8;

/// Splits an input into at most eight files.
pub fn split(mut input: &[u8]) -> Vec<&[u8]> {
    let mut files = Vec::new();
    while let Some((len, rest)) = input.split_first_chunk::<2>() {
        if files.len() == FILES_MAX {
            break;
        }
        let len = usize::from(u16::from_le_bytes(*len)).min(rest.len());
        let (file, rest) = rest.split_at(len);
        files.push(file);
        input = rest;
    }
    files
}

/// Joins files into one input, truncating each file to 65,535 bytes.
pub fn join(files: &[Vec<u8>]) -> Vec<u8> {
    let mut input = Vec::new();
    for file in files {
        let len = u16::try_from(file.len()).unwrap_or(u16::MAX);
        input.extend(len.to_le_bytes());
        input.extend(&file[..usize::from(len)]);
    }
    input
}
