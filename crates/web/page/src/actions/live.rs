//! Follows the cluster of `quorarium lab --clients` when the URL has `?live=1`.
//!
//! The cluster's actions are polled and forwarded to the worker. The user's commands are sent to the cluster.

use std::time::Duration;

use gloo_net::http;
use phrase::{Phrase, Say as _, Text};
use wasm_bindgen_futures::spawn_local;

use crate::bridge::Bridge;
use crate::model::page::PageEvent;
use crate::words;
use web_protocol::{Answer, Command, Refusal, Request, Source};

use super::{Actions, browser, navigation};

/// The polling interval.
const EVERY: Duration = Duration::from_millis(80);

/// Starts following if the URL asks for it.
pub(crate) fn start(actions: &Actions) {
    if !browser::has_parameter("live=1") {
        return;
    }
    // The worker itself tells a follower that another run has opened.
    let actions =
        Actions { worker: actions.worker.as_ref().map(Bridge::for_script), ..actions.clone() };
    actions.clone().spawn(async move {
        navigation::scripted(&actions);
        if let Err(why) = follow(&actions).await {
            actions.send(Command::Unfollow);
            actions.dispatch(PageEvent::OpeningRead);
            actions.dispatch(PageEvent::Refused(words::not_followed(&why)));
        }
    });
}

/// Polls until the user opens another run.
async fn follow(actions: &Actions) -> Result<(), Phrase> {
    let refused = |refusal: Refusal| refusal.say();
    let (mut piece, mut begins) = (post("live", "0", words::NO_LAB).await?, true);
    // Lines without a timestamp configure the cluster.
    let text = piece
        .split_inclusive('\n')
        .take_while(|line| line.starts_with(char::is_alphabetic))
        .collect();
    actions.request(Request::Open(Source::Text(text))).await.map_err(refused)?;
    while let Answer::Followed(known, lines) =
        actions.request(Request::Follow { piece, begins }).await.map_err(refused)?
    {
        for (id, line) in lines {
            let actions = actions.clone();
            spawn_local(async move {
                actions.send(Command::Forwarded(
                    id,
                    post("do", &line, words::NO_LAB).await.map_err(Phrase::into_english),
                ));
            });
        }
        yew::platform::time::sleep(EVERY).await;
        (piece, begins) = (post("live", &known.to_string(), words::NO_LAB).await?, false);
    }
    Ok(())
}

/// Sends a request to `quorarium lab`. `no_answer` is the error if another server responds, or none.
pub(super) async fn post(path: &str, body: &str, no_answer: Text) -> Result<String, Phrase> {
    let answer = async {
        let response = http::Request::post(path).body(body)?.send().await?;
        Ok::<_, gloo_net::Error>((response.status(), response.text().await?))
    };
    match answer.await {
        Ok((200, text)) => Ok(text),
        Ok((400 | 403 | 409, why)) => Err(why.into()),
        Ok(_) | Err(_) => Err(no_answer.into()),
    }
}
