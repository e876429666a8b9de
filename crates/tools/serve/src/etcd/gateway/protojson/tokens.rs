//! Splits a JSON value into tokens that keep their text and position.
//!
//! The caller has checked the syntax, so commas and colons are skipped like spaces. That check does not cover the
//! encoding of strings.

/// A bracket, a string, a number, `true`, `false` or `null`.
pub(super) struct Token<'a> {
    /// The token as written, with the quotes of a string.
    pub(super) text: &'a str,
    /// The contents, if the token is a string.
    pub(super) string: Option<String>,
    /// The JSON before the token.
    before: &'a [u8],
}

impl Token<'_> {
    /// Formats an error at this token.
    pub(super) fn error(&self, problem: &str) -> String {
        format!("proto: {}: {problem}", position(self.before))
    }

    /// Rejects any token except `text`.
    pub(super) fn require(&self, text: &str) -> Result<(), String> {
        if self.text == text {
            return Ok(());
        }
        Err(syntax_error(self.before, &format!("unexpected token {}", self.text)))
    }
}

pub(super) struct Tokens<'a> {
    json: &'a [u8],
    at: usize,
}

impl<'a> Tokens<'a> {
    pub(super) fn new(json: &'a [u8]) -> Tokens<'a> {
        Tokens { json, at: 0 }
    }

    pub(super) fn read(&mut self) -> Result<Token<'a>, String> {
        self.at += self.json[self.at..].iter().take_while(|byte| is_separator(**byte)).count();
        let (before, rest) = self.json.split_at(self.at);
        let bytes = &rest[..token_length(rest).ok_or("unexpected EOF")?];
        self.at += bytes.len();
        let text =
            str::from_utf8(bytes).map_err(|_| syntax_error(before, "invalid UTF-8 in string"))?;
        let string = text.starts_with('"').then(|| serde_json::from_str(text)).transpose();
        let string = string.map_err(|_| syntax_error(before, "invalid escape code in string"))?;
        Ok(Token { text, string, before })
    }

    /// Returns the next token, or `None` if that is the closing bracket `end`.
    pub(super) fn read_before(&mut self, end: &str) -> Result<Option<Token<'a>>, String> {
        Ok(Some(self.read()?).filter(|token| token.text != end))
    }

    /// Skips one value, without recursion.
    pub(super) fn skip_value(&mut self) -> Result<(), String> {
        let mut open = 0_isize;
        loop {
            match self.read()?.text {
                "{" | "[" => open += 1,
                "}" | "]" => open -= 1,
                _ => {}
            }
            if open <= 0 {
                return Ok(());
            }
        }
    }
}

fn is_separator(byte: u8) -> bool {
    byte.is_ascii_whitespace() || matches!(byte, b',' | b':')
}

fn token_length(json: &[u8]) -> Option<usize> {
    let is_end = |byte: &u8| is_separator(*byte) || matches!(byte, b'}' | b']');
    match json.first()? {
        b'{' | b'}' | b'[' | b']' => Some(1),
        b'"' => string_length(json),
        _ => Some(json.iter().position(is_end).unwrap_or(json.len())),
    }
}

fn string_length(json: &[u8]) -> Option<usize> {
    let mut at = 1;
    loop {
        match json.get(at)? {
            b'"' => return Some(at + 1),
            b'\\' => at += 2,
            _ => at += 1,
        }
    }
}

fn syntax_error(before: &[u8], problem: &str) -> String {
    format!("proto: syntax error {}: {problem}", position(before))
}

/// Lines and columns count from 1, and a column is a character.
fn position(before: &[u8]) -> String {
    let before = String::from_utf8_lossy(before);
    let column = before.chars().rev().take_while(|one| *one != '\n').count() + 1;
    format!("(line {}:{column})", before.split('\n').count())
}
