//! Rejects HTTP requests that come from web pages.
//!
//! Any web page can make a browser send requests to a local port. With DNS rebinding, the page can also read the
//! responses. The guard therefore rejects a request that has a page's `Origin` or `Sec-Fetch-Site` header. It also
//! rejects a `Host` other than `localhost`, an IP address or a name from `--allow-host`. gRPC needs no guard, because
//! browsers do not use HTTP/2 without TLS. With TLS, they first send a preflight request, which the guard rejects.

use std::net::IpAddr;
use std::sync::Arc;

use hyper::header::{HOST, HeaderMap, ORIGIN};
use hyper::{Request, Response, StatusCode};

use crate::http::{self, Body};
use crate::notice::{self, Kind};

/// The host names that the user has allowed.
#[derive(Clone)]
pub(crate) struct Guard {
    hosts: Arc<[String]>,
    /// The flag that allows a host name.
    pub(crate) flag: &'static str,
}

impl Guard {
    pub(crate) fn new(allowed_hosts: &[String]) -> Guard {
        let hosts = allowed_hosts.iter().map(|host| name_of(host).to_owned()).collect();
        Guard { hosts, flag: "--allow-host" }
    }

    /// Returns a 403 response if the request must be rejected.
    pub(crate) fn check<B>(&self, request: &Request<B>) -> Result<(), Response<Body>> {
        if is_from_page(request.headers()) {
            return Err(refuse(Kind::WebPage, "rejected a request from a web page"));
        }
        let Some(host) = request.headers().get(HOST) else { return Ok(()) };
        let host = String::from_utf8_lossy(host.as_bytes());
        let name = name_of(&host);
        let is_allowed = |allowed: &String| allowed == "*" || allowed.eq_ignore_ascii_case(name);
        if is_own(name) || self.hosts.iter().any(is_allowed) {
            return Ok(());
        }
        let why =
            format!("rejected a request for host {name:.253}; allow it with `{} NAME`", self.flag);
        Err(refuse(Kind::Host, &why))
    }
}

fn refuse(kind: Kind, why: &str) -> Response<Body> {
    notice::print_limited(kind, why);
    http::text(StatusCode::FORBIDDEN, format!("quorarium: {why}\n"))
}

/// Browsers set `Sec-Fetch-Site` on a page's requests. Its value is `none` when the user typed the address.
fn is_from_page(headers: &HeaderMap) -> bool {
    let site = headers.get("sec-fetch-site");
    headers.contains_key(ORIGIN) || site.is_some_and(|site| site != "none")
}

/// Strips the port from a host.
fn name_of(host: &str) -> &str {
    let is_port = |port: &str| port.bytes().all(|one| one.is_ascii_digit());
    host.rsplit_once(':').filter(|(_, port)| is_port(port)).map_or(host, |(name, _)| name)
}

/// IP addresses and `localhost` are safe from DNS rebinding.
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
        let guard = Guard::new(&allowed.iter().map(ToString::to_string).collect::<Vec<_>>());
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
