//! The HTTP server of `lab`. It serves the web app's files to anyone, and its [`Content`] only to the web app.

use std::net::Ipv4Addr;
use std::sync::Arc;
use std::time::Duration;

use ::serve::Control;
use http_body_util::Full;
use hyper::body::{Bytes, Incoming};
use hyper::http::response::Builder;
use hyper::server::conn::http1;
use hyper::service::service_fn;
use hyper::{HeaderMap, Method, Request, Response, header};
use hyper_util::rt::TokioIo;
use tokio::net::TcpListener;
use tokio::runtime::{self, Runtime};

use super::site::Site;
use crate::failure::Failure;

/// Delay after a failed accept, for example when file descriptors have run out.
const RETRY: Duration = Duration::from_millis(100);

type Answer = hyper::http::Result<Response<Full<Bytes>>>;

/// A listener on loopback.
pub(super) struct Server {
    /// The web app's URL, with a trailing slash.
    pub(super) address: String,
    listener: TcpListener,
    runtime: Runtime,
}

/// What the web app shows. It requests this with POST, because browsers then always send the `Origin` header.
pub(super) enum Content {
    /// The text of a scenario file.
    Scenario(Bytes),
    /// The cluster of `--clients`, which the web app follows and controls.
    Cluster(Control),
}

/// State shared by all connections.
struct Lab {
    address: String,
    site: Site,
    content: Option<Content>,
}

impl Server {
    pub(super) fn listen(port: u16) -> Result<Server, Failure> {
        let listen = || -> std::io::Result<Server> {
            let runtime = runtime::Builder::new_current_thread().enable_all().build()?;
            let listener = runtime.block_on(TcpListener::bind((Ipv4Addr::LOCALHOST, port)))?;
            Ok(Server { address: format!("http://{}/", listener.local_addr()?), listener, runtime })
        };
        let hint = "another `quorarium lab` may be running; choose another port with --port";
        listen().map_err(|error| {
            Failure::Usage(format!("cannot listen on 127.0.0.1:{port}: {error} ({hint})"))
        })
    }

    /// Serves until the process ends.
    pub(super) fn run(self, site: Site, content: Option<Content>) {
        let lab = Arc::new(Lab { address: self.address, site, content });
        self.runtime.block_on(async {
            loop {
                let Ok((stream, _)) = self.listener.accept().await else {
                    tokio::time::sleep(RETRY).await;
                    continue;
                };
                let lab = Arc::clone(&lab);
                let service = service_fn(move |request| Arc::clone(&lab).answer(request));
                tokio::spawn(
                    http1::Builder::new()
                        .title_case_headers(true)
                        .serve_connection(TokioIo::new(stream), service),
                );
            }
        });
    }
}

impl Lab {
    async fn answer(self: Arc<Lab>, request: Request<Incoming>) -> Answer {
        let origin = self.address.trim_end_matches('/');
        match (request.method(), &self.content) {
            (&Method::GET | &Method::HEAD, _) => self.file(&request),
            (&Method::POST, Some(Content::Scenario(scenario))) => {
                send_scenario(scenario, origin, &request)
            }
            (&Method::POST, Some(Content::Cluster(cluster))) => {
                let (status, body) = cluster.respond_to_web_app(origin, request).await;
                text(status.as_u16()).body(body.into())
            }
            _ => text(405).header(header::ALLOW, "GET, HEAD").body("Method Not Allowed".into()),
        }
    }

    fn file(&self, request: &Request<Incoming>) -> Answer {
        let asked = request
            .uri()
            .path_and_query()
            .map_or("", |asked| asked.as_str().trim_start_matches('/'));
        if is_for_localhost(request) {
            return self.redirect(asked);
        }
        let path = request.uri().path().trim_start_matches('/');
        let Some(file) = self.site.file(path) else {
            // A folder's page has relative links, which need the slash.
            let folder = format!("{path}/");
            if self.site.file(&folder).is_some() {
                return self.redirect(&folder);
            }
            return text(404).body("Not Found".into());
        };
        let mut response = Response::builder()
            .header(header::CONTENT_TYPE, file.content_type)
            .header(header::CACHE_CONTROL, file.caching)
            .header(header::VARY, "Accept-Encoding")
            .header(header::X_CONTENT_TYPE_OPTIONS, "nosniff");
        if let Some(policy) = self.site.policy() {
            response = response.header(header::CONTENT_SECURITY_POLICY, policy);
        }
        if matches!(self.content, Some(Content::Cluster(_))) {
            // Prevent clickjacking: a page that framed the web app could trick the user into controlling the cluster.
            response = response.header(header::X_FRAME_OPTIONS, "DENY");
        }
        match file.brotli.filter(|_| accepts_brotli(request.headers())) {
            Some(bytes) => {
                response.header(header::CONTENT_ENCODING, "br").body(bytes.to_vec().into())
            }
            None => response.body(file.bytes.to_vec().into()),
        }
    }

    fn redirect(&self, path: &str) -> Answer {
        text(307).header(header::LOCATION, format!("{}{path}", self.address)).body(Full::default())
    }
}

/// A recording has every value that the clients wrote. Checking the origin keeps other sites from reading it, also if
/// their host name resolves to 127.0.0.1.
fn send_scenario(scenario: &Bytes, origin: &str, request: &Request<Incoming>) -> Answer {
    if request.uri().path() != "/file" {
        return text(404).body("Not Found".into());
    }
    if request.headers().get(header::ORIGIN).is_none_or(|sender| sender != origin) {
        return text(403).body(format!("only the web app at {origin} may read this file").into());
    }
    text(200).body(scenario.clone().into())
}

/// Whether the request is for `localhost`. The browser would keep separate saved clusters for that origin.
fn is_for_localhost(request: &Request<Incoming>) -> bool {
    let host = request.headers().get(header::HOST).and_then(|host| host.to_str().ok());
    host.is_some_and(|host| host.split(':').next() == Some("localhost"))
}

/// Whether `Accept-Encoding` names Brotli with a weight above zero.
fn accepts_brotli(headers: &HeaderMap) -> bool {
    let lists =
        headers.get_all(header::ACCEPT_ENCODING).iter().filter_map(|list| list.to_str().ok());
    lists.flat_map(|list| list.split(',')).any(|coding| {
        let (name, weight) = coding.split_once(';').unwrap_or((coding, "q=1"));
        name.trim().eq_ignore_ascii_case("br")
            && weight.contains(|digit| matches!(digit, '1'..='9'))
    })
}

fn text(status: u16) -> Builder {
    Response::builder().status(status).header(header::CONTENT_TYPE, "text/plain; charset=utf-8")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn lab_sends_brotli_only_to_a_client_that_accepts_it() {
        let accepts = |list: &str| {
            accepts_brotli(&HeaderMap::from_iter([(
                header::ACCEPT_ENCODING,
                list.parse().unwrap(),
            )]))
        };
        assert_eq!(["gzip, deflate, br, zstd", "BR", "br ; q=0.5"].map(accepts), [true; 3]);
        assert_eq!(
            ["", "gzip", "brotli", "br;q=0", "br; q=0.00, gzip;q=1"].map(accepts),
            [false; 5]
        );
    }
}
