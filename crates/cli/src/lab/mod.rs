//! `quorarium lab`: serves the embedded web app, on loopback only.
//!
//! Browsers store saved clusters per origin. The default port is therefore fixed, and `localhost` redirects to
//! 127.0.0.1.
//!
//! With a scenario file, the printed URL ends in `#file`, and the web app then requests the scenario with `POST /file`.

mod file;
mod http;
mod site;

use std::path::PathBuf;
use std::process::ExitCode;

use clap::Parser as _;
use sim::scenario::{Scenario, print_time};

use crate::failure::Failure;
use crate::output::{Output, warn};
use crate::usage;
use http::{Content, Server};
use site::Site;

const PORT: u16 = 8379;

#[derive(Debug, clap::Args)]
pub(crate) struct Arguments {
    /// Scenario to open in the web app, such as a recording that is too large for a link.
    #[arg(value_name = "FILE.scn", conflicts_with_all = ["clients", "serve"])]
    file: Option<PathBuf>,
    /// Port to listen on. The browser stores saved clusters separately for each port.
    #[arg(long, value_name = "N", default_value_t = PORT)]
    port: u16,
    /// Open the web app in the default browser.
    #[arg(long)]
    open: bool,
    /// Serve the web app from this site archive instead of the embedded copy.
    #[arg(long, value_name = "ARCHIVE")]
    site: Option<PathBuf>,
    /// Also run a cluster for external clients, as `serve` does, and show it in the web app.
    #[arg(long)]
    clients: bool,
    /// Arguments to pass to `serve` (requires --clients).
    #[arg(last = true, requires = "clients", value_name = "SERVE")]
    serve: Vec<String>,
}

pub(crate) fn run(arguments: &Arguments) -> Result<ExitCode, Failure> {
    let scenario = arguments.file.as_deref().map(file::read).transpose()?;
    let site = arguments.site.as_deref().map_or_else(Site::built_in, Site::read)?;
    let server = Server::listen(arguments.port)?;
    let address = server.address.clone();
    if !arguments.clients {
        let fragment = if scenario.is_some() { "#file" } else { "" };
        announce(arguments, &format!("{address}{fragment}"), scenario.as_ref())?;
        server.run(site, scenario.map(|scenario| Content::Scenario(scenario.to_string().into())));
        return Ok(ExitCode::SUCCESS);
    }
    let words =
        std::iter::once("quorarium serve").chain(arguments.serve.iter().map(String::as_str));
    let serve = match crate::serve::Arguments::try_parse_from(words) {
        Ok(serve) => serve,
        Err(error) => return usage::report(&error, Some("serve")),
    };
    crate::serve::run_with(&serve, |cluster| {
        announce(arguments, &format!("{address}?live=1"), None)?;
        std::thread::spawn(move || server.run(site, Some(Content::Cluster(cluster))));
        Ok(())
    })
}

fn announce(
    arguments: &Arguments,
    address: &str,
    scenario: Option<&Scenario>,
) -> Result<(), Failure> {
    let mut output = Output::new();
    output.line(&format!("Quorarium {} is running at {address}", env!("CARGO_PKG_VERSION")))?;
    if let Some(scenario) = scenario {
        // The timeline shows only the part that has run.
        let end = print_time(scenario.ends_ns());
        output.line(&format!(
            "The scenario ends at {end}. To go to a time, search for it in the Events drawer."
        ))?;
    }
    output.line("Press Ctrl+C to stop. Saved clusters stay in your browser.")?;
    output.finish()?;
    if arguments.open
        && let Err(error) = open::that_detached(address)
    {
        warn(format_args!("cannot start a browser ({error}); open {address} manually"));
    }
    Ok(())
}
