//! Remarks: the narration of a story, which does not affect the run.
//!
//! - `note 'n1 loses power.'` shows a sentence.
//! - `ask 'Can n2 win?' yes no answer=no` asks for a prediction, and the web app waits for the answer.
//! - `reason yes 'Its log is behind.'` follows a question, and explains one of its answers.
//! - `meanwhile 'n2 asks for votes.'` is shown until the next note or question is due.
//! - `try 'Crash n2.' 'Writes go on.'` follows a note, and offers a task in the workbench with its result.
//! - `at written` follows a fault, and names the stage of the previous command at which it was made.
//!   `at append n2->n1` names the arrival of a message, and a number after it says which one on that link.

use std::fmt;

use phrase::{say, text};
use serde::Serialize;

use super::error::Problem;
use super::node::Context;
use super::word::{Word, Words, quoted};
use crate::fault::links;
use crate::rule::Links;
use crate::view::{NoteText, StageName, StepMessage, StepMoment, TryView};

const ANSWERS_MAX: usize = NoteText::ANSWERS_MAX;
/// The prefix of the final argument, which gives the correct answer.
const RIGHT: &str = "answer=";

/// A piece of a story's narration.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub enum Remark {
    /// A sentence.
    Note(String),
    /// A question.
    Ask(Question),
    /// Text to show until the next note or question.
    Meanwhile(String),
    /// An answer to the preceding question, and why it is right or wrong.
    Reason(String, String),
    /// A task that the preceding note offers.
    Try(TryView),
    /// The stage at which the preceding fault was made. An edit of the run keeps the fault at that stage.
    Stage(StepMoment),
}

/// A multiple-choice question that asks the user for a prediction.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Question {
    /// The question text.
    pub text: String,
    /// The choices, at least two.
    pub answers: Vec<String>,
    /// The index of the correct answer, if there is one.
    pub right: Option<usize>,
}

impl Remark {
    /// Writes a note of the workbench.
    pub fn of_note(words: &NoteText) -> Remark {
        let text = words.text.clone();
        let (mut answers, right) = words.choices();
        // With its prefix, such an answer would be read as the choice of the right one.
        for answer in answers.iter_mut().filter(|answer| answer.starts_with(RIGHT)) {
            answer.insert(0, ' ');
        }
        if answers.is_empty() {
            Remark::Note(text)
        } else {
            Remark::Ask(Question { text, answers, right })
        }
    }

    /// Reads such a note, unless it is another remark.
    pub fn as_note(&self) -> Option<NoteText> {
        match self.clone() {
            Remark::Note(text) => Some(NoteText { text, ..NoteText::default() }),
            Remark::Ask(Question { text, answers, right }) => {
                Some(NoteText { text, answers, right })
            }
            Remark::Meanwhile(_) | Remark::Reason(..) | Remark::Try(_) | Remark::Stage(_) => None,
        }
    }

    /// Parses a remark if the next word starts one.
    pub(super) fn parse(words: &mut Words, context: Context) -> Result<Option<Remark>, Problem> {
        if words.take_if("note") {
            return sentence(words).map(|text| Some(Remark::Note(text)));
        }
        if words.take_if("meanwhile") {
            return sentence(words).map(|text| Some(Remark::Meanwhile(text)));
        }
        if words.take_if("reason") {
            let answer = words.expect(text!("a listed answer"))?.text;
            return sentence(words).map(|text| Some(Remark::Reason(answer, text)));
        }
        if words.take_if("try") {
            let task = words.expect(text!("a task in quotes and its result"))?.text;
            return sentence(words).map(|result| Some(Remark::Try(TryView { task, result })));
        }
        if words.take_if("at") {
            let moment = StepMoment { name: stage(words)?, message: message(words, context)? };
            return words.finish().map(|()| Some(Remark::Stage(moment)));
        }
        if !words.take_if("ask") {
            return Ok(None);
        }
        Question::parse(words).map(|question| Some(Remark::Ask(question)))
    }
}

/// Parses the rest of the line, with or without quotes.
pub(super) fn sentence(words: &mut Words) -> Result<String, Problem> {
    let mut text = words.expect(text!("expected" => "a sentence"))?.text;
    while let Some(word) = words.take() {
        text.extend([" ", &word.text]);
    }
    Ok(text)
}

/// Parses the name of a stage.
pub(super) fn stage(words: &mut Words) -> Result<StageName, Problem> {
    let expected = text!("a stage, such as `synced`");
    let word = words.expect(expected)?;
    StageName::all().find(|name| name.word() == word.text).ok_or_else(|| {
        let known: Vec<String> = StageName::all().map(StageName::word).collect();
        word.problem(text!("unknown stage"), expected)
            .suggest(&word.text, known.iter().map(String::as_str))
    })
}

/// Parses the link and the number of a message, if words are left.
fn message(words: &mut Words, context: Context) -> Result<Option<StepMessage>, Problem> {
    let Some(word) = words.take() else { return Ok(None) };
    let Links::From(from, to) = links(&word, context)? else {
        return Err(word
            .problem(text!("not a one-way link:"), text!("expected" => "two servers: `n1->n2`")));
    };
    let number = |word: Word| word.number_in(1, u32::MAX.into(), text!("the number of a message"));
    let nth = words.take().map_or(Ok(1), number)?;
    Ok(Some(StepMessage { from, to, nth: nth.try_into().expect("it is in range") }))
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
                    let problem = word.problem(text!("unlisted answer"), text!("a listed answer"));
                    return Err(problem.suggest(answer, known()));
                }
            } else if answers.contains(&word.text) {
                return Err(word
                    .problem(text!("duplicate answer"), text!("expected" => "distinct answers")));
            } else if answers.len() == ANSWERS_MAX {
                let expected = say!("at most {ANSWERS_MAX} answers");
                return Err(word.problem(text!("extra answer"), &expected));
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
            Remark::Reason(answer, text) => write!(f, "reason {} {}", quoted(answer), quoted(text)),
            Remark::Try(TryView { task, result }) => {
                write!(f, "try {} {}", quoted(task), quoted(result))
            }
            Remark::Stage(stage) => write!(f, "at {}", stage.words()),
            Remark::Ask(Question { text, answers, right }) => {
                write!(f, "ask {}", quoted(text))?;
                answers.iter().try_for_each(|answer| write!(f, " {}", quoted(answer)))?;
                let right = right.and_then(|place| answers.get(place));
                right.map_or(Ok(()), |right| write!(f, " {RIGHT}{}", quoted(right)))
            }
        }
    }
}

/// Whether a comment, without its `#`, is a translation of the preceding text: `zh-CN: …`. Narration skips these
/// comments.
pub fn is_translation(comment: &str) -> bool {
    matches!(
        comment.as_bytes(),
        [b'a'..=b'z', b'a'..=b'z', b'-', b'A'..=b'Z', b'A'..=b'Z', b':', b' ', ..]
    )
}
