//! A phrase as one string, in which it is kept, sent and stored.
//!
//! ```text
//! form     = { text | sentence }
//! sentence = OPEN pattern { NEXT form } CLOSE
//! pattern  = [ context CONTEXT_END ] { text | HOLE }
//! ```
//!
//! In text, `ESCAPE` precedes the three marks and itself. Any string can be written out: a stored one may be damaged.

use crate::Catalog;

pub(crate) const OPEN: char = '\u{1}';
pub(crate) const NEXT: char = '\u{2}';
pub(crate) const CLOSE: char = '\u{3}';
const ESCAPE: char = '\u{10}';
pub(crate) const CONTEXT_END: char = '\u{4}';
pub(crate) const HOLE: char = '\u{1a}';

/// Sentences within sentences. Each level copies its text once.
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

/// Measures the longest beginning of a form that fits and does not end within a sentence.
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

/// Writes a form in the language of a catalog.
pub(crate) fn written(form: &str, catalog: Catalog) -> String {
    written_part(&mut form.chars(), catalog, 0).0
}

/// Writes up to the end of a pattern or fact, and says whether another fact follows.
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

/// English has its facts in their order. In a translation, a letter after each hole says which one it takes: `a` is the first.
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
        // Taken, so that no form is written out to many times its length.
        text.push_str(&facts.get_mut(at).map(std::mem::take).unwrap_or_default());
        holes += 1;
    }
}
