//! Runs child processes, and forwards or captures their output.

use crate::{Failure, compiler, tools};
use std::ffi::OsStr;
use std::io::{BufRead, BufReader};
use std::process::{Command, ExitCode, Stdio};

/// Runs a program with inherited standard streams. A nonzero exit code is an error.
pub(crate) fn run(program: &str, arguments: &[&str]) -> Result<(), Failure> {
    let status =
        command(program).args(arguments).status().map_err(|e| cannot_start(program, &e))?;
    if status.success() {
        Ok(())
    } else {
        Err(format!("`{}` failed ({status})", line(program, arguments)).into())
    }
}

/// Runs a program, and returns its exit code.
pub(crate) fn exit_code_of(program: &str, arguments: &[&str]) -> Result<ExitCode, Failure> {
    let status =
        command(program).args(arguments).status().map_err(|e| cannot_start(program, &e))?;
    let code = status.code().and_then(|code| u8::try_from(code).ok()).unwrap_or(1);
    Ok(ExitCode::from(code))
}

/// Returns a program's trimmed standard output, or `None` if the program is missing or fails.
pub(crate) fn output_of(program: &str, arguments: &[&str]) -> Option<String> {
    let output = command(program).args(arguments).stderr(Stdio::null()).output().ok()?;
    output.status.success().then(|| String::from_utf8_lossy(&output.stdout).trim().to_owned())
}

/// Runs a command, and passes each line of stdout and stderr to `see` as it arrives. Returns whether the command
/// succeeded.
pub(crate) fn watch(command: &mut Command, mut see: impl FnMut(&str)) -> Result<bool, Failure> {
    let program = command.get_program().to_string_lossy().into_owned();
    prepare(command);
    let mut child = command
        .stdout(Stdio::piped())
        .stderr(Stdio::piped())
        .spawn()
        .map_err(|e| cannot_start(&program, &e))?;
    let (sender, lines) = std::sync::mpsc::channel();
    let streams: [Box<dyn std::io::Read + Send>; 2] = [
        Box::new(child.stdout.take().ok_or("no standard output")?),
        Box::new(child.stderr.take().ok_or("no standard error")?),
    ];
    for stream in streams {
        let sender = sender.clone();
        std::thread::spawn(move || {
            for line in BufReader::new(stream).split(b'\n').map_while(Result::ok) {
                let _ = sender.send(String::from_utf8_lossy(&line).into_owned());
            }
        });
    }
    drop(sender);
    for line in lines {
        see(&line);
    }
    Ok(child.wait()?.success())
}

/// Returns a command with the environment that every child process gets.
pub(crate) fn command(program: &str) -> Command {
    let mut command = Command::new(program);
    adapt_no_color(&mut command, std::env::var_os("NO_COLOR").as_deref());
    prepare(&mut command);
    command
}

fn prepare(command: &mut Command) {
    forget_package(command);
    compiler::wrap(command);
    if command.get_envs().all(|(name, _)| name != "PATH") {
        let is_trunk = command.get_program() == "trunk";
        command.env("PATH", if is_trunk { tools::path_for_trunk() } else { tools::search_path() });
    }
}

/// `cargo xtask` describes this package in the environment. ring's build script watches those variables, so ring and its
/// dependents would be rebuilt whenever the user alternates between xtask and plain Cargo.
fn forget_package(command: &mut Command) {
    for (name, _) in std::env::vars_os() {
        let text = name.to_string_lossy();
        if text.starts_with("CARGO_PKG_") || text.starts_with("CARGO_MANIFEST_") {
            command.env_remove(&name);
        }
    }
}

/// By convention, any text in `NO_COLOR` turns colors off. Trunk fails unless it is `true` or `false`.
fn adapt_no_color(command: &mut Command, value: Option<&OsStr>) {
    match value.filter(|_| command.get_program() == "trunk") {
        Some(value) if value.is_empty() => _ = command.env_remove("NO_COLOR"),
        Some(_) => _ = command.env("NO_COLOR", "true"),
        None => {}
    }
}

fn line(program: &str, arguments: &[&str]) -> String {
    format!("{program} {}", arguments.join(" "))
}

fn cannot_start(program: &str, error: &std::io::Error) -> Failure {
    format!("cannot start `{program}`: {error}").into()
}

#[cfg(test)]
mod tests {
    use std::env::split_paths;
    use std::path::PathBuf;

    use super::*;

    #[test]
    fn only_trunk_searches_its_cache_and_does_so_last() {
        let added = |program| -> Vec<PathBuf> {
            let command = command(program);
            let path = command.get_envs().find(|(name, _)| *name == "PATH").unwrap().1.unwrap();
            split_paths(path).skip(split_paths(&tools::search_path()).count()).collect()
        };
        let [bindgen, wasm_opt] = added("trunk").try_into().unwrap();
        assert!(bindgen.to_string_lossy().contains("wasm-bindgen-"), "{bindgen:?}");
        assert!(wasm_opt.to_string_lossy().contains("wasm-opt-"), "{wasm_opt:?}");
        assert_eq!(added("cargo").len(), 0);
    }

    #[test]
    fn no_color_reaches_trunk_in_a_form_that_it_accepts() {
        for (program, value, changes) in [
            ("trunk", Some("1"), &[Some("true")][..]),
            ("trunk", Some(""), &[None]),
            ("trunk", None, &[]),
            ("cargo", Some("1"), &[]),
        ] {
            let mut command = Command::new(program);
            adapt_no_color(&mut command, value.map(OsStr::new));
            let set: Vec<_> = command.get_envs().map(|(_, value)| value?.to_str()).collect();
            assert_eq!(set, changes, "{program} with {value:?}");
        }
    }
}
