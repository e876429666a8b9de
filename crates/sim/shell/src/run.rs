//! Runs a parsed line.

use crate::syntax::{Body, Command, List, Part, Pipeline, Redirection, Word, is_name};
use crate::{
    COMMANDS_MAX, Call, Ending, Output, Shell, Sink, Stream, System, TEXT_BYTES_MAX, tools,
    unavailable,
};

/// Why a line ends early.
pub(crate) enum Stop {
    /// A program runs until it is stopped.
    Blocked,
    /// A program or an option is not available. Its message has been printed.
    Refused,
    /// `exit`, or a failure after `set -e`.
    Exit,
    /// The line exceeds a limit, or has an expression that cannot be evaluated.
    Limit(String),
}

impl Stop {
    pub(crate) fn too_much(what: &str) -> Stop {
        Stop::Limit(format!("{what} would have more than {TEXT_BYTES_MAX} bytes"))
    }
}

pub(crate) type Ran<T = ()> = Result<T, Stop>;

/// The state of one line.
pub(crate) struct Runner<'a> {
    pub(crate) shell: &'a mut Shell,
    pub(crate) system: &'a mut dyn System,
    output: Output,
    printed_bytes: usize,
    /// The text in each open pipe.
    pipes: Vec<String>,
    /// Where the current command's standard output and standard error go.
    sinks: [Sink; 2],
    commands: usize,
}

pub(crate) fn run(shell: &mut Shell, list: &List, system: &mut dyn System) -> Output {
    let sinks = [Stream::Out, Stream::Error].map(Sink::Terminal);
    let mut runner = Runner {
        shell,
        system,
        output: Output::default(),
        printed_bytes: 0,
        pipes: Vec::new(),
        sinks,
        commands: 0,
    };
    let ended = runner.list(list, "");
    let mut output =
        Output { status: if list.is_empty() { 0 } else { runner.shell.status }, ..runner.output };
    match ended {
        Ok(()) => {}
        // The status after the Ctrl-C that will end it.
        Err(Stop::Blocked) => (output.is_blocked, output.status) = (true, 130),
        Err(Stop::Refused) => output.ending = Some(Ending::Refused),
        Err(Stop::Exit) => output.ending = Some(Ending::Exit),
        Err(Stop::Limit(why)) => output.refuse(1, &format!("stopped: {why}")),
    }
    output
}

