//! `lab --clients`: the two requests by which the page follows the cluster on the ports, and acts on it.
//!
//! `POST /live` has the number of actions that the page knows, `POST /do` a line of the scenario language. Both are
//! refused unless the page of this address sends them: a browser names the origin of every POST.

use std::io::Read as _;

use ::serve::Line;
use sim::scenario::TEXT_BYTES_MAX;
use tiny_http::Request;

/// Returns status and text of the answer.
pub(super) fn answer(request: &mut Request, cluster: &Line, address: &str) -> (u16, String) {
    let origin = request.headers().iter().find(|header| header.field.equiv("Origin"));
    if origin.is_none_or(|origin| origin.value != address.trim_end_matches('/')) {
        return (403, "only for the page of this address".to_owned());
    }
    let mut body = String::new();
    let read = request.as_reader().take(TEXT_BYTES_MAX as u64 + 1).read_to_string(&mut body);
    if !read.is_ok_and(|bytes| bytes <= TEXT_BYTES_MAX) {
        return (400, "the body is one line of UTF-8".to_owned());
    }
    let answer = match (request.url(), body.parse()) {
        ("/live", Ok(known)) => cluster.since(known).map_err(str::to_owned),
        ("/do", _) => match cluster.enter(&body) {
            Some(answer) if answer.ok => Ok(answer.output),
            Some(answer) => Err(answer.error.unwrap_or(answer.output)),
            None => Err("the run is over".to_owned()),
        },
        _ => return (404, "there are /live with a number, and /do with a line".to_owned()),
    };
    answer.map_or_else(|why| (409, why), |text| (200, text))
}
