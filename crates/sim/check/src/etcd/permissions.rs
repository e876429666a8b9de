//! Checks `permissions` for requests without a log entry: reads, watches and maintenance.
//!
//! A server decides by the users that it has applied. A success needs a state that allows the request, and a denial
//! needs one that forbids it. Every state counts that the server can have had since the request was sent.

use bytes::Bytes;
use etcd::auth::AuthError;
use etcd::proto::LoggedRequest;
use etcd::request::{Reply, Request, RequestError, user_of_certificate};
use ordered::SharedMap;
use phrase::say;
use sim_core::base::Node;
use sim_core::engine::etcd::Command;
use sim_core::engine::{AnswerBody, ClientError};
use sim_core::invariant::Invariant;

use super::facts::Facts;
use super::facts::users::{Access, Users};
use super::{Answered, Check, Ended, ExternalWatch, RequestSent};
use crate::CheckResults;

/// The number of tokens whose user is remembered. A request with another token is not checked.
const TOKENS_MAX: usize = 1_000;

/// The state of the permission checks.
#[derive(Clone, Debug, Default)]
pub(crate) struct Permissions {
    /// Each pending request's token, and its server's applied index when it was sent.
    pending: SharedMap<u64, (String, u64)>,
    /// The user of each token.
    tokens: SharedMap<Bytes, Bytes>,
}

impl Check for Permissions {
    fn asked(&mut self, facts: &Facts, asked: &RequestSent<'_>) {
        if facts.replay.model.has_auth {
            let token =
                if let Command::Call(call) = asked.command.etcd() { call.token() } else { "" };
            self.pending.insert(
                asked.request,
                (token.to_owned(), facts.shadows.of(asked.node).now.applied),
            );
        }
    }

    fn answered(&mut self, facts: &Facts, answered: &Answered<'_>, results: &mut CheckResults) {
        let (Some(asked), Some((token, since))) =
            (&answered.asked, self.pending.get(&answered.request))
        else {
            return;
        };
        let is_allowed = match &answered.answer.body {
            AnswerBody::Etcd(Reply::Auth { items, .. }) => return self.note_token(asked, items),
            AnswerBody::Etcd(_) => true,
            AnswerBody::Unavailable(ClientError::Etcd(RequestError::Auth(
                AuthError::Denied | AuthError::UserEmpty,
            ))) => false,
            _ => return,
        };
        let mut needs = Vec::new();
        let is_for_admins = match asked {
            Request::Range(range) => {
                needs.push(Access::new(false, &range.key, &range.range_end));
                false
            }
            Request::Txn(txn) if txn.is_read_only() => {
                facts.replay.model.for_txn(&txn.clone().into(), &mut needs);
                false
            }
            Request::Defragment
            | Request::Snapshot
            | Request::Hash
            | Request::HashKv { .. }
            | Request::MemberAdd(_)
            | Request::MemberRemove { .. }
            | Request::MemberUpdate(_) => true,
            _ => return,
        };
        let may = |users: &Users, user: &[u8]| {
            if is_for_admins { users.is_admin(user) } else { users.allows(user, &needs) }
        };
        self.judge(
            facts,
            &Decision { node: answered.node, token, since: *since, is_allowed },
            &may,
            results,
        );
    }

    fn ended(&mut self, _: &Facts, ended: &Ended<'_>, _: &mut CheckResults) {
        self.pending.remove(&ended.request);
    }

    fn external_watch(
        &mut self,
        facts: &Facts,
        watch: &ExternalWatch<'_>,
        results: &mut CheckResults,
    ) {
        let ExternalWatch { node, create, response, applied, .. } = *watch;
        let is_denied = response.cancel_reason.ends_with(&AuthError::Denied.to_string());
        if facts.replay.model.has_auth
            && !create.key.is_empty()
            && (is_denied || !response.canceled)
        {
            let needs = [Access::new(false, &create.key, &create.range_end)];
            let decision =
                Decision { node, token: &create.token, since: applied, is_allowed: !is_denied };
            self.judge(facts, &decision, &|users, user| users.allows(user, &needs), results);
        }
    }
}

/// A server's decision about a request.
struct Decision<'a> {
    node: Node,
    token: &'a str,
    /// The server's applied index when the request was sent.
    since: u64,
    is_allowed: bool,
}

impl Permissions {
    fn note_token(&mut self, asked: &Request, items: &[Bytes]) {
        let Request::Auth(message) = asked else { return };
        let Ok(LoggedRequest::V3(request)) = LoggedRequest::decode(message) else { return };
        if let Some((login, token)) = request.authenticate.zip(items.first()) {
            if self.tokens.len() == TOKENS_MAX {
                self.tokens = SharedMap::new();
            }
            self.tokens.insert(token.clone(), login.name);
        }
    }

    fn judge(
        &self,
        facts: &Facts,
        decision: &Decision<'_>,
        may: &dyn Fn(&Users, &[u8]) -> bool,
        results: &mut CheckResults,
    ) {
        let Decision { node, token, since, is_allowed } = *decision;
        let named =
            user_of_certificate(token).or(token.is_empty().then_some("")).map(str::as_bytes);
        let Some(user) = named.or_else(|| self.tokens.get(token.as_bytes()).map(|user| &user[..]))
        else {
            return;
        };
        let states = || facts.replay.model.users_since(since);
        if is_allowed && states().all(|users| !users.is_enabled) {
            return;
        }
        let holds = states().any(|users| may(users, user) == is_allowed);
        results.check(Invariant::Permissions, holds, &[node], 0, || {
            let user = String::from_utf8_lossy(user);
            if is_allowed {
                say!("{node} served a request although the user `{user}` lacks the permission")
            } else {
                say!("{node} denied a request although the user `{user}` has the permission")
            }
        });
    }
}
