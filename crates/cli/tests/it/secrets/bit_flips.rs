//! Flips single bits around the Secrets and passwords. A wrong tag, length or offset moves them into other fields.

use std::fmt::Display;

use etcd_datadir::{DataDir, DataFile, ExportAs, Origin, Version};
use files::NewFiles;
use kubernetes::{Object, changes};
use serde::Serialize;

use super::sample::{self, DB, KEY, Sample};

fn json(value: &impl Serialize) -> String {
    serde_json::to_string(value).unwrap()
}

fn notes(written: Result<impl Into<NewFiles>, impl Display>) -> String {
    match written {
        Ok(written) => written.into().notes().iter().map(ToString::to_string).collect(),
        Err(error) => error.to_string(),
    }
}

/// Returns what `inspect --fields` shows of each file.
fn fields(directory: &DataDir) -> String {
    let mut shown = String::new();
    for file in directory.files() {
        for mut piece in directory.pieces(&file.path).into_iter().flatten() {
            directory.mask(&file.path, &mut piece);
            shown += &json(&piece);
        }
    }
    shown
}

/// Returns the reports of `verify`, `inspect`, `log`, `repair` and `export`.
fn reports(files: Vec<DataFile>) -> String {
    let directory = match DataDir::from_files(files) {
        Ok(directory) => directory,
        Err(error) => return error.to_string(),
    };
    [
        json(&directory.verify(None)),
        json(&directory.inspect()),
        fields(&directory),
        json(&directory.masked_log().collect::<Vec<_>>()),
        directory.space(b"").map_or_else(|error| error.to_string(), |space| json(&space)),
        notes(directory.repair(None, 0, Vec::new())),
        notes(directory.export(ExportAs::Snapshot, Vec::new())),
    ]
    .join("\n")
}

/// Flips every `stride`th bit of a file. Skips the inside of text and of runs of zeros, which has no tags or lengths.
fn check_flips(sample: &Sample, name: &str, stride: usize) {
    let bytes = sample::bytes(sample.files.iter().find(|file| file.path.contains(name)).unwrap());
    let is_structure = |at: &usize| {
        let recent = &bytes[at.saturating_sub(3)..=*at];
        !recent.iter().all(u8::is_ascii_graphic) && recent.iter().any(|byte| *byte != 0)
    };
    let bits =
        (0..bytes.len()).filter(is_structure).flat_map(|at| (0..8).map(move |bit| (at, bit)));
    let mut leaks = Vec::new();
    for (at, bit) in bits.step_by(stride) {
        let report = reports(sample.changed(name, |bytes| bytes[at] ^= 1 << bit));
        if let Some(part) = sample.markers.find(report.as_bytes()) {
            let before = &report[..report.find(&part).unwrap()];
            let before = &before[before.floor_char_boundary(before.len().saturating_sub(300))..];
            leaks.push(format!("{name}: bit {bit} of byte {at}: {before}{part}"));
        }
    }
    assert!(leaks.is_empty(), "{}", leaks.join("\n"));
}

#[test]
#[ignore = "long tier: verifies, repairs and exports thousands of directories"]
fn flipped_bits_in_etcd_files_reveal_no_secret() {
    let stride =
        std::env::var("QUORARIUM_FLIP_STRIDE").map_or(13, |stride| stride.parse().unwrap());
    let sample = Sample::etcd("3.6.14");
    check_flips(&sample, DB, stride);
    // A checksum covers most of the WAL.
    check_flips(&sample, ".wal", 11 * stride);
}

#[test]
fn flipped_bits_in_the_length_of_a_znode_path_reveal_no_data() {
    let mut sample = Sample::zookeeper();
    let source = zookeeper_datadir::DataDir::from_files(sample.files.clone()).unwrap();
    sample.files = NewFiles::from(source.export(None).unwrap()).files;
    let snapshot = sample.files.iter().rfind(|file| file.path.contains("snapshot.")).unwrap();
    let bytes = sample::bytes(snapshot);
    let path = bytes.windows(6).position(|at| at == b"/vault").unwrap();
    for bit in 0..8 {
        let files = sample.changed(&snapshot.path, |bytes| bytes[path - 1] ^= 1 << bit);
        let directory = zookeeper_datadir::DataDir::from_files(files).unwrap();
        let report = json(&directory.verify(None)) + &json(&directory.inspect());
        assert_eq!(sample.markers.find(report.as_bytes()), None, "bit {bit}: {report}");
    }
}

#[test]
fn flipped_bits_that_turn_a_damaged_secret_into_a_key_reveal_nothing() {
    let sample = Sample::etcd("3.6.14");
    let tagged = [b"\x2a\x12", sample::SECRET.as_bytes()].concat();
    let report = reports(sample.overwritten(DB, &tagged, 0, &[0x0a]));
    assert_eq!(sample.markers.find(report.as_bytes()), None, "{report}");
    assert!(report.contains("revision 5_0 of key /registry/secrets/shop/raw"), "{report}");
}

#[test]
fn the_differing_byte_of_a_secret_is_masked() {
    let sample = Sample::etcd("3.6.14");
    let report = reports(sample.overwritten(DB, sample::SECRET.as_bytes(), 3, b"?"));
    assert!(report.contains("is (hidden), expected (hidden)"), "{report}");
    assert!(!report.contains("expected 0x"), "{report}");
}

#[test]
fn flipped_bits_in_a_secret_reveal_nothing_in_its_masked_form_or_its_changes() {
    let markers = super::of_scenarios();
    let decoded = |value: Vec<u8>| {
        Object::of_version(
            &Version {
                key: KEY.into(),
                revision: None,
                value: Some(value.into()),
                origin: Origin::Database,
            },
            &kubernetes::Keyring::default(),
        )
    };
    for secret in [sample::protobuf_secret, sample::json_secret] {
        let before = decoded(secret(1)).unwrap();
        for (at, bit) in (0..secret(2).len()).flat_map(|at| (0..8).map(move |bit| (at, bit))) {
            let mut value = secret(2);
            value[at] ^= 1 << bit;
            let shown = match decoded(value) {
                Ok(after) => json(&changes(&before, &after, false)) + &json(&after.masked()),
                Err(error) => error.to_string(),
            };
            assert_eq!(markers.find(shown.as_bytes()), None, "bit {bit} of byte {at}: {shown}");
        }
    }
}
