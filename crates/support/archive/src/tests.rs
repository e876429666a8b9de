//! Tests which archives are accepted and which are rejected.

use super::*;

fn tar_of(path: &str, kind: tar::EntryType, data: &[u8]) -> Vec<u8> {
    let mut builder = tar::Builder::new(Vec::new());
    let mut header = tar::Header::new_gnu();
    // The builder rejects such paths, so write them into the header directly.
    let name = &mut header.as_old_mut().name;
    name[..path.len()].copy_from_slice(path.as_bytes());
    header.set_entry_type(kind);
    header.set_size(data.len() as u64);
    header.set_mode(0o600);
    if kind.is_symlink() {
        header.set_link_name("elsewhere").unwrap();
    }
    header.set_cksum();
    builder.append(&header, data).unwrap();
    builder.into_inner().unwrap()
}

fn refusal(bytes: &[u8]) -> String {
    read("x.tar", bytes).unwrap_err().to_string()
}

#[test]
fn files_are_read_without_the_zeros_at_their_end() {
    let mut data = vec![7; 1000];
    data.resize(3_000_000, 0);
    let bytes = tar_of("a/member/snap/db", tar::EntryType::Regular, &data);
    let files = read("x.tar", &bytes).unwrap();
    assert_eq!(files.len(), 1, "one file");
    assert_eq!(files[0].path, "a/member/snap/db", "its path");
    assert_eq!(files[0].len(), 3_000_000, "its length");
    assert!(files[0].kept().unwrap().len() <= CHUNK_BYTES, "the hole costs nothing");
}

#[test]
fn a_file_that_comes_again_replaces_the_one_before() {
    let path = "member/wal/0000000000000000-0000000000000000.wal";
    let mut bytes = tar_of(path, tar::EntryType::Regular, b"before");
    // Appending overwrites the end-of-archive marker.
    bytes.truncate(1024);
    bytes.extend(tar_of("member/snap/db", tar::EntryType::Regular, b"other"));
    bytes.truncate(2048);
    bytes.extend(tar_of(&format!("./{path}"), tar::EntryType::Regular, b"after"));
    let files = read("x.tar", &bytes).unwrap();
    let found = files.iter().map(|file| (&file.path[..], file.range(0, file.len()).unwrap()));
    let found: Vec<_> = found.collect();
    assert_eq!(found, [(path, b"after"[..].into()), ("member/snap/db", b"other"[..].into())]);
}

#[test]
fn a_file_that_is_replaced_gives_its_memory_back() {
    let mut collector = Collector::within("x", Limits { kept_bytes: 2500, ..Limits::default() });
    for _ in 0..9 {
        collector.add("member/snap/db", &[7; 1000][..]).unwrap();
    }
    let refused = collector.add(&"a".repeat(2000), &[][..]).unwrap_err().to_string();
    assert_eq!(refused, "x: too large, the limit is 2500 bytes of data", "names count too");
}

/// Collects a file and returns it with its memory use.
fn kept(path: &str, data: &[u8]) -> (DataFile, usize) {
    let mut collector = Collector::new("x.tar");
    collector.add(path, data).unwrap();
    let bytes = collector.kept_bytes - path.len();
    (collector.into_files().remove(0), bytes)
}

#[test]
fn runs_of_zeros_are_holes_wherever_they_are() {
    let mut data = vec![7; 100_000];
    data.resize(9_000_000, 0);
    data.extend(vec![8; 300_000]);
    data.resize(12_000_000, 0);
    data.push(9);
    let (file, bytes) = kept("member/snap/db", &data);
    assert!(bytes <= 5 * CHUNK_BYTES, "{bytes} bytes are in memory");
    assert_eq!(file.len(), data.len() as u64, "all of it is there");
    for (offset, len) in [(0, 100_001), (99_999, 2_000_000), (8_999_990, 400_000), (11_999_999, 2)]
    {
        let (from, to) = (offset as u64, offset + len);
        assert!(file.range(from, len as u64).unwrap() == data[offset..to], "{offset} to {to}");
    }
    let (file, _) = kept("member/wal/0000000000000000-0000000000000000.wal", &data);
    assert!(file.kept().unwrap()[..] == data[..], "a segment is in one piece");
}

