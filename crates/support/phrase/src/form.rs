//! Encodes a phrase as a single string (its *form*), which is used in memory, in messages and in storage.
//!
//! ```text
//! form     = { text | sentence }
//! sentence = OPEN pattern { NEXT form } CLOSE
//! pattern  = [ context CONTEXT_END ] { text | HOLE }
//! ```
//!
//! In text, `OPEN`, `NEXT`, `CLOSE` and `ESCAPE` are each preceded by `ESCAPE`. Rendering accepts any string, because a
//! stored form may be corrupt.

use crate::Catalog;

pub(crate) const OPEN: char = '\u{1}';
pub(crate) const NEXT: char = '\u{2}';
pub(crate) const CLOSE: char = '\u{3}';
const ESCAPE: char = '\u{10}';
pub(crate) const CONTEXT_END: char = '\u{4}';
pub(crate) const HOLE: char = '\u{1a}';

/// Maximum nesting depth of sentences. Each level copies its text once.
const DEPTH_MAX: usize = 32;

/// Appends text that is the same in every language.
pub(crate) fn push_text(form: &mut String, text: &str) {
    for letter in text.chars() {
        if matches!(letter, OPEN | NEXT | CLOSE | ESCAPE) {
            form.push(ESCAPE);
        }
        form.push(letter);
    }
}

/// Returns a pattern without its context.
pub(crate) fn english(pattern: &str) -> &str {
    pattern.split_once(CONTEXT_END).map_or(pattern, |(_, text)| text)
}

/// Returns the length of the longest prefix that fits in `bytes_max` and does not end inside a sentence.
pub(crate) fn whole_bytes(form: &str, bytes_max: usize) -> usize {
    let (mut whole, mut depth, mut is_escaped) = (0, 0_usize, false);
    for (at, letter) in form[..form.floor_char_boundary(bytes_max)].char_indices() {
        match letter {
            _ if is_escaped => is_escaped = false,
            ESCAPE => is_escaped = true,
            OPEN => depth += 1,
            CLOSE => depth = depth.saturating_sub(1),
            _ => {}
        }
        if depth == 0 && !is_escaped {
            whole = at + letter.len_utf8();
        }
    }
    whole
}

/// Renders a form in the catalog's language.
pub(crate) fn written(form: &str, catalog: Catalog) -> String {
    written_part(&mut form.chars(), catalog, 0).0
}

/// Renders up to the end of a pattern or argument. Also returns whether another argument follows.
fn written_part(
    letters: &mut std::str::Chars<'_>,
    catalog: Catalog,
    depth: usize,
) -> (String, bool) {
    let mut text = String::new();
    while let Some(letter) = letters.next() {
        match letter {
            NEXT | CLOSE if depth > 0 => return (text, letter == NEXT),
            OPEN if depth < DEPTH_MAX => {
                let (pattern, mut has_more) = written_part(letters, catalog, depth + 1);
                let mut facts = Vec::new();
                while has_more {
                    let (fact, more) = written_part(letters, catalog, depth + 1);
                    facts.push(fact);
                    has_more = more;
                }
                fill(&mut text, &pattern, catalog.get(&pattern), &mut facts);
            }
            ESCAPE => text.push(letters.next().unwrap_or(ESCAPE)),
            _ => text.push(letter),
        }
    }
    (text, false)
}

/// Substitutes the arguments into a pattern. English patterns use them in order. In a translation, a letter after each
/// placeholder selects the argument, starting with `a`.
fn fill(text: &mut String, pattern: &str, translation: Option<&str>, facts: &mut [String]) {
    let mut letters = translation.unwrap_or_else(|| english(pattern)).chars();
    let mut holes = 0;
    while let Some(letter) = letters.next() {
        if letter != HOLE {
            text.push(letter);
            continue;
        }
        let named = translation.and_then(|_| letters.next());
        let at = named.map_or(holes, |named| (named as usize).wrapping_sub('a' as usize));
        // Use each argument only once, so that the output cannot grow to many times the size of the form.
        text.push_str(&facts.get_mut(at).map_or_default(std::mem::take));
        holes += 1;
    }
}
