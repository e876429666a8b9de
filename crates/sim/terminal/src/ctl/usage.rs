//! Prints `--help` from the table of commands.

use etcd::flags::table::Type;

use super::table::{self, Flag};

/// Returns the help for a command, for a group of commands, or for the whole program if `name` is empty.
pub(super) fn help(program_name: &str, name: &str) -> String {
    let program = table::program(program_name);
    let mut sections = Vec::new();
    if let Some(command) = program.commands.iter().find(|command| command.name == name) {
        sections.push(format!("NAME:\n\t{name} - {}", command.help));
        sections.push(format!(
            "USAGE:\n\t{}",
            [program_name, name, command.operands, "[flags]"].join(" ").replace("  ", " ")
        ));
        sections.extend(options("OPTIONS", command.options));
    } else {
        sections.push(format!(
            "USAGE:\n\t{}",
            [program_name, name, "<command> [flags]"].join(" ").replace("  ", " ")
        ));
        let commands = program.commands.iter().filter(|command| command.name.starts_with(name));
        let lines: Vec<String> =
            commands.map(|command| format!("\t{:<18}{}", command.name, command.help)).collect();
        sections.push(format!("COMMANDS:\n{}", lines.join("\n")));
        sections.extend(
            name.is_empty()
                .then(|| format!("NOT SIMULATED:\n\t{}", program.absent.replace(' ', ", "))),
        );
    }
    sections.extend(options("GLOBAL OPTIONS", program.options));
    sections.join("\n\n")
}

fn options(title: &str, options: &'static str) -> Option<String> {
    let line = |Flag { name, letter, kind, default, .. }: Flag| {
        let short = if letter.is_empty() { "    ".to_owned() } else { format!("-{letter}, ") };
        match kind {
            Type::Bool => format!("  {short}--{name}[=false]"),
            Type::Number => format!("  {short}--{name}=0"),
            Type::Duration | Type::Urls | Type::Text => format!("  {short}--{name}={default:?}"),
        }
    };
    let lines: Vec<String> =
        table::flags(options).filter(|flag| flag.is_simulated).map(line).collect();
    (!lines.is_empty()).then(|| format!("{title}:\n{}", lines.join("\n")))
}

/// Returns each command of both programs with its options.
pub(crate) fn words() -> impl Iterator<Item = (String, Vec<String>)> {
    ["etcdctl", "etcdutl"].into_iter().flat_map(|name| {
        let program = table::program(name);
        program.commands.iter().map(move |command| {
            let flags = table::flags(command.options)
                .chain(table::flags(program.options))
                .filter(|flag| flag.is_simulated);
            (
                format!("{name} {}", command.name),
                flags.map(|flag| format!("--{}", flag.name)).collect(),
            )
        })
    })
}
