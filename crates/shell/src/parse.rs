//! Parses a command line by recursive descent.
//!
//! `brush-parser` covers all of bash, but adds 88 KB to the web app's download, and its recursion has no limit.

use crate::syntax::{Body, Command, List, Part, Pipeline, Redirection, Word, is_name, is_of_name};
use crate::{LINE_BYTES_MAX, NESTING_MAX, unavailable};

/// The words that start syntax that the shell lacks.
const ABSENT: [&str; 9] = ["while", "until", "if", "case", "select", "function", "{", "[[", "!"];
const INCOMPLETE: &str = "syntax error: unexpected end of file";

type Parsed<T> = Result<T, String>;

pub(crate) fn parse(line: &str) -> Parsed<List> {
    if line.len() > LINE_BYTES_MAX {
        return Err(format!("the line has {} bytes; the limit is {LINE_BYTES_MAX}", line.len()));
    }
    let mut parser = Parser { rest: line, depth: 0, is_in_backticks: false };
    let list = parser.list()?;
    if parser.rest.is_empty() { Ok(list) } else { Err(parser.unexpected()) }
}

/// Splits pasted text into command lines. Also returns whether the last one is incomplete, such as after a `\`.
///
/// Removes what comes along from a web page: a prompt before a command, no-break spaces and carriage returns.
pub fn lines(text: &str) -> (Vec<String>, bool) {
    let text = text
        .replace("\r\n", "\n")
        .replace('\r', "\n")
        .replace('\u{a0}', " ")
        .replace('\u{feff}', "");
    let (mut lines, mut is_open) = (Vec::<String>::new(), false);
    for line in text.lines() {
        match lines.last_mut().filter(|_| is_open) {
            Some(last) => last.extend(["\n", line]),
            None if line.trim().is_empty() => continue,
            None => lines
                .push(line.trim_start().strip_prefix("$ ").unwrap_or(line).trim_start().to_owned()),
        }
        is_open =
            lines.last().is_some_and(|last| parse(last).is_err_and(|error| error == INCOMPLETE));
    }
    (lines, is_open)
}

struct Parser<'a> {
    rest: &'a str,
    depth: usize,
    is_in_backticks: bool,
}

impl<'a> Parser<'a> {
    fn eat(&mut self, text: &str) -> bool {
        self.rest.strip_prefix(text).map(|rest| self.rest = rest).is_some()
    }

    fn next(&mut self) -> Parsed<char> {
        let letter = self.rest.chars().next().ok_or(INCOMPLETE)?;
        self.rest = &self.rest[letter.len_utf8()..];
        Ok(letter)
    }

