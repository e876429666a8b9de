//! The program `help`, and the words that Tab completes.

use shell::{Call, Output};
use sim::view::exercise::HELP;

use crate::host::{Failure, Host, PROGRAMS};
use crate::{ctl, server};

pub(crate) fn help(
    host: &mut Host<'_>,
    call: &Call<'_>,
    output: &mut Output,
) -> Result<(), Failure> {
    match call.arguments {
        [name, ..] if ["etcdctl", "etcdutl"].contains(&name.as_str()) => {
            let arguments = [&call.arguments[1..], &["--help".to_owned()]].concat();
            return ctl::run(host, &Call { name, arguments: &arguments, ..*call }, output);
        }
        _ => *output = Output::of(HELP.english()),
    }
    Ok(())
}

/// Whether the terminal has a command with this name.
pub fn is_program(name: &str) -> bool {
    names().any(|known| known == name)
}

fn names() -> impl Iterator<Item = &'static str> {
    PROGRAMS.iter().map(|(name, _)| *name).chain(shell::commands())
}

/// Returns each command, such as `etcdctl member add`, with its options.
pub fn words() -> Vec<(String, Vec<String>)> {
    let options = |name| {
        if name == "etcd" {
            server::flags().map(|flag| format!("--{}", flag.name)).collect()
        } else {
            Vec::new()
        }
    };
    let programs = names().filter(|name| !name.starts_with("etcd") || *name == "etcd");
    programs.map(|name| (name.to_owned(), options(name))).chain(ctl::words()).collect()
}
