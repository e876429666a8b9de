//! The quoting inside `etcdctl txn`, which is Go's and not the shell's (`Argify` in etcdctl's `util.go`).

/// Splits a request into words. Returns `None` if a word in double quotes has an invalid escape.
///
/// Only a quote at the start of a word is special, and a quote that is never closed is dropped.
pub(super) fn words(mut line: &str) -> Option<Vec<Vec<u8>>> {
    let mut words = Vec::new();
    while let Some(first) = line.chars().next() {
        if let Some((inside, rest)) = enclosed(line, '"') {
            words.push(unescaped(inside)?);
            line = rest;
        } else if let Some((inside, rest)) = enclosed(line, '\'') {
            words.push(inside.into());
            line = rest;
        } else if first.is_ascii_whitespace() || matches!(first, '"' | '\'') {
            line = &line[1..];
        } else {
            let word = line.split_ascii_whitespace().next()?;
            words.push(word.into());
            line = &line[word.len()..];
        }
    }
    Some(words)
}

/// Reads a Go string literal after any spaces, as `%q` does. Returns its value and the remaining text.
pub(super) fn literal(text: &str) -> Option<(Vec<u8>, &str)> {
    let text = text.trim_start();
    if let Some((raw, rest)) = enclosed(text, '`') {
        return Some((raw.into(), rest));
    }
    let (inside, rest) = enclosed(text, '"')?;
    Some((unescaped(inside)?, rest))
}

/// Returns the text between a leading quote and its closing quote, and the remaining text.
fn enclosed(text: &str, quote: char) -> Option<(&str, &str)> {
    let text = text.strip_prefix(quote)?;
    let mut letters = text.char_indices();
    while let Some((at, letter)) = letters.next() {
        if letter == quote {
            return Some((&text[..at], &text[at + 1..]));
        }
        if letter == '\\' && quote == '"' {
            letters.next();
        }
    }
    None
}

fn unescaped(mut text: &str) -> Option<Vec<u8>> {
    let mut bytes = Vec::new();
    while let Some((plain, escape)) = text.split_once('\\') {
        bytes.extend(plain.bytes());
        let (value, length) = escaped_value(escape)?;
        // Only `\u` and `\U` name a character. Every other escape names a byte.
        if escape.starts_with(['u', 'U']) {
            bytes.extend(char::from_u32(value)?.to_string().bytes());
        } else {
            bytes.push(u8::try_from(value).ok()?);
        }
        text = &escape[length..];
    }
    bytes.extend(text.bytes());
    Some(bytes)
}

/// Returns the value and the length of the escape that follows a backslash.
fn escaped_value(escape: &str) -> Option<(u32, usize)> {
    let (start, end, radix) = match escape.chars().next()? {
        'x' => (1, 3, 16),
        'u' => (1, 5, 16),
        'U' => (1, 9, 16),
        '0'..='7' => (0, 3, 8),
        letter => {
            let place = r#"abfnrtv\""#.find(letter)?;
            return Some((b"\x07\x08\x0c\n\r\t\x0b\\\""[place].into(), 1));
        }
    };
    let digits = escape.get(start..end).filter(|digits| !digits.starts_with('+'))?;
    Some((u32::from_str_radix(digits, radix).ok()?, end))
}
