//! The terminal's text files: redirected output, and the servers' logs.
//!
//! They appear among the host's files, but are no part of the run. A log file is a window on the log that the world
//! keeps for a machine.

use std::sync::Arc;

use ordered::Map;
use sim::host::{FileInfo, absolute, below};
use sim::path::parent;
use sim::{Node, World};

/// The most text files.
const FILES_MAX: usize = 100;
const FULL: &str = "No space left on device";

/// The text files, by absolute path.
#[derive(Clone, Debug, Default)]
pub(crate) struct Texts(Map<String, TextFile>);

#[derive(Clone, Debug, Default)]
struct TextFile {
    /// Shared between the states of an attempt.
    text: Arc<String>,
    /// The machine whose log follows the text, and the first line of it.
    log: Option<(Node, usize)>,
}

/// Returns the number of the next line in a machine's log.
pub(crate) fn log_end(world: &World, node: Node) -> usize {
    world.server_log(node).map_or(0, sim::engine::ServerLog::end)
}

impl Texts {
    pub(crate) fn paths(&self) -> impl Iterator<Item = &str> {
        self.0.keys().map(String::as_str)
    }

    pub(crate) fn has(&self, path: &str) -> bool {
        self.0.contains_key(&absolute(path))
    }

    pub(crate) fn read(&self, world: &World, path: &str) -> Result<String, String> {
        let path = absolute(path);
        let Some(TextFile { text, log }) = self.0.get(&path) else {
            return Err(match world.files().info(&path) {
                None => "No such file or directory",
                Some(FileInfo::Directory) => "Is a directory",
                Some(FileInfo::File(_)) => "a binary file cannot be shown here",
            }
            .to_owned());
        };
        let lines = log
            .iter()
            .filter_map(|(node, first)| Some(world.server_log(*node)?.lines_from(*first)))
            .flatten();
        Ok(std::iter::once(text.as_str()).chain(lines.flat_map(|line| [line, "\n"])).collect())
    }

    pub(crate) fn write(
        &mut self,
        world: &World,
        path: &str,
        text: &str,
        appends: bool,
    ) -> Result<(), String> {
        let path = absolute(path);
        match (world.files().info(&path), world.files().info(parent(&path))) {
            (Some(FileInfo::Directory), _) => return Err("Is a directory".to_owned()),
            (Some(FileInfo::File(_)), _) => {
                return Err("writing text over a binary file is not simulated".to_owned());
            }
            (None, Some(FileInfo::Directory)) => {}
            (None, _) => return Err("No such file or directory".to_owned()),
        }
        if let Some(file) = self.0.get_mut(&path).filter(|_| !appends) {
            *file = TextFile {
                text: Arc::default(),
                log: file.log.map(|(node, _)| (node, log_end(world, node))),
            };
        }
        self.append(&path, text)
    }

    /// Appends to a file whose directory was checked before.
    pub(crate) fn append(&mut self, path: &str, text: &str) -> Result<(), String> {
        let bytes: usize = self.0.values().map(|file| file.text.len()).sum();
        if bytes + text.len() > shell::TEXT_BYTES_MAX
            || self.0.len() >= FILES_MAX && !self.has(path)
        {
            return Err(FULL.to_owned());
        }
        Arc::make_mut(&mut self.0.get_or_default(absolute(path)).text).push_str(text);
        Ok(())
    }

    /// Makes a machine's log continue in a file, from this line on. Its former files keep what they have.
    pub(crate) fn log_to(&mut self, world: &World, path: &str, node: Node, first: usize) {
        let path = absolute(path);
        let is_replaced = |(own, file): (&String, &TextFile)| {
            file.log.filter(|log| (log.0 == node) != (*own == path)).map(|_| own.clone())
        };
        for own in self.0.iter().filter_map(is_replaced).collect::<Vec<_>>() {
            let text = self.read(world, &own).unwrap_or_default().into();
            self.0.insert(own, TextFile { text, log: None });
        }
        self.0.get_or_default(path).log.get_or_insert((node, first));
    }

    /// Whether a file gets the new lines of a machine's log.
    pub(crate) fn has_log_of(&self, node: Node) -> bool {
        self.0.values().any(|file| file.log.is_some_and(|(own, _)| own == node))
    }

    /// Copies the text files at or below a path. A copy of a log gets no new lines.
    pub(crate) fn copy(&mut self, world: &World, from: &str, to: &str) -> Result<(), String> {
        self.below(from, to)
            .into_iter()
            .try_for_each(|(from, to)| self.write(world, &to, &self.read(world, &from)?, false))
    }

    pub(crate) fn rename(&mut self, from: &str, to: &str) {
        for (from, to) in self.below(from, to) {
            let file = self.0.remove(&from).unwrap_or_default();
            self.0.insert(to, file);
        }
    }

    pub(crate) fn remove(&mut self, path: &str) {
        self.0.retain(|own, _| below(own, path).is_none());
    }

    /// Returns the files at or below `from`, each with its path below `to`.
    fn below(&self, from: &str, to: &str) -> Vec<(String, String)> {
        self.paths()
            .filter_map(|path| Some((path.to_owned(), format!("{to}{}", below(path, from)?))))
            .collect()
    }
}