    fn take_while(&mut self, wanted: impl Fn(char) -> bool) -> &'a str {
        let (taken, rest) =
            self.rest.split_at(self.rest.find(|letter| !wanted(letter)).unwrap_or(self.rest.len()));
        self.rest = rest;
        taken
    }

    /// Skips spaces and a comment, and optionally line breaks.
    fn skip(&mut self, lines_too: bool) {
        while self.eat(" ")
            || self.eat("\t")
            || self.eat("\\\n")
            || lines_too && self.eat("\n")
            || self.comment()
        {}
    }

    fn comment(&mut self) -> bool {
        self.rest.starts_with('#') && !self.take_while(|letter| letter != '\n').is_empty()
    }

    fn ends_word(&self, letter: char) -> bool {
        " \t\n;&|<>()".contains(letter) || letter == '`' && self.is_in_backticks
    }

    /// Returns the next word as it is written.
    fn peek(&self) -> &'a str {
        &self.rest[..self.rest.find(|letter| self.ends_word(letter)).unwrap_or(self.rest.len())]
    }

    fn keyword(&mut self, word: &str) -> Parsed<()> {
        self.skip(true);
        if self.peek() == word && self.eat(word) { Ok(()) } else { Err(self.unexpected()) }
    }

    fn unexpected(&self) -> String {
        match (self.peek(), self.rest.chars().next()) {
            (_, None) => INCOMPLETE.to_owned(),
            (_, Some('(')) => unavailable("( )"),
            ("", Some(letter)) => {
                format!("syntax error near unexpected token `{}'", letter.escape_default())
            }
            (word, _) => format!("syntax error near unexpected token `{word}'"),
        }
    }

    /// Parses pipelines up to the end of the text, of a substitution or of a loop.
    fn list(&mut self) -> Parsed<List> {
        self.depth += 1;
        if self.depth > NESTING_MAX {
            return Err(format!("loops and substitutions are nested more than {NESTING_MAX} deep"));
        }
        let (mut list, mut needs_success) = (List::new(), None);
        loop {
            self.skip(true);
            let is_over = self.rest.is_empty()
                || self.rest.starts_with(')')
                || self.is_in_backticks && self.rest.starts_with('`')
                || self.peek() == "done";
            if is_over && needs_success.is_none() {
                self.depth -= 1;
                return Ok(list);
            }
            let commands = self.pipeline()?;
            let next = if self.eat("&&") { Some(true) } else { self.eat("||").then_some(false) };
            let is_background = next.is_none() && !self.eat(";") && self.eat("&");
            list.push(Pipeline { needs_success, commands, is_background });
            needs_success = next;
        }
    }

    fn pipeline(&mut self) -> Parsed<Vec<Command>> {
        let mut commands = vec![self.command()?];
        while !self.rest.starts_with("||") && self.eat("|") {
            self.skip(true);
            commands.push(self.command()?);
        }
        Ok(commands)
    }

    fn command(&mut self) -> Parsed<Command> {
        let mut redirections = Vec::new();
        let body = match self.peek() {
            "for" => self.for_loop()?,
            "do" | "done" => return Err(self.unexpected()),
            word if ABSENT.contains(&word) => return Err(unavailable(word)),
            _ => self.simple(&mut redirections)?,
        };
        while self.redirection(&mut redirections)? {}
        if self.rest.starts_with(|letter| letter == '(' || !self.ends_word(letter)) {
            return Err(self.unexpected());
        }
        Ok(Command { body, redirections })
    }

    fn simple(&mut self, redirections: &mut Vec<Redirection>) -> Parsed<Body> {
        let (mut assignments, mut words) = (Vec::new(), Vec::new());
        loop {
            while self.redirection(redirections)? {}
            if self.peek().is_empty() {
                let is_empty =
                    assignments.is_empty() && words.is_empty() && redirections.is_empty();
                return if is_empty {
                    Err(self.unexpected())
                } else {
                    Ok(Body::Simple { assignments, words })
                };
            }
            match self.peek().split_once('=').filter(|(name, _)| words.is_empty() && is_name(name))
            {
                Some((name, _)) => {
                    self.rest = &self.rest[name.len() + 1..];
                    assignments.push((name.to_owned(), self.word()?));
                }
                None => words.push(self.word()?),
            }
        }
    }

    fn for_loop(&mut self) -> Parsed<Body> {
        self.keyword("for")?;
        self.skip(false);
        if !is_name(self.peek()) {
            return Err(self.unexpected());
        }
        let (variable, mut words) = (self.take_while(is_of_name).to_owned(), Vec::new());
        self.keyword("in")?;
        self.skip(false);
        while !self.peek().is_empty() {
            words.push(self.word()?);
            self.skip(false);
        }
        self.eat(";");
        self.keyword("do")?;
        let list = self.list()?;
        self.keyword("done")?;
        Ok(Body::For { variable, words, list })
    }

    /// Parses a redirection if one follows.
    fn redirection(&mut self, redirections: &mut Vec<Redirection>) -> Parsed<bool> {
        self.skip(false);
        if let Some(absent) = ["<<", "<(", ">("].into_iter().find(|one| self.rest.starts_with(one))
        {
            return Err(unavailable(absent));
        }
        if self.eat("<") {
            redirections.push(Redirection::Input(self.path()?));
            return Ok(true);
        }
        let operators = [("&>", 0), ("2>", 1), ("1>", 0), (">", 0)];
        let Some((operator, stream)) =
            operators.into_iter().find(|(operator, _)| self.eat(operator))
        else {
            return Ok(false);
        };
        if let Some(other) = ["&1", "&2"].into_iter().position(|target| self.eat(target)) {
            redirections.push(Redirection::Join { stream, other });
            return Ok(true);
        }
        redirections.push(Redirection::Output {
            stream,
            appends: self.eat(">"),
            path: self.path()?,
        });
        redirections
            .extend((operator == "&>").then_some(Redirection::Join { stream: 1, other: 0 }));
        Ok(true)
    }

    fn path(&mut self) -> Parsed<Word> {
        self.skip(false);
        if self.peek().is_empty() {
            return Err("syntax error: a redirection needs a file".to_owned());
        }
        self.word()
    }

    fn word(&mut self) -> Parsed<Word> {
        let (mut word, written) = (Word::new(), self.peek());
        while self.rest.starts_with(|letter| !self.ends_word(letter)) {
            match self.next()? {
                '\'' => {
                    push(&mut word, self.take_while(|letter| letter != '\''));
                    self.next()?;
                }
                '"' => self.quoted(&mut word)?,
                '\\' if self.eat("\n") => {}
                '\\' => push(&mut word, self.next()?.encode_utf8(&mut [0; 4])),
                '*' => return Err(unavailable(written)),
                letter => self.expansion_or(letter, &mut word, false)?,
            }
        }
        Ok(word)
    }

    /// Parses the rest of a text in double quotes.
    fn quoted(&mut self, word: &mut Word) -> Parsed<()> {
        push(word, "");
        loop {
            match self.next()? {
                '"' => return Ok(()),
                '\\' if self.eat("\n") => {}
                '\\' if self.rest.starts_with(['"', '\\', '$', '`']) => {
                    push(word, self.next()?.encode_utf8(&mut [0; 4]));
                }
                letter => self.expansion_or(letter, word, true)?,
            }
        }
    }

    /// Adds the expansion that starts with a letter, or else the letter.
    fn expansion_or(&mut self, letter: char, word: &mut Word, is_quoted: bool) -> Parsed<()> {
        let variable = |name: &str| Part::Variable { name: name.to_owned(), is_quoted };
        match letter {
            '$' if self.eat("((") => word.push(Part::Arithmetic(self.arithmetic()?)),
            '$' if self.eat("(") => {
                word.push(Part::Substitution { list: self.substitution(")")?, is_quoted });
            }
            '`' => word.push(Part::Substitution { list: self.substitution("`")?, is_quoted }),
            '$' if self.eat("{") => {
                let name = self.take_while(|letter| letter != '}');
                self.next()?;
                if !is_name(name) {
                    return Err(unavailable(&format!("${{{name}}}")));
                }
                word.push(variable(name));
            }
            '$' if self.rest.starts_with(['?', '!']) => {
                word.push(variable(self.next()?.encode_utf8(&mut [0; 4])));
            }
            '$' if self.rest.starts_with(is_of_name) => {
                word.push(variable(self.take_while(is_of_name)));
            }
            _ => push(word, letter.encode_utf8(&mut [0; 4])),
        }
        Ok(())
    }

    /// Parses the rest of `$((…))`.
    fn arithmetic(&mut self) -> Parsed<Word> {
        let (mut word, mut open) = (Word::new(), 0_usize);
        while open > 0 || !self.eat("))") {
            if self.rest.starts_with("$((") {
                return Err(unavailable("$(( )) inside $(( ))"));
            }
            let letter = self.next()?;
            open = (open + usize::from(letter == '(')).saturating_sub(usize::from(letter == ')'));
            self.expansion_or(letter, &mut word, true)?;
        }
        Ok(word)
    }

    fn substitution(&mut self, end: &str) -> Parsed<List> {
        let outer = std::mem::replace(&mut self.is_in_backticks, end == "`");
        let list = self.list()?;
        self.is_in_backticks = outer;
        if self.eat(end) { Ok(list) } else { Err(self.unexpected()) }
    }
}

fn push(word: &mut Word, text: &str) {
    match word.last_mut() {
        Some(Part::Text(last)) => last.push_str(text),
        _ => word.push(Part::Text(text.to_owned())),
    }
}
