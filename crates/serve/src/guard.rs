//! Keeps web pages away from the ports: a browser would carry their requests to this machine.
//!
//! A page elsewhere can make a browser send requests here, and with a name of its own that leads to 127.0.0.1 even read
//! the answers. So a request is refused that a browser sends for a page (`Origin`, `Sec-Fetch-Site`), or that names another
//! host than this machine and those of `--allow-host`. gRPC needs no guard: no browser opens HTTP/2 without TLS.

use std::net::IpAddr;
use std::sync::Arc;

use hyper::header::{HOST, HeaderMap, ORIGIN};
use hyper::{Request, Response, StatusCode};

use crate::grpc::Frames;
use crate::notice::{self, Kind};
use crate::{Options, http};

/// The host names that are allowed besides this machine's.
#[derive(Clone)]
pub(crate) struct Guard(Arc<[String]>);

impl Guard {
    pub(crate) fn of(options: &Options) -> Guard {
        Guard(options.allowed_hosts.iter().map(|host| name_of(host).to_owned()).collect())
    }

    /// Gives the refusal, if there is a reason.
    pub(crate) fn check<B>(&self, request: &Request<B>) -> Result<(), Response<Frames>> {
        if is_from_page(request.headers()) {
            return Err(refuse(
                Kind::WebPage,
                "refused a request that a browser sent for a web page",
            ));
        }
        let Some(host) = request.headers().get(HOST) else { return Ok(()) };
        let host = String::from_utf8_lossy(host.as_bytes());
        let name = name_of(&host);
        let is_allowed = |allowed: &String| allowed == "*" || allowed.eq_ignore_ascii_case(name);
        if is_own(name) || self.0.iter().any(is_allowed) {
            return Ok(());
        }
        let why =
            format!("refused a request for the host {name:.253}; `--allow-host NAME` allows it");
        Err(refuse(Kind::Host, &why))
    }
}

fn refuse(kind: Kind, why: &str) -> Response<Frames> {
    notice::print_limited(kind, why);
    http::text(StatusCode::FORBIDDEN, format!("quorarium: {why}\n"))
}

/// A browser says so of what a page fetches, and `none` of an address that somebody typed.
fn is_from_page(headers: &HeaderMap) -> bool {
    let site = headers.get("sec-fetch-site");
    headers.contains_key(ORIGIN) || site.is_some_and(|site| site != "none")
}

/// A host without its port.
fn name_of(host: &str) -> &str {
    let is_port = |port: &str| port.bytes().all(|one| one.is_ascii_digit());
    host.rsplit_once(':').filter(|(_, port)| is_port(port)).map_or(host, |(name, _)| name)
}

/// An address cannot be made to lead elsewhere, and `localhost` leads nowhere else.
fn is_own(name: &str) -> bool {
    let address = name.strip_prefix('[').and_then(|name| name.strip_suffix(']')).unwrap_or(name);
    name.eq_ignore_ascii_case("localhost") || address.parse::<IpAddr>().is_ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn passes(headers: &[(&str, &str)]) -> bool {
        passes_with(&[], headers)
    }

    fn passes_with(allowed: &[&str], headers: &[(&str, &str)]) -> bool {
        let guard = Guard(allowed.iter().map(ToString::to_string).collect());
        let request = headers
            .iter()
            .fold(Request::builder(), |request, (name, value)| request.header(*name, *value));
        guard.check(&request.body(()).expect("a request")).is_ok()
    }

    #[test]
    fn programs_pass_and_pages_do_not() {
        for host in ["localhost", "localhost:2379", "127.0.0.1:2379", "[::1]:2379", "10.0.0.7"] {
            assert!(passes(&[("host", host)]), "{host}");
        }
        assert!(passes(&[]), "HTTP/1.0 names no host");
        assert!(passes(&[("host", "localhost"), ("sec-fetch-site", "none")]), "typed by a person");
        assert!(!passes(&[("host", "rebound.example:2379")]), "a name that leads here");
        assert!(!passes(&[("host", "localhost"), ("origin", "https://page.example")]), "a page");
        assert!(!passes(&[("host", "localhost"), ("sec-fetch-site", "cross-site")]), "an image");
    }

    #[test]
    fn an_allowed_host_lets_programs_in_and_no_pages() {
        assert!(passes_with(&["etcd"], &[("host", "ETCD:2379")]));
        assert!(!passes_with(&["etcd"], &[("host", "etcd.example:2379")]));
        assert!(passes_with(&["*"], &[("host", "etcd.example:2379")]));
        assert!(!passes_with(&["*"], &[("host", "etcd"), ("origin", "http://etcd")]));
    }
}
