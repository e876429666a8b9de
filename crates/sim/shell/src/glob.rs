//! Replaces a word with `*`, `?` or `[…]` by the names of the files that match.

use regex_lite::{Regex, escape};

use crate::System;

/// A word after its other expansions.
#[derive(Default)]
pub(crate) struct Field {
    text: String,
    /// The positions of the unquoted `*`, `?`, `[` and `]`.
    signs: Vec<usize>,
}

impl Field {
    pub(crate) fn push(&mut self, text: &str, is_quoted: bool) {
        let signs = text.match_indices(['*', '?', '[', ']']).filter(|_| !is_quoted);
        self.signs.extend(signs.map(|(at, _)| self.text.len() + at));
        self.text.push_str(text);
    }

    /// Returns the matching paths in order, or else the word itself.
    pub(crate) fn paths(self, system: &dyn System) -> Vec<String> {
        let (mut paths, mut start) = (vec![String::new()], 0);
        for name in self.text.split_inclusive('/').filter(|_| !self.signs.is_empty()) {
            let (name, slash) = name.strip_suffix('/').map_or((name, ""), |name| (name, "/"));
            let pattern = self.pattern(start, name);
            let inside = |folder: &String| {
                let is_plain = ["", ".", ".."].contains(&name);
                let names = if is_plain {
                    vec![name.to_owned()]
                } else {
                    system.names(folder).unwrap_or_default()
                };
                let matches = |own: &String| {
                    is_plain
                        || own.starts_with('.') == name.starts_with('.')
                            && pattern.as_ref().is_some_and(|it| it.is_match(own))
                };
                let found =
                    names.into_iter().filter(matches).map(|own| format!("{folder}{own}{slash}"));
                found
                    .filter(|path| slash.is_empty() || system.names(path).is_some())
                    .collect::<Vec<_>>()
            };
            paths = paths.iter().flat_map(inside).collect();
            start += name.len() + 1;
            if paths.is_empty() {
                break;
            }
        }
        if self.signs.is_empty() || paths.is_empty() { vec![self.text] } else { paths }
    }

    /// Translates the name that starts at this position. An invalid class matches nothing.
    fn pattern(&self, start: usize, name: &str) -> Option<Regex> {
        let is_sign = |at: usize| self.signs.binary_search(&(start + at)).is_ok();
        let (mut pattern, mut class_end) = (String::from("^"), None);
        let last_close = name.rfind(']');
        for (at, letter) in name.char_indices() {
            match (letter, class_end) {
                (']', Some(end)) if at == end => {
                    class_end = None;
                    pattern.push(']');
                }
                ('!' | '^', Some(_)) if pattern.ends_with('[') => pattern.push('^'),
                ('-', Some(_)) => pattern.push('-'),
                ('*', None) if is_sign(at) => pattern.push_str(".*"),
                ('?', None) if is_sign(at) => pattern.push('.'),
                ('[', None) if is_sign(at) && last_close > Some(at + 1) => {
                    class_end = name[at..]
                        .match_indices(']')
                        .map(|(end, _)| at + end)
                        .find(|end| *end > at + 1);
                    pattern.push('[');
                }
                _ => pattern.push_str(&escape(letter.encode_utf8(&mut [0; 4]))),
            }
        }
        Regex::new(&(pattern + "$")).ok()
    }
}
