//! The programs that only handle text. An option that a tool lacks is an error.

mod grep;

use crate::{Call, Options, Output, System, TEXT_BYTES_MAX, unavailable};

/// What a tool works with.
pub(crate) struct Tool<'a> {
    options: Options,
    call: &'a Call<'a>,
    system: &'a mut dyn System,
}

/// The error is a message without the tool's name.
type Run = fn(&mut Tool<'_>) -> Result<Output, String>;

/// Each tool's name, its options as [`Options::parse`] takes them, and its function.
pub(crate) const TOOLS: &[(&str, &str, Run)] = &[
    ("cat", "", |tool| Ok(Output::of(&tool.text()?))),
    ("cut", "d:f:", cut),
    ("echo", "", |tool| Ok(echo(tool))),
    ("egrep", grep::OPTIONS, grep::grep),
    ("false", "", |_| Ok(Output { status: 1, ..Output::default() })),
    ("grep", grep::OPTIONS, grep::grep),
    ("head", "#n:c:", head),
    ("seq", "", seq),
    ("sort", "ru", sort),
    ("tail", "#n:", tail),
    ("tee", "a", tee),
    ("tr", "d", |tool| Ok(translate(tool))),
    ("true", "", |_| Ok(Output::default())),
    ("wc", "lc", count),
];

/// Runs the tool that a call names, if there is one.
pub(crate) fn run(call: &Call<'_>, system: &mut dyn System) -> Option<Output> {
    let (name, known, run) = TOOLS.iter().find(|(name, ..)| *name == call.name)?;
    let status = if name.ends_with("grep") { 2 } else { 1 };
    let options = if *name == "echo" {
        Ok(Options::default())
    } else {
        Options::parse(name, call.arguments, known)
    };
    Some(match options {
        Ok(options) => run(&mut Tool { options, call, system })
            .unwrap_or_else(|why| Output::failed(status, &format!("{name}: {why}"))),
        Err(message) => Output::refused(status, &message),
    })
}

/// Reads a file or one of the two devices.
pub(crate) fn read(system: &mut dyn System, path: &str) -> Result<String, String> {
    match path {
        "/dev/null" => Ok(String::new()),
        "/dev/zero" => Ok("\0".repeat(TEXT_BYTES_MAX)),
        _ => system.read(path),
    }
}

impl Tool<'_> {
    /// Refuses a use of the tool that only the real one has.
    fn lacks(&self, why: &str) -> Output {
        Output::refused(1, &format!("{}: {why}", self.call.name))
    }

    /// Returns the name and the text of each of these files, or the standard input if there are none.
    fn inputs(&mut self, paths: &[String]) -> Result<Vec<(String, String)>, String> {
        if paths.is_empty() {
            return Ok(vec![(String::new(), self.call.input.to_owned())]);
        }
        let mut bytes = 0;
        let mut input = |path: &String| {
            let text =
                if path == "-" { Ok(self.call.input.to_owned()) } else { read(self.system, path) };
            let text = text.map_err(|why| format!("{path}: {why}"))?;
            bytes += text.len();
            if bytes > TEXT_BYTES_MAX {
                return Err(format!("the input has more than {TEXT_BYTES_MAX} bytes"));
            }
            Ok((path.clone(), text))
        };
        paths.iter().map(&mut input).collect()
    }

    /// Returns the text of all operands.
    fn text(&mut self) -> Result<String, String> {
        Ok(self.inputs(&self.options.operands.clone())?.into_iter().map(|(_, text)| text).collect())
    }

    /// Prints a part of each operand, under its name if there are several.
    fn parts(&mut self, part: &dyn Fn(&str) -> String) -> Result<Output, String> {
        let inputs = self.inputs(&self.options.operands.clone())?;
        let title =
            |path| if inputs.len() > 1 { format!("==> {path} <==\n") } else { String::new() };
        let parts: Vec<String> =
            inputs.iter().map(|(path, text)| title(path) + &part(text)).collect();
        Ok(Output::of(&parts.join("\n")))
    }
}

fn printed<'a>(lines: impl Iterator<Item = &'a str>) -> Output {
    Output::of(&lines.flat_map(|line| [line, "\n"]).collect::<String>())
}

fn echo(tool: &Tool<'_>) -> Output {
    match tool.call.arguments {
        [option, words @ ..] if option == "-n" => Output::of(&words.join(" ")),
        [option, ..] if option == "-e" => tool.lacks(&unavailable(option)),
        words => Output::of(&(words.join(" ") + "\n")),
    }
}

fn head(tool: &mut Tool<'_>) -> Result<Output, String> {
    let (lines, bytes) = (tool.options.count('n')?.unwrap_or(10), tool.options.count('c')?);
    tool.parts(&|text| match bytes {
        Some(bytes) => text[..text.floor_char_boundary(bytes)].to_owned(),
        None => text.split_inclusive('\n').take(lines).collect(),
    })
}

