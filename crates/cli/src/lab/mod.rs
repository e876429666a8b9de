//! `quorarium lab`: serves the page that is built into the command, on loopback only.
//!
//! A browser keeps a session under the address of the page. So the port is the same at each start
//! unless another is asked for, and `localhost` is sent on to the one address.

mod live;
mod site;

use std::net::{Ipv4Addr, SocketAddr};
use std::path::PathBuf;
use std::process::ExitCode;
use std::thread;

use ::serve::Line;
use clap::Parser as _;
use tiny_http::{Header, Method, Request, Response, Server, StatusCode};

use crate::failure::Failure;
use crate::output::Output;
use site::Site;

const PORT: u16 = 8379;
/// Requests answered at a time: a browser asks for six files at once.
const THREADS: usize = 6;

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
    let server = listen(arguments.port)?;
    let address = format!("http://{}/", server.server_addr());
    if !arguments.clients {
        announce(arguments, &address)?;
        serve(&server, &site, &address, None);
        return Ok(ExitCode::SUCCESS);
    }
    let words =
        std::iter::once("quorarium serve").chain(arguments.serve.iter().map(String::as_str));
    crate::serve::run_with(&crate::serve::Arguments::parse_from(words), |cluster| {
        announce(arguments, &format!("{address}?live=1"))?;
        thread::spawn(move || serve(&server, &site, &address, Some(&cluster)));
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
        eprintln!("quorarium: no browser could be started ({error}): open {address} yourself");
    }
    Ok(())
}

fn listen(port: u16) -> Result<Server, Failure> {
    Server::http(SocketAddr::from((Ipv4Addr::LOCALHOST, port))).map_err(|error| {
        let hint = "another `quorarium lab` may run there already; --port N takes another";
        Failure::Usage(format!("port {port} of 127.0.0.1: {error} ({hint})"))
    })
}

fn serve(server: &Server, site: &Site, address: &str, cluster: Option<&Line>) {
    let work = || {
        for mut request in server.incoming_requests() {
            let response = match cluster {
                Some(cluster) if *request.method() == Method::Post => {
                    let (status, text) = live::answer(&mut request, cluster, address);
                    Response::from_string(text).with_status_code(status)
                }
                // In a frame, another page could lead its visitor to click on the cluster.
                Some(_) => {
                    answer(&request, site, address).with_header(header("X-Frame-Options", "DENY"))
                }
                None => answer(&request, site, address),
            };
            // A browser that closed the connection needs no answer.
            let _ = request.respond(response);
        }
    };
    thread::scope(|scope| {
        for _ in 0..THREADS {
            scope.spawn(work);
        }
    });
}

fn answer(request: &Request, site: &Site, address: &str) -> Response<std::io::Cursor<Vec<u8>>> {
    if !matches!(request.method(), Method::Get | Method::Head) {
        return refusal(405).with_header(header("Allow", "GET, HEAD"));
    }
    let asked = request.url().trim_start_matches('/');
    if is_for_localhost(request) {
        return refusal(307).with_header(header("Location", &format!("{address}{asked}")));
    }
    let path = asked.split('?').next().unwrap_or_default();
    let Some(file) = site.file(path) else { return refusal(404) };
    let mut response = Response::from_data(file.bytes.to_vec())
        .with_header(header("Content-Type", file.content_type))
        .with_header(header("Cache-Control", file.caching))
        .with_header(header("X-Content-Type-Options", "nosniff"));
    if let Some(policy) = site.policy() {
        response.add_header(header("Content-Security-Policy", policy));
    }
    response
}

/// Whether a browser was sent to `localhost`, where it would keep another session.
fn is_for_localhost(request: &Request) -> bool {
    let host = request.headers().iter().find(|header| header.field.equiv("Host"));
    host.is_some_and(|host| host.value.as_str().split(':').next() == Some("localhost"))
}

fn refusal(status: u16) -> Response<std::io::Cursor<Vec<u8>>> {
    let status = StatusCode(status);
    Response::from_string(status.default_reason_phrase()).with_status_code(status)
}

fn header(name: &str, value: &str) -> Header {
    Header::from_bytes(name, value).expect("names and values of headers are ASCII")
}
