//! The HTTP side of [`Control`].
//!
//! `POST /do` takes one command as its body and responds when the command has finished. The status is 200 on success,
//! or 409 with the reason on failure. Two listeners serve it:
//!
//! - The control port listens only on loopback and rejects requests from web pages: see [`Guard`].
//! - `lab --clients` accepts only requests from its own web app, and also serves `POST /live`. The body of that request
//!   is the number of actions that the web app already has.

use std::convert::Infallible;

use http_body_util::{BodyExt as _, Limited};
use hyper::body::Incoming;
use hyper::header::ORIGIN;
use hyper::server::conn::http1;
use hyper::service::service_fn;
use hyper::{Method, Request, Response, StatusCode};
use hyper_util::rt::TokioIo;
use sim::scenario::TEXT_BYTES_MAX;
use tokio::net::TcpListener;

use super::Control;
use crate::http::{self, Body, Guard};
use crate::net::RETRY;

/// Accepts connections on the control port and serves each in its own task.
pub(crate) async fn listen(listener: TcpListener, control: Control, guard: Guard) {
    loop {
        let Ok((stream, _)) = listener.accept().await else {
            // Client connections may have used up all file descriptors for now.
            tokio::time::sleep(RETRY).await;
            continue;
        };
        let shared = (control.clone(), guard.clone());
        let service = service_fn(move |request| {
            let (control, guard) = shared.clone();
            async move { Ok::<_, Infallible>(control.respond_on_port(&guard, request).await) }
        });
        // A connection error affects only that client.
        tokio::spawn(http1::Builder::new().serve_connection(TokioIo::new(stream), service));
    }
}

impl Control {
    /// Handles a POST request to the server of the web app at `origin`. Returns the response's status and body.
    pub async fn respond_to_web_app(
        &self,
        origin: &str,
        request: Request<Incoming>,
    ) -> (StatusCode, String) {
        // Browsers set this header on every POST.
        if request.headers().get(ORIGIN).is_none_or(|sender| sender != origin) {
            return (
                StatusCode::FORBIDDEN,
                "only the web app at this address may send this request".to_owned(),
            );
        }
        if request.uri().path() != "/live" {
            return self.respond(request).await;
        }
        let Some(known) = read_text(request).await.and_then(|body| body.parse().ok()) else {
            return (StatusCode::BAD_REQUEST, "invalid body: expected a number".to_owned());
        };
        match self.actions_since(known) {
            Ok(batch) => (StatusCode::OK, batch),
            Err(reason) => (StatusCode::CONFLICT, reason.to_owned()),
        }
    }

    async fn respond_on_port(&self, guard: &Guard, request: Request<Incoming>) -> Response<Body> {
        if let Err(rejection) = guard.check(&request) {
            return rejection;
        }
        let (status, text) = self.respond(request).await;
        http::text(status, text + "\n")
    }

    async fn respond(&self, request: Request<Incoming>) -> (StatusCode, String) {
        let fail = |status, text: &str| (status, text.to_owned());
        if request.uri().path() != "/do" {
            return fail(StatusCode::NOT_FOUND, "unknown path; use POST /do");
        }
        if request.method() != Method::POST {
            return fail(
                StatusCode::METHOD_NOT_ALLOWED,
                "use POST, with a scenario command as the body",
            );
        }
        let Some(line) = read_text(request).await else {
            return fail(StatusCode::BAD_REQUEST, "invalid body: expected one command in UTF-8");
        };
        match self.run(&line).await {
            Ok(answer) if answer.ok => (StatusCode::OK, answer.output.into_english()),
            Ok(answer) => {
                (StatusCode::CONFLICT, answer.error.unwrap_or(answer.output).into_english())
            }
            Err(ended) => (StatusCode::SERVICE_UNAVAILABLE, ended.to_string()),
        }
    }
}

async fn read_text(request: Request<Incoming>) -> Option<String> {
    let body = Limited::new(request.into_body(), TEXT_BYTES_MAX).collect().await.ok()?;
    String::from_utf8(body.to_bytes().into()).ok()
}
