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
    /// The functions, with the main function first.
    pub(crate) functions: Vec<Function>,
}

/// An upstream function, in each release that the table has.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Function {
    first: Declaration,
    /// Each declaration has the first release that it applies to, such as `3.6`. The newest comes last.
    later: Vec<(String, Declaration)>,
}

/// Where one source tree declares a function.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Declaration {
    pub(crate) name: String,
    pub(crate) address: String,
    /// The tag of the tree, such as `v3.4.34`.
    pub(crate) tag: String,
}

impl Function {
    /// Whether the simulator and the lessons refer to the function by this name.
    pub(crate) fn is_named(&self, name: &str) -> bool {
        self.first.name == name
    }

    /// Returns the declaration that is closest to a cluster's version.
    pub(crate) fn in_version(&self, version: Option<&str>) -> &Declaration {
        let numbers =
            |text: &str| text.split('.').map_while(|it| it.parse().ok()).collect::<Vec<u32>>();
        let version = numbers(version.unwrap_or_default());
        let later = self.later.iter().rfind(|(release, _)| numbers(release) <= version);
        later.map_or(&self.first, |(_, declaration)| declaration)
    }
}

/// The section of the table that a line is in.
#[derive(Default)]
struct Section<'a> {
    engine: &'a str,
    /// `None` for rows.
    release: Option<&'a str>,
    base: &'a str,
}

/// Parses the table. The error is the first malformed line.
pub(crate) fn parse(file: &str) -> Result<Vec<Source>, &str> {
    let (mut sources, mut section) = (Vec::new(), Section::default());
    for line in file.lines().filter(|line| !line.is_empty() && !line.starts_with('#')) {
        match (&line.split(' ').collect::<Vec<_>>()[..], section.release) {
            (&["=", engine, base], _) => section = Section { engine, release: None, base },
            (&["+", engine, release, base], _) => {
                section = Section { engine, release: Some(release), base };
            }
            (_, None) => sources.push(section.row(line).ok_or(line)?),
            (_, Some(release)) => section.add_later(release, line, &mut sources).ok_or(line)?,
        }
    }
    Ok(sources)
}

impl Section<'_> {
    fn row(&self, line: &str) -> Option<Source> {
        let (head, functions) = line.split_once('|')?;
        let (key, label) = head.trim().split_once(' ')?;
        let function = |text: &str| {
            let (name, place) = text.trim().split_once(' ')?;
            Some(Function { first: self.declaration(name, place)?, later: Vec::new() })
        };
        Some(Source {
            engine: self.engine.to_owned(),
            key: key.to_owned(),
            label: label.to_owned(),
            functions: functions.split('|').map(function).collect::<Option<_>>()?,
        })
    }

    /// Adds the declarations in one file of a later release. Fails for a function that no row has.
    fn add_later(&self, release: &str, line: &str, sources: &mut [Source]) -> Option<()> {
        let (file, functions) = line.split_once(' ')?;
        for text in functions.split(' ') {
            let (names, number) = text.split_once('#')?;
            let (old_name, name) = names.split_once('=').unwrap_or((names, names));
            let declaration = self.declaration(name, &format!("{file}#{number}"))?;
            let rows = sources.iter_mut().filter(|row| row.engine == self.engine);
            let all = rows.flat_map(|row| &mut row.functions);
            let mut uses = all.filter(|function| function.is_named(old_name)).peekable();
            uses.peek()?;
            uses.for_each(|one| one.later.push((release.to_owned(), declaration.clone())));
        }
        Some(())
    }

    fn declaration(&self, name: &str, place: &str) -> Option<Declaration> {
        let tag = self.base.split_once("/blob/")?.1.split('/').next()?.to_owned();
        Some(Declaration { name: name.to_owned(), address: format!("{}{place}", self.base), tag })
    }
}

#[cfg(test)]
mod tests {
    use std::path::{Path, PathBuf};

    use super::*;
    use crate::model::engine::ENGINES;

    fn files_in(folder: &Path) -> Vec<PathBuf> {
        let entries = std::fs::read_dir(folder).expect("the folder is there");
        let paths = entries.map(|entry| entry.expect("it can be listed").path());
        paths.flat_map(|path| if path.is_dir() { files_in(&path) } else { vec![path] }).collect()
    }

    /// Finds the keys in the code, each with its file.
    fn keys() -> Vec<(String, String)> {
        let crates = Path::new(env!("CARGO_MANIFEST_DIR")).ancestors().nth(2).expect("a workspace");
        let mut keys = Vec::new();
        let folders = ["web/page/src", "sim/world/src", "sim/core/src", "sim/tools/src"];
        for file in folders.iter().flat_map(|folder| files_in(&crates.join(folder))) {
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
        let sources = parse(include_str!("../../../../../www/sources.txt")).expect("well-formed");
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
    fn links_follow_the_release_of_the_cluster() {
        let sources = parse(include_str!("../../../../../www/sources.txt")).expect("well-formed");
        let link = |name: &str, version| {
            let mut all = sources.iter().flat_map(|row| &row.functions);
            let found = all.find(|one| one.is_named(name)).expect("listed").in_version(version);
            let (_, place) = found.address.split_once("etcd-io/").expect("an address of etcd");
            format!("{} {}", found.name, place.split('#').next().expect("a file"))
        };
        for (version, expected) in [
            (None, "etcd/blob/v3.4.34/raft/storage.go"),
            (Some("3.4.45"), "etcd/blob/v3.4.34/raft/storage.go"),
            (Some("3.5.0"), "etcd/blob/v3.5.33/raft/storage.go"),
            (Some("3.6.14"), "raft/blob/v3.6.0/storage.go"),
            (Some("3.7.1"), "raft/blob/v3.6.0/storage.go"),
        ] {
            let expected = format!("MemoryStorage.Append {expected}");
            assert_eq!(link("MemoryStorage.Append", version), expected);
        }
        assert_eq!(
            link("readWAL", Some("3.6.14")),
            "openWALFromSnapshot etcd/blob/v3.6.14/server/etcdserver/bootstrap.go"
        );
    }

    #[test]
    fn later_release_of_an_unlisted_function_is_an_error() {
        let table = "= etcd h/blob/v1/\n@key Label | A a.go#L1\n+ etcd 3.6 h/blob/v2/\na.go B#L2";
        assert_eq!(parse(table), Err("a.go B#L2"));
    }

    #[test]
    fn a_web_servers_error_page_is_no_table() {
        assert_eq!(parse("<!doctype html>\n<p>"), Err("<!doctype html>"));
    }
}
