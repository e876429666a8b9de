//! Finds parts of confidential bytes in a command's output, however they are encoded.

use std::collections::BTreeSet;

use base64::prelude::{BASE64_STANDARD, Engine as _};
use sim::link::Link;

/// A leak is this many consecutive bytes. It is a multiple of three, so a part has one form in base64.
const PART_BYTES: usize = 6;

/// The size of the filter, which is a prime.
const FILTER_SLOTS: u64 = 1_000_003;

/// Every part of some confidential values, in every encoding.
pub(super) struct Markers {
    forms: BTreeSet<Vec<u8>>,
    /// Whether a form may start with the bytes of a slot. The set is too slow to search at every offset.
    filter: Vec<bool>,
}

/// Returns the filter slot for the first bytes of a form.
fn slot(bytes: &[u8]) -> usize {
    let start =
        u64::from_le_bytes([bytes[0], bytes[1], bytes[2], bytes[3], bytes[4], bytes[5], 0, 0]);
    usize::try_from(start % FILTER_SLOTS).unwrap()
}

impl Markers {
    /// Also covers each value in base64 at all three alignments, as a Secret in JSON and etcd 3.5's WAL store it.
    pub(super) fn new(values: &[&[u8]]) -> Markers {
        let encoded = |value: &&[u8]| [0, 1, 2].map(|skip| BASE64_STANDARD.encode(&value[skip..]));
        let encoded: Vec<String> = values.iter().flat_map(encoded).collect();
        let stored = values.iter().copied().chain(encoded.iter().map(String::as_bytes));
        let forms: BTreeSet<_> =
            stored.flat_map(|value| value.windows(PART_BYTES)).flat_map(forms).collect();
        let mut filter = vec![false; usize::try_from(FILTER_SLOTS).unwrap()];
        for form in &forms {
            filter[slot(form)] = true;
        }
        Markers { forms, filter }
    }

    /// Returns a part that occurs in `output` or in the scenario of a link in it.
    pub(super) fn find(&self, output: &[u8]) -> Option<String> {
        let text = String::from_utf8_lossy(output);
        let words = text.split([' ', '\n', '"']).filter(|word| word.starts_with("#s"));
        let linked: String =
            words.map(|link| Link::decode(link).unwrap().scenario.to_string()).collect();
        let all = [output, linked.as_bytes()].concat();
        let rests = (0..(all.len() + 1).saturating_sub(PART_BYTES)).map(|at| &all[at..]);
        let form = |rest: &[u8]| {
            let start = &rest[..PART_BYTES];
            let mut similar =
                self.forms.range(start.to_vec()..).take_while(|form| form.starts_with(start));
            similar.find(|form| rest.starts_with(form))
        };
        let found = rests.filter(|rest| self.filter[slot(rest)]).find_map(form);
        found.map(|form| form.escape_ascii().to_string())
    }
}

fn forms(part: &[u8]) -> [Vec<u8>; 10] {
    let each = |form: fn(&u8) -> String, separator| {
        part.iter().map(form).collect::<Vec<_>>().join(separator).into_bytes()
    };
    [
        part.to_vec(),
        BASE64_STANDARD.encode(part).into_bytes(),
        each(|byte| format!("{byte:02x}"), ""),
        each(|byte| format!("{byte:02X}"), ""),
        each(|byte| format!("{byte:02x}"), " "),
        each(|byte| format!("\\x{byte:02x}"), ""),
        each(|byte| format!("\\{byte:03o}"), ""),
        each(|byte| format!("\\u{byte:04x}"), ""),
        each(u8::to_string, ","),
        each(u8::to_string, ", "),
    ]
}

#[test]
fn markers_are_found_in_every_encoding() {
    let markers = Markers::new(&[b"zqzq-marker"]);
    for padding in ["", "a", "ab"] {
        let once = BASE64_STANDARD.encode(format!("{padding}zqzq-marker"));
        assert!(markers.find(once.as_bytes()).is_some(), "{once}");
        assert!(
            markers.find(BASE64_STANDARD.encode(format!("{padding}{once}")).as_bytes()).is_some()
        );
    }
    for output in [
        r"\nzq-mar\0",
        "0x7a717a712d6d",
        r"\172\161\172\161\055\155",
        "[122, 113, 122, 113, 45, 109]",
    ] {
        assert!(markers.find(output.as_bytes()).is_some(), "{output}");
    }
    assert_eq!(markers.find(b"value:\"(hidden)\""), None);
}
