//! Writes YAML that `kubectl` reads back as the same JSON.
//!
//! `kubectl` follows YAML 1.1, in which `yes` is a boolean and `010` is a number. The library quotes such strings.

use serde::Serialize;

/// Returns one YAML document, laid out as `kubectl` does: list items are not indented, and long lines are not folded.
pub fn to_yaml(value: &impl Serialize) -> String {
    let options = serde_saphyr::ser_options! {
        compact_list_indent: true,
        folded_wrap_chars: usize::MAX,
    };
    serde_saphyr::to_string_with_options(value, options).expect("every JSON value has a YAML form")
}