#[test]
fn what_swells_beyond_the_limits_is_refused() {
    let refusal = |limits: Limits, data: &[u8]| {
        let mut collector = Collector::within("x", limits);
        let added = collector.add("a/member/snap/db", data);
        let added = added.and_then(|()| collector.add("a/member/snap/b", data));
        added.and_then(|()| collector.count()).and_then(|()| collector.count()).err()
    };
    let limits = Limits { total_bytes: 1_000_000, kept_bytes: 100_000, files: 2 };
    assert_eq!(refusal(limits, &vec![0; 500_000]), None, "holes are not kept");
    let message = |error: Option<ArchiveError>| error.unwrap().to_string();
    let error = message(refusal(limits, &vec![0; 500_001]));
    assert_eq!(error, "x: too large, the limit is 1000000 bytes of files", "holes count");
    let error = message(refusal(limits, &vec![1; 50_001]));
    assert_eq!(error, "x: too large, the limit is 100000 bytes of data", "in memory");
    let error = message(refusal(Limits { files: 1, ..limits }, &[]));
    assert_eq!(error, "x: too large, the limit is 1 files", "entries");
}

/// Sizes are measured while unpacking, not taken from the archive.
#[test]
fn the_size_in_a_zips_table_of_contents_is_not_believed() {
    let mut zip = zip::ZipWriter::new(Cursor::new(Vec::new()));
    zip.start_file("member/snap/db", zip::write::SimpleFileOptions::default()).unwrap();
    std::io::Write::write_all(&mut zip, &vec![0; 3_000_000]).unwrap();
    let bytes = zip.finish().unwrap().into_inner();
    assert!(bytes.len() < 10_000, "it compresses a thousandfold");
    let mut collector =
        Collector::within("x.zip", Limits { total_bytes: 2_000_000, ..Limits::default() });
    let error = collector.file(Cursor::new(&bytes), "x.zip").unwrap_err();
    assert!(matches!(error, ArchiveError::TooLarge { .. }), "{error}");
}

/// Names are read into memory, so a huge name is rejected.
#[test]
fn a_name_in_a_tar_takes_no_more_memory_than_names_do() {
    let long = |bytes: usize| {
        let mut builder = tar::Builder::new(Vec::new());
        let mut header = tar::Header::new_gnu();
        header.set_entry_type(tar::EntryType::GNULongName);
        header.set_path("././@LongLink").unwrap();
        header.set_size(bytes as u64);
        header.set_cksum();
        builder.append(&header, &vec![b'n'; bytes][..]).unwrap();
        header.set_entry_type(tar::EntryType::Regular);
        header.set_size(3);
        header.set_cksum();
        builder.append(&header, &b"abc"[..]).unwrap();
        builder.into_inner().unwrap()
    };
    let files = read("x.tar", &long(300)).unwrap();
    assert_eq!((files[0].path.len(), files[0].len()), (300, 3), "a long name");
    let error = refusal(&long(3_000_000));
    assert_eq!(error, "x.tar: headers of more than 1 MiB");
}

#[test]
fn a_zip_that_leads_out_or_links_is_refused() {
    let options = zip::write::SimpleFileOptions::default();
    for path in ["/../up", "../up", "a/../../b"] {
        let mut zip = zip::ZipWriter::new(Cursor::new(Vec::new()));
        zip.start_file(path, options).unwrap();
        let error = refusal(&zip.finish().unwrap().into_inner());
        assert!(
            error.contains(path.trim_start_matches('/')) && error.contains("points outside"),
            "{path}: {error}"
        );
    }
    let mut zip = zip::ZipWriter::new(Cursor::new(Vec::new()));
    zip.add_symlink("member/wal", "/elsewhere", options).unwrap();
    let error = refusal(&zip.finish().unwrap().into_inner());
    assert!(error.contains("member/wal") && error.contains("link"), "{error}");
}

