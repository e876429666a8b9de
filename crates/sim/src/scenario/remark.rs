//! What a scenario says on its way and what changes nothing: `note 'n1 loses power.'`,
//! `ask 'Can n2 win?' yes no answer=no`, a prediction that the page waits for, and
//! `meanwhile 'n2 asks for votes.'`, which is shown until the next of these two is due.

use std::fmt;

use phrase::{say, text};
use serde::Serialize;

use super::error::Problem;
use super::word::{Words, quoted};

/// Most answers to choose from.
const ANSWERS_MAX: usize = 6;
/// What the last word begins with that says which answer is right.
const RIGHT: &str = "answer=";

/// See the module's head.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub enum Remark {
    /// A sentence.
    Note(String),
    /// A question.
    Ask(Question),
    /// What to watch until the next note or question.
    Meanwhile(String),
}

/// A prediction that is asked for.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Question {
    /// What is asked.
    pub text: String,
    /// At least two to choose from.
    pub answers: Vec<String>,
    /// The place of the right one, if it is known.
    pub right: Option<usize>,
}

impl Remark {
    /// Reads one, if the next word is of one.
    pub(super) fn parse(words: &mut Words) -> Result<Option<Remark>, Problem> {
        if words.take_if("note") {
            return sentence(words).map(|text| Some(Remark::Note(text)));
        }
        if words.take_if("meanwhile") {
            return sentence(words).map(|text| Some(Remark::Meanwhile(text)));
        }
        if !words.take_if("ask") {
            return Ok(None);
        }
        Question::parse(words).map(|question| Some(Remark::Ask(question)))
    }
}

/// The rest of the line, quoted or not.
fn sentence(words: &mut Words) -> Result<String, Problem> {
    let mut text = words.expect(text!("expected" => "a sentence"))?.text;
    while let Some(word) = words.take() {
        text.extend([" ", &word.text]);
    }
    Ok(text)
}

impl Question {
    fn parse(words: &mut Words) -> Result<Question, Problem> {
        let text = words.expect(text!("a question in quotes and its answers"))?.text;
        let (mut answers, mut right) = (Vec::new(), None);
        while answers.len() < 2 || right.is_none() && !words.is_empty() {
            let word = words.expect(text!("at least two answers, such as `yes no`"))?;
            if let Some(answer) = word.text.strip_prefix(RIGHT) {
                let known = || answers.iter().map(String::as_str);
                right = answers.iter().position(|one| one == answer);
                if right.is_none() {
                    let problem =
                        word.problem(text!("it is none of the answers:"), text!("one of them"));
                    return Err(problem.suggest(answer, known()));
                }
            } else if answers.contains(&word.text) {
                return Err(word
                    .problem(text!("the same answer twice:"), text!("expected" => "another one")));
            } else if answers.len() == ANSWERS_MAX {
                let expected = say!("at most {ANSWERS_MAX} answers");
                return Err(word.problem(text!("one answer too many:"), &expected));
            } else {
                answers.push(word.text);
            }
        }
        words.finish()?;
        Ok(Question { text, answers, right })
    }
}

impl fmt::Display for Remark {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Remark::Note(text) => write!(f, "note {}", quoted(text)),
            Remark::Meanwhile(text) => write!(f, "meanwhile {}", quoted(text)),
            Remark::Ask(Question { text, answers, right }) => {
                write!(f, "ask {}", quoted(text))?;
                answers.iter().try_for_each(|answer| write!(f, " {}", quoted(answer)))?;
                let right = right.and_then(|place| answers.get(place));
                right.map_or(Ok(()), |right| write!(f, " {RIGHT}{}", quoted(right)))
            }
        }
    }
}

/// Returns whether a comment, without its `#`, translates what stands before it: `zh-CN: …`. A story does not tell those.
pub fn is_translation(comment: &str) -> bool {
    matches!(
        comment.as_bytes(),
        [b'a'..=b'z', b'a'..=b'z', b'-', b'A'..=b'Z', b'A'..=b'Z', b':', b' ', ..]
    )
}
