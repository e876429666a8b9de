//! `grep` and `egrep`.

use regex_lite::{Regex, RegexBuilder};

use super::Tool;
use crate::{Options, Output, TEXT_BYTES_MAX};

pub(super) const OPTIONS: &str = "EFchinoqvm:A:e:";
/// The memory for a compiled pattern. The time of a search grows with it.
const PATTERN_BYTES_MAX: usize = 16 << 10;

pub(super) fn grep(tool: &mut Tool<'_>) -> Result<Output, String> {
    let options = tool.options.clone();
    let (mut patterns, mut paths): (Vec<&str>, _) =
        (options.values('e').collect(), &options.operands[..]);
    if patterns.is_empty() {
        let (pattern, rest) =
            paths.split_first().ok_or("usage: grep [OPTION]... PATTERN [FILE]...")?;
        (patterns, paths) = (vec![pattern.as_str()], rest);
    }
    let is_extended = options.has('E') || tool.call.name == "egrep";
    let translated = |pattern: &&str| {
        if options.has('F') {
            regex_lite::escape(pattern)
        } else {
            translated(pattern, is_extended)
        }
    };
    let mut builder =
        RegexBuilder::new(&patterns.iter().map(translated).collect::<Vec<_>>().join("|"));
    let regex = builder.case_insensitive(options.has('i')).size_limit(PATTERN_BYTES_MAX).build();
    let regex = regex.map_err(|error| error.to_string())?;

    let (mut lines, mut matches) = (String::new(), 0);
    for (path, text) in tool.inputs(paths)? {
        let name = (paths.len() > 1 && !options.has('h')).then_some(path.as_str());
        matches += search(&regex, &options, name, &text, &mut lines)?;
    }
    Ok(Output {
        status: u8::from(matches == 0),
        ..Output::of(if options.has('q') { "" } else { &lines })
    })
}

/// Prints the matching lines of one file, and returns their number.
fn search(
    regex: &Regex,
    options: &Options,
    name: Option<&str>,
    text: &str,
    printed: &mut String,
) -> Result<usize, String> {
    let (most, after) =
        (options.count('m')?.unwrap_or(usize::MAX), options.count('A')?.unwrap_or(0));
    let (mut matches, mut last_match) = (0, None::<usize>);
    let mut print = |number: Option<usize>, mark: char, line: &str| {
        let number = number.filter(|_| options.has('n')).map(|number| number.to_string());
        name.into_iter()
            .chain(number.as_deref())
            .for_each(|prefix| printed.extend(prefix.chars().chain([mark])));
        printed.extend([line, "\n"]);
        if printed.len() > TEXT_BYTES_MAX {
            Err(format!("the output has more than {TEXT_BYTES_MAX} bytes"))
        } else {
            Ok(())
        }
    };
    for (number, line) in (1..).zip(text.lines()) {
        let is_match = matches < most && regex.is_match(line) != options.has('v');
        let distance = last_match.map(|last| number - last);
        if is_match {
            (matches, last_match) = (matches + 1, Some(number));
        }
        match () {
            () if options.has('c') => {}
            () if is_match && options.has('o') => {
                let mut found = regex.find_iter(line).filter(|found| !found.is_empty());
                found.try_for_each(|found| print(Some(number), ':', found.as_str()))?;
            }
            () if is_match => print(Some(number), ':', line)?,
            () if distance.is_some_and(|distance| distance <= after) => {
                print(Some(number), '-', line)?;
            }
            () => {}
        }
    }
    if options.has('c') {
        print(None, ':', &matches.to_string())?;
    }
    Ok(matches)
}

/// Converts a POSIX pattern. In a basic one, a backslash gives `+?|(){}` their meaning. In brackets it has none.
fn translated(pattern: &str, is_extended: bool) -> String {
    let (mut result, mut letters) = (String::new(), pattern.chars().peekable());
    while let Some(letter) = letters.next() {
        let is_operator = |letter: &char| "+?|(){}".contains(*letter);
        match letter {
            '\\' => match letters.next_if(|next| !is_extended && is_operator(next)) {
                Some(operator) => result.push(operator),
                None => result.extend(['\\', letters.next().unwrap_or('\\')]),
            },
            '[' => {
                result.push('[');
                result.extend(letters.next_if_eq(&'^'));
                result.extend(letters.next_if_eq(&']').map(|_| "\\]"));
                let mut is_in_class = false;
                for letter in letters.by_ref() {
                    is_in_class |= result.ends_with('[') && letter == ':';
                    result.extend((letter == '\\').then_some('\\').into_iter().chain([letter]));
                    if letter == ']' && !std::mem::take(&mut is_in_class) {
                        break;
                    }
                }
            }
            '{' if is_extended && letters.peek().is_some_and(char::is_ascii_digit) => {
                result.push('{');
            }
            _ if is_operator(&letter) && (!is_extended || letter == '{') => {
                result.extend(['\\', letter]);
            }
            _ => result.push(letter),
        }
    }
    result
}