#[test]
fn a_file_that_is_no_archive_is_itself() {
    let files = read("snapshot.db", b"plain").unwrap();
    assert_eq!(
        (files[0].path.as_str(), &files[0].kept().unwrap()[..]),
        ("snapshot.db", &b"plain"[..]),
        "it"
    );
}

#[test]
fn paths_that_lead_out_are_refused() {
    for path in ["../up", "a/../../b", "C:/x", "a\\..\\b"] {
        let error = refusal(&tar_of(path, tar::EntryType::Regular, b"x"));
        assert!(error.contains(path) && error.contains("points outside"), "{path}: {error}");
    }
}

#[test]
fn an_absolute_path_loses_its_first_slash_as_when_it_is_unpacked() {
    let path = "/var/lib/etcd/member/snap/db";
    let mut zip = zip::ZipWriter::new(Cursor::new(Vec::new()));
    zip.start_file(path, zip::write::SimpleFileOptions::default()).unwrap();
    let zip = zip.finish().unwrap().into_inner();
    for archive in [tar_of(path, tar::EntryType::Regular, b"x"), zip] {
        let files = read("x", &archive).unwrap();
        assert_eq!((files.len(), files[0].path.as_str()), (1, &path[1..]));
    }
}

/// GNU tar writes a volume label as a header that lacks most fields, and old programs write headers that do not name
/// their format.
#[test]
fn a_volume_label_and_an_old_header_are_read() {
    let mut label = tar::Header::new_old();
    label.as_old_mut().name[..6].copy_from_slice(b"n:/var");
    label.as_mut_bytes()[156] = b'V';
    label.set_cksum();
    let mut file = tar::Header::new_old();
    file.set_path("db").unwrap();
    file.set_size(3);
    file.set_cksum();
    let mut tar = [label.as_bytes(), file.as_bytes()].map(|header| &header[..]).concat();
    tar.extend(b"abc");
    tar.resize(512 * 5, 0);
    for bytes in [&tar[..], &tar[512..]] {
        let files = read("x.tar", bytes).unwrap();
        assert_eq!((files.len(), files[0].path.as_str(), files[0].len()), (1, "db", 3));
    }
}

#[test]
fn what_is_packed_is_seen_from_its_first_bytes() {
    let content: Vec<u8> = (0..200_000_u32).flat_map(u32::to_le_bytes).collect();
    let mut zip = zip::ZipWriter::new(Cursor::new(Vec::new()));
    let options = zip::write::SimpleFileOptions::default();
    zip.add_directory("backup", options).unwrap();
    zip.start_file("backup/one", options).unwrap();
    std::io::Write::write_all(&mut zip, &content).unwrap();
    let zip = zip.finish().unwrap().into_inner();
    for packed in [gzip(&content), zip] {
        let file = DataFile::new("x", packed, 0);
        assert_eq!(packed_head(&file).unwrap(), content[..512]);
        assert!(is_packed(&file) && unpack(&file).unwrap()[0].len() == 800_000);
    }
    assert_eq!(packed_head(&DataFile::new("x", content, 0)), None);
}

#[test]
fn a_packed_file_has_its_own_name() {
    for (name, expected) in [("one.db.gz", "one.db"), ("ONE.GZ", "ONE"), ("one", "one")] {
        assert_eq!(read(name, &gzip(b"x")).unwrap()[0].path, expected);
    }
}

#[test]
fn links_are_refused() {
    for kind in [tar::EntryType::Symlink, tar::EntryType::Link] {
        let error = refusal(&tar_of("member/wal", kind, b""));
        assert!(error.contains("member/wal") && error.contains("link"), "{error}");
    }
}

