//! Parses a command line by recursive descent.
//!
//! Syntax that the shell lacks is parsed as far as needed to find its end, and then makes the whole command an error.
//! `brush-parser` covers all of bash, but a short line can make it backtrack for minutes or overflow the stack.
//!
//! The shell has its own parser, because brush-parser 0.4 cannot be bounded. Its time nearly doubles with each open
//! parenthesis, and nested substitutions overflow the stack.

use crate::syntax::{
    Body, Command, List, Part, Pipeline, Redirection, SIGNS, Word, is_name, is_of_name,
};
use crate::{LINE_BYTES_MAX, NESTING_MAX, unavailable};

/// The words that start a construct which the shell lacks, each with the word that ends it.
const ABSENT: [(&str, &str); 7] = [
    ("if", "fi"),
    ("while", "done"),
    ("until", "done"),
    ("select", "done"),
    ("{", "}"),
    ("case", "esac"),
    ("[[", "]]"),
];
/// The words that end a list.
const SEPARATORS: [&str; 8] = ["then", "elif", "else", "fi", "do", "done", "}", "esac"];

#[derive(Debug, PartialEq, Eq)]
pub(crate) enum Error {
    /// More lines could complete the command.
    Incomplete,
    Invalid(String),
}

impl Error {
    pub(crate) fn message(self) -> String {
        match self {
            Error::Incomplete => "syntax error: unexpected end of file".to_owned(),
            Error::Invalid(message) => message,
        }
    }
}

type Parsed<T> = Result<T, Error>;

pub(crate) fn parse(line: &str) -> Parsed<List> {
    if line.len() > LINE_BYTES_MAX {
        let bytes = line.len();
        return Err(Error::Invalid(format!(
            "the line has {bytes} bytes; the limit is {LINE_BYTES_MAX}"
        )));
    }
    let mut parser = Parser { rest: line, ..Parser::default() };
    let list = parser.list().and_then(|list| match parser.rest {
        "" => Ok(list),
        _ => Err(parser.unexpected()),
    });
    parser.absent.map_or(list, |name| Err(Error::Invalid(unavailable(&name))))
}

/// Returns the length of the first command line of a text. An invalid one ends with the line of its error.
pub(crate) fn first_line(text: &str) -> Option<usize> {
    let mut parser = Parser { rest: text, takes_one_line: true, ..Parser::default() };
    if parser.list().is_err_and(|error| error == Error::Incomplete) {
        return None;
    }
    if !parser.has_taken_line {
        parser.take_while(|letter| letter != '\n');
        parser.eat_line_break();
    }
    Some(text.len() - parser.rest.len())
}

#[derive(Default)]
struct Parser<'a> {
    rest: &'a str,
    depth: usize,
    is_in_backticks: bool,
    /// The first piece of syntax that the shell lacks.
    absent: Option<String>,
    /// If this line has here-documents: the length of the text from its line break on, and the text after them.
    documents: Option<(usize, &'a str)>,
    takes_one_line: bool,
    has_taken_line: bool,
}

impl<'a> Parser<'a> {
    fn eat(&mut self, text: &str) -> bool {
        self.rest.strip_prefix(text).map(|rest| self.rest = rest).is_some()
    }

    fn next(&mut self) -> Parsed<char> {
        let letter = self.rest.chars().next().ok_or(Error::Incomplete)?;
        self.rest = &self.rest[letter.len_utf8()..];
        Ok(letter)
    }

