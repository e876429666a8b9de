//! Parses a command line as Cobra does: options may come before, between and after the words of the command.

use etcd::flags::table::Type;
use etcd::flags::{duration_ns, switch};
use shell::Call;

use super::table::{self, Command, Flag, Program};
use super::{Ran, error, not_simulated};
use crate::server::conflict;

/// A parsed command line.
pub(super) struct Arguments {
    /// `None` if the words name only a group of commands, or nothing.
    pub(super) command: Option<&'static Command>,
    /// The words of the command or the group.
    pub(super) name: String,
    pub(super) operands: Vec<String>,
    known: Vec<Flag>,
    given: Vec<(&'static str, String)>,
}

impl Arguments {
    pub(super) fn parse(call: &Call<'_>, now_ns: u64) -> Ran<Arguments> {
        let program = table::program(call.name);
        let mut arguments = Arguments::of(program, call.name, call.arguments)?;
        if call.name == "etcdctl" {
            arguments.read_variables(program, call.environment, now_ns)?;
        }
        Ok(arguments)
    }

    /// Parses the words after a program's name, without the environment.
    pub(super) fn of(program: &'static Program, name: &str, line: &[String]) -> Ran<Arguments> {
        let mut words = plain_words(program, line);
        let wants_help = words.first() == Some(&"help");
        words.drain(..usize::from(wants_help));
        let (command, name) = find(program, name, &words)?;
        let known = table::flags(program.options)
            .chain(command.iter().flat_map(|one| table::flags(one.options)))
            .collect();
        let mut arguments =
            Arguments { command, name, operands: Vec::new(), known, given: Vec::new() };
        arguments.given.extend(wants_help.then(|| ("help", "true".to_owned())));
        let mut rest = line.iter();
        while let Some(word) = rest.next() {
            match word.strip_prefix('-').filter(|option| !option.is_empty()) {
                Some("-") => arguments.operands.extend(rest.by_ref().cloned()),
                Some(option) => arguments.read_option(option, &mut rest)?,
                None => arguments.operands.push(word.clone()),
            }
        }
        arguments
            .operands
            .drain(..arguments.name.split_whitespace().count().min(arguments.operands.len()));
        Ok(arguments)
    }

    /// Reads an option without its first dash.
    fn read_option(&mut self, option: &str, rest: &mut std::slice::Iter<'_, String>) -> Ran {
        let (flag, value) = if let Some(long) = option.strip_prefix('-') {
            let (name, value) =
                long.split_once('=').map_or((long, None), |(name, value)| (name, Some(value)));
            let flag = self.known.iter().find(|flag| flag.name == name);
            (*flag.ok_or_else(|| error(1, &format!("unknown flag: --{name}")))?, value)
        } else {
            let (letter, value) = option.split_at(option.ceil_char_boundary(1));
            let flag = self.known.iter().find(|flag| flag.letter == letter);
            let unknown = || error(1, &format!("unknown shorthand flag: '{letter}' in -{option}"));
            (
                *flag.ok_or_else(unknown)?,
                Some(value)
                    .filter(|value| !value.is_empty())
                    .map(|value| value.trim_start_matches('=')),
            )
        };
        let value = value
            .or((flag.kind == Type::Bool).then_some("true"))
            .or_else(|| rest.next().map(String::as_str));
        self.add(
            flag,
            value.ok_or_else(|| error(1, &format!("flag needs an argument: --{}", flag.name)))?,
        )
    }

    fn add(&mut self, flag: Flag, value: &str) -> Ran {
        let problem = match flag.kind {
            _ if !flag.is_simulated => return Err(not_simulated(&format!("--{}", flag.name))),
            Type::Bool if switch(value).is_none() => {
                format!("strconv.ParseBool: parsing {value:?}: invalid syntax")
            }
            Type::Number if value.parse::<i64>().is_err() => {
                format!("strconv.ParseInt: parsing {value:?}: invalid syntax")
            }
            Type::Duration if duration_ns(value).is_none() => {
                format!("time: invalid duration {value:?}")
            }
            Type::Bool | Type::Number | Type::Duration | Type::Urls | Type::Text => {
                self.given.push((flag.name, value.to_owned()));
                return Ok(());
            }
        };
        Err(error(
            1,
            &format!("invalid argument {value:?} for \"--{}\" flag: {problem}", flag.name),
        ))
    }

