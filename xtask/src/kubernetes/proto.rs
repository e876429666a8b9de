//! Reads a `generated.proto` of Kubernetes. Its generator writes one declaration per line, and no nested messages.

use std::collections::BTreeMap;

use crate::Failure;

pub(super) struct Field {
    pub(super) number: u32,
    /// `[]` for a repeated field, `{}` for a map, otherwise empty.
    pub(super) shape: &'static str,
    /// For a map, the type of its values.
    pub(super) type_name: String,
}

/// Returns the name of the package and its messages.
pub(super) fn parse(text: &str) -> Result<(String, BTreeMap<String, Vec<Field>>), Failure> {
    let (mut package, mut messages) = (String::new(), Vec::new());
    for line in text.lines() {
        let words: Vec<&str> =
            line.split([' ', ';', '>']).filter(|word| !word.is_empty()).collect();
        match words[..] {
            ["package", name] => package = name.into(),
            ["message", name, "{"] => messages.push((name.to_owned(), Vec::new())),
            [label, type_name, _, "=", number] if !label.starts_with("//") => {
                let shape = match label {
                    "optional" => "",
                    "repeated" => "[]",
                    "map<string," => "{}",
                    _ => return Err(format!("{package}: cannot read `{line}`").into()),
                };
                let (_, fields) = messages.last_mut().ok_or("a field outside a message")?;
                fields.push(Field { number: number.parse()?, shape, type_name: type_name.into() });
            }
            _ => {}
        }
    }
    Ok((package, messages.into_iter().collect()))
}