    fn take_while(&mut self, wanted: impl Fn(char) -> bool) -> &'a str {
        let (taken, rest) =
            self.rest.split_at(self.rest.find(|letter| !wanted(letter)).unwrap_or(self.rest.len()));
        self.rest = rest;
        taken
    }

    fn lacks(&mut self, name: &str) {
        self.absent.get_or_insert_with(|| name.to_owned());
    }

    /// Skips a line break, and the here-documents after it.
    fn eat_line_break(&mut self) -> bool {
        let length = self.rest.len();
        let is_there = self.eat("\n");
        match self.documents.take_if(|_| is_there) {
            Some((at, after)) if at == length => self.rest = after,
            Some(_) => self.lacks("a line break between << and its text"),
            None => {}
        }
        is_there
    }

    /// Skips spaces and a comment, and optionally line breaks.
    fn skip(&mut self, lines_too: bool) {
        while self.eat(" ")
            || self.eat("\t")
            || self.eat("\\\n")
            || lines_too && self.eat_line_break()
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

    fn unexpected(&self) -> Error {
        let token = match (self.peek(), self.rest.chars().next()) {
            (_, None) => return Error::Incomplete,
            ("", Some(letter)) => letter.escape_default().to_string(),
            (word, _) => word.to_owned(),
        };
        Error::Invalid(format!("syntax error near unexpected token `{token}'"))
    }

    /// Parses pipelines up to the end of the text, of a substitution or of a loop.
    fn list(&mut self) -> Parsed<List> {
        self.depth += 1;
        if self.depth > NESTING_MAX {
            let why = format!("loops and substitutions are nested more than {NESTING_MAX} deep");
            return Err(Error::Invalid(why));
        }
        let (mut list, mut needs_success) = (List::new(), None);
        loop {
            self.skip(false);
            let may_end = self.takes_one_line && self.depth == 1 && needs_success.is_none();
            if may_end && self.eat_line_break() {
                self.has_taken_line = true;
                return Ok(list);
            }
            self.skip(true);
            let is_over = self.rest.is_empty()
                || self.rest.starts_with(')')
                || self.is_in_backticks && self.rest.starts_with('`')
                || SEPARATORS.contains(&self.peek());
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
            word if SEPARATORS.contains(&word) => return Err(self.unexpected()),
            _ if self.skip_absent()? => Body::Simple { assignments: Vec::new(), words: Vec::new() },
            _ => self.simple(&mut redirections)?,
        };
        while self.redirection(&mut redirections)? {}
        if self.rest.starts_with(|letter| letter == '(' || !self.ends_word(letter)) {
            return Err(self.unexpected());
        }
        Ok(Command { body, redirections })
    }

    /// Skips a construct that the shell lacks, if one follows.
    fn skip_absent(&mut self) -> Parsed<bool> {
        let word = self.peek();
        if ["!", "function", "coproc"].contains(&word) {
            self.lacks(word);
        }
        if self.eat("(") {
            self.lacks("( )");
            return self.substitution(")").map(|_| true);
        }
        let Some((_, end)) = ABSENT.into_iter().find(|(start, _)| *start == word) else {
            return Ok(false);
        };
        self.lacks(word);
        // These two contain no ordinary commands.
        let has_lists = !["case", "[["].contains(&word);
        loop {
            if self.take_while(|letter| !" \t\n;&|<>()".contains(letter)) == end {
                return Ok(true);
            }
            if has_lists {
                self.list()?;
                if !SEPARATORS.contains(&self.peek()) {
                    return Err(self.unexpected());
                }
            } else {
                self.next()?;
            }
        }
    }

    /// Skips what follows the name of a function.
    fn skip_function(&mut self) -> Parsed<()> {
        self.lacks("( )");
        self.skip(true);
        self.skip_absent().map(drop)
    }

    fn simple(&mut self, redirections: &mut Vec<Redirection>) -> Parsed<Body> {
        let (mut assignments, mut words) = (Vec::new(), Vec::new());
        loop {
            while self.redirection(redirections)? {}
            if self.eat("()") || self.peek() == "{" && self.absent.is_some() {
                self.skip_function()?;
            } else if self.rest.starts_with('(') {
                self.skip_absent()?;
            }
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
        let (variable, mut words) = (self.take_while(is_of_name).to_owned(), Vec::new());
        if self.rest.starts_with("((") {
            self.lacks("for (( ))");
            self.take_while(|letter| letter != ')');
            self.eat("))");
        } else if is_name(&variable) {
            self.keyword("in")?;
        } else {
            return Err(self.unexpected());
        }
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
        if let Some(absent) = ["<(", ">("].into_iter().find(|one| self.eat(one)) {
            self.lacks(absent);
            return self.substitution(")").map(|_| true);
        }
        let number = self.peek();
        let is_number = !number.is_empty() && number.bytes().all(|byte| byte.is_ascii_digit());
        let operator =
            self.rest.get(..=number.len()).filter(|text| is_number && text.ends_with(['<', '>']));
        if let Some(operator) = operator.filter(|text| !["1>", "2>"].contains(text)) {
            self.lacks(operator);
        }
        if self.eat("<<<") {
            let mut text = self.path()?;
            push(&mut text, "\n");
            redirections.push(Redirection::Here(text));
            return Ok(true);
        }
        if self.eat("<<") {
            redirections.push(Redirection::Here(self.document()?));
            return Ok(true);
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
            return Err(Error::Invalid("syntax error: a redirection needs a file".to_owned()));
        }
        self.word()
    }

    /// Parses the rest of `<<END`, and returns the lines from the next one up to `END`.
    fn document(&mut self) -> Parsed<Word> {
        let indent: &[char] = if self.eat("-") { &['\t'] } else { &[] };
        self.skip(false);
        let written = self.peek();
        self.path()?;
        let end = written.replace(['\'', '"', '\\'], "");
        let mut breaks = self.rest.match_indices('\n').map(|(at, _)| at);
        let at = breaks.find(|at| !self.rest[..*at].ends_with('\\')).ok_or(Error::Incomplete)?;
        let mut after = self.documents.map_or(&self.rest[at + 1..], |(_, after)| after);
        let mut text = String::new();
        loop {
            let line = after.split_inclusive('\n').next().ok_or(Error::Incomplete)?;
            after = &after[line.len()..];
            match line.trim_start_matches(indent) {
                line if line.trim_end_matches('\n') == end => break,
                line => text.push_str(line),
            }
        }
        self.documents = Some((self.rest.len() - at, after));
        if end != written {
            return Ok(vec![Part::Text(text)]);
        }
        let mut inner = Parser { rest: &text, depth: self.depth, ..Parser::default() };
        let mut word = Word::new();
        let parsed = inner.quoted(&mut word, None);
        self.absent = self.absent.take().or(inner.absent);
        parsed.map(|()| word).map_err(|error| Error::Invalid(error.message()))
    }

    fn word(&mut self) -> Parsed<Word> {
        let mut word = Word::new();
        while self.rest.starts_with(|letter| !self.ends_word(letter)) {
            match self.next()? {
                '\'' => {
                    push(&mut word, self.take_while(|letter| letter != '\''));
                    self.next()?;
                }
                '"' => self.quoted(&mut word, Some('"'))?,
                '\\' if self.eat("\n") => {}
                '\\' => push(&mut word, self.next()?.encode_utf8(&mut [0; 4])),
                '$' if self.rest.starts_with(['\'', '"']) => {
                    self.lacks(&format!("${}", &self.rest[..1]));
                }
                letter if SIGNS.contains(letter) => word.push(Part::Sign(letter)),
                letter => self.expansion_or(letter, &mut word, false)?,
            }
        }
        Ok(word)
    }

    /// Parses the rest of a text in double quotes, or without an `end` the text of a here-document.
    fn quoted(&mut self, word: &mut Word, end: Option<char>) -> Parsed<()> {
        push(word, "");
        while end.is_some() || !self.rest.is_empty() {
            match self.next()? {
                letter if Some(letter) == end => break,
                '\\' if self.eat("\n") => {}
                '\\' if self
                    .rest
                    .starts_with(|next| "\\$`".contains(next) || Some(next) == end) =>
                {
                    push(word, self.next()?.encode_utf8(&mut [0; 4]));
                }
                letter => self.expansion_or(letter, word, true)?,
            }
        }
        Ok(())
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
                    self.lacks(&format!("${{{name}}}"));
                }
                word.push(variable(name));
            }
            '$' if self.rest.starts_with(['?', '!']) => {
                word.push(variable(self.next()?.encode_utf8(&mut [0; 4])));
            }
            '$' if self.rest.starts_with(|next| "$#@*-[0123456789".contains(next)) => {
                self.lacks(&format!("${}", &self.rest[..1]));
            }
            '$' if self.rest.starts_with(is_of_name) => {
                word.push(variable(self.take_while(is_of_name)));
                // Bash would expand the braces first, and so read other names.
                if !is_quoted && self.rest.starts_with('{') {
                    self.lacks("$NAME{");
                }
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
                return Err(Error::Invalid(unavailable("$(( )) inside $(( ))")));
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