#[test]
fn every_truncation_of_an_archive_is_an_answer() {
    use std::io::Write as _;
    let tar = tar_of("member/snap/db", tar::EntryType::Regular, &[9; 700]);
    let mut gzip = flate2::write::GzEncoder::new(Vec::new(), flate2::Compression::fast());
    gzip.write_all(&tar).unwrap();
    for bytes in [tar, gzip.finish().unwrap()] {
        for cut in 0..bytes.len() {
            let _ = read("x", &bytes[..cut]);
        }
        for at in 0..bytes.len() {
            let mut bytes = bytes.clone();
            bytes[at] ^= 1 << (at % 8);
            let _ = read("x", &bytes);
        }
    }
}

/// Builds a PAX tar with one sparse file. `headers` get the prefix `GNU.sparse.`.
fn tar_with_holes(headers: &[(&str, &str)], stored: &[u8]) -> Vec<u8> {
    let headers: Vec<_> = headers
        .iter()
        .map(|(key, value)| (format!("GNU.sparse.{key}"), value.as_bytes()))
        .collect();
    let mut builder = tar::Builder::new(Vec::new());
    let headers = headers.iter().map(|(key, value)| (key.as_str(), *value));
    builder.append_pax_extensions(headers).unwrap();
    let mut tar = builder.into_inner().unwrap();
    tar.truncate(tar.len() - 1024);
    tar.extend(tar_of("a/GNUSparseFile.7/db", tar::EntryType::Regular, stored));
    tar
}

const NAME: (&str, &str) = ("name", "a/db");
/// 512 bytes at 1024 and 3 at 4096, of 5000.
const MAP: &str = "1024,512,4096,3,5000,0";

fn map_before_data(map: &str) -> Vec<u8> {
    let mut block = map.replace(',', "\n").into_bytes();
    block.push(b'\n');
    block.resize(block.len().next_multiple_of(512), 0);
    block
}

#[test]
fn holes_in_each_pax_form_are_filled_under_the_real_name() {
    let stored = [&[7; 512][..], b"end"].concat();
    let mut whole = vec![0; 5000];
    whole[1024..1536].fill(7);
    whole[4096..4099].copy_from_slice(b"end");

    let mut oldest = vec![("size", "5000"), ("numblocks", "3")];
    oldest.extend(["offset", "numbytes"].into_iter().cycle().zip(MAP.split(',')));
    let old = [("size", "5000"), ("numblocks", "3"), NAME, ("map", MAP)];
    let new = [("major", "1"), ("minor", "0"), NAME, ("realsize", "5000")];
    let with_map = [map_before_data(&format!("3,{MAP}")), stored.clone()].concat();
    for (tar, path) in [
        (tar_with_holes(&oldest, &stored), "a/GNUSparseFile.7/db"),
        (tar_with_holes(&old, &stored), "a/db"),
        (tar_with_holes(&new, &with_map), "a/db"),
    ] {
        let files = read("x.tar", &tar).unwrap();
        assert_eq!((files.len(), files[0].path.as_str()), (1, path), "its name");
        assert!(files[0].range(0, 5000).unwrap() == whole && files[0].len() == 5000, "{path}");
    }
}

#[test]
fn a_map_of_holes_that_lies_is_refused() {
    let refusal = |map: &str, stored: usize| {
        let pieces = (map.split(',').count() / 2).to_string();
        let headers = [("size", "5000"), ("numblocks", &pieces), NAME, ("map", map)];
        refusal(&tar_with_holes(&headers, &vec![7; stored]))
    };
    for (map, stored, message) in [
        ("0,512,500,512", 1024, "offset 500: 512 bytes of data; expected from 512 to 5000"),
        ("1024,512,0,512", 1024, "offset 0: 512 bytes of data; expected from 1536 to 5000"),
        ("4096,1024", 1024, "offset 4096: 1024 bytes of data; expected from 0 to 5000"),
        ("1,18446744073709551615", 9, "offset 1: 18446744073709551615 bytes of data; expected"),
        ("0,100,512,100", 200, "offset 512: expected whole blocks of data before it"),
        ("0,512,7", 512, "the sparse map has 3 numbers; expected two for each of 1 extents"),
        ("0,many", 512, "\"many\" in the sparse map; expected a number"),
        ("0,1024", 512, "offset 512: the archive ends; expected 512 bytes of data"),
        ("0,512", 1024, "offset 5000: more data is stored"),
    ] {
        let error = refusal(map, stored);
        assert!(error.contains("/db: ") && error.contains(message), "{map}: {error}");
    }
}

