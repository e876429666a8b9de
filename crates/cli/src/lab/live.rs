//! `lab --clients`: the two requests that let the web app follow and control the served cluster.
//!
//! The body of `POST /live` is the number of actions that the web app already has. The body of `POST /do` is a scenario
//! command. Both requests are rejected unless their `Origin` header is this server's address. Browsers set that header
//! on every POST.

use ::serve::Line;
use http_body_util::{BodyExt as _, Limited};
use hyper::body::Incoming;
use hyper::{Request, header};
use sim::scenario::TEXT_BYTES_MAX;

/// Returns the response's status and body.
pub(super) async fn answer(
    request: Request<Incoming>,
    cluster: Line,
    address: &str,
) -> (u16, String) {
    if request
        .headers()
        .get(header::ORIGIN)
        .is_none_or(|origin| origin != address.trim_end_matches('/'))
    {
        return (403, "only the web app at this address may send this request".to_owned());
    }
    let path = request.uri().path().to_owned();
    let body = Limited::new(request.into_body(), TEXT_BYTES_MAX).collect().await.ok();
    let Some(body) = body.and_then(|body| String::from_utf8(body.to_bytes().to_vec()).ok()) else {
        return (400, "invalid body: expected one line of UTF-8".to_owned());
    };
    let asked = tokio::task::spawn_blocking(move || ask(&cluster, &path, &body));
    asked.await.unwrap_or_else(|error| (500, error.to_string()))
}

fn ask(cluster: &Line, path: &str, body: &str) -> (u16, String) {
    let answer = match (path, body.parse()) {
        ("/live", Ok(known)) => cluster.since(known).map_err(str::to_owned),
        ("/do", _) => match cluster.enter(body) {
            Some(answer) if answer.ok => Ok(answer.output.into_english()),
            Some(answer) => Err(answer.error.unwrap_or(answer.output).into_english()),
            None => Err("the run has ended".to_owned()),
        },
        _ => {
            return (
                404,
                "expected POST /live with a number, or POST /do with a command".to_owned(),
            );
        }
    };
    answer.map_or_else(|why| (409, why), |text| (200, text))
}
