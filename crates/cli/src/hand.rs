//! `quorarium do LINE…`: gives a line of the scenario language to a cluster that `quorarium serve` runs.

use std::io::{self, ErrorKind};
use std::process::ExitCode;

use ::serve::{Done, ETCD_PORT, ZOOKEEPER_PORT};

use crate::failure::Failure;
use crate::output::Output;

/// Arguments of `do`.
#[derive(Debug, clap::Args)]
pub(crate) struct Arguments {
    /// The line, such as 'crash leader'; several words are one line
    #[arg(value_name = "LINE", required = true, trailing_var_arg = true)]
    line: Vec<String>,
    /// The port of the cluster's first server [default: 2379, or else 2181]
    #[arg(long, value_name = "P")]
    port: Option<u16>,
}

impl Arguments {
    /// The line may have options of its own, such as `get a --prefix`; a port at its end is the command's.
    fn split(&self) -> Result<(&[String], Option<u16>), Failure> {
        let (line, port) = match self.line.as_slice() {
            [line @ .., name, port] if name == "--port" && !line.is_empty() => {
                (line, port.as_str())
            }
            [line @ .., last] if last.starts_with("--port=") && !line.is_empty() => {
                (line, &last["--port=".len()..])
            }
            line => return Ok((line, self.port)),
        };
        let port =
            port.parse().map_err(|_| Failure::Usage(format!("--port {port}: not a port")))?;
        Ok((line, Some(port)))
    }
}

pub(crate) fn run(arguments: &Arguments) -> Result<ExitCode, Failure> {
    let (line, port) = arguments.split()?;
    let done = tell(port, &line.join(" ")).map_err(|error| {
        let port = port.map_or(format!("{ETCD_PORT} or {ZOOKEEPER_PORT}"), |port| port.to_string());
        Failure::Usage(format!("port {port}: {error} (is `quorarium serve` running there?)"))
    })?;
    if !done.ok {
        eprintln!("quorarium: {}", done.text);
        return Ok(ExitCode::from(1));
    }
    let mut output = Output::new();
    output.line(&done.text)?;
    output.finish()?;
    Ok(ExitCode::SUCCESS)
}

fn tell(port: Option<u16>, line: &str) -> io::Result<Done> {
    match ::serve::tell(port.unwrap_or(ETCD_PORT), line) {
        Err(error) if port.is_none() && error.kind() == ErrorKind::ConnectionRefused => {
            ::serve::tell(ZOOKEEPER_PORT, line)
        }
        done => done,
    }
}
