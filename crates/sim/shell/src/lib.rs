//! A small shell, for the commands in etcd's manual. It has no I/O: a [`System`] has the files and the programs.
//!
//! | module | job |
//! |---|---|
//! | `script`, `parse`, `syntax` | text → command lines → commands |
//! | `expand`, `braces`, `glob`, `arithmetic` | words → arguments |
//! | `run` | lists, pipes, loops and redirections |
//! | `tools` | `cat`, `grep` and the other programs that only handle text |
//!
//! The syntax is a subset of bash: quotes, comments, continued lines, variables, `$(…)`, `$((…))`, `|`, `;`, `&&`, `||`, `&`,
//! redirections, here-documents, braces, `~`, file name patterns and `for`. Other syntax is an error, and nothing of such a
//! line runs. A missing program or option stops its line. Both [end a script](Ending). A pipeline runs one command after
//! the other, and only a program that the system keeps running can be in the background.
//!
//! Every line is bounded: see [`LINE_BYTES_MAX`], [`NESTING_MAX`], [`COMMANDS_MAX`] and [`TEXT_BYTES_MAX`].

mod arithmetic;
mod braces;
mod expand;
mod glob;
mod options;
mod output;
mod parse;
mod run;
mod script;
mod syntax;
#[cfg(test)]
mod tests;
mod tools;

use ordered::Map;

pub use self::options::Options;
pub use self::output::{Ending, Output, Sink, Stream};
pub use self::script::{lines, normalized, split_line, without_prompt};

/// The maximum size of a command line.
pub const LINE_BYTES_MAX: usize = 64 << 10;
/// The maximum depth of loops and command substitutions.
pub const NESTING_MAX: usize = 16;
/// The most commands that one line runs.
pub const COMMANDS_MAX: usize = 1_000;
/// The maximum size of a command's arguments, of an output, and of all variables.
pub const TEXT_BYTES_MAX: usize = 2 << 20;

/// The files and programs that a shell works with.
pub trait System {
    /// Runs a program, or returns `None` if there is none with that name.
    fn run(&mut self, call: &Call<'_>) -> Option<Output>;

    /// Reads a text file. An error is a reason such as `No such file or directory`.
    fn read(&mut self, path: &str) -> Result<String, String>;

    /// Returns the sorted names in a directory, or `None` if it is none. The empty path is the working directory.
    fn names(&self, folder: &str) -> Option<Vec<String>>;

    /// Replaces a text file, or appends to it.
    fn write(&mut self, path: &str, text: &str, appends: bool) -> Result<(), String>;
}

/// One start of a program.
#[derive(Clone, Copy, Debug)]
pub struct Call<'a> {
    /// The program's name.
    pub name: &'a str,
    /// The words after the name.
    pub arguments: &'a [String],
    /// The exported variables.
    pub environment: &'a [(String, String)],
    /// The standard input.
    pub input: &'a str,
    /// Where the standard output and the standard error go, for a program that keeps running.
    pub sinks: &'a [Sink; 2],
    /// Whether the command ends with `&`.
    pub is_background: bool,
}

/// The state that lasts from one line to the next.
#[derive(Clone, Debug, Default)]
pub struct Shell {
    /// Each variable's value, and whether it is exported.
    variables: Map<String, (String, bool)>,
    /// `$?`
    status: u8,
    /// `$!`
    last_process: Option<u32>,
    /// The state of `$RANDOM`.
    random: u32,
    /// The letters of `set`, with `p` for `-o pipefail`.
    options: String,
}

impl Shell {
    /// Sets a variable.
    pub fn set(&mut self, name: &str, value: &str) {
        value.clone_into(&mut self.variables.get_or_default(name.to_owned()).0);
    }

    /// Returns the names of the variables.
    pub fn variables(&self) -> impl Iterator<Item = &str> {
        self.variables.keys().map(String::as_str)
    }

    /// Runs a command line.
    pub fn run(&mut self, line: &str, system: &mut dyn System) -> Output {
        let output = match parse::parse(line) {
            Ok(list) => run::run(self, &list, system),
            Err(error) => Output::refused(2, &error.message()),
        };
        self.status = output.status;
        output
    }
}

/// Returns the names of the shell's own commands.
pub fn commands() -> impl Iterator<Item = &'static str> {
    tools::TOOLS.iter().map(|(name, ..)| *name).chain(["exit", "export", "set", "unset"])
}

/// Returns the message for a program or a piece of syntax that the shell lacks.
pub fn unavailable(name: &str) -> String {
    format!("{name}: not available here; try help")
}