impl Runner<'_> {
    fn list(&mut self, list: &List, input: &str) -> Ran {
        for (at, pipeline) in list.iter().enumerate() {
            if pipeline.needs_success.is_none_or(|success| success == (self.shell.status == 0)) {
                self.pipeline(pipeline, input)?;
                // As in bash, `set -e` ignores a condition, and does not hold in a substitution.
                let is_condition =
                    list.get(at + 1).is_some_and(|next| next.needs_success.is_some());
                let is_simple = matches!(
                    pipeline.commands[..],
                    [.., Command { body: Body::Simple { .. }, .. }]
                );
                let exits = self.shell.options.contains('e') && self.pipes.is_empty();
                if exits && is_simple && !is_condition && self.shell.status != 0 {
                    return Err(Stop::Exit);
                }
            }
        }
        Ok(())
    }

    fn pipeline(&mut self, pipeline: &Pipeline, input: &str) -> Ran {
        let Some((last, earlier)) = pipeline.commands.split_last() else { return Ok(()) };
        let (mut piped, mut failure) = (None, None);
        for command in earlier {
            let input = piped.as_deref().unwrap_or(input);
            piped =
                Some(self.capture(&mut |runner| {
                    runner.command(command, input, pipeline.is_background)
                })?);
            failure = Some(self.shell.status).filter(|status| *status != 0).or(failure);
        }
        self.command(last, piped.as_deref().unwrap_or(input), pipeline.is_background)?;
        if self.shell.status == 0 && self.shell.options.contains('p') {
            self.shell.status = failure.unwrap_or(0);
        }
        Ok(())
    }

    pub(crate) fn substitute(&mut self, list: &List) -> Ran<String> {
        self.capture(&mut |runner| runner.list(list, ""))
    }

    /// Returns the standard output of commands. As in a subshell, they change no variable.
    fn capture(&mut self, run: &mut dyn FnMut(&mut Self) -> Ran) -> Ran<String> {
        let variables = self.shell.variables.clone();
        let outer = std::mem::replace(&mut self.sinks[0], Sink::Pipe(self.pipes.len()));
        self.pipes.push(String::new());
        let ended = run(self);
        (self.sinks[0], self.shell.variables) = (outer, variables);
        let text = self.pipes.pop().unwrap_or_default();
        if matches!(ended, Err(Stop::Exit)) { Ok(text) } else { ended.map(|()| text) }
    }

    fn count(&mut self) -> Ran {
        self.commands += 1;
        let too_many = || Stop::Limit(format!("a line runs at most {COMMANDS_MAX} commands"));
        if self.commands > COMMANDS_MAX { Err(too_many()) } else { Ok(()) }
    }

    fn command(&mut self, command: &Command, input: &str, is_background: bool) -> Ran {
        self.count()?;
        let (Body::Simple { words, .. } | Body::For { words, .. }) = &command.body;
        let arguments = if is_export(&command.body) {
            words.iter().map(|word| self.text(word)).collect::<Ran<_>>()?
        } else {
            self.arguments(words)?
        };
        let outer = self.sinks.clone();
        let ended = match self.redirect(&command.redirections)? {
            Ok(file) => self.body(
                &command.body,
                &arguments,
                file.as_deref().unwrap_or(input),
                is_background,
            ),
            Err(message) => self.finish(&Output::failed(1, &message)),
        };
        self.sinks = outer;
        ended
    }

    /// Changes the sinks, and returns the text of an input file. The inner error is about a file.
    fn redirect(&mut self, redirections: &[Redirection]) -> Ran<Result<Option<String>, String>> {
        let mut input = None;
        for redirection in redirections {
            let (path, opened) = match redirection {
                Redirection::Join { stream, other } => {
                    self.sinks[*stream] = self.sinks[*other].clone();
                    continue;
                }
                Redirection::Here(text) => {
                    input = Some(self.text(text)?);
                    continue;
                }
                Redirection::Input(path) => {
                    let path = self.file(path)?;
                    let read = tools::read(self.system, &path).map(|text| input = Some(text));
                    (path, read)
                }
                Redirection::Output { stream, path, appends } => {
                    let path = self.file(path)?;
                    let sink = if path == "/dev/null" {
                        Ok(Sink::Nowhere)
                    } else {
                        self.system.write(&path, "", *appends).map(|()| Sink::File(path.clone()))
                    };
                    (path, sink.map(|sink| self.sinks[*stream] = sink))
                }
            };
            if let Err(why) = opened {
                return Ok(Err(format!("{path}: {why}")));
            }
        }
        Ok(Ok(input))
    }

    /// Expands the word of a redirection, which must name one file.
    fn file(&mut self, word: &Word) -> Ran<String> {
        let paths: Result<[String; 1], _> = self.arguments(std::slice::from_ref(word))?.try_into();
        paths.map(|[path]| path).map_err(|_| Stop::Limit("ambiguous redirect".to_owned()))
    }

    fn body(&mut self, body: &Body, arguments: &[String], input: &str, is_background: bool) -> Ran {
        match (body, arguments.split_first()) {
            (Body::For { variable, list, .. }, _) => {
                self.shell.status = 0;
                arguments.iter().try_for_each(|value| {
                    self.count()?;
                    self.assign(variable, value)?;
                    self.list(list, input)
                })
            }
            (Body::Simple { assignments, .. }, None) => {
                let commands = self.commands;
                self.assign_all(assignments)?;
                // Otherwise the last substitution sets the status.
                if commands == self.commands {
                    self.shell.status = 0;
                }
                Ok(())
            }
            (Body::Simple { assignments, .. }, Some((name, arguments))) => {
                let (environment, sinks) = (self.environment(assignments)?, self.sinks.clone());
                let output = self.call(&Call {
                    name,
                    arguments,
                    environment: &environment,
                    input,
                    sinks: &sinks,
                    is_background,
                })?;
                self.finish(&output)
            }
        }
    }

    fn assign_all(&mut self, assignments: &[(String, Word)]) -> Ran {
        assignments.iter().try_for_each(|(name, word)| {
            let value = self.text(word)?;
            self.assign(name, &value)
        })
    }

    fn assign(&mut self, name: &str, value: &str) -> Ran {
        let others = self.shell.variables.iter().filter(|(other, _)| *other != name);
        let bytes: usize = others.map(|(name, (value, _))| 64 + name.len() + value.len()).sum();
        if bytes + value.len() > TEXT_BYTES_MAX {
            return Err(Stop::too_much("the variables"));
        }
        self.shell.set(name, value);
        Ok(())
    }

    /// Returns the exported variables, with the assignments before a command.
    fn environment(&mut self, assignments: &[(String, Word)]) -> Ran<Vec<(String, String)>> {
        let outer = (!assignments.is_empty()).then(|| self.shell.variables.clone());
        let assigned = self.assign_all(assignments);
        let is_given = |name: &str| assignments.iter().any(|(own, _)| own == name);
        let exported = self
            .shell
            .variables
            .iter()
            .filter(|(name, (_, is_exported))| *is_exported || is_given(name));
        let environment =
            exported.map(|(name, (value, _))| (name.clone(), value.clone())).collect();
        if let Some(outer) = outer {
            self.shell.variables = outer;
        }
        assigned.map(|()| environment)
    }

    fn call(&mut self, call: &Call<'_>) -> Ran<Output> {
        Ok(match call.name {
            "export" => self.export(call)?,
            "set" => self.set(call.arguments),
            "exit" => {
                let given = call.arguments.first().map(|text| text.parse().unwrap_or(2));
                self.shell.status = given.unwrap_or(self.shell.status);
                return Err(Stop::Exit);
            }
            "unset" => {
                self.shell.variables.retain(|name, _| !call.arguments.contains(name));
                Output::default()
            }
            name => tools::run(call, self.system)
                .or_else(|| self.system.run(call))
                .unwrap_or_else(|| Output::refused(127, &unavailable(name))),
        })
    }

    /// Handles `set -e`, `-u` and `-o pipefail`, and their forms with `+`.
    fn set(&mut self, arguments: &[String]) -> Output {
        let written = arguments.join(" ");
        let short = written.replace("o pipefail", "p");
        let is_known = |word: &str| {
            word.strip_prefix(['-', '+'])
                .is_some_and(|rest| rest.chars().all(|one| "eup".contains(one)))
        };
        if !short.split(' ').all(is_known) {
            return Output::refused(2, &unavailable(format!("set {written}").trim_end()));
        }
        for (sign, letters) in short.split(' ').map(|word| word.split_at(1)) {
            self.shell.options.retain(|letter| !letters.contains(letter));
            self.shell
                .options
                .extend("eup".chars().filter(|one| sign == "-" && letters.contains(*one)));
        }
        Output::default()
    }

    fn export(&mut self, call: &Call<'_>) -> Ran<Output> {
        let mut output = Output::default();
        for (name, value) in call.environment.iter().filter(|_| call.arguments.is_empty()) {
            output.line(&format!("declare -x {name}={value:?}"));
        }
        for argument in call.arguments {
            let (name, value) = argument
                .split_once('=')
                .map_or((&**argument, None), |(name, value)| (name, Some(value)));
            if !is_name(name) {
                output.fail(1, &format!("export: `{argument}': not a valid identifier"));
                continue;
            }
            value.map_or(Ok(()), |value| self.assign(name, value))?;
            if let Some((_, is_exported)) = self.shell.variables.get_mut(name) {
                *is_exported = true;
            }
        }
        Ok(output)
    }

    /// Sends a program's text to its sinks, and takes its status.
    fn finish(&mut self, output: &Output) -> Ran {
        self.shell.status = output.status;
        self.shell.last_process = output.process.or(self.shell.last_process);
        if output.ending.is_some() {
            // The reason must be seen, even after `2>/dev/null`.
            self.output.append(output);
            return Err(Stop::Refused);
        }
        for (stream, text) in &output.chunks {
            match self.sinks[usize::from(*stream == Stream::Error)].clone() {
                Sink::Nowhere => {}
                Sink::Terminal(stream) => self.print(stream, text)?,
                Sink::Pipe(pipe) if self.pipes[pipe].len() + text.len() > TEXT_BYTES_MAX => {
                    return Err(Stop::too_much("a pipe"));
                }
                Sink::Pipe(pipe) => self.pipes[pipe].push_str(text),
                Sink::File(path) => {
                    self.system
                        .write(&path, text, true)
                        .map_err(|why| Stop::Limit(format!("{path}: {why}")))?;
                }
            }
        }
        if output.is_blocked { Err(Stop::Blocked) } else { Ok(()) }
    }

    fn print(&mut self, stream: Stream, text: &str) -> Ran {
        self.printed_bytes += text.len();
        if self.printed_bytes > TEXT_BYTES_MAX {
            return Err(Stop::too_much("the output"));
        }
        self.output.print(stream, text);
        Ok(())
    }
}

/// The arguments of `export` are assignments, which are not split at spaces.
fn is_export(body: &Body) -> bool {
    let Body::Simple { words, .. } = body else { return false };
    matches!(words.first().map(Vec::as_slice), Some([Part::Text(name)]) if name == "export")
}
