//! The web server of `lab`: the files of the site, and with `--clients` the requests of [`live`].

use std::net::Ipv4Addr;
use std::sync::Arc;
use std::time::Duration;

use ::serve::Line;
use http_body_util::Full;
use hyper::body::{Bytes, Incoming};
use hyper::http::response::Builder;
use hyper::server::conn::http1;
use hyper::service::service_fn;
use hyper::{Method, Request, Response, header};
use hyper_util::rt::TokioIo;
use tokio::net::TcpListener;
use tokio::runtime::{self, Runtime};

use super::live;
use super::site::Site;
use crate::failure::Failure;

/// Pause after a connection could not be accepted, as when no file descriptor is left.
const RETRY: Duration = Duration::from_millis(100);

type Answer = hyper::http::Result<Response<Full<Bytes>>>;

/// A port on loopback.
pub(super) struct Server {
    /// The address of the page, with its last slash.
    pub(super) address: String,
    listener: TcpListener,
    runtime: Runtime,
}

/// What is served.
struct Lab {
    address: String,
    site: Site,
    cluster: Option<Line>,
}

impl Server {
    pub(super) fn listen(port: u16) -> Result<Server, Failure> {
        let listen = || -> std::io::Result<Server> {
            let runtime = runtime::Builder::new_current_thread().enable_all().build()?;
            let listener = runtime.block_on(TcpListener::bind((Ipv4Addr::LOCALHOST, port)))?;
            Ok(Server { address: format!("http://{}/", listener.local_addr()?), listener, runtime })
        };
        let hint = "another `quorarium lab` may run there already; --port N takes another";
        listen()
            .map_err(|error| Failure::Usage(format!("port {port} of 127.0.0.1: {error} ({hint})")))
    }

    /// Serves until the process ends.
    pub(super) fn run(self, site: Site, cluster: Option<Line>) {
        let lab = Arc::new(Lab { address: self.address, site, cluster });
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
        match (request.method(), &self.cluster) {
            (&Method::GET | &Method::HEAD, _) => self.file(&request),
            (&Method::POST, Some(cluster)) => {
                let (status, said) = live::answer(request, cluster.clone(), &self.address).await;
                text(status).body(said.into())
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
            return text(307)
                .header(header::LOCATION, format!("{}{asked}", self.address))
                .body(Full::default());
        }
        let Some(file) = self.site.file(request.uri().path().trim_start_matches('/')) else {
            return text(404).body("Not Found".into());
        };
        let mut response = Response::builder()
            .header(header::CONTENT_TYPE, file.content_type)
            .header(header::CACHE_CONTROL, file.caching)
            .header(header::X_CONTENT_TYPE_OPTIONS, "nosniff");
        if let Some(policy) = self.site.policy() {
            response = response.header(header::CONTENT_SECURITY_POLICY, policy);
        }
        if self.cluster.is_some() {
            // In a frame, another page could lead its visitor to click on the cluster.
            response = response.header(header::X_FRAME_OPTIONS, "DENY");
        }
        response.body(file.bytes.to_vec().into())
    }
}

/// Whether a browser was sent to `localhost`, where it would keep another session.
fn is_for_localhost(request: &Request<Incoming>) -> bool {
    let host = request.headers().get(header::HOST).and_then(|host| host.to_str().ok());
    host.is_some_and(|host| host.split(':').next() == Some("localhost"))
}

fn text(status: u16) -> Builder {
    Response::builder().status(status).header(header::CONTENT_TYPE, "text/plain; charset=utf-8")
}
