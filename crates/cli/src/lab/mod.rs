//! `quorarium lab`: serves the page that is built into the command, on loopback only.
//!
//! A browser keeps a session under the address of the page. So the port is the same at each start
//! unless another is asked for, and `localhost` is sent on to the one address.

mod http;
mod live;
mod site;

use std::path::PathBuf;
use std::process::ExitCode;

use clap::Parser as _;

use crate::failure::Failure;
use crate::output::{Output, warn};
use crate::usage;
use http::Server;
use site::Site;

const PORT: u16 = 8379;

/// Arguments of `lab`.
#[derive(Debug, clap::Args)]
pub(crate) struct Arguments {
    /// Listens on this port; a browser keeps the sessions of each port apart
    #[arg(long, value_name = "N", default_value_t = PORT)]
    port: u16,
    /// Opens the page in the browser
    #[arg(long)]
    open: bool,
    /// Serves this archive of the site instead of the page that is built in
    #[arg(long, value_name = "ARCHIVE")]
    site: Option<PathBuf>,
    /// Also runs a cluster for your own programs, as `serve` does, and shows it in the page
    #[arg(long)]
    clients: bool,
    /// Arguments of `serve` for that cluster
    #[arg(last = true, requires = "clients", value_name = "SERVE")]
    serve: Vec<String>,
}

pub(crate) fn run(arguments: &Arguments) -> Result<ExitCode, Failure> {
    let site = arguments.site.as_deref().map_or_else(Site::built_in, Site::read)?;
    let server = Server::listen(arguments.port)?;
    let address = server.address.clone();
    if !arguments.clients {
        announce(arguments, &address)?;
        server.run(site, None);
        return Ok(ExitCode::SUCCESS);
    }
    let words =
        std::iter::once("quorarium serve").chain(arguments.serve.iter().map(String::as_str));
    let serve = match crate::serve::Arguments::try_parse_from(words) {
        Ok(serve) => serve,
        Err(error) => return usage::report(&error, Some("serve")),
    };
    crate::serve::run_with(&serve, |cluster| {
        announce(arguments, &format!("{address}?live=1"))?;
        std::thread::spawn(move || server.run(site, Some(cluster)));
        Ok(())
    })
}

fn announce(arguments: &Arguments, address: &str) -> Result<(), Failure> {
    let mut output = Output::new();
    output.line(&format!("Quorarium {} is on {address}", env!("CARGO_PKG_VERSION")))?;
    output.line("Ctrl+C ends it; the browser keeps your session.")?;
    output.finish()?;
    if arguments.open
        && let Err(error) = open::that_detached(address)
    {
        warn(format_args!("no browser could be started ({error}): open {address} yourself"));
    }
    Ok(())
}