#[test]
fn holes_are_bounded_as_all_files_are() {
    let new = |size| [("major", "1"), ("minor", "0"), NAME, ("realsize", size)];
    let error = refusal(&tar_with_holes(&new("18446744073709551615"), &map_before_data("0")));
    assert!(error.contains("the limit is 4294967296 bytes of files"), "{error}");
    let endless = map_before_data(&format!("18446744073709551615{}", ",0,0".repeat(300_000)));
    assert!(refusal(&tar_with_holes(&new("5000"), &endless)).contains("more than 1 MiB"), "a map");
    let short = refusal(&tar_with_holes(&new("5000"), &map_before_data("2,0,512")));
    assert!(short.contains("a/db: number 3 of the sparse map"), "{short}");
    let error = refusal(&tar_with_holes(&[("major", "2"), ("size", "1")], b""));
    assert!(error.contains("version 2.0; expected 0.0, 0.1 or 1.0"), "{error}");
}

#[test]
fn every_truncation_of_a_file_with_holes_is_refused() {
    let headers = [("size", "5000"), ("numblocks", "3"), NAME, ("map", MAP)];
    let tar = tar_with_holes(&headers, &[7; 515]);
    let end = tar.len() - 1024;
    for cut in 1..end - 512 {
        assert!(read("x.tar", &tar[..cut]).is_err() || cut < 512, "{cut} of {end} bytes");
    }
}

fn gzip(bytes: &[u8]) -> Vec<u8> {
    use std::io::Write;
    // No compression, so a flipped bit changes the data but not the stream's structure.
    let mut encoder = flate2::write::GzEncoder::new(Vec::new(), flate2::Compression::none());
    encoder.write_all(bytes).unwrap();
    encoder.finish().unwrap()
}

#[test]
fn a_gzipped_archive_whose_checksum_does_not_fit_is_refused() {
    let tar = tar_of("a/member/snap/db", tar::EntryType::Regular, &[7; 1000]);
    let mut bytes = gzip(&tar);
    assert_eq!(read("x.tar.gz", &bytes).unwrap().len(), 1, "whole");
    let place = bytes.iter().position(|byte| *byte == 7).unwrap();
    bytes[place] = 6;
    assert_eq!(refusal(&bytes), "x.tar: corrupt gzip stream does not have a matching checksum");
}

#[test]
fn a_gzip_file_of_several_parts_is_one() {
    let tar = tar_of("a/member/snap/db", tar::EntryType::Regular, &[7; 1000]);
    let parts = [&tar[..700], &tar[700..]].map(gzip).concat();
    let files = read("x.tar.gz", &parts).unwrap();
    assert_eq!(files[0].kept().unwrap()[..], [7; 1000]);
}

#[test]
fn what_is_written_is_read_again_with_holes_and_folders() {
    let log = format!("member/wal/{}.wal", "0".repeat(120));
    let files = [
        DataFile::new("member/snap/db", vec![7; 5000], 0),
        DataFile::new(&*log, vec![1], 3_000_000),
    ];
    let mut bytes = Vec::new();
    write(&files, "n1-repaired", 1_600_000_000, &mut bytes).unwrap();
    assert!(bytes.len() < 10_000, "zeros take no room: {} bytes", bytes.len());
    let found = read("n1-repaired.tar.gz", &bytes).unwrap();
    let found: Vec<(String, u64)> =
        found.iter().map(|file| (file.path.clone(), file.len())).collect();
    let expected = [
        ("n1-repaired/member/snap/db".to_owned(), 5000),
        (format!("n1-repaired/{log}"), 3_000_000),
    ];
    assert_eq!(found, expected);
}