    fn read_variables(
        &mut self,
        program: &Program,
        environment: &[(String, String)],
        now_ns: u64,
    ) -> Ran {
        for (variable, value) in environment.iter().filter(|(_, value)| !value.is_empty()) {
            let name = variable
                .strip_prefix("ETCDCTL_")
                .unwrap_or_default()
                .to_ascii_lowercase()
                .replace('_', "-");
            match table::flags(program.options).find(|flag| flag.name == name) {
                Some(flag) if self.given(flag.name).is_some() => {
                    return Err(conflict(now_ns, variable));
                }
                Some(flag) => self.add(flag, value)?,
                None if name == "api" && value != "3" => {
                    return Err(not_simulated(&format!("ETCDCTL_API={value}")));
                }
                None => {}
            }
        }
        Ok(())
    }

    /// Returns the last value of an option that was given.
    pub(super) fn given(&self, name: &str) -> Option<&str> {
        self.given.iter().rev().find(|(own, _)| *own == name).map(|(_, value)| value.as_str())
    }

    /// Returns the value or the default.
    pub(super) fn text(&self, name: &str) -> &str {
        self.given(name).unwrap_or_else(|| {
            self.known.iter().find(|flag| flag.name == name).map_or("", |flag| flag.default)
        })
    }

    pub(super) fn is_set(&self, name: &str) -> bool {
        switch(self.text(name)) == Some(true)
    }

    pub(super) fn number(&self, name: &str) -> i64 {
        self.text(name).parse().unwrap_or(0)
    }

    pub(super) fn duration(&self, name: &str) -> u64 {
        duration_ns(self.text(name)).map_or(0, i64::unsigned_abs)
    }

    /// Returns the items of all values of an option.
    pub(super) fn list(&self, name: &str) -> Vec<&str> {
        let given =
            self.given.iter().filter(|(own, _)| *own == name).map(|(_, value)| value.as_str());
        let values = given.chain(self.given(name).is_none().then(|| self.text(name)));
        values
            .flat_map(|value| value.split(','))
            .filter(|item| !item.is_empty())
            .take(128)
            .collect()
    }
}

/// Returns the words that are neither options nor their values.
fn plain_words<'a>(program: &Program, arguments: &'a [String]) -> Vec<&'a str> {
    let all = || {
        program
            .commands
            .iter()
            .map(|command| command.options)
            .chain([program.options])
            .flat_map(table::flags)
    };
    let (mut words, mut rest) = (Vec::new(), arguments.iter().take_while(|word| *word != "--"));
    while let Some(word) = rest.next() {
        let is_it = |flag: Flag| {
            word.strip_prefix("--") == Some(flag.name)
                || word.len() == 2 && word.strip_prefix('-') == Some(flag.letter)
        };
        if !word.starts_with('-') {
            words.push(word.as_str());
        } else if all().any(|flag| flag.kind != Type::Bool && is_it(flag)) {
            rest.next();
        }
    }
    words
}

/// Finds the command or the group of commands that the first words name. As in etcdctl, a unique prefix is enough.
fn find(
    program: &'static Program,
    name: &str,
    words: &[&str],
) -> Ran<(Option<&'static Command>, String)> {
    let Some(first) = words.first() else { return Ok((None, String::new())) };
    let groups = program.commands.iter().filter_map(|command| command.name.split(' ').next());
    let group = completed(first, groups.chain(program.absent.split(' '))).ok_or_else(|| {
        error(1, &format!("unknown command {first:?} for {name:?}\nRun '{name} --help' for usage."))
    })?;
    if program.absent.split(' ').any(|absent| absent == group) {
        return Err(not_simulated(&format!("`{name} {group}`")));
    }
    let members = program
        .commands
        .iter()
        .filter_map(|command| command.name.strip_prefix(group)?.strip_prefix(' '));
    let full = match words.get(1).and_then(|second| completed(second, members)) {
        Some(second) => format!("{group} {second}"),
        None => group.to_owned(),
    };
    Ok((program.commands.iter().find(|command| command.name == full), full))
}

fn completed(word: &str, names: impl Iterator<Item = &'static str>) -> Option<&'static str> {
    let mut matches: Vec<&str> = names.filter(|name| name.starts_with(word)).collect();
    matches.dedup();
    matches.first().copied().filter(|_| matches.len() == 1)
}
