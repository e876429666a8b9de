//! `quorarium man`: generates one manual page for all commands from their definitions.

use std::io::{self, Write as _};
use std::process::ExitCode;

use clap::CommandFactory as _;
use clap_mangen::Man;

use crate::commands::{EXIT_CODES, Options};
use crate::failure::Failure;
use crate::output::print_raw;

pub(crate) fn run() -> Result<ExitCode, Failure> {
    print_raw(&page()?)?;
    Ok(ExitCode::SUCCESS)
}

fn page() -> io::Result<Vec<u8>> {
    let mut root = Options::command().disable_help_subcommand(true);
    root.build();
    let (man, mut page) = (Man::new(root.clone()).title("QUORARIUM"), Vec::new());
    man.render_title(&mut page)?;
    man.render_name_section(&mut page)?;
    man.render_synopsis_section(&mut page)?;
    man.render_options_section(&mut page)?;
    writeln!(page, ".SH \"EXIT STATUS\"\n{EXIT_CODES}\n.SH COMMANDS")?;
    for command in root.get_subcommands() {
        writeln!(page, ".SS {}", command.get_name())?;
        let (man, mut sections) = (Man::new(command.clone()), Vec::new());
        man.render_description_section(&mut sections)?;
        man.render_synopsis_section(&mut sections)?;
        man.render_options_section(&mut sections)?;
        // Demote the command's sections to paragraphs under its name.
        for line in String::from_utf8_lossy(&sections).lines() {
            writeln!(page, "{}", if line.starts_with(".SH ") { ".PP" } else { line })?;
        }
    }
    Ok(page)
}
