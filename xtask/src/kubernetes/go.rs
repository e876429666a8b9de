//! Reads the struct tags of Go sources that `gofmt` has formatted.

use std::collections::BTreeMap;

#[derive(Default)]
pub(super) struct Struct {
    /// Whether it embeds both `TypeMeta` and `ObjectMeta`.
    pub(super) is_kind: bool,
    /// By protobuf field number.
    pub(super) tags: BTreeMap<u32, Tag>,
}

pub(super) struct Tag {
    /// The JSON name, or `-` for a struct whose fields are merged into the parent.
    pub(super) name: String,
    options: String,
    go_type: String,
}

impl Tag {
    /// Returns how Go's `encoding/json` treats an empty value, as the last word of a line in the table.
    pub(super) fn rule(&self, is_message: bool) -> &'static str {
        let is_nilable = ["*", "[]", "map["].iter().any(|start| self.go_type.starts_with(start));
        let omits_empty = self.options.contains("omitempty");
        if is_nilable && !omits_empty {
            " null"
        } else if self.options.contains("omitzero")
            || (omits_empty && (self.go_type == "[]byte" || !(is_nilable || is_message)))
        {
            " omit"
        } else {
            ""
        }
    }
}

/// Returns the API group of a package. It is empty for the core group.
pub(super) fn group_name(source: &str) -> Option<&str> {
    between(source, "const GroupName = \"", '"')
}

pub(super) fn structs(source: &str) -> BTreeMap<String, Struct> {
    let declarations = source.split("\ntype ").skip(1).filter_map(|text| {
        let (name, rest) = text.split_once(' ')?;
        let body = rest.strip_prefix("struct")?.trim_start().strip_prefix('{')?;
        Some((name, if body.starts_with('}') { "" } else { body.split("\n}").next()? }))
    });
    let read = |body: &str| Struct {
        is_kind: body.contains("\tmetav1.TypeMeta") && body.contains("\tmetav1.ObjectMeta"),
        tags: body.lines().filter_map(tag).collect(),
    };
    declarations.map(|(name, body)| (name.to_owned(), read(body))).collect()
}

fn tag(line: &str) -> Option<(u32, Tag)> {
    let (field, tags) = line.split_once('`').filter(|_| !line.trim_start().starts_with("//"))?;
    let number = between(tags, "protobuf:\"", '"')?.split(',').nth(1)?.parse().ok()?;
    let json = between(tags, "json:\"", '"').unwrap_or_default();
    let (name, options) = json.split_once(',').unwrap_or((json, ""));
    let words: Vec<&str> = field.split_whitespace().collect();
    let name = match words[..] {
        _ if !name.is_empty() => name,
        [_embedded] => "-",
        _ => words.first()?,
    };
    Some((
        number,
        Tag { name: name.into(), options: options.into(), go_type: (*words.last()?).into() },
    ))
}

fn between<'a>(text: &'a str, start: &str, end: char) -> Option<&'a str> {
    text.split_once(start)?.1.split(end).next()
}
