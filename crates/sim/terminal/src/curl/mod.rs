//! The program `curl`, for the HTTP endpoints of a server: `/health`, `/livez`, `/readyz`, `/version` and `/metrics`.

mod metrics;

use etcd::request::RequestError;
use etcd_output::health::{self, Read, Response};
use shell::{Call, Options, Output};
use sim::Node;
use sim::scenario::SECOND_NS;

use crate::ctl::{Client, Endpoint, Reach, status_of};
use crate::host::{Failure, Host};
use crate::processes::interval;

/// The long options that have a short form.
const LONG: [(&str, &str); 7] = [
    ("--silent", "-s"),
    ("--show-error", "-S"),
    ("--location", "-L"),
    ("--fail", "-f"),
    ("--insecure", "-k"),
    ("--max-time", "-m"),
    ("--write-out", "-w"),
];

pub(crate) fn curl(
    host: &mut Host<'_>,
    call: &Call<'_>,
    output: &mut Output,
) -> Result<(), Failure> {
    let options = options(call, output).map_err(Failure::Lacks)?;
    let [url] = &options.operands[..] else {
        return Err(Failure::Exit(2, "curl: expected one URL".to_owned()));
    };
    let format = options.value('w').unwrap_or_default().replace("\\n", "\n");
    if format.replace("%{http_code}", "").contains("%{") {
        return Err(Failure::Lacks("curl: -w has only %{http_code} here".to_owned()));
    }
    let patience_ns = options.value('m').map(|text| interval("curl", Some(text))).transpose()?;
    let (code, failure) = match fetch(host, url, patience_ns)? {
        Ok((code, _)) if code >= 400 && options.has('f') => {
            (code, Some((22, format!("The requested URL returned error: {code}"))))
        }
        Ok((code, body)) => {
            output.print(shell::Stream::Out, &body);
            (code, None)
        }
        Err(failure) => (0, Some(failure)),
    };
    if let Some((status, why)) = failure {
        output.status = status;
        if !options.has('s') || options.has('S') {
            output.warn(&format!("curl: ({status}) {why}"));
        }
    }
    output.print(shell::Stream::Out, &format.replace("%{http_code}", &format!("{code:03}")));
    Ok(())
}

fn options(call: &Call<'_>, output: &mut Output) -> Result<Options, String> {
    let (mut short, mut arguments) = (Vec::new(), call.arguments.iter());
    while let Some(argument) = arguments.next() {
        if matches!(argument.as_str(), "--cacert" | "--cert" | "--key") {
            output.warn(&format!("curl: {argument} has no effect here"));
            arguments.next();
        } else {
            short.push(
                LONG.iter()
                    .find(|(long, _)| long == argument)
                    .map_or(argument.as_str(), |(_, short)| short)
                    .to_owned(),
            );
        }
    }
    Options::parse("curl", &short, "LSfksm:w:")
}

/// The inner error is curl's exit status and message.
fn fetch(
    host: &mut Host<'_>,
    url: &str,
    patience_ns: Option<u64>,
) -> Result<Result<Response, (u8, String)>, Failure> {
    let rest = url.split_once("://").map_or(url, |(_, rest)| rest);
    let (address, target) = rest.split_at(rest.find('/').unwrap_or(rest.len()));
    // The peer port has only `/version` among these paths.
    let as_client = address.strip_suffix(":2380").map(|name| format!("{name}:2379"));
    let endpoint = Endpoint::of(host.world(), as_client.as_deref().unwrap_or(address));
    // A server that is not ready accepts the connection, and responds only when it is.
    host.pass_until(patience_ns.unwrap_or(10 * SECOND_NS), &|host| {
        endpoint.reach(host.world()) != Reach::Silent
    });
    let (name, port) = address.rsplit_once(':').unwrap_or((address, "80"));
    let node = match endpoint.reach(host.world()) {
        Reach::Serving(node) => node,
        Reach::Unknown => return Ok(Err((6, format!("Could not resolve host: {name}")))),
        Reach::Refused => {
            return Ok(Err((
                7,
                format!(
                    "Failed to connect to {name} port {port} after 0 ms: Couldn't connect to server"
                ),
            )));
        }
        Reach::Silent => {
            let millis = patience_ns.ok_or(Failure::Blocked)? / 1_000_000;
            return Ok(Err((
                28,
                format!("Operation timed out after {millis} milliseconds with 0 bytes received"),
            )));
        }
    };
    let (path, query) = target.split_once('?').unwrap_or((target, ""));
    let version = crate::server::version(host.world());
    let response = match path {
        _ if as_client.is_some() && path != "/version" => {
            return Err(Failure::Lacks(format!("curl: {path} on the peer port is not simulated")));
        }
        "/health" => {
            Some(match health::begin_summary(version, &status_of(host.world(), node), query) {
                Ok(asked) => health::end_summary(version, read(host, node, asked)),
                Err(response) => response,
            })
        }
        "/version" => Some((200, etcd_output::metrics::version(version))),
        "/metrics" => Some((200, metrics::metrics(host.world(), node))),
        _ if ["/v3", "/debug", "/config"].iter().any(|start| path.starts_with(start)) => {
            return Err(Failure::Lacks(format!("curl: {path} is not simulated")));
        }
        _ => health::checks_at(version, path, query).map(|checks| {
            let run = |check: health::Check| match check.read() {
                Some(asked) => (check, read(host, node, asked)),
                None => (check, check.judge(&status_of(host.world(), node))),
            };
            health::probe(&checks.into_iter().map(run).collect::<Vec<_>>(), query)
        }),
    };
    Ok(Ok(response.unwrap_or_else(|| (404, "404 page not found\n".to_owned()))))
}

/// Reads as the server's own handler does: with its request timeout, and also on a learner.
fn read(host: &mut Host<'_>, node: Node, asked: Read) -> Result<(), String> {
    let is_serializable = asked.is_serializable || status_of(host.world(), node).is_learner;
    let mut client = Client::of_node(host, node, asked.timeout_ns.unwrap_or(8 * SECOND_NS));
    client.read_health(is_serializable).map_err(|error| {
        if error.is_timeout() { RequestError::Timeout.to_string() } else { error.message }
    })
}
