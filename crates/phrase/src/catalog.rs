//! The translations of one language, and which language this program speaks.

use std::cell::Cell;

use crate::form::CONTEXT_END;

/// Patterns with their translations, sorted. The default one is empty, which is English.
#[derive(Clone, Copy, Debug, Default)]
pub struct Catalog(&'static [(&'static str, &'static str)]);

thread_local! {
    static SPOKEN: Cell<Catalog> = const { Cell::new(Catalog(&[])) };
}

impl Catalog {
    /// Reads a language as `cargo xtask` writes it for the site: the patterns in the order of their bytes, each followed by
    /// its translation, with a NUL after each of both. It stays in memory.
    pub fn of(file: String) -> Option<Catalog> {
        let (mut rest, mut rows): (&str, _) = (file.leak(), Vec::new());
        while !rest.is_empty() {
            let (pattern, after) = rest.split_once('\0')?;
            let (translation, after) = after.split_once('\0')?;
            rows.push((pattern, translation));
            rest = after;
        }
        (!rows.is_empty()).then(|| Catalog(rows.leak()))
    }

    pub(crate) fn get(self, pattern: &str) -> Option<&'static str> {
        self.0.binary_search_by(|(one, _)| (*one).cmp(pattern)).ok().map(|at| self.0[at].1)
    }

    pub(crate) fn spoken() -> Catalog {
        SPOKEN.get()
    }

    pub(crate) fn is_english(self) -> bool {
        self.0.is_empty()
    }
}

/// Makes `Display` of every phrase and text write this language from now on, on this thread.
pub fn speak(catalog: Catalog) {
    SPOKEN.set(catalog);
}

/// Translates a text that comes from a file, such as a sentence of a story. One that the language lacks stays as it is.
pub fn looked_up<'a>(context: &str, text: &'a str) -> &'a str {
    Catalog::spoken().get(&format!("{context}{CONTEXT_END}{text}")).unwrap_or(text)
}
