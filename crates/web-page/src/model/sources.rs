//! Parses `www/sources.txt`, which maps UI elements to upstream functions. The file's header describes its format.
//!
//! Code refers to a row by a key that starts with `@`. A test checks that every key has a row and that every row is
//! used.

/// A UI element and its upstream functions.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Source {
    /// The engine, as scenarios name it.
    pub(crate) engine: String,
    /// The lookup key. A panel has several rows with the same key.
    pub(crate) key: String,
    /// A short description.
    pub(crate) label: String,
    /// The tag that the functions are taken from, such as `v3.4.34`.
    pub(crate) release: String,
    /// The name and URL of each function, with the main function first.
    pub(crate) functions: Vec<(String, String)>,
}

/// Parses the table. The error is the first malformed line.
pub(crate) fn parse(file: &str) -> Result<Vec<Source>, &str> {
    let (mut sources, mut engine, mut base) = (Vec::new(), "", "");
    for line in file.lines().filter(|line| !line.is_empty() && !line.starts_with('#')) {
        if let Some(section) = line.strip_prefix("= ") {
            (engine, base) = section.split_once(' ').ok_or(line)?;
            continue;
        }
        let (head, functions) = line.split_once('|').ok_or(line)?;
        let (key, label) = head.trim().split_once(' ').ok_or(line)?;
        let (engine, key, label) = (engine.to_owned(), key.to_owned(), label.to_owned());
        let release = base
            .split_once("/blob/")
            .and_then(|(_, path)| path.split('/').next())
            .ok_or(line)?
            .to_owned();
        let mut source = Source { engine, key, label, release, functions: Vec::new() };
        for function in functions.split('|') {
            let (name, place) = function.trim().split_once(' ').ok_or(line)?;
            source.functions.push((name.to_owned(), format!("{base}{place}")));
        }
        sources.push(source);
    }
    Ok(sources)
}

#[cfg(test)]
mod tests {
    use std::path::Path;

    use super::*;
    use crate::layers::files_in;
    use crate::model::engine::ENGINES;

    /// Finds the keys in the code, each with its file.
    fn keys() -> Vec<(String, String)> {
        let crates = Path::new(env!("CARGO_MANIFEST_DIR")).parent().expect("a workspace");
        let mut keys = Vec::new();
        for file in
            ["web-page/src", "sim/src"].iter().flat_map(|folder| files_in(&crates.join(folder)))
        {
            let text = std::fs::read_to_string(&file).expect("it is text");
            let place = file.strip_prefix(crates).expect("it was found there").display();
            let is_name = |name: &str| {
                name.len() > 2 && name.chars().all(|sign| sign.is_ascii_lowercase() || sign == '-')
            };
            let found = text.split('"').filter(|word| word.strip_prefix('@').is_some_and(is_name));
            keys.extend(found.map(|key| (key.to_owned(), place.to_string())));
        }
        keys
    }

    #[test]
    fn every_key_has_a_row_and_every_row_a_key() {
        let sources = parse(include_str!("../../../../www/sources.txt")).expect("well-formed");
        let fits = |source: &Source, (key, file): &(String, String)| {
            let owner = ENGINES.iter().find(|engine| file.contains(engine.name));
            source.key == *key && owner.is_none_or(|owner| owner.name == source.engine)
        };
        let keys = keys();
        for key in &keys {
            assert!(sources.iter().any(|source| fits(source, key)), "no row for {key:?}");
        }
        for source in &sources {
            assert!(keys.iter().any(|key| fits(source, key)), "nothing shows {source:?}");
        }
    }

    #[test]
    fn a_web_servers_error_page_is_no_table() {
        assert_eq!(parse("<!doctype html>\n<p>"), Err("<!doctype html>"));
    }
}