fn tail(tool: &mut Tool<'_>) -> Result<Output, String> {
    let count = tool.options.count('n')?.unwrap_or(10);
    let is_from_start = tool.options.value('n').is_some_and(|value| value.starts_with('+'));
    tool.parts(&|text| {
        let skipped = if is_from_start {
            count.saturating_sub(1)
        } else {
            text.lines().count().saturating_sub(count)
        };
        text.split_inclusive('\n').skip(skipped).collect()
    })
}

fn cut(tool: &mut Tool<'_>) -> Result<Output, String> {
    let delimiter = tool.options.value('d').unwrap_or("\t").to_owned();
    if delimiter.chars().count() != 1 {
        return Err("the delimiter must be a single character".to_owned());
    }
    let range = |text: &str| {
        let (first, last) = text.split_once('-').unwrap_or((text, text));
        let number = |digits: &str, open| {
            if digits.is_empty() && text.len() > 1 { Some(open) } else { digits.parse().ok() }
        };
        let range = number(first, 1)
            .zip(number(last, usize::MAX))
            .filter(|(first, last)| 0 < *first && first <= last);
        range
            .map(|(first, last)| first..=last)
            .ok_or_else(|| format!("invalid field value '{text}'"))
    };
    let fields = tool.options.value('f').ok_or("you must specify a list of fields")?;
    let fields = fields.splitn(64, ',').map(range).collect::<Result<Vec<_>, _>>()?;
    let mut output = Output::default();
    for line in tool.text()?.lines() {
        let is_whole = !line.contains(&delimiter);
        let is_wanted =
            |number: &usize| is_whole || fields.iter().any(|range| range.contains(number));
        let kept: Vec<&str> = (1..)
            .zip(line.split(&delimiter))
            .filter(|(number, _)| is_wanted(number))
            .map(|(_, field)| field)
            .collect();
        output.line(&kept.join(&delimiter));
    }
    Ok(output)
}

fn sort(tool: &mut Tool<'_>) -> Result<Output, String> {
    let text = tool.text()?;
    let mut lines: Vec<&str> = text.lines().collect();
    ordered::sort_by(&mut lines, Ord::cmp);
    if tool.options.has('u') {
        lines.dedup();
    }
    if tool.options.has('r') {
        lines.reverse();
    }
    Ok(printed(lines.into_iter()))
}

fn seq(tool: &mut Tool<'_>) -> Result<Output, String> {
    let number = |text: &String| {
        text.parse::<u16>().map_err(|_| format!("expected a number up to 65535: '{text}'"))
    };
    let numbers = match &tool.options.operands[..] {
        [last] => 1..=number(last)?,
        [first, last] => number(first)?..=number(last)?,
        _ => return Err("usage: seq [FIRST] LAST".to_owned()),
    };
    Ok(printed(
        numbers.map(|number| number.to_string()).collect::<Vec<_>>().iter().map(String::as_str),
    ))
}

fn tee(tool: &mut Tool<'_>) -> Result<Output, String> {
    for path in &tool.options.operands {
        tool.system
            .write(path, tool.call.input, tool.options.has('a'))
            .map_err(|why| format!("{path}: {why}"))?;
    }
    Ok(Output::of(tool.call.input))
}

/// Replaces one character, or deletes some.
fn translate(tool: &Tool<'_>) -> Output {
    let unescaped =
        |text: &String| text.replace("\\0", "\0").replace("\\n", "\n").replace("\\t", "\t");
    let sets: Vec<Vec<char>> =
        tool.options.operands.iter().map(|set| unescaped(set).chars().collect()).collect();
    let input = tool.call.input;
    match (&sets[..], tool.options.has('d')) {
        ([set], true)
            if set.len() == 1 || set.len() < 16 && !set.contains(&'-') && !set.contains(&'[') =>
        {
            Output::of(&input.replace(&set[..], ""))
        }
        ([from, to], false) if from.len() == 1 && to.len() == 1 => {
            Output::of(&input.replace(from[0], &to[0].to_string()))
        }
        _ => tool.lacks("only `tr A B` and `tr -d CHARACTERS` are available here, without ranges"),
    }
}

fn count(tool: &mut Tool<'_>) -> Result<Output, String> {
    let text = tool.text()?;
    let count = match (tool.options.has('l'), tool.options.has('c'), tool.options.operands.len()) {
        (true, false, 0 | 1) => text.matches('\n').count(),
        (false, true, 0 | 1) => text.len(),
        _ => return Ok(tool.lacks("only `wc -l` and `wc -c` are available here, for one file")),
    };
    let name = tool.options.operands.first().map_or_default(|path| format!(" {path}"));
    Ok(Output::of(&format!("{count}{name}\n")))
}
