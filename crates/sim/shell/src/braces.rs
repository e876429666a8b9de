//! Expands `a{b,c}` and `{1..3}` into several words.

use crate::run::{Ran, Stop};
use crate::syntax::Part;

/// The most pieces that the expansion of one word may go through.
const PIECES_MAX: usize = 200_000;

/// A word whose pieces come from the parsed word or from a range.
pub(crate) type Pieces<'a> = Vec<Piece<'a>>;

#[derive(Clone)]
pub(crate) enum Piece<'a> {
    Part(&'a Part),
    Text(String),
}

/// Returns the words in bash's order: the leftmost braces change slowest.
pub(crate) fn expand(word: &[Part]) -> Ran<Vec<Pieces<'_>>> {
    let mut pending: Vec<Pieces<'_>> = vec![word.iter().map(Piece::Part).collect()];
    let (mut words, mut pieces) = (Vec::new(), 0);
    while let Some(word) = pending.pop() {
        let Some((open, close, choices)) = first_braces(&word)? else {
            words.push(word);
            continue;
        };
        pieces += choices.len() * word.len();
        if pieces > PIECES_MAX {
            return Err(too_many());
        }
        for choice in choices.iter().rev() {
            pending.push([&word[..open], choice, &word[close + 1..]].concat());
        }
    }
    Ok(words)
}

fn too_many() -> Stop {
    Stop::Limit("a brace expansion has too many words".to_owned())
}

/// Finds the leftmost braces that have a comma or a range, and returns their positions and their choices.
fn first_braces<'a>(word: &[Piece<'a>]) -> Ran<Option<(usize, usize, Vec<Pieces<'a>>)>> {
    // The positions of each open brace and of its commas.
    let mut open: Vec<Vec<usize>> = Vec::new();
    let mut closed: Vec<Vec<usize>> = Vec::new();
    for (at, piece) in word.iter().enumerate() {
        match piece {
            Piece::Part(Part::Sign('{')) => open.push(vec![at]),
            Piece::Part(Part::Sign(',')) => open.last_mut().into_iter().for_each(|it| it.push(at)),
            Piece::Part(Part::Sign('}')) => {
                closed.extend(open.pop().map(|it| [it, vec![at]].concat()));
            }
            Piece::Part(_) | Piece::Text(_) => {}
        }
    }
    ordered::sort_by_key(&mut closed, |signs| signs[0]);
    for signs in closed {
        let (open, close) = (signs[0], signs[signs.len() - 1]);
        let choices = match &word[open + 1..close] {
            _ if signs.len() > 2 => {
                signs.windows(2).map(|it| word[it[0] + 1..it[1]].to_vec()).collect()
            }
            [Piece::Part(Part::Text(text))] => range(text)?,
            _ => Vec::new(),
        };
        if !choices.is_empty() {
            return Ok(Some((open, close, choices)));
        }
    }
    Ok(None)
}

/// Lists `1..3`, `01..10..3` or `a..c`. Other text has no choices.
fn range<'a>(text: &str) -> Ran<Vec<Pieces<'a>>> {
    let (first, last, step) = match text.split("..").collect::<Vec<_>>()[..] {
        [first, last] => (first, last, Ok(1)),
        [first, last, step] => (first, last, step.parse::<i64>()),
        _ => return Ok(Vec::new()),
    };
    let letter = |text: &str| text.parse().ok().filter(char::is_ascii_alphabetic).map(u32::from);
    let letters = letter(first).zip(letter(last)).map(|(from, to)| (from.into(), to.into()));
    let ends: Option<(i64, i64)> = letters.or_else(|| first.parse().ok().zip(last.parse().ok()));
    let (Some((from, to)), Ok(step)) = (ends, step) else { return Ok(Vec::new()) };
    let step = step.unsigned_abs().max(1);
    let steps = from.abs_diff(to) / step;
    if steps > PIECES_MAX as u64 {
        return Err(too_many());
    }
    let is_padded = |end: &str| {
        end.trim_start_matches('-').starts_with('0') && end.trim_start_matches('-').len() > 1
    };
    let width = if is_padded(first) || is_padded(last) { first.len().max(last.len()) } else { 0 };
    let choice = |count: u64| {
        let value = if from <= to {
            from.wrapping_add_unsigned(count * step)
        } else {
            from.wrapping_sub_unsigned(count * step)
        };
        let as_letter = letters.and_then(|_| char::from_u32(value.try_into().ok()?));
        vec![Piece::Text(as_letter.map_or_else(|| format!("{value:0width$}"), String::from))]
    };
    Ok((0..=steps).map(choice).collect())
}