/// Returns a gzip, a tar and a zip of one database.
fn packed_forms(data: &[u8]) -> [Vec<u8>; 3] {
    let mut gzip = flate2::write::GzEncoder::new(Vec::new(), flate2::Compression::fast());
    std::io::Write::write_all(&mut gzip, data).unwrap();
    let mut zip = zip::ZipWriter::new(Cursor::new(Vec::new()));
    zip.start_file("db", zip::write::SimpleFileOptions::default()).unwrap();
    std::io::Write::write_all(&mut zip, data).unwrap();
    let tar = tar_of("db", tar::EntryType::Regular, data);
    [gzip.finish().unwrap(), tar, zip.finish().unwrap().into_inner()]
}

#[test]
fn size_limits_advise_unpacking_for_every_format_and_source() {
    let limits = [
        (Limits { kept_bytes: 9_000, ..Limits::default() }, "9000 bytes of data"),
        (Limits { total_bytes: 9_000, ..Limits::default() }, "9000 bytes of files"),
    ];
    for archive in packed_forms(&[7; 10_000]) {
        for (limits, limit) in limits {
            let expected = format!(
                "x: too large, the limit is {limit}; unpack it first, then open the unpacked files"
            );
            let of_file = Collector::within("x", limits).file(Cursor::new(&archive), "x");
            assert_eq!(of_file.unwrap_err().to_string(), expected);
            let of_stream = Collector::within("x", limits).stream(&archive[..]);
            assert_eq!(of_stream.unwrap_err().to_string(), expected);
        }
    }
}

#[test]
fn memory_limit_covers_the_copy_that_joins_a_file() {
    let data: Vec<u8> = (1..=251).cycle().take(3 * CHUNK_BYTES + 5).collect();
    for (kept_bytes, is_joined) in [(3 * data.len(), true), (data.len() + 100, false)] {
        let mut collector = Collector::within("x", Limits { kept_bytes, ..Limits::default() });
        collector.add("db", &data[..]).unwrap();
        let file = collector.into_files().remove(0);
        assert_eq!(file.kept().is_some(), is_joined, "within {kept_bytes} bytes");
        assert!(file.range(0, file.len()).unwrap() == data, "within {kept_bytes} bytes");
    }
}

fn zip_of(folders: &[&str], path: &str) -> Vec<u8> {
    let mut zip = zip::ZipWriter::new(Cursor::new(Vec::new()));
    let options = zip::write::SimpleFileOptions::default();
    for folder in folders {
        zip.add_directory(*folder, options).unwrap();
    }
    zip.start_file(path, options).unwrap();
    std::io::Write::write_all(&mut zip, b"contents").unwrap();
    zip.finish().unwrap().into_inner()
}

#[test]
fn zip_that_is_cut_off_anywhere_is_named() {
    let zip = zip_of(&[], "member/snap/db");
    for len in 4..zip.len() {
        let streamed = Collector::new("x").stream(&zip[..len]).unwrap_err().to_string();
        for error in [refusal(&zip[..len]), streamed] {
            assert!(error.contains("the zip archive is cut off"), "{len}: {error}");
        }
    }
}

#[test]
fn age_is_named_in_a_stream() {
    let error = Collector::new("x").stream(&b"age-encryption.org/v1\n"[..]).unwrap_err();
    assert!(error.to_string().contains("encrypted with age"), "{error}");
}

#[test]
fn folder_is_returned_only_if_it_is_an_empty_version_2() {
    let paths = |bytes: &[u8]| -> Vec<String> {
        read("x", bytes).unwrap().into_iter().map(|file| file.path).collect()
    };
    let zip = zip_of(&["a/version-2", "b/version-2", "c"], "b/version-2/log.1");
    assert_eq!(paths(&zip), ["b/version-2/log.1", "a/version-2/"]);
    let folder = |path| tar_of(path, tar::EntryType::Directory, b"");
    assert_eq!(paths(&folder("./a/version-2/")), ["a/version-2/"]);
    assert!(refusal(&folder("../version-2/")).contains("outside the archive"));
}
