//! Translation catalogs, and the current thread's display language.

use std::cell::Cell;

use crate::form::CONTEXT_END;

/// One language's translations, sorted by pattern. The default catalog is empty, which selects English.
#[derive(Clone, Copy, Debug, Default)]
pub struct Catalog(&'static [(&'static str, &'static str)]);

thread_local! {
    static SPOKEN: Cell<Catalog> = const { Cell::new(Catalog(&[])) };
}

impl Catalog {
    /// Parses a catalog in the format that `cargo xtask` writes for the site: alternating patterns and translations,
    /// each terminated by NUL, sorted bytewise by pattern. The file's memory is never freed.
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

/// Sets the language that `Display` uses for all phrases and texts on this thread.
pub fn speak(catalog: Catalog) {
    SPOKEN.set(catalog);
}

/// Translates text that was loaded from a file, such as a sentence in a story. Returns the text unchanged if it has no
/// translation.
pub fn looked_up<'a>(context: &str, text: &'a str) -> &'a str {
    Catalog::spoken().get(&format!("{context}{CONTEXT_END}{text}")).unwrap_or(text)
}
